"""Decides whether a run needs the other nodes, and which of the planned jobs it leaves out.

A `Cause` is a root finding with the findings that follow from it. It is a current problem if something is
down or disconnected now."""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import CLUSTER_WIDE, PEER_SYMPTOMS, causal_role
from hadoctor.diagnosis.proxmox import is_local_pmxcfs_fault
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.urgency import is_current_problem, layer_of, may_be_deliberate, when_of
from hadoctor.engine import Cause, Report
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.repair.choose.lost_peers import lost_peers
from hadoctor.repair.choose.wanted import FOREIGN_BINDNETADDR
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.failures import facts_by_uname
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import ClusterEvent, CuredSymptom, Repair, Run
from hadoctor.rule import When

_SHARED_LAYERS = ("time", "names", "corosync")
"""The layers in which the other nodes show what is right, even if nothing is down."""
_BEYOND_THIS_NODE = PEER_SYMPTOMS | CLUSTER_WIDE | Condition.COROSYNC_DOWN
_DAEMON_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN


class Need(Enum):
    """Why a run needs the other nodes."""

    REPAIR = auto()
    """A known repair changes them too."""
    CAUSE = auto()
    """This node cannot repair a problem, and its cause or its remedy may be on them."""
    JOIN = auto()
    """This node is about to join them, and cannot see what runs there."""
    START = auto()
    """A resource that must run only once is about to start, and may be running there."""
    MAINTENANCE = auto()
    """Maintenance is about to end, and somebody may have started or stopped a service there."""
    SERVICES = auto()
    """This node shows nothing to repair, but the user may have come for a service that is running there."""


def need_for_other_nodes(plan: RepairPlan, report: Report) -> Need | None:
    """Returns why the other nodes are needed; None if the repairs in this node's `plan` are all there is."""
    if _has_foreign_bindnetaddr(report) or _shared_procedures(plan):
        return Need.REPAIR
    if any(job.prediction.needs_person for job in plan.jobs):
        # The other nodes may show whether the risk is real.
        return Need.CAUSE
    for cause in report.causes:
        if not _has_job(cause, plan) and _may_concern_other_nodes(cause):
            return Need.CAUSE
    return None


def _has_job(cause: Cause, plan: RepairPlan) -> bool:
    root = cause.finding
    key = (root.code, root.finding.about)
    return any(symptom.key == key for job in plan.jobs for symptom in job.cures)


def need_to_look(plan: RepairPlan, diagnosis: Diagnosis) -> Need | None:
    """Returns why hadoctor should check the other nodes, although this node's plan needs none."""
    if may_join(plan, diagnosis.report):
        return Need.JOIN
    failed_on = {cleanup.node for job in plan.jobs for cleanup in job.cleanups}
    if failed_on - facts_by_uname(diagnosis.snapshots).keys():
        # Only that node has the reason, and the cleanup erases what leads to it.
        return Need.CAUSE
    for job in plan.jobs:
        if job.needs_other_nodes:
            ends_maintenance = ClusterEvent.END_OF_MAINTENANCE in job.events
            return Need.MAINTENANCE if ends_maintenance else Need.START
    return None


def has_unchecked_services(report: Report) -> bool:
    """Returns whether a service is running on a node that only SSH would show."""
    nodes = report.coverage.unexamined if report.coverage else ()
    return any(node.needs_all and node.services for node in nodes)


def may_join(plan: RepairPlan, report: Report) -> bool:
    """Returns whether this node may meet the others through the plan, or through a start that follows it."""
    if any(job.prediction.joins for job in plan.jobs):
        return True
    is_down = any(causal_role(finding).shows & _DAEMON_DOWN for finding in report.findings)
    return is_down and bool(plan.jobs)


def codes_repaired_with_others(plan: RepairPlan, report: Report) -> tuple[str, ...]:
    """Returns the codes of the findings whose known repair needs the other nodes."""
    codes = []
    if _has_foreign_bindnetaddr(report):
        codes.append(FOREIGN_BINDNETADDR)
    for procedure in _shared_procedures(plan):
        codes += [symptom.code for symptom in procedure.cures]
    return tuple(codes)


def _has_foreign_bindnetaddr(report: Report) -> bool:
    # An ignored bindnetaddr is only an info finding, but the peers may show the right one.
    return any(reported.code == FOREIGN_BINDNETADDR for reported in report.findings)


def _shared_procedures(plan: RepairPlan) -> list[Procedure]:
    """Returns the work that is left to a person, but that hadoctor could do or check with ssh."""
    shared = []
    for node_plan in plan.by_hand.values():
        for procedure in node_plan.procedures:
            is_automatic = bool(procedure.rollouts or procedure.repair)
            if is_automatic or any(condition.needs_ssh for condition in procedure.unmet):
                shared.append(procedure)
    return shared


def _may_concern_other_nodes(cause: Cause) -> bool:
    root = cause.finding
    if is_local_pmxcfs_fault(cause):
        return False
    if is_current_problem(cause.findings):
        # A fault of the host, such as a full disk, is this node's own unless the cluster suffers from it.
        return layer_of(root) != "host" or _affects_cluster(cause)
    if may_be_deliberate(root) or when_of(root) is When.PAST:
        return False
    return layer_of(root) in _SHARED_LAYERS


def _affects_cluster(cause: Cause) -> bool:
    return any(causal_role(finding).shows & _BEYOND_THIS_NODE for finding in cause.findings)


def other_nodes(facts: Facts) -> tuple[str, ...]:
    """Returns the names of the other nodes, from the first source that knows any: corosync, its file, or
    Pacemaker."""
    if peers := lost_peers(facts):
        return peers
    cluster = ClusterContext.derived(facts)
    sources = [list(cluster.all_nodes)]
    conf = facts.get(Corosync)
    if isinstance(conf, Corosync):
        sources.append([node.label for node in conf.nodes])
    state = facts.get(ClusterState)
    if isinstance(state, ClusterState):
        sources.append([node.name for node in state.nodes])
    for names in sources:
        if len(names) > 1:
            return tuple(name for name in names if name != cluster.local)
    return ()


def repairs_outage(job: Job, report: Report) -> bool:
    """Returns whether a job brings back something that is down or disconnected."""
    if job.prediction.joining:
        return True
    return any(is_current_problem(cause.findings) for cause in _causes_of(job.cures, report))


def codes_of_outage(report: Report) -> set[str]:
    """Returns the codes of the findings that are part of a current problem."""
    current = (cause for cause in report.causes if is_current_problem(cause.findings))
    return {reported.code for cause in current for reported in cause.findings}


def is_advice(job: Job, report: Report) -> bool:
    """Returns whether a job only improves the cluster's configuration, such as with a failure-timeout. The
    repair of a host is never advice: it touches no service, and often prevents the next outage."""
    return _changes_cluster(job) and not repairs_outage(job, report) and is_for_warning(job, report)


def is_for_warning(job: Job, report: Report) -> bool:
    """Returns whether a job only cures warnings about the setup or the past."""
    causes = _causes_of(job.cures, report)
    return bool(causes) and not job.prediction.joining and all(map(_is_only_warning, causes))


def _changes_cluster(job: Job) -> bool:
    if isinstance(job.work, Repair):
        return any(isinstance(step, Run) and step.do[0] == "cibadmin" for step in job.work.steps)
    return isinstance(job.work, Rollout)


def _is_only_warning(cause: Cause) -> bool:
    """Returns whether a cause has no error, and says nothing about the present state."""
    for finding in cause.findings:
        if finding.severity >= Severity.ERROR or when_of(finding) not in (When.SETUP, When.PAST):
            return False
    return True


def _causes_of(cures: Collection[CuredSymptom], report: Report) -> list[Cause]:
    # Only the codes are compared, as a node's own findings name other things than those of the cluster.
    codes = {symptom.code for symptom in cures}
    return [cause for cause in report.causes if any(item.code in codes for item in cause.findings)]
