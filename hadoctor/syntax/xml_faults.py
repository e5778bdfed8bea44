"""Explains why a text is not well-formed XML, from expat's error code and the text at that place."""

from __future__ import annotations

import re
from typing import NamedTuple

# The error codes of expat.h. `xml.parsers.expat.errors` has the same ones, but importing it takes
# time.
SYNTAX = 2
NO_ELEMENTS = 3
INVALID_TOKEN = 4
UNCLOSED_TOKEN = 5
PARTIAL_CHARACTER = 6
TAG_MISMATCH = 7
DUPLICATE_ATTRIBUTE = 8
JUNK_AFTER_DOCUMENT = 9
UNDEFINED_ENTITY = 11
BAD_CHARACTER_REFERENCE = 14
MISPLACED_DECLARATION = 17
UNKNOWN_ENCODING = 18
INCORRECT_ENCODING = 19
UNCLOSED_CDATA = 20
DECLARATION_MALFORMED = 30

MESSAGES = {
    NO_ELEMENTS: "no XML element",
    UNCLOSED_TOKEN: "the text ends inside a tag, a comment or a reference",
    PARTIAL_CHARACTER: "the text ends inside a character",
    JUNK_AFTER_DOCUMENT: "text after the end of the root element",
    BAD_CHARACTER_REFERENCE: "reference to a character that XML does not allow",
    MISPLACED_DECLARATION: "the XML declaration is not at the beginning of the text",
    UNKNOWN_ENCODING: "unknown encoding in the XML declaration",
    INCORRECT_ENCODING: "the text does not match its declared encoding",
    UNCLOSED_CDATA: "unclosed CDATA section",
    DECLARATION_MALFORMED: "invalid XML declaration",
}

# Quoted words are cut at a reasonable length.
_END_TAG = re.compile(rb"</\s*([^\s>]{0,100})")
_REFERENCE = re.compile(rb"&[^\s;&<\"']{0,100};?")
_NAME = re.compile(rb"[^\s=/>]{1,100}")
_OPEN_REFERENCE = re.compile(rb"&[\w#.:-]{0,40}\Z")
_BARE_NAME = re.compile(rb"\s([^\s=\"'<>/]{1,100})\s*\Z")
LOOK_BACK = 2_000
"""How far back to search for the beginning of a broken tag, in bytes."""


class Fault(NamedTuple):
    """`start` and `end` are byte offsets. `unclosed`: the innermost open element is at fault."""

    message: str
    start: int
    end: int
    unclosed: bool = False


def fault(code: int, data: bytes, at: int, inside: str, begun: bool) -> Fault:
    """Explain expat's error `code` at byte `at`.

    `inside` is the innermost open element; `begun` is False before the root element.
    """
    end = min(at + 1, len(data))
    if code == NO_ELEMENTS and inside:
        return Fault(f"no end tag for <{inside}>", at, end, unclosed=True)
    if code == TAG_MISMATCH:
        return _mismatch(data, at, inside)
    if code == DUPLICATE_ATTRIBUTE:
        found = _NAME.match(data, at)
        name = found.group().decode("utf-8", "replace") if found else ""
        return Fault(f"duplicate attribute '{name}'", at, at + len(found[0] if found else b""))
    if code == UNDEFINED_ENTITY:
        found = _REFERENCE.match(data, at)
        word = found.group() if found else b"&"
        shown = word.decode("utf-8", "replace")
        return Fault(f"unknown entity '{shown}'", at, at + len(word))
    if code in (SYNTAX, INVALID_TOKEN):
        if not begun and (before := _before_root(data, at)) is not None:
            return before
        return Fault(_invalid(data, at, inside), at, end)
    return Fault(MESSAGES.get(code, f"invalid XML (expat error {code})"), at, end)


def _before_root(data: bytes, at: int) -> Fault | None:
    """Text where the first tag should be, e.g. in a file that is not XML at all."""
    if not b" " <= data[at : at + 1] < b"\x80":
        return None
    head = data[: min(at + 1, 200)].removeprefix(b"\xef\xbb\xbf")
    text = head.lstrip()
    if not text or text.startswith(b"<") or text[0] < ord(" "):
        return None
    start = data.index(text[:1])
    end = data.find(b"<", start)
    return Fault("text before the root element", start, max(at, end, start + 1))


def _mismatch(data: bytes, at: int, inside: str) -> Fault:
    start = max(data.rfind(b"</", 0, at + 2), 0)
    found = _END_TAG.match(data, start)
    name = found.group(1).decode("utf-8", "replace") if found else ""
    end = found.end() if found else at + 1
    return Fault(f"</{name}> instead of </{inside}>", start, end)


def _invalid(data: bytes, at: int, inside: str) -> str:
    byte = data[at : at + 1]
    if not byte:
        return "the text ends too early"
    if byte == b"\0":
        return "a NUL byte"
    if byte < b" " and byte not in b"\t\r\n":
        return f"character U+{byte[0]:04X}, which XML does not allow"
    if byte >= b"\x80":
        character = data[at : at + 4].decode("utf-8", "replace")[0]
        if character != "\ufffd":
            return f"unexpected character U+{ord(character):04X}"
        return f"byte 0x{byte[0]:02X} is not valid in the encoding of the text"
    before = data[max(at - LOOK_BACK, 0) : at]
    if byte == b"<":
        return "'<' inside a tag or value: write '&lt;' in a value"
    if byte == b"&" or _OPEN_REFERENCE.search(before):
        return "'&' must be written '&amp;'"
    if before.endswith(b"--"):
        return "'--' inside a comment"
    tag = before[before.rfind(b"<") :]
    if before.rfind(b"<") >= 0 and b">" not in tag and (fault := _in_tag(byte, tag)):
        return fault
    where = f" inside <{inside}>" if inside else ""
    shown = "space" if byte.isspace() else f"'{byte.decode('ascii')}'"
    return f"unexpected {shown}{where}"


def _in_tag(byte: bytes, before: bytes) -> str:
    """What is wrong at `byte` after the beginning of a tag, if it is a common mistake."""
    if before.rstrip().endswith(b"="):
        return "value without quotes"
    if before.endswith((b'"', b"'")) and byte not in b"/>":
        return "no space between two attributes"
    bare = _BARE_NAME.search(before)
    if bare is not None:
        return f"attribute '{bare[1].decode('utf-8', 'replace')}' has no value"
    return ""
