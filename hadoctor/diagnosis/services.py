"""Says which services a cluster has and where they run, which is the first part of every report.

A service is a primitive or a bundle. Fence devices serve no client, and are left out."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from enum import Enum, auto
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.diagnosis.proxmox import has_proxmox, has_unread_proxmox
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node import gaps
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.instances import Instances, with_bundles_merged
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.unexamined import unexamined_parts
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.wanted_state import WantedState
from hadoctor.model.pacemaker.agent_info import ADDRESS_AGENTS
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.model.pacemaker.pacemaker import Pacemaker

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.proxmox.services import PveServices


class ServiceState(Enum):
    """The states of a service, in the order of their harm to clients."""

    DOWN = auto()
    FAILED = auto()
    """Pacemaker has it on a node, but it has failed or does not serve clients there."""
    REFUSING = auto()
    """It runs, but refuses the request of a client."""
    LOST = auto()
    """It ran on a node that is lost and has not been fenced, so that nobody knows whether it still does."""
    DUPLICATED = auto()
    """It runs, or is promoted, in more places than it may."""
    UNPROMOTED = auto()
    NOT_IN_PARTITION = auto()
    """It does not run in this partition, which has no quorum. The other nodes may run it."""
    CHANGING = auto()
    """It is being started, stopped or moved."""
    RUNNING = auto()
    UNMANAGED = auto()
    """It ran when Pacemaker last looked, but Pacemaker leaves it alone."""
    STOPPED = auto()
    """The configuration stops it."""

    @property
    def is_outage(self) -> bool:
        return self.value <= ServiceState.UNPROMOTED.value

    @property
    def is_undecided(self) -> bool:
        return self in (ServiceState.NOT_IN_PARTITION, ServiceState.CHANGING)


class Service(NamedTuple):
    name: str
    state: ServiceState
    nodes: tuple[str, ...] = ()
    """The nodes to which `state` applies."""
    promoted_on: tuple[str, ...] = ()
    parents: tuple[str, ...] = ()
    """The groups and clones that contain it."""
    address_of: frozenset[str] | None = None
    """For a floating address, its group and the resources that are colocated with it. Otherwise None."""


class ServiceOverview(NamedTuple):
    """The services of a cluster, or why there are none to list."""

    services: tuple[Service, ...] = ()
    """The services, those that harm clients most first."""
    why_unknown: str = ""
    why_none: str = ""
    """Why the cluster is known to have no services."""
    is_stack_down: bool = False
    """Whether Pacemaker is known to run on no node, so that it runs no service either."""
    may_also_run_on: tuple[str, ...] = ()
    """The missing nodes whose Pacemaker has not answered, if fencing is off. The others only assume that
    they are idle."""
    proxmox: PveServices | None = None
    """The services of Proxmox VE, which has them instead of Pacemaker's."""

    @property
    def has_outage(self) -> bool:
        return bool(
            self.outages or self.is_stack_down or (self.proxmox and self.proxmox.has_outage)
        )

    @property
    def outages(self) -> tuple[Service, ...]:
        return tuple(service for service in self.services if service.state.is_outage)


def service_overview(snapshots: Snapshots) -> ServiceOverview:
    """Returns the services as all examined nodes together see them."""
    view = best_member_view(snapshots)
    if view is None:
        return _overview_without_status(snapshots)
    states = [
        (member, state)
        for member in snapshots.members
        if isinstance(state := member.facts.get(ClusterState), ClusterState)
    ]
    dead = [
        (pacemaker_name(member, state), service.resource)
        for member, state in states
        if isinstance(running := member.facts.get(RunningServices), RunningServices)
        for service in running.services
        if service.problem or service.why_refusing
    ]
    examined = [pacemaker_name(member, view.state) for member in snapshots.members]
    merged = _with_other_partitions(view.state, (state for _, state in states))
    overview = overview_of_status(merged, view.facts, dead, examined)
    if any(service.nodes for service in overview.services):
        answering = [pacemaker_name(member, view.state) for member, _ in states]
        overview = overview._replace(may_also_run_on=_assumed_idle(merged, answering))
    steady = (member.facts.get(Requests) for member, state in states if not state.in_transition)
    return _with_refusals(overview, combined_requests(steady))


def _assumed_idle(state: ClusterState, answering: Collection[str]) -> tuple[str, ...]:
    if state.fencing_enabled:
        return ()
    missing = (node.name for node in state.nodes if node.type == "member" and not node.online)
    return tuple(name for name in missing if name not in answering)


def _with_refusals(overview: ServiceOverview, requests: Requests) -> ServiceOverview:
    """Marks the running services that refuse clients. A replica that answers does not help them."""
    refusing: dict[str, set[str]] = {}
    for result in requests.refused:
        if not result.is_standby:
            refusing.setdefault(result.resource, set()).add(result.node)
    services = (
        service._replace(state=ServiceState.REFUSING, nodes=tuple(sorted(refusing[service.name])))
        if service.name in refusing and service.state.value > ServiceState.DUPLICATED.value
        else service
        for service in overview.services
    )
    return overview._replace(services=tuple(sorted(services, key=lambda item: item.state.value)))


def overview_of_status(
    state: ClusterState,
    facts: Facts,
    dead: Collection[tuple[str, str]] = (),
    examined: Collection[str] = (),
) -> ServiceOverview:
    """Returns the services in a status. `dead` has the node and name of each resource that does not serve
    clients, whatever the status says. `examined` are the nodes that were asked themselves."""
    if state.starting:
        return ServiceOverview(why_unknown="Pacemaker is still starting")
    if "resources" in state.missing_parts or (state.is_pasted and not state.resources):
        return ServiceOverview(why_unknown="the text does not list the resources")
    if not state.dc and "dc" not in state.missing_parts:
        return ServiceOverview(why_unknown="Pacemaker has no designated controller")
    if not state.resources:
        return ServiceOverview(why_none="no resources are configured")
    pacemaker, reasons = facts.get(Pacemaker), facts.get(Reasons)
    wanted = None
    if isinstance(pacemaker, Pacemaker):
        wanted = WantedState(
            pacemaker, state, Reasons() if isinstance(reasons, Unknown) else reasons
        )
    # A partition with quorum fences the other nodes, or is configured to take them for stopped.
    sees_all = state.quorate or all(
        node.online or node.name in examined for node in state.nodes if node.type == "member"
    )
    users = _address_users(state, pacemaker)
    services = [
        _service(resource, state, wanted, dead, sees_all=sees_all)._replace(
            address_of=users.get(resource.id)
        )
        for resource in with_bundles_merged(state)
        if not resource.is_fencing and any(instance.role for instance in resource.instances)
        if resource.nodes or not resource.first.orphaned
    ]
    if not services:
        return ServiceOverview(why_none="only fence devices are configured")
    return ServiceOverview(tuple(sorted(services, key=lambda service: service.state.value)))


def _address_users(
    state: ClusterState, pacemaker: Pacemaker | Unknown
) -> dict[str, frozenset[str]]:
    """Returns `Service.address_of` for each floating address."""
    users = {
        resource.id: set(resource.parents)
        for resource in state.resources
        if resource.agent.rpartition(":")[2] in ADDRESS_AGENTS
    }
    if users and isinstance(pacemaker, Pacemaker):
        for user, addresses in pacemaker.cached(floating_addresses_by_service).items():
            for address in addresses:
                users.setdefault(address.resource.id, set()).add(user)
    return {address: frozenset(names) for address, names in users.items()}


def _overview_without_status(snapshots: Snapshots) -> ServiceOverview:
    members = snapshots.members
    if not any(gaps.is_clustered(member.facts) for member in members):
        return ServiceOverview(why_unknown="there is no corosync.conf")
    if not any(gaps.uses_pacemaker(member.facts) for member in members):
        is_unread = any(has_unread_proxmox(member.facts) for member in members)
        if not (is_unread or has_proxmox(member.facts for member in members)):
            return ServiceOverview(why_none="Pacemaker is not used")
        from hadoctor.diagnosis.proxmox.nodes import PveNode
        from hadoctor.diagnosis.proxmox.services import pve_services

        services = pve_services([PveNode(member.name, member.facts) for member in members])
        is_unknown = services.unread and not (services.folders or services.unshared)
        why = "/etc/pve could not be read" if is_unknown else ""
        return ServiceOverview(why_unknown=why, proxmox=services)
    reasons = [
        entry.why
        for member in members
        for entry in unexamined_parts("", member.facts)
        if entry.part is gaps.ClusterPart.RESOURCES
    ]
    stopped = (gaps.COROSYNC_DOWN, gaps.PACEMAKER_DOWN)
    if other := next((why for why in reasons if why not in stopped), None):
        return ServiceOverview(why_unknown=gaps.describe_reason(other))
    if snapshots.is_local_only:
        return ServiceOverview(why_unknown=f"{reasons[0].why} on this node")
    if snapshots.unreachable or snapshots.absent or not snapshots.live:
        return ServiceOverview(why_unknown="Pacemaker is not running on any of the checked nodes")
    return ServiceOverview(is_stack_down=True)


def _with_other_partitions(state: ClusterState, others: Iterable[ClusterState]) -> ClusterState:
    """Returns a status in which each partition speaks for its own nodes."""
    for other in others:
        names = other.online_names - state.online_names
        if not (other.dc and names):
            continue
        own = (node for node in other.nodes if node.name in names)
        state = state._replace(
            nodes=(*(node for node in state.nodes if node.name not in names), *own),
            resources=(
                *(_without_nodes(resource, names) for resource in state.resources),
                *(
                    resource._replace(nodes=nodes)
                    for resource in other.resources
                    if (nodes := tuple(name for name in resource.nodes if name in names))
                ),
            ),
        )
    return state


def _without_nodes(resource: ResourceState, names: Collection[str]) -> ResourceState:
    return resource._replace(nodes=tuple(name for name in resource.nodes if name not in names))


def _service(
    resource: Instances,
    cluster: ClusterState,
    wanted: WantedState | None,
    dead: Collection[tuple[str, str]],
    *,
    sees_all: bool,
) -> Service:
    lost = {node.name for node in cluster.nodes if node.unclean and not node.online}
    # A bundle is named for the hosts of its containers, and not for the nodes inside them.
    guests = {node.name for node in cluster.nodes if node.type != "member"}
    hidden = guests if resource.first.parent_kind == "bundle" else set()
    active = [name for name in resource.nodes if name not in lost]
    failed = set(_failed_nodes(resource, dead)) - lost
    working = tuple(sorted(set(active) - failed - hidden or set(active) - failed))
    promoted = _nodes_of(
        instance for instance in resource.instances if instance.role in ("Promoted", "Master")
    )
    promoted = tuple(name for name in promoted if name in active and name not in failed)
    least, most = wanted.promoted_range(resource.id) if wanted else (int(resource.unpromoted), None)

    def service(state: ServiceState, nodes: Sequence[str] = ()) -> Service:
        return Service(resource.id, state, tuple(nodes), promoted, resource.first.parents)

    is_moving = any(instance.is_in_transition for instance in resource.instances)
    if failed and not working:
        return service(ServiceState.FAILED, sorted(failed))
    if resource.nodes and not active:
        state = ServiceState.LOST if sees_all else ServiceState.NOT_IN_PARTITION
        return service(state, resource.nodes)
    if not active:
        if resource.stopped or cluster.stop_all_resources:
            return service(ServiceState.STOPPED)
        if not sees_all:
            return service(ServiceState.NOT_IN_PARTITION)
        on_purpose = wanted and wanted.may_be_down(WhyDownQuestion(resource.id))
        return service(ServiceState.STOPPED if on_purpose else ServiceState.DOWN)
    if is_moving and (not resource.first.is_clone_instance or (least and not promoted)):
        return service(ServiceState.CHANGING, working)
    if working[1:] and not resource.first.is_clone_instance:
        return service(ServiceState.DUPLICATED, working)
    if most is not None and len(promoted) > most:
        return service(ServiceState.DUPLICATED, working)
    if least and not promoted and resource.should_run:
        state = ServiceState.UNPROMOTED if sees_all else ServiceState.NOT_IN_PARTITION
        return service(state, working)
    is_managed = not cluster.maintenance and any(item.managed for item in resource.instances)
    return service(ServiceState.RUNNING if is_managed else ServiceState.UNMANAGED, working)


def _failed_nodes(resource: Instances, dead: Collection[tuple[str, str]]) -> Iterator[str]:
    yield from (name for name in resource.nodes if (name, resource.id) in dead)
    yield from _nodes_of(
        instance for instance in resource.instances if instance.failed and not instance.ignored
    )


def _nodes_of(instances: Iterable[ResourceState]) -> tuple[str, ...]:
    return tuple(sorted({name for instance in instances for name in instance.nodes}))
