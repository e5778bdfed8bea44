"""Applies edits to a text, and builds edits for corosync.conf that preserve comments and layout."""

from __future__ import annotations

from hadoctor.finding import Edit
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync_tree import Comment, Junk, Pair, Section


def apply(data: bytes, edits: list[Edit]) -> bytes:
    """Returns the text with the edits applied; they must not overlap. Inserted lines get the line endings
    of the text."""
    chunks = []
    offset = 0
    crlf = b"\r\n" in data and data.count(b"\r\n") == data.count(b"\n")
    for edit in sorted(edits, key=lambda edit: (edit.span.start, edit.span.end)):
        text = edit.text.encode("latin-1")
        if crlf and b"\n" in text:
            text = text.replace(b"\r\n", b"\n").replace(b"\n", b"\r\n")
        chunks += [data[offset : edit.span.start], text]
        offset = edit.span.end
    return b"".join([*chunks, data[offset:]])


def delete(node: Pair | Junk | Comment | Section) -> Edit:
    """Deletes the whole line; for a section, everything up to its closing line except the comments."""
    if isinstance(node, Section):
        end = node.close_end if node.closed else node.end
        kept = "".join(node.source.text[comment.start : comment.end] for comment in _comments(node))
        return Edit(Span(node.source, node.start, end), kept)
    return Edit(Span(node.source, node.start, node.end), "")


def _comments(section: Section) -> list[Comment]:
    """Returns the comments of a section and its subsections, in file order."""
    comments: list[Comment] = []
    pending = [section]
    while pending:
        for child in pending.pop().children:
            if isinstance(child, Section):
                pending.append(child)
            elif isinstance(child, Comment):
                comments.append(child)
    return sorted(comments, key=lambda comment: comment.start)


def set_value(pair: Pair, text: str) -> Edit:
    """Replaces the value of a pair."""
    # An empty value directly after the colon (`key:`) needs a space before the new text.
    if (
        pair.value_start == pair.value_end
        and pair.source.data[pair.value_start - 1 : pair.value_start] == b":"
    ):
        text = " " + text
    return Edit(pair.value_span, text)


def rename(pair: Pair, key: str) -> Edit:
    return Edit(pair.key_span, key)


def insert_above(node: Pair | Section, line: str) -> Edit:
    """Inserts a line before a node, with the same indentation."""
    return Edit(
        Span(node.source, node.start, node.start), _indent(node) + line + _line_ending_of(node)
    )


def append(section: Section, line: str) -> Edit:
    """Appends a line to a section, indented like its other content."""
    offset = section.close_start if section.closed else section.end
    return Edit(
        Span(section.source, offset, offset),
        _content_indent(section) + line + _line_ending_of(section),
    )


def prepend(section: Section, line: str) -> Edit:
    """Inserts a line at the beginning of a section."""
    # `Section.end` is the end of the section's opening line, not of the whole section.
    offset = section.end
    return Edit(
        Span(section.source, offset, offset),
        _content_indent(section) + line + _line_ending_of(section),
    )


def _content_indent(section: Section) -> str:
    """Returns the indentation of the section's first pair or subsection; without one, four spaces more than
    its own."""
    for child in section.children:
        if isinstance(child, Pair | Section):
            return _indent(child)
    return _indent(section) + "    "


def _indent(node: Pair | Section) -> str:
    indent_end = node.key_start if isinstance(node, Pair) else node.name_start
    return node.source.text[node.start : indent_end]


def newline(source: Source) -> str:
    """Returns the line ending for a new line that has no neighbour to copy it from."""
    return "\r\n" if b"\r\n" in source.data else "\n"


def _line_ending_of(node: Pair | Section) -> str:
    return "\r\n" if node.source.data[: node.end].endswith(b"\r\n") else "\n"
