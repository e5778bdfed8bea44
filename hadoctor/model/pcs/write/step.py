"""The steps that build a configuration, and the functions that write their arguments.

These functions raise NoCommandError for anything that pcs cannot express or would misread."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.source import Span
from hadoctor.syntax.element import Element, Value
from hadoctor.syntax.xml_output import render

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
