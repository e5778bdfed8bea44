"""Judges a commit of the CIB, beyond the losses that the simulation shows for any change."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterable, Iterator

from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN
from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.removal import (
    continued_primitives,
    removed_resources,
    renamed_primitives,
)
from hadoctor.model.versions.wanted_refusals import END_STATE
from hadoctor.phrase import listed
from hadoctor.repair.gate.fence_targets import changed_fence_targets
from hadoctor.repair.gate.prediction import Prediction, Risk, Unchecked
from hadoctor.repair.gate.shared_holders import taken_from_others
from hadoctor.repair.gate.shorter_timeouts import shorter_timeouts
from hadoctor.repair.observe.health import LossKind, ResourceHealth
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.repair.observe.status import ClusterStatus
from hadoctor.repair.plan.commit import instances_of
from hadoctor.repair.work.actions import PACEMAKER, Action, WhileStopped, flatten
from hadoctor.repair.work.refusal import Unmet, or_from_a_workstation
from hadoctor.repair.work.step import Commit, Harm
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.plan.pacemaker import PredictedAction
from hadoctor.scheduler.plan.pacemaker.reaction import simulate_reaction
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import without_maintenance_settings
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus, parse_xml
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.transition import ClusterAction

_FIND_CAUSE = (
    instruction("Resolve that first", or_from_a_workstation(sh("hadoctor diagnose --all"))),
)
_END_STATE = (END_STATE,)


def commit_preconditions(commit: Commit, live: LiveCib, status: ClusterStatus) -> Iterator[Unmet]:
    """The change must reach the whole cluster, and Pacemaker must be able to stop what it needs stopped."""
    cluster = live.cluster
    if not cluster.dc:
        yield Unmet("Pacemaker has not elected a coordinator", _FIND_CAUSE)
    elif not status.nodes[live.node].quorate and cluster.no_quorum_policy != "ignore":
        yield Unmet("the cluster has no quorum, so another CIB may replace this one", _FIND_CAUSE)
    if outside := sorted(set(status.running(PACEMAKER)) - status.partition(live.node)):
        yield Unmet(f"Pacemaker runs on {listed(outside)} apart from {live.node}", _FIND_CAUSE)
    unclean = {node.name for node in cluster.nodes if node.unclean}
    for state in instances_of(commit.to_stop, live):
        end = "so it cannot be stopped before it is removed"
        if without_instance_number(state.id) in commit.restarted:
            end = (
                "so it cannot be stopped first. Pacemaker has not started it itself, and would try to"
                " stop it with the new parameters"
            )
        if nodes := sorted(unclean.intersection(state.nodes)):
            yield Unmet(f"{state.id} is on the unclean node {listed(nodes)}, {end}", _FIND_CAUSE)
        elif state.blocked:
            yield Unmet(f"{state.id} is blocked, {end}", _FIND_CAUSE)
        elif not state.managed:
            yield Unmet(f"{state.id} is unmanaged or in maintenance, {end}", _END_STATE)


def blocked_stops(commit: Commit, stopped: ClusterState) -> Iterator[str]:
    """Yields an objection if a resource still runs after the simulated stop, because Pacemaker may not stop
    another one first."""
    active = {without_instance_number(item.id): item for item in stopped.resources if item.active}
    running = [name for name in commit.to_stop if name in active]
    stuck = [name for name, item in active.items() if item.blocked or not item.managed]
    if running and stuck and set(running).isdisjoint(stuck):
        yield (
            f"{listed(running)} must be stopped first, but Pacemaker would not do that, probably because"
            f" {listed(stuck)} {'are' if stuck[1:] else 'is'} unmanaged or blocked"
        )


def patched_cib(before: bytes, patch: str) -> bytes:
    """Returns the CIB for the simulation. The node takes each stand-in for the secret that it has at that
    place, so one for another secret must look different."""

    def stand_ins(root: ET.Element) -> Iterator[tuple[tuple[str | None, ...], ET.Element]]:
        for owner in root.iterfind("configuration//*[instance_attributes]"):
            for pair in owner.iterfind("instance_attributes/nvpair"):
                if STAND_IN.fullmatch(pair.get("value", "")):
                    yield (owner.get("id"), pair.get("name"), pair.get("value")), pair

    cib = cib_xml.patched(before, patch)
    if not STAND_IN.search(patch):
        return cib
    root, present = ET.fromstring(cib), dict(stand_ins(ET.fromstring(before)))
    for place, pair in stand_ins(root):
        if place not in present:
            pair.set("value", "another secret")
    return ET.tostring(root)


def cluster_actions(actions: Iterable[PredictedAction]) -> tuple[ClusterAction, ...]:
    return tuple(
        ClusterAction(kind.value, resource, to or node, node if to else "")
        for kind, resource, node, to in actions
    )


def running_orphans(scheduler: Scheduler, cib: bytes, new: Pacemaker) -> Iterator[str]:
    """Yields an objection for each instance that would leave the CIB while it runs, such as the container of
    a bundle that gets fewer replicas."""
    for state in scheduler.current_state(cib)[0].resources:
        is_fence_device = state.agent.startswith("stonith:")
        is_gone = state.orphaned and without_instance_number(state.id) not in new.resources
        if is_gone and state.active and not is_fence_device:
            yield f"{state.id} would leave the CIB while it is running, so stop it first"


def postponed_actions(
    scheduler: Scheduler, before: ResourceHealth, new: Pacemaker
) -> tuple[ClusterAction, ...]:
    """Returns all that the change makes Pacemaker do if nothing is unmanaged or in maintenance."""
    cluster = before.cluster
    is_paused = cluster.maintenance or any(node.maintenance for node in cluster.nodes)
    if not is_paused and all(resource.managed for resource in cluster.resources):
        return ()
    names = [node.name for node in cluster.nodes]
    cib = cib_xml.without_attributes(before.cib, names, "maintenance".__eq__)
    old, new = (
        side.with_configuration(without_maintenance_settings(side.configuration))
        for side in (before.pacemaker, new)
    )
    resumed = simulate_reaction(
        scheduler, SimulatedStatus(parse_xml(cib), is_made_up=False), old, old
    )
    return cluster_actions(simulate_reaction(scheduler, resumed.status, old, new).actions)


def lasting_effects(
    before: ResourceHealth,
    after: ResourceHealth,
    prediction: Prediction,
    postponed: Iterable[ClusterAction],
) -> Prediction:
    """Returns what only a person may accept, and what must be running afterwards."""
    old, new = before.pacemaker, after.pacemaker
    places = active_nodes(after.cluster, new)
    risks = [
        *_less_fencing(old, new, prediction),
        *changed_fence_targets(old, new),
        *_second_instances(old, new),
        *taken_from_others(before, after),
    ]
    if later := tuple(action for action in postponed if action not in prediction.reactions):
        names = tuple(dict.fromkeys(action.resource or action.node for action in later))
        text = f"these actions will wait for the end of maintenance: {'; '.join(map(str, later))}"
        risks.append(Risk(text, needs_person=True, harm=Harm.PLANNED_WORK, subjects=names))
        if restarted := tuple(sorted({item.resource for item in later if item.task == "restart"})):
            text = (
                f"do not refresh or clean up {listed(restarted)} until then, or Pacemaker will forget"
                " the old parameters, and leave the old instance running next to the new one"
            )
            risks.append(Risk(text, needs_person=True, harm=Harm.PLANNED_WORK, subjects=restarted))
    risks += shorter_timeouts(old, new, (*prediction.reactions, *later))
    for loss in prediction.lasting_losses:
        resource = new.resources.get(loss.subject)
        if loss.kind is LossKind.OUTAGE and resource and not resource.is_left_inactive:
            text = f"{loss.subject} will not be able to run on any node"
            risks.append(Risk(text, True, True, Harm.OUTAGE, (loss.subject,)))
    waiting = {action.resource for action in later}
    idle = [
        resource.id
        for resource in removed_resources(new, old)
        if not (resource.id in places and places[resource.id].nodes)
        if not (resource.is_left_inactive or resource.id in waiting)
    ]
    if idle:
        text = f"the new resource {listed(idle)} will not be able to start on any node"
        risks.append(Risk(text, needs_person=True, subjects=tuple(idle)))

    def with_action(*tasks: str) -> set[str]:
        actions = (action for action in prediction.reactions if action.task in tasks)
        return places.keys() & {without_instance_number(action.resource) for action in actions}

    return Prediction(
        started=frozenset(
            name for name in with_action("start", "restart", "move") if places[name].nodes
        ),
        promoted=frozenset(name for name in with_action("promote") if places[name].promoted),
        postponed=later,
        unchecked=tuple(_moves_by_rename(before, after)),
        # An agent may keep the score of a stopped replica for a while, so the simulation shows no loss.
        lasting_losses=tuple(
            loss._replace(kind=LossKind.REPLICA)
            for loss in prediction.lasting_losses
            if loss.kind is LossKind.INSTANCE and old.resources[loss.subject].promotable
        ),
    ).with_risks(risks)


def _moves_by_rename(before: ResourceHealth, after: ResourceHealth) -> Iterator[Unchecked]:
    """A new name has no stickiness, so it may start elsewhere. The checks of a takeover go by the name."""
    earlier, later = (active_nodes(side.cluster, side.pacemaker) for side in (before, after))
    for old, successors in renamed_primitives(before.pacemaker, after.pacemaker):
        had = earlier.get(old.id, ActiveNodes()).nodes
        gets = {node for new in successors for node in later.get(new.id, ActiveNodes()).nodes}
        if had and gets and gets.isdisjoint(had) and not old.is_fencing:
            yield Unchecked(
                f"not checked: whether {listed(sorted(gets))} can take over from {old.id}, which runs"
                f" on {listed(had)}"
            )


def _second_instances(old: Pacemaker, new: Pacemaker) -> Iterator[Risk]:
    """Yields a risk for each service that may get a second primary or a second instance for the first time.
    Few services can bear that, and the scheduler does not know which."""
    for before, after in continued_primitives(old, new):
        if after.is_fencing:
            continue
        name = after.id
        if after.has_several_primaries and not before.has_several_primaries:
            text = f"{name} will be promoted on several nodes at once, which may each accept writes"
            yield Risk(text, needs_person=True, harm=Harm.WRITES, subjects=(name,))
        elif before.promotable and after.promotable:
            continue  # Its further instances are replicas.
        elif after.allows_several_instances and not before.allows_several_instances:
            text = f"{name} will be cloned, so it will run on several nodes at once"
            yield Risk(text, needs_person=True, harm=Harm.SECOND_INSTANCE, subjects=(name,))


def _less_fencing(old: Pacemaker, new: Pacemaker, prediction: Prediction) -> Iterator[Risk]:
    nodes = tuple(
        loss.subject for loss in prediction.lasting_losses if loss.kind is LossKind.FENCING
    )
    if nodes:
        text = f"the cluster will no longer be able to fence {listed(nodes)}"
        yield Risk(text, needs_person=True, harm=Harm.SECOND_INSTANCE, subjects=nodes)
    elif new.is_fencing_enabled is not False and any(
        after < before
        for before, after in zip(_fencing_sizes(old), _fencing_sizes(new), strict=True)
    ):
        text = "the cluster will have fewer fence devices or fencing levels"
        yield Risk(text, needs_person=True, subjects=("fencing",))


def _fencing_sizes(pacemaker: Pacemaker) -> tuple[int, int]:
    in_levels = (level.get("devices") or "" for level in pacemaker.fencing_levels)
    return len(pacemaker.fence_devices), sum(len(devices.split(",")) for devices in in_levels)


def modes_lost_with_connections(live: LiveCib, affected: Collection[str]) -> Iterator[Unmet]:
    """A remote node or guest loses its transient attributes when its connection stops."""
    guests = {
        setting.value
        for name in affected
        if (resource := live.pacemaker.resources.get(name))
        and (setting := resource.meta("remote-node"))
    }
    remote = [node.name for node in live.cluster.nodes if node.type == "remote"]
    return _lost_modes(live.text, [name for name in remote if name in affected or name in guests])


def modes_lost_with_restarts(
    actions: Iterable[Action], status: ClusterStatus, cib: bytes | Unknown
) -> Iterator[Unmet]:
    """A node loses its transient attributes when its Pacemaker stops."""
    stops = (action for action in flatten(actions) if isinstance(action, WhileStopped))
    nodes = {node for stop in stops if PACEMAKER in stop.units for node in stop.nodes}
    if isinstance(cib, bytes):
        yield from _lost_modes(cib, sorted(map(status.uname, nodes)))
    elif nodes:
        why = f"a restart ends a temporary standby, and the CIB cannot be read: {cib.why}"
        yield Unmet(why, _FIND_CAUSE)


def _lost_modes(cib: bytes, nodes: Iterable[str]) -> Iterator[Unmet]:
    for node in nodes:
        for mode in cib_xml.temporary_modes(cib, node):
            yield Unmet(f"{node} is in a temporary {mode}, which its restart would end", _END_STATE)
