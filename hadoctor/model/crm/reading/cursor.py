"""A statement's words, taken from left to right."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NoReturn

from hadoctor.model.crm.objects import Dialect
from hadoctor.model.crm.session import COMMANDS
from hadoctor.model.refusal import Refusal, Stage
from hadoctor.source import Span, suggest
from hadoctor.syntax.crm import Statement, Word
from hadoctor.syntax.element import NO_CHILDREN, NOWHERE, Element, Value

IDENTIFIER = re.compile(r"[A-Za-z0-9_#$-][^=]*")
RESOURCE = re.compile(r"[A-Za-z_#$][^=]*")
SCORE = re.compile(r"([^:]+):")
_DESCRIPTION = re.compile(r"description=(.+)", re.IGNORECASE)
_ID = re.compile(r"\$id=(.*)", re.IGNORECASE)
_HEAD_ID = re.compile(r"([\w-]+):")
_ID_OR_REF = re.compile(r"(\$id-ref|\$id)=(.*)", re.IGNORECASE)
_ATTRIBUTE_NAME = re.compile(r"(?:\{[^{}]*\})?[A-Za-z_][\w.-]*", re.ASCII)


class StatementError(Exception):
    """Ends the reading of a statement."""

    def __init__(self, refusal: Refusal) -> None:
        self.refusal = refusal


class Cursor:
    """Patterns must match a word as a whole; the empty word matches none, as in the shell."""

    __slots__ = ("at", "count", "dialect", "source", "statement", "texts", "words")

    def __init__(self, statement: Statement, dialect: Dialect) -> None:
        self.statement = statement
        self.source = statement.source
        self.dialect = dialect
        self.words = statement.words
        self.texts = [word.text for word in statement.words]
        self.count = len(self.words)
        self.at = 0

    # What stands here.

    @property
    def more(self) -> bool:
        return self.at < self.count

    @property
    def text(self) -> str:
        """The current word; empty at the end."""
        return self.texts[self.at] if self.at < self.count else ""

    def take(self, what: str, form: str = "") -> int:
        """Take any word, even the empty one: its number."""
        if self.at >= self.count:
            self.missing(what, form)
        self.at += 1
        return self.at - 1

    def match(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        """Take the word if it matches."""
        if self.at < self.count:
            text = self.texts[self.at]
            if text and (found := pattern.fullmatch(text)):
                self.at += 1
                return found
        return None

    def need(self, pattern: re.Pattern[str], what: str, form: str = "") -> re.Match[str]:
        return self.match(pattern) or self.missing(what, form)

    def keyword(self, word: str) -> bool:
        """Take the word if it is this one, in any case."""
        if self.text.lower() == word:
            self.at += 1
            return True
        return False

    def identifier(self, what: str = "an id") -> Value:
        self.need(IDENTIFIER, what)
        return self.whole()

    def resource(self) -> Value:
        self.need(RESOURCE, "the name of a resource")
        return self.whole()

    def head_id(self) -> Value | None:
        """`$id=ID` or `ID:`, as some statements have it in front."""
        found = self.match(_ID)
        return self.part(found, named=True) if found else self.part_if(self.match(_HEAD_ID))

    def id_or_reference(self) -> tuple[str, Value] | None:
        """`$id=ID` or `$id-ref=ID`: the name as it is written, without the dollar."""
        found = self.match(_ID_OR_REF)
        return (found[1][1:], self.part(found, 2, named=True)) if found else None

    def describe(self, element: Element) -> None:
        """`description=TEXT`, if it stands here."""
        if found := self.match(_DESCRIPTION):
            element.attributes["description"] = self.part(found, named=True)

    # Values with their places.

    def whole(self, number: int | None = None) -> Value:
        """A word that was taken, by default the last one, as a value."""
        word = self.words[self.at - 1 if number is None else number]
        if word.offsets is None:
            return Value(word.text, word.start, word.end)
        return Value(word.text, *word.place(0, len(word.text)))

    def part(self, found: re.Match[str], group: int = 1, *, named: bool = False) -> Value:
        """A group of the match of the word that was taken last."""
        word = self.words[self.at - 1]
        place = word.place(*found.span(group))
        return Value(found[group], *place, word.place(0, 0)[0] if named else NOWHERE)

    def part_if(self, found: re.Match[str] | None, group: int = 1) -> Value | None:
        return self.part(found, group) if found and found[group] is not None else None

    def piece(self, number: int, i: int, j: int) -> Value:
        """`text[i:j]` of a word."""
        word = self.words[number]
        return Value(word.text[i:j], *word.place(i, j))

    def begin(self, tag: str, first: int) -> Element:
        """An element that begins with the word `first` and has the words up to here."""
        last = self.words[max(self.at - 1, first)].end
        return Element(tag, self.source, self.words[first].start, last)

    def begin_object(self, tag: str) -> Element:
        """The element of the statement, with the id that stands here."""
        made = self.begin(tag, 0)
        made.attributes["id"] = self.identifier()
        self.end_head(made)
        return made

    def end_head(self, element: Element) -> None:
        """Let the head of the element have the words up to here."""
        element.head_end = self.words[self.at - 1].end

    def end(self, element: Element) -> Element:
        """Let the element have the words up to here."""
        element.end = max(element.head_end, self.words[self.at - 1].end)
        return element

    def set(self, element: Element, name: str, value: Value, number: int | None = None) -> None:
        """Set an attribute whose name the text gives: the shell dies of names that XML has not."""
        if not _ATTRIBUTE_NAME.fullmatch(name):
            at = self.at - 1 if number is None else number
            self.crash(f"'{name}' is not a valid attribute name", at)
        element.attributes[name.removeprefix("{}")] = value

    # What is wrong.

    def missing(self, what: str, form: str = "") -> NoReturn:
        """The current word is not `what`, or there is none."""
        if self.at >= self.count:
            after = f" after '{self.texts[-1]}'" if self.count else ""
            self.fail(f"{what} is missing{after}", form, self.count - 1)
        if not self.texts[self.at]:
            self.fail(f"empty word instead of {what}", form)
        self.fail(f"'{self.texts[self.at]}' is not {what}", form)

    def fail(
        self, message: str, form: str = "", number: int | None = None, near: str = ""
    ) -> NoReturn:
        raise StatementError(Refusal(Stage.SYNTAX, message, self.place(number), form, near=near))

    def unknown(
        self, message: str, text: str, known: tuple[str, ...], number: int | None = None
    ) -> NoReturn:
        """`text` is none of the `known` words."""
        near = suggest(text, known) or ""
        self.fail(message, "" if near else one_of(known), number, near)

    def crash(self, message: str, number: int | None = None, form: str = "") -> NoReturn:
        raise StatementError(Refusal(Stage.CRASH, message, self.place(number), form))

    def place(self, number: int | None = None) -> Span:
        if not self.count:
            return self.statement.span
        word = self.words[min(self.at if number is None else number, self.count - 1)]
        return Span(self.source, word.start, word.end)


def canonical(text: str, known: tuple[str, ...]) -> str | None:
    """The known word that this is, whatever its case."""
    lower = text.lower()
    return next((word for word in known if word.lower() == lower), None)


def one_of(words: tuple[str, ...] | Mapping[str, object]) -> str:
    return " | ".join(words)


# Name-value words: the contents of attribute lists, operations and property sets.

TERMINATORS = frozenset(
    (
        "params",
        "meta",
        "utilization",
        "operations",
        "op",
        "op_params",
        "op_meta",
        "rule",
        "attributes",
    )
)
"""Words that end a list, in any case, unless the place has its own."""
_WITH_ID = re.compile(r"\$([^:=]+)(?::(.+))?=(.*)")
_REFERENCE = re.compile(r"@([^:]+)(?::(.+))?")


def read_pairs(
    cursor: Cursor,
    ends: frozenset[str] = TERMINATORS,
    *,
    bare: bool = True,
    empty: bool = True,
) -> list[Element]:
    """The `nvpair` elements of the words up to one that is none. `bare`: a word without `=` is a
    name without a value; `empty`: a value may be empty."""
    found: list[Element] = []
    texts, count = cursor.texts, cursor.count
    at = cursor.at
    while at < count:
        text = texts[at]
        if not text or text.lower() in ends:
            break
        first = text[0]
        if first == "$" or first == "@":
            pair = _special(cursor, at, text, bare)
        else:
            equals = text.find("=")
            if equals > 0:
                if not empty and equals + 1 == len(text):
                    cursor.fail(f"'{text}' has no value", f"{text}VALUE", at)
                pair = _plain(cursor, at, equals)
            elif bare and equals < 0 and ":" not in text:
                pair = _bare(cursor, at)
            else:
                break
        if pair is None:
            break
        found.append(pair)
        at += 1
    cursor.at = at
    return found


def _plain(cursor: Cursor, at: int, equals: int) -> Element:
    """`name=value`."""
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)
    pair.children = NO_CHILDREN
    name, value = named_value(cursor, at, equals)
    if word.offsets is None:
        name_end = word.start + equals
        pair.attributes["name"] = Value(name, word.start, name_end)
    else:
        pair.attributes["name"] = Value(name, *word.place(0, equals))
    pair.attributes["value"] = value
    return pair


def named_value(cursor: Cursor, at: int, equals: int) -> tuple[str, Value]:
    """The name and the value of the word `name=value`; `equals` is the index of its equals sign."""
    word = cursor.words[at]
    text = word.text
    name, value = text[:equals], text[equals + 1 :]
    if name == "role" or name == "target-role":
        value = cursor.dialect.role(value, name)
    if word.offsets is None:
        start = word.start
        return name, Value(value, start + equals + 1, word.end, start)
    return name, Value(value, *word.place(equals + 1, len(text)), word.place(0, 0)[0])


def _bare(cursor: Cursor, at: int) -> Element:
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)
    pair.attributes["name"] = cursor.whole(at)
    return pair


def _special(cursor: Cursor, at: int, text: str, bare: bool) -> Element | None:
    """`$id:name=value` and `@id:name`."""
    found = (_WITH_ID if text[0] == "$" else _REFERENCE).fullmatch(text)
    if not found:
        return _bare(cursor, at) if bare and "=" not in text and ":" not in text else None
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)

    def part(group: int, *, named: bool = False) -> Value:
        start = word.place(0, 0)[0] if named else -1
        return Value(found[group], *word.place(*found.span(group)), start)

    if text[0] == "@":
        pair.attributes["id-ref"] = part(1)
        if found[2] is not None:
            pair.attributes["name"] = part(2)
        return pair
    pair.attributes["id"] = part(1)
    pair.attributes["name"] = part(1 if found[2] is None else 2)
    pair.attributes["value"] = part(3, named=True)
    return pair


# Typed statements: what a session of the shell takes that a file may not have.

_ALIASES = {"resource": "primitive"}
_UNIT = re.compile(r"[0-9]+[a-z]+")


def typed(statement: Statement, keywords: tuple[str, ...]) -> Statement:
    """The statement as a file would have it: its first word in full, its id without `id=`."""
    words = list(statement.words)
    first = words[0].text.lower()
    if first not in keywords:
        known = {*keywords, *COMMANDS, *_ALIASES}
        meant = {_ALIASES.get(word, word) for word in known if word.startswith(first)}
        if first in _ALIASES:
            meant = {_ALIASES[first]}
        if len(meant) == 1 and meant <= {*keywords} and first:
            words[0] = _shown(words[0], meant.pop())
    if len(words) > 1 and words[1].text.startswith("id="):
        words[1] = _from(words[1], 3)
    return statement._replace(words=tuple(words))


def with_unit(text: str, dialect: Dialect) -> str:
    """A time of an operation: since 4.6.1 crmsh adds seconds to what has no unit."""
    if dialect.crmsh.since("4.6.1") and dialect.session and not _UNIT.fullmatch(text):
        return f"{text}s"
    return text


def _shown(word: Word, text: str) -> Word:
    """Another text that stands where the word does."""
    return Word(
        text, word.start, word.end, (*(word.start,) * (len(text) - 1), word.end - 1, word.end)
    )


def _from(word: Word, index: int) -> Word:
    """The word without what is before the index."""
    if word.offsets is None:
        return Word(word.text[index:], word.start + index, word.end)
    return Word(word.text[index:], word.start, word.end, word.offsets[index:])
