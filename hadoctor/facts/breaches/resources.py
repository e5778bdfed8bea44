"""Checks that every wanted resource runs in its role, and answers its clients."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.breaches.breach import CRM_MON, Breach, CheckResults, known_or_none
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import has_failed
from hadoctor.facts.node.instances import Instances, by_resource, stopped_resources
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.unexamined import transition_gap
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.waits import WaitFinder
from hadoctor.facts.wanted_state import WantedState
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.thing import resources


def failed_resources(cluster: ClusterState) -> set[str]:
    """Returns the resources that have failed, and now work nowhere."""
    return {
        item.id
        for item in by_resource(cluster)
        if item.failures and not _has_working_instance(item)
    }


def _has_working_instance(resource: Instances) -> bool:
    return any(instance.active and not instance.failed for instance in resource.instances)


def why_resources_off(cluster: ClusterState) -> str:
    if cluster.maintenance:
        return "the cluster is in maintenance mode"
    return "stop-all-resources is set" if cluster.stop_all_resources else ""


def cluster_obstacles(cluster: ClusterState) -> Condition:
    """Returns the conditions of the whole cluster that keep resources from running."""
    members = [state for state in cluster.nodes if state.online]
    conditions = Condition.NONE
    if not (cluster.quorate and cluster.dc):
        conditions |= Condition.NO_QUORUM | Condition.NO_DC
    if any(state.unclean for state in cluster.nodes):
        conditions |= Condition.NODE_UNCLEAN
    if all(state.standby or state.maintenance or state.pending for state in members):
        conditions |= Condition.STANDBY | Condition.MAINTENANCE | Condition.NOT_JOINED
    return conditions


def check_resources(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster is None or cluster.starting:
        return
    if why := why_resources_off(cluster):
        yield why
        return
    # An excerpt does not show which resources are wanted where.
    if pacemaker is None or not pacemaker.is_complete or cluster.is_pasted:
        return
    obstacles = cluster_obstacles(cluster)
    if cluster.in_transition and not obstacles:
        return
    reasons = known_or_none(facts, Reasons) or Reasons()
    wanted, stopped = WantedState(pacemaker, cluster, reasons), stopped_resources(cluster)
    roots = WaitFinder(pacemaker, cluster).root_blockers(stopped) if stopped else {}
    active = (item for item in by_resource(cluster) if item.nodes and not item.is_fencing)
    online = cluster.online_names
    for item in (*stopped.values(), *active):
        root = stopped.get(roots.get(item.id, ""), item)
        # The first resource of a chain stands for those that wait for it.
        if root is not item and root.should_run:
            continue
        if fault := _resource_fault(item, online, wanted):
            words, severity = fault
            if (
                obstacles & Condition.STANDBY
                or root is not item
                # The scheduler says that nothing prevents the start.
                or reasons.of(WhyDownQuestion(item.id)).can_start
            ):
                severity = min(severity, Severity.WARNING)
            yield Breach(
                f"resource '{item.id}' {words}",
                CRM_MON,
                Condition.RESOURCE_DOWN | obstacles,
                resources(*dict.fromkeys((item.id, *item.first.parents, root.id))),
                severity,
            )


def _resource_fault(
    item: Instances, online: frozenset[str], wanted: WantedState
) -> tuple[str, Severity] | None:
    """Returns how a resource differs from its wanted state, and how severe that is."""
    nodes = [name for name in item.nodes if name in online]
    if any(instance.blocked for instance in item.instances):
        return "is blocked", Severity.ERROR
    if any(instance.failed and not instance.ignored for instance in item.instances):
        return "has failed", Severity.ERROR
    if item.stopped or item.first.orphaned:
        return None
    if not nodes and not wanted.may_be_down(WhyDownQuestion(item.id)):
        return ("is not running", Severity.ERROR) if item.should_run else _UNMANAGED
    if len(nodes) > 1 and not (item.first.is_clone_instance or item.first.is_in_transition):
        return f"is active on {listed(nodes)}", Severity.ERROR
    if not (nodes and item.first.is_clone_instance and item.should_run):
        return None
    primaries = [
        name
        for instance in item.instances
        if instance.role in ("Promoted", "Master")
        for name in instance.nodes
        if name in nodes
    ]
    least, most = wanted.promoted_range(item.id)
    if most is not None and len(primaries) > most:
        return f"is promoted on {listed(primaries)}, but promoted-max is {most}", Severity.ERROR
    if least and not primaries:
        return "is not promoted on any node", Severity.ERROR
    if len(primaries) < min(least, len(nodes)):
        return (
            f"is promoted only on {listed(primaries)}, but promoted-max is {most}",
            Severity.WARNING,
        )
    if idle := wanted.nodes_without_instance(item):
        return f"is not running on {listed(idle)}", Severity.WARNING
    return None


_UNMANAGED = "is unmanaged and not running", Severity.INFO


def check_requests(facts: Facts) -> CheckResults:
    requests, cluster = facts.get(Requests), known_or_none(facts, ClusterState)
    # Without the cluster's state these probes cannot run, and that gap is reported already.
    if cluster and known_or_none(facts, Pacemaker) and known_or_none(facts, RunningMap):
        for fact in (requests, facts.get(RunningServices)):
            if isinstance(fact, Unknown) and has_failed(fact):
                yield fact
    if isinstance(requests, Unknown):
        yield requests if requests.kind is Missing.NO_ANSWER else "no request was sent"
    elif cluster and cluster.in_transition and (requests.refused or requests.untried_site_requests):
        yield transition_gap(cluster, facts)
    else:
        for result in requests.refused:
            yield Breach(result.description, sh("hadoctor diagnose --probe"))
        for result in requests.untried_site_requests:
            yield Unknown(result.description, Missing.NOT_EXECUTABLE)
        if not requests.answering:
            yield "no request was answered here"
