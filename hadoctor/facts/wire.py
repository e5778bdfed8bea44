"""Converts values to lines of JSON and back, for connections and stored records. This module also runs
under Python 3.6.

Each message of a connection is one line, and an empty line is a heartbeat. A request is `[number,
function, arguments]`, its answer `[number, succeeded, value]`."""

from __future__ import annotations

import json
from binascii import a2b_base64, b2a_base64
from enum import Enum
from typing import Any

from hadoctor.facts import Unknown
from hadoctor.facts.stored_names import stored_fields
from hadoctor.facts.stored_unknown import dump_unknown

HEARTBEAT_SECONDS = 1.0
"""Seconds between two heartbeats, in both directions."""
LINE_MAX = 48 * 1024 * 1024
"""The maximum length of a line: enough for the largest stdout and stderr of a command, in base64."""
VALUES_MAX = 300_000
"""The maximum number of values in a line. A line of tiny values would take thirty times its size in
memory."""
_BYTES_KEY = "$base64"


def encode(message: Any) -> bytes:
    return json.dumps(_to_json_data(message), separators=(",", ":")).encode("ascii") + b"\n"


def is_within_limits(line: bytes) -> bool:
    """Returns whether a line is small enough to parse. Commas and opening brackets give an upper estimate
    of the number of values."""
    return len(line) <= LINE_MAX and sum(map(line.count, (b",", b"[", b"{"))) <= VALUES_MAX


def decode(line: bytes) -> Any:
    """Parses one line. Raises ValueError if it is too large or malformed."""
    if not is_within_limits(line):
        raise ValueError("too large")
    try:
        return json.loads(line.decode("ascii"), object_hook=_decode_object)
    except (TypeError, RecursionError) as error:
        raise ValueError("malformed") from error


def _to_json_data(value: Any) -> Any:
    """Converts a value to JSON data, in the form that `facts.serialize.load` reads."""
    if isinstance(value, (str, int)):
        return value
    if isinstance(value, Unknown):
        return dump_unknown(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, bytes):
        return {_BYTES_KEY: b2a_base64(value, newline=False).decode("ascii")}
    if hasattr(value, "_asdict"):
        value = stored_fields(value)
    if isinstance(value, dict):
        return {key: _to_json_data(item) for key, item in value.items()}
    return [_to_json_data(item) for item in value] if isinstance(value, (list, tuple)) else value


def _decode_object(fields: dict[str, Any]) -> Any:
    return a2b_base64(fields[_BYTES_KEY]) if _BYTES_KEY in fields else fields
