"""SARIF 2.1.0: what code scanning services and editors read."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, TextIO
from urllib.parse import quote

from hadoctor.engine.fingerprint import fingerprint
from hadoctor.engine.page import parse
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps
from hadoctor.report.links import page_url
from hadoctor.report.uncounted import marked
from hadoctor.report.unseen import by_node
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.engine.run import Report
    from hadoctor.finding import Reported

SCHEMA = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/os/schemas/sarif-schema-2.1.0.json"
LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.INFO: "note"}


def render(report: Report, stream: TextIO) -> None:
    json.dump(document(report), stream, indent=2)
    stream.write("\n")


def document(report: Report) -> dict[str, Any]:
    codes = sorted({r.code for r in (*report.findings, *report.uncounted_findings)})
    failures = [_notice("error", f"{gap.path}: {gap.text}") for gap in gaps(report)]
    unseen = [_notice("warning", text) for text in by_node(report.unseen)]
    return {
        "$schema": SCHEMA,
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
                    *(_result(r, codes) for r in report.findings),
                    *(_uncounted(r, codes) for r in report.uncounted_findings),
                ],
            }
        ],
    }


def _rule(code: str) -> dict[str, Any]:
    from hadoctor.engine.registry import rule_of

    rule = rule_of(code)
    if rule is None:
        return {"id": code}
    page = parse(rule.page)
    return {
        "id": code,
        "name": rule.name,
        "shortDescription": {"text": " ".join(page.lead.split())},
        "help": {"text": rule.page.strip(), "markdown": rule.page.strip()},
        **({"helpUri": url} if (url := page_url(code)) else {}),
        "defaultConfiguration": {"level": LEVELS[rule.severity]},
    }


def _result(reported: Reported, codes: list[str]) -> dict[str, Any]:
    found = reported.finding
    result: dict[str, Any] = {
        "ruleId": reported.code,
        "ruleIndex": codes.index(reported.code),
        "level": LEVELS[reported.severity],
        "message": _message(found.message + (f": {found.why}" if found.why else "")),
        "locations": [_location(found.at)],
        "partialFingerprints": {"hadoctor/v1": fingerprint(reported)},
        "properties": {"blocks": found.blocks.value if found.blocks else None},
    }
    if found.notes:
        result["relatedLocations"] = [
            {**_location(note.at), "id": number, "message": _message(note.text)}
            for number, note in enumerate(found.notes)
        ]
    return result


def _uncounted(reported: Reported, codes: list[str]) -> dict[str, Any]:
    result = _result(reported, codes)
    result["properties"]["counts"] = False
    return result | {"level": "note", "message": _message(marked(reported))}


def _notice(level: str, text: str) -> dict[str, Any]:
    return {"level": level, "message": _message(text)}


def _message(text: str) -> dict[str, str]:
    """A single brace would begin a placeholder (section 3.11.5 of the standard)."""
    return {"text": text.replace("{", "{{").replace("}", "}}")}


def _uri(path: str) -> str:
    """A relative reference must not begin with a slash (section 3.4.3)."""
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
