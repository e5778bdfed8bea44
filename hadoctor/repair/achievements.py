"""Says what a run has achieved: the causes that it has repaired, and how much of it an undo takes back."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.diagnosis.graph import compares_nodes
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Report
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.gate import opens_firewall_links
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.undo_items import is_reversible
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.work.actions import Rollout


class RepairedCause(NamedTuple):
    message: str
    nodes: tuple[str, ...]
    """Where the defect was; empty if the diagnosis does not say so."""


class UndoOffer(NamedTuple):
    """What an undo can do about the changes of a run."""

    reversible: tuple[JobResult, ...]
    lasting: tuple[JobResult, ...]
    may_cut_off: bool
    """Whether it closes a firewall again, which is refused if a node would be cut off."""
    needs_no_quorum: bool
    """Whether it is refused while the cluster has quorum, as it had none before."""


def repaired_causes(outcome: RepairOutcome, final: Report) -> tuple[RepairedCause, ...]:
    """Returns the causes that the run has set out to repair, with one for each rule.

    They come from the diagnosis before the first change, and from the first one that includes the other
    nodes. Any other diagnosis may describe a state that only exists between two of hadoctor's steps."""
    done = [
        (result, before)
        for result, before in zip(outcome.results, outcome.diagnoses_before, strict=True)
        if result.succeeded or result.resumed
    ]
    cured = {symptom.code for result, _ in done for symptom in result.job.cures}
    if outcome.first_plan and any(isinstance(result.job.work, Transfer) for result, _ in done):
        cured |= {file.code for file in outcome.first_plan.proposals if file.transfers}
    remaining = {reported.code for reported in final.findings}
    first_by_view: dict[bool, tuple[JobResult, Diagnosis]] = {}
    for result, before in done:
        first_by_view.setdefault(bool(before.snapshots.ssh_results), (result, before))
    repaired: dict[str, RepairedCause] = {}
    known: set[str] = set()
    for result, before in first_by_view.values():
        for code, cause in _causes_before(result, before.report, cured, remaining):
            if code not in known:
                repaired.setdefault(code, cause)
        known |= repaired.keys()
        known |= {item.code for cause in before.report.causes for item in cause.consequences}
    return tuple(repaired.values())


def _causes_before(
    first: JobResult, report: Report, cured: set[str], remaining: set[str]
) -> Iterator[tuple[str, RepairedCause]]:
    roots = [
        cause.finding
        for cause in report.causes
        if cause.finding.code in cured
        or (is_current_problem(cause.findings) and cause.finding.code not in remaining)
    ]
    for root in roots:
        # If a comparison blames several nodes, the defect may have been on any one of them.
        nodes = () if root.on[1:] and compares_nodes(root.code) else root.on
        yield root.code, RepairedCause(root.finding.message, nodes)
    # An info finding is not a cause, but a job may repair it.
    if not roots and first.job.cures:
        symptom, node = first.job.cures[0], first.job.node
        yield symptom.code, RepairedCause(symptom.message, (node,) if node else ())


def undo_offer(outcome: RepairOutcome) -> UndoOffer:
    reversible, lasting, needs_no_quorum = [], [], False
    for result, before in zip(outcome.results, outcome.diagnoses_before, strict=True):
        work = result.job.work
        if not result.succeeded:
            continue
        if not is_reversible(work) or (isinstance(work, Rollout) and work.filters_packets):
            lasting.append(result)
            continue
        reversible.append(result)
        needs_no_quorum |= isinstance(work, Rollout) and not has_quorum(before)
    may_cut_off = any(opens_firewall_links(result.job.cures) for result in reversible)
    return UndoOffer(tuple(reversible), tuple(lasting), may_cut_off, needs_no_quorum)


def has_quorum(diagnosis: Diagnosis) -> bool:
    states = (member.facts.get(QuorumState) for member in diagnosis.snapshots.members)
    return any(isinstance(state, QuorumState) and state.quorate for state in states)
