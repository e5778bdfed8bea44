"""Ranks findings and causes by their urgency.

Current problems come before future risks, oversights before deliberate choices, errors before
warnings, and then lower layers before higher ones.

A finding `by_exclusion` ranks below a measured defect of the same nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.engine import Cause
from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.finding import Reported, Severity
from hadoctor.rule import FAMILIES, LAYERS, When

WHEN_BY_URGENCY = (When.NOW, When.NOW_WITHOUT_OUTAGE, When.SETUP, When.PAST)
"""The times that a finding can be about, the most urgent first."""


def layer_of_code(code: str) -> str:
    """Returns the layer of the rule with this code: the level of the cluster's stack that it checks, such as
    the network. LAYERS lists them from the lowest up."""
    rule = rule_of(code)
    # FAMILIES has a default layer for each prefix of a code, such as NET.
    return rule.layer if rule is not None else FAMILIES.get(code.rstrip("0123456789"), LAYERS[0])


def layer_of(reported: Reported) -> str:
    return reported.finding.layer or layer_of_code(reported.code)


def when_of(reported: Reported) -> When:
    """Returns the time that a finding is about: the present, the setup or the past, for example."""
    rule = rule_of(reported.code)
    return When.SETUP if rule is None else rule.when


def may_be_deliberate(reported: Reported) -> bool:
    """Returns whether a finding is about a state that people usually choose on purpose."""
    rule = rule_of(reported.code)
    return rule is not None and rule.is_often_intentional


def is_current_problem(findings: Iterable[Reported]) -> bool:
    """Returns whether any of the findings is a current problem: something is down, or would not start
    again."""
    return any(
        reported.finding.blocks is not None or when_of(reported) is When.NOW
        for reported in findings
    )


def report_section(findings: Sequence[Reported]) -> When:
    """Returns the section of the report for a cause. `findings` is the root finding followed by its
    consequences."""
    return When.NOW if is_current_problem(findings) else when_of(findings[0])


def shown_severity(reported: Reported, cause: Sequence[Reported]) -> Severity:
    """Returns the severity by which a finding rates its layer. `cause` are all findings of its cause. An
    error that breaks nothing at present counts as a warning, so that a working layer does not look broken."""
    is_advice = report_section(cause) in (When.SETUP, When.PAST)
    return min(reported.severity, Severity.WARNING) if is_advice else reported.severity


def count_urgent(causes: Sequence[Sequence[Reported]]) -> int:
    """Returns the number of ranked causes up to and including the last current problem."""
    return max(
        (n for n, findings in enumerate(causes, 1) if is_current_problem(findings)), default=0
    )


def cause_sort_key(cause: Cause, indirectness: tuple[int, bool]) -> tuple[object, ...]:
    """Returns the sort key of a cause. `indirectness` is higher if the real defect is probably
    elsewhere."""
    root = cause.finding
    # An error in the configuration is only as urgent as its current effects.
    current_severity = max(
        (reported.severity for reported in cause.findings if is_current_problem((reported,))),
        default=0,
    )
    goes_last = not current_severity and (may_be_deliberate(root) or when_of(root) is When.PAST)
    worst_consequence = max((consequence.severity for consequence in cause.consequences), default=0)
    return (
        # Lower values come first, and False is lower than True.
        not current_severity,
        goes_last,
        indirectness,
        -current_severity,
        -root.severity,
        _may_be_corrected(root),
        -worst_consequence,
        finding_sort_key(root),
    )


def _may_be_corrected(reported: Reported) -> bool:
    """Returns whether a finding is a failure whose error is older than the service's files, on each node
    where no other finding explains it. A defect that is certainly still there is more urgent."""
    data = reported.finding.data
    if not isinstance(data, FailedOn):
        return False
    by_node = [version.data for version in data.versions if isinstance(version.data, FailedOn)]
    unexplained = [
        failure for failure in by_node or [data] if failure.seen_on not in data.explained_nodes
    ]
    return bool(unexplained) and all(failure.has_old_error for failure in unexplained)


def finding_sort_key(reported: Reported) -> tuple[int, int, int, bool, str]:
    """Returns the sort key of a finding, without regard to its consequences."""
    return (
        -reported.severity,
        WHEN_BY_URGENCY.index(when_of(reported)),
        LAYERS.index(layer_of(reported)),
        # A failed action is more informative than the move that revealed it.
        not isinstance(reported.finding.data, FailedOn),
        reported.code,
    )
