"""How the record of a fact is compared with that of another node, or of another day.

Every field of every fact is compared unless its record says otherwise with `@compared`. None and
Unknown are not compared, and neither are floats, which are measurements. A record without
`@compared` is named after its class, and its integers are left out, as most of them are counters.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Flag, IntEnum
from typing import Any, NamedTuple, TypeVar

Record = TypeVar("Record", bound=type)


class Topic(Flag):
    """The symptoms that a difference may have a part in."""

    NONE = 0
    NETWORK = 1
    DAEMONS = 2
    RESOURCES = 4
    """Including fence devices."""


class Nature(IntEnum):
    SETTING = 0
    """Equal on all nodes, and from day to day."""
    OWN = 1
    """Each node has its own, and keeps it."""
    STATE = 2
    """How the node is doing. It differs because of a fault, and so is not its cause."""
    VARYING = 3
    """Counters, times, logs, and all that depends on where resources run."""


class Field(NamedTuple):
    words: str = ""
    """What people call it. For a collection, `{}` is replaced by each key or element."""
    nature: Nature = Nature.SETTING
    topic: Topic | None = None
    """By default that of the record."""
    read: Callable[[Any], object] | None = None
    """Turns the value into what is compared. Under a name that is not a field's, it gets the
    whole record."""
    partial: bool = False
    """Whether an entry that the collection lacks may still exist."""
    moves: bool = False
    """Whether resources add entries on the node where they run."""


class Compared(NamedTuple):
    title: str
    topic: Topic | None
    nature: Nature
    fields: Mapping[str, Field]


STATE, VARYING = Field(nature=Nature.STATE), Field(nature=Nature.VARYING)
MODE = Field("mode", read=lambda mode: None if mode is None else f"{mode:o}")
AT_BOOT = Field("starts at boot", topic=Topic.NONE)
DECLARED: dict[type, Compared] = {}


def compared(
    title: str = "", topic: Topic | None = None, whole: Field | None = None, **fields: Field | str
) -> Callable[[Record], Record]:
    """`title` names a record by the fields that identify it: "unit {name}". `whole` gives its
    nature to the fields that are not listed. A text instead of a Field is its `words`."""

    def declare(record: Record) -> Record:
        named = {name: Field(one) if isinstance(one, str) else one for name, one in fields.items()}
        DECLARED[record] = Compared(title, topic, whole.nature if whole else Nature.SETTING, named)
        return record

    return declare


varying = compared(whole=VARYING)
"""For a record with nothing to compare."""
