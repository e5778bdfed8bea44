"""Reads a hosts file (/etc/hosts) as the C library does: words are separated by blanks, `#` and NUL end a
line, and lines that do not begin with an address in the usual notation are ignored."""

from __future__ import annotations

import re
from functools import cached_property
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.source import Source, Span

_LINE = rb"[^\n#\0]*"
_WORD = rb"[^ \t\v\f\r]+"


class HostsMapping(NamedTuple):
    """A host name and the address that a line of the hosts file assigns to it."""

    literal: IpLiteral
    address: Span
    """The place of the address in the file."""
    name: Span
    """The place of the name in the file."""


class Hosts:
    """The names in a hosts file. The file is parsed when a rule first asks for a name."""

    ABSENT = (
        "needs the node's hosts file, as 'hosts' next to corosync.conf or in the parent directory"
    )

    def __init__(self, source: Source) -> None:
        self.source = source

    @cached_property
    def _places(self) -> dict[bytes, list[tuple[int, int, int, int]]]:
        """Returns the start and end offsets of each address and name, by lower-case name."""
        data = self.source.data
        line, word = re.compile(_LINE), re.compile(_WORD)
        places: dict[bytes, list[tuple[int, int, int, int]]] = {}
        for start in self.source.line_starts:
            match = line.match(data, start)
            words = word.finditer(data, start, match.end() if match else start)
            address = next(words, None)
            if address is None:
                continue
            for name in words:
                places.setdefault(name[0].lower(), []).append((*address.span(), *name.span()))
        return places

    @property
    def names(self) -> tuple[str, ...]:
        """Returns all names in lower case, in file order."""
        return tuple(name.decode("latin-1") for name in self._places)

    def mappings(self, name: str) -> tuple[HostsMapping, ...]:
        """Returns the addresses of a name, in file order. `name` has one character per byte, like the
        values of a corosync.conf."""
        mappings = []
        for start, end, name_start, name_end in self._places.get(
            name.encode("latin-1", "replace").lower(), ()
        ):
            literal = _parse_strict_address(self.source.text[start:end])
            if literal is not None:
                spans = self.source.span(start, end), self.source.span(name_start, name_end)
                mappings.append(HostsMapping(literal, *spans))
        return tuple(mappings)

    def resolve(self, name: str, families: tuple[int, ...]) -> HostsMapping | None:
        """Returns the address that getaddrinfo(3) would return from this file, and that corosync therefore
        uses.

        It belongs to the first of `families` for which the name has an address. All lines with the name
        count. Loopback addresses come first, then file order applies as far as the file alone decides
        it."""
        mappings = self.mappings(name)
        for family in families:
            matches = [mapping for mapping in mappings if mapping.literal.family == family]
            if families == (4,):
                # When asked for IPv4 only, the C library turns ::1 into 127.0.0.1, so a line with ::1
                # counts too.
                matches = [
                    mapping
                    for mapping in mappings
                    if mapping.literal.family == 4 or mapping.literal.loopback
                ]
            if matches:
                return next((match for match in matches if match.literal.loopback), matches[0])
        return None


def _parse_strict_address(text: str) -> IpLiteral | None:
    """Parses an IP address, but only in the notations that inet_pton(3) accepts."""
    # 45 characters is the longest notation of an IPv6 address.
    if len(text) > 45:
        return None
    literal = parse(text) if "." in text or ":" in text else None
    # `parse` also accepts old notations of IPv4, which differ from the canonical text.
    if not isinstance(literal, IpLiteral) or (literal.family == 4 and str(literal) != text):
        return None
    return literal
