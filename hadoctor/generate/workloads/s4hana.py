"""Configures the central services of SAP S/4HANA (ASCS) and their enqueue replicator (ERS): ENSA2, with
file systems that all nodes mount at boot ("simple mount")."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.generate.cib_specs import (
    ColocationSpec,
    ElementSpec,
    GroupSpec,
    OrderSpec,
    PrimitiveSpec,
    monitor,
    timeouts,
)
from hadoctor.generate.description import Description, FloatingIp, Workload
from hadoctor.generate.floating_ips import address_resources
from hadoctor.generate.reading.addresses import ADDRESS_KEYS
from hadoctor.generate.reading.values import TextFormat
from hadoctor.generate.workloads.sap import (
    INSTANCE,
    OPERATION_DEFAULTS,
    PROPERTIES,
    SID,
    TOKEN_TIMEOUT_MS,
    sap_provider,
    sap_resource_defaults,
)
from hadoctor.generate.workloads.table import WorkloadTable
from hadoctor.host_name import comparable_name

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
        takeover_advice="Hold a lock while ASCS moves, and check in transaction SM12 that it survives. If"
        " ASCS starts on the node of the ERS, the ERS moves away as soon as another node is online.",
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
