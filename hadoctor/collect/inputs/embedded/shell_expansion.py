"""Turns the words of a shell into the arguments of a program, as far as their values are known."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.source import Source
from hadoctor.syntax.derived import DerivedSource, Piece
from hadoctor.syntax.shell import Word, WordPart, WordPartKind

_MAX_BRACE_EXPANSION = 200_000
"""The maximum number of characters that one brace expansion may give."""
_VARIABLE = re.compile(r"\$\{?(\w+|[@*])(:?)", re.ASCII)
_BRACES = re.compile(r"\{(?:(0|[1-9]\d{0,3})\.\.([1-9]\d{0,3})|([\w.-]*(?:,[\w.-]*)+))\}")
_BEGINS_COMMAND = re.compile(r"(?:\S*/)?(?:sudo|ssh|pcs|crm|docker|podman) ")


class VariableValue(NamedTuple):
    """The value of a variable. If `is_fully_expanded` is false, the text still has parts whose value is
    unknown, such as `$OTHER`."""

    text: str
    is_fully_expanded: bool = True


class Argument(NamedTuple):
    """An argument of a command. `written` has its quotes, and `value` is what the program gets."""

    written: list[Piece]
    value: list[Piece]
    is_fully_expanded: bool = True
    """Whether everything in it could be expanded."""

    @property
    def text(self) -> str:
        return "".join(piece.text for piece in self.value)


class ShellText(NamedTuple):
    """Shell text: the source itself, or what it passes to another shell."""

    source: Source
    inner: DerivedSource | None = None
    """The text for the other shell; None for the source itself."""

    @property
    def text(self) -> str:
        return (self.inner or self.source).text

    def piece(self, start: int, end: int) -> Piece:
        """Returns a part of this text, with its place in the source."""
        place = self.inner.in_base(start, end)[1:] if self.inner else (start, end)
        return Piece(self.text[start:end], *place)


class ShellScope(NamedTuple):
    """The context in which words are expanded. `parameters` are those of the current function, if known."""

    text: ShellText
    variables: Mapping[str, VariableValue | None]
    parameters: Sequence[Argument] | None = None

    def arguments(self, word: Word) -> Iterator[Argument]:
        """Yields the arguments that a word expands to, which may be any number."""
        # `"$@"` has three parts: the variable and two quotes.
        written = self.text.text[word[0].start : word[-1].end] if len(word) <= 3 else ""
        if self.parameters is not None and written in ('"$@"', '"${@}"'):
            yield from self.parameters
            return
        braces = any(map(self._opens_brace, word))
        for argument in self._split(word):
            yield from _expand_braces(argument) if braces else [argument]

    def _opens_brace(self, word_part: WordPart) -> bool:
        return (
            word_part.kind is WordPartKind.TEXT
            and not word_part.quoted
            and self.text.text[word_part.start] == "{"
        )

    def expand_unsplit(self, word: Word) -> Argument:
        """Expands a word without splitting it, as in an assignment or a here-document."""
        return next(
            self._split([word_part._replace(quoted=True) for word_part in word]), Argument([], [])
        )

    def _split(self, word: Word) -> Iterator[Argument]:
        argument = Argument([], [])
        for word_part in word:
            piece = self.text.piece(word_part.start, word_part.end)
            value = (
                self._value(piece.text, word_part)
                if word_part.kind is WordPartKind.VARIABLE
                else None
            )
            if value is None:
                argument = _append_part(argument, word_part, piece)
                continue
            texts = [value.text] if word_part.quoted else re.split(r"[ \t\n]+", value.text)
            for number, text in enumerate(texts):
                if number and argument.written:
                    yield argument
                    argument = Argument([], [])
                if text:
                    written = (
                        _escaped(text, quoted=word_part.quoted) if value.is_fully_expanded else text
                    )
                    argument.written.append(piece._replace(text=written))
                    argument.value.append(piece._replace(text=text))
                    argument = argument._replace(
                        is_fully_expanded=argument.is_fully_expanded and value.is_fully_expanded
                    )
        if argument.written:
            yield argument

    def _value(self, written: str, word_part: WordPart) -> VariableValue | None:
        """Returns the value of the variable expression `written`; None to leave it unexpanded."""
        match = _VARIABLE.match(written)
        assert match is not None
        name = match[1]
        value = self.variables.get(name)
        if name.isdigit() and len(name) < 3 and 0 < int(name) <= len(self.parameters or ()):
            argument = (self.parameters or ())[int(name) - 1]
            value = VariableValue(argument.text, argument.is_fully_expanded)
        elif name in "@*" and self.parameters is not None:
            known = all(parameter.is_fully_expanded for parameter in self.parameters)
            value = VariableValue(" ".join(parameter.text for parameter in self.parameters), known)
        # With a colon, as in `${name:-default}`, an empty value is replaced by the default.
        if value is None or (match[2] and not value.text):
            return None
        # If the script sets IFS, it is unknown where an unquoted value is split.
        if not word_part.quoted and "IFS" in self.variables:
            return None
        # A partly unknown value is used only if it begins a command: PCS="pcs -f $FILE" says enough to find
        # the calls of pcs.
        return value if value.is_fully_expanded or _BEGINS_COMMAND.match(value.text) else None


def _append_part(argument: Argument, word_part: WordPart, piece: Piece) -> Argument:
    """Adds a part of a word that is not expanded to an argument, and returns the argument."""
    if word_part.kind is WordPartKind.UNCLOSED_QUOTE:
        # Escaped, so that a later parser does not treat it as a quote that ends in another command.
        argument.written.append(piece._replace(text=f"\\{piece.text}"))
    elif word_part.kind is not WordPartKind.QUOTING or not piece.text.startswith("\\"):
        argument.written.append(piece)
    if word_part.kind is WordPartKind.ESCAPE:
        argument.value.append(Piece(piece.text[1:], min(piece.start + 1, piece.end), piece.end))
    elif word_part.kind is not WordPartKind.QUOTING:
        argument.value.append(piece)
    return (
        argument._replace(is_fully_expanded=False)
        if word_part.kind in (WordPartKind.VARIABLE, WordPartKind.UNKNOWN)
        else argument
    )


def _escaped(text: str, *, quoted: bool) -> str:
    return re.sub(r'[$`"\\]' if quoted else r"""[$`"'\\#]""", r"\\\g<0>", text)


def _expand_braces(argument: Argument) -> list[Argument]:
    """Expands one pair of braces, as in node{1..3} and node{a,b}."""
    text = argument.text
    braces = _BRACES.search(text)
    if not braces or not re.fullmatch(r"[\w.:/=-]*", text[: braces.start()] + text[braces.end() :]):
        return [argument]
    items = braces[3].split(",") if braces[3] else range(int(braces[1]), int(braces[2]) + 1)
    if not 0 < len(items) * len(text) <= _MAX_BRACE_EXPANSION:
        return [argument._replace(is_fully_expanded=False)]
    texts = (f"{text[: braces.start()]}{item}{text[braces.end() :]}" for item in items)
    pieces = (
        Piece(text, argument.written[0].start, argument.written[-1].end) for text in texts if text
    )
    return [Argument([piece], [piece]) for piece in pieces]
