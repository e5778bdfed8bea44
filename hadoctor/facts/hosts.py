"""The hosts file (/etc/hosts), read as the C library reads it: words are separated by blanks, `#`
and NUL end a line, and lines that do not begin with an address in the usual notation are ignored.
"""

from __future__ import annotations

import re
from functools import cached_property
from typing import NamedTuple

from hadoctor.model.address import Literal, parse
from hadoctor.source import Source, Span

_LINE = rb"[^\n#\0]*"
_WORD = rb"[^ \t\v\f\r]+"


class Mapping(NamedTuple):
    """A name and the address that a line assigns to it."""

    literal: Literal
    address: Span
    name: Span


class Hosts:
    """The names in a hosts file. The file is parsed when a rule first asks for a name."""

    ABSENT = "needs the node's hosts file, as 'hosts' next to corosync.conf or in the folder above"

    def __init__(self, source: Source) -> None:
        self.source = source

    @cached_property
    def _places(self) -> dict[bytes, list[tuple[int, int, int, int]]]:
        """Offsets of address and name, by lower-case name."""
        data = self.source.data
        line, word = re.compile(_LINE), re.compile(_WORD)
        found: dict[bytes, list[tuple[int, int, int, int]]] = {}
        for start in self.source.line_starts:
            match = line.match(data, start)
            words = word.finditer(data, start, match.end() if match else start)
            address = next(words, None)
            if address is None:
                continue
            for name in words:
                found.setdefault(name[0].lower(), []).append((*address.span(), *name.span()))
        return found

    def mappings(self, name: str) -> tuple[Mapping, ...]:
        """The addresses of a name, in file order. The name has one character per byte, like values
        of a corosync.conf."""
        found = []
        for start, end, first, last in self._places.get(
            name.encode("latin-1", "replace").lower(), ()
        ):
            literal = _strict(self.source.text[start:end])
            if literal is not None:
                spans = self.source.span(start, end), self.source.span(first, last)
                found.append(Mapping(literal, *spans))
        return tuple(found)

    def resolve(self, name: str, families: tuple[int, ...]) -> Mapping | None:
        """The address that getaddrinfo(3) returns from this file, and that the daemon therefore
        uses: the first address family that the name has. All lines with the name count; loopback
        addresses sort before all others, then file order applies as far as the file alone decides
        it.
        """
        found = self.mappings(name)
        for family in families:
            fits = [m for m in found if m.literal.family == family]
            if families == (4,):
                # When asked for IPv4 only, the library turns ::1 into 127.0.0.1.
                fits = [m for m in found if m.literal.family == 4 or m.literal.loopback]
            if fits:
                return next((m for m in fits if m.literal.loopback), fits[0])
        return None


def _strict(text: str) -> Literal | None:
    """Only the notations that inet_pton(3) accepts."""
    if len(text) > 45:
        return None
    literal = parse(text) if "." in text or ":" in text else None
    if not isinstance(literal, Literal) or (literal.family == 4 and str(literal) != text):
        return None
    return literal
