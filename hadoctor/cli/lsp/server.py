"""Runs a session with an editor: it answers the requests and notifications that hadoctor understands."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from typing import NamedTuple

from hadoctor import __version__
from hadoctor.cli.lsp.assistance import completions, hover
from hadoctor.cli.lsp.background import BackgroundChecker, CheckJob
from hadoctor.cli.lsp.diagnostics import Diagnostic, quick_fixes
from hadoctor.cli.lsp.document import OpenDocument
from hadoctor.cli.lsp.protocol import (
    INTERNAL_ERROR,
    INVALID_PARAMS,
    INVALID_REQUEST,
    METHOD_NOT_FOUND,
    NOT_INITIALIZED,
    EditorConnection,
    Json,
    RequestError,
    optional_field,
    required_field,
)
from hadoctor.engine.apply_rule import describe_exception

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
            raise RequestError(INVALID_REQUEST, "the server was shut down")
        if self._client is None and method != "initialize":
            raise RequestError(NOT_INITIALIZED, "the first request must be 'initialize'")
        if method not in self._handlers:
            raise RequestError(METHOD_NOT_FOUND, f"unknown method {method!r}")
        return self._handlers[method]

    def _answer(self, message: Json, compute: Callable[[], object]) -> None:
        """Calls `compute`, and sends its result if the message is a request. For a `Deferred` result, that
        happens when its check has finished."""
        try:
            result = compute()
        except RequestError as error:
            self._fail(message, error)
        except Exception as error:
            self._fail(message, RequestError(INTERNAL_ERROR, describe_exception(error)))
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
                raise RequestError(INVALID_PARAMS, "expected the whole text, not a range")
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
            raise RequestError(INVALID_PARAMS, f"{uri} is not open")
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
