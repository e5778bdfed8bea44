"""A session with an editor: the requests and notifications that hadoctor understands."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from typing import NamedTuple

from hadoctor import __version__
from hadoctor.engine.run import describe
from hadoctor.lsp import assistance, rpc
from hadoctor.lsp.checker import Checker, Job
from hadoctor.lsp.diagnostics import Diagnostic, quick_fixes
from hadoctor.lsp.document import Document
from hadoctor.lsp.rpc import Connection, Json, RequestError, field, optional

WHOLE_TEXT = 1
LOG_ERROR = 1
CAPABILITIES = {
    "textDocumentSync": {"openClose": True, "change": WHOLE_TEXT, "save": {"includeText": False}},
    "hoverProvider": True,
    "completionProvider": {"triggerCharacters": [":", "=", '"', "<"]},
    "codeActionProvider": {"codeActionKinds": ["quickfix"]},
}


class Deferred(NamedTuple):
    """An answer that needs the result of a check. Other requests are answered in the meantime."""

    check: Future[list[Diagnostic]]
    answer: Callable[[], object]


class Server:
    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._checker = Checker(self._publish)
        self._client: Json | None = None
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
        if "id" in message or method in self._handlers:
            self._answer(message, lambda: self._handler(method)(message.get("params")))

    def _handler(self, method: str) -> Callable[[object], object]:
        if self._shut_down:
            raise RequestError(rpc.INVALID_REQUEST, "the server was shut down")
        if self._client is None and method != "initialize":
            raise RequestError(rpc.NOT_INITIALIZED, "the first request must be 'initialize'")
        if method not in self._handlers:
            raise RequestError(rpc.METHOD_NOT_FOUND, f"unknown method {method!r}")
        return self._handlers[method]

    def _answer(self, message: Json, compute: Callable[[], object]) -> None:
        try:
            result = compute()
        except RequestError as error:
            self._fail(message, error)
        except Exception as error:
            self._fail(message, RequestError(rpc.INTERNAL_ERROR, describe(error)))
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

    def _publish(self, document: Document, found: list[Diagnostic]) -> None:
        params = {
            "uri": document.uri,
            "version": document.version,
            "diagnostics": [one.json for one in found],
        }
        self._connection.send(method="textDocument/publishDiagnostics", params=params)

    def _initialize(self, params: object) -> Json:
        self._client = optional(params, "capabilities") or {}
        about = {"name": "hadoctor", "version": __version__}
        return {"capabilities": CAPABILITIES, "serverInfo": about}

    def _shutdown(self, _params: object) -> None:
        self._shut_down = True
        for job in list(self._checker.jobs.values()):
            self._checker.close(job.document)

    def _open(self, params: object) -> None:
        self._submit(params, field(params, "textDocument.text", str))

    def _change(self, params: object) -> None:
        for change in field(params, "contentChanges", list)[-1:]:
            if optional(change, "range"):
                # Our copy is outdated from now on, and its fixes would damage the text.
                self._close(params)
                raise RequestError(rpc.INVALID_PARAMS, "expected the whole text, not a range")
            self._submit(params, field(change, "text", str))

    def _submit(self, params: object, text: str) -> None:
        uri = field(params, "textDocument.uri", str)
        self._checker.submit(Document(uri, field(params, "textDocument.version", int), text))

    def _check_all(self, _params: object) -> None:
        """The settings or a related file may have changed."""
        for job in list(self._checker.jobs.values()):
            if job.result.done():
                self._checker.submit(job.document)

    def _close(self, params: object) -> None:
        self._checker.close(self._job(params).document)

    def _job(self, params: object) -> Job:
        uri = field(params, "textDocument.uri", str)
        if uri not in self._checker.jobs:
            raise RequestError(rpc.INVALID_PARAMS, f"{uri} is not open")
        return self._checker.jobs[uri]

    def _hover(self, params: object) -> Json | None:
        document, _, result = self._job(params)
        return assistance.hover(
            document,
            document.offset(field(params, "position", dict)),
            result.result() if result.done() else [],
            markdown="markdown"
            in (optional(self._client, "textDocument.hover.contentFormat") or ()),
        )

    def _complete(self, params: object) -> list[Json]:
        document = self._job(params).document
        return assistance.completions(document, document.offset(field(params, "position", dict)))

    def _code_actions(self, params: object) -> Deferred | list[Json]:
        document, _, result = self._job(params)
        if "quickfix" not in (optional(params, "context.only") or ["quickfix"]):
            return []
        first, last = (field(params, f"range.{end}.line", int) for end in ("start", "end"))
        versioned = bool(optional(self._client, "workspace.workspaceEdit.documentChanges"))
        return Deferred(
            result, lambda: quick_fixes(document, result.result(), first, last, versioned=versioned)
        )
