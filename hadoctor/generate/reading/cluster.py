"""Reads a description from TOML, and reports all errors at once, each with its position."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from typing import Any

from hadoctor.generate.description import (
    FIREWALLS,
    NONE,
    TIME_SERVICES,
    TRANSPORTS,
    Description,
    Fencing,
    NodeSpec,
    QuorumDeviceSpec,
    Transport,
    Workload,
    platform_of,
    transports,
)
from hadoctor.generate.pacemaker_config import elements
from hadoctor.generate.reading.addresses import AddressReader, read_addresses
from hadoctor.generate.reading.fencing import read_fencing
from hadoctor.generate.reading.nodes import HOST, read_nodes
from hadoctor.generate.reading.toml_positions import TomlPositions
from hadoctor.generate.reading.values import (
    IDENTIFIER,
    DescriptionError,
    DescriptionProblem,
    TextFormat,
    Validator,
)
from hadoctor.generate.reading.versions import read_distribution_and_targets
from hadoctor.generate.workloads.drbd_postgresql import drbd_postgresql
from hadoctor.generate.workloads.hana import hana
from hadoctor.generate.workloads.s4hana import s4hana
from hadoctor.generate.workloads.sqlserver import sqlserver
from hadoctor.generate.workloads.table import WorkloadTable
from hadoctor.model.cloud_platforms import PLATFORMS
from hadoctor.target import Target
from hadoctor.util.formats import DESCRIPTION
from hadoctor.util.toml import TomlError, parse_toml

OPEN_PORT = TextFormat(
    re.compile(
        r"(?:tcp|udp)/(?:[1-9]\d{0,3}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5])"
    ).fullmatch,
    "protocol and port, e.g. tcp/443",
)
"""A protocol and a port from 1 to 65535."""
MAX_CONFIG_VERSION = 2**31 - 1
MAX_CLUSTER_NAME_LENGTH = 15
"""The maximum length of a cluster name, because of dlm and the file systems that use it."""
CLUSTER_NAME = TextFormat(
    lambda text: IDENTIFIER.fits(text) and len(text) <= MAX_CLUSTER_NAME_LENGTH,
    f"{IDENTIFIER.expected}, at most {MAX_CLUSTER_NAME_LENGTH} characters",
)


def read_description(text: str) -> Description:
    """Returns the description in a TOML text. Raises DescriptionError if it is invalid."""
    # Rejects a text whose `# format:` comment shows that a newer release of hadoctor wrote it.
    if why := DESCRIPTION.refusal_of_text(text):
        raise DescriptionError([DescriptionProblem(1, 1, why)])
    try:
        data = parse_toml(text)
    except TomlError as error:
        raise DescriptionError(
            [DescriptionProblem(error.line, error.column, error.problem)]
        ) from error
    validator = Validator(TomlPositions(text))
    description = _read_description(validator, data)
    if validator.problems:
        raise DescriptionError(validator.problems)
    return description


def _read_description(validator: Validator, data: dict[str, Any]) -> Description:
    """Builds the description from TOML data. Invalid values are replaced by defaults, which are never used
    because an error is recorded too."""
    validator.check_keys(
        data,
        (),
        ("cluster", "nodes", "quorum", "addresses", "fencing", "host", "versions", *WORKLOADS),
    )
    host = validator.table(data.get("host", {}), ("host",))
    validator.check_keys(
        host, ("host",), ("firewall", "open", "pcsd", "time", "time_servers", "distribution")
    )
    distribution, targets = read_distribution_and_targets(validator, host, data.get("versions", {}))
    table = validator.table(data.get("cluster", {}), ("cluster",))
    name, transport, encrypted = _read_cluster(validator, table, targets.corosync)
    version = validator.number(table, ("cluster", "config_version"), 1, MAX_CONFIG_VERSION, 1)
    nodes = read_nodes(validator, data.get("nodes", []), transport)
    fencing = read_fencing(validator, data.get("fencing"), nodes)
    platform = _read_platform(validator, data, fencing)
    address_reader = AddressReader(validator, nodes, platform)
    cluster = Description(
        name=name,
        nodes=nodes,
        transport=transport.name,
        encrypted=encrypted,
        quorum_device=_read_quorum_device(validator, data.get("quorum", {}), nodes),
        floating_ips=read_addresses(validator, data.get("addresses", []), nodes, address_reader),
        fencing=fencing,
        firewall=validator.choice(host, ("host", "firewall"), FIREWALLS, NONE),
        open_ports=validator.texts(host, ("host", "open"), OPEN_PORT, ("tcp/22",)),
        pcsd=validator.boolean(host, ("host", "pcsd"), default=False),
        time_service=validator.choice(host, ("host", "time"), TIME_SERVICES, "chrony"),
        time_servers=validator.texts(host, ("host", "time_servers"), HOST, ()),
        targets=targets,
        config_version=version or 1,
        platform=platform,
        distribution=distribution,
    )
    cluster = cluster._replace(workload=read_workload(validator, data, cluster, address_reader))
    if not validator.problems:
        _check_rings(validator, cluster)
        _check_instance_ids(validator, cluster)
        _check_unique_ids(validator, cluster)
    # The firewall must let the health probes of a cloud's load balancer in.
    probes = (
        f"tcp/{floating.probe_port}" for floating in cluster.all_floating_ips if floating.probe_port
    )
    return cluster._replace(
        open_ports=(
            *cluster.open_ports,
            *(probe for probe in probes if probe not in cluster.open_ports),
        )
    )


def _read_platform(validator: Validator, data: dict[str, Any], fencing: Fencing) -> str:
    """Returns the cloud platform.

    Only with a workload does it default to the platform of the fence agent. Other descriptions may have
    been written without a platform in mind, and would then be rejected because their floating IPs lack the
    keys that the platform needs, such as `probe_port`."""
    path = ("cluster", "platform")
    fencing_platform = platform_of(fencing)
    default = fencing_platform if WORKLOADS.keys() & data.keys() else NONE
    table = validator.table(data.get("cluster", {}), ("cluster",))
    platform = validator.choice(table, path, (*PLATFORMS, NONE), default)
    if NONE not in (platform, fencing_platform) and platform != fencing_platform:
        validator.report_value(
            path, f"{fencing.agent} fences on {fencing_platform}, not on {platform}"
        )
    return platform


def _check_rings(validator: Validator, cluster: Description) -> None:
    if cluster.corosync_2 and len({address.family for address in cluster.nodes[0].addresses}) > 1:
        validator.report_value(
            ("nodes", 0, "addresses"), "corosync 2 needs the same IP version on both rings"
        )
    # Either the platform or the fence agent shows that the cluster is in a cloud.
    if cluster.transport == "udp" and {cluster.platform, platform_of(cluster.fencing)} != {NONE}:
        validator.report_value(
            ("cluster", "transport"), "udp needs multicast, which clouds lack; use udpu"
        )


def _check_instance_ids(validator: Validator, cluster: Description) -> None:
    """Checks that each node has an instance id for fencing on AWS, which does not know the node names."""
    if cluster.platform != "aws" or platform_of(cluster.fencing) != "aws":
        return
    for node in cluster.nodes:
        # Only the node's own parameters count, as each node has another id. `port` is the old name of
        # `plug`.
        if not {"plug", "port"} & dict(dict(cluster.fencing.nodes).get(node.name, ())).keys():
            validator.report_key(
                ("fencing", "nodes", node.name),
                f"{cluster.fencing.agent} needs 'plug' for '{node.name}': its instance id",
            )


def _check_unique_ids(validator: Validator, cluster: Description) -> None:
    """Checks that the names in the description differ from the generated ids."""
    # `op-options` is the id of the operation defaults, which only a workload has.
    ids = Counter(["op-options"] if cluster.workload else [])
    ids.update(element.id for element in elements(cluster))
    ids.update(node.name for node in cluster.nodes)
    names = [(("nodes", number), node.name) for number, node in enumerate(cluster.nodes)]
    for number, floating in enumerate(cluster.floating_ips):
        resource_names = (
            floating.name,
            floating.group,
            *(service.name for service in floating.services),
        )
        names += [(("addresses", number), name) for name in resource_names]
    for path, name in names:
        if ids[name] > 1:
            validator.report_key(path, f"the name '{name}' is needed for a generated resource")


def _read_cluster(
    validator: Validator, table: dict[str, Any], corosync: Target
) -> tuple[str, Transport, bool]:
    """Returns the cluster's name, its transport, and whether it is encrypted."""
    validator.check_keys(
        table, ("cluster",), ("name", "transport", "encryption", "config_version", "platform")
    )
    if "name" not in table:
        validator.report_key(("cluster",), "the cluster needs a name")
    name = validator.text(table, ("cluster", "name"), IDENTIFIER, "cluster")
    if len(name) > MAX_CLUSTER_NAME_LENGTH:
        validator.report_value(
            ("cluster", "name"), f"'{name}' is longer than {MAX_CLUSTER_NAME_LENGTH} characters"
        )
    transport = _read_transport(validator, table, corosync)
    path = ("cluster", "encryption")
    encryption = validator.boolean(table, path, default=transport.encrypts)
    if encryption and not transport.encrypts:
        validator.report_value(path, f"{transport.name} cannot encrypt; knet can")
    return name, transport, encryption


def _read_transport(validator: Validator, table: dict[str, Any], corosync: Target) -> Transport:
    path, usable = ("cluster", "transport"), transports(corosync)
    default = next(iter(usable))
    name = validator.choice(table, path, TRANSPORTS, default)
    if name not in usable:
        validator.report_value(
            path, f"for corosync {corosync.name}, use {' or '.join(usable)}, not {name}"
        )
    return usable.get(name, usable[default])


def _read_quorum_device(
    validator: Validator, value: object, nodes: Sequence[NodeSpec]
) -> QuorumDeviceSpec | None:
    table = validator.table(value, ("quorum",))
    validator.check_keys(table, ("quorum",), ("device", "algorithm"))
    algorithm = "ffsplit" if len(nodes) % 2 == 0 else "lms"
    algorithm = validator.choice(table, ("quorum", "algorithm"), ("ffsplit", "lms"), algorithm)
    if "device" not in table:
        if "algorithm" in table:
            validator.report_key(("quorum", "algorithm"), "an algorithm without a device")
        return None
    # Validates the host as a list of one item: unlike `text`, `texts` also rejects an empty string.
    (host,) = validator.texts({"device": [table["device"]]}, ("quorum", "device"), HOST, ("",))
    if host in {node.name for node in nodes} | {
        str(address) for node in nodes for address in node.addresses
    }:
        validator.report_value(
            ("quorum", "device"),
            f"'{host}' is a node: a quorum device must be outside of the cluster",
        )
    return QuorumDeviceSpec(host, algorithm)


WORKLOADS = {
    "hana": hana,
    "s4hana": s4hana,
    "sqlserver": sqlserver,
    "drbd_postgresql": drbd_postgresql,
}
"""The reader of each workload, by the name of its TOML table."""


def read_workload(
    validator: Validator, data: dict[str, Any], cluster: Description, address_reader: AddressReader
) -> Workload | None:
    names = [name for name in data if name in WORKLOADS]
    if not names:
        return None
    name, *others = names
    for other_name in others:
        validator.report_key(
            (other_name,),
            f"[{name}] and [{other_name}] need different defaults: describe a cluster for each",
        )
    table = validator.table(data[name], (name,))
    if table is not data[name]:
        # `Validator.table` has reported that the value is not a table, and returned an empty one instead.
        return None
    return WORKLOADS[name](WorkloadTable(validator, table, (name,), address_reader), cluster)
