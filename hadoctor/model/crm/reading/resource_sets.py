"""Transforms the resource sets of constraints, such as `a b ( c d:Master ) [ e f ] sequential=false`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, NoReturn

from hadoctor.model.crm.reading.transformer import Transformer, canonical_spelling
from hadoctor.phrase import either, must_be
from hadoctor.source import Source
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

TRUE_VALUES = ("yes", "true", "on", "1")
_FALSE_VALUES = ("no", "false", "off", "0")
_SET_OPTIONS = ("sequential", "require-all")
_FINAL_OPTIONS = {
    "colocation": ("node-attribute", ("NAME",)),
    "collocation": ("node-attribute", ("NAME",)),
    "order": ("symmetrical", ("true", "false")),
    "rsc_ticket": ("loss-policy", ("stop", "demote", "fence", "freeze")),
}
"""The option that may end each kind of constraint, with the values that error messages name."""


class _Member(NamedTuple):
    reference: Element
    qualifier: Value | None


class _Option(NamedTuple):
    name: str
    value: Value


class _Bracketed(NamedTuple):
    opening: Value
    items: Sequence[_Member | _Option]
    closing: Value


class ResourceSets(Transformer):
    @property
    def qualifier(self) -> str:
        """Returns the name of what follows the colon after a resource."""
        return "action" if self.keyword == "order" else "role"

    def stored_qualifier(self, written: Value, token: Token) -> Value:
        """Returns a role or action as the shell stores it."""
        schema = self.dialect.schema_values
        known = schema.actions if self.qualifier == "action" else schema.roles
        stored = canonical_spelling(self.dialect.role(written.text, self.qualifier), known)
        if stored is None:
            message = f"unknown {self.qualifier} '{written.text}' in '{token.text}'"
            self.fail_unknown(message, written.text, known, token, f":{written.text}")
        return written.with_text(stored)

    def resource_sets(self, *items: _Member | _Option | _Bracketed | Token) -> list[Element]:
        builder = _SetBuilder(self.source, self.qualifier)
        for item in items:
            if isinstance(item, _Bracketed):
                builder.add_bracketed(item)
            elif not isinstance(item, Token):
                builder.add(item)
        builder.finish_set()
        # The shell accepts a location constraint for no resource.
        if not builder.sets and self.keyword != "location":
            *_, last = (item for item in items if isinstance(item, _Option | Token))
            at = self.word_at(last.value) if isinstance(last, _Option) else last
            self.fail("no resource in the resource sets", at, simple_form_syntax(self.keyword))
        return builder.sets

    def bracketed_set(self, *parts: _Member | _Option | Token) -> _Bracketed:
        opening, *_markers, closing = (part for part in parts if isinstance(part, Token))
        items = [part for part in parts if not isinstance(part, Token)]
        return _Bracketed(opening.value(), items, closing.value())

    def set_member(self, token: Token) -> _Member:
        id, written = token.split_at_colon()
        reference = self.new_element("resource_ref", token.value())
        reference.attributes["id"] = id
        if written is None:
            return _Member(reference, None)
        if ":" in written.text:
            self.crash(f"'{token.text}' has more than one ':'", token)
        if not written.text:
            self.fail(f"nothing after the ':' in '{token.text}'", token)
        return _Member(reference, self.stored_qualifier(written, token))

    def set_option(self, token: Token) -> _Option:
        name, value = token.match["name"], token.assigned_value()
        if "=" in value.text:
            self.fail(f"'{token.text}' has more than one '='", token)
        if not name:
            self.fail_unexpected(token.text, token)
        if name not in _SET_OPTIONS:
            self._reject_option(token, name, value.text)
        if value.text.lower() not in TRUE_VALUES + _FALSE_VALUES:
            self.fail(must_be(name, "true or false", value.text), token)
        return _Option(name, value)

    def _reject_option(self, token: Token, name: str, value: str) -> NoReturn:
        known: tuple[str, ...] = _SET_OPTIONS
        if self.keyword in _FINAL_OPTIONS:
            final_name, final_values = _FINAL_OPTIONS[self.keyword]
            if name.lower() == final_name:
                if token.word is not self.statement.words[-1]:
                    self.fail(f"'{token.text}' must be the last word", token)
                self.fail(must_be(name, either(final_values), value), token)
            known += (final_name,)
        message = f"unknown attribute '{name}' of a resource set"
        self.fail_unknown(message, name, known, token, f"{name}=")


def simple_form_syntax(keyword: str) -> str:
    """Returns the syntax of the resources in the simple form of a constraint."""
    if keyword == "rsc_ticket":
        return "RSC[:ROLE]"
    return "RSC[:ACTION] RSC[:ACTION]" if keyword == "order" else "RSC[:ROLE] RSC[:ROLE]"


class _SetBuilder:
    """Divides members into `<resource_set>` elements as the shell does. A bracket ends a set, and so does a
    change of role or action. An option holds until the next closing bracket."""

    def __init__(self, source: Source, qualifier: str) -> None:
        self.sets: list[Element] = []
        self._source = source
        self._qualifier = qualifier
        self._members: list[_Member] = []
        self._opening: Value | None = None
        """The bracket at which the current set starts, if any."""
        self._turned_off: dict[str, Value] = {}
        """The options that are false, each at the word or bracket that says so."""

    def add(self, item: _Member | _Option) -> None:
        if isinstance(item, _Member):
            if self._members and _qualifier_text(item) != _qualifier_text(self._members[0]):
                self.finish_set()
            self._members.append(item)
        elif item.value.text.lower() in TRUE_VALUES:
            self._turned_off.pop(item.name, None)
        else:
            self._turned_off[item.name] = item.value

    def add_bracketed(self, bracketed: _Bracketed) -> None:
        self.finish_set()
        self._opening = self._turned_off["sequential"] = bracketed.opening
        if bracketed.opening.text == "[":
            self._turned_off["require-all"] = bracketed.opening
        for item in bracketed.items:
            self.add(item)
        self.finish_set(bracketed.closing)
        self._turned_off = {}

    def finish_set(self, closing: Value | None = None) -> None:
        """Turns the members so far into a set, if there are any."""
        if not self._members:
            return
        references = [member.reference for member in self._members]
        attributes: dict[str, Value] = {
            name: self._turned_off[name].with_text("false")
            for name in ("require-all", "sequential")
            if name in self._turned_off
        }
        if qualifier := self._members[0].qualifier:
            attributes[self._qualifier] = qualifier
        start = (self._opening or references[0]).start
        end = max([(closing or references[-1]).end, *(value.end for value in attributes.values())])
        resource_set = Element("resource_set", self._source, start, end)
        resource_set.attributes.update(attributes)
        resource_set.children.extend(references)
        self.sets.append(resource_set)
        self._members = []
        self._opening = None


def _qualifier_text(member: _Member) -> str:
    return member.qualifier.text if member.qualifier else ""
