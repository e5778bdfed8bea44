"""Finds the resources that already run on a node that is about to join the cluster.

Pacemaker probes that node, and by default restarts everything that it finds on two nodes."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.votequorum import running_votes
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import UNIT_CLASSES, catalogue, service_of, service_units
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, NodeStatus, PacemakerStatus
from hadoctor.scheduler.cib_xml import expected_members
from hadoctor.scheduler.history import last_operations


class OwnPartition(NamedTuple):
    """What the Pacemaker of a node outside the cluster says about that node."""

    known: frozenset[str] = frozenset()
    """The primitives that it has probed."""
    running: Mapping[str, bool] = {}
    """Whether each of them that runs there is promoted."""
    maintenance: bool = False


def own_partition(node: NodeStatus) -> OwnPartition:
    if not isinstance(node.pacemaker, PacemakerStatus) or not node.pacemaker.cluster.dc:
        return OwnPartition()
    cluster = node.pacemaker.cluster
    known = frozenset(without_instance_number(resource.id) for resource in cluster.resources)
    return OwnPartition(
        known, _running_on(cluster, cluster.name_of(node.nodeid)), cluster.maintenance
    )


def _running_on(cluster: ClusterState, name: str | None) -> dict[str, bool]:
    """Returns whether each resource on this node is promoted, without fence devices."""
    return {
        resource.id: is_promoted(resource.role)
        for resource in cluster.resources
        if name in resource.nodes and not resource.agent.startswith("stonith:")
    }


def find_strays(
    world: World, name: str, state: ResourceHealth, own: OwnPartition, *, restarts: bool
) -> dict[str, bool]:
    """Returns whether each resource that a probe will find on this node is promoted.

    `state` is that of the cluster. `restarts` says that Pacemaker starts anew on the node: it then stops
    its own resources first, and probes all again."""
    examined = dict(_examine(world, state.pacemaker))
    # For any other agent, the best evidence is what ran there when the node was lost.
    remembered = {
        id_: operation.leaves_running
        for (id_, node), operation in last_operations(state.cib).items()
        if node == name and id_ not in own.known
    }
    services = {service.id for service in state.pacemaker.services}
    outside = {id_ for id_, runs in (remembered | examined).items() if runs and id_ in services}
    if not restarts:
        return {**dict.fromkeys(outside - own.known, False), **own.running}
    stopped = set(map(without_instance_number, own.running))
    return {**dict.fromkeys(outside - stopped, False), **(own.running if own.maintenance else {})}


def name_on_joining(status: ClusterStatus, node: str, state: ResourceHealth) -> str:
    """Returns the name that a node will have in Pacemaker. Its present ID may be that of another node, as
    with the package's sample file."""
    if any(known.name == node for known in state.cluster.nodes):
        return node
    polled = status.nodes.get(node)
    return (polled and state.cluster.name_of(polled.nodeid)) or node


def unseen_partition(
    status: ClusterStatus, read_state: Callable[[], ResourceHealth | None]
) -> dict[str, dict[str, bool]]:
    """Returns the lost nodes that cannot be asked, if they may run the same resources as this partition:
    nothing has fenced them, and they do not need this side for quorum."""
    answer = status.pacemaker()
    if answer is None or answer[1].cluster.fencing_enabled:
        return {}
    cluster, quorum = answer[1].cluster, status.nodes[answer[0]].quorum
    two_node = not isinstance(quorum, Unknown) and running_votes(quorum, {}).two_node
    if not two_node and cluster.no_quorum_policy != "ignore":
        return {}
    asked = {str(node.nodeid) for node in status.nodes.values()} | {*status.nodes}
    absent = {
        node.name
        for node in cluster.nodes
        if node.type == "member" and not node.online and asked.isdisjoint((node.id, node.name))
    }
    state = read_state() if absent else None
    lost = absent & expected_members(state.cib) if state else set()
    return dict.fromkeys(sorted(lost), _running_on(cluster, status.uname(answer[0])))


def services_of_new_node(status: ClusterStatus, access: NodeAccess) -> list[tuple[str, str]]:
    """Returns each known service that runs on a node which waits to join with an empty CIB, and that node.

    If no other Pacemaker can be asked, it is unknown which of them the cluster runs too."""
    answer = status.pacemaker()
    if answer is None or answer[1].cluster.resources or status.nodes[answer[0]].quorate:
        return []
    return _known_services(access, answer[0])


def services_before_start(
    status: ClusterStatus, access: NodeAccess, node: str
) -> list[tuple[str, str]]:
    """Returns each known service that runs on a node whose Pacemaker is about to start, and that node.
    Returns none if another node can be asked, as that shows what the cluster runs."""
    return _known_services(access, node) if status.nodes.keys() == {node} else []


def _known_services(access: NodeAccess, node: str) -> list[tuple[str, str]]:
    names = {program: entry.name for entry in catalogue() for program in entry.processes}
    running = running_programs(access.world(node), names)
    services = () if isinstance(running, Unknown) else {names[program] for program in running}
    return [(service, node) for service in sorted(services)]


def _examine(world: World, pacemaker: Pacemaker) -> Iterator[tuple[str, bool]]:
    """Yields whether a service runs, for each that has a known unit, process or address."""
    units, programs = {}, {}
    for service in pacemaker.services:
        if service.agent is None or service.outermost.kind == "bundle":
            continue
        # An agent looks for the process. The unit of the same service may be active without one.
        if service.agent.class_ not in UNIT_CLASSES and service_of(service).processes:
            programs[service.id] = service_of(service).processes
        elif service_units(service):
            units[service.id] = service_units(service)
    names = sorted({name for names in units.values() for name in names if not name.startswith("-")})
    shown = show_units(world, names, ["ActiveState"]) if names else {}
    if not isinstance(shown, Unknown):
        active = {name for name, unit in shown.items() if unit.get("ActiveState") == "active"}
        yield from ((id_, not active.isdisjoint(names)) for id_, names in units.items())
    running = running_programs(world, {name for names in programs.values() for name in names})
    if not isinstance(running, Unknown):
        yield from ((id_, bool(running.keys() & names)) for id_, names in programs.items())
    addresses = floating_addresses(pacemaker)
    if addresses and not isinstance(interfaces := own_interfaces(world), Unknown):
        for address in addresses:
            yield address.resource.id, interfaces.find_address(address.literal) is not None
