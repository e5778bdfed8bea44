"""What identifies the thing that a resource manages, or the machine that a fence device switches, and which
things a configuration has twice."""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterator
from enum import Enum, auto
from functools import cache
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.completeness import has_all_constraints, is_complete_configuration
from hadoctor.model.pacemaker.constraints import Colocation, Location, Order
from hadoctor.model.pacemaker.fencing import BOARD_AGENTS, KDUMP_AGENT, FenceDevice, fence_devices
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ColocatedResources, colocation_pairs
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS


class Scope(Enum):
    """Where a thing can exist only once."""

    CLUSTER = auto()
    NODE = auto()


class Identity(NamedTuple):
    """The parameters that identify one kind of thing."""

    thing: str
    agents: str
    """A pattern for the names of the agents, without `ocf:heartbeat:`."""
    names: str
    """The parameter that names the thing, or its spellings, separated by blanks."""
    qualifiers: str = ""
    """Parameters that tell apart two things with the same name."""
    scope: Scope = Scope.CLUSTER
    applies_to: Callable[[Resource], bool] | None = None
    may_share: str = ""
    """A parameter with which resources may share the thing if they also have the same value for it."""


def _is_only_copy(address: Resource) -> bool:
    """Returns False if a second copy of the address is intended: on a real server behind an LVS director,
    or in a network namespace of its own."""
    return not is_agent(address, "ocf:heartbeat:IPaddr2") or not (
        FloatingAddress(address).is_lvs_real_server or address.param("network_namespace")
    )


_BLOCK_DEVICE = re.compile(r"/dev/|(?:PART)?(?:UUID|LABEL)=|-[UL]")


def _is_exclusive_mount(filesystem: Resource) -> bool:
    options = setting_text(filesystem.param("options"))
    return (
        bool(_BLOCK_DEVICE.match(setting_text(filesystem.param("device"))))
        and setting_text(filesystem.param("fstype")).lower() in {*LOCAL_FILE_SYSTEMS, "", "auto"}
        and not filesystem.clone
        and {"bind", "ro"}.isdisjoint(options.split(","))
        and "subvol" not in options
    )


LOCAL_DEVICE = Identity("device", "Filesystem", "device", applies_to=_is_exclusive_mount)
BOARD = Identity(
    "management board",
    rf"stonith:(?:{BOARD_AGENTS.pattern}|external/(?:ipmi|riloe))",
    "ip ipaddr ilo_hostname",
    "ipport target systems_uri module_name ipmitool_path plug port",
)
IDENTITIES = (
    Identity(
        "address", "IPaddr2?|IPv6addr|ocf:percona:IPaddr3", "ip ipv6addr", applies_to=_is_only_copy
    ),
    Identity("address", "VIPArip", "ip"),
    Identity("route", "(?:aws|gcp)-vpc-move-ip|gcp-vpc-move-route", "ip", "routing_table"),
    Identity("address", "awseip|(?:ocf:.*:)?osceip", "elastic_ip"),
    Identity("address", "awsvip|ocivip", "secondary_private_ip"),
    Identity("DRBD resource", "ocf:linbit:drbd", "drbd_resource"),
    Identity("pool", "ZFS", "pool"),
    Identity("volume group", "LVM", "volgrpname"),
    Identity("volume", "LVM-activate", "vgname", "lvname", Scope.NODE),
    Identity("array", "mdraid|Raid1", "md_dev raiddev", scope=Scope.NODE),
    Identity("mount point", "Filesystem", "directory", scope=Scope.NODE),
    Identity("export", "exportfs", "fsid", "clientspec", Scope.NODE, may_share="directory"),
    Identity("export", "exportfs", "directory", "clientspec", Scope.NODE),
    Identity("target", "iSCSITarget", "iqn", scope=Scope.NODE),
    Identity("virtual machine", "VirtualDomain|Xen", "config xmfile", scope=Scope.NODE),
    Identity("instance", "SAPInstance", "InstanceName", scope=Scope.NODE),
    Identity("logical unit", "iSCSILogicalUnit", "lun", "target_iqn", Scope.NODE),
    Identity("probe port", "azure-lb|gcp-ilb", "port", scope=Scope.NODE),
    Identity("PID file", "[^:]+", "pid pidfile pid_file", scope=Scope.NODE),
    Identity("database", "pgsql|mysql|mariadb|galera", "pgdata datadir", scope=Scope.NODE),
    Identity("container", "docker|podman", "name", scope=Scope.NODE),
    Identity("remote node", "ocf:pacemaker:remote", "server", "port"),
    LOCAL_DEVICE,
    BOARD,
)
"""The parameters whose equal values certainly mean the same thing. The `unique` of the agents' meta-data is
less reliable: it also marks values that resources may share."""

_NOT_UNIQUE = frozenset({"reader_attribute", "tomcat_name", "slapd", "services", "name"})
"""Parameters that agents declare unique although equal values on different nodes are normal."""
_STAND_IN = re.compile(
    r"[$<{*?`]|\.\.\.|(?i:\bxx+\b|\b[xy]\.[xy]\b|\.x$)|\A(?=[A-Z_-]+\Z).*(?:IP|ADDR|NAME|PLUG|PORT)"
)
"""Matches a value that an example has in place of several real ones, such as `x.x.x.x` or `BMC_IP`."""

Holder = tuple[Resource, Setting]
"""A resource, and its setting that names a thing."""


class SharedThing(NamedTuple):
    """A thing that several resources manage."""

    identity: Identity | None
    """None if only the agent's meta-data say that the parameter is unique."""
    holders: list[Holder]


def shared_things(pacemaker: Pacemaker) -> list[SharedThing]:
    """Returns the things that several active resources manage. Call it through `pacemaker.cached`."""
    by_agent: dict[str, list[Resource]] = {}
    for service in pacemaker.services:
        if service.agent and not service.is_left_inactive:
            name = service.agent.original_name.removeprefix("ocf:heartbeat:")
            by_agent.setdefault(name, []).append(service)
    holders: dict[tuple[Identity | None, Hashable], list[Holder]] = {}
    for agent, services in by_agent.items():
        rows = [row for row in IDENTITIES if re.fullmatch(row.agents, agent)]
        for service in services:
            for row, key, setting in _things_of(service, rows):
                holders.setdefault((row, key), []).append((service, setting))
    return [
        SharedThing(row, rivals)
        for (row, _), same in holders.items()
        if len(same) > 1
        for rivals in (_by_node(pacemaker, same) if row and row.scope is Scope.NODE else [same])
        if len(rivals) > 1 and not (row and _may_share(row, rivals))
    ]


def cluster_wide_things(
    pacemaker: Pacemaker,
) -> Iterator[tuple[tuple[Identity, Hashable], Resource]]:
    """Yields each thing that only one resource of a cluster may use, with a service that manages it. An
    unmanaged service counts too, as it keeps its disk or address."""
    for service in pacemaker.services:
        name = service.agent.original_name.removeprefix("ocf:heartbeat:") if service.agent else ""
        if rows := _cluster_wide_identities(name):
            yield from (((row, key), service) for row, key, _ in _things_of(service, rows) if row)


@cache
def _cluster_wide_identities(agent: str) -> list[Identity]:
    return [
        row for row in IDENTITIES if row.scope is Scope.CLUSTER and re.fullmatch(row.agents, agent)
    ]


def _things_of(
    service: Resource, rows: list[Identity]
) -> Iterator[tuple[Identity | None, Hashable, Setting]]:
    """Yields what a resource manages: the row of the table, a key for the thing, and the setting that names
    it."""
    metadata = service.agent_metadata
    parameters = metadata.parameters.values() if metadata else ()
    unique = [item.name for item in parameters if item.unique and item.name not in _NOT_UNIQUE]
    for row in rows:
        setting = _naming_setting(service, row)
        if setting is None:
            continue
        if row.scope is Scope.CLUSTER:
            unique = [name for name in unique if name != setting.name]
        if (row.applies_to is None or row.applies_to(service)) and (
            key := _key(service, row, setting)
        ):
            yield row, key, setting
    for name in unique:
        if metadata and (setting := _fixed_setting(service, name)):
            yield None, (metadata.name, name, setting.value), setting


def _fixed_setting(resource: Resource, name: str) -> Setting | None:
    """Returns a parameter; None if it is empty or masked, or if a `<rule>` decides its value."""
    setting = resource.param(name)
    if setting is None or not setting.value or setting.value == MASK:
        return None
    has_rule = any(owner.own_params.depends_on_rule(name) for owner in resource.self_and_ancestors)
    return None if has_rule else setting


def _naming_setting(resource: Resource, row: Identity) -> Setting | None:
    return next(filter(None, (_fixed_setting(resource, name) for name in row.names.split())), None)


def _key(resource: Resource, row: Identity, setting: Setting) -> tuple[Hashable, ...] | None:
    """Returns a value that is equal for the same thing; None if the thing is not known."""
    text = setting_text(setting)
    qualifiers = [setting_text(resource.param(name)) for name in row.qualifiers.split()]
    # A bundle has its own files and ports.
    is_in_container = row.scope is Scope.NODE and resource.outermost.kind == "bundle"
    if is_in_container or _STAND_IN.search(text):
        return None
    if text.lower().startswith("fe80:"):
        qualifiers.append(setting_text(resource.param("nic")))
    address = parse(text) if ":" in text else None
    return address if isinstance(address, IpLiteral) else text.rstrip("/"), *qualifiers


def _may_share(row: Identity, holders: list[Holder]) -> bool:
    texts = {setting_text(resource.param(row.may_share)) for resource, _ in holders}
    return bool(row.may_share) and len(texts) == 1


def _by_node(pacemaker: Pacemaker, holders: list[Holder]) -> list[list[Holder]]:
    """Splits resources into lists whose members the cluster may put on one node."""
    is_complete = is_complete_configuration(pacemaker) or has_all_constraints(pacemaker)
    restricted = pacemaker.cached(_restricted_resources)
    if is_complete and restricted.isdisjoint(resource.outermost for resource, _ in holders):
        return [holders]
    by_place: dict[Hashable, list[Holder]] = {}
    for holder in holders:
        by_place.setdefault(pacemaker.cached(ColocatedResources).place(holder[0]), []).append(
            holder
        )
    return list(by_place.values())


def _restricted_resources(pacemaker: Pacemaker) -> set[Resource]:
    """Returns the top-level resources that constraints may keep away from a node or from each other."""
    is_opt_in = values.boolean(setting_text(pacemaker.property("symmetric-cluster"))) is False
    limits = [
        constraint
        for constraint in pacemaker.constraints
        if not isinstance(constraint, Order)
        and not (isinstance(constraint, Location | Colocation) and (constraint.score or 0) > 0)
    ]
    if is_opt_in or any(isinstance(limit, Location) and limit.pattern for limit in limits):
        return set(pacemaker.top_level_resources)
    neighbours: dict[Resource, list[Resource]] = {}
    for pair in pacemaker.cached(colocation_pairs):
        neighbours.setdefault(pair.follower.outermost, []).append(pair.leader.outermost)
        neighbours.setdefault(pair.leader.outermost, []).append(pair.follower.outermost)
    todo = [resource.outermost for limit in limits for resource in pacemaker.resources_in(limit)]
    restricted = set()
    while todo:
        restricted.add(resource := todo.pop())
        todo += neighbours.pop(resource, ())
    return restricted


class FencedNode(NamedTuple):
    """A node, the device that fences it, and the setting that selects its machine."""

    node: str
    device: FenceDevice
    setting: Setting


class SharedMachine(NamedTuple):
    """One machine that is switched for two nodes. `what` is its board or its plug, as messages name it."""

    what: str
    first: FencedNode
    second: FencedNode


_SELECTS_NOTHING = re.compile(r"pcmk_|.*(?:delay|timeout|wait)|verbose|retry|action|plug$|port$")
"""Matches the parameters that do not say which power switch, hypervisor or account a device uses."""
_WITHOUT_MACHINE = ("fence_heuristics_ping", "fence_dummy", "fence_evacuate", KDUMP_AGENT)
_OWN_HOST = re.compile(r"localhost|127\.|::1$")
"""Matches an address that means another machine on each node."""


def shared_machines(pacemaker: Pacemaker) -> Iterator[SharedMachine]:
    """Yields the machines that the fence devices switch for more than one node."""
    known = {node.name.lower() for node in pacemaker.members} | {
        service.id.lower()
        for service in pacemaker.services
        if is_agent(service, "ocf:pacemaker:remote")
    }
    levels, last_resorts = _levels(pacemaker)
    first_by_machine: dict[Hashable, tuple[FencedNode, frozenset[str]]] = {}
    for device in fence_devices(pacemaker):
        if device.disabled or device.type in _WITHOUT_MACHINE:
            continue
        nodes = _fenced_nodes(device, levels.get(device.id, set()))
        is_board = re.fullmatch(BOARD.agents, f"stonith:{device.type}") is not None
        for node, machine, what, setting in (_boards if is_board else _plugs)(device, nodes):
            # As a last resort, the board of a hypervisor may fence all nodes that run on it.
            if is_board and (device.id, node) in last_resorts:
                continue
            second = FencedNode(node, device, setting)
            first, its_nodes = first_by_machine.setdefault(machine, (second, nodes))
            if {first.node, node} <= known:
                is_other_node = first.node != node
            else:
                # A device may list one node under several names.
                is_other_node = _are_siblings(first.node, node) or (
                    node not in its_nodes
                    and first.node not in nodes
                    and not _may_be_aliases(first.node, node)
                )
            if is_other_node:
                yield SharedMachine(what, first, second)


def _are_siblings(first: str, second: str) -> bool:
    """Returns whether two host names differ in one character, as node1 and node2 do."""
    if first[:1].isdecimal() or len(first) != len(second):
        return False
    first, second = first.partition(".")[0], second.partition(".")[0]
    return sum(left != right for left, right in zip(first, second, strict=False)) == 1


def _may_be_aliases(first: str, second: str) -> bool:
    """Returns whether two names may belong to one host, as node1, node1-priv and an address do."""
    short, long = sorted((first.partition(".")[0], second.partition(".")[0]), key=len)
    return short.isdecimal() or re.match(rf"{re.escape(short)}(?!\d)", long) is not None


def _levels(pacemaker: Pacemaker) -> tuple[dict[str, set[str]], set[tuple[str, str]]]:
    """Returns the nodes in whose levels each device is, and the pairs of device and node for which another
    device has tried to fence before."""
    nodes: dict[str, set[str]] = {}
    last_resorts = set()
    tried = set()
    for level in sorted(pacemaker.fencing_levels, key=lambda level: level.get("index") or ""):
        if not (node := (level.get("target") or "").lower()):
            continue
        names = (level.get("devices") or "").split(",")
        for name in names:
            nodes.setdefault(name, set()).add(node)
            if node in tried:
                last_resorts.add((name, node))
        device = pacemaker.resources.get(names[0])
        if not (device and is_agent(device, f"stonith:{KDUMP_AGENT}")):
            tried.add(node)
    return nodes, last_resorts


def _fenced_nodes(device: FenceDevice, in_levels: set[str]) -> frozenset[str]:
    """Returns the nodes for which the configuration certainly uses a device."""
    nodes = device.targets
    if nodes is None:
        return frozenset(in_levels if len(in_levels) == 1 else ())
    return nodes & in_levels if in_levels else nodes


_Machine = tuple[str, Hashable, str, Setting]
"""A node, a key for the machine that is switched for it, its description, and the setting that names it."""


def _boards(device: FenceDevice, nodes: frozenset[str]) -> Iterator[_Machine]:
    """Yields the machine of a management board for each of its nodes."""
    address = _naming_setting(device.resource, BOARD)
    # These make the agent choose the machine by the node or its port.
    takes_port = device.type == "fence_drac5" or any(
        device.text(name) not in (None, "none") for name in ("port_as_ip", "pcmk_host_argument")
    )
    if address is None or _OWN_HOST.match(setting_text(address)):
        return
    if key := _key(device.resource, BOARD, address):
        ports = device.host_map.ports
        for node in sorted(nodes):
            port = ports.get(node, node) if takes_port else ""
            yield node, (key, port), f"the {BOARD.thing} at '{address.value}'", address


def _plugs(device: FenceDevice, nodes: frozenset[str]) -> Iterator[_Machine]:
    """Yields the plugs or instances that a device for several machines switches for each of its nodes."""
    fixed, host_map = device.param("plug") or device.param("port"), device.param("pcmk_host_map")
    setting, parameters = fixed or host_map, device.resource.own_params
    if (
        setting is None
        or not device.type.startswith("fence_")
        or parameters.has_rules
        or device.text("pcmk_host_argument") not in (None, "plug", "port")
        or _OWN_HOST.match(device.text("ip") or device.text("ipaddr") or "")
        # A plug that overrides the map is another mistake.
        or (fixed and host_map and len(nodes) > 1)
    ):
        return
    switch = frozenset(
        (item.name, item.value) for item in parameters.all if not _SELECTS_NOTHING.match(item.name)
    )
    is_known = not any(
        _STAND_IN.search(value or "") for name, value in switch if "pass" not in name
    )
    ports = device.host_map.ports
    for node in sorted(nodes):
        plugs = setting_text(fixed) or ports.get(node, "")
        if plugs.lower() != "dynamic" and not _STAND_IN.search(plugs):
            for plug in filter(None, plugs.split(",")):
                key = device.type, switch if is_known else device.id, plug
                yield node, key, f"the plug '{plug}'", setting
