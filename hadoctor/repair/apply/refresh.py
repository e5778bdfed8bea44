"""Has Pacemaker probe the resources again before a resumed rollout ends maintenance mode.

The cluster may have been in that mode for hours, and Pacemaker does not notice what somebody has started or
stopped meanwhile. Any other end of maintenance only searches: see `gate/end_of_maintenance.py`."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.objections import PACEMAKER_SILENT, why_not_idle
from hadoctor.repair.observe.health import ResourceHealth, partition_health
from hadoctor.repair.observe.interruptions import Instance, active_instances
from hadoctor.repair.observe.status import poll
from hadoctor.repair.observe.strays import ruled_out
from hadoctor.repair.observe.unwatched import unwatched_places
from hadoctor.repair.observe.waiting import Notify, wait
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import refresh_commands
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Argv

PROBE_TIMEOUT = 120.0


def probe_again(sessions: Sessions, affected: Collection[str], notify: Notify) -> None:
    """Lets the cluster find out where its resources run. `affected` are the resources that the end of
    maintenance mode is predicted to stop or reload. Raises RefusedError."""
    access, names = sessions.access, sessions.reached(sessions)
    polled = poll(access, names)
    answer = polled.pacemaker()
    if answer is None:
        raise RefusedError(PACEMAKER_SILENT)
    node, cluster = answer[0], answer[1].cluster
    if not cluster.maintenance:
        return  # Outside that mode, a failed probe would stop services.
    notify("probing the unmanaged resources again")
    state = partition_health(access, node, cluster)
    empty: set[Instance] = set()
    if isinstance(state, ResourceHealth):
        for name in polled.nodes:
            searched = ruled_out(access.world(name), state.pacemaker)
            empty |= {(id_, polled.uname(name)) for id_ in searched}
    for command in _refreshes_in_maintenance(cluster, affected, empty):
        sessions.execute([node], command, PROBE_TIMEOUT)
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
    with_primary = {
        id_ for (id_, _), item in active_instances(cluster).items() if is_promoted(item.role)
    }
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
