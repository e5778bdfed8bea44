"""Corrects a corosync.conf that differs by mistake from the configuration that all members run with."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.defect import Drift
from hadoctor.edit import apply, set_value
from hadoctor.engine import Report
from hadoctor.engine.fix import fixable_findings, make_checker, new_errors
from hadoctor.engine.registry import select_rules
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.repair.planners.conf_change import parse_conf
from hadoctor.repair.planners.context import Context
from hadoctor.repair.rollout.actions import CONF
from hadoctor.source import Span
from hadoctor.target import Targets

CONF_CODES = ("COR", "TOT", "NET", "QUO", "SEC")
DRIFT = "RUN003"  # the rule for a file that differs from the running configuration
ALL_FIXES = frozenset(Applicability)
"""Any fix may be tried: the running configuration shows whether it is right."""
_PLAIN_VALUE = re.compile(r"[\w.:/-]+", re.ASCII)
DriftCheck = Callable[[bytes], frozenset[str] | None]
"""Returns the differences between a text and the running configuration; None if they are unknown."""


class ConfFix(NamedTuple):
    """The old and the new text of corosync.conf, with the report on each."""

    old: bytes
    new: bytes
    before: Report
    after: Report
    matches_running: bool = False
    """Whether the new text matches the running configuration."""

    def cures(self, items: tuple[Reported, ...]) -> tuple[Reported, ...]:
        """Returns the findings that are fixed, including drift if the file now matches."""
        old = {reported.identity for reported in self.before.findings}
        gone = old - {reported.identity for reported in self.after.findings}
        return tuple(
            hit for hit in items if hit.identity in gone or (self.matches_running and is_drift(hit))
        )


def match_running(context: Context, data: bytes, running: RunningMap) -> ConfFix | None:
    """Returns the text corrected to match the running configuration, if it differs by mistake."""
    compare = _make_comparer(context.targets, running)
    if compare(data) == frozenset() and not any(item.finding.blocks for item in context.related):
        return None  # the file matches, and no finding makes corosync reject it
    check = make_checker(CONF, select_rules((), ()), context.targets)
    before = check(data)
    wrong_lines = frozenset(
        _line_text(item.finding.at) for item in context.related if item.severity is Severity.ERROR
    )
    # The first attempt uses the rules' fixes and the running values; the second uses only the fixes.
    strategies = (
        partial(_running_variants, wrong_lines, context.targets, running),
        lambda _: iter(()),
    )
    for strategy in strategies:
        closest = _reduce_differences(data, before, check, compare, strategy)
        if closest != data and compare(closest) == frozenset():
            return ConfFix(data, closest, before, check(closest), matches_running=True)
    return None


def is_drift(reported: Reported) -> bool:
    return isinstance(reported.finding.data, Drift)


def _make_comparer(targets: Targets, running: RunningMap) -> DriftCheck:
    def different(text: bytes) -> frozenset[str] | None:
        model = parse_conf(text, targets) if running.keys else None
        return None if model is None else frozenset(map(str, differences(model, running)))

    return different


def _line_text(at: Span) -> bytes:
    """Returns the text of the line: unlike its number, it survives changes in other lines."""
    return at.source.line_bytes(at.line).strip()


def _running_variants(
    wrong_lines: frozenset[bytes], targets: Targets, running: RunningMap, data: bytes
) -> Iterator[bytes]:
    """Yields the file with the running value of a key, for each differing key in `wrong_lines`."""
    model = parse_conf(data, targets)
    if not model:
        return
    for change in differences(model, running):
        pair = change.entry.pair if change.entry else None
        if pair is None or not change.running or not _PLAIN_VALUE.fullmatch(change.running):
            continue
        if _line_text(pair.span) in wrong_lines:
            yield apply(data, [set_value(pair, change.running)])


def _reduce_differences(
    data: bytes,
    report: Report,
    check: Callable[[bytes], Report],
    compare: DriftCheck,
    candidates: Callable[[bytes], Iterator[bytes]],
) -> bytes:
    """Applies fixes that only reduce the differences from the running configuration, the best one
    first. Ends because each fix leaves fewer differences."""
    while True:
        old = compare(data)
        steps = []
        for reported in fixable_findings(report, ALL_FIXES):
            if reported.severity < Severity.WARNING:
                continue  # this may be intentional
            after = apply(data, list(reported.finding.fix.edits if reported.finding.fix else ()))
            new = compare(after)
            if new is not None and _improves(old, new, reported) and after != data:
                steps.append((len(new), after))
        if old:
            for after in candidates(data):
                new = compare(after)
                if new is not None and new < old:
                    steps.append((len(new), after))
        for _, after in sorted(steps):
            result = check(after)
            if not new_errors(report, result):
                data, report = after, result
                break
        else:
            return data


def _improves(old: frozenset[str] | None, new: frozenset[str], item: Reported) -> bool:
    guided = item.finding.fix is not None and item.finding.fix.applicability is Applicability.GUIDED
    if old is not None and new < old and not guided:  # in a guided fix, a human fills in a value
        return True
    # A line that corosync cannot read has no value that could differ.
    return not new and (old is None or item.finding.blocks is not None)
