"""Puts the verdict of `diagnosis/health.py` into words, for every format."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from hadoctor.diagnosis.health import ONLY_SOME_RULES, PARTLY_CHECKED, HealthStatus, HealthVerdict
from hadoctor.engine import UnexaminedNode, Unproven
from hadoctor.phrase import listed
from hadoctor.report.text import HANG, Piece, plural, printable

MAX_NAMES = 3
"""The maximum number of services, nodes, or groups of them in a list."""


def verdict_line(
    verdict: HealthVerdict, statement: Piece | None = None, ending: str = ""
) -> list[Piece]:
    """Returns the line with the verdict and what was not examined. `statement` defaults to
    `describe_verdict`. `ending` is a further clause that follows it."""
    clauses = filter(None, (ending, describe_unexamined(verdict)))
    rest = "".join(f"; {clause}" for clause in clauses)
    return [HANG, statement or describe_verdict(verdict), ("plain", rest)]


def describe_verdict(verdict: HealthVerdict, state: str = "") -> Piece:
    """Returns the verdict with its style. `state` describes the cluster, in case it is healthy."""
    if verdict.status is HealthStatus.HEALTHY:
        healthy = "this node is healthy" if verdict.is_about_this_node else "healthy"
        return "good", f"{healthy}: {state}" if state else healthy
    if verdict.has_findings:
        style = "error" if verdict.errors else "warning"
        return style, describe_counts(verdict.errors, verdict.warnings)
    if verdict.faults:
        return "warning", f"no findings, but the cluster is {describe_ill_health(verdict)}"
    subject = "no errors or warnings" if PARTLY_CHECKED in verdict.limits else "no problems found"
    if ONLY_SOME_RULES in verdict.limits:
        subject = "the selected rules found no problems"
        if len(verdict.limits) == 1 and not verdict.has_gaps:
            return "good", subject
    # The gaps are listed in lines of their own, and explain the invariants that were not observed.
    why = f": {verdict.unobserved[0]}" if verdict.unobserved and not verdict.has_gaps else ""
    return "warning", printable(f"{subject}, but not everything could be checked{why}")


def describe_counts(errors: int, warnings: int) -> str:
    """Returns a phrase such as `2 errors, 1 warning`; empty if there are none."""
    numbers = (errors, "error"), (warnings, "warning")
    return ", ".join(plural(number, word) for number, word in numbers if number)


def reasons_against_health(verdict: HealthVerdict) -> Iterator[str]:
    if verdict.has_findings:
        yield describe_counts(verdict.errors, verdict.warnings)
    yield from verdict.faults


def describe_ill_health(verdict: HealthVerdict) -> str:
    """Returns `not healthy` with the first reason; empty if nothing shows that."""
    reason = next(reasons_against_health(verdict), "")
    return reason and f"not healthy: {printable(reason)}"


def describe_unexamined(verdict: HealthVerdict) -> str:
    """Returns a phrase such as `not checked: nginx on n2 (use --all)`; empty if nothing is missing."""
    nodes = {node.name for node in verdict.unexamined if node.services}
    services = {name for node in verdict.unexamined for name in node.services}
    unproven = (
        item
        for item in verdict.unproven
        if item.has_turned_away or (item.node not in nodes and item.resource not in services)
    )
    parts = _node_phrase(verdict.unexamined), _clients_phrase(unproven)
    return printable(f"not checked: {'; '.join(filter(None, parts))}") if any(parts) else ""


def _node_phrase(unexamined: Collection[UnexaminedNode]) -> str:
    nodes: dict[tuple[str, ...], list[str]] = {}
    for node in unexamined:
        nodes.setdefault(node.services, []).append(node.name)
    phrases = [
        " on ".join(filter(None, (listed(services, MAX_NAMES), listed(names, MAX_NAMES))))
        for services, names in nodes.items()
    ]
    if rest := [name for names in list(nodes.values())[MAX_NAMES:] for name in names]:
        phrases[MAX_NAMES:] = [plural(len(rest), "more node")]
    how = " (use --all)" if any(node.needs_all for node in unexamined) else ""
    return ", ".join(phrases) + how


def _clients_phrase(unproven: Iterable[Unproven]) -> str:
    resources: dict[str, set[str]] = {}
    for item in sorted(unproven):
        why = f"use --all to examine {item.node}" if item.needs_all else item.why
        resources.setdefault(why, set()).add(item.resource)
    phrases = [f"{listed(sorted(names), MAX_NAMES)} ({why})" for why, names in resources.items()]
    return f"whether clients reach {', or '.join(phrases)}" if phrases else ""
