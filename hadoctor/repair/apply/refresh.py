"""Has the unmanaged resources probed again before a script, a saved plan or a resumed rollout ends
maintenance. A person gets the plain command instead: see `gate/end_of_maintenance.py`."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager

from hadoctor.command import sh
from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.repair.apply.properties import property_command, read_property
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.objections import PACEMAKER_SILENT, why_not_idle
from hadoctor.repair.observe.health import ResourceHealth, partition_health
from hadoctor.repair.observe.interruptions import Instance, active_instances
from hadoctor.repair.observe.status import ClusterStatus, poll
from hadoctor.repair.observe.strays import ruled_out
from hadoctor.repair.observe.unwatched import strict_monitors, unwatched_places
from hadoctor.repair.observe.waiting import Notify, wait
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import refresh_commands
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import EDITS_CIB, Argv, Repair, Run
from hadoctor.scheduler.cib_xml import MAINTENANCE

PROBE_TIMEOUT = 120.0
MAINTENANCE_LIMIT = 900
"""Seconds after which a node ends the maintenance mode of the probes, even if hadoctor only hangs."""


def probe_again(sessions: Sessions, affected: Collection[str], notify: Notify) -> None:
    """Lets the cluster find out where its unmanaged resources run. The end of maintenance alone only resumes
    the old monitors. `affected` are the resources that it is predicted to stop or reload.
    Raises RefusedError."""
    access, names = sessions.access, sessions.reached(sessions)
    polled = poll(access, names)
    answer = polled.pacemaker()
    if answer is None:
        raise RefusedError(PACEMAKER_SILENT)
    node, cluster = answer[0], answer[1].cluster
    notify("probing the unmanaged resources again")
    state = partition_health(access, node, cluster)
    empty: set[Instance] = set()
    strict: Collection[str] = ()
    if isinstance(state, ResourceHealth):
        strict = strict_monitors(state.pacemaker)
        for name in polled.nodes:
            searched = ruled_out(access.world(name), state.pacemaker)
            empty |= {(id_, polled.uname(name)) for id_ in searched}
    if cluster.maintenance:
        # Nothing stops in this mode, whatever the probes find.
        _refresh(sessions, node, _refreshes_in_maintenance(cluster, affected, empty), notify)
        return
    places = [place for place in _unwatched(cluster, affected) if place not in empty]
    running = active_instances(cluster)
    elsewhere = [place for place in places if place not in running]
    # Only a probe shows roles that were swapped by hand. A monitor would take those for a failure.
    primaries = _primaries(cluster)
    with_primary = {id_ for id_, _ in primaries}
    replicas = [
        place
        for place in places
        if place in running.keys() - primaries and place[0] in with_primary
    ]
    at_stake = (place for place in _unwatched(cluster, affected) if place[0] in strict)
    known = dict.fromkeys((*replicas, *(place for place in at_stake if place in running)))
    if not (elsewhere or known):
        return
    with _in_maintenance(sessions, node, polled):
        _refresh(sessions, node, refresh_commands((*elsewhere, *known), cluster), notify)
        if former := _former_places(sessions, cluster, affected):
            _refresh(sessions, node, refresh_commands(former, cluster), notify)
    _wait_until_idle(sessions, node, notify)


def _primaries(cluster: ClusterState) -> set[Instance]:
    return {place for place, item in active_instances(cluster).items() if is_promoted(item.role)}


def _former_places(
    sessions: Sessions, before: ClusterState, affected: Collection[str]
) -> list[Instance]:
    """Returns where the resources were known to run that the probes have found on another node too, or
    promoted there.

    Any other keeps its record. If a probe found it stopped while it is still unmanaged, all that depends on
    it would stop and stay down. Its resumed monitor restarts it at once instead."""
    answer = poll(sessions.access, sessions.reached(sessions)).pacemaker()
    if answer is None:
        raise RefusedError(PACEMAKER_SILENT)
    known, now = active_instances(before), answer[1].cluster
    news = (active_instances(now).keys() - known.keys()) | (_primaries(now) - _primaries(before))
    found = {id_ for id_, _ in news}
    return [place for place in _unwatched(before, affected) if place in known and place[0] in found]


@contextmanager
def _in_maintenance(sessions: Sessions, node: str, polled: ClusterStatus) -> Iterator[None]:
    """While a resource has no history, the cluster stops the managed ones that depend on it.

    Maintenance mode is a repair that is never kept. So the node also ends it if hadoctor is gone."""
    before = read_property(sessions.access.world(node), MAINTENANCE)
    begin = Run(
        property_command(MAINTENANCE, "true"),
        EDITS_CIB,
        property_command(MAINTENANCE, before),
        undo_is_harmless=True,
    )
    repair = Repair(
        "turn on maintenance mode while the unmanaged resources are probed",
        (),
        (begin, wait_step()),  # The rollback also waits, and so for the probes.
        may_disconnect=True,  # starts the rollback timer
    )
    gate = Gate(sessions.access, polled.nodes, polled)
    prediction = gate.preconditions_of_steps(node, repair.steps)
    result = sessions[node].begin(repair, prediction, MAINTENANCE_LIMIT)
    if result.status is not Status.WAITING:
        raise RefusedError(f"maintenance mode could not be turned on for the probes: {result.why}")
    try:
        yield
    finally:
        result = sessions[node].withdraw("it was only needed for the probes")
    if result.status is not Status.UNDONE:
        command = sh("{}", begin.undo)
        raise RefusedError(f"maintenance mode may still be on ({result.why}); to end it: {command}")


def _refresh(sessions: Sessions, node: str, refreshes: Iterable[Argv], notify: Notify) -> None:
    for command in refreshes:
        sessions.execute([node], command, PROBE_TIMEOUT)
    _wait_until_idle(sessions, node, notify)


def _wait_until_idle(sessions: Sessions, node: str, notify: Notify) -> None:
    access, names = sessions.access, sessions.reached(sessions)
    sessions.execute([node], wait_step().do, wait_step().limit)

    def obstacle() -> str:
        return next(why_not_idle(poll(access, names)), "")

    if why := wait(obstacle, PROBE_TIMEOUT, notify, times=3):
        raise RefusedError(f"the resources were not probed again: {why}")


def _refreshes_in_maintenance(
    cluster: ClusterState, affected: Collection[str], empty: Collection[Instance]
) -> list[Argv]:
    """Returns the commands that probe all places, except those whose history must stay. `empty` are the
    places that were searched, and have no copy. A failure there may be all that keeps its resource away."""
    spared = _stopped_after_failure(cluster).intersection(empty)
    if not (spared or _kept(cluster, affected)):
        return [("crm_resource", "--refresh")]
    places = (place for place in _unwatched(cluster, affected) if place not in spared)
    return refresh_commands(places, cluster)


def _kept(cluster: ClusterState, affected: Collection[str]) -> set[Instance]:
    """A refresh erases the history, by which the cluster stops a resource that was edited or deleted
    meanwhile. So such a resource is only probed where it is not known to run. A failed replica keeps its
    failure, which keeps its older data from being promoted."""
    instances = ((without_instance_number(item.id), item) for item in cluster.resources)
    changed = {
        (id_, node)
        for id_, item in instances
        if item.orphaned or id_ in affected
        for node in item.nodes
    }
    with_primary = {id_ for id_, _ in _primaries(cluster)}
    return changed | {
        place for place in _stopped_after_failure(cluster) if place[0] in with_primary
    }


def _stopped_after_failure(cluster: ClusterState) -> set[Instance]:
    # In maintenance mode, the status only has the fail count of a monitor that found its resource stopped.
    records: list[Failure | FailCount] = [*cluster.failures, *cluster.fail_counts]
    failed = {(without_instance_number(item.resource), item.node) for item in records}
    return failed - active_instances(cluster).keys()


def _unwatched(cluster: ClusterState, affected: Collection[str]) -> list[Instance]:
    """Returns the places that no monitor has watched, and whose history may be erased."""
    places = unwatched_places(cluster) - _kept(cluster, affected)
    # The known place comes last: without it, the cluster could start what it has not yet found elsewhere.
    known = active_instances(cluster)
    return sorted(places, key=lambda place: (place in known, place))
