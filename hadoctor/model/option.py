"""Describes an option of corosync.conf.

`options/` has the table of all options, which the loader, the suggestions, the rules and `hadoctor
explain` use."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.target import Target


class Kind(Enum):
    """The type with which corosync stores a value. Integer types are read with strtoll, base 10."""

    U8 = "u8"
    U16 = "u16"
    U32 = "u32"
    I32 = "i32"
    U64 = "u64"
    TEXT = "text"
    WORD = "word"  # one of a list of words
    ADDRESS = "address"  # an address, or a name that resolves to one
    PATH = "path"
    DSCP = "dscp"  # a number from 0 to 63, or a symbolic name

    @property
    def bounds(self) -> tuple[int, int] | None:
        """Returns the lowest and highest number of the type; None if it is not a number."""
        return _BOUNDS.get(self)


_BOUNDS = {
    Kind.U8: (0, 255),
    Kind.U16: (0, 65535),
    Kind.U32: (0, 4294967295),
    Kind.I32: (-2147483648, 2147483647),
    Kind.U64: (0, 18446744073709551615),
}


class Option(NamedTuple):
    """One row: an option in the releases from `since` up to, but not including, `until`.

    An option that changed has several rows with the same path. `path` is the schema path, without
    numbers and names: `totem.interface.mcastport`, `nodelist.node.ringX_addr`.
    """

    path: str
    kind: Kind
    meaning: str
    """What the option does: one line, in lower case."""
    default: str = ""
    """The default as a person would write it; empty if there is none."""
    words: tuple[str, ...] = ()
    """The valid words, if the kind is WORD."""
    rejection_stage: str = ""
    """When corosync rejects a word that is not in `words`: `load` or `start`. Empty if it uses the default
    instead."""
    low: int | None = None
    high: int | None = None
    """`low` and `high` are the range that corosync accepts, if it is narrower than the range of the
    type."""
    unit: str = ""
    """The unit of a number, such as `ms`."""
    since: str = ""
    until: str = ""
    build: str = ""
    """Since 3.2, the row applies exactly to the builds with this one of the `BUILD_FEATURES`."""
    transports: str = ""
    """The transports for which the option has an effect, separated by blanks; empty for all."""
    reloadable: bool = False
    """Whether `corosync-cfgtool -R` applies a change."""
    why_ignored: str = ""
    """Why the daemon accepts the option but ignores it; empty if it has an effect."""
    source: str = ""
    """The source of the information: a manual page, or the daemon itself."""

    @property
    def section(self) -> str:
        """Returns the schema path of the section that contains the option."""
        return self.path.rpartition(".")[0]

    def works_with(self, transport: str) -> bool:
        """Returns whether corosync uses the option with this transport."""
        return not self.why_ignored and (
            not self.transports or transport in self.transports.split()
        )

    @property
    def key(self) -> str:
        return self.path.rpartition(".")[2]

    def applies_to(self, target: Target) -> bool:
        """Returns whether this row applies to the target release."""
        if self.build and target.since("3.2"):
            return self.build in target.build
        return (not self.since or target.since(self.since)) and (
            not self.until or target.before(self.until)
        )
