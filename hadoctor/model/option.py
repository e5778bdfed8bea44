"""An option of corosync.conf: path, type, range, default, versions. `options/` has the table of all
options, which the loader, the suggestions, the rules and `hadoctor explain` use."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.target import Target


class Kind(Enum):
    """How the daemon stores the value. Integer types are read with strtoll, base 10."""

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
        """The lowest and highest number of the type; None if it is not a number."""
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
    """The valid words of a WORD."""
    refused_at: str = ""
    """When a word that is not in `words` is rejected: `load`, `start`, or never (the default is
    used)."""
    low: int | None = None
    high: int | None = None
    """The range that the daemon accepts, if it is narrower than that of the type."""
    unit: str = ""
    since: str = ""
    until: str = ""
    transports: str = ""
    """The transports for which the option has an effect, separated by blanks; empty for all."""
    reloadable: bool = False
    """`corosync-cfgtool -R` applies a change."""
    dead: str = ""
    """Why the daemon accepts the option but ignores it; empty if it has an effect."""
    source: str = ""
    """The source of the information: a manual page, or the daemon itself."""

    @property
    def section(self) -> str:
        return self.path.rpartition(".")[0]

    def works_with(self, transport: str) -> bool:
        """Returns whether corosync uses the option with this transport."""
        return not self.dead and (not self.transports or transport in self.transports.split())

    @property
    def key(self) -> str:
        return self.path.rpartition(".")[2]

    def known_to(self, target: Target) -> bool:
        return (not self.since or target.since(self.since)) and (
            not self.until or target.before(self.until)
        )


# Numbers as the C library reads them for corosync.


def strtol(text: str) -> int | None:
    """The whole text as strtoll(3) reads it in base 10: leading blanks, a sign, digits. None if it is not
    a number, or too long for any type."""
    digits = text.lstrip(" \t\n\v\f\r")
    body = digits[1:] if digits[:1] in ("+", "-") else digits
    if not body or not body.isascii() or not body.isdigit():
        return None
    if len(body) > 40:
        body = body.lstrip("0")[:40] or "0"
    return -int(body) if digits[0] == "-" else int(body)


DSCP_NAMES = {
    "ef": 46,
    **{f"cs{n}": n * 8 for n in range(8)},
    **{f"af{c}{p}": c * 8 + p * 2 for c in range(1, 5) for p in range(1, 4)},
}


def dscp(text: str) -> int | None:
    """The value of ip_dscp: a symbolic name or a number from 0 to 63 in C notation; an empty text is 0."""
    if text in DSCP_NAMES:
        return DSCP_NAMES[text]
    digits = text.lstrip(" \t\n\v\f\r")
    sign, body = (digits[0], digits[1:]) if digits[:1] in ("+", "-") else ("", digits)
    if not digits:
        return 0 if not text else None
    low = body.lower()
    base = 16 if low.startswith("0x") and len(low) > 2 else 8 if low.startswith("0") else 10
    try:
        number = int(body[2:] if base == 16 else body, base)
    except ValueError:
        return None
    number = -number if sign == "-" else number
    clean = "_" not in body and not body[:1].isspace() and body == body.strip()
    return number if clean and 0 <= number <= 63 else None
