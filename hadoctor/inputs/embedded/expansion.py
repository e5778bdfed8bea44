"""Turns the words of a shell into the arguments of a program, as far as their values are known."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.source import Source
from hadoctor.syntax.derived import Derived, Piece
from hadoctor.syntax.shell_tree import Bit, Kind, Word

MOST_ITEMS = 32
"""Of a loop or a brace expansion."""
_VARIABLE = re.compile(r"\$\{?(\w+|[@*])(:?)", re.ASCII)
_BRACES = re.compile(r"\{(?:(0|[1-9]\d{0,3})\.\.([1-9]\d{0,3})|([\w.-]*(?:,[\w.-]*)+))\}")
_BEGINS_COMMAND = re.compile(r"(?:\S*/)?(?:sudo|ssh|pcs|crm|docker|podman) ")


class Value(NamedTuple):
    """Unless it is `known`, the text has parts that stay as they were written."""

    text: str
    known: bool = True


class Argument(NamedTuple):
    """`written` has its quotes, and `value` is what the program gets."""

    written: list[Piece]
    value: list[Piece]
    known: bool = True

    @property
    def text(self) -> str:
        return "".join(piece.text for piece in self.value)


class Text(NamedTuple):
    """Shell text: the source itself, or what it passes to another shell."""

    source: Source
    inner: Derived | None = None

    @property
    def text(self) -> str:
        return (self.inner or self.source).text

    def piece(self, start: int, end: int) -> Piece:
        """A part of this text, with its place in the source."""
        place = self.inner.in_base(start, end)[1:] if self.inner else (start, end)
        return Piece(self.text[start:end], *place)


class Scope(NamedTuple):
    """What words are expanded with. `parameters`: those of a function, if they are known."""

    text: Text
    variables: Mapping[str, Value | None]
    parameters: Sequence[Argument] | None = None

    def arguments(self, word: Word) -> Iterator[Argument]:
        """A word may become several arguments, or none."""
        written = self.text.text[word[0].start : word[-1].end] if len(word) <= 3 else ""
        if self.parameters is not None and written in ('"$@"', '"${@}"'):
            yield from self.parameters
            return
        braces = any(map(self._opens, word))
        for one in self._split(word):
            yield from _with_braces(one) if braces else [one]

    def _opens(self, bit: Bit) -> bool:
        return bit.kind is Kind.TEXT and not bit.quoted and self.text.text[bit.start] == "{"

    def whole(self, word: Word) -> Argument:
        """Without splitting, as in an assignment or a here-document."""
        return next(self._split([bit._replace(quoted=True) for bit in word]), Argument([], []))

    def _split(self, word: Word) -> Iterator[Argument]:
        found = Argument([], [])
        for bit in word:
            piece = self.text.piece(bit.start, bit.end)
            value = self._value(piece.text, bit) if bit.kind is Kind.VARIABLE else None
            if value is None:
                found = _extended(found, bit, piece)
                continue
            texts = [value.text] if bit.quoted else re.split(r"[ \t\n]+", value.text)
            for number, text in enumerate(texts):
                if number and found.written:
                    yield found
                    found = Argument([], [])
                if text:
                    written = _escaped(text, quoted=bit.quoted) if value.known else text
                    found.written.append(piece._replace(text=written))
                    found.value.append(piece._replace(text=text))
                    found = found._replace(known=found.known and value.known)
        if found.written:
            yield found

    def _value(self, written: str, bit: Bit) -> Value | None:
        found = _VARIABLE.match(written)
        assert found is not None
        name = found[1]
        value = self.variables.get(name)
        if name.isdigit() and len(name) < 3 and 0 < int(name) <= len(self.parameters or ()):
            given = (self.parameters or ())[int(name) - 1]
            value = Value(given.text, given.known)
        elif name in "@*" and self.parameters is not None:
            known = all(one.known for one in self.parameters)
            value = Value(" ".join(one.text for one in self.parameters), known)
        if value is None or (found[2] and not value.text):
            return None
        if not bit.quoted and "IFS" in self.variables:
            return None
        # PCS="pcs -f $FILE" says enough to find the commands.
        return value if value.known or _BEGINS_COMMAND.match(value.text) else None


def _extended(found: Argument, bit: Bit, piece: Piece) -> Argument:
    if bit.kind is Kind.STRAY:
        # A reader must not take it for the beginning of a quotation that ends in another command.
        found.written.append(piece._replace(text=f"\\{piece.text}"))
    elif bit.kind is not Kind.MARK or not piece.text.startswith("\\"):
        found.written.append(piece)
    if bit.kind is Kind.ESCAPE:
        found.value.append(Piece(piece.text[1:], min(piece.start + 1, piece.end), piece.end))
    elif bit.kind is not Kind.MARK:
        found.value.append(piece)
    return found._replace(known=False) if bit.kind in (Kind.VARIABLE, Kind.UNKNOWN) else found


def _escaped(text: str, *, quoted: bool) -> str:
    return re.sub(r'[$`"\\]' if quoted else r"""[$`"'\\#]""", r"\\\g<0>", text)


def _with_braces(one: Argument) -> list[Argument]:
    """node{1..3} and node{a,b}, with one pair of braces."""
    text = one.text
    found = _BRACES.search(text)
    if not found or not re.fullmatch(r"[\w.:/=-]*", text[: found.start()] + text[found.end() :]):
        return [one]
    items = found[3].split(",") if found[3] else range(int(found[1]), int(found[2]) + 1)
    if not 0 < len(items) <= MOST_ITEMS:
        return [one._replace(known=False)]
    texts = (f"{text[: found.start()]}{item}{text[found.end() :]}" for item in items)
    pieces = (Piece(text, one.written[0].start, one.written[-1].end) for text in texts if text)
    return [Argument([piece], [piece]) for piece in pieces]
