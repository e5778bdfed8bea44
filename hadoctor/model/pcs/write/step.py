"""The steps that build a configuration, and the words that they consist of."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.text import render
from hadoctor.source import Span
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

SETS = ("instance_attributes", "meta_attributes", "utilization")
RESOURCES = ("primitive", "group", "clone", "master", "bundle")


class Call(NamedTuple):
    """The arguments of pcs, without `-f`."""

    words: tuple[str, ...]


class Xml(NamedTuple):
    """The arguments of cibadmin, for something that pcs has no command for."""

    words: tuple[str, ...]
    at: Span
    what: str


class Lost(NamedTuple):
    """Something that neither of them can write."""

    at: Span
    what: str


Step = Call | Xml | Lost
Steps = Iterator[Step]


class NoCommandError(Exception):
    """pcs cannot write an element. The text completes "pcs has no command for"."""


def command(*words: str, force: bool = False) -> Call:
    return Call((*words, "--force") if force else words)


def word(text: str | None, keywords: Collection[str] = (), pattern: str = r"\w[\w.:@-]*") -> str:
    """A name that stands alone, where pcs must not take it for an option, a pair or a keyword."""
    if text is None or not re.fullmatch(pattern, text) or text.lower() in keywords:
        raise NoCommandError(f"the word {text or ''!r}")
    return text


def only(element: Element, attributes: Collection[str], children: Collection[str] = ()) -> None:
    """Raises NoCommandError if the element has anything but these and an id."""
    if other := [name for name in element.attributes if name not in (*attributes, "id")]:
        raise NoCommandError(f"{other[0]} in <{element.tag}>")
    if other := [child.tag for child in element.children if child.tag not in children]:
        raise NoCommandError(f"<{other[0]}> in <{element.tag}>")


def options(element: Element, names: Iterable[str]) -> list[str]:
    """Those of the attributes that the element has, as `name=value`."""
    given = [(name, text) for name in names if (text := element.get(name)) is not None]
    if empty := [name for name, text in given if not text]:
        raise NoCommandError(f"an empty {empty[0]}")
    return [f"{name}={text}" for name, text in given]


def pairs(one: Element) -> list[str]:
    """The pairs in a set. pcs takes an empty value for a request to delete."""
    found: dict[str, str] = {}
    for pair in one.all("nvpair"):
        only(pair, ("name", "value"))
        name, value = word(pair.get("name"), pattern=r"[\w#][^=\s]*"), pair.get("value")
        if not value or name in found:
            raise NoCommandError(f"{'a second' if value else 'an empty'} value of {name}")
        if one.tag == "utilization":
            word(value, pattern=r"-?[0-9]+")
        found[name] = value
    return [f"{name}={value}" for name, value in found.items()]


def after(keyword: str, words: list[str]) -> list[str]:
    return [keyword, *words] if words else []


def copy(element: Element, children: Iterable[Element] = (), **attributes: str | None) -> Element:
    """The element at the same place, with other children. None removes an attribute."""
    made = Element(element.tag, element.source, element.start, element.end, element.head_end)
    made.attributes = dict(element.attributes)
    for name, text in attributes.items():
        if text is None:
            made.attributes.pop(name, None)
        else:
            made.attributes[name] = Value(text)
    made.children = list(children)
    return made


def cibadmin(element: Element, what: str, *arguments: str, at: Element | None = None) -> Xml:
    return Xml((*arguments, "--xml-text", render(element).strip()), (at or element).span, what)


class Rest:
    """Keeps track of the parts of an element that no command has written yet."""

    def __init__(self, element: Element, *written: str) -> None:
        """`written`: the attributes and the tags of children that the caller writes."""
        self._element = element
        self._written = [name for name in written if name != "id"]
        self.attributes = [name for name in element.attributes if name not in ("id", *written)]
        self.children = [child for child in element.children if child.tag not in self._written]
        self._reasons: list[str] = []

    def take(self, tag: str) -> list[str]:
        """The pairs of the one plain set with this tag. Other sets all stay, as their order counts."""
        sets = list(self._element.all(tag))
        try:
            if len(sets) > 1:
                raise NoCommandError(f"several <{tag}>")
            for one in sets:
                only(one, (), ("nvpair",))
            found = [pair for one in sets for pair in pairs(one)]
        except NoCommandError as error:
            self._reasons.append(str(error))
            return []
        self.children = [child for child in self.children if child.tag != tag]
        return found

    def keep(self, child: Element, what: str) -> None:
        self.children.append(child)
        self._reasons.append(what)

    @property
    def what(self) -> str:
        names = (*self.attributes, *(f"<{child.tag}>" for child in self.children))
        return self._reasons[0] if self._reasons else f"{names[0]} in <{self._element.tag}>"

    def steps(self, section: str) -> Steps:
        """Adds the rest to the element that the commands have created."""
        if self.attributes or self.children:
            rest = copy(self._element, self.children, **dict.fromkeys(self._written))
            yield cibadmin(rest, self.what, "--modify", "--scope", section)


# Writes rule expressions.

_COMPARISONS = ("lt", "gt", "lte", "gte", "eq", "ne")
_TYPES = {"string": r".*", "integer": r"-?\d+", "number": r"-?[\d.]+", "version": r"\d+(\.\d+)*"}
_KEYWORDS = (
    *("and", "or", "defined", "not_defined", "date", "date-spec", "in_range", "to", "duration"),
    *("resource", "op", *_COMPARISONS, *_TYPES),
)
_TOKEN = r"-\d+|[^\s()='\"-][^\s()='\"]*"
_DURATION = ("years", "months", "weeks", "hours")
_DATE_SPEC = (*_DURATION, "monthdays", "weekdays", "yeardays", "weekyears")
"""The fields that all releases of pcs know."""


def expression(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    """The arguments for a rule that may have the `allowed` kinds of expressions."""
    words = _rule(rule, (*allowed, "rule"), pcs)
    return [" ".join(words)] if pcs.since("0.12") else words


def _rule(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    only(rule, ("boolean-op", "score", "score-attribute", "role"), allowed)
    if not rule.children:
        raise NoCommandError("an empty rule")
    operator, words = word(rule.get("boolean-op") or "and", pattern="and|or"), []
    for child in rule.children:
        if child.tag != "rule":
            words += [operator, *_simple(child, pcs)]
        elif child.get("role") or child.get("score-attribute"):
            raise NoCommandError("the options of a nested rule")
        else:
            words += [operator, "(", *_rule(child, allowed, pcs), ")"]
    return words[1:]


def _simple(one: Element, pcs: Target) -> list[str]:
    if one.tag == "date_expression":
        return _date(one)
    if one.tag == "rsc_expression":
        only(one, names := ("class", "provider", "type"))
        parts = (
            word(text, pattern=r"[\w.@/-]+") if (text := one.get(name)) else "" for name in names
        )
        return ["resource", _token(":".join(parts))]
    if one.tag == "op_expression":
        only(one, ("name", "interval"))
        word(one.get("interval") or "0", pattern=r"\d+[a-z]*")
        return ["op", _token(one.get("name")), *options(one, ("interval",))]
    attribute, operation = _token(one.get("attribute")), one.get("operation")
    if operation in ("defined", "not_defined"):
        only(one, ("attribute", "operation"))
        return [operation, attribute]
    literal = ("value-source",) if one.get("value-source") == "literal" else ()
    only(one, ("attribute", "operation", "type", "value", *literal))
    words = [attribute, word(operation, pattern="|".join(_COMPARISONS)), _token(one.get("value"))]
    if kind := one.get("type"):
        # Before 0.10.7, pcs stores the type integer as number.
        if kind not in _TYPES or (kind in ("integer", "number") and not pcs.since("0.10.7")):
            raise NoCommandError(f"the type {kind}")
        words[2:] = [kind, word(words[2], pattern=_TYPES[kind])]
    return words


def _date(one: Element) -> list[str]:
    operation = one.get("operation")
    if operation in ("gt", "lt"):
        limit = "start" if operation == "gt" else "end"
        only(one, ("operation", limit))
        return ["date", operation, _token(one.get(limit))]
    if operation == "date_spec":
        only(one, ("operation",), ("date_spec",))
        return ["date-spec", *_fields(one, _DATE_SPEC)]
    only(one, ("operation", "start", "end"), () if one.get("end") else ("duration",))
    if not one.get("start") or not (one.get("end") or one.children):
        raise NoCommandError("an open range of dates")
    end = ["duration", *_fields(one, _DURATION)] if one.children else [_token(one.get("end"))]
    return ["date", "in_range", _token(one.get("start")), "to", *end]


def _fields(one: Element, names: tuple[str, ...]) -> list[str]:
    for child in one.children:
        only(child, names)
    found = [field for child in one.children for field in options(child, names)]
    return [word(field, pattern=r"\w+=\d+(-\d+)?") for field in found or [""]]


def _token(text: str | None) -> str:
    return word(text, _KEYWORDS, _TOKEN)
