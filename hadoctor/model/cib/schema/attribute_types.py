"""The data types of attributes in the CIB's schema, as libxml2 checks them."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from hadoctor.model.cib.schema.ncname import XML_WHITESPACE, is_ncname, why_not_ncname
from hadoctor.phrase import either

INFINITY = ("INFINITY", "+INFINITY", "-INFINITY")

# libxml2 stores a number as three groups of eight digits and rejects longer ones.
_INTEGER = re.compile(r"[ \t\r\n]*([+-]?)0*([0-9]{0,24})[ \t\r\n]*")
_DEVICES = re.compile(r"[a-zA-Z0-9_.-]+(?:,[a-zA-Z0-9_.-]+)*")
_RANGE = re.compile(r"[0-9-]+")


class AttributeType(NamedTuple):
    """The data type of an attribute. `name` describes a valid value in messages; `words` are the values of
    an enumeration."""

    kind: str
    """Selects the check in `check_attribute_value`."""
    name: str = ""
    words: tuple[str, ...] = ()


TEXT = AttributeType("text")
ID = AttributeType("id", "an id")
IDREF = AttributeType("idref", "an id")
INTEGER = AttributeType("integer", "an integer")
NOT_NEGATIVE = AttributeType("not negative", "an integer from 0")
POSITIVE = AttributeType("positive", "an integer from 1")
LEVEL = AttributeType("level", "an integer from 1 to 9")
BOOLEAN = AttributeType("boolean", "true, false, 1 or 0")
SCORE = AttributeType("score", "an integer, INFINITY or -INFINITY")
DEVICES = AttributeType("devices", "names separated by commas")
RANGE = AttributeType("range", "a port or a range such as 80-90")


def enumeration(text: str) -> AttributeType:
    """Returns the type that accepts one of the space-separated words. White space around a value is
    ignored."""
    entries = tuple(text.split())
    return AttributeType("words", " ".join(entries), entries)


class RejectedValue(NamedTuple):
    """Why a value was rejected: either `expected` describes a valid value, or `reason` says what is wrong."""

    expected: str = ""
    reason: str = ""


def check_attribute_value(value_type: AttributeType, text: str) -> RejectedValue | None:
    """Returns why the schema rejects `text` as a value of this type; None if it accepts the text."""
    match value_type.kind:
        case "text":
            return None
        case "id" | "idref":
            name = text.strip(XML_WHITESPACE)
            if is_ncname(name):
                return None
            return RejectedValue(reason=f"is not a valid id: {why_not_ncname(name)}")
        case "words":
            if text in value_type.words or collapse_whitespace(text) in value_type.words:
                return None
            return RejectedValue(either(value_type.words))
        case "boolean":
            if text.strip(XML_WHITESPACE) in ("true", "false", "1", "0"):
                return None
        case "score":
            if _parse_integer(text) is not None or collapse_whitespace(text) in INFINITY:
                return None
        case "devices":
            if _DEVICES.fullmatch(text):
                return None
        case "range":
            if _RANGE.fullmatch(text):
                return None
        case _:
            number = _parse_integer(text)
            if number is not None and _is_in_range(value_type, number):
                return None
    return RejectedValue(value_type.name)


@lru_cache(maxsize=1000)
def collapse_whitespace(text: str) -> str:
    """Returns the text without surrounding white space and with single spaces inside, as the schema
    compares it."""
    return " ".join(part for part in re.split("[ \t\r\n]+", text) if part)


def _parse_integer(text: str) -> int | None:
    match = _INTEGER.fullmatch(text)
    if match is None or not any(char.isdigit() for char in text):
        return None
    number = int(match[2] or "0")
    return -number if match[1] == "-" else number


def _is_in_range(value_type: AttributeType, number: int) -> bool:
    """Returns whether the number is valid for the type INTEGER, NOT_NEGATIVE, POSITIVE or LEVEL (1 to
    9)."""
    if value_type is INTEGER:
        return True
    if value_type is NOT_NEGATIVE:
        return number >= 0
    return number >= 1 and (value_type is POSITIVE or number <= 9)
