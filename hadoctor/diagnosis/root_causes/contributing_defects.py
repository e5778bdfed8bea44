"""Ranks the defects that probably contribute to an unexplained symptom before it, without the claim that
they explain it.

A symptom that nothing explains gives the user nothing to act on, however severe it is."""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from operator import or_

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.root_causes.located import LocatedFinding
from hadoctor.diagnosis.root_causes.measurements import is_path_measurement
from hadoctor.diagnosis.root_causes.network_paths import link_names
from hadoctor.diagnosis.urgency import is_current_problem, may_be_deliberate, when_of
from hadoctor.engine import Cause
from hadoctor.engine.registry import rule_of
from hadoctor.rule import When
from hadoctor.thing import related

_PATH_CONDITIONS = (
    Condition.CUT_OFF | Condition.NODE_ABSENT | Condition.LINK_DOWN | Condition.PACKETS_LOST
)
_RankedCause = tuple[LocatedFinding, Cause]


def defects_first(ranked: Sequence[_RankedCause], examined_nodes: Sequence[str]) -> list[Cause]:
    """Returns the causes in order, with contributing defects moved before the first unexplained symptom."""

    def move_before(at: int, entries: Sequence[_RankedCause]) -> list[_RankedCause]:
        later = sorted(
            entries[at:], key=lambda entry: not _contributes_to(entry, entries[at], examined_nodes)
        )
        return [*entries[:at], *later]

    unexplained = (
        n
        for n, (root, _) in enumerate(ranked)
        if root.role.is_peer_symptom and not root.role.causes
    )
    ranked = move_before(next(unexplained, len(ranked)), ranked)
    if ranked and _lacks_a_reason(ranked[0][0]):
        ranked = move_before(0, ranked)
    return [cause for _, cause in _measured_first(ranked)]


_SEPARATING = (
    _PATH_CONDITIONS & ~Condition.PACKETS_LOST | Condition.PACKETS_REJECTED | Condition.NO_RING
)
"""The conditions that can split nodes from each other."""


def _measured_first(ranked: Sequence[_RankedCause]) -> list[_RankedCause]:
    """Returns the causes with each guess moved below the measured defects that can separate the same nodes. A
    guess is a finding whose cause is only what remains after others were ruled out."""
    ordered = list(ranked)
    for guess in (entry for entry in ranked if entry[0].reported.finding.by_exclusion):
        at = next(n for n, entry in enumerate(ordered) if entry is guess)
        ordered[at:] = sorted(ordered[at:], key=lambda entry: not _outranks(entry[0], guess[0]))
    return ordered


def _outranks(measured: LocatedFinding, guess: LocatedFinding) -> bool:
    """Returns whether `measured` is a present defect that can separate the nodes that `guess` is about."""
    role, reported = measured.role, measured.reported
    separates = role.certain_effects & _SEPARATING or (
        is_path_measurement(reported) and role.causes & _SEPARATING
    )
    nodes = guess.on_nodes.union(guess.named_nodes, *(guess.paths.pairs if guess.paths else ()))
    links = link_names(measured)
    return bool(
        separates
        and not reported.finding.by_exclusion
        and when_of(reported) in (When.NOW, When.NOW_WITHOUT_OUTAGE)
        and measured.on_nodes & nodes
        and (not measured.named_nodes or not guess.named_nodes or measured.named_nodes <= nodes)
        and (not links or links >= link_names(guess))
    )


def _lacks_a_reason(root: LocatedFinding) -> bool:
    """Returns whether a finding says where the trouble is, but not why."""
    stopped = (
        root.role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
        and not root.role.causes
    )
    return bool(stopped or root.role.shows & Condition.CUT_OFF or _is_bad_path(root))


def _is_bad_path(root: LocatedFinding) -> bool:
    """Returns whether a finding has measured loss or delay on the network, which does not reveal the
    reason."""
    rule = rule_of(root.reported.code)
    return is_path_measurement(root.reported) and bool(rule and rule.may_cause & Condition.CUT_OFF)


def _contributes_to(
    candidate: _RankedCause, symptom: _RankedCause, examined_nodes: Sequence[str]
) -> bool:
    """Returns whether `candidate` probably contributes to the unexplained `symptom`."""
    (root, cause), (symptom_root, symptom_cause) = candidate, symptom
    if root is symptom_root or not root.role.causes:
        return False
    if _is_bad_path(symptom_root):
        return bool(
            root.role.certain_effects & _PATH_CONDITIONS and root.on_nodes & symptom_root.on_nodes
        ) and _has_equally_severe_effect(candidate, symptom_root)
    same_subject = related(root.reported.finding.about, symptom_root.reported.finding.about)
    if symptom_root.role.shows & Condition.CUT_OFF:
        # The symptom shows that packets are being dropped on this node. So a finding on the same node that
        # could drop them is probably the reason, and not just a risk.
        is_local = (
            bool(root.on_nodes & symptom_root.on_nodes)
            and not root.role.shows
            and not is_path_measurement(root.reported)
        )
        return (
            is_local
            and same_subject
            and bool(root.role.causes & Condition.CUT_OFF)
            and is_current_problem(cause.findings)
        )
    if not symptom_root.role.is_peer_symptom:
        return _is_only_on_failing_nodes(root, symptom_cause, symptom_root, examined_nodes)
    rule = rule_of(root.reported.code)
    may_cut = (
        rule and rule.may_cause & Condition.CUT_OFF and root.role.effects & symptom_root.role.shows
    )
    return _has_equally_severe_effect(candidate, symptom_root) or bool(
        may_cut and is_current_problem(cause.findings) and same_subject
    )


def _has_equally_severe_effect(candidate: _RankedCause, symptom: LocatedFinding) -> bool:
    """Returns whether `candidate` is a defect with a current consequence at least as severe as
    `symptom`."""
    root, cause = candidate
    severe = [
        consequence
        for consequence in cause.consequences
        if consequence.severity >= symptom.reported.severity
    ]
    return not root.role.shows and is_current_problem(severe)


def _is_only_on_failing_nodes(
    root: LocatedFinding,
    symptom_cause: Cause,
    symptom: LocatedFinding,
    examined_nodes: Sequence[str],
) -> bool:
    """Returns whether only the failing nodes have the error `root`, and it alone would cause the same
    symptoms. Starting their daemons would not help in that case."""
    shown = reduce(or_, (causal_role(reported).shows for reported in symptom_cause.findings))
    return (
        # The error is only on nodes with the symptom, and at least one examined node lacks the symptom.
        root.on_nodes <= symptom.on_nodes < frozenset(examined_nodes)
        and root.reported.severity >= symptom.reported.severity
        and bool(root.role.certain_effects & shown)
        and not (root.role.shows or may_be_deliberate(root.reported))
    )
