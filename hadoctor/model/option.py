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
        return (not self.since or target.since(self.since)) and (
            not self.until or target.before(self.until)
        )


def strtol(text: str) -> int | None:
    """Returns the whole text as strtoll(3) reads it in base 10: leading blanks, a sign, digits. Returns
    None if it is not a number. Digits beyond the 40th are dropped, as such a number is too large for any
    type."""
    stripped = text.lstrip(" \t\n\v\f\r")
    body = stripped[1:] if stripped[:1] in ("+", "-") else stripped
    if not body or not body.isascii() or not body.isdigit():
        return None
    if len(body) > 40:
        body = body.lstrip("0")[:40] or "0"
    return -int(body) if stripped[0] == "-" else int(body)


DSCP_NAMES = {
    "ef": 46,
    **{f"cs{n}": n * 8 for n in range(8)},
    **{
        f"af{af_class}{precedence}": af_class * 8 + precedence * 2
        for af_class in range(1, 5)
        for precedence in range(1, 4)
    },
}
"""The symbolic DSCP values: expedited forwarding, the class selectors and assured forwarding. The class is
in the upper three of the six bits."""


def parse_dscp(text: str) -> int | None:
    """Returns the value of ip_dscp for a symbolic name or a number from 0 to 63 in C notation; otherwise
    None. An empty text is 0."""
    if text in DSCP_NAMES:
        return DSCP_NAMES[text]
    stripped = text.lstrip(" \t\n\v\f\r")
    sign, body = (stripped[0], stripped[1:]) if stripped[:1] in ("+", "-") else ("", stripped)
    if not stripped:
        return 0 if not text else None
    lowered = body.lower()
    base = (
        16
        if lowered.startswith("0x") and len(lowered) > 2
        else 8
        if lowered.startswith("0")
        else 10
    )
    try:
        number = int(body[2:] if base == 16 else body, base)
    except ValueError:
        return None
    number = -number if sign == "-" else number
    # Python's int() also accepts underscores, and blanks around the digits; C does not.
    is_c_syntax = "_" not in body and not body[:1].isspace() and body == body.strip()
    return number if is_c_syntax and 0 <= number <= 63 else None
