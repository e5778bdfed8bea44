"""Tests a site rule against its page, as the built-in rules are tested."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from hadoctor.engine.page import SECTIONS, parse
from hadoctor.engine.registry import RuleSet, SiteRule
from hadoctor.examples.blocks import Example, examples
from hadoctor.examples.run import run_example


def failures(site: SiteRule) -> Iterator[str]:
    rule, page = site.rule, parse(site.rule.page)
    if page.title != f"{rule.code} {rule.name}" or not page.lead:
        yield f"the page must start with '# {rule.code} {rule.name}' and a summary"
    if missing := [name for name in SECTIONS if not page.sections.get(name)]:
        yield f"sections missing from the page: {', '.join(missing)}"
        return
    try:
        for heading in ("Bad", "Good"):
            for number, one in enumerate(examples(rule, heading, Path(site.path).parent), 1):
                if why := _failure(site, one, bad=heading == "Bad"):
                    yield f"{heading} example {number}: {why}"
    except (ValueError, LookupError, AttributeError, OSError) as error:
        yield f"cannot read an example: {error}"


def _failure(site: SiteRule, example: Example, *, bad: bool) -> str:
    with TemporaryDirectory() as folder:
        report = run_example(example, RuleSet((), site=[site]), Path(folder))
    if report.unreadable:
        return report.unreadable[0].error
    if site.rule.code not in report.checked:
        why = report.skipped[0].why if report.skipped else f"its scope is '{site.scope}'"
        return f"the rule did not run: {why}"
    if bad:
        return "" if report.findings else "no finding"
    return f"unexpected finding: {report.findings[0]}" if report.findings else ""
