"""The values of attributes: the data types of the schema, as libxml2 reads them."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from hadoctor.model.cib.schema.names import BLANK, fault, is_ncname
from hadoctor.phrase import either

INFINITY = ("INFINITY", "+INFINITY", "-INFINITY")

# libxml2 stores a number as three groups of eight digits and rejects longer ones.
_INTEGER = re.compile(r"[ \t\r\n]*([+-]?)0*([0-9]{0,24})[ \t\r\n]*")
_DEVICES = re.compile(r"[a-zA-Z0-9_.-]+(?:,[a-zA-Z0-9_.-]+)*")
_RANGE = re.compile(r"[0-9-]+")


class Type(NamedTuple):
    """`name` is what messages call the value; `words` are the values of an enumeration."""

    kind: str
    name: str = ""
    words: tuple[str, ...] = ()


TEXT = Type("text")
ID = Type("id", "an id")
IDREF = Type("idref", "an id")
INTEGER = Type("integer", "an integer")
NOT_NEGATIVE = Type("not negative", "an integer from 0")
POSITIVE = Type("positive", "an integer from 1")
LEVEL = Type("level", "an integer from 1 to 9")
BOOLEAN = Type("boolean", "true, false, 1 or 0")
SCORE = Type("score", "an integer, INFINITY or -INFINITY")
DEVICES = Type("devices", "names separated by commas")
RANGE = Type("range", "a port or a range such as 80-90")


def words(text: str) -> Type:
    """One of these words; surrounding white space is ignored."""
    entries = tuple(text.split())
    return Type("words", " ".join(entries), entries)


class Bad(NamedTuple):
    """What a rejected value must be, or the reason."""

    wanted: str = ""
    reason: str = ""


def check(kind: Type, text: str) -> Bad | None:
    """None if the schema accepts `text` as a value of this type."""
    match kind.kind:
        case "text":
            return None
        case "id" | "idref":
            name = text.strip(BLANK)
            if is_ncname(name):
                return None
            return Bad(reason=f"is not a valid id: {fault(name)}")
        case "words":
            if text in kind.words or collapsed(text) in kind.words:
                return None
            return Bad(either(kind.words))
        case "boolean":
            if text.strip(BLANK) in ("true", "false", "1", "0"):
                return None
        case "score":
            if _integer(text) is not None or collapsed(text) in INFINITY:
                return None
        case "devices":
            if _DEVICES.fullmatch(text):
                return None
        case "range":
            if _RANGE.fullmatch(text):
                return None
        case _:
            number = _integer(text)
            if number is not None and _in_range(kind, number):
                return None
    return Bad(kind.name)


@lru_cache(maxsize=1000)
def collapsed(text: str) -> str:
    """White space normalised as the schema does: none around, single blanks inside."""
    return " ".join(part for part in re.split("[ \t\r\n]+", text) if part)


def _integer(text: str) -> int | None:
    found = _INTEGER.fullmatch(text)
    if found is None or not any(c.isdigit() for c in text):
        return None
    number = int(found[2] or "0")
    return -number if found[1] == "-" else number


def _in_range(kind: Type, number: int) -> bool:
    if kind is INTEGER:
        return True
    if kind is NOT_NEGATIVE:
        return number >= 0
    return number >= 1 and (kind is POSITIVE or number <= 9)
