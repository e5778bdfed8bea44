"""Parses YAML into a tree with positions. No Python objects are constructed: every value is text, and tags
are ignored.

Import this module on first use, as it imports PyYAML."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import yaml

from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import Piece, copied_piece

MAX_DEPTH = 64
MAX_NODES = 500_000
"""The maximum number of nodes with all aliases expanded, so that it is safe to walk through a tree."""

# PyYAML counts characters rather than bytes, and rejects some characters. This table replaces every byte
# that is not printable ASCII with `x`, so that its positions are byte offsets.
_TO_ASCII = bytes(
    byte if 32 <= byte < 127 or byte in b"\t\r\n" else ord("x") for byte in range(256)
)
_WORD_PATTERNS = {
    '"': r"\\[\sntr]|(\\(?:x..|u.{4}|U.{8}|.))|([^ \t\r\n\\]+)",
    "'": r"('')|([^ \t\r\n']+|')",
    "": r"()([^ \t\r\n]+)",
}
"""For each kind of quotes, a pattern that matches an escaped character (group 1) or literal text (group 2).
An escaped blank or line end matches without a group."""


class YamlError(Exception):
    """A text that is not valid YAML, or too large. `at` is the place of the error."""

    def __init__(self, why: str, at: Span) -> None:
        super().__init__(f"line {at.line}: {why}")
        self.why, self.at = why, at


class YamlLimitError(YamlError, TooLargeError):
    """A text that may be valid YAML, but exceeds a limit."""


class Scalar(NamedTuple):
    """A single value: a text, number or boolean."""

    at: Span
    """The span including quotes, anchor and tag."""
    parsed: str
    """The value from PyYAML, with `x` for each byte outside ASCII. Use `text` for the real value."""
    style: str
    """The quote character, `|` or `>`; empty for a plain scalar."""

    @property
    def text(self) -> str:
        """Returns the value, with one character per byte."""
        # Without an `x`, `_TO_ASCII` has replaced nothing.
        if "x" not in self.parsed and self.parsed.isascii():
            return self.parsed
        return "".join(piece.text for piece in self.pieces)

    @property
    def pieces(self) -> list[Piece]:
        """Returns the value in pieces, each with its place in the source. With these, a finding about a
        script or file inside the value can point at the right place in the YAML."""
        source, start, end = self.at
        raw = copied_piece(source, start, end).text
        # Skip the anchor, the tag, and the opening quote or the header line of a block.
        opening = {"|": r"[^\n]*", ">": r"[^\n]*"}.get(self.style, self.style)
        head = re.match(rf"(?:[&!]\S*\s*)*{opening}", raw)
        content_start = head.end() if head else 0
        quote = self.style if self.style in _WORD_PATTERNS else ""
        pieces: list[Piece] = []
        # PyYAML folds only blanks, so the words of the source and of `parsed` are in the same order. Each
        # word is taken from the source, and the blanks before it from `parsed`.
        parsed_index, last_end = 0, start + content_start
        for word in re.compile(_WORD_PATTERNS[quote]).finditer(
            raw, content_start, len(raw) - len(quote)
        ):
            if word.lastindex is None:
                continue
            word_start, word_end = start + word.start(), start + word.end()
            blank = _blanks_at(self.parsed, parsed_index)
            parsed_index += len(blank)
            text = (
                _as_byte_text(self.parsed[parsed_index : parsed_index + 1]) if word[1] else word[2]
            )
            pieces += Piece(blank, last_end, word_start), Piece(text, word_start, word_end)
            parsed_index, last_end = parsed_index + (1 if word[1] else len(text)), word_end
        trailing = self.parsed[parsed_index:]
        # If the words do not line up, as after an escape such as `\x20`, the value becomes one piece.
        if trailing.strip() or parsed_index > len(self.parsed):
            return [Piece(_as_byte_text(self.parsed), start, end)]
        return [piece for piece in (*pieces, Piece(trailing, last_end, last_end)) if piece.text]


class YamlSequence(NamedTuple):
    at: Span
    items: tuple[Node, ...]


class YamlMapping(NamedTuple):
    at: Span
    entries: dict[str, tuple[Scalar, Node]]
    """The key and the value of each entry, including the entries that `<<` has merged in. If a key is
    repeated, its last value applies."""

    def get(self, key: str) -> Node | None:
        return self.entries[key][1] if key in self.entries else None


Node = Scalar | YamlSequence | YamlMapping


def node_at(node: Node | None, path: str) -> Node | None:
    """Returns the node at a path such as `meta.0.name`, in which `0` is the first item of a list."""
    for key in filter(None, path.split(".")):
        if key == "0" and isinstance(node, YamlSequence):
            node = next(iter(node.items), None)
        else:
            node = node.get(key) if isinstance(node, YamlMapping) else None
    return node


def items_at(node: Node | None, path: str = "") -> tuple[Node, ...]:
    """Returns the items of the list at a path. Any other value is the only item."""
    value = node_at(node, path)
    return value.items if isinstance(value, YamlSequence) else () if value is None else (value,)


def children_of(node: Node) -> tuple[Node, ...]:
    """Returns the values of a mapping, or the items of a list."""
    if isinstance(node, YamlMapping):
        return tuple(value for _, value in node.entries.values())
    return node.items if isinstance(node, YamlSequence) else ()


def text_at(node: Node | None, path: str = "") -> str:
    value = node_at(node, path)
    return value.text if isinstance(value, Scalar) else ""


def parse_documents(source: Source, opaque: Iterable[tuple[int, int]] = ()) -> list[Node]:
    """Returns the root of each document in a text. An alias is the same object as its anchor. The ranges in
    `opaque`, such as the tags of a template, are read as plain words."""
    data = bytearray(source.data)
    for start, end in opaque:
        data[start:end] = re.sub(rb"('')|\S", lambda part: part[1] or b"x", source.data[start:end])
    # The byte order mark becomes three line ends, so that the offsets stay valid.
    text = re.sub(rb"\A\xef\xbb\xbf", b"\n\n\n", data).translate(_TO_ASCII).decode()
    loader = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    if loader is yaml.BaseLoader:
        # Ansible uses libyaml, which accepts a tab between words. PyYAML's own parser does not.
        text = re.sub(r"(?<=\S)[ \t]+", lambda blanks: " " * len(blanks[0]), text)
    try:
        return _build_tree(source, yaml.parse(text, loader))
    except yaml.MarkedYAMLError as error:
        at = min(error.problem_mark.index if error.problem_mark else 0, len(text))
        raise YamlError(f"not valid YAML: {error.problem}", source.span(at, at)) from None


def misplaced_no_break_space(source: Source) -> YamlError | None:
    """Returns the error for a no-break space in the indentation or after a key. YAML treats it as a letter,
    and so fails on a later line or not at all."""
    space = re.search(rb"(?m)^[ -]*(?:[\w.]+:)?(\xc2\xa0)", source.data)
    if space is None:
        return None
    return YamlError("a no-break space instead of a space", source.span(*space.span(1)))


def _build_tree(source: Source, events: Iterator[Any]) -> list[Node]:
    items: list[Node] = []
    # For each open collection: its start event, the count of nodes before it, and the items of its parent.
    stack: list[tuple[Any, int, list[Node]]] = []
    # For each anchor: its node, and the number of nodes that an alias to it adds.
    anchors: dict[str, tuple[Node, int]] = {}
    count = 0
    for event in events:
        at, count_before = source.span(event.start_mark.index, event.end_mark.index), count
        node: Node
        if count > MAX_NODES or len(stack) > MAX_DEPTH:
            raise YamlLimitError("the YAML is too large or too deeply nested", at)
        if isinstance(event, yaml.CollectionStartEvent):
            stack.append((event, count, items))
            items = []
            continue
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in anchors:
                raise YamlError("not valid YAML: an alias without an anchor before it", at)
            node, size = anchors[event.anchor]
            items.append(node)
            count += size
            continue
        if isinstance(event, yaml.ScalarEvent):
            node = Scalar(at, event.value, event.style or "")
            # A long text counts as several nodes, because each alias to it has it processed again.
            count += len(event.value) // 64
        elif isinstance(event, yaml.CollectionEndEvent):
            children, is_list = items, isinstance(event, yaml.SequenceEndEvent)
            event, count_before, items = stack.pop()
            at = source.span(event.start_mark.index, at.end)
            node = YamlSequence(at, tuple(children)) if is_list else _build_mapping(at, children)
        else:
            continue
        items.append(node)
        count += 1
        if event.anchor:
            anchors[event.anchor] = node, count - count_before
    return items


def _build_mapping(at: Span, nodes: list[Node]) -> YamlMapping:
    """Returns the mapping for alternating keys and values, with `<<` merged in."""
    pairs = zip(nodes[::2], nodes[1::2], strict=True)
    entries = {key.text: (key, value) for key, value in pairs if isinstance(key, Scalar)}
    _, merged = entries.pop("<<", (None, None))
    for merged_mapping in merged.items if isinstance(merged, YamlSequence) else (merged,):
        if isinstance(merged_mapping, YamlMapping):
            entries = merged_mapping.entries | entries
    return YamlMapping(at, entries)


def _blanks_at(text: str, start: int) -> str:
    """Returns the whitespace at the index `start`."""
    match = re.compile(r"[ \t\r\n]*").match(text, start)
    return match[0] if match else ""


def _as_byte_text(text: str) -> str:
    """Returns the UTF-8 bytes of a text, with one character per byte."""
    return text.encode("utf-8", "replace").decode("latin-1")
