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

EXPAT_MESSAGES = {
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

# These patterns limit the length of a match, because the messages quote it.
_END_TAG = re.compile(rb"</\s*([^\s>]{0,100})")
_REFERENCE = re.compile(rb"&[^\s;&<\"']{0,100};?")
_ATTRIBUTE_NAME = re.compile(rb"[^\s=/>]{1,100}")
_UNFINISHED_REFERENCE = re.compile(rb"&[\w#.:-]{0,40}\Z")
_BARE_NAME = re.compile(rb"\s([^\s=\"'<>/]{1,100})\s*\Z")
MAX_LOOKBEHIND = 2_000
"""How far back to search for the beginning of a broken tag, in bytes."""


class XmlFault(NamedTuple):
    """An explained XML error. `start` and `end` are byte offsets. `unclosed` is True if the cause is the
    innermost open element."""

    message: str
    start: int
    end: int
    unclosed: bool = False


def explain_expat_error(code: int, data: bytes, at: int, open_tag: str, has_root: bool) -> XmlFault:
    """Explains expat's error `code` at the byte `at`.

    `open_tag` is the innermost open element; `has_root` is False before the root element."""
    end = min(at + 1, len(data))
    if code == NO_ELEMENTS and open_tag:
        return XmlFault(f"no end tag for <{open_tag}>", at, end, unclosed=True)
    if code == TAG_MISMATCH:
        return _tag_mismatch(data, at, open_tag)
    if code == DUPLICATE_ATTRIBUTE:
        match = _ATTRIBUTE_NAME.match(data, at)
        name = match.group().decode("utf-8", "replace") if match else ""
        return XmlFault(f"duplicate attribute '{name}'", at, at + len(match[0] if match else b""))
    if code == UNDEFINED_ENTITY:
        match = _REFERENCE.match(data, at)
        word = match.group() if match else b"&"
        entity = word.decode("utf-8", "replace")
        return XmlFault(f"unknown entity '{entity}'", at, at + len(word))
    if code in (SYNTAX, INVALID_TOKEN):
        if not has_root and (leading_text := _text_before_root(data, at)) is not None:
            return leading_text
        return XmlFault(_describe_invalid_token(data, at, open_tag), at, end)
    return XmlFault(EXPAT_MESSAGES.get(code, f"invalid XML (expat error {code})"), at, end)


def _text_before_root(data: bytes, at: int) -> XmlFault | None:
    """Returns the error for text where the first tag should be, as in a file that is not XML at all;
    otherwise None."""
    # Bytes that are not printable ASCII get their message from `_describe_invalid_token`.
    if not b" " <= data[at : at + 1] < b"\x80":
        return None
    # The three bytes are the byte order mark of UTF-8.
    head = data[: min(at + 1, 200)].removeprefix(b"\xef\xbb\xbf")
    text = head.lstrip()
    if not text or text.startswith(b"<") or text[0] < ord(" "):
        return None
    start = data.index(text[:1])
    end = data.find(b"<", start)
    return XmlFault("text before the root element", start, max(at, end, start + 1))


def _tag_mismatch(data: bytes, at: int, open_tag: str) -> XmlFault:
    start = max(data.rfind(b"</", 0, at + 2), 0)
    match = _END_TAG.match(data, start)
    name = match.group(1).decode("utf-8", "replace") if match else ""
    end = match.end() if match else at + 1
    return XmlFault(f"</{name}> instead of </{open_tag}>", start, end)


def _describe_invalid_token(data: bytes, at: int, open_tag: str) -> str:
    """Returns a message for the invalid token at `at`."""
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
    before = data[max(at - MAX_LOOKBEHIND, 0) : at]
    if byte == b"<":
        return "'<' inside a tag or value: write '&lt;' in a value"
    if byte == b"&" or _UNFINISHED_REFERENCE.search(before):
        return "'&' must be written '&amp;'"
    if before.endswith(b"--"):
        return "'--' inside a comment"
    tag = before[before.rfind(b"<") :]
    if before.rfind(b"<") >= 0 and b">" not in tag and (fault := _describe_tag_mistake(byte, tag)):
        return fault
    where = f" inside <{open_tag}>" if open_tag else ""
    description = "space" if byte.isspace() else f"'{byte.decode('ascii')}'"
    return f"unexpected {description}{where}"


def _describe_tag_mistake(byte: bytes, before: bytes) -> str:
    """Returns a message for a common mistake at `byte` inside a tag; otherwise an empty text. `before` is
    the tag up to that byte."""
    if before.rstrip().endswith(b"="):
        return "value without quotes"
    if before.endswith((b'"', b"'")) and byte not in b"/>":
        return "no space between two attributes"
    bare_name = _BARE_NAME.search(before)
    if bare_name is not None:
        return f"attribute '{bare_name[1].decode('utf-8', 'replace')}' has no value"
    return ""
