"""Decides whether a run needs the other nodes, and which of the planned jobs it leaves out."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from enum import Enum, auto

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import CLUSTER_WIDE, PEER_SYMPTOMS, causal_role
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
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import CuredSymptom, Repair, Run
from hadoctor.rule import When

_SHARED_LAYERS = ("time", "names", "corosync")
"""The layers in which the other nodes show what is right, even if nothing is down."""
_BEYOND_THIS_NODE = PEER_SYMPTOMS | CLUSTER_WIDE | Condition.COROSYNC_DOWN


class Need(Enum):
    """Why a run needs the other nodes."""

    REPAIR = auto()
    """A known repair changes them too."""
    CAUSE = auto()
    """This node cannot repair a problem, and its cause or its remedy may be on them."""
    JOIN = auto()
    """This node is about to join them, and cannot see what runs there."""


def need_for_other_nodes(plan: RepairPlan, report: Report) -> Need | None:
    """Returns why the other nodes are needed; None if the repairs in this node's `plan` are all there is."""
    cured = {symptom.key for job in plan.jobs for symptom in job.cures}
    left = [
        cause
        for cause in report.causes
        if (cause.finding.code, cause.finding.finding.about) not in cured
    ]
    if _has_foreign_bindnetaddr(report) or _shared_procedures(plan):
        return Need.REPAIR
    is_doubtful = any(job.prediction.needs_person for job in plan.jobs)
    return Need.CAUSE if is_doubtful or any(map(_may_concern_other_nodes, left)) else None


def has_unchecked_join(plan: RepairPlan) -> bool:
    """Returns whether only the other nodes can show that a planned join starts no second copy."""
    return any(item.is_grave for job in plan.jobs for item in job.prediction.unchecked)


def codes_repaired_with_others(plan: RepairPlan, report: Report) -> tuple[str, ...]:
    """Returns the codes of the findings whose known repair needs the other nodes."""
    codes = [symptom.code for procedure in _shared_procedures(plan) for symptom in procedure.cures]
    return (FOREIGN_BINDNETADDR, *codes) if _has_foreign_bindnetaddr(report) else tuple(codes)


def _has_foreign_bindnetaddr(report: Report) -> bool:
    # An ignored bindnetaddr is only an info finding, but the peers may show the right one.
    return any(reported.code == FOREIGN_BINDNETADDR for reported in report.findings)


def _shared_procedures(plan: RepairPlan) -> list[Procedure]:
    procedures = (procedure for node in plan.by_hand.values() for procedure in node.procedures)
    return [
        procedure
        for procedure in procedures
        if procedure.rollouts or procedure.repair or any(item.needs_ssh for item in procedure.unmet)
    ]


def _may_concern_other_nodes(cause: Cause) -> bool:
    root = cause.finding
    if is_current_problem(cause.findings):
        roles = map(causal_role, cause.findings)
        return layer_of(root) != "host" or any(role.shows & _BEYOND_THIS_NODE for role in roles)
    is_settled = may_be_deliberate(root) or when_of(root) is When.PAST
    return layer_of(root) in _SHARED_LAYERS and not is_settled


def other_nodes(facts: Facts) -> tuple[str, ...]:
    """Returns the names of the other nodes, from the first source that knows any: corosync, its file, or
    Pacemaker."""
    if peers := lost_peers(facts):
        return peers
    cluster, conf, state = (
        ClusterContext.derived(facts),
        facts.get(Corosync),
        facts.get(ClusterState),
    )
    in_file = [node.label for node in conf.nodes] if isinstance(conf, Corosync) else []
    in_cib = [node.name for node in state.nodes] if isinstance(state, ClusterState) else []
    for names in (cluster.all_nodes, in_file, in_cib):
        if names[1:]:
            return tuple(name for name in names if name != cluster.local)
    return ()


def repairs_outage(job: Job, report: Report) -> bool:
    """Returns whether a job brings back something that is down or disconnected."""
    causes = _causes_of(job.cures, report)
    return bool(job.prediction.joining) or any(
        is_current_problem(cause.findings) for cause in causes
    )


def codes_of_outage(report: Report) -> set[str]:
    """Returns the codes of the findings that are part of a current problem."""
    current = (cause for cause in report.causes if is_current_problem(cause.findings))
    return {reported.code for cause in current for reported in cause.findings}


def is_advice(job: Job, report: Report) -> bool:
    """Returns whether a job only improves the cluster's configuration, such as with a failure-timeout. The
    repair of a host is never advice: it touches no service, and often prevents the next outage."""
    changes_cluster = not job.node or (
        isinstance(job.work, Repair)
        and any(isinstance(step, Run) and step.do[0] == "cibadmin" for step in job.work.steps)
    )
    findings = [reported for cause in _causes_of(job.cures, report) for reported in cause.findings]
    if not changes_cluster or not findings or repairs_outage(job, report):
        return False
    return all(
        reported.severity < Severity.ERROR and when_of(reported) in (When.SETUP, When.PAST)
        for reported in findings
    )


def _causes_of(cures: Collection[CuredSymptom], report: Report) -> Iterable[Cause]:
    # Only the codes are compared, as a node's own findings name other things than those of the cluster.
    codes = {symptom.code for symptom in cures}
    return [cause for cause in report.causes if any(item.code in codes for item in cause.findings)]
