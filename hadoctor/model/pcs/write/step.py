"""The steps that build a configuration, and the words that they consist of."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.text import render
from hadoctor.source import Span
from hadoctor.syntax.element import Element, Value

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
        self.children = [one for one in element.children if one.tag not in self._written]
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
        self.children = [one for one in self.children if one.tag != tag]
        return found

    def keep(self, child: Element, what: str) -> None:
        self.children.append(child)
        self._reasons.append(what)

    @property
    def what(self) -> str:
        names = (*self.attributes, *(f"<{one.tag}>" for one in self.children))
        return self._reasons[0] if self._reasons else f"{names[0]} in <{self._element.tag}>"

    def steps(self, section: str) -> Steps:
        """Adds the rest to the element that the commands have created."""
        if self.attributes or self.children:
            rest = copy(self._element, self.children, **dict.fromkeys(self._written))
            yield cibadmin(rest, self.what, "--modify", "--scope", section)
