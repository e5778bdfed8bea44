"""`hadoctor lsp` runs the language server, on standard input and output.

`server` has the session, in JSON-RPC (`protocol`). `background` checks each open `document` for its
`diagnostics`. `assistance` answers hovers and completions, for which the `…_slots` modules find the word
at the `cursor`, with the names in `vocabulary`."""

from __future__ import annotations

import gc
import sys
import time
from collections.abc import Callable
from concurrent.futures import Future
from threading import Condition, Thread
from typing import Annotated, NamedTuple

import typer

from hadoctor import __version__
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.lsp import cursor, document
from hadoctor.cli.lsp.cursor import Slot
from hadoctor.cli.lsp.document import (
    Diagnostic,
    EditorConnection,
    Json,
    OpenDocument,
    RequestError,
    diagnose,
    notice,
    optional_field,
    quick_fixes,
    required_field,
    setup_of,
)
from hadoctor.collect.inputs.embedded import container_kind, has_markup
from hadoctor.collect.inputs.language import CIB, CONF, CRM, too_large
from hadoctor.engine.apply_rule import describe_exception
from hadoctor.engine.registry import rule_of
from hadoctor.engine.rule_page import parse_page


def lsp(
    _stdio: Annotated[
        bool, typer.Option("--stdio", help="Has no effect; some editors always pass it.")
    ] = False,
) -> None:
    from hadoctor.cli.lsp.document import FramingError

    if sys.stdin.isatty():
        fail(
            "set 'hadoctor lsp' as the language server in your editor, which starts it", Exit.USAGE
        )
    # A session can last for days, so it must collect garbage. The high thresholds keep the collector from
    # running many times during each check.
    gc.freeze()
    gc.set_threshold(100_000, 5, 5)
    gc.enable()
    try:
        shut_down = Server(EditorConnection(sys.stdin.buffer, sys.stdout.buffer)).serve()
    except FramingError as error:
        fail(str(error), Exit.INPUT)
    # The protocol defines these exit codes.
    sys.exit(0 if shut_down else 1)


SYNC_FULL_TEXT = 1
"""The protocol's TextDocumentSyncKind.Full: the editor sends the whole text with each change."""
LOG_ERROR = 1
"""The protocol's MessageType.Error."""
CAPABILITIES = {
    "textDocumentSync": {
        "openClose": True,
        "change": SYNC_FULL_TEXT,
        "save": {"includeText": False},
    },
    "hoverProvider": True,
    "completionProvider": {"triggerCharacters": [":", "=", '"', "<"]},
    "codeActionProvider": {"codeActionKinds": ["quickfix"]},
}


class Deferred(NamedTuple):
    """An answer that needs the result of a check. Other requests are answered in the meantime."""

    check: Future[list[Diagnostic]]
    answer: Callable[[], object]


class Server:
    """A session with one editor."""

    def __init__(self, connection: EditorConnection) -> None:
        self._connection = connection
        self._checker = BackgroundChecker(self._publish)
        self._client: Json | None = None
        """The capabilities of the editor; None until it has sent `initialize`."""
        self._shut_down = False
        self._handlers: dict[str, Callable[[object], object]] = {
            "initialize": self._initialize,
            "shutdown": self._shutdown,
            "textDocument/didOpen": self._open,
            "textDocument/didChange": self._change,
            "textDocument/didSave": self._check_all,
            "textDocument/didClose": self._close,
            "textDocument/hover": self._hover,
            "textDocument/completion": self._complete,
            "textDocument/codeAction": self._code_actions,
        }

    def serve(self) -> bool:
        """Returns whether the editor asked for a shutdown before it left. Raises FramingError."""
        while (message := self._connection.read()) is not None and message.get("method") != "exit":
            self._receive(message)
        return self._shut_down

    def _receive(self, message: Json) -> None:
        method = str(message.get("method"))
        # A request has an id, and always gets an answer. An unknown notification is ignored.
        if "id" in message or method in self._handlers:
            self._answer(message, lambda: self._handler(method)(message.get("params")))

    def _handler(self, method: str) -> Callable[[object], object]:
        if self._shut_down:
            raise RequestError(document.INVALID_REQUEST, "the server was shut down")
        if self._client is None and method != "initialize":
            raise RequestError(document.NOT_INITIALIZED, "the first request must be 'initialize'")
        if method not in self._handlers:
            raise RequestError(document.METHOD_NOT_FOUND, f"unknown method {method!r}")
        return self._handlers[method]

    def _answer(self, message: Json, compute: Callable[[], object]) -> None:
        """Calls `compute`, and sends its result if the message is a request. For a `Deferred` result, that
        happens when its check has finished."""
        try:
            result = compute()
        except RequestError as error:
            self._fail(message, error)
        except Exception as error:
            self._fail(message, RequestError(document.INTERNAL_ERROR, describe_exception(error)))
        else:
            if isinstance(result, Deferred):
                result.check.add_done_callback(lambda _: self._answer(message, result.answer))
            elif "id" in message:
                self._connection.send(id=message["id"], result=result)

    def _fail(self, message: Json, error: RequestError) -> None:
        if "id" in message:
            self._connection.reject(message["id"], error)
        else:
            entry = {"type": LOG_ERROR, "message": f"{message['method']}: {error}"}
            self._connection.send(method="window/logMessage", params=entry)

    def _publish(self, open_document: OpenDocument, diagnostics: list[Diagnostic]) -> None:
        params = {
            "uri": open_document.uri,
            "version": open_document.version,
            "diagnostics": [diagnostic.json for diagnostic in diagnostics],
        }
        self._connection.send(method="textDocument/publishDiagnostics", params=params)

    def _initialize(self, params: object) -> Json:
        self._client = optional_field(params, "capabilities") or {}
        about = {"name": "hadoctor", "version": __version__}
        return {"capabilities": CAPABILITIES, "serverInfo": about}

    def _shutdown(self, _params: object) -> None:
        self._shut_down = True
        for job in list(self._checker.jobs.values()):
            self._checker.close(job.document)

    def _open(self, params: object) -> None:
        self._submit(params, required_field(params, "textDocument.text", str))

    def _change(self, params: object) -> None:
        # Each change has the whole text, so only the last one matters.
        for change in required_field(params, "contentChanges", list)[-1:]:
            if optional_field(change, "range"):
                # The server cannot apply a partial change. Its copy of the text is outdated from now on,
                # and fixes for that copy would damage the editor's text.
                self._close(params)
                raise RequestError(document.INVALID_PARAMS, "expected the whole text, not a range")
            self._submit(params, required_field(change, "text", str))

    def _submit(self, params: object, text: str) -> None:
        uri = required_field(params, "textDocument.uri", str)
        self._checker.submit(
            OpenDocument(uri, required_field(params, "textDocument.version", int), text)
        )

    def _check_all(self, _params: object) -> None:
        """Checks all open documents again, as the settings or a related file may have changed."""
        for job in list(self._checker.jobs.values()):
            if job.result.done():
                self._checker.submit(job.document)

    def _close(self, params: object) -> None:
        self._checker.close(self._job(params).document)

    def _job(self, params: object) -> CheckJob:
        uri = required_field(params, "textDocument.uri", str)
        if uri not in self._checker.jobs:
            raise RequestError(document.INVALID_PARAMS, f"{uri} is not open")
        return self._checker.jobs[uri]

    def _hover(self, params: object) -> Json | None:
        open_document, _, result = self._job(params)
        return hover(
            open_document,
            open_document.offset(required_field(params, "position", dict)),
            result.result() if result.done() else [],
            markdown="markdown"
            in (optional_field(self._client, "textDocument.hover.contentFormat") or ()),
        )

    def _complete(self, params: object) -> list[Json]:
        open_document = self._job(params).document
        return completions(
            open_document, open_document.offset(required_field(params, "position", dict))
        )

    def _code_actions(self, params: object) -> Deferred | list[Json]:
        open_document, _, result = self._job(params)
        if "quickfix" not in (optional_field(params, "context.only") or ["quickfix"]):
            return []
        first, last = (required_field(params, f"range.{end}.line", int) for end in ("start", "end"))
        versioned = bool(optional_field(self._client, "workspace.workspaceEdit.documentChanges"))
        return Deferred(
            result,
            lambda: quick_fixes(open_document, result.result(), first, last, versioned=versioned),
        )


_SLOT_FINDERS = {CONF: cursor.corosync_slot_at, CRM: cursor.crm_slot_at, CIB: cursor.cib_slot_at}


def hover(
    open_document: OpenDocument, offset: int, diagnostics: list[Diagnostic], *, markdown: bool
) -> Json | None:
    """Returns the documentation of the word at an offset, and the explanations of the rules that report
    it."""
    parts = []
    slot = _slot_at(open_document, offset)
    if slot and slot.page:
        text = slot.page.rstrip()
        parts.append(f"```text\n{text}\n```" if markdown else text)
    codes = {
        entry.reported.code
        for entry in diagnostics
        if entry.reported and entry.start <= offset <= entry.end
    }
    for rule in filter(None, map(rule_of, sorted(codes))):
        title, summary, sections = parse_page(rule.page)
        parts += [f"**{title}**" if markdown else title, summary, sections.get("Why", "")]
    if not parts:
        return None
    kind = "markdown" if markdown else "plaintext"
    return {"contents": {"kind": kind, "value": "\n\n".join(parts)}}


def completions(open_document: OpenDocument, offset: int) -> list[Json]:
    """Returns everything that is valid at an offset. The editor filters it by what was typed."""
    slot = _slot_at(open_document, offset)
    if slot is None:
        return []
    replaced = open_document.range(slot.start, slot.end)
    rest_of_line = open_document.data[
        slot.end : open_document.line_start(open_document.line_of(slot.end) + 1)
    ]
    has_separator = rest_of_line.lstrip().startswith((b":", b"=", b"{"))
    return [
        {
            "label": choice.word,
            "kind": choice.kind,
            "detail": choice.detail,
            # Editors sort by this text, so the padded number keeps the order of the choices.
            "sortText": f"{number:05}",
            "textEdit": {
                "range": replaced,
                "newText": choice.word + ("" if has_separator else choice.separator),
            },
        }
        for number, choice in enumerate(slot.choices)
    ]


def _slot_at(open_document: OpenDocument, offset: int) -> Slot | None:
    language, source = open_document.language, open_document.source
    if not language or too_large(language, open_document.data):
        return None
    setup, _ = setup_of(open_document)
    # `container_kind` recognises scripts, documents and playbooks. They may have pcs commands even if their
    # language, which is that of their first configuration, is another one.
    slot = cursor.pcs_slot_at(source, offset, setup.targets) if container_kind(source) else None
    if slot or language not in _SLOT_FINDERS or has_markup(source):
        return slot
    return _SLOT_FINDERS[language](source, offset, setup.targets)


QUICK_CHECK_SECONDS = 0.05
"""A check that takes fewer CPU seconds than this runs after every change."""
TYPING_PAUSE = 0.25
"""The seconds without typing that a slower check waits for. Otherwise its result would be outdated when it
is ready."""


class CheckJob(NamedTuple):
    """The check of one version of a document. It starts at the monotonic time `due`."""

    document: OpenDocument
    due: float
    result: Future[list[Diagnostic]]
    """The diagnostics, which are empty if the document was changed or closed before the check finished."""


class BackgroundChecker:
    """Runs the checks in a background thread, and publishes their diagnostics."""

    def __init__(self, publish: Callable[[OpenDocument, list[Diagnostic]], None]) -> None:
        self.jobs: dict[str, CheckJob] = {}
        """The open documents by URI. Only the main thread changes this."""
        self._publish = publish
        # The CPU seconds of the last two checks by URI. One slow check means little, as the first one loads
        # the rules.
        self._cpu_seconds: dict[str, tuple[float, float]] = {}
        self._changed = Condition()
        Thread(target=self._work, daemon=True).start()

    def submit(self, open_document: OpenDocument) -> None:
        with self._changed:
            self._drop(open_document.uri)
            slow = (
                min(self._cpu_seconds.setdefault(open_document.uri, (0, 0))) > QUICK_CHECK_SECONDS
            )
            due = time.monotonic() + (TYPING_PAUSE if slow else 0)
            self.jobs[open_document.uri] = CheckJob(open_document, due, Future())
            self._changed.notify()

    def close(self, open_document: OpenDocument) -> None:
        with self._changed:
            self._drop(open_document.uri)
            del self._cpu_seconds[open_document.uri]
            self._publish(open_document, [])

    def _drop(self, uri: str) -> None:
        """Forgets the job of a document. An unfinished one gets an empty result, so that the requests that
        wait for it are answered."""
        job = self.jobs.pop(uri, None)
        if job and not job.result.done():
            job.result.set_result([])

    def _wait_for_job(self) -> CheckJob:
        with self._changed:
            while True:
                waiting = (job for job in self.jobs.values() if not job.result.done())
                job = min(waiting, key=lambda job: job.due, default=None)
                if job and job.due <= time.monotonic():
                    return job
                self._changed.wait(job.due - time.monotonic() if job else None)

    def _work(self) -> None:
        while True:
            open_document, _, result = self._wait_for_job()
            start = time.thread_time()
            try:
                diagnostics = diagnose(open_document)
            except Exception as error:
                diagnostics = [
                    notice(
                        open_document,
                        f"internal error; please report it: {describe_exception(error)}",
                    )
                ]
            with self._changed:
                if cpu_seconds := self._cpu_seconds.get(open_document.uri):
                    self._cpu_seconds[open_document.uri] = (
                        cpu_seconds[1],
                        time.thread_time() - start,
                    )
                if not result.done():
                    # The result is stored before it is published, as the editor may ask about a finding as
                    # soon as it has received it.
                    result.set_result(diagnostics)
                    self._publish(open_document, diagnostics)
