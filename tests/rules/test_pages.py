"""Every rule page has its sections, and the rule agrees with its examples and cases."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from hadoctor.engine.registry import all_rules
from hadoctor.engine.rule_page import SECTIONS, parse_page
from hadoctor.facts import NODE_FACTS_PREFIX
from hadoctor.finding import FindingKind, Severity
from hadoctor.report.rule_page import readable_page
from hadoctor.rule import Rule, When
from tests.commands.prose import misplaced_parts
from tests.examples import check, codes
from tests.rules.cases import HERE, examples, parse_examples
from tests.rules.records import RECORDS, describe, read_records, record_path, write_record

RULES = pytest.mark.parametrize("rule", all_rules(), ids=lambda r: r.code)


def about_a_node(rule: Rule) -> bool:
    """For a mistake in a file, the good example shows what to do. For the state of a node it cannot."""
    needed = (kind for name, kind in rule.needs.items() if name not in rule.optional)
    return rule.when is not When.SETUP or any(
        k.__module__.startswith(NODE_FACTS_PREFIX) for k in needed
    )


@RULES
def test_page_is_complete(rule: Rule) -> None:
    page = parse_page(rule.page)
    assert page.title == f"{rule.code} {rule.name}"
    assert page.introduction
    assert tuple(page.sections) == SECTIONS
    assert all(page.sections.values())
    assert all(parse_examples(page.sections[heading]) for heading in ("Bad", "Good"))


@RULES
def test_people_see_a_finding_instead_of_facts(rule: Rule) -> None:
    page = readable_page(rule)
    assert not re.search(r'```(facts|peers)|"[A-Z]\w+": [{[]|/tmp/tmp|n\d\.json', page)
    sections = parse_page(page).sections
    example = sections.get("Bad") or sections["Example"]
    assert ("Bad" in sections) == ("Good" in sections)
    assert sections.get("Good") != example.partition("\n\nhadoctor reports:")[0]
    if re.search("```(facts|peers)", rule.page):
        assert f" {rule.code} " in example.partition("hadoctor reports:")[2]
        # An example that leaves out a field gives a finding with a gap.
        assert not re.search(r"seen: :| , |''", example.partition("hadoctor reports:")[2])
    else:
        assert tuple(sections) == SECTIONS


def test_pages_show_one_bad_and_one_good_example() -> None:
    several = [
        rule.code
        for rule in all_rules()
        if any(
            len(parse_examples(parse_page(rule.page).sections[heading])) > 1
            for heading in ("Bad", "Good")
        )
    ]
    assert several == []


def test_cases_belong_to_a_rule() -> None:
    codes = {rule.code for rule in all_rules()}
    assert {path.stem for path in (HERE / "cases").iterdir()} <= codes


@RULES
def test_file_is_named_after_the_rule(rule: Rule) -> None:
    assert rule.module.rpartition(".")[2] == f"{rule.code.lower()}_{rule.check.__name__}"


@RULES
@pytest.mark.parametrize("heading", ["Bad", "Good"])
def test_examples(rule: Rule, heading: str, tmp_path: Path) -> None:
    findings = ""
    for number, example in enumerate(examples(rule, heading)):
        folder = tmp_path / str(number)
        folder.mkdir()
        report = check(
            example.text,
            name=example.name,
            targets=example.targets,
            rules=(rule,),
            folder=folder,
            files=example.files,
            facts=example.facts,
            peers=example.peers,
        )
        assert not report.broken
        found = codes(report)
        assert found if heading == "Bad" else not found, f"{heading} example {number + 1}"
        for reported in report.findings:
            findings += f"example {number + 1}: {describe(reported)}".replace(str(folder), "FOLDER")
            finding = reported.finding
            if about_a_node(rule) and reported.severity > Severity.INFO:
                assert finding.fix, "no next step: give the finding a fix, or the rule advice="
            if finding.fix:
                assert not [*misplaced_parts(finding.fix.title)], "build each command with sh()"
            if "did you mean" in finding.message and reported.severity > Severity.INFO:
                assert reported.kind is FindingKind.MISTAKE, "a misspelt name cannot work"
            for at in (finding.at, *(note.at for note in finding.notes)):
                assert 0 <= at.start <= at.end <= len(at.source.data)
    if heading == "Bad":
        if os.environ.get("HADOCTOR_RECORD"):
            write_record(rule, findings)
        recorded = read_records(record_path(rule)).get(rule.code, "")
        assert findings == recorded, "if this is intended, run the test with HADOCTOR_RECORD=1"


def test_records_belong_to_a_rule() -> None:
    recorded = {(path, code) for path in RECORDS.iterdir() for code in read_records(path)}
    assert recorded <= {(record_path(rule), rule.code) for rule in all_rules()}
