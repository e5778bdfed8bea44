"""Elements with positions: the tree that crm text and CIB XML have in common.

The CIB is the model, and the crm language another notation for it. The readers of both build these
elements; checks and output use nothing else. Only its reader changes an element.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from sys import intern
from typing import NamedTuple

from hadoctor.source import Source, Span, TooLargeError

NOWHERE = -1
"""The offset of anything that is not in the text, but was added by the shell or the reader."""
_SHORT = 20
_BITS = 28
"""Enough for offsets in 256 MiB, four times the largest input."""
_MASK = (1 << _BITS) - 1


class Value:
    """The value of an attribute; never changed. `text` is decoded; `start` and `end` are the byte
    offsets of the value as written, without quotes.

    A large CIB has a million values. So short texts are shared, and the three places are packed
    into one number.
    """

    __slots__ = ("_places", "text")

    def __init__(
        self, text: str, start: int = NOWHERE, end: int = NOWHERE, name_start: int = NOWHERE
    ) -> None:
        self.text = intern(text) if start >= 0 and len(text) < _SHORT else text
        name = 0 if name_start < 0 else start - name_start + 1
        self._places = (name << _BITS | end + 1) << _BITS | start + 1

    def __repr__(self) -> str:
        return f"Value({self.text!r}, {self.start}, {self.end}, {self.name_start})"

    @property
    def start(self) -> int:
        return (self._places & _MASK) - 1

    @property
    def end(self) -> int:
        return (self._places >> _BITS & _MASK) - 1

    @property
    def name_start(self) -> int:
        """Where `name=` begins; NOWHERE if the attribute is written without its name."""
        name = self._places >> 2 * _BITS
        return self.start - name + 1 if name else NOWHERE

    def with_text(self, text: str) -> Value:
        return Value(text, self.start, self.end, self.name_start)

    @property
    def written(self) -> bool:
        """False for generated values, e.g. the id of a list that has none in the text."""
        return self.start >= 0


class Comment(NamedTuple):
    """A comment inside an element, before the child with index `before`."""

    text: str
    before: int
    start: int
    end: int


_KEY_OWNERS = {
    tag: type(tag, (), {})
    for tag in ("nvpair", "op", "primitive", "instance_attributes", "meta_attributes")
}
"""The `__dict__`s of one class share their keys (PEP 412) and take half the memory of other
dictionaries. The most frequent elements keep their attributes in such a one."""
NO_CHILDREN: list[Element] = []
"""Shared by finished elements without children; nothing may be added to it."""


class Element:
    """One element. Elements are compared by identity, not content.

    `start` to `head_end` is its head: the start tag, or the words of crm text up to its first part.
    `start` to `end` is the whole element.
    """

    __slots__ = (
        "attributes",
        "children",
        "comments",
        "end",
        "head_end",
        "source",
        "start",
        "tag",
    )

    def __init__(
        self, tag: str, source: Source, start: int, end: int, head_end: int | None = None
    ) -> None:
        self.tag = tag
        self.source = source
        self.start = start
        self.end = end
        self.head_end = end if head_end is None else head_end
        owner = _KEY_OWNERS.get(tag)
        self.attributes: dict[str, Value] = {} if owner is None else owner().__dict__
        self.children: list[Element] = []
        self.comments: Sequence[Comment] = ()

    def add_comment(self, comment: Comment) -> None:
        """Few elements have comments, so the list is made for the first one."""
        if not isinstance(self.comments, list):
            self.comments = []
        self.comments.append(comment)

    def __repr__(self) -> str:
        inside = "".join(f" {name}={v.text!r}" for name, v in self.attributes.items())
        return f"<{self.tag}{inside}> ({len(self.children)} children)"

    def get(self, name: str) -> str | None:
        """The text of an attribute, or None."""
        value = self.attributes.get(name)
        return None if value is None else value.text

    @property
    def id(self) -> str:
        """The id, or an empty text."""
        value = self.attributes.get("id")
        return "" if value is None else value.text

    @property
    def span(self) -> Span:
        """The place to show for the element: its head."""
        return Span(self.source, self.start, self.head_end)

    @property
    def whole(self) -> Span:
        return Span(self.source, self.start, self.end)

    def place(self, name: str) -> Span:
        """The place of an attribute's value, or of the element if the attribute is not written."""
        value = self.attributes.get(name)
        if value is None or not value.written:
            return self.span
        return Span(self.source, value.start, value.end)

    def all(self, *tags: str) -> Iterator[Element]:
        """The children with one of these tags."""
        return (child for child in self.children if child.tag in tags)

    def first(self, tag: str) -> Element | None:
        for child in self.children:
            if child.tag == tag:
                return child
        return None

    def walk(self) -> Iterator[Element]:
        """The element and its descendants, in text order. Not recursive, so any depth is safe."""
        todo = [self]
        while todo:
            element = todo.pop()
            yield element
            todo.extend(reversed(element.children))


PARTS = 2_000_000
"""The size of the largest configuration. A part takes about 125 bytes while it is checked: an
attribute is one part, an element three, and more if the rules build objects for it."""
_WEIGHTS = {
    **dict.fromkeys(("primitive", "template", "group", "clone", "master", "bundle", "node"), 20),
    **dict.fromkeys(("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"), 8),
    **dict.fromkeys(("crmsh-ref", "resource_ref", "obj_ref"), 6),
}


def scaled(limit: int, size: int) -> int:
    """A limit for a text of `size` bytes: beyond 20 MB it grows with the text."""
    return max(limit, limit * size // 20_000_000)


class Budget:
    """Counts the parts of a configuration while it is read."""

    def __init__(self, source: Source) -> None:
        self._limit = self._left = scaled(PARTS, len(source.data))

    def spend(self, tag: str, attributes: int) -> None:
        self._left -= _WEIGHTS.get(tag, 3) + attributes
        if self._left < 0:
            raise TooLargeError(
                f"too large: the limit is {self._limit:,} parts (resources, elements and attributes)"
            )
