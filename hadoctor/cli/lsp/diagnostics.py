"""Turns the findings of a document into diagnostics, and their fixes into code actions."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.cli.lsp.document import OpenDocument
from hadoctor.cli.lsp.protocol import Json
from hadoctor.diagnosis.check import OptionalSteps, check_inputs
from hadoctor.edit import apply
from hadoctor.engine import Report, buffer
from hadoctor.engine.withholding import withheld_report
from hadoctor.finding import Applicability, Fix, Reported, Severity
from hadoctor.report.text import printable

SEVERITIES = {Severity.ERROR: 1, Severity.WARNING: 2, Severity.INFO: 3}
"""The protocol's DiagnosticSeverity for each severity."""
UNSAFE_PREFIX = "Unsafe (changes what the cluster does): "


class Diagnostic(NamedTuple):
    """A diagnostic of the protocol, with its byte offsets and the finding that it comes from."""

    start: int
    end: int
    json: Json
    reported: Reported | None = None


def diagnose(document: OpenDocument) -> list[Diagnostic]:
    """Checks a document. Other kinds of files get no diagnostics: editors send all XML files, for
    example."""
    if not document.language or not document.data.strip():
        return []
    setup, problem = setup_of(document)
    inputs = buffer.read(document.path, document.data, setup)
    steps = OptionalSteps(is_for_editor=True)
    report = check_inputs(inputs, setup.rules, setup.targets, setup.settings, steps)
    return [
        *([notice(document, problem)] if problem else []),
        *_from_report(document, withheld_report(report, report)),
    ]


def setup_of(document: OpenDocument) -> tuple[buffer.Setup, str]:
    """Returns the rules and settings for a document, and the reason why the user's settings are not used,
    if any."""
    path = document.path if document.local else None
    try:
        setup = buffer.setup_for(path)
    except ValueError as error:
        setup = buffer.setup_for(path, defaults=True)._replace(why_settings_unused=str(error))
    return (
        setup,
        setup.why_settings_unused
        and f"checked with the default settings: {setup.why_settings_unused}",
    )


def notice(document: OpenDocument, text: str) -> Diagnostic:
    """Returns a warning about the check itself, placed at the top of the file."""
    return _diagnostic(document, (0, 0), Severity.WARNING, [text])


def _from_report(document: OpenDocument, report: Report) -> Iterator[Diagnostic]:
    for unreadable in report.unreadable:
        yield notice(document, f"not checked: {unreadable.error}")
    for broken in report.broken:
        yield notice(document, f"internal error in {broken.code}; please report it: {broken.error}")
    for reported in report.findings:
        if reported.finding.at.source.name == document.path:
            yield _from_finding(document, reported)
    for unused in report.unused:
        yield _diagnostic(document, document.locate(unused.at), Severity.INFO, [unused.why])


def _from_finding(document: OpenDocument, reported: Reported) -> Diagnostic:
    finding = reported.finding
    lines, related = [finding.message, finding.why], []
    for at, text in finding.notes:
        if at.source.name == document.path:
            location = {"uri": document.uri, "range": document.range(*document.locate(at))}
            related.append({"location": location, "message": printable(text)})
        else:
            lines.append(f"{at.source.name}:{at.line}: {text}")
    if finding.fix:
        lines.append(f"fix: {finding.fix.title}")
    diagnostic = _diagnostic(document, document.locate(finding.at), reported.severity, lines)
    payload = {**diagnostic.json, "code": reported.code, "relatedInformation": related}
    return diagnostic._replace(json=payload, reported=reported)


def _diagnostic(
    document: OpenDocument, offsets: tuple[int, int], severity: Severity, lines: list[str]
) -> Diagnostic:
    payload = {
        "range": document.range(*offsets),
        "severity": SEVERITIES[severity],
        "source": "hadoctor",
        "message": "\n".join(printable(line) for line in lines if line),
    }
    return Diagnostic(*offsets, payload)


def quick_fixes(
    document: OpenDocument, diagnostics: list[Diagnostic], first: int, last: int, *, versioned: bool
) -> list[Json]:
    """Returns the fixes for the lines from `first` to `last`, safe ones first. `versioned` says whether the
    editor can refuse an edit that was made for an older text."""
    if document.data.count(b"\r") != document.data.count(b"\r\n"):
        return []  # Editors disagree on whether a lone CR ends a line, so an edit could miss.
    actions: list[Json] = []
    for start, end, payload, reported in diagnostics:
        if not reported or document.line_of(end) < first or document.line_of(start) > last:
            continue
        fix = reported.finding.fix
        if not fix or not (edit := _text_edit(document, fix)):
            continue
        safe = fix.applicability is Applicability.SAFE
        target = {"uri": document.uri, "version": document.version}
        actions.append(
            {
                "title": f"{'' if safe else UNSAFE_PREFIX}{printable(fix.title)} ({reported.code})",
                "kind": "quickfix",
                "diagnostics": [payload],
                "isPreferred": safe,
                "edit": {"documentChanges": [{"textDocument": target, "edits": [edit]}]}
                if versioned
                else {"changes": {document.uri: [edit]}},
            }
        )
    return sorted(actions, key=lambda action: not action["isPreferred"])


def _text_edit(document: OpenDocument, fix: Fix) -> Json | None:
    """Returns a fix as one replacement of whole lines, as its edits may split a character or a CRLF."""
    before, spans = document.data, [edit.span for edit in fix.edits]
    # A guided fix only tells the user what to do.
    if not spans or fix.applicability is Applicability.GUIDED:
        return None
    if any((span.source.name, span.source.data) != (document.path, before) for span in spans):
        return None
    start = document.line_start(document.line_of(min(span.start for span in spans)))
    end = document.line_start(document.line_of(max(span.end for span in spans) - 1) + 1)
    after = apply(before, list(fix.edits))
    try:
        text = after[start : end + len(after) - len(before)].decode()
    except UnicodeDecodeError:
        return None  # JSON cannot carry these bytes.
    return {"range": document.range(start, end), "newText": text}
