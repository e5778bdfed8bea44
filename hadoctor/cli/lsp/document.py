"""Holds the text of an open file, and converts between byte offsets and the editor's positions."""

from __future__ import annotations

import json
import os
import re
from bisect import bisect_right
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property
from threading import Lock
from typing import Any, BinaryIO, NamedTuple
from urllib.parse import unquote, urlsplit

from hadoctor.collect.inputs.language import CIB, NOTATIONS, SIZE_MAX, notation_by_name, recognise
from hadoctor.diagnosis.check import check_inputs
from hadoctor.edit import apply
from hadoctor.engine import Report, buffer
from hadoctor.finding import Applicability, Fix, Reported, Severity
from hadoctor.report.text import printable
from hadoctor.source import Source, Span


class OpenDocument:
    """One version of an open file. It converts positions: hadoctor counts bytes, but editors count lines
    and UTF-16 code units."""

    def __init__(self, uri: str, version: int, text: str) -> None:
        self.uri = uri
        self.version = version
        parts = urlsplit(uri)
        self.path = unquote(parts.path, errors="surrogateescape")
        self.local = parts.scheme == "file" and os.path.isabs(self.path)
        """Whether the file has a folder on this machine, with settings and related files."""
        # Lone surrogates cannot be encoded, and are replaced. U+DC80 to U+DCFF stay, as `surrogateescape`
        # uses them for bytes that are not UTF-8.
        self.data = _encode(re.sub("[\ud800-\udc7f\udd00-\udfff]", "\ufffd", text))
        self.source = Source(self.path, self.data)

    @cached_property
    def language(self) -> str:
        """Returns the language of the text, or an empty string if hadoctor does not check it. The file name
        decides while there is too little text."""
        kind, name = recognise(self.path, self.data).kind, os.path.basename(self.path)
        named = notation_by_name(name) or (CIB if name.endswith("cib.xml") else "")
        return kind if kind in NOTATIONS else named

    @cached_property
    def _starts(self) -> list[int]:
        # These are the offsets at which lines start. The protocol ends a line at any CR, but Neovim keeps a
        # stray one within its line. So CR only counts as a line end in a text without any LF.
        line_end = b"\n" if b"\n" in self.data else b"\r"
        return [0, *(match.end() for match in re.finditer(line_end, self.data))]

    def line_of(self, offset: int) -> int:
        """Returns the number of the line with an offset, counted from 0."""
        return bisect_right(self._starts, offset) - 1

    def line_start(self, line: int) -> int:
        return self._starts[max(line, 0)] if line < len(self._starts) else len(self.data)

    def _line(self, line: int) -> bytes:
        return self.data[self.line_start(line) : self.line_start(line + 1)].rstrip(b"\r\n")

    def offset(self, position: Json) -> int:
        """Returns the byte offset of an editor's position. A position beyond the end of a line means its
        end."""
        line, units = (
            required_field(position, "line", int),
            required_field(position, "character", int),
        )
        before = []
        for character in _decode(self._line(line)):
            units -= _utf16_length(character)
            if units < 0:
                break
            before.append(character)
        return self.line_start(line) + len(_encode("".join(before)))

    def range(self, start: int, end: int) -> Json:
        return {"start": self._position(start), "end": self._position(end)}

    def _position(self, offset: int) -> Json:
        line = self.line_of(offset)
        before = self.data[self.line_start(line) : offset].rstrip(b"\r")
        return {"line": line, "character": _utf16_length(_decode(before))}

    def locate(self, span: Span) -> tuple[int, int]:
        """Returns the offsets of a span in this document, without a trailing line end."""
        marked = span.source.data[span.start : span.end].rstrip(b"\r\n")
        if span.source.data == self.data:
            return span.start, span.start + len(marked)
        # The span is in a copy of the text, from which hadoctor has removed the damage done by a mail
        # program or a terminal. That copy has the same lines, but other columns. So the marked text is
        # searched in its line, and the whole line is used unless there is exactly one match.
        start, line = self.line_start(span.line - 1), self._line(span.line - 1)
        if line.count(marked) != 1:
            return start, start + len(line)
        start += line.index(marked)
        return start, start + len(marked)


def _encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _decode(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _utf16_length(text: str) -> int:
    return len(text.encode("utf-16-le", "surrogatepass")) // 2


Json = dict[str, Any]

PARSE_ERROR = -32700
INVALID_REQUEST = -32600
METHOD_NOT_FOUND = -32601
INVALID_PARAMS = -32602
INTERNAL_ERROR = -32603
NOT_INITIALIZED = -32002

MESSAGE_MAX = 2 * SIZE_MAX
"""The largest size of a message in bytes. It has room for the largest input with JSON's escapes."""
HEADER_MAX = 1024
"""The largest size of a header line in bytes."""


class FramingError(Exception):
    """It is unknown where the next message starts, so the session cannot go on."""


class RequestError(Exception):
    """An error that is reported to the editor. `code` is one of the JSON-RPC error codes above."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


def required_field(message: object, path: str, kind: type) -> Any:
    """Returns the value at a path such as `textDocument.uri`. Raises RequestError if it has another
    type."""
    value = optional_field(message, path)
    if not isinstance(value, kind):
        raise RequestError(INVALID_PARAMS, f"{path} is missing or has the wrong type")
    return value


def optional_field(message: object, path: str) -> Any:
    """Returns the value at a dotted path, or None if it is missing."""
    for key in path.split("."):
        message = message.get(key) if isinstance(message, dict) else None
    return message


class EditorConnection:
    """The JSON-RPC connection to the editor. One thread reads, and any thread may send."""

    def __init__(self, incoming: BinaryIO, outgoing: BinaryIO) -> None:
        self._incoming = incoming
        self._outgoing = outgoing
        self._sending = Lock()

    def read(self) -> Json | None:
        """Returns the next valid message, or None at the end of the input."""
        while (body := self._body()) is not None:
            try:
                # Neovim passes on bytes that are not UTF-8.
                message = json.loads(body.decode("utf-8", "surrogateescape"))
            except (ValueError, RecursionError):
                self.reject(None, RequestError(PARSE_ERROR, "the message is not valid JSON"))
                continue
            if isinstance(message, dict):
                return message
            self.reject(None, RequestError(INVALID_REQUEST, "the message is not an object"))
        return None

    def _body(self) -> bytes | None:
        length = None
        while (line := self._incoming.readline(HEADER_MAX)).strip():
            if match := re.fullmatch(rb"(?i)content-length:\s*(\d+)\s*", line):
                length = int(match[1])
            elif b":" not in line:
                break
        if not line:
            return None
        if length is None:
            raise FramingError("expected a message with a Content-Length header")
        if length > MESSAGE_MAX:
            raise FramingError(f"a message is larger than {MESSAGE_MAX:,} bytes")
        body = self._incoming.read(length)
        return body if len(body) == length else None

    def send(self, **message: object) -> None:
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        # If the editor is gone, the end of the input ends the session.
        with self._sending, suppress(BrokenPipeError):
            self._outgoing.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
            self._outgoing.flush()

    def reject(self, request: object, error: RequestError) -> None:
        self.send(id=request, error={"code": error.code, "message": str(error)})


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
    report = check_inputs(inputs, setup.rules, setup.targets, setup.settings)
    return [
        *([notice(document, problem)] if problem else []),
        *_from_report(document, report),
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
