"""Turns an existing deployment into a description, which is the cluster.toml that `generate` reads. Names,
addresses and resources are kept; anything that cannot be kept is reported."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.generate.description import transports
from hadoctor.generate.reading.cluster import CLUSTER_NAME, MAX_CONFIG_VERSION
from hadoctor.generate.reading.values import IDENTIFIER
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.networks import ADDRESS_BITS
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.pacemaker.fence_parameters import parse_host_list, parse_host_map
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed
from hadoctor.source import decode_for_display
from hadoctor.target import DEFAULT_COROSYNC, Target

_GENERATED_SETTINGS = frozenset(
    "totem.version totem.cluster_name totem.config_version totem.transport totem.secauth"
    " totem.crypto_cipher totem.crypto_hash totem.clear_node_high_bit totem.rrp_mode totem.ip_version"
    " quorum.provider quorum.two_node quorum.wait_for_all quorum.expected_votes"
    " quorum.auto_tie_breaker quorum.auto_tie_breaker_node".split()
)
"""The corosync settings that are generated again from the description, and so are not lost."""
_SECTIONS = ("totem.", "quorum.")
"""The sections of corosync.conf whose other settings are reported as lost."""


class ImportedCluster(NamedTuple):
    """A description derived from an existing cluster."""

    data: dict[str, Any]
    """The description, as TOML data."""
    dropped_parts: tuple[str, ...]
    """The parts of the existing cluster that the description cannot keep."""


def describe_existing_cluster(
    subjects: Iterable[Subject | Input], target: Target = DEFAULT_COROSYNC
) -> ImportedCluster | str:
    """Returns the description of an existing cluster for a release of corosync, or an error message.

    Uses the first corosync.conf with a nodelist and the first Pacemaker configuration among `subjects`. The
    helper functions append whatever they cannot keep to the list `dropped`."""
    corosync: Corosync | None = None
    pacemaker: Pacemaker | None = None
    facts = Facts({})
    unused: list[str] = []
    templates: list[str] = []
    for subject in with_parts(subjects):
        if isinstance(subject, Input):
            unused.append(f"{subject.path}: {subject.error}")
            continue
        candidate = subject.facts.get(Corosync)
        # Only corosync.conf files that were given as files count, not the facts collected from a node.
        if isinstance(candidate, Corosync) and candidate.nodes and subject.scope != "node":
            if corosync is None:
                corosync, facts = candidate, subject.facts
            elif candidate.source.name != corosync.source.name:
                unused.append(f"{candidate.source.name}: another cluster")
        configuration = subject.facts.get(Pacemaker)
        if pacemaker is None and isinstance(configuration, Pacemaker):
            pacemaker = configuration
        if isinstance(subject.facts.get(Template), Template):
            templates.append(f"{subject.input.path}: it has placeholders, whose values are unknown")
    unused += dict.fromkeys(templates)
    if corosync is None:
        return "; ".join(("no corosync.conf with a nodelist found", *dict.fromkeys(templates)))
    dropped: list[str] = []
    data: dict[str, Any] = {"cluster": {"name": _cluster_name(corosync, dropped)}}
    old_version = corosync.number("totem.config_version") or 0
    if 0 < old_version < MAX_CONFIG_VERSION:
        data["cluster"]["config_version"] = old_version + 1
    data["nodes"] = [
        _node(number, node, facts, dropped) for number, node in enumerate(corosync.nodes)
    ]
    if corosync.text("quorum.device.model") == "net":
        data["quorum"] = {"device": corosync.text("quorum.device.net.host") or ""}
    data["cluster"] |= _transport(corosync, target, dropped)
    _note_lost_settings(corosync, dropped)
    data, dropped = _decode_strings(data), _decode_strings(dropped)
    if pacemaker is not None:
        data.update(_resource_tables(pacemaker, dropped))
    return ImportedCluster(data, (*unused, *dropped))


def _decode_strings(value: Any) -> Any:
    """Decodes all strings in a value as UTF-8. The model of a corosync.conf has one character per byte."""
    if isinstance(value, dict):
        return {key: _decode_strings(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_decode_strings(item) for item in value]
    return (
        decode_for_display(value.encode("latin-1", "replace")) if isinstance(value, str) else value
    )


def _cluster_name(corosync: Corosync, dropped: list[str]) -> str:
    name = corosync.text("totem.cluster_name") or ""
    if CLUSTER_NAME.fits(name):
        return name
    if name:
        dropped.append(f"cluster name '{name}': expected {IDENTIFIER.expected}")
    return "cluster"


def _transport(corosync: Corosync, target: Target, dropped: list[str]) -> dict[str, str]:
    """Returns the transport setting for [cluster]; empty if the default applies."""
    # Only transports that encrypt are carried over; the first is the default.
    usable = [transport.name for transport in transports(target).values() if transport.encrypts]
    name = corosync.transport or usable[0]
    if name not in usable:
        dropped.append(
            f"transport {name}: replaced by {usable[0]}, which supports encryption and several links"
        )
        return {}
    if not corosync.crypto.encrypted:
        dropped.append("unencrypted traffic: encryption is now on (--authkey creates a key)")
    if corosync.text("totem.rrp_mode") == "active" and target.before("3.0"):
        dropped.append("rrp_mode active: replaced by passive")
    return {} if name == usable[0] else {"transport": name}


def _note_lost_settings(corosync: Corosync, dropped: list[str]) -> None:
    for path, entry in corosync.cmap.entries.items():
        # Settings in subsections, such as `totem.interface`, are not reported.
        in_subsection = path.count(".") > 1
        if path.startswith(_SECTIONS) and path not in _GENERATED_SETTINGS and not in_subsection:
            dropped.append(f"{path} {entry.text}")


def _node(number: int, node: NodelistNode, facts: Facts, dropped: list[str]) -> dict[str, Any]:
    """Returns the table for a node of the nodelist; `number` is its position, from 0. Host names are
    resolved with the hosts file in `facts`, as a description needs IP addresses."""
    hosts = facts.get(Hosts)
    addresses = []
    for entry in node.addresses.values():
        literal = parse(entry.text)
        if not isinstance(literal, IpLiteral) and not isinstance(hosts, Unknown):
            literals = [
                mapping.literal
                for mapping in hosts.mappings(entry.text)
                if not mapping.literal.loopback
            ]
            literal = literals[0] if literals else None
        if isinstance(literal, IpLiteral):
            addresses.append(str(literal))
        else:
            dropped.append(f"the address of '{entry.text}': cannot be resolved here")
    name = node.name.text if node.name else node.label
    if isinstance(parse(name), IpLiteral):
        name = f"node{number + 1}"
        dropped.append(f"node name '{node.label}': replaced by {name}")
    return {"name": name, "id": node.nodeid or number + 1, "addresses": addresses}


TomlTable = dict[str, Any]
_IGNORED_PROPERTIES = frozenset(
    "fencing-enabled no-quorum-policy start-failure-is-fatal have-watchdog dc-version"
    " cluster-infrastructure cluster-name last-lrm-refresh maintenance-mode".split()
)
"""Settings that are generated anew, that Pacemaker writes itself, or that a healthy cluster does
not have."""
_ADDRESS_PARAMETERS = frozenset(("ip", "cidr_netmask", "nic"))


def _resource_tables(pacemaker: Pacemaker, dropped: list[str]) -> TomlTable:
    """Returns the floating IPs with the resources in their groups, and the fence devices. Disabled fencing
    is not carried over: the user has to choose it again."""
    addresses: list[TomlTable] = []
    fencing: TomlTable = {}
    fence_ids = {fence_device.id for fence_device in pacemaker.fence_devices}
    for resource in pacemaker.top_level_resources:
        if resource.kind == "primitive" and resource.is_fencing:
            _add_fence_device(resource, fencing, dropped)
        elif floating_ips := _floating_ips(resource, dropped):
            addresses += floating_ips
        else:
            dropped.append(
                f"resource '{resource.id}': only floating IPs and resources in their groups are supported"
            )
    # Constraints on fence devices are not reported, as each generated device gets its own constraint, which
    # keeps it off the node that it fences.
    dropped += [
        f"constraint '{constraint.id}'"
        for constraint in pacemaker.constraints
        if constraint.element.get("rsc") not in fence_ids
    ]
    ignored_names = {
        name
        for property_name in _IGNORED_PROPERTIES
        for name in pacemaker.property_names(property_name)
    }
    dropped += [
        f"property {setting.name} {setting.value}"
        for setting in pacemaker.properties
        if setting.name not in ignored_names
    ]
    data: TomlTable = {"addresses": addresses} if addresses else {}
    return {**data, "fencing": fencing} if fencing else data


def _floating_ips(top_resource: Resource, dropped: list[str]) -> list[TomlTable]:
    """Returns the floating IPs in a top-level resource; empty if it has none or is neither a primitive nor
    a group."""
    members = [resource for resource in top_resource.walk() if resource.kind == "primitive"]
    ip_resources = [member for member in members if _is_address(member)]
    if top_resource.kind not in ("primitive", "group") or any(
        member.agent is None for member in members
    ):
        return []
    addresses = [_address(resource, dropped) for resource in ip_resources]
    if top_resource.kind == "primitive" or not addresses:
        # An address outside a group does not show which services depend on it. Without the key `services`,
        # the reader of the description asks the user to name them.
        return addresses
    if members[: len(ip_resources)] != ip_resources:
        dropped.append(f"the order in group '{top_resource.id}': addresses now come first")
    # The addresses of a group share its services, so only the first one lists them.
    first, *others = ({**address, "group": top_resource.id} for address in addresses)
    services = [_service(member, dropped) for member in members if member not in ip_resources]
    return [{**first, "services": services}, *others]


def _is_address(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.name.endswith((":IPaddr2", ":IPaddr"))


def _parameters(resource: Resource) -> dict[str, str]:
    return {
        parameter.name: parameter.value
        for parameter in resource.own_params
        if parameter.value is not None
    }


def _note_lost_meta(resource: Resource, dropped: list[str]) -> None:
    dropped += [
        f"{attribute.name} {attribute.value} of '{resource.id}'" for attribute in resource.own_meta
    ]


def _address(resource: Resource, dropped: list[str]) -> TomlTable:
    parameters = _parameters(resource)
    address: TomlTable = {"name": resource.id, "ip": parameters.get("ip", "")}
    prefix = parameters.get("cidr_netmask", "")
    if prefix.isascii() and prefix.isdecimal():
        # A prefix of 32 (128 in IPv6) leaves the agent no network by which to find the interface, so it is
        # only kept together with `nic`. `[:4]` protects int() from a huge number.
        is_host_prefix = int(prefix[:4]) == ADDRESS_BITS[6 if ":" in address["ip"] else 4]
        if is_host_prefix and not parameters.get("nic"):
            dropped.append(f"prefix {prefix} of '{resource.id}': replaced by that of its network")
        else:
            address["prefix"] = int(prefix[:4])
    if parameters.get("nic"):
        address["nic"] = parameters["nic"]
    dropped += [
        f"{key} {parameters[key]} of '{resource.id}'"
        for key in parameters
        if key not in _ADDRESS_PARAMETERS
    ]
    _note_lost_meta(resource, dropped)
    return address


def _service(resource: Resource, dropped: list[str]) -> TomlTable:
    _note_lost_meta(resource, dropped)
    agent = resource.agent.name if resource.agent else ""
    service: TomlTable = {"name": resource.id, "agent": agent}
    parameters = _parameters(resource)
    return {**service, "parameters": parameters} if parameters else service


def _add_fence_device(resource: Resource, fencing: TomlTable, dropped: list[str]) -> None:
    """Adds a fence device to `fencing`, or to `dropped` if the description cannot express it. A description
    has one device for each node, and the same agent for all of them."""
    agent = (resource.agent.name if resource.agent else "").partition(":")[2]
    parameters = _parameters(resource)
    host_map = parse_host_map(parameters.pop("pcmk_host_map", ""))
    names = parse_host_list(parameters.pop("pcmk_host_list", ""))
    names = tuple(dict.fromkeys((*names, *(entry.node for entry in host_map.entries))))
    if why := _why_not_described(agent, names, fencing):
        dropped.append(f"fence device '{resource.id}': {why}")
        return
    new_ids = [f"fence-{name}" for name in names]
    if [resource.id] != new_ids:
        dropped.append(f"name of fence device '{resource.id}': replaced by {listed(new_ids)}")
    # The fencer passes a node's entry in the map as this parameter, unless the device sets it itself.
    argument = parameters.pop("pcmk_host_argument", "") if host_map.entries else ""
    argument = argument or _plug_parameter(resource)
    has_plug = argument == "none" or not {argument, "plug", "port"}.isdisjoint(parameters)
    for key in [key for key in parameters if key.startswith("pcmk_host")]:
        dropped.append(f"{key} of '{resource.id}'")
        del parameters[key]
    fencing["agent"] = agent
    for name in names:
        plug = None if has_plug else host_map.ports.get(name.lower())
        fencing.setdefault("nodes", {})[name] = parameters | ({argument: plug} if plug else {})


def _why_not_described(agent: str, names: tuple[str, ...], fencing: TomlTable) -> str:
    if not names:
        return "it has neither pcmk_host_list nor pcmk_host_map"
    if fencing.get("agent", agent) != agent:
        return "all devices must have the same agent"
    covered = [name for name in names if name in fencing.get("nodes", {})]
    return f"another device already fences {listed(covered)}" if covered else ""


def _plug_parameter(device: Resource) -> str:
    metadata = device.agent_metadata
    return "plug" if metadata and "plug" in metadata.parameters else "port"
