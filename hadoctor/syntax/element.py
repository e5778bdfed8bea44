"""Elements with positions: the tree that crm text and CIB XML have in common.

The CIB is the model, and the crm language another notation for it. The readers of both build these
elements; checks and output use nothing else. Only the reader that creates an element may change it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from sys import intern
from typing import NamedTuple

from hadoctor.source import Source, Span

NOWHERE = -1
"""The offset of anything that is not in the text but was generated while reading it, such as an id that
the crm shell would add."""
_MAX_INTERNED_LENGTH = 20
_OFFSET_BITS = 28
"""The bits for one offset. They suffice for 256 MiB, four times the largest input."""
_OFFSET_MASK = (1 << _OFFSET_BITS) - 1


class Value:
    """The immutable value of an attribute. `text` is decoded; `start` and `end` are the byte offsets of the
    value as written, without quotes.

    A large CIB has a million values. So short texts are interned, and the three offsets are packed into one
    number."""

    __slots__ = ("_places", "text")

    def __init__(
        self, text: str, start: int = NOWHERE, end: int = NOWHERE, name_start: int = NOWHERE
    ) -> None:
        self.text = intern(text) if start >= 0 and len(text) < _MAX_INTERNED_LENGTH else text
        # From the lowest bits: the start, the end, and the distance back to the name. Each is stored plus
        # 1, so that NOWHERE becomes 0.
        name_distance = 0 if name_start < 0 else start - name_start + 1
        self._places = (name_distance << _OFFSET_BITS | end + 1) << _OFFSET_BITS | start + 1

    def __repr__(self) -> str:
        return f"Value({self.text!r}, {self.start}, {self.end}, {self.name_start})"

    @property
    def start(self) -> int:
        return (self._places & _OFFSET_MASK) - 1

    @property
    def end(self) -> int:
        return (self._places >> _OFFSET_BITS & _OFFSET_MASK) - 1

    @property
    def name_start(self) -> int:
        """Returns the offset where `name=` begins; NOWHERE if the attribute is written without its name."""
        name_distance = self._places >> 2 * _OFFSET_BITS
        return self.start - name_distance + 1 if name_distance else NOWHERE

    def with_text(self, text: str) -> Value:
        return Value(text, self.start, self.end, self.name_start)

    @property
    def is_in_text(self) -> bool:
        """Returns whether the value is in the text. Generated values are not, such as the id of a list that
        has none in the text."""
        return self.start >= 0


class ElementComment(NamedTuple):
    """A comment inside an element, before the child with index `next_child_index`."""

    text: str
    next_child_index: int
    start: int
    end: int


_KEY_SHARING_CLASSES = {
    tag: type(tag, (), {})
    for tag in ("nvpair", "op", "primitive", "instance_attributes", "meta_attributes")
}
"""An empty class for each of the most frequent tags. The `__dict__`s of one class share their keys (PEP
412) and take half the memory of other dictionaries, so these elements keep their attributes in such a
`__dict__`."""
NO_CHILDREN: list[Element] = []
"""The list that all finished elements without children share. Nothing may be added to it."""


class Element:
    """An element of a configuration. Elements are compared by identity, not content.

    `start` to `head_end` is its head: the start tag, or the words of crm text up to its first child.
    `start` to `end` is the whole element."""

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
        owner = _KEY_SHARING_CLASSES.get(tag)
        self.attributes: dict[str, Value] = {} if owner is None else owner().__dict__
        self.children: list[Element] = []
        self.comments: Sequence[ElementComment] = ()

    def add_comment(self, comment: ElementComment) -> None:
        """Adds a comment. Few elements have comments, so the list is created only when needed."""
        if not isinstance(self.comments, list):
            self.comments = []
        self.comments.append(comment)

    def __repr__(self) -> str:
        attributes = "".join(f" {name}={value.text!r}" for name, value in self.attributes.items())
        return f"<{self.tag}{attributes}> ({len(self.children)} children)"

    def get(self, name: str) -> str | None:
        """Returns the text of an attribute, or None."""
        value = self.attributes.get(name)
        return None if value is None else value.text

    @property
    def id(self) -> str:
        """Returns the id, or an empty text."""
        value = self.attributes.get("id")
        return "" if value is None else value.text

    @property
    def span(self) -> Span:
        """Returns the place to show for the element: its head."""
        return Span(self.source, self.start, self.head_end)

    @property
    def whole(self) -> Span:
        """Returns the span of the whole element, with its children."""
        return Span(self.source, self.start, self.end)

    def place(self, name: str) -> Span:
        """Returns the place of an attribute's value, or of the element if the attribute is not written."""
        value = self.attributes.get(name)
        if value is None or not value.is_in_text:
            return self.span
        return Span(self.source, value.start, value.end)

    def all(self, *tags: str) -> Iterator[Element]:
        """Returns the children with one of these tags."""
        return (child for child in self.children if child.tag in tags)

    def first(self, tag: str) -> Element | None:
        """Returns the first child with this tag, or None."""
        for child in self.children:
            if child.tag == tag:
                return child
        return None

    def walk(self) -> Iterator[Element]:
        """Yields the element and its descendants, in text order. It is not recursive, so any depth is
        safe."""
        pending = [self]
        while pending:
            element = pending.pop()
            yield element
            pending.extend(reversed(element.children))
