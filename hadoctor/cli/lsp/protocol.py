"""Reads and sends JSON-RPC messages, with the framing of the Language Server Protocol."""

from __future__ import annotations

import json
import re
from contextlib import suppress
from threading import Lock
from typing import Any, BinaryIO

from hadoctor.collect.inputs.size_limits import SIZE_MAX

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
