"""`--format sarif` writes SARIF 2.1.0, for code scanning services and editors."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, Any, TextIO
from urllib.parse import quote

from hadoctor.engine import Report
from hadoctor.engine.fingerprint import fingerprint
from hadoctor.engine.rule_page import parse_page
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps, unchecked_by_node
from hadoctor.report.rule_page import readable_page
from hadoctor.report.rule_urls import page_url
from hadoctor.report.uncounted import uncounted_message
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.finding import Reported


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
    page, text = parse_page(rule.page), readable_page(rule)
    return {
        "id": code,
        "name": rule.name,
        "shortDescription": {"text": " ".join(page.introduction.split())},
        "help": {"text": text, "markdown": text},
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
    # A viewer shows `[text](address)` as a link (section 3.11.6), and a message may quote a log.
    if "](" in text:
        text = re.sub(r"[][\\]", r"\\\g<0>", text)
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
