"""Finds the right text of corosync.conf, as far as this node can know it.

If corosync runs and all nodes are members, they all use the same configuration. A file that differs
by mistake is corrected to match it.
"""

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.defect import Drift
from hadoctor.edit import apply, set_value
from hadoctor.engine.fix import checker, new_errors, usable
from hadoctor.engine.registry import chosen
from hadoctor.engine.run import Report
from hadoctor.facts import Unknown
from hadoctor.facts.node.drift import differences
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.inputs.corosync import subject as conf_subject
from hadoctor.model.corosync import Corosync
from hadoctor.repair.context import Context
from hadoctor.repair.rollout.actions import CONF
from hadoctor.source import Source, Span
from hadoctor.target import Targets

FAMILIES = ("COR", "TOT", "NET", "QUO", "SEC")
DRIFT = "RUN003"
TRIED = frozenset(Applicability)
"""Any fix may be tried: the running configuration shows whether it is right."""
_PLAIN = re.compile(r"[\w.:/-]+", re.ASCII)
Different = Callable[[bytes], frozenset[str] | None]
"""The differences between a text and the running configuration, one line each; None if unknown."""


class Corrected(NamedTuple):
    old: bytes
    data: bytes
    before: Report
    after: Report
    runs: bool = False
    """Whether the new text matches the running configuration."""

    def cures(self, found: tuple[Reported, ...]) -> tuple[Reported, ...]:
        """The findings that are fixed, including drift if the file now matches."""
        was = {one.identity for one in self.before.findings}
        gone = was - {one.identity for one in self.after.findings}
        return tuple(one for one in found if one.identity in gone or (self.runs and is_drift(one)))


def as_it_runs(context: Context, data: bytes, running: RunningMap) -> Corrected | None:
    """The text changed to match the running configuration, if it differs by mistake."""
    different = _different(context.targets, running)
    if different(data) == frozenset() and not any(one.finding.blocks for one in context.every):
        return None
    check = checker(CONF, chosen((), ()), context.targets)
    before = check(data)
    wrong = frozenset(
        _line(one.finding.at) for one in context.every if one.severity is Severity.ERROR
    )
    tries = (partial(_running_values, wrong, context.targets, running), lambda _: iter(()))
    for each in tries:
        near = _nearer(data, before, check, different, each)
        if near != data and different(near) == frozenset():
            return Corrected(data, near, before, check(near), runs=True)
    return None


def reads_it(stack: Stack | Unknown) -> bool:
    """Whether the running corosync uses the default file, as far as is known."""
    process = None if isinstance(stack, Unknown) else stack.corosync
    return process is None or process.configuration in ("", CONF)


def is_drift(one: Reported) -> bool:
    return isinstance(one.finding.data, Drift)


def model_of(text: bytes, targets: Targets) -> Corosync | None:
    found = conf_subject(Source(CONF, text), targets.corosync).facts.get(Corosync)
    return found if isinstance(found, Corosync) else None


def _different(targets: Targets, runs: RunningMap) -> Different:
    def different(text: bytes) -> frozenset[str] | None:
        model = model_of(text, targets) if runs.keys else None
        return None if model is None else frozenset(map(str, differences(model, runs)))

    return different


def _line(at: Span) -> bytes:
    """The text of the line: unlike its number, it survives changes in other lines."""
    return at.source.line_bytes(at.line).strip()


def _running_values(
    wrong: frozenset[bytes], targets: Targets, runs: RunningMap, data: bytes
) -> Iterator[bytes]:
    """The file with the running value of a key, for each differing key on a `wrong` line."""
    model = model_of(data, targets)
    for one in differences(model, runs) if model else ():
        pair = one.entry.pair if one.entry else None
        if pair is None or not one.running or not _PLAIN.fullmatch(one.running):
            continue
        if _line(pair.span) in wrong:
            yield apply(data, [set_value(pair, one.running)])


def _nearer(
    data: bytes,
    report: Report,
    check: Callable[[bytes], Report],
    different: Different,
    as_it_runs: Callable[[bytes], Iterator[bytes]],
) -> bytes:
    """Applies fixes that only reduce the differences from the running configuration, the best one
    first. Ends because each fix leaves fewer differences."""
    while True:
        was = different(data)
        steps = []
        for one in usable(report, TRIED):
            if one.severity < Severity.WARNING:
                continue  # this may be intentional
            after = apply(data, list(one.finding.fix.edits if one.finding.fix else ()))
            left = different(after)
            if left is not None and _better(was, left, one) and after != data:
                steps.append((len(left), after))
        for after in as_it_runs(data) if was else ():
            left = different(after)
            if was and left is not None and left < was:
                steps.append((len(left), after))
        for _, after in sorted(steps):
            result = check(after)
            if not new_errors(report, result):
                data, report = after, result
                break
        else:
            return data


def _better(was: frozenset[str] | None, left: frozenset[str], one: Reported) -> bool:
    guided = one.finding.fix is not None and one.finding.fix.applicability is Applicability.GUIDED
    if was is not None and left < was and not guided:
        return True
    # A line that corosync cannot read has no value that could differ.
    return not left and (was is None or one.finding.blocks is not None)
