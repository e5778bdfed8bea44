"""Configures PostgreSQL on a file system that DRBD replicates between two nodes."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from hadoctor.command import mentioned, sh
from hadoctor.generate.cib_specs import PrimitiveSpec, monitor, role_monitors, timeouts
from hadoctor.generate.description import DISTRIBUTIONS, Description, Workload
from hadoctor.generate.floating_ips import address_resources
from hadoctor.generate.reading.addresses import ADDRESS_KEYS
from hadoctor.generate.reading.values import IDENTIFIER, TextFormat
from hadoctor.generate.workloads.promotable import promotable, with_promotion_constraints
from hadoctor.generate.workloads.table import WorkloadTable

_POSTGRESQL_AGENT = "ocf:heartbeat:pgsql"
_ABSOLUTE_PATH = TextFormat(
    re.compile(r"(?:/[A-Za-z0-9_][A-Za-z0-9_.-]*)+").fullmatch, "an absolute path such as /srv/data"
)


def drbd_postgresql(section: WorkloadTable, cluster: Description) -> Workload | None:
    """Reads the table `[drbd_postgresql]`: a promotable DRBD clone, and a group of file system, floating IP
    and database on its promoted node."""
    section.allow_keys(
        "resource",
        "version",
        "directory",
        "fstype",
        *ADDRESS_KEYS,
        "replication_port",
        "parameters",
    )
    section.require_nodes(cluster, count_fits=len(cluster.nodes) == 2, required_count="2 nodes")
    section.require_distribution(cluster, DISTRIBUTIONS)
    resource = section.required("resource", IDENTIFIER)
    port = section.port("replication_port", 7788)
    home, paths = _postgresql_paths(section, cluster)
    parameters = section.parameters(_POSTGRESQL_AGENT, fixed={}, **paths)
    filesystem = _filesystem_parameters(section, resource, home, parameters["pgdata"])
    address = section.address("postgresql-ip")
    if address is None:
        return None
    operations = (
        *role_monitors(cluster.targets, interval=29, timeout=20),
        *timeouts(start=240, stop=100, promote=90, demote=90, notify=90),
    )
    disk = PrimitiveSpec("drbd", "ocf:linbit:drbd", {"drbd_resource": resource}, operations)
    clone = promotable(disk, cluster, notify="true")
    members = (
        PrimitiveSpec(
            "postgresql-files",
            "ocf:heartbeat:Filesystem",
            filesystem,
            (monitor(interval=20, timeout=40), *timeouts(start=60, stop=60)),
        ),
        *address_resources(cluster, address),
        PrimitiveSpec(
            "postgresql",
            _POSTGRESQL_AGENT,
            parameters,
            (monitor(interval=30, timeout=30), *timeouts(start=120, stop=120)),
        ),
    )
    return Workload(
        elements=(disk, clone, *with_promotion_constraints(clone, members, cluster)),
        addresses=(address,),
        resource_defaults={
            "resource-stickiness": "200",
            "migration-threshold": "3",
            "failure-timeout": "1h",
        },
        operation_defaults={"timeout": "60s"},
        properties={},
        ports=((port, port),),
        preparations=tuple(_postgresql_preparations(resource, port, filesystem, parameters)),
        healthy_status="drbd promoted on one node, drbd-group started on the same node",
        takeover_advice=f"Before each test, wait until `{mentioned(sh('drbdadm status {}', resource))}`"
        " shows both disks UpToDate.",
    )


def _postgresql_paths(section: WorkloadTable, cluster: Description) -> tuple[str, dict[str, str]]:
    """Returns the home directory of PostgreSQL in the distribution's packages, and the matching agent
    parameters."""
    validator, path = section.validator, (*section.path, "version")
    if cluster.distribution != "debian":
        if cluster.distribution and "version" in section.table:
            validator.report_key(
                path, "version is only for debian: set other paths in 'parameters'"
            )
        return "/var/lib/pgsql", {"pgdata": "/var/lib/pgsql/data"}
    if "version" not in section.table:
        validator.report_key(
            section.path, "the paths on debian need PostgreSQL's 'version', such as 15"
        )
    version = validator.number(section.table, path, 10, 99, None)
    return "/var/lib/postgresql", {
        "pgctl": f"/usr/lib/postgresql/{version}/bin/pg_ctl",
        "pgdata": f"/var/lib/postgresql/{version}/main",
        "config": f"/etc/postgresql/{version}/main/postgresql.conf",
    }


def _filesystem_parameters(
    section: WorkloadTable, resource: str, home: str, pgdata: str
) -> dict[str, str]:
    """Returns the parameters of the Filesystem resource on volume 0 of the DRBD resource. It is mounted at
    `home` by default, and must contain the data directory `pgdata`."""
    validator, table, path, _ = section
    directory = validator.text(table, (*path, "directory"), _ABSOLUTE_PATH, home)
    if not PurePosixPath(posixpath.normpath(pgdata)).is_relative_to(directory):
        validator.report_value(
            (*path, "directory") if "directory" in table else (*path, "parameters", "pgdata"),
            f"parameters.pgdata ({pgdata}) is outside of directory ({directory}): it would not be replicated",
        )
    return {
        "device": f"/dev/drbd/by-res/{resource}/0",
        "directory": directory,
        "fstype": validator.choice(table, (*path, "fstype"), ("xfs", "ext4"), "xfs"),
    }


def _postgresql_preparations(
    resource: str,
    port: int,
    filesystem: dict[str, str],
    pg_parameters: dict[str, str],
) -> Iterator[str]:
    yield (
        f"On both nodes, set up the DRBD resource {resource} with protocol C, port {port} and a section"
        f" `volume 0`. Check: `{mentioned(sh('drbdadm status {}', resource))}` shows both disks UpToDate, and"
        f" {filesystem['device']} exists."
    )
    yield (
        "Turn on DRBD's own fencing, so that outdated data is never promoted: `fencing resource-only`,"
        " with the handlers crm-fence-peer.9.sh and crm-unfence-peer.9.sh (without .9 for DRBD 8)."
    )
    yield "Install the same release of PostgreSQL on both nodes, with the same ids for its user."
    yield (
        f"On one node, make DRBD primary, create an {filesystem['fstype']} file system on it, mount it at"
        f" {filesystem['directory']}, and put the database into {pg_parameters['pgdata']}. Set"
        " `listen_addresses = '*'`. Then stop PostgreSQL, unmount, and make DRBD secondary."
    )
    if "config" in pg_parameters:
        yield (f"Keep {pg_parameters['config']} and the files next to it the same on both nodes.")
    yield (
        "Only the cluster may start them: run `systemctl disable --now postgresql drbd` on both nodes,"
        " and keep the file system out of /etc/fstab."
    )
