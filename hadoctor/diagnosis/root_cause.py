"""Which findings are root causes, and which are consequences.

A rule declares which findings its defect explains (`explains` of @rule), and each finding what it
is about. A finding explains another one if its rule lists the other's code and both are about the
same things. Explained findings are listed under their cause. The remaining ones are the causes,
most likely first: current problems before future risks, oversights before choices, then errors
before warnings (by what is wrong now), then lower layers first. A host that drops packets explains a
cluster without quorum, never the reverse.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.copies import FailedOn
from hadoctor.finding import Reported, Severity
from hadoctor.rule import FAMILIES, LAYERS, Rule, When
from hadoctor.thing import Kind, Thing, related

RuleOf = Callable[[str], Rule | None]


class Cause(NamedTuple):
    finding: Reported
    follows: tuple[Reported, ...]
    """The findings that it explains, most severe first."""


def layer(code: str) -> str:
    """The layer of the rule with this code."""
    rule = rule_of(code)
    return rule.layer if rule is not None else FAMILIES.get(code.rstrip("0123456789"), LAYERS[0])


def layer_of(reported: Reported) -> str:
    return reported.finding.layer or layer(reported.code)


def causes(findings: Iterable[Reported]) -> tuple[Cause, ...]:
    """Only errors explain errors, and an info finding explains nothing."""
    found = sorted(findings, key=_rank)
    under: dict[int, int] = {}
    for number, one in enumerate(found):
        possible = [
            other
            for other, cause in enumerate(found)
            if other != number
            and cause.severity >= max(one.severity, Severity.WARNING)
            and one.code != cause.code
            and _explains(cause, one, found)
        ]
        if possible:
            # A constraint on the very resource explains more than a lost node.
            under[number] = min(possible, key=lambda n: not _same_thing(found[n], one))
    roots: dict[int, list[Reported]] = {n: [] for n in range(len(found)) if n not in under}
    for number in under:
        top = _root(number, under)
        if top is None:
            # If two findings explain each other, the one in the lower layer is the cause.
            roots.setdefault(number, [])
        else:
            roots[top].append(found[number])
    made = [Cause(found[n], tuple(follows)) for n, follows in roots.items()]
    return tuple(sorted(made, key=urgency))


def current(findings: Iterable[Reported]) -> bool:
    """Whether a cause or one of its consequences is a problem now: something is down or cannot
    start again."""
    return any(one.finding.blocks is not None or when(one) is When.NOW for one in findings)


def urgency(cause: Cause) -> tuple[bool, bool, int, int, bool, tuple[int, int, int, bool, str]]:
    one = cause.finding
    # An error in the configuration is only as urgent as what it does now.
    now = max((r.severity for r in (one, *cause.follows) if current((r,))), default=None)
    last = now is None and (deliberate(one) or when(one) is When.PAST)
    return now is None, last, -(now or 0), -one.severity, not cause.follows, _rank(one)


def deliberate(reported: Reported) -> bool:
    rule = rule_of(reported.code)
    return rule is not None and rule.deliberate


def by_cause(findings: Iterable[Reported]) -> Iterator[Reported]:
    """The same findings, most likely cause first, each followed by what it explains; info findings
    come last."""
    found = tuple(findings)
    for cause in causes(one for one in found if one.severity > Severity.INFO):
        yield cause.finding
        yield from (one._replace(follows_from=cause.finding.code) for one in cause.follows)
    yield from (one for one in found if one.severity is Severity.INFO)


def _explains(cause: Reported, one: Reported, found: list[Reported]) -> bool:
    about = one.finding.about
    if cause.finding.blocks is not None and _reads(about, cause.finding.at.source.name):
        return True
    rule = rule_of(cause.code)
    if rule is None or not one.within(rule.explains):
        return False
    if sum(thing.kind is Kind.LINK for thing in about) < 2:
        return related(cause.finding.about, about)
    # Several links only fail together if all of them have the same fault.
    links = (t for r in found if r.code == cause.code for t in r.finding.about)
    return related((*cause.finding.about, *(t for t in links if t.kind is Kind.LINK)), about)


def _same_thing(cause: Reported, one: Reported) -> bool:
    return not set(cause.finding.about).isdisjoint(one.finding.about)


def _reads(about: tuple[Thing, ...], source: str) -> bool:
    """Whether a finding is about a daemon that needs the file with the other finding."""
    return any(thing.kind is Kind.FILE and source.endswith(thing.name) for thing in about)


def _rank(reported: Reported) -> tuple[int, int, int, bool, str]:
    return (
        -reported.severity,
        when(reported).value,
        LAYERS.index(layer_of(reported)),
        # A failed action says more than the move that revealed it.
        not isinstance(reported.finding.data, FailedOn),
        reported.code,
    )


def when(reported: Reported) -> When:
    """The time that a finding is about."""
    rule = rule_of(reported.code)
    return When.SETUP if rule is None else rule.when


def _root(number: int, under: dict[int, int]) -> int | None:
    seen = set()
    while number in under:
        if number in seen:
            return None
        seen.add(number)
        number = under[number]
    return number
