"""Declares how a fact is compared with the same fact from another node or another day. The comparison
itself is in `hadoctor.diagnosis.compare`.

Facts and their parts are records (named tuples). Every field is compared unless the record says otherwise
with `@compared`. None and Unknown are not compared, and neither are floats, which are measurements. A
record without `@compared` is named after its class, and its integers are left out, as most of them are
counters.

`@ignored_when_comparing_snapshots` leaves a whole fact out. `tests/lab/test_differences.py` fails if a fact
differs between two healthy nodes or two runs.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Flag, IntEnum
from typing import Any, NamedTuple, TypeVar

Record = TypeVar("Record", bound=type)


class SymptomTopic(Flag):
    """The areas in which a difference between nodes, or from an earlier day, may cause symptoms."""

    NONE = 0
    NETWORK = 1
    DAEMONS = 2
    RESOURCES = 4
    """Resources, including fence devices."""


class Nature(IntEnum):
    """Whether a field is expected to differ between nodes or over time."""

    SETTING = 0
    """Equal on all nodes, and from day to day."""
    NODE_SPECIFIC = 1
    """Different on each node but constant over time, such as the host name."""
    STATE = 2
    """The health of the node. A difference is the result of a fault, not its cause."""
    VARYING = 3
    """Counters, times, logs, and everything that depends on where resources run."""


class Field(NamedTuple):
    """How one field of a record is compared and described."""

    label: str = ""
    """The label in reports. For a collection, `{}` is replaced by each key or element."""
    nature: Nature = Nature.SETTING
    topic: SymptomTopic | None = None
    """None to use the topic of the record."""
    convert: Callable[[Any], object] | None = None
    """Converts the field's value into the value to compare. If it is declared under a name that is not a
    field of the record, it receives the whole record."""
    may_be_incomplete: bool = False
    """Whether the collection may be incomplete, so that a missing entry proves nothing."""
    moves_with_resources: bool = False
    """Whether resources add entries on the node where they run, so that these entries move between
    nodes."""


class ComparisonSpec(NamedTuple):
    """The arguments of `@compared` for one record type."""

    title: str
    topic: SymptomTopic | None
    nature: Nature
    """The nature of the fields that are not in `fields`."""
    fields: Mapping[str, Field]


# Declarations that many records use for their fields.
STATE, NOT_COMPARED = Field(nature=Nature.STATE), Field(nature=Nature.VARYING)
MODE = Field("mode", convert=lambda mode: None if mode is None else f"{mode:o}")
"""For permission bits, which are compared and shown in octal."""
AT_BOOT = Field("starts at boot", topic=SymptomTopic.NONE)
"""For a flag that says whether a unit is enabled. It has no effect until a reboot, and so causes no
symptom."""
COMPARISON_SPECS: dict[type, ComparisonSpec] = {}


def compared(
    title: str = "",
    topic: SymptomTopic | None = None,
    other_fields: Field | None = None,
    **fields: Field | str,
) -> Callable[[Record], Record]:
    """Returns a class decorator that declares how a record is compared.

    `title` names a record by the fields that identify it, as in "unit {name}". `other_fields` supplies the
    nature of all fields that are not listed. In `fields`, a string is short for `Field(string)`."""

    def declare(record: Record) -> Record:
        named = {
            name: Field(field) if isinstance(field, str) else field
            for name, field in fields.items()
        }
        COMPARISON_SPECS[record] = ComparisonSpec(
            title, topic, other_fields.nature if other_fields else Nature.SETTING, named
        )
        return record

    return declare


ignored_when_comparing_snapshots = compared(other_fields=NOT_COMPARED)
"""The decorator for a record whose differences between nodes or days mean nothing, and are not reported."""
