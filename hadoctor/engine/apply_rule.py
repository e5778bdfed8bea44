"""Applies one rule to a set of facts. The rule can report findings, pass, be skipped or crash."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.edit import unsafe_if_comment_is_lost
from hadoctor.engine.registry import SITE_PACKAGE
from hadoctor.facts import NODE_FACTS_PREFIX, Facts, Unknown
from hadoctor.finding import Finding, Unchecked, guided
from hadoctor.rule import Rule
from hadoctor.util.memory import is_out_of_memory

MAX_FINDINGS = 1000
"""The maximum number of findings of one rule on one group: a hostile file could produce a million."""
CUT_OFF = Unknown(f"cut off at {MAX_FINDINGS:,} findings; the rest was not checked")
MAX_NOTES = 200
MAX_TEXT_LENGTH = 1000


class RuleCrash(NamedTuple):
    """The error that a rule raised."""

    error: str


Answer = Finding | Unchecked | Unknown | RuleCrash


def applies(rule: Rule, facts: Facts) -> bool:
    """Returns whether this kind of input can have the facts that the rule needs. If not, the rule does not
    apply, and is not counted as skipped."""
    unavailable = {name for name, kind in rule.needs.items() if not facts.applies_to(kind)}
    if not unavailable:
        return True
    # The rule still applies if all those facts are optional, and the input can have at least one of the
    # facts that the rule reads from files, if it reads any.
    from_files = {
        name
        for name, kind in rule.needs.items()
        if not kind.__module__.startswith(NODE_FACTS_PREFIX)
    }
    return unavailable <= rule.optional and (not from_files or not from_files <= unavailable)


def apply_rule(rule: Rule, facts: Facts) -> Iterator[Answer]:
    """Yields the answers of one rule. An `Unknown` means that it could not check everything."""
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
            if number == MAX_FINDINGS:
                yield CUT_OFF
                return
            if isinstance(answer, Finding):
                if answer.fix and answer.fix.edits:
                    answer = answer._replace(fix=unsafe_if_comment_is_lost(answer.fix))
                yield _with_advice(_with_things(_truncate_finding(answer), arguments), rule)
            else:
                yield answer
    except Exception as error:  # a broken rule must not stop the others
        if is_out_of_memory(error):
            raise MemoryError from error
        is_site_rule = rule.module.startswith(SITE_PACKAGE)
        yield RuleCrash(describe_site_error(error) if is_site_rule else describe_exception(error))


def _truncate_finding(finding: Finding) -> Finding:
    """Shortens a finding: a value can have megabytes, and a defect thousands of places."""
    if len(finding.notes) > MAX_NOTES:
        finding = finding._replace(notes=finding.notes[:MAX_NOTES])
    return finding._replace(
        message=_truncate_text(finding.message), why=_truncate_text(finding.why)
    )


def _truncate_text(text: str) -> str:
    return text if len(text) <= MAX_TEXT_LENGTH else f"{text[:200]}…{text[-200:]}"


def _with_advice(finding: Finding, rule: Rule) -> Finding:
    if finding.fix or not rule.advice:
        return finding
    return finding._replace(fix=guided(rule.advice))


def _with_things(finding: Finding, arguments: dict[str, Any]) -> Finding:
    """Returns the finding with its `about` (the resources, nodes or options concerned) filled in, if the rule
    left that empty. The value comes from the first fact whose method `things_at` knows the place."""
    if finding.about:
        return finding
    known = (
        fact.things_at(finding.at) for fact in arguments.values() if hasattr(fact, "things_at")
    )
    about = next(filter(None, known), ())
    return finding._replace(about=about) if about else finding


def _passes_sample(rule: Rule, arguments: dict[str, Any]) -> bool:
    """Returns whether the rule finds nothing in samples of its facts (`Rule.samples`), so that it need not
    run on the whole facts. Returns False if the samples are the whole facts."""
    samples = {parameter: sample(arguments[parameter]) for parameter, sample in rule.samples}
    if all(arguments[parameter] is sample for parameter, sample in samples.items()):
        return False
    return not any(True for _ in rule.check(**{**arguments, **samples}))


def describe_exception(error: Exception) -> str:
    """Returns one line with the exception and the place where it was raised."""
    place = ""
    trace = error.__traceback__
    while trace is not None:
        code = trace.tb_frame.f_code
        place = f" ({code.co_filename.rpartition('/')[2]}:{trace.tb_lineno})"
        trace = trace.tb_next
    return f"{type(error).__name__}: {error}{place}"


def describe_site_error(error: Exception) -> str:
    """Describes an exception in a site rule. If the rule may use a name that hadoctor no longer has, the
    line points to the names that stay."""
    is_unknown_argument = isinstance(error, TypeError) and "keyword argument" in str(error)
    if isinstance(error, ImportError | AttributeError) or is_unknown_argument:
        return (
            f"{describe_exception(error)}. For the names that site rules can use, see the table"
            " 'Names that you can rely on' in docs/site-rules.md"
        )
    return describe_exception(error)
