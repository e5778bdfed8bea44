"""The configuration while commands change it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import MADE_UP
from hadoctor.model.pcs.conf import Confs
from hadoctor.model.refusal import Refusal, Stage, Topic
from hadoctor.source import Source, Span, TooLargeError, suggest
from hadoctor.syntax.element import Budget, Element, Value
from hadoctor.syntax.pcs import Pair, Word
from hadoctor.target import Targets

REFERENCES = ("resource_ref", "obj_ref", "role")
"""Elements whose `id` names another element."""
_OWN_NAMES = ("node", "acl_target")
"""Elements whose `id` others may have too."""
RESOURCES = ("primitive", "group", "clone", "master", "bundle")
_MENTIONS = {
    **dict.fromkeys(REFERENCES, ("id",)),
    "rsc_location": ("rsc", "node"),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc",),
    "fencing-level": ("devices",),
    "acl_permission": ("reference",),
}
_NODE_SETTINGS = ("remote-node", "remote-addr", "server")
_COMPARISONS = 200_000
"""The search for misspelt names ends after that many, so that it stays linear."""
_STEPS = 5_000_000
Attributes = Mapping[str, Word | str | None]
"""A word has a place, a text is made by pcs, and None is left out."""


class OldForm(NamedTuple):
    """A form that pcs rejects from a release on."""

    at: Span
    what: str
    gone: str
    """The first series without it, such as `0.10`."""
    instead: str
    """The new form, for people."""
    replacement: str = ""
    """The words that can take the place of `at`, if it is as simple as that."""


class Notices(NamedTuple):
    """What reading has noticed about the commands themselves."""

    refusals: list[Refusal]
    """What every release of pcs rejects."""
    old_forms: list[OldForm]
    elsewhere: list[Span]
    """Names that a command changes but the text does not define: they may exist in the cluster."""
    unchecked: list[Unchecked]
    """Commands that are understood, but change something that the text does not show."""


def _value(given: Word | str) -> Value:
    if isinstance(given, str):
        return Value(given)
    return Value(given.text) if given.name_start == MADE_UP else given.value


def _mentioned(element: Element) -> list[str]:
    if element.tag == "nvpair":
        return [element.get("value") or ""] if element.get("name") in _NODE_SETTINGS else []
    values = filter(None, map(element.get, _MENTIONS.get(element.tag, ())))
    return [name for value in values for name in value.split(",")]


def _placement(location: Element) -> tuple[str | None, ...]:
    return location.get("node"), location.get("rsc"), location.get("rsc-pattern")


class Cib:
    """Elements are added and removed only here, so that they can be found by id."""

    def __init__(self, source: Source, targets: Targets) -> None:
        self.source = source
        self.targets = targets
        self.notices = Notices([], [], [], [])
        self.confs = Confs(self.notices.unchecked)
        self.configuration = Element("configuration", source, 0, 0)
        self._budget = Budget(source)
        self._ids: dict[str, Element] = {}
        self._parents: dict[Element, Element] = {}
        self._mentions: dict[str, dict[Element, None]] = {}
        self._pairs: dict[tuple[Element, str | None], Element] = {}
        self._numbers: dict[str, int] = {}
        self._locations: dict[tuple[str | None, ...], Element] = {}
        self._comparisons = _COMPARISONS
        self._steps = _STEPS
        for tag in ("crm_config", "nodes", "resources", "constraints"):
            self.section(tag)

    @classmethod
    def of(cls, configuration: Element, targets: Targets) -> Cib:
        """For commands that change an existing configuration; it takes over the elements."""
        cib = cls(configuration.source, targets)
        for section in configuration.children:
            made = cib.configuration.first(section.tag)
            index = None if made is None else cib.configuration.children.index(made)
            if made is not None:
                cib.remove(made)
            cib.insert(section, cib.configuration, index)
        return cib

    def insert(self, element: Element, parent: Element, index: int | None = None) -> None:
        """Adds an element that was made elsewhere, with its content."""
        self.move(element, parent, index)
        for one in element.walk():
            self._index(one)
            children, one.children = one.children, []
            for child in children:
                self._parents.pop(child, None)
                self.move(child, one)

    def section(self, tag: str) -> Element:
        found = self.configuration.first(tag)
        return self.add(self.configuration, tag, self.source.span(0, 0)) if found is None else found

    def find(self, id_: str, *tags: str) -> Element | None:
        found = self._ids.get(id_)
        return found if found is not None and (not tags or found.tag in tags) else None

    def named(self, name: Word, *tags: str) -> Element | None:
        """The resource that a command needs. If the text does not define it, that is noted."""
        found = self.find(name.text, *RESOURCES)
        if found is None:
            self.missing(name, "resource", RESOURCES)
        elif tags and found.tag not in tags:
            self.refuse(f"'{name.text}' is a {found.tag}, not a {' or '.join(tags)}", name.at)
            return None
        return found

    def missing(
        self, name: Word, what: str, tags: Sequence[str], about: Topic = Topic.REFERENCE
    ) -> None:
        """Notes that the text does not define a name, which would be an element with one of `tags`."""
        self._comparisons -= len(self._ids)
        ids = self._ids.items() if self._comparisons >= 0 else ()
        near = suggest(name.text, [id_ for id_, one in ids if one.tag in tags]) or ""
        at = self.source.span(name.value.start, name.value.end)
        message = f"unknown {what} '{name.text}'"
        self.notices.refusals.append(
            Refusal(Stage.STRUCTURE, message, at, about=about, near=near, missing=True)
        )

    def location_like(self, element: Element) -> Element | None:
        """An earlier location constraint for the same resource and node."""
        found = self._locations.get(_placement(element))
        return None if found is element else found

    def scanned(self, element: Element) -> list[Element]:
        """The children, for a command that has to look at all of them. Counting keeps it linear."""
        self._steps -= len(element.children)
        if self._steps < 0:
            raise TooLargeError("too large: too many commands search a long list")
        return element.children

    def refuse(self, message: str, at: Span, about: Topic | None = None) -> None:
        self.notices.refusals.append(Refusal(Stage.STRUCTURE, message, at, about=about))

    def mentions(self, name: str) -> list[Element]:
        """The elements that refer to an id, or to a node or its address."""
        return list(self._mentions.get(name, ()))

    def parent(self, element: Element) -> Element:
        return self._parents[element]

    def new_id(self, wanted: str) -> str:
        """A valid id that is not in use, as pcs makes it."""
        id_ = wanted = re.sub(r"\A[^A-Za-z_]|[^\w.-]", "", wanted, flags=re.ASCII)
        while id_ in self._ids:
            self._numbers[wanted] = self._numbers.get(wanted, 0) + 1
            id_ = f"{wanted}-{self._numbers[wanted]}"
        return id_

    def add(
        self,
        parent: Element,
        tag: str,
        at: Span,
        attributes: Attributes | None = None,
        *,
        head_end: int | None = None,
        index: int | None = None,
    ) -> Element:
        """`at` is the whole element, and findings show it up to `head_end`. What has no words of its
        own is empty and has only a head, so that no fix removes it or adds to it."""
        element = Element(tag, self.source, at.start, at.end, head_end)
        self._budget.spend(tag, len(attributes or ()))
        self.update(element, attributes or {})
        self.move(element, parent, index)
        return element

    def update(self, element: Element, attributes: Attributes) -> None:
        """Sets attributes; None removes one."""
        self._forget(element)
        for name, value in attributes.items():
            if value is None:
                element.attributes.pop(name, None)
            else:
                element.attributes[name] = _value(value)
        self._index(element)

    def _index(self, element: Element) -> None:
        if element.id and element.tag not in (*REFERENCES, *_OWN_NAMES):
            self._ids.setdefault(element.id, element)
        for name in _mentioned(element):
            self._mentions.setdefault(name, {})[element] = None
        if element.tag == "rsc_location" and element.get("node"):
            self._locations.setdefault(_placement(element), element)

    def move(self, element: Element, parent: Element, index: int | None = None) -> None:
        """`index` counts the children without the element itself."""
        if element in self._parents:
            self._detach(element)
        parent.children.insert(len(parent.children) if index is None else index, element)
        self._parents[element] = parent
        if element.tag == "nvpair":
            self._pairs.setdefault((parent, element.get("name")), element)

    def remove(self, element: Element) -> None:
        self._detach(element)
        for one in element.walk():
            self._forget(one)
        self._numbers.clear()

    def _detach(self, element: Element) -> None:
        parent = self._parents.pop(element)
        if parent.children[-1] is element:
            parent.children.pop()
        else:
            parent.children.remove(element)
        if element.tag == "nvpair":
            self._pairs.pop((parent, element.get("name")), None)

    def _forget(self, element: Element) -> None:
        if self._ids.get(element.id) is element:
            del self._ids[element.id]
        if element.tag == "rsc_location" and self._locations.get(_placement(element)) is element:
            del self._locations[_placement(element)]
        for name in _mentioned(element):
            self._mentions[name].pop(element, None)

    def set_pairs(
        self,
        around: Element,
        pairs: Iterable[Pair],
        *,
        empty: bool = False,
        name_in_id: int | None = None,
    ) -> None:
        """Changes a list of settings. An empty value removes its pair, unless `empty` allows it.
        Some commands take only the first `name_in_id` characters of a name for its id."""
        for name, value, at in pairs:
            old = self._pairs.get((around, name.text))
            index = None if old is None else around.children.index(old)
            if old is not None:
                self.remove(old)
            if value.text or empty:
                id_ = old.id if old else self.new_id(f"{around.id}-{name.text[:name_in_id]}")
                made: Attributes = {"id": id_, "name": name, "value": value}
                whole = at._replace(end=at.start) if name.name_start == MADE_UP else at
                self.add(around, "nvpair", whole, made, head_end=at.end, index=index)

    def set_list(
        self,
        owner: Element,
        tag: str,
        pairs: Sequence[Pair],
        *,
        first: bool = False,
        empty: bool = False,
    ) -> None:
        """Changes the owner's first list of this kind. If a value needs a new list, that becomes the
        last child, or the `first`."""
        around = owner.first(tag)
        if around is None:
            places = [one.at for one in pairs if one.value.text or empty]
            if not places:
                return
            start, end = min(at.start for at in places), max(at.end for at in places)
            at, id_ = self.source.span(start, start), self.new_id(f"{owner.id}-{tag}")
            around = self.add(owner, tag, at, {"id": id_}, head_end=end, index=0 if first else None)
        self.set_pairs(around, pairs, empty=empty)
