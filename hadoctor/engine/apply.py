"""Runs one rule on a set of facts."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.facts import OF_NODES, Facts, Unknown
from hadoctor.finding import Finding, Unchecked, guided
from hadoctor.rule import Rule
from hadoctor.util.memory import exhausted

MOST = 1000
"""The maximum number of findings of one rule on one group: a hostile file could produce a million."""
CUT_OFF = Unknown(f"cut off at {MOST:,} findings; the rest was not checked")
MOST_NOTES = 200
LONGEST = 1000


class Failure(NamedTuple):
    """The error that a rule raised."""

    error: str


Answer = Finding | Unchecked | Unknown | Failure


def applies(rule: Rule, facts: Facts) -> bool:
    """Whether inputs can have the facts that the rule needs. If not, it does not apply, and is not
    counted as skipped."""
    foreign = {name for name, kind in rule.needs.items() if not facts.applies_to(kind)}
    if not foreign:
        return True
    # Facts that only a node can supply do not count.
    own = {n for n, kind in rule.needs.items() if not kind.__module__.startswith(OF_NODES)}
    return foreign <= rule.optional and (not own or not own <= foreign)


def apply(rule: Rule, facts: Facts) -> Iterator[Answer]:
    """The results of one rule. Unknown: it could not check, or not everything."""
    arguments: dict[str, Any] = {}
    missing = []
    for parameter, kind in rule.needs.items():
        fact = arguments[parameter] = facts.get(kind)
        if isinstance(fact, Unknown):
            if parameter not in rule.optional:
                yield fact
                return
            missing.append(fact)
    if missing and len(missing) == len(arguments):
        yield missing[0]
        return
    try:
        if rule.samples and _passes_sample(rule, arguments):
            return
        for number, answer in enumerate(rule.check(**arguments)):
            if number == MOST:
                yield CUT_OFF
                return
            if isinstance(answer, Finding):
                yield _advised(_named(_bounded(answer), arguments), rule)
            else:
                yield answer
    except Exception as error:  # a broken rule must not stop the others
        if exhausted(error):
            raise MemoryError from error
        yield Failure(describe(error))


def _bounded(finding: Finding) -> Finding:
    """A value can have megabytes, and a defect thousands of places."""
    if len(finding.notes) > MOST_NOTES:
        finding = finding._replace(notes=finding.notes[:MOST_NOTES])
    return finding._replace(message=_shortened(finding.message), why=_shortened(finding.why))


def _shortened(text: str) -> str:
    return text if len(text) <= LONGEST else f"{text[:200]}…{text[-200:]}"


def _advised(finding: Finding, rule: Rule) -> Finding:
    if finding.fix or not rule.advice:
        return finding
    return finding._replace(fix=guided(rule.advice))


def _named(finding: Finding, arguments: dict[str, Any]) -> Finding:
    """A finding that does not say what it is about is about the things at its place, if a fact
    knows them (`things_at`)."""
    if finding.about:
        return finding
    known = (
        fact.things_at(finding.at) for fact in arguments.values() if hasattr(fact, "things_at")
    )
    about = next(filter(None, known), ())
    return finding._replace(about=about) if about else finding


def _passes_sample(rule: Rule, arguments: dict[str, Any]) -> bool:
    """Whether the rule has nothing to say about the samples. False if the samples are all there is."""
    samples = {parameter: sample(arguments[parameter]) for parameter, sample in rule.samples}
    if all(arguments[parameter] is sample for parameter, sample in samples.items()):
        return False
    return not any(True for _ in rule.check(**{**arguments, **samples}))


def describe(error: Exception) -> str:
    """One line: the exception, and where in our code it was raised."""
    place = ""
    trace = error.__traceback__
    while trace is not None:
        code = trace.tb_frame.f_code
        place = f" ({code.co_filename.rpartition('/')[2]}:{trace.tb_lineno})"
        trace = trace.tb_next
    return f"{type(error).__name__}: {error}{place}"
