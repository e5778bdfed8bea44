"""`--format sarif` writes SARIF 2.1.0, for code scanning services and editors."""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO
from urllib.parse import quote
from xml.sax.saxutils import escape, quoteattr

from hadoctor.engine import Report
from hadoctor.engine.fingerprint import digest, fingerprint
from hadoctor.engine.rule_page import parse_page
from hadoctor.finding import Severity
from hadoctor.report.gaps import (
    NOT_CHECKED,
    gaps,
    unchecked_by_node,
    unchecked_sentences,
    uncounted_as_infos,
    uncounted_message,
)
from hadoctor.report.text import page_url, printable
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.finding import Reported


def render_brief(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(f"{printable(gap.path)}:1:1: error {printable(gap.text)}\n")
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        line, column = at.first
        stream.write(
            f"{printable(at.source.name)}:{line}:{column}: {reported.severity.word}"
            f" {reported.code} {printable(reported.finding.message)}\n"
        )


GITHUB_LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.INFO: "notice"}


def render_github(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(
            f"::error file={_escape_property(gap.path)},title=not checked::{_escape_message(gap.text)}\n"
        )
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        first, last = at.first, at.last
        place = (
            f"file={_escape_property(at.source.name)},line={first.line},col={first.column}"
            f",endLine={last.line},endColumn={last.column}"
        )
        message = reported.finding.message
        if reported.finding.why:
            message += f": {reported.finding.why}"
        title = _escape_property(f"{reported.code} {reported.name}")
        stream.write(
            f"::{GITHUB_LEVELS[reported.severity]} {place},title={title}::{_escape_message(message)}\n"
        )


def _escape_message(text: str) -> str:
    return printable(text).replace("%", "%25")


def _escape_property(text: str) -> str:
    return _escape_message(text).replace(":", "%3A").replace(",", "%2C")


GITLAB_LEVELS = {Severity.ERROR: "critical", Severity.WARNING: "major", Severity.INFO: "info"}


class _Issue(NamedTuple):
    """An entry of GitLab's code quality report."""

    check: str
    """The code of the rule, or `gaps.NOT_CHECKED` for an input that could not be checked."""
    description: str
    level: str
    path: str
    line: int = 1
    fingerprint: str = ""
    """Identifies the finding across runs. Empty for a check that was not possible."""


def render_gitlab(report: Report, stream: TextIO) -> None:
    root = os.environ.get("CI_PROJECT_DIR") or os.curdir
    seen: Counter[tuple[str, ...]] = Counter()
    issues = []
    for issue in _issues(report):
        path = os.path.relpath(issue.path or os.curdir, root)
        # GitLab shows only one issue per fingerprint, so issues with the same key are numbered.
        key = (path, issue.check, issue.fingerprint)
        seen[key] += 1
        issues.append(
            {
                "check_name": issue.check,
                "description": issue.description,
                "severity": issue.level,
                "fingerprint": digest(*key, str(seen[key])),
                "location": {"path": path, "lines": {"begin": issue.line}},
            }
        )
    json.dump(issues, stream, indent=2)
    stream.write("\n")


def _issues(report: Report) -> Iterator[_Issue]:
    for gap in gaps(report):
        yield _Issue(gap.check, gap.text, "critical", gap.path)
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        level = "blocker" if reported.finding.blocks else GITLAB_LEVELS[reported.severity]
        yield _Issue(
            reported.code, str(reported), level, at.source.name, at.line, fingerprint(reported)
        )


class _TestCase(NamedTuple):
    path: str
    name: str
    result: str = ""
    """The name of the element: failure, error or skipped. Empty if the test has passed."""
    message: str = ""
    finding: Reported | None = None


def render_junit(report: Report, stream: TextIO) -> None:
    # Each input gets a suite, even without findings. Further suites are added for findings elsewhere: in
    # the files next to an input, and in the output of commands.
    suites: dict[str, list[_TestCase]] = {item.path: [] for item in report.inputs}
    for case in _cases(report):
        suites.setdefault(case.path, []).append(case)
    stream.write('<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="hadoctor">\n')
    for path, recorded in suites.items():
        cases = recorded or [_TestCase(path, "no findings")]
        results = [case.result for case in cases]
        stream.write(
            f'  <testsuite name={_attribute(path)} tests="{len(cases)}"'
            f' failures="{results.count("failure")}" errors="{results.count("error")}"'
            f' skipped="{results.count("skipped")}">\n'
        )
        stream.writelines(f"    {_element(case)}\n" for case in cases)
        stream.write("  </testsuite>\n")
    stream.write("</testsuites>\n")


def _cases(report: Report) -> Iterator[_TestCase]:
    for gap in gaps(report):
        name = "readable" if gap.check == NOT_CHECKED else gap.check
        yield _TestCase(gap.path, name, "error", gap.text)
    # GitLab shows only one of the tests with the same name, so repeated names get a number.
    seen: Counter[tuple[str, str]] = Counter()
    for number, reported in enumerate((*report.findings, *report.uncounted_findings)):
        path, (line, column) = reported.finding.at.source.name, reported.finding.at.first
        name = f"{reported.code} {reported.name}, line {line}, column {column}"
        seen[path, name] += 1
        name += f" ({seen[path, name]})" if seen[path, name] > 1 else ""
        # The findings that affect the exit code come first, and fail. The others appear as skipped tests.
        if number < len(report.findings):
            yield _TestCase(path, name, "failure", reported.finding.message, reported)
        else:
            yield _TestCase(path, name, "skipped", uncounted_message(reported))
    for part in report.unseen:
        yield _TestCase(
            part.node, part.part.value, "skipped", "; ".join(unchecked_sentences([part]))
        )


def _element(case: _TestCase) -> str:
    """Returns the `testcase` element. GitLab shows `classname` and the text of the result, while other
    systems show its `message`."""
    head = f"<testcase name={_attribute(case.name)} classname={_attribute(case.path)}"
    if not case.result:
        return f"{head}/>"
    details, text = f"message={_attribute(case.message)}", case.message
    if case.finding:
        finding = case.finding.finding
        head += f' line="{finding.at.line}"'
        details = f'type="{case.finding.severity.word}" {details}'
        text += f": {finding.why}" if finding.why else ""
    return f"{head}><{case.result} {details}>{escape(printable(text))}</{case.result}></testcase>"


def _attribute(value: object) -> str:
    return quoteattr(printable(str(value)))


SARIF_SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/os/schemas/sarif-schema-2.1.0.json"
SARIF_LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.INFO: "note"}


def render_sarif(report: Report, stream: TextIO) -> None:
    json.dump(sarif_document(report), stream, indent=2)
    stream.write("\n")


def sarif_document(report: Report) -> dict[str, Any]:
    codes = sorted({reported.code for reported in (*report.findings, *report.uncounted_findings)})
    failures = [_notice("error", f"{gap.path}: {gap.text}") for gap in gaps(report)]
    unseen = [_notice("warning", text) for text in unchecked_by_node(report.unseen)]
    return {
        "$schema": SARIF_SCHEMA,
        "version": "2.1.0",
        "runs": [
            {
                "tool": {
                    "driver": {
                        "name": "hadoctor",
                        "version": report.version,
                        "rules": [_rule(code) for code in codes],
                    }
                },
                "columnKind": "unicodeCodePoints",
                "invocations": [
                    {
                        "executionSuccessful": not failures,
                        "toolExecutionNotifications": failures + unseen,
                    }
                ],
                "results": [
                    *(_result(reported, codes) for reported in report.findings),
                    *(
                        _uncounted_result(uncounted_finding, codes)
                        for uncounted_finding in report.uncounted_findings
                    ),
                ],
            }
        ],
    }


def _rule(code: str) -> dict[str, Any]:
    from hadoctor.engine.registry import rule_of

    rule = rule_of(code)
    if rule is None:
        return {"id": code}
    page = parse_page(rule.page)
    return {
        "id": code,
        "name": rule.name,
        "shortDescription": {"text": " ".join(page.introduction.split())},
        "help": {"text": rule.page.strip(), "markdown": rule.page.strip()},
        **({"helpUri": url} if (url := page_url(code)) else {}),
        "defaultConfiguration": {"level": SARIF_LEVELS[rule.severity]},
    }


def _result(reported: Reported, codes: list[str]) -> dict[str, Any]:
    finding = reported.finding
    result: dict[str, Any] = {
        "ruleId": reported.code,
        "ruleIndex": codes.index(reported.code),
        "level": SARIF_LEVELS[reported.severity],
        "message": _message(finding.message + (f": {finding.why}" if finding.why else "")),
        "locations": [_location(finding.at)],
        "partialFingerprints": {"hadoctor/v1": fingerprint(reported)},
        "properties": {"blocks": finding.blocks.value if finding.blocks else None},
    }
    if finding.notes:
        result["relatedLocations"] = [
            {**_location(note.at), "id": number, "message": _message(note.text)}
            for number, note in enumerate(finding.notes)
        ]
    return result


def _uncounted_result(reported: Reported, codes: list[str]) -> dict[str, Any]:
    result = _result(reported, codes)
    result["properties"]["counts"] = False
    return result | {"level": "note", "message": _message(uncounted_message(reported))}


def _notice(level: str, text: str) -> dict[str, Any]:
    return {"level": level, "message": _message(text)}


def _message(text: str) -> dict[str, str]:
    """Returns a SARIF message with doubled braces, as a single brace would begin a placeholder (section
    3.11.5 of the standard)."""
    return {"text": text.replace("{", "{{").replace("}", "}}")}


def _uri(path: str) -> str:
    """Returns the URI of a path. An absolute path becomes a `file://` URI, as SARIF does not allow a
    relative reference to begin with a slash (section 3.4.3)."""
    return ("file://" if path.startswith("/") else "") + quote(path, errors="surrogateescape")


def _location(span: Span) -> dict[str, Any]:
    first, last = span.first, span.last
    return {
        "physicalLocation": {
            "artifactLocation": {"uri": _uri(span.source.name)},
            "region": {
                "startLine": first.line,
                "startColumn": first.column,
                "endLine": last.line,
                "endColumn": last.column,
            },
        }
    }
