"""Refuses a step after which a service would run twice, or that would join two primaries.

A running Pacemaker does not probe again what it knows. So it never notices a service that somebody has
started by hand, and starts another copy as soon as it may."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.storage import provides_storage
from hadoctor.phrase import either, listed
from hadoctor.repair.gate.addresses_in_use import addresses_before_edit
from hadoctor.repair.gate.prediction import Risk, Unchecked
from hadoctor.repair.observe.cib_choice import unread_nodes
from hadoctor.repair.observe.health import ResourceHealth, partition_health
from hadoctor.repair.observe.interruptions import Instance, active_instances
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import (
    Sighting,
    examine,
    own_partition,
    single_services,
    unsearched_services,
)
from hadoctor.repair.plan.cib_aside import SET_ASIDE_BY_HAND
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.history import last_operations


class Copy(NamedTuple):
    """A service that runs on a node without Pacemaker's knowledge."""

    sighting: Sighting
    is_certain: bool
    """False if another instance of the same program could explain the sighting."""


def second_primaries(status: ClusterStatus) -> Iterator[Unmet]:
    """Pacemaker demotes one of two primaries by their scores, which say nothing about their data."""
    promoted_on: dict[str, list[str]] = {}
    for name, node in status.nodes.items():
        for id_, is_promoted in own_partition(node).running.items():
            if is_promoted:
                promoted_on.setdefault(without_instance_number(id_), []).append(name)
    for resource, names in promoted_on.items():
        together = status.partition(names[0]) | {names[0]}
        if together.issuperset(names):
            continue
        why = (
            f"{resource} is promoted on both sides of the split, on {listed(sorted(names))}. When"
            " the nodes rejoin, the one with the right data could be demoted"
        )
        way_forward = (
            "Save the data of both, and choose the primary to keep. Run this on the other one, and then"
            " repair again:",
            # Its CIB names it as the primary, and could win when it joins again.
            SET_ASIDE_BY_HAND,
            in_order(
                "When the repair has connected the nodes, and not before",
                sh("systemctl start pacemaker"),
            ),
        )
        yield Unmet(why, way_forward)


def copies_after_join(
    access: NodeAccess, status: ClusterStatus, restarting: Collection[str]
) -> Iterator[Unmet | Risk | Unchecked]:
    """Judges a join or a gain of quorum. Pacemaker stops before it on the `restarting` nodes."""
    staying = [name for name in status.running(PACEMAKER) if name not in restarting]
    states = {}
    for name in staying:
        cluster = status.nodes[name].cluster
        if not cluster or not _waiting_to_start(cluster):
            continue
        state = partition_health(access, name, cluster)
        if isinstance(state, ResourceHealth):
            states[name] = state
            yield from _judge_node(access, status, name, state)
        elif isinstance(state, Unknown):
            yield _not_searched(name, state.why)
    if not states or any(status.nodes[name].quorate for name in staying):
        return
    # A Pacemaker that waits for quorum starts the services before the other nodes can be probed.
    waiting = next(iter(states.values()))
    for name in status.nodes:
        if name not in staying:
            yield from _judge_node(access, status, name, waiting)


def copies_outside(
    access: NodeAccess, status: ClusterStatus, joining: Collection[str], stored: ResourceHealth
) -> Iterator[Unmet | Risk | Unchecked]:
    """Judges the start of the first Pacemakers, on the `joining` nodes. Each takes over what runs on its
    node, and starts the rest without a look at the nodes that stay out."""
    pacemaker = stored.pacemaker
    sightings = (item for name in joining for item in examine(access.world(name), pacemaker))
    wanted = {service.id for service in pacemaker.services if not service.is_left_inactive}
    starting = wanted - {item.resource for item in sightings if item.runs}
    for name in sorted(status.nodes.keys() - set(joining)):
        yield from _judge_node(access, status, name, stored, starting)


def waiting_services(status: ClusterStatus, restarting: Collection[str]) -> set[str]:
    """Returns the services that run in no partition, and that a running Pacemaker starts without a probe."""
    clusters = {name: node.cluster for name, node in status.nodes.items() if node.cluster}
    running = {id_ for cluster in clusters.values() for id_, _ in active_instances(cluster)}
    staying = (cluster for name, cluster in clusters.items() if name not in restarting)
    return {id_ for cluster in staying for id_ in _waiting_to_start(cluster)} - running


def copies_after_edit(
    access: NodeAccess, status: ClusterStatus, starts: Collection[Instance] | None
) -> Iterator[Unmet | Risk | Unchecked]:
    """Judges a change of the CIB with these `starts`. None means that any stopped service may start.

    Unlike a join, an edit makes Pacemaker probe nothing. So a search that has failed is a risk."""
    for concern in _search_before_edit(access, status, starts):
        if isinstance(concern, Unchecked) and concern.harm is None:
            concern = concern._replace(harm=Harm.SECOND_INSTANCE)
        yield concern


def _search_before_edit(
    access: NodeAccess, status: ClusterStatus, starts: Collection[Instance] | None
) -> Iterator[Unmet | Risk | Unchecked]:
    answer = status.pacemaker()
    if answer is None or (starts is not None and not starts):
        return
    state = partition_health(access, answer[0], answer[1].cluster)
    if isinstance(state, Unknown):
        yield _not_searched(answer[0], state.why)
    if not isinstance(state, ResourceHealth):
        return
    for name in status.nodes:
        starting = None
        if starts is not None:
            # A start on the same node only takes the running service over.
            starting = {id_ for id_, node in starts if node != status.uname(name)}
        yield from _judge_node(access, status, name, state, starting)
    if starts:
        unread = unread_nodes(access, status, answer[0])
        stopped = {id_ for id_, _ in starts} - {id_ for id_, _ in active_instances(state.cluster)}
        if unread:
            yield from addresses_before_edit(access, status, state.pacemaker, stopped)
            yield from _starts_beside_unread_nodes(state, stopped, unread)
        yield from _starts_beside_offline_nodes(access, status, state, stopped)


def copies_after_quorum(
    access: NodeAccess, status: ClusterStatus, node: str, unread: Sequence[str]
) -> Iterator[Unmet | Unchecked]:
    """Judges the quorum that a device gives to `node`, which then starts its services without the `unread`
    nodes."""
    cluster = status.nodes[node].cluster
    state = partition_health(access, node, cluster) if cluster and unread else None
    if isinstance(state, ResourceHealth):
        starting = waiting_services(status, ())
        # The host that has the address may be a node that is serving on the other side of a split.
        for unmet in addresses_before_edit(access, status, state.pacemaker, starting):
            yield unmet._replace(way_forward=(*WITH_SSH, "First reconnect the nodes."))
        yield from _starts_beside_unread_nodes(state, starting, unread)


def _starts_beside_unread_nodes(
    state: ResourceHealth, starting: Collection[str], unread: Sequence[str]
) -> Iterator[Unchecked]:
    """Yields the risk of starting what must run only once. While the cluster does not run it, somebody may
    have started it on an unread node, or have mounted its disk there to look at it."""
    exposed = single_services(state.pacemaker).intersection(starting)
    services = [service for service in state.pacemaker.services if service.id in exposed]
    disks = tuple(item.id for item in services if provides_storage(item) and not item.clone)
    others = tuple(item.id for item in services if item.id not in disks)
    if disks:
        text = (
            f"hadoctor has not searched {listed(unread)} for the disk of {listed(disks)}. If it is"
            " in use there, a second mount can destroy its data"
        )
        yield Unchecked(text, is_unread_node=True, harm=Harm.SECOND_MOUNT, subjects=disks)
    if others:
        text = (
            f"hadoctor has not checked {listed(unread)}. If {either(others)} was started there"
            " manually, it will run twice"
        )
        yield Unchecked(text, is_unread_node=True, harm=Harm.SECOND_INSTANCE, subjects=others)


def _starts_beside_offline_nodes(
    access: NodeAccess, status: ClusterStatus, state: ResourceHealth, starting: set[str]
) -> Iterator[Unchecked]:
    """Yields the risk of starting a service that only its agent can find, as no agent probes a node that
    is offline."""
    for name, node in status.nodes.items():
        if status.uname(name) in state.cluster.online_names:
            continue
        unsearched = unsearched_services(access.world(name), state.pacemaker, own_partition(node))
        if resources := tuple(sorted(starting & unsearched)):
            text = (
                f"hadoctor cannot check whether {either(resources)} was started manually on {name},"
                " which is offline. If it was, it will run twice"
            )
            yield Unchecked(text, harm=Harm.SECOND_INSTANCE, subjects=resources)


def mounts_before_join(
    access: NodeAccess, status: ClusterStatus, pacemaker: Pacemaker
) -> Iterator[Unmet]:
    """The probes of a join only look at a file system's own directory."""
    running = {id_ for node in status.nodes.values() for id_ in own_partition(node).running}
    for name in status.nodes:
        for sighting in examine(access.world(name), pacemaker):
            if sighting.is_hidden and sighting.must_be_single and sighting.resource not in running:
                yield _hidden_mount(name, sighting)


def _hidden_mount(node: str, sighting: Sighting) -> Unmet:
    why = f"{node} has {sighting.evidence}, so {sighting.resource} could mount it a second time"
    return Unmet(
        why,
        (
            instruction(
                f"Unmount it on {node}, and then repair again", sh("{}", sighting.stop_command)
            ),
        ),
    )


def _not_searched(node: str, why: str) -> Unchecked:
    text = f"hadoctor could not search {node} for services that were started manually: {why}"
    return Unchecked(text, subjects=(node,))


def _waiting_to_start(cluster: ClusterState) -> set[str]:
    """Returns the resources that should run, but do not run in this partition."""
    if cluster.maintenance or not cluster.dc:
        return set()
    wanted = {
        without_instance_number(resource.id)
        for resource in cluster.resources
        if resource.managed and not resource.disabled and resource.target_role != "Stopped"
    }
    return wanted - {id_ for id_, _ in active_instances(cluster)}


def _judge_node(
    access: NodeAccess,
    status: ClusterStatus,
    name: str,
    state: ResourceHealth,
    starting: Collection[str] | None = None,
) -> Iterator[Unmet | Risk | Unchecked]:
    if starting is None:
        starting = _waiting_to_start(state.cluster)
    examined = list(examine(access.world(name), state.pacemaker))
    reasons = [
        item.why_unknown for item in examined if item.why_unknown and item.resource in starting
    ]
    if reasons:
        yield _not_searched(name, reasons[0])
    yield from objections_to(name, copies_among(examined, name, status, state, starting), status)


def copies_among(
    examined: Iterable[Sighting],
    name: str,
    status: ClusterStatus,
    state: ResourceHealth,
    resources: Collection[str],
) -> list[Copy]:
    """Returns the sightings on a node that show a copy of one of these resources."""
    managed = set(map(without_instance_number, own_partition(status.nodes[name]).running))
    sightings = [item for item in examined if item.runs]
    explained = {item.evidence for item in sightings if item.resource in managed}
    history = last_operations(state.cib)
    copies = []
    for sighting in sightings:
        if sighting.resource not in resources or sighting.evidence in explained:
            continue
        if not sighting.must_be_single:
            continue
        last = history.get((sighting.resource, status.uname(name)))
        # A process that is older than the agent's last look is not one that the agent calls its own.
        is_newer = last is not None and sighting.started > last.time
        copies.append(Copy(sighting, sighting.is_exact or is_newer))
    return copies


def objections_to(
    node: str, copies: Sequence[Copy], status: ClusterStatus
) -> Iterator[Unmet | Risk]:
    """Yields a refusal for the copies on a node, or their risks if none is certain."""
    yield from (_hidden_mount(node, copy.sighting) for copy in copies if copy.sighting.is_hidden)
    copies = [copy for copy in copies if not copy.sighting.is_hidden]
    if not any(copy.is_certain for copy in copies):
        for sighting, _ in copies:
            text = (
                f"{node} has {sighting.evidence} outside the cluster's control. If that is"
                f" {sighting.resource}, it may run twice afterwards"
            )
            yield Risk(
                text, is_failover=True, harm=Harm.SECOND_INSTANCE, subjects=(sighting.resource,)
            )
        return
    names = listed(sorted(copy.sighting.resource for copy in copies))
    why = (
        f"{node} is running {names} outside the cluster's control, so a second instance could start"
    )
    if primaries := [copy.sighting.resource for copy in copies if copy.sighting.may_be_primary]:
        way_forward: tuple[str, ...] = (keep_running(listed(primaries), node), "Then repair again.")
    elif PACEMAKER in status.nodes[node].running:
        way_forward = (
            instruction(
                f"Run this on {node}. Pacemaker will then find that instance, and may stop it"
                " until you repair again",
                sh("crm_resource --refresh --node {}", status.uname(node)),
            ),
        )
    else:
        way_forward = (
            f"Stop that instance on {node}, and then repair again:",
            *(instruction("", sh("{}", copy.sighting.stop_command)) for copy in copies),
        )
    yield Unmet(why, way_forward)


def keep_running(resource: str, node: str) -> str:
    """Returns the advice for an instance that is in the way, but may be a primary."""
    return (
        f"{resource} on {node} may be a primary with the only copy of recent writes. Leave it running until"
        " you have backed up its data and copied those writes to the instance that the cluster will use."
        " It can only be shut down safely after that."
    )


def stop_of_possible_primary(resource: str, node: str) -> Risk:
    """Returns the risk if a join stops an instance of a replicated service that Pacemaker did not start."""
    text = (
        f"{resource} on {node} may be a primary with the only copy of recent writes, so back up its"
        " data first"
    )
    return Risk(text, is_failover=True, harm=Harm.WRITES, subjects=(resource,))
