"""Prepares the page of a rule for people. The facts in its examples are test data that no user ever sees, so
the page shows what hadoctor reports for them instead."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import TYPE_CHECKING

from hadoctor.engine.examples import FENCE, parse_examples
from hadoctor.engine.registry import RuleSelection, selection_of
from hadoctor.engine.rule_page import parse_page

if TYPE_CHECKING:
    from hadoctor.rule import Rule

COLUMNS = 76
"""The width of a finding. With the margins of a code block, it fits into 80 columns."""
_FACT_LANGUAGES = ("facts", "peers")
_FILLERS = ("", "totem { version: 2 }")
"""The texts of a corosync.conf that an example only has so that its rule runs."""


def readable_page(rule: Rule, selection: RuleSelection | None = None) -> str:
    """Returns the page as Markdown. A site rule needs a `selection` that has only this rule."""
    page = parse_page(rule.page)
    bad, good = (page.sections.get(heading, "") for heading in ("Bad", "Good"))
    examples = {"Bad": _without_facts(bad), "Good": _without_facts(good)}
    # If only the facts differ, the good example would repeat the files of the bad one.
    has_good = _file_blocks(good) not in ([], _file_blocks(bad))
    if _has_facts(good) and not has_good:
        examples["Good"] = ""
    if _has_facts(bad):
        finding = _first_finding(bad, selection or selection_of([rule]))
        examples["Bad"] = f"{examples['Bad']}\n\n{finding}".strip()
    parts = [f"# {page.title}" if rule.page.lstrip().startswith("# ") else page.title]
    parts.append(page.introduction)
    for heading, body in page.sections.items():
        if text := examples.get(heading, body):
            is_only_example = heading == "Bad" and not examples["Good"]
            parts += [f"## {'Example' if is_only_example else heading}", text]
    return "\n\n".join(filter(None, parts))


def _has_facts(section: str) -> bool:
    return any(block[1] in _FACT_LANGUAGES for block in FENCE.finditer(section))


def _file_blocks(section: str) -> list[str]:
    return [block[0] for block in FENCE.finditer(section) if block[1] not in _FACT_LANGUAGES]


def _without_facts(section: str) -> str:
    """Returns a section without its blocks of facts. Each further file gets its name above it, as Markdown
    does not show the first line of a block."""

    def shown(block: re.Match[str]) -> str:
        language, words, body = block[1], block[2].split(), block[3]
        is_filler = language == "corosync" and " ".join(body.split()) in _FILLERS
        if language in _FACT_LANGUAGES or (is_filler and _has_facts(section)):
            return ""
        if language == "file" and words:
            return f"\n`{words[0]}`:\n\n```text\n{body}```"
        return block[0]

    return re.sub(r"\n{3,}", "\n\n", FENCE.sub(shown, section)).strip()


def _first_finding(section: str, selection: RuleSelection) -> str:
    """Returns the first finding of a section's example, as Markdown. The result is empty if the example
    cannot be run or has no finding; `hadoctor rule test` tells the author of a site rule why."""
    from tempfile import TemporaryDirectory

    from hadoctor.engine.examples.run import run_example
    from hadoctor.report.command_rows import with_command_rows
    from hadoctor.report.entry import finding_lines
    from hadoctor.report.wrap import wrapped

    try:
        example = parse_examples(section)[0]
        with TemporaryDirectory() as folder:
            report = run_example(example, selection, Path(folder))
    except (ValueError, LookupError, AttributeError, TypeError, OSError):
        return ""
    if not report.findings:
        return ""
    # The folder and the files with the facts of each node exist only for the example.
    suffixes = (rf"(?<={re.escape(node)})\.json(?=:)" for node in json.loads(example.peers or "{}"))
    scaffolding = re.compile("|".join((re.escape(f"{folder}/"), *suffixes)))
    lines = (
        [(style, scaffolding.sub("", text)) for style, text in line]
        for line in with_command_rows(finding_lines(report.findings[0], COLUMNS))
    )
    rows = ("".join(text for _, text in row).rstrip() for row in wrapped(lines, COLUMNS))
    return "\n".join(("hadoctor reports:", "", "```text", *rows, "```"))
