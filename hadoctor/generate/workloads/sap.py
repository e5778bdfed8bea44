"""Defines what the workloads SAP HANA and SAP S/4HANA have in common."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.generate.configuration import address_resources
from hadoctor.generate.description import (
    CloneSpec,
    ColocationSpec,
    Description,
    ElementSpec,
    FloatingIp,
    GroupSpec,
    OrderSpec,
    PrimitiveSpec,
    Workload,
    monitor,
    role_monitors,
    timeouts,
)
from hadoctor.generate.read_nodes import ADDRESS_KEYS
from hadoctor.generate.values import TextFormat
from hadoctor.generate.workloads import WorkloadTable, promotable, with_promoted
from hadoctor.host_name import comparable_name

SID = TextFormat(
    re.compile(r"[A-Z][A-Z0-9]{2}").fullmatch,
    'a capital letter, then two capitals or digits, such as "HA1"',
)
INSTANCE = TextFormat(
    re.compile(r"[0-8][0-9]|9[0-7]").fullmatch, 'two digits in quotes, "00" to "97"'
)
TOKEN_TIMEOUT_MS = 5000
PROPERTIES = {"fencing-timeout": "150s", "start-failure-is-fatal": "true"}
OPERATION_DEFAULTS = {"timeout": "600s", "record-pending": "true"}


def sap_provider(section: WorkloadTable, cluster: Description) -> str:
    """Returns the class and provider of the SAP agents. Red Hat ships SUSE's agents under another
    provider."""
    section.require_distribution(cluster, ("suse", "rhel"))
    return "ocf:heartbeat" if cluster.distribution == "rhel" else "ocf:suse"


def sap_resource_defaults(*, stickiness: int, threshold: int) -> dict[str, str]:
    """Returns the resource defaults of an SAP workload."""
    return {
        "resource-stickiness": str(stickiness),
        "migration-threshold": str(threshold),
        "failure-timeout": "24h",
    }


_HANA_AGENTS = TextFormat(
    ("angi", "classic").__contains__, '"angi" (SAPHanaController) or "classic" (SAPHana)'
)
_CLONE_META = {"clone-node-max": "1", "interleave": "true"}
_COLOCATION_SCORE = 2000
"""The score that keeps the floating IP with the primary, per resource that makes up the floating IP. It is
finite, because a colocation adds a share of the address's stickiness to the promotion score of its node.
With INFINITY the whole stickiness would be added, which would prevent the takeover."""


def hana(section: WorkloadTable, cluster: Description) -> Workload | None:
    """Reads the table `[hana]`: a promotable clone for the database, the clones that watch it, and a
    floating IP on the primary."""
    section.allow_keys("sid", "instance", "agents", *ADDRESS_KEYS, "parameters")
    section.require_nodes(cluster, count_fits=len(cluster.nodes) == 2, required_count="2 nodes")
    provider = sap_provider(section, cluster)
    sid, number = section.required("sid", SID), section.required("instance", INSTANCE)
    uses_angi = section.required("agents", _HANA_AGENTS) != "classic"
    # SUSE with corosync 3 is SLES 16.
    if not uses_angi and cluster.distribution == "suse" and not cluster.corosync_2:
        section.validator.report_value(
            (*section.path, "agents"),
            'SLES 16 no longer has the classic agents: use "angi", or [host] distribution = "sles15"',
        )
    instance_parameters = {"SID": sid, "InstanceNumber": number}
    agent = f"{provider}:{'SAPHanaController' if uses_angi else 'SAPHana'}"
    parameters = section.parameters(
        agent,
        instance_parameters,
        PREFER_SITE_TAKEOVER="true",
        DUPLICATE_PRIMARY_TIMEOUT="7200",
        AUTOMATED_REGISTER="false",
    )
    address = section.address("hana-ip")
    if address is None or not number:
        return None
    operations = (
        *role_monitors(cluster.targets, interval=60, timeout=700),
        *timeouts(
            start=3600,
            stop=600 if uses_angi else 3600,
            promote=900 if uses_angi else 3600,
            demote=320,
        ),
    )
    database = PrimitiveSpec("hana", agent, parameters, operations, {"priority": "100"})
    clone = promotable(database, cluster)
    ip_resources = address_resources(cluster, address)
    return Workload(
        elements=(
            database,
            clone,
            *_hana_monitoring(provider, instance_parameters, clone, cluster, uses_angi=uses_angi),
            *with_promoted(
                clone, ip_resources, cluster, str(_COLOCATION_SCORE * len(ip_resources))
            ),
        ),
        addresses=(address,),
        resource_defaults=sap_resource_defaults(stickiness=1000, threshold=5000),
        operation_defaults=OPERATION_DEFAULTS,
        properties=PROPERTIES,
        # HANA's ports are 3NN00 to 3NN99 and 4NN00 to 4NN99, where NN is the instance number.
        ports=tuple(
            (int(f"{first_digit}{number}00"), int(f"{first_digit}{number}99"))
            for first_digit in (3, 4)
        ),
        preparations=tuple(_hana_preparations(sid, number, uses_angi=uses_angi)),
        healthy_status="hana promoted on the primary, hana-ip on the same node",
        takeover_advice="Before each test, wait until `SAPHanaSR-showAttr` shows SOK for the secondary: there"
        " is no takeover without it. Unless AUTOMATED_REGISTER is true, register the former primary"
        " after a takeover (`hdbnsutil -sr_register`), then run `crm_resource --cleanup --resource hana`.",
        token=TOKEN_TIMEOUT_MS,
    )


def _hana_monitoring(
    provider: str,
    instance_parameters: dict[str, str],
    database_clone: CloneSpec,
    cluster: Description,
    *,
    uses_angi: bool,
) -> Iterator[ElementSpec]:
    """Yields the resources that watch HANA on each node, with their constraints."""
    operations = (
        monitor(interval=50 if uses_angi else 10, timeout=600),
        *timeouts(start=600, stop=300),
    )
    topology = CloneSpec("hana-topology", _CLONE_META)
    yield PrimitiveSpec(
        topology.resource, f"{provider}:SAPHanaTopology", instance_parameters, operations
    )
    yield topology
    order = OrderSpec(
        "hana-topology-first", "Optional", (topology.id, "start"), (database_clone.id, "start")
    )
    if cluster.distribution == "rhel":
        order = order._replace(kind="Mandatory", options={"symmetrical": "false"})
    yield order
    # SAPHanaFilesystem can only react to a failure by having the node fenced, so it is left out without
    # fencing.
    if uses_angi and cluster.has_fencing:
        operations = (monitor(interval=120, timeout=120), *timeouts(start=10, stop=20))
        yield PrimitiveSpec(
            "hana-filesystem", f"{provider}:SAPHanaFilesystem", instance_parameters, operations
        )
        yield CloneSpec("hana-filesystem", _CLONE_META)


def _hana_preparations(sid: str, number: str, *, uses_angi: bool) -> Iterator[str]:
    user = f"{sid.lower()}adm"
    yield (
        f"Install SAP HANA as {sid}, instance {number}, and the SAP Host Agent on both nodes. Leave"
        f" instance number {int(number) + 1:02} unused. HANA must not start at boot (`Autostart = 0`)."
    )
    yield (
        f"Back up the database and set up synchronous system replication, as {user}:"
        " `hdbnsutil -sr_enable` on the primary, `hdbnsutil -sr_register` on the secondary."
        " Check: `HDBSettings.sh systemReplicationStatus.py` on the primary prints ACTIVE."
    )
    packages = (
        "SAPHanaSR-angi on SUSE, sap-hana-ha on RHEL"
        if uses_angi
        else "SAPHanaSR on SUSE, resource-agents-sap-hana on RHEL"
    )
    yield f"Install the agents on both nodes: {packages}."
    yield (
        "Enable that package's hook for srConnectionChanged in global.ini on both nodes, and allow"
        f" {user} to run `/usr/sbin/crm_attribute -n hana_{sid.lower()}_site_srHook_*` with sudo."
        " Without the hook, the cluster can promote a secondary that is out of sync."
        " `hadoctor diagnose` checks both once the cluster has the resources."
    )


_HOSTNAME = TextFormat(
    re.compile(r"[A-Za-z][A-Za-z0-9-]{0,12}").fullmatch,
    "the virtual host name without a domain, at most 13 characters",
)
_INSTANCE_AGENT = "ocf:heartbeat:SAPInstance"
_PORTS = ("32{}", "36{}", "39{}", "5{}13", "5{}14", "5{}16")
"""The ports of the enqueue server, message server, sapstartsrv and replication. `{}` is the instance
number."""


class _Instance(NamedTuple):
    """The ASCS or ERS instance of a description."""

    id: str
    """`ascs` or `ers`, which is also the id of its SAPInstance resource."""
    number: str
    """The instance number, as two digits."""
    hostname: str
    """The virtual host name."""
    address: FloatingIp
    parameters: dict[str, str]
    """The parameters of its SAPInstance resource."""


def s4hana(section: WorkloadTable, cluster: Description) -> Workload | None:
    """Reads the table `[s4hana]`: a group for ASCS and one for ERS, which avoid each other's node."""
    section.allow_keys("sid", "ascs", "ers")
    section.require_nodes(
        cluster, count_fits=len(cluster.nodes) >= 2, required_count="at least 2 nodes"
    )
    provider = sap_provider(section, cluster)
    sid = section.required("sid", SID)
    ascs, ers = (
        _read_instance(section.subtable(key), key, sid, cluster) for key in ("ascs", "ers")
    )
    if ascs is None or ers is None:
        return None
    for key, same in (
        ("instance", ascs.number == ers.number),
        ("hostname", ascs.hostname.lower() == ers.hostname.lower()),
    ):
        if same:
            section.validator.report_value(
                (*section.path, "ers", key), f"ASCS and ERS have the same {key}"
            )
    ports = [int(port.format(instance.number)) for instance in (ascs, ers) for port in _PORTS]
    return Workload(
        elements=(
            *_instance_group(ascs, provider, cluster),
            *_instance_group(ers, provider, cluster),
            # The score is finite, because ASCS must be able to start next to the ERS when its own node is
            # lost.
            ColocationSpec("ers-avoids-ascs", "-5000", "ers-group", "ascs-group"),
            OrderSpec(
                "ascs-before-ers-stops",
                "Optional",
                ("ascs", "start"),
                ("ers", "stop"),
                {"symmetrical": "false"},
            ),
        ),
        addresses=(ascs.address, ers.address),
        resource_defaults=sap_resource_defaults(stickiness=1, threshold=3),
        operation_defaults=OPERATION_DEFAULTS,
        properties=PROPERTIES,
        ports=tuple((port, port) for port in sorted(ports)),
        preparations=tuple(_s4hana_preparations(sid, ascs, ers)),
        healthy_status="ascs-group and ers-group started on different nodes",
        takeover_advice="Hold a lock while ASCS moves, and check in transaction SM12 that it survives. If ASCS"
        " starts on the node of the ERS, the ERS moves away as soon as another node is online.",
        token=TOKEN_TIMEOUT_MS,
    )


def _read_instance(
    section: WorkloadTable, key: str, sid: str, cluster: Description
) -> _Instance | None:
    section.allow_keys("instance", "hostname", *ADDRESS_KEYS, "parameters")
    number = section.required("instance", INSTANCE)
    hostname = section.required("hostname", _HOSTNAME)
    if hostname.lower() in (comparable_name(node.name) for node in cluster.nodes):
        section.validator.report_value(
            (*section.path, "hostname"), f"'{hostname}' is a node: use the name of the floating IP"
        )
    name = f"{sid}_{key.upper()}{number}_{hostname}"
    parameters = section.parameters(
        _INSTANCE_AGENT,
        {"InstanceName": name, **({"IS_ERS": "true"} if key == "ers" else {})},
        START_PROFILE=f"/sapmnt/{sid}/profile/{name}",
        AUTOMATIC_RECOVER="false",
        MINIMAL_PROBE="true",
    )
    address = section.address(f"{key}-ip")
    if address is None or not number or not hostname:
        return None
    return _Instance(key, number, hostname, address, parameters)


def _instance_group(
    instance: _Instance, provider: str, cluster: Description
) -> Iterator[ElementSpec]:
    is_ascs = instance.id == "ascs"
    start_timeout, stop_timeout = (600, 600) if cluster.distribution == "rhel" else (180, 240)
    members = (
        *address_resources(cluster, instance.address),
        # No monitor: recovering sapstartsrv would also restart the instance, which loses its locks.
        PrimitiveSpec(
            f"{instance.id}-sapstartsrv",
            f"{provider}:SAPStartSrv",
            {"InstanceName": instance.parameters["InstanceName"]},
            timeouts(start=60, stop=60),
        ),
        PrimitiveSpec(
            instance.id,
            _INSTANCE_AGENT,
            instance.parameters,
            (monitor(interval=20, timeout=60), *timeouts(start=start_timeout, stop=stop_timeout)),
            {"resource-stickiness": "5000", "priority": "100"} if is_ascs else {},
        ),
    )
    yield from members
    meta = {"resource-stickiness": "3000"} if is_ascs else {}
    yield GroupSpec(f"{instance.id}-group", tuple(member.id for member in members), meta)


def _s4hana_preparations(sid: str, *instances: _Instance) -> Iterator[str]:
    yield (
        f"Mount /sapmnt/{sid} and /usr/sap/{sid} from highly available NFS on all nodes, at boot. The"
        " cluster doesn't manage these file systems."
    )
    for instance in instances:
        yield (
            f"Make {instance.hostname} resolve to {instance.address.address} everywhere, and install"
            f" {instance.id.upper()}{instance.number} under that name, with Standalone Enqueue Server 2."
            f" Check: {instance.parameters['START_PROFILE']} exists on all nodes."
        )
    yield (
        f"Create {sid.lower()}adm with the same ids on all nodes, and register both instances in"
        " /usr/sap/sapservices there. Neither may start at boot."
    )
    yield (
        "In both profiles, start the enqueue server and the replicator with `Start_Program`, not"
        " `Restart_Program`: a local restart of the enqueue server loses the locks."
    )
    yield (
        "Install the agent SAPStartSrv (sapstartsrv-resource-agents on SUSE, resource-agents-sap on"
        " RHEL), and run `systemctl enable sapping sappong` on all nodes."
    )
    yield (
        "Set up your distribution's SAP cluster connector. Without it, the cluster treats a stop with"
        " sapcontrol as a failure."
    )
