"""Finds the resources that already run on a node that is about to join the cluster.

Pacemaker probes that node, and by default restarts everything that it finds on two nodes."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import Mounts, World, running_programs
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.votequorum import running_votes
from hadoctor.model.boot_mounts import device_path
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import UNIT_CLASSES, catalogue, service_of, service_units
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.status import ClusterStatus, NodeStatus, PacemakerStatus
from hadoctor.repair.work.step import Argv
from hadoctor.scheduler.cib_xml import expected_members
from hadoctor.scheduler.history import last_operations


class OwnPartition(NamedTuple):
    """What the Pacemaker of a node outside the cluster says about that node."""

    known: frozenset[str] = frozenset()
    """The primitives that it has probed."""
    running: Mapping[str, bool] = {}
    """Whether each of them that runs there is promoted."""
    maintenance: bool = False


class Sighting(NamedTuple):
    """What a host itself shows of a service, whatever Pacemaker has recorded."""

    resource: str
    evidence: str = ""
    """The unit, process, mount or address that was found; empty if the service does not run."""
    stop_command: Argv = ()
    is_exact: bool = False
    """Whether the resource names that very thing. A process may be another instance of its program."""
    started: float = 0.0
    """When the process started, in seconds since the epoch; 0 if that is unknown."""
    must_be_single: bool = True
    why_unknown: str = ""
    """Why the host could not be searched for the service."""
    is_hidden: bool = False
    """Whether a probe would miss it, as with a device that is mounted at another directory."""
    may_be_primary: bool = False
    """Whether the service replicates its data, so that this instance may have the only copy of writes."""

    @property
    def runs(self) -> bool:
        return bool(self.evidence)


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
    sightings = examine(world, state.pacemaker)
    examined = {
        item.resource: item.runs for item in sightings if not (item.why_unknown or item.is_hidden)
    }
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


def unseen_nodes(status: ClusterStatus, state: ResourceHealth) -> dict[str, dict[str, bool]]:
    """Returns the absent nodes that cannot be asked, each with the resources that it may run.

    Those are the same as here if nothing has fenced the node, and it does not need this side for quorum."""
    answer = status.pacemaker()
    if answer is None:
        return {}
    name, cluster = answer[0], state.cluster
    here = status.nodes[name]
    known = {*status.nodes, *map(str, here.members)}
    known.update(str(node.nodeid) for node in status.nodes.values())
    absent = {
        node.name
        for node in cluster.nodes
        if node.type == "member" and not node.online and known.isdisjoint((node.id, node.name))
    }
    votes = None if isinstance(here.quorum, Unknown) else running_votes(here.quorum, {})
    if cluster.fencing_enabled:
        rivals = set()
    elif cluster.no_quorum_policy == "ignore":
        rivals = absent
    elif votes and votes.two_node:
        # With wait_for_all, a node that has left cleanly gets no quorum by itself.
        rivals = absent & expected_members(state.cib) if votes.wait_for_all else absent
    else:
        rivals = set()
    running = _running_on(cluster, status.uname(name))
    return {node: running if node in rivals else {} for node in sorted(absent)}


def known_services(world: World) -> list[str]:
    """Returns the services of the catalogue that run on a host."""
    names = {program: entry.name for entry in catalogue() for program in entry.processes}
    running = running_programs(world, names)
    return [] if isinstance(running, Unknown) else sorted({names[program] for program in running})


def single_services(pacemaker: Pacemaker) -> set[str]:
    """Returns the services that must not run, or be promoted, on two nodes."""
    return {service.id for service in pacemaker.services if service.promotable or not service.clone}


def unsearched_services(world: World, pacemaker: Pacemaker, own: OwnPartition) -> set[str]:
    """Returns the services that must be single, and of which a copy on this host would not be found."""
    searched = {item.resource for item in examine(world, pacemaker) if not item.why_unknown}
    return single_services(pacemaker) - searched - set(map(without_instance_number, own.running))


def ruled_out(world: World, pacemaker: Pacemaker) -> set[str]:
    """Returns the services that this host was searched for, and does not run."""
    sightings = examine(world, pacemaker)
    unseen = {item.resource for item in sightings if not (item.runs or item.why_unknown)}
    elusive = (
        item for item in pacemaker.services if _evades_its_unit(item) or _has_own_program(item)
    )
    return unseen - {service.id for service in elusive}


def _has_own_program(service: Resource) -> bool:
    """Returns whether a parameter names a program whose process the search does not know."""
    entry = service_of(service)
    programs = {posixpath.basename(path) for path in entry.binary if path in entry.from_cib}
    return bool(entry.processes) and not programs.issubset(entry.processes)


def _evades_its_unit(service: Resource) -> bool:
    """Returns whether only a known process would show a copy, as its agent starts it without the unit."""
    has_agent = service.agent is not None and service.agent.class_ not in UNIT_CLASSES
    return has_agent and bool(service_units(service)) and not service_of(service).processes


def examine(world: World, pacemaker: Pacemaker) -> Iterator[Sighting]:
    """Yields a sighting for each service with a unit, process, mount or address to look for. They
    come in the order in which they can be stopped."""
    with_unit, with_process, file_systems = [], [], []
    for service in pacemaker.services:
        if service.agent is None or service.outermost.kind == "bundle":
            continue
        # An agent looks for the process. The unit of the same service may be active without one.
        if service.agent.class_ not in UNIT_CLASSES and service_of(service).processes:
            with_process.append(service)
        elif service_units(service):
            with_unit.append(service)
        elif is_agent(service, "ocf:heartbeat:Filesystem"):
            file_systems.append(service)
    for sighting in (
        *_units(world, with_unit),
        *_processes(world, with_process),
        *_mounts(world, file_systems),
        *_addresses(world, pacemaker),
    ):
        resource = pacemaker.resources[sighting.resource]
        is_plain_clone = resource.clone and not resource.promotable
        yield sighting._replace(
            must_be_single=sighting.must_be_single and not is_plain_clone,
            may_be_primary=may_be_primary(resource),
        )


def may_be_primary(resource: Resource) -> bool:
    """Returns whether an instance of a resource may have writes that no other node has. hadoctor never
    advises stopping such an instance."""
    return resource.promotable is not False


def _unknown(services: Sequence[Resource], answer: Unknown) -> Iterator[Sighting]:
    return (Sighting(service.id, why_unknown=answer.why) for service in services)


def _units(world: World, services: Sequence[Resource]) -> Iterator[Sighting]:
    units = {unit for service in services for unit in service_units(service)}
    names = sorted(unit for unit in units if not unit.startswith("-"))
    shown = show_units(world, names, ["ActiveState"]) if names else {}
    if isinstance(shown, Unknown):
        yield from _unknown(services, shown)
        return
    active = {name for name, unit in shown.items() if unit.get("ActiveState") == "active"}
    for service in services:
        if unit := min(active.intersection(service_units(service)), default=""):
            is_exact = service.agent is not None and service.agent.class_ in UNIT_CLASSES
            yield Sighting(service.id, f"the unit {unit}", ("systemctl", "stop", unit), is_exact)
        else:
            yield Sighting(service.id)


def _processes(world: World, services: Sequence[Resource]) -> Iterator[Sighting]:
    programs = {name for service in services for name in service_of(service).processes}
    running = running_programs(world, programs) if programs else {}
    if isinstance(running, Unknown):
        yield from _unknown(services, running)
        return
    for service in services:
        if name := min(running.keys() & service_of(service).processes, default=""):
            process = running[name]
            stop = ("kill", str(process.pid))
            yield Sighting(service.id, f"the process {name}", stop, started=process.started or 0.0)
        else:
            yield Sighting(service.id)


def _mounts(world: World, services: Sequence[Resource]) -> Iterator[Sighting]:
    mounts = world.measure(Mounts) if services else Mounts({})
    if isinstance(mounts, Unknown):
        yield from _unknown(services, mounts)
        return
    for service in services:
        path = setting_text(service.param("directory")).rstrip("/")
        # A path that is not listed proves nothing, as it may be a link.
        if path in mounts.types:
            yield Sighting(service.id, f"the mount {path}", ("umount", path), is_exact=True)
        elif other := _mount_of_device(world, mounts, setting_text(service.param("device"))):
            evidence = f"{mounts.devices[other]} mounted at {other}"
            yield Sighting(service.id, evidence, ("umount", other), is_exact=True, is_hidden=True)


def _mount_of_device(world: World, mounts: Mounts, device: str) -> str:
    """Returns where a device is mounted, under any of its names, if only one node may mount it."""
    path = device_path(device)
    if not path.startswith("/dev/"):
        return ""
    target = world.real(path)
    for directory, mounted in mounts.devices.items():
        if mounts.types[directory] in LOCAL_FILE_SYSTEMS and world.real(mounted) == target:
            return directory
    return ""


def _addresses(world: World, pacemaker: Pacemaker) -> Iterator[Sighting]:
    addresses = floating_addresses(pacemaker)
    if not addresses:
        return
    interfaces = own_interfaces(world)
    if isinstance(interfaces, Unknown):
        yield from _unknown([address.resource for address in addresses], interfaces)
        return
    for address in addresses:
        own = interfaces.find_address(address.literal)
        if own is None:
            yield Sighting(address.resource.id)
            continue
        yield Sighting(
            address.resource.id,
            f"the address {own.literal}",
            ("ip", "address", "del", f"{own.literal}/{own.prefix_length}", "dev", own.interface),
            is_exact=True,
            must_be_single=not address.is_lvs_real_server,
        )
