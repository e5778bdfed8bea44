"""Tests a site rule against the examples on its page, for `hadoctor rule test`."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from hadoctor.engine.examples import Example, rule_examples
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import RuleSelection, SiteRule
from hadoctor.engine.rule_page import SECTIONS, parse_page


def page_failures(site_rule: SiteRule) -> Iterator[str]:
    """Yields each way in which a site rule and its page disagree."""
    rule, page = site_rule.rule, parse_page(site_rule.rule.page)
    if page.title != f"{rule.code} {rule.name}" or not page.introduction:
        yield f"the page must start with '# {rule.code} {rule.name}' and a summary"
    if missing := [name for name in SECTIONS if not page.sections.get(name)]:
        yield f"sections missing from the page: {', '.join(missing)}"
        return
    try:
        for heading in ("Bad", "Good"):
            examples = rule_examples(rule, heading, Path(site_rule.path).parent)
            for number, example in enumerate(examples, 1):
                if why := _example_failure(site_rule, example, is_bad=heading == "Bad"):
                    yield f"{heading} example {number}: {why}"
    except (ValueError, LookupError, AttributeError, OSError) as error:
        yield f"cannot read an example: {error}"


def _example_failure(site_rule: SiteRule, example: Example, *, is_bad: bool) -> str:
    with TemporaryDirectory() as folder:
        report = run_example(example, RuleSelection((), site=[site_rule]), Path(folder))
    if report.unreadable:
        return report.unreadable[0].error
    if site_rule.rule.code not in report.checked:
        why = report.skipped[0].why if report.skipped else f"its scope is '{site_rule.scope}'"
        return f"the rule did not run: {why}"
    if is_bad:
        return "" if report.findings else "no finding"
    return f"unexpected finding: {report.findings[0]}" if report.findings else ""
