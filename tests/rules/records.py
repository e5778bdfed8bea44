"""The records of what the rules report about their bad examples.

`findings/` has a file for each folder of rules, with a section for each rule. HADOCTOR_RECORD=1 lets
`test_pages.py` rewrite them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from hadoctor.finding import Fix, Reported
from hadoctor.rule import Rule
from hadoctor.source import Span

RECORDS = Path(__file__).parent / "findings"
_SECTION = re.compile(r"^# (\w+)\n((?:.+\n)*)", re.MULTILINE)


def describe(reported: Reported) -> str:
    """Returns a finding as its record has it."""
    return "\n".join(_lines(reported)).replace("\n", "\n    ") + "\n"


def _lines(reported: Reported) -> Iterator[str]:
    finding = reported.finding
    blocks = f", blocks {finding.blocks.value}" if finding.blocks else ""
    yield f"{reported.severity.word} ({reported.kind.value}{blocks}) at {_place(finding.at)}"
    yield finding.message
    for note in finding.notes:
        yield f"note at {_place(note.at)}: {note.text}"
    if finding.guess:
        yield f"guess: {finding.guess}"
    if finding.why:
        yield f"why: {finding.why}"
    if finding.fix:
        yield from _fix_lines(finding.fix)


def _fix_lines(fix: Fix) -> Iterator[str]:
    yield f"{fix.applicability.value} fix: {fix.title}"
    if fix.evidence:
        yield f"evidence: {fix.evidence}"
    for edit in fix.edits:
        yield f"edit at {_place(edit.span)}: {edit.span.text!a} -> {edit.text!a}"


def _place(span: Span) -> str:
    return f"{span.source.name}:{span.line}:{span.first.column}"


def record_path(rule: Rule) -> Path:
    folder = rule.module.partition("rules.")[2].partition(".")[0]
    return RECORDS / f"{folder}.txt"


def read_records(path: Path) -> dict[str, str]:
    """Returns the sections of a file, by the code of their rule."""
    return dict(_SECTION.findall(path.read_bytes().decode())) if path.exists() else {}


def write_record(rule: Rule, findings: str) -> None:
    path = record_path(rule)
    records = {**read_records(path), rule.code: findings}
    sections = (f"# {code}\n{records[code]}" for code in sorted(records))
    path.write_bytes("\n".join(sections).encode())
