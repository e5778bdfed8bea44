"""The steps that build a configuration, and the functions that write their arguments.

These functions raise NoCommandError for anything that pcs cannot express or would misread."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.source import Span
from hadoctor.syntax.element import Element, Value
from hadoctor.syntax.xml import render
from hadoctor.target import Target

NVSET_TAGS = ("instance_attributes", "meta_attributes", "utilization")
RESOURCES = ("primitive", "group", "clone", "master", "bundle")


class PcsCall(NamedTuple):
    """A pcs command. `words` holds its arguments, without `-f`."""

    words: tuple[str, ...]


class CibadminCall(NamedTuple):
    """A cibadmin command. `words` holds its arguments, and `what` describes the part of the configuration
    that pcs has no command for."""

    words: tuple[str, ...]
    at: Span
    what: str


class Unwritable(NamedTuple):
    """A part of the configuration that neither pcs nor cibadmin can write. `what` describes it."""

    at: Span
    what: str


Step = PcsCall | CibadminCall | Unwritable
Steps = Iterator[Step]


class NoCommandError(Exception):
    """pcs cannot write an element. The message is a noun phrase, shown after "pcs has no command for"."""


def pcs_call(*words: str, force: bool = False) -> PcsCall:
    return PcsCall((*words, "--force") if force else words)


def require_word(
    text: str | None, keywords: Collection[str] = (), pattern: str = r"\w[\w.:@-]*"
) -> str:
    """Returns a text that is safe as a positional argument. Raises NoCommandError if it does not match
    `pattern` or is one of the `keywords`, so that pcs could mistake it for an option, a pair or a
    keyword."""
    if text is None or not re.fullmatch(pattern, text) or text.lower() in keywords:
        raise NoCommandError(f"the word {text or ''!r}")
    return text


def allow_only(
    element: Element, attributes: Collection[str], children: Collection[str] = ()
) -> None:
    """Raises NoCommandError if the element has anything besides an id, these attributes and children with
    these tags."""
    if unsupported := [name for name in element.attributes if name not in (*attributes, "id")]:
        raise NoCommandError(f"{unsupported[0]} in <{element.tag}>")
    if unsupported := [child.tag for child in element.children if child.tag not in children]:
        raise NoCommandError(f"<{unsupported[0]}> in <{element.tag}>")


def format_options(element: Element, names: Iterable[str]) -> list[str]:
    """Returns `name=value` for each of the named attributes that the element has."""
    present = [(name, text) for name in names if (text := element.get(name)) is not None]
    if empty := [name for name, text in present if not text]:
        raise NoCommandError(f"an empty {empty[0]}")
    return [f"{name}={text}" for name, text in present]


def format_pairs(nvset: Element) -> list[str]:
    """Returns `name=value` for each pair of a list. An empty value raises NoCommandError, because pcs
    treats it as a request to delete the pair."""
    values: dict[str, str] = {}
    for pair in nvset.all("nvpair"):
        allow_only(pair, ("name", "value"))
        name, value = require_word(pair.get("name"), pattern=r"[\w#][^=\s]*"), pair.get("value")
        if not value or name in values:
            raise NoCommandError(f"{'a second' if value else 'an empty'} value of {name}")
        if nvset.tag == "utilization":
            require_word(value, pattern=r"-?[0-9]+")
        values[name] = value
    return [f"{name}={value}" for name, value in values.items()]


def with_keyword(keyword: str, words: list[str]) -> list[str]:
    """Returns the keyword followed by the words, or nothing if there are no words."""
    return [keyword, *words] if words else []


def copy_element(
    element: Element, children: Iterable[Element] = (), **attributes: str | None
) -> Element:
    """Returns a copy of an element with the given children and changed attributes. None removes an
    attribute."""
    result = Element(element.tag, element.source, element.start, element.end, element.head_end)
    result.attributes = dict(element.attributes)
    for name, text in attributes.items():
        if text is None:
            result.attributes.pop(name, None)
        else:
            result.attributes[name] = Value(text)
    result.children = list(children)
    return result


def cibadmin_call(
    element: Element, what: str, *arguments: str, at: Element | None = None
) -> CibadminCall:
    return CibadminCall(
        (*arguments, "--xml-text", render(element).strip()), (at or element).span, what
    )


class UnwrittenParts:
    """Keeps track of the parts of an element that no command has written yet."""

    def __init__(self, element: Element, *written: str) -> None:
        """Starts with all parts except `written`: the attributes and child tags that the caller writes
        itself."""
        self._element = element
        self._written = [name for name in written if name != "id"]
        self.attributes = [name for name in element.attributes if name not in ("id", *written)]
        self.children = [child for child in element.children if child.tag not in self._written]
        self._reasons: list[str] = []

    def take_pairs(self, tag: str) -> list[str]:
        """Returns the pairs of the list with this tag, and marks the list as written.

        If there are several such lists, or one that pcs cannot write, it returns nothing. All of them then
        stay unwritten, because their order matters."""
        sets = list(self._element.all(tag))
        try:
            if len(sets) > 1:
                raise NoCommandError(f"several <{tag}>")
            for nvset in sets:
                allow_only(nvset, (), ("nvpair",))
            settings = [pair for nvset in sets for pair in format_pairs(nvset)]
        except NoCommandError as error:
            self._reasons.append(str(error))
            return []
        self.children = [child for child in self.children if child.tag != tag]
        return settings

    def keep(self, child: Element, what: str) -> None:
        """Adds a child that pcs cannot write. `what` is the reason."""
        self.children.append(child)
        self._reasons.append(what)

    @property
    def what(self) -> str:
        """Returns a description of the first part that pcs has no command for."""
        names = (*self.attributes, *(f"<{child.tag}>" for child in self.children))
        return self._reasons[0] if self._reasons else f"{names[0]} in <{self._element.tag}>"

    def steps(self, section: str) -> Steps:
        """Yields the cibadmin step that adds the unwritten parts to the element, if there are any."""
        if self.attributes or self.children:
            remainder = copy_element(self._element, self.children, **dict.fromkeys(self._written))
            yield cibadmin_call(remainder, self.what, "--modify", "--scope", section)


_COMPARISONS = ("lt", "gt", "lte", "gte", "eq", "ne")
_VALUE_PATTERNS = {
    "string": r".*",
    "integer": r"-?\d+",
    "number": r"-?[\d.]+",
    "version": r"\d+(\.\d+)*",
}
_RULE_KEYWORDS = (
    *("and", "or", "defined", "not_defined", "date", "date-spec", "in_range", "to", "duration"),
    *("resource", "op", *_COMPARISONS, *_VALUE_PATTERNS),
)
_TOKEN = r"-\d+|[^\s()='\"-][^\s()='\"]*"
"""A word that pcs reads as one token of a rule: a negative number, or a word without spaces, parentheses,
quotes or `=` that does not start with `-`."""
_DURATION_FIELDS = ("years", "months", "weeks", "hours")
_DATE_SPEC_FIELDS = (*_DURATION_FIELDS, "monthdays", "weekdays", "yeardays", "weekyears")
"""The fields that all releases of pcs know."""


def rule_arguments(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    """Returns the pcs arguments for a rule. `allowed` holds the tags of the expressions that it may
    contain."""
    words = _rule_words(rule, (*allowed, "rule"), pcs)
    return [" ".join(words)] if pcs.since("0.12") else words


def _rule_words(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    allow_only(rule, ("boolean-op", "score", "score-attribute", "role"), allowed)
    if not rule.children:
        raise NoCommandError("an empty rule")
    operator, words = require_word(rule.get("boolean-op") or "and", pattern="and|or"), []
    for child in rule.children:
        if child.tag != "rule":
            words += [operator, *_expression_words(child, pcs)]
        elif child.get("role") or child.get("score-attribute"):
            raise NoCommandError("the options of a nested rule")
        else:
            words += [operator, "(", *_rule_words(child, allowed, pcs), ")"]
    # Every operand was added after an operator, so the first operator is dropped.
    return words[1:]


def _expression_words(element: Element, pcs: Target) -> list[str]:
    if element.tag == "date_expression":
        return _date_words(element)
    if element.tag == "rsc_expression":
        allow_only(element, names := ("class", "provider", "type"))
        parts = (
            require_word(text, pattern=r"[\w.@/-]+") if (text := element.get(name)) else ""
            for name in names
        )
        return ["resource", _require_token(":".join(parts))]
    if element.tag == "op_expression":
        allow_only(element, ("name", "interval"))
        require_word(element.get("interval") or "0", pattern=r"\d+[a-z]*")
        return ["op", _require_token(element.get("name")), *format_options(element, ("interval",))]
    attribute, operation = _require_token(element.get("attribute")), element.get("operation")
    if operation in ("defined", "not_defined"):
        allow_only(element, ("attribute", "operation"))
        return [operation, attribute]
    literal = ("value-source",) if element.get("value-source") == "literal" else ()
    allow_only(element, ("attribute", "operation", "type", "value", *literal))
    words = [
        attribute,
        require_word(operation, pattern="|".join(_COMPARISONS)),
        _require_token(element.get("value")),
    ]
    if kind := element.get("type"):
        # Before 0.10.7, pcs stores the type integer as number.
        if kind not in _VALUE_PATTERNS or (
            kind in ("integer", "number") and not pcs.since("0.10.7")
        ):
            raise NoCommandError(f"the type {kind}")
        # The type goes between the operator and the value.
        words[2:] = [kind, require_word(words[2], pattern=_VALUE_PATTERNS[kind])]
    return words


def _date_words(element: Element) -> list[str]:
    operation = element.get("operation")
    if operation in ("gt", "lt"):
        limit = "start" if operation == "gt" else "end"
        allow_only(element, ("operation", limit))
        return ["date", operation, _require_token(element.get(limit))]
    if operation == "date_spec":
        allow_only(element, ("operation",), ("date_spec",))
        return ["date-spec", *_date_fields(element, _DATE_SPEC_FIELDS)]
    allow_only(element, ("operation", "start", "end"), () if element.get("end") else ("duration",))
    if not element.get("start") or not (element.get("end") or element.children):
        raise NoCommandError("an open range of dates")
    end = (
        ["duration", *_date_fields(element, _DURATION_FIELDS)]
        if element.children
        else [_require_token(element.get("end"))]
    )
    return ["date", "in_range", _require_token(element.get("start")), "to", *end]


def _date_fields(element: Element, names: tuple[str, ...]) -> list[str]:
    """Returns `name=value` for the fields of the `<date_spec>` or `<duration>` in a date expression."""
    for child in element.children:
        allow_only(child, names)
    fields = [field for child in element.children for field in format_options(child, names)]
    # Without any fields, the empty word makes `require_word` raise NoCommandError.
    return [require_word(field, pattern=r"\w+=\d+(-\d+)?") for field in fields or [""]]


def _require_token(text: str | None) -> str:
    return require_word(text, _RULE_KEYWORDS, _TOKEN)
