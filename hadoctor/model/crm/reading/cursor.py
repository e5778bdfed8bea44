"""Steps through the words of a statement of the crm shell ("the shell"), reads name-value pairs, and
normalises statements that were typed in a session."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NoReturn

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.session import COMMANDS
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.crm import CrmWord, Statement
from hadoctor.syntax.element import NO_CHILDREN, NOWHERE, Element, Value

IDENTIFIER = re.compile(r"[A-Za-z0-9_#$-][^=]*")
RESOURCE = re.compile(r"[A-Za-z_#$][^=]*")
SCORE = re.compile(r"([^:]+):")
"""A word that ends in a colon. The text before the colon is not checked here."""
_DESCRIPTION = re.compile(r"description=(.+)", re.IGNORECASE)
_ID = re.compile(r"\$id=(.*)", re.IGNORECASE)
_HEAD_ID = re.compile(r"([\w-]+):")
_ID_OR_REF = re.compile(r"(\$id-ref|\$id)=(.*)", re.IGNORECASE)
_ATTRIBUTE_NAME = re.compile(r"(?:\{[^{}]*\})?[A-Za-z_][\w.-]*", re.ASCII)
"""An attribute name that the shell can store. It may start with an XML namespace in braces."""


class StatementError(Exception):
    """The shell rejects the statement that is being read."""

    def __init__(self, refusal: ConfigRefusal) -> None:
        self.refusal = refusal


class Cursor:
    """Takes the words of a statement from left to right.

    `at` is the index of the current word, and a parameter called `number` is the index of a word. In error
    messages, `what` describes the expected word and `form` shows the valid syntax. A pattern must match a
    whole word. As in the shell, the empty word matches no pattern."""

    __slots__ = ("at", "count", "dialect", "source", "statement", "texts", "words")

    def __init__(self, statement: Statement, dialect: Dialect) -> None:
        self.statement = statement
        self.source = statement.source
        self.dialect = dialect
        self.words = statement.words
        self.texts = [word.text for word in statement.words]
        self.count = len(self.words)
        self.at = 0

    # Reading words.

    @property
    def has_more(self) -> bool:
        """Returns whether any words are left."""
        return self.at < self.count

    @property
    def text(self) -> str:
        """Returns the current word, or an empty string at the end."""
        return self.texts[self.at] if self.at < self.count else ""

    def take(self, what: str, form: str = "") -> int:
        """Takes any word, even an empty one, and returns its index."""
        if self.at >= self.count:
            self.raise_missing(what, form)
        self.at += 1
        return self.at - 1

    def match(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        """Takes the current word if it matches the pattern, and returns the match."""
        if self.at < self.count:
            text = self.texts[self.at]
            if text and (match := pattern.fullmatch(text)):
                self.at += 1
                return match
        return None

    def take_matching(self, pattern: re.Pattern[str], what: str, form: str = "") -> re.Match[str]:
        """Takes the current word and returns the match. Raises StatementError if the word does not
        match."""
        return self.match(pattern) or self.raise_missing(what, form)

    def keyword(self, word: str) -> bool:
        """Takes the current word if it is `word`, ignoring case. Returns whether it did."""
        if self.text.lower() == word:
            self.at += 1
            return True
        return False

    def identifier(self, what: str = "an id") -> Value:
        self.take_matching(IDENTIFIER, what)
        return self.word_as_value()

    def resource(self) -> Value:
        self.take_matching(RESOURCE, "the name of a resource")
        return self.word_as_value()

    def head_id(self) -> Value | None:
        """Takes `$id=ID` or `ID:`, with which some statements begin, and returns the id."""
        match = self.match(_ID)
        return (
            self.group_as_value(match, has_name=True)
            if match
            else self.optional_group_as_value(self.match(_HEAD_ID))
        )

    def id_or_reference(self) -> tuple[str, Value] | None:
        """Takes `$id=ID` or `$id-ref=ID`. Returns the name as written but without the dollar sign, and the
        id."""
        match = self.match(_ID_OR_REF)
        return (match[1][1:], self.group_as_value(match, 2, has_name=True)) if match else None

    def read_description(self, element: Element) -> None:
        """Takes `description=TEXT` if that is the current word, and sets it on the element."""
        if match := self.match(_DESCRIPTION):
            element.attributes["description"] = self.group_as_value(match, has_name=True)

    # Values and elements, with their positions in the text.

    def word_as_value(self, number: int | None = None) -> Value:
        """Returns a whole word as a value. The default is the word that was taken last."""
        word = self.words[self.at - 1 if number is None else number]
        # `offsets` is None if the word appears in the source exactly as its text, without quotes or
        # escapes.
        if word.offsets is None:
            return Value(word.text, word.start, word.end)
        return Value(word.text, *word.place(0, len(word.text)))

    def group_as_value(
        self, match: re.Match[str], group: int = 1, *, has_name: bool = False
    ) -> Value:
        """Returns a group of the match for the word that was taken last. `has_name` says that the word is
        `name=value`, so the value also records where its name starts."""
        word = self.words[self.at - 1]
        # `word.place` maps a slice of the word's text to its start and end in the source.
        place = word.place(*match.span(group))
        return Value(match[group], *place, word.place(0, 0)[0] if has_name else NOWHERE)

    def optional_group_as_value(self, match: re.Match[str] | None, group: int = 1) -> Value | None:
        """Returns a group of the match as `group_as_value` does, or None if the group did not match."""
        return self.group_as_value(match, group) if match and match[group] is not None else None

    def slice_as_value(self, number: int, i: int, j: int) -> Value:
        """Returns the slice `[i:j]` of a word as a value."""
        word = self.words[number]
        return Value(word.text[i:j], *word.place(i, j))

    def begin(self, tag: str, first: int) -> Element:
        """Returns a new element that extends from the word with the index `first` to the word that was
        taken last."""
        last = self.words[max(self.at - 1, first)].end
        return Element(tag, self.source, self.words[first].start, last)

    def begin_object(self, tag: str) -> Element:
        """Takes an id and returns a new element with that id for the whole statement."""
        element = self.begin(tag, 0)
        element.attributes["id"] = self.identifier()
        self.end_head(element)
        return element

    def end_head(self, element: Element) -> None:
        """Extends the head of the element, which is the part that findings show, to the word that was taken
        last."""
        element.head_end = self.words[self.at - 1].end

    def end(self, element: Element) -> Element:
        """Extends the element to the word that was taken last, and returns it."""
        element.end = max(element.head_end, self.words[self.at - 1].end)
        return element

    def set(self, element: Element, name: str, value: Value, number: int | None = None) -> None:
        """Sets an attribute whose name comes from the text. The shell crashes on a name that is not valid
        in XML."""
        if not _ATTRIBUTE_NAME.fullmatch(name):
            at = self.at - 1 if number is None else number
            self.crash(f"'{name}' is not a valid attribute name", at)
        element.attributes[name.removeprefix("{}")] = value

    # Errors. The methods that return NoReturn raise StatementError.

    def raise_missing(self, what: str, form: str = "") -> NoReturn:
        """Reports that the current word is missing or is not the expected `what`."""
        if self.at >= self.count:
            after = f" after '{self.texts[-1]}'" if self.count else ""
            self.fail(f"{what} is missing{after}", form, self.count - 1)
        if not self.texts[self.at]:
            self.fail(f"empty word instead of {what}", form)
        self.fail(f"'{self.texts[self.at]}' is not {what}", form)

    def fail(
        self, message: str, form: str = "", number: int | None = None, suggestion: str = ""
    ) -> NoReturn:
        """Reports a syntax error at a word. `suggestion` is a suggested spelling."""
        raise StatementError(
            ConfigRefusal(
                RefusalStage.SYNTAX, message, self.place(number), form, suggestion=suggestion
            )
        )

    def fail_unknown(
        self, message: str, text: str, known: tuple[str, ...], number: int | None = None
    ) -> NoReturn:
        """Reports that `text` is not one of the `known` words, and suggests a similar one."""
        near = suggest(text, known) or ""
        self.fail(message, "" if near else one_of(known), number, near)

    def crash(self, message: str, number: int | None = None, form: str = "") -> NoReturn:
        """Reports that the shell crashes on a word."""
        raise StatementError(ConfigRefusal(RefusalStage.CRASH, message, self.place(number), form))

    def place(self, number: int | None = None) -> Span:
        """Returns the position of a word, by default the current one."""
        if not self.count:
            return self.statement.span
        word = self.words[min(self.at if number is None else number, self.count - 1)]
        return Span(self.source, word.start, word.end)


def canonical_spelling(text: str, known: tuple[str, ...]) -> str | None:
    """Returns the known word that equals `text` when case is ignored, or None."""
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
"""The words that end a list by default. Case is ignored."""
_PAIR_WITH_ID = re.compile(r"\$([^:=]+)(?::(.+))?=(.*)")
"""`$ID=VALUE` or `$ID:NAME=VALUE`."""
_REFERENCE = re.compile(r"@([^:]+)(?::(.+))?")
"""`@ID` or `@ID:NAME`."""


def read_pairs(
    cursor: Cursor,
    ends: frozenset[str] = TERMINATORS,
    *,
    allow_bare_names: bool = True,
    allow_empty_values: bool = True,
) -> list[Element]:
    """Reads `<nvpair>` elements until a word is in `ends` or is not a pair.

    If `allow_bare_names` is true, a word without `=` is a name without a value. If `allow_empty_values`
    is true, a value may be empty."""
    pairs: list[Element] = []
    texts, count = cursor.texts, cursor.count
    at = cursor.at
    while at < count:
        text = texts[at]
        if not text or text.lower() in ends:
            break
        first = text[0]
        if first == "$" or first == "@":
            pair = _pair_with_id(cursor, at, text, allow_bare_names)
        else:
            equals = text.find("=")
            if equals > 0:
                if not allow_empty_values and equals + 1 == len(text):
                    cursor.fail(f"'{text}' has no value", f"{text}VALUE", at)
                pair = _ordinary_pair(cursor, at, equals)
            elif allow_bare_names and equals < 0 and ":" not in text:
                pair = _pair_without_value(cursor, at)
            else:
                break
        if pair is None:
            break
        pairs.append(pair)
        at += 1
    cursor.at = at
    return pairs


def _ordinary_pair(cursor: Cursor, at: int, equals: int) -> Element:
    """Returns the `<nvpair>` for the word `name=value`."""
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)
    pair.children = NO_CHILDREN
    name, value = split_name_value(cursor, at, equals)
    if word.offsets is None:
        name_end = word.start + equals
        pair.attributes["name"] = Value(name, word.start, name_end)
    else:
        pair.attributes["name"] = Value(name, *word.place(0, equals))
    pair.attributes["value"] = value
    return pair


def split_name_value(cursor: Cursor, at: int, equals: int) -> tuple[str, Value]:
    """Returns the name and the value of the word `name=value`. `equals` is the offset of its equals
    sign."""
    word = cursor.words[at]
    text = word.text
    name, value = text[:equals], text[equals + 1 :]
    if name == "role" or name == "target-role":
        value = cursor.dialect.role(value, name)
    if word.offsets is None:
        start = word.start
        return name, Value(value, start + equals + 1, word.end, start)
    return name, Value(value, *word.place(equals + 1, len(text)), word.place(0, 0)[0])


def _pair_without_value(cursor: Cursor, at: int) -> Element:
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)
    pair.attributes["name"] = cursor.word_as_value(at)
    return pair


def _pair_with_id(cursor: Cursor, at: int, text: str, bare: bool) -> Element | None:
    """Returns the `<nvpair>` for a word that starts with `$` or `@`, such as `$id:name=value` or
    `@id:name`. Returns None if the word is not a pair."""
    match = (_PAIR_WITH_ID if text[0] == "$" else _REFERENCE).fullmatch(text)
    if not match:
        return (
            _pair_without_value(cursor, at)
            if bare and "=" not in text and ":" not in text
            else None
        )
    word = cursor.words[at]
    pair = Element("nvpair", cursor.source, word.start, word.end)

    def part(group: int, *, has_name: bool = False) -> Value:
        # The offset of the name in the source, if the value has a name before it.
        start = word.place(0, 0)[0] if has_name else NOWHERE
        return Value(match[group], *word.place(*match.span(group)), start)

    if text[0] == "@":
        pair.attributes["id-ref"] = part(1)
        if match[2] is not None:
            pair.attributes["name"] = part(2)
        return pair
    pair.attributes["id"] = part(1)
    pair.attributes["name"] = part(1 if match[2] is None else 2)
    pair.attributes["value"] = part(3, has_name=True)
    return pair


# Statements typed in a session, where the shell accepts forms that a file may not contain.

_ALIASES = {"resource": "primitive"}
_TIME_WITH_UNIT = re.compile(r"[0-9]+[a-z]+")


def normalise_typed(statement: Statement, keywords: tuple[str, ...]) -> Statement:
    """Returns a typed statement as it would be written in a file: with its keyword in full, and its id
    without `id=`."""
    words = list(statement.words)
    first = words[0].text.lower()
    if first not in keywords:
        # The shell accepts an abbreviation if it matches only one keyword and no other command.
        known = {*keywords, *COMMANDS, *_ALIASES}
        candidates = {_ALIASES.get(word, word) for word in known if word.startswith(first)}
        if first in _ALIASES:
            candidates = {_ALIASES[first]}
        if len(candidates) == 1 and candidates <= {*keywords} and first:
            words[0] = _replace_text(words[0], candidates.pop())
    if len(words) > 1 and words[1].text.startswith("id="):
        # Drop the three characters of `id=`.
        words[1] = _drop_prefix(words[1], 3)
    return statement._replace(words=tuple(words))


def with_unit(text: str, dialect: Dialect) -> str:
    """Returns the interval or timeout of an operation as the shell stores it. Since 4.6.1, crmsh appends
    `s` to a typed value without a unit."""
    if dialect.crmsh.since("4.6.1") and dialect.session and not _TIME_WITH_UNIT.fullmatch(text):
        return f"{text}s"
    return text


def _replace_text(word: CrmWord, text: str) -> CrmWord:
    """Returns a word with a different text at the same position."""
    # The new text may be longer than the written word. So its last character is located at the end of the
    # word, and all others at the start.
    return CrmWord(
        text, word.start, word.end, (*(word.start,) * (len(text) - 1), word.end - 1, word.end)
    )


def _drop_prefix(word: CrmWord, index: int) -> CrmWord:
    """Returns the word without its first `index` characters."""
    if word.offsets is None:
        return CrmWord(word.text[index:], word.start + index, word.end)
    return CrmWord(word.text[index:], word.start, word.end, word.offsets[index:])
