"""Reads the crm statements for constraints, and the `monitor` statement."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple, NoReturn

from hadoctor.model.crm.reading.cursor import SCORE, Cursor, canonical
from hadoctor.model.crm.reading.rules import ROLE, no_score, read_rules, set_kind, set_score
from hadoctor.phrase import either, must_be
from hadoctor.syntax.element import Element, Value

# `colocation`, `order` and `rsc_ticket`: a simple form, and one of resource sets.

_NODE_ATTRIBUTE = re.compile(r"node-attribute=(.+)", re.IGNORECASE)
_SYMMETRICAL = re.compile(r"symmetrical=(true|false|yes|no|on|off)", re.IGNORECASE)
_LOSS_POLICY = re.compile(r"loss-policy=(stop|demote|fence|freeze)", re.IGNORECASE)


def read_colocation(cursor: Cursor) -> Element:
    made = cursor.begin_object("rsc_colocation")
    score = cursor.match(SCORE) or no_score(cursor, "a score with ':'", "SCORE: RSC RSC")
    set_score(made, cursor.part(score))
    if found := _last(cursor, _NODE_ATTRIBUTE):
        made.attributes["node-attribute"] = found.with_text(found.text.lower())
    _read_resources(cursor, made, ("rsc", "with-rsc"), "role", "node-attribute=NAME")
    return made


def read_order(cursor: Cursor) -> Element:
    made = cursor.begin_object("rsc_order")
    if found := cursor.match(SCORE):
        set_kind(cursor, made, cursor.part(found))
    if last := _last(cursor, _SYMMETRICAL):
        true = last.text.lower() in TRUE
        made.attributes["symmetrical"] = last.with_text("true" if true else "false")
    _read_resources(cursor, made, ("first", "then"), "action", "symmetrical=true|false")
    return made


def read_ticket(cursor: Cursor) -> Element:
    made = cursor.begin_object("rsc_ticket")
    ticket = cursor.need(SCORE, "a ticket with ':'", "TICKET: RSC")
    made.attributes["ticket"] = cursor.part(ticket)
    if last := _last(cursor, _LOSS_POLICY):
        made.attributes["loss-policy"] = last
    _read_resources(cursor, made, ("rsc",), "role", "loss-policy=stop|demote|fence|freeze")
    return made


def _last(cursor: Cursor, pattern: re.Pattern[str]) -> Value | None:
    """The value of an option that may only be the last word: it is taken off."""
    number = cursor.count - 1
    found = pattern.fullmatch(cursor.texts[number])
    if not found or cursor.at > number:
        return None
    cursor.count = number
    word = cursor.words[number]
    return Value(found[1], *word.place(*found.span(1)), word.place(0, 0)[0])


def _read_resources(
    cursor: Cursor, made: Element, names: Sequence[str], qualifier: str, last: str
) -> None:
    """The simple form has exactly one word for each name. `last` is the option that may stand at
    the end, and its values."""
    form = " ".join(f"RSC[:{qualifier.upper()}]" for _ in names)
    if cursor.count - cursor.at == len(names):
        for name in names:
            _read_simple(cursor, made, name, qualifier)
        return
    empty = cursor.at >= cursor.count
    sets = read_sets(cursor, qualifier, cursor.count, last)
    if not sets:
        if empty:
            cursor.missing("a resource", form)
        cursor.fail("no resource in the resource sets", form, cursor.count - 1)
    made.children.extend(sets)


def _read_simple(cursor: Cursor, made: Element, name: str, qualifier: str) -> None:
    """`RSC[:ROLE]` or `RSC[:ACTION]`. A number is an instance, which the schema refuses."""
    resource, word = split(cursor)
    made.attributes[name] = resource
    if word is None or not word.text:
        return
    lists = cursor.dialect.lists
    known = lists.roles if qualifier == "role" else lists.actions
    wanted = cursor.dialect.role(word.text, qualifier)
    stored = canonical(wanted, known)
    if stored:
        made.attributes[f"{name}-{qualifier}"] = word.with_text(stored)
    elif wanted.isdigit():
        made.attributes[f"{name}-instance"] = word
    else:
        message = f"unknown {qualifier} '{word.text}' in '{cursor.texts[cursor.at - 1]}'"
        cursor.unknown(message, word.text, known, cursor.at - 1)


def split(cursor: Cursor) -> tuple[Value, Value | None]:
    """`VALUE[:VALUE]`."""
    text = cursor.text
    if not text:
        cursor.missing("a resource")
    at = cursor.at
    first, colon, second = text.partition(":")
    if ":" in second:
        cursor.fail(f"'{text}' has more than one ':'")
    cursor.at += 1
    value = cursor.piece(at, 0, len(first))
    return value, cursor.piece(at, len(first) + 1, len(text)) if colon else None


# `location ID TARGET [NAME=VALUE ...] (SCORE: NODE | RULE [RULE ...])`.

_PATTERN = re.compile(r"/(.+)/")
_ATTRIBUTE = re.compile(r"\$?([^=]+)=(.*)")
_FORM = "SCORE: NODE | rule ..."


def read_location(cursor: Cursor) -> Element:
    made = cursor.begin_object("rsc_location")
    _read_target(cursor, made)
    cursor.end_head(made)
    while found := cursor.match(_ATTRIBUTE):
        value = cursor.part(found, 2, named=True)
        role = cursor.dialect.role(value.text, found[1])
        cursor.set(made, found[1], value.with_text(role))
    if score := cursor.match(SCORE):
        set_score(made, cursor.part(score))
        made.attributes["node"] = cursor.identifier("the name of a node")
        if role_found := cursor.match(ROLE):
            value = cursor.part(role_found, named=True)
            made.attributes["role"] = value.with_text(cursor.dialect.role(value.text))
        return made
    rules = read_rules(cursor)
    if not rules:
        no_score(cursor, "a score with ':' or a rule", _FORM)
    made.children.extend(rules)
    return made


def _read_target(cursor: Cursor, made: Element) -> None:
    if pattern := cursor.match(_PATTERN):
        made.attributes["rsc-pattern"] = cursor.part(pattern)
    elif cursor.keyword("{"):
        first = cursor.at
        until = next((i for i in range(first, cursor.count) if cursor.texts[i] == "}"), None)
        if until is None:
            cursor.fail("unclosed '{'", "{ RSC [RSC ...] }", first - 1)
        if until == first:
            cursor.fail("empty set of resources", "{ RSC [RSC ...] }")
        made.children.extend(read_sets(cursor, "role", until))
        cursor.at = until + 1
    else:
        if cursor.text.startswith("/"):
            cursor.fail(f"the pattern '{cursor.text}' does not end with '/'", '"/A PATTERN/"')
        made.attributes["rsc"] = cursor.resource()


# Resource sets of constraints: `a b ( c d:Master ) [ e f ] sequential=false`.

_CLOSING = {"(": ")", "[": "]"}
_FORCED = "_rsc_set_"
"""Makes a set of what would be the simple form; it is no member."""
_OPTIONS = ("sequential", "require-all")
TRUE = ("yes", "true", "on", "1")
FALSE = ("no", "false", "off", "0")


class _Part(NamedTuple):
    """A word, or a bracket that sticks to one: `text[i:j]` of word `number`."""

    text: str
    number: int
    i: int


class _Sets:
    """`qualifier` is what a member may have behind its colon: `role` or `action`."""

    def __init__(self, cursor: Cursor, qualifier: str, last: str) -> None:
        self.cursor = cursor
        self.last = last
        self.qualifier = qualifier
        self.made: list[Element] = []
        self.members: list[Element] = []
        self.ordered = True
        self.all = True
        self.options: dict[str, Value] = {}
        self.bracket: _Part | None = None
        self.begin: _Part | None = None
        self.value: Value | None = None
        """The role or action that the members of the set have."""

    def open(self, part: _Part) -> None:
        self.close_set()
        if self.bracket:
            self.fail(f"'{part.text}' inside '{self.bracket.text}'", part)
        self.bracket = self.begin = part
        self.ordered = False
        self.options.pop("sequential", None)
        if part.text == "[":
            self.all = False
            self.options.pop("require-all", None)

    def close(self, part: _Part) -> None:
        if not self.members:
            self.fail(f"empty set before '{part.text}'", part)
        self.close_set(part)
        if not self.bracket:
            self.fail(f"unmatched '{part.text}'", part)
        closing = _CLOSING[self.bracket.text]
        if part.text != closing:
            self.fail(f"'{self.bracket.text}' is closed by '{part.text}'", part, closing)
        self.ordered = self.all = True
        self.options = {}
        self.bracket = None

    def option(self, part: _Part) -> None:
        name, _, value = part.text.partition("=")
        if "=" in value:
            self.fail(f"'{part.text}' has more than one '='", part)
        if not name:
            self.fail(f"unexpected '{part.text}'", part)
        if name not in _OPTIONS:
            self.no_option(part, name, value)
        if value.lower() not in TRUE + FALSE:
            self.fail(must_be(name, "true or false", value), part)
        true = value.lower() in TRUE
        if name == "sequential":
            self.ordered = true
        else:
            self.all = true
        at = part.i + len(name) + 1
        written = self.cursor.piece(part.number, at, at + len(value))
        start = self.cursor.piece(part.number, part.i, part.i).start
        self.options[name] = Value(written.text, written.start, written.end, start)

    def no_option(self, part: _Part, name: str, value: str) -> NoReturn:
        last = self.last.partition("=")[0]
        if last and name.lower() == last:
            if part.number + 1 < len(self.cursor.words):
                self.fail(f"'{part.text}' must be the last word", part)
            known = self.last.partition("=")[2].split("|")
            self.fail(must_be(name, either(known), value), part)
        names = (*_OPTIONS, last) if last else _OPTIONS
        self.cursor.unknown(
            f"unknown attribute '{name}' of a resource set", name, names, part.number
        )

    def member(self, part: _Part) -> None:
        name, value = self.split(part)
        now = self.value.text if self.value and self.members else ""
        if (value.text if value else "") != now:
            self.close_set()
        if not self.members:
            self.value = value
        ref = Element("resource_ref", self.cursor.source, *self.span(part))
        ref.attributes["id"] = name
        self.members.append(ref)

    def split(self, part: _Part) -> tuple[Value, Value | None]:
        """`RSC[:ROLE]` or `RSC[:ACTION]`."""
        cursor, text, i = self.cursor, part.text, part.i
        name, colon, word = text.partition(":")
        if ":" in word:
            cursor.crash(f"'{text}' has more than one ':'", part.number)
        value = cursor.piece(part.number, i, i + len(name))
        if not colon:
            return value, None
        lists = cursor.dialect.lists
        known = lists.actions if self.qualifier == "action" else lists.roles
        wanted = word if self.qualifier == "action" else cursor.dialect.role(word)
        stored = canonical(wanted, known)
        if not stored:
            if not word:
                self.fail(f"nothing after the ':' in '{text}'", part)
            message = f"unknown {self.qualifier} '{word}' in '{text}'"
            cursor.unknown(message, word, known, part.number)
        second = cursor.piece(part.number, i + len(name) + 1, i + len(text))
        return value, second.with_text(stored)

    def close_set(self, closing: _Part | None = None) -> None:
        if not self.members:
            return
        start = self.span(self.begin)[0] if self.begin else self.members[0].start
        end = self.span(closing)[1] if closing else self.members[-1].end
        made = Element("resource_set", self.cursor.source, start, end)
        if not self.all:
            made.attributes["require-all"] = self.written("require-all", "[")
        if not self.ordered:
            made.attributes["sequential"] = self.written("sequential", "([")
        if self.value:
            made.attributes[self.qualifier] = self.value
        made.end = made.head_end = max(end, *(v.end for v in made.attributes.values()), end)
        made.children.extend(self.members)
        self.made.append(made)
        self.members = []
        self.value = self.begin = None

    def written(self, name: str, brackets: str) -> Value:
        """`false`, and where it is said: by the option, or by the bracket."""
        if option := self.options.get(name):
            return option.with_text("false")
        if self.bracket and self.bracket.text in brackets:
            return Value("false", *self.span(self.bracket))
        return Value("false")

    def span(self, part: _Part) -> tuple[int, int]:
        word = self.cursor.words[part.number]
        return word.place(part.i, part.i + len(part.text))

    def fail(self, message: str, part: _Part, form: str = "") -> NoReturn:
        self.cursor.fail(message, form, part.number)


def read_sets(cursor: Cursor, qualifier: str, until: int, last: str = "") -> list[Element]:
    """The sets that the words up to number `until` make. `last` is an option that the statement
    takes only at its end, with its values: none of it is left here."""
    sets = _Sets(cursor, qualifier, last)
    for part in _parts(cursor, until):
        text = part.text
        if text == _FORCED:
            continue
        if text in _CLOSING:
            sets.open(part)
        elif text in _CLOSING.values():
            sets.close(part)
        elif "=" in text:
            sets.option(part)
        else:
            sets.member(part)
    if sets.bracket:
        closing = _CLOSING[sets.bracket.text]
        sets.fail(f"unclosed '{sets.bracket.text}'", sets.bracket, closing)
    sets.close_set()
    return sets.made


def _parts(cursor: Cursor, until: int) -> list[_Part]:
    """The words, brackets apart. One bracket may stick to a word, in front or else behind."""
    parts: list[_Part] = []
    for number in range(cursor.at, until):
        text = cursor.texts[number]
        if not text:
            cursor.crash("empty word in a resource set", number)
        if len(text) > 1 and text[0] in _CLOSING:
            parts += (_Part(text[0], number, 0), _Part(text[1:], number, 1))
        elif len(text) > 1 and text[-1] in _CLOSING.values():
            last = len(text) - 1
            parts += (_Part(text[:-1], number, 0), _Part(text[-1], number, last))
        else:
            parts.append(_Part(text, number, 0))
    cursor.at = until
    return parts


# `monitor RSC[:ROLE] INTERVAL[:TIMEOUT]`: an operation for a resource of another statement.


def read_monitor(cursor: Cursor) -> Element:
    """An `op` with the attribute `rsc`, which the CIB has not."""
    made = cursor.begin("op", 0)
    made.attributes["name"] = Value("monitor")
    resource, role = split(cursor)
    if role is not None and role.text:
        roles = cursor.dialect.lists.roles
        stored = canonical(role.text, roles)
        if not stored and not role.text.isdigit():
            message = f"unknown role '{role.text}' in '{cursor.texts[cursor.at - 1]}'"
            cursor.unknown(message, role.text, roles, cursor.at - 1)
        made.attributes["role" if stored else "instance"] = role.with_text(stored or role.text)
    made.attributes["rsc"] = resource
    interval, timeout = split(cursor)
    if interval.text:
        made.attributes["interval"] = interval
    if timeout is not None and timeout.text:
        made.attributes["timeout"] = timeout
    return made
