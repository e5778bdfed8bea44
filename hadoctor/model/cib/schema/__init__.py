"""The schema of the CIB: the RELAX NG files that Pacemaker ships, as data with our own messages.

Covers pacemaker-1.0.rng to pacemaker-4.0.rng (3.9 is the newest in 2.1.5). A configuration is
rejected exactly if libxml2 rejects it with the same schema.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.model.cib.schema import shape
from hadoctor.model.cib.schema.grammar import Form, forms_of
from hadoctor.model.cib.schema.shape import BLANK, Nearest, eithers, is_ncname
from hadoctor.model.refusal import MOST_REFUSALS, Refusal, Stage, Topic
from hadoctor.phrase import must_be
from hadoctor.source import Span, suggest
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

SCHEMAS = (
    "1.0",
    "1.2",
    "1.3",
    *(f"2.{minor}" for minor in range(11)),
    *(f"3.{minor}" for minor in range(11)),
    "4.0",
)
"""The known schemas, oldest first."""


def validate(configuration: Element, schema: str = "3.9") -> Iterator[Refusal]:
    """What `schema` rejects in a `<configuration>` (or a whole `<cib>`), in text order; duplicate
    ids and dangling references come last.

    Raises ValueError for a schema that is not in `SCHEMAS`.
    """
    if schema not in SCHEMAS:
        raise ValueError(f"no schema {schema}")
    version = release(schema)
    forms = forms_of(version)
    if configuration.tag not in forms or configuration.tag not in ("cib", "configuration"):
        message = f"<{configuration.tag}> instead of <configuration>"
        yield Refusal(Stage.SCHEMA, message, configuration.span)
        return
    nearest = Nearest()
    memory = Memory()
    first: dict[str, Element] = {}
    again: list[Element] = []
    references: list[Reference] = []
    unjudged: set[str] = set()
    todo: list[tuple[Element, str]] = [(configuration, configuration.tag)]
    while todo:
        element, shape = todo.pop()
        form, attributes = forms[shape], element.attributes
        alike = likeness(element, shape)
        like = memory.find(alike)
        if like is not None and memory.good(like, element):
            if form.check is not None:
                yield from form.check(element, version)
        else:
            found = list(islice(faults(element, form, version, nearest), MOST_REFUSALS))
            if not found and form.attributes.keys() >= attributes.keys():
                memory.keep(alike, element, form)
            yield from found
        own = attributes.get("id") if form.identified else None
        if own is not None and first.setdefault(own.text.strip(BLANK), element) is not element:
            again.append(element)
        if not form.references.isdisjoint(attributes):
            for name, value in attributes.items():
                if name in form.references:
                    references.append(Reference(element, name, value.text.strip(BLANK)))
        for child in reversed(element.children) if element.children else ():
            place = form.children.get(child.tag)
            if place is None:
                unjudged.update(part.id for part in child.walk())
            elif not forms[place.shape].open:
                todo.append((child, place.shape))
    yield from duplicates(again, first)
    yield from dangling(references, first, unjudged)


# Checks one element against its form: unknown, missing, invalid and conflicting parts.


def faults(element: Element, form: Form, schema: Release, nearest: Nearest) -> Iterator[Refusal]:
    """The faults of `element` itself. Its children are only checked for being allowed here."""
    check = _Check(element, form, schema, nearest)
    yield from check.attributes()
    if element.children or form.least:
        yield from check.children()
    if form.eithers:
        present = check.meant.union(element.attributes)
        present.update(f"<{child.tag}>" for child in element.children)
        yield from eithers(element, present, form.eithers, lenient=check.foreign)
    if form.check is not None:
        yield from form.check(element, schema)


class _Check:
    """The results so far, so that no fault is reported twice.

    `meant`: names (children as `<tag>`) that something misspelt was probably meant to be; they are
    not reported as missing. `foreign`: something belongs to another version of the schema.
    """

    def __init__(self, element: Element, form: Form, schema: Release, nearest: Nearest) -> None:
        self.element = element
        self.form = form
        self.schema = schema
        self.nearest = nearest
        self.meant: set[str] = set()
        self.foreign = False

    def attributes(self) -> Iterator[Refusal]:
        element, form = self.element, self.form
        for name, value in element.attributes.items():
            known = form.attributes.get(name)
            if known is not None:
                if known.type is not shape.TEXT:
                    bad = shape.check(known.type, value.text)
                    if bad is not None:
                        yield _bad(element, name, bad, known.type)
            elif not name.startswith("xmlns:") and (name != "xmlns" or value.text):
                yield self.unknown(name)
        for name in form.required:
            if name not in element.attributes and name not in self.meant:
                message = f"<{element.tag}> without '{name}'"
                yield _refusal(message, element.span)

    def unknown(self, name: str) -> Refusal:
        element, form = self.element, self.form
        at = name_place(element, name)
        other = form.other_attributes.get(name)
        if other is not None:
            self.foreign = True
            when = _when(other.since, other.until, self.schema)
            return _refusal(f"'{name}' is not allowed in <{element.tag}> {when}", at)
        message = f"unknown attribute '{name}' in <{element.tag}>"
        free = tuple(
            attribute for attribute in form.attributes if attribute not in element.attributes
        )
        # It may exist already with other capitalisation: the shell adds some attributes itself.
        lower = name.lower()
        near = lower if lower in form.attributes else self.nearest(name, free)
        if near is None:
            return _refusal(message, at)
        self.meant.add(near)
        return _refusal(message, at, near=near)

    def children(self) -> Iterator[Refusal]:
        element, form = self.element, self.form
        first: dict[str, Element] = {}
        rank, before = 0, ""
        for child in element.children:
            tag = child.tag
            known = form.children.get(tag)
            if known is None:
                yield self.unknown_child(child)
                continue
            if tag not in first:
                first[tag] = child
            elif known.most == 1:
                note = Note(first[tag].span, "the first one")
                yield _refusal(f"second <{tag}> in <{element.tag}>", child.span, note)
            if not form.ranks:
                continue
            if form.ranks[tag] < rank:
                message = f"<{tag}> must come before <{before}>"
                yield _refusal(message, child.span, Note(first[before].span, "here"))
            else:
                rank, before = form.ranks[tag], tag
        for entry in form.least:
            if entry.tag not in first and f"<{entry.tag}>" not in self.meant:
                yield _refusal(f"<{element.tag}> without <{entry.tag}>", element.span)

    def unknown_child(self, child: Element) -> Refusal:
        element, form, tag = self.element, self.form, child.tag
        other = form.other_children.get(tag)
        if other is not None:
            self.foreign = True
            when = _when(other.since, other.until, self.schema)
            message = f"<{tag}> is not allowed in <{element.tag}> {when}"
            return _refusal(message, child.span)
        near = self.nearest(tag, tuple(form.children))
        message = f"<{tag}> is not allowed in <{element.tag}>"
        if near is None:
            return _refusal(message, child.span)
        self.meant.add(f"<{near}>")
        return _refusal(message, child.span, near=f"<{near}>")


def _refusal(message: str, at: Span, *notes: Note, near: str = "") -> Refusal:
    return Refusal(Stage.SCHEMA, message, at, "", notes, near=near)


def _bad(element: Element, name: str, bad: shape.Bad, kind: shape.Type) -> Refusal:
    text = element.attributes[name].text
    message = f"{name} '{text}' {bad.reason}" if bad.reason else must_be(name, bad.wanted, text)
    about = Topic.ID if kind is shape.ID else None
    return Refusal(Stage.SCHEMA, message, element.place(name), about=about)


def name_place(element: Element, name: str) -> Span:
    """The place of an attribute's name, otherwise of its value, otherwise of the element."""
    value = element.attributes[name]
    if value.name_start < 0:
        return element.place(name)
    raw = len(name.encode("utf-8", "replace"))
    return Span(element.source, value.name_start, value.name_start + raw)


def _when(since: Release, until: Release, schema: Release) -> str:
    """Returns why something is unknown in this version although others have it."""
    if schema < since:
        return f"before schema {_dotted(since)} (this one is {_dotted(schema)})"
    return f"since schema {_dotted(until)}"


def _dotted(schema: Release) -> str:
    return ".".join(map(str, schema))


# Ids must be unique in a configuration, and every reference needs an existing one.

SHORTEST_GUESS = 4
"""Shorter ids all resemble each other, so they get no suggestion."""
MAX_COMPARED = 2_000
MAX_SUGGESTIONS = 10
"""Limits for suggestions, which would take too long otherwise: how many ids are compared with a
misspelt one, and how many references get a suggestion."""

_RESOURCES = ("primitive", "group", "clone", "master", "bundle", "tag")
# What a reference can refer to, by its attribute, or by the element whose id it is.
_MEANT = {
    "template": ("template",),
    "rsc": _RESOURCES,
    "with-rsc": _RESOURCES,
    "first": _RESOURCES,
    "then": _RESOURCES,
    "<resource_ref>": _RESOURCES,
    "<role>": ("acl_role",),
    "<role_ref>": ("acl_role",),
}


class Reference(NamedTuple):
    """An attribute that refers to an id; `text` is that id without surrounding blanks."""

    element: Element
    attribute: str
    text: str


def duplicates(again: Iterable[Element], first: Mapping[str, Element]) -> Iterator[Refusal]:
    """Elements whose id is already used; `first` has the first element with each id.

    If an element was copied with its content, only its own id is reported, not those of its parts.
    """
    inside: dict[int, frozenset[str]] = {}
    copied: set[int] = set()
    for element in again:
        text = element.id.strip(BLANK)
        if not is_ncname(text):
            continue
        original = first[text]
        if element.children:
            if id(original) not in inside:
                inside[id(original)] = frozenset(part.id for part in original.walk())
            known = inside[id(original)]
            parts = (part for part in element.walk() if part is not element)
            copied.update(id(part) for part in parts if part.id in known)
        if id(element) not in copied:
            note = Note(original.place("id"), f"<{original.tag}> with the same id")
            message = f"duplicate id '{text}'"
            yield Refusal(Stage.SCHEMA, message, element.place("id"), "", (note,), Topic.ID)


def dangling(
    references: Iterable[Reference], ids: Mapping[str, Element], unjudged: set[str]
) -> Iterator[Refusal]:
    """References to unknown ids. `unjudged`: ids of elements that are not allowed where they are."""
    told = 0
    for entry in references:
        text = entry.text
        if text in ids or text in unjudged or not is_ncname(text):
            continue
        near = _near(entry, ids) if told < MAX_SUGGESTIONS else None
        told += 1
        owner = f"<{entry.element.tag}>" if entry.attribute == "id" else entry.attribute
        message = f"{owner} refers to unknown id '{text}'"
        at = entry.element.place(entry.attribute)
        about = Topic.CONSTRAINT if _meant(entry) is _RESOURCES else Topic.REFERENCE
        yield Refusal(Stage.SCHEMA, message, at, about=about, near=near or "", missing=True)


def _meant(entry: Reference) -> tuple[str, ...] | None:
    """The tags that the reference can refer to; None means any."""
    if entry.attribute == "id-ref":
        return (entry.element.tag,)
    key = f"<{entry.element.tag}>" if entry.attribute == "id" else entry.attribute
    return _MEANT.get(key)


def _near(entry: Reference, ids: Mapping[str, Element]) -> str | None:
    """The id that was probably meant, among the elements that the reference can refer to."""
    if len(entry.text) < SHORTEST_GUESS:
        return None
    tags = _meant(entry)
    fitting = (text for text, named in ids.items() if tags is None or named.tag in tags)
    return suggest(entry.text, list(islice(fitting, MAX_COMPARED)))


# A cache of valid elements, as most elements of a configuration resemble an earlier one.

Likeness = tuple[str | None, ...]
"""The shape of an element, the names of its attributes and the tags of its children."""


Like = tuple[tuple[str, shape.Type, set[str]], ...]
"""What remains to be checked for an element that resembles a valid one: the attributes with
restricted values, with the values already known to be valid."""


class Memory:
    """Remembers only what was accepted, never what was rejected."""

    def __init__(self) -> None:
        self._likes: dict[Likeness, Like] = {}
        self._good: dict[shape.Type, set[str]] = {}

    def find(self, likeness: Likeness) -> Like | None:
        return self._likes.get(likeness)

    def keep(self, likeness: Likeness, element: Element, form: Form) -> None:
        """`element` is valid, so elements like it can only have invalid values."""
        self._likes[likeness] = tuple(
            (name, kind, self._good.setdefault(kind, set()))
            for name in element.attributes
            if (kind := form.attributes[name].type) is not shape.TEXT
        )

    def good(self, like: Like, element: Element) -> bool:
        """Returns whether the schema accepts the values of an element."""
        for name, kind, known in like:
            text = element.attributes[name].text
            if text in known:
                continue
            if kind is shape.ID:
                if not is_ncname(text):  # It may have surrounding blanks.
                    return False
                continue  # Ids are unique, so caching them is useless.
            if shape.check(kind, text) is not None:
                return False
            known.add(text)
        return True


def likeness(element: Element, shape: str) -> Likeness:
    if not element.children:
        return (shape, *element.attributes)
    return (shape, *element.attributes, None, *[child.tag for child in element.children])
