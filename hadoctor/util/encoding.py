"""Turns bytes into text. This module also runs under Python 3.6.

Python's `json.detect_encoding` recognises UTF-8, UTF-16 and UTF-32, with or without a byte order mark, in any
text that begins with ASCII characters. Nothing else in hadoctor looks at the first bytes for an encoding."""

from __future__ import annotations

import codecs


def encoding_of(head: bytes) -> str:
    """Returns the name of the codec for a text that begins with these bytes."""
    # Imported here, because the check of a plain corosync.conf needs no JSON.
    import json

    return json.detect_encoding(head)


def wide_encoding(head: bytes) -> str:
    """Returns the codec for a text in UTF-16 or UTF-32, and an empty string for any other text."""
    encoding = encoding_of(head)
    return "" if encoding.startswith("utf-8") else encoding


def decode_text(data: bytes, errors: str = "strict") -> str:
    """Returns the text of a file, without its byte order mark. Raises UnicodeDecodeError."""
    return data.decode(encoding_of(data), errors)


def as_utf8(data: bytes) -> bytes:
    """Converts UTF-16 and UTF-32 to UTF-8. Other bytes, such as Latin-1 or binary data, stay as they are."""
    encoding = wide_encoding(data)
    if not encoding:
        return data
    try:
        # This decoder accepts the beginning of a file that ends within a character.
        converted = codecs.getincrementaldecoder(encoding)().decode(data).encode()
    except UnicodeError:
        return data
    # No text has the character NUL. A crash can leave a file that begins with such bytes.
    return data if b"\0" in converted or not converted else converted
