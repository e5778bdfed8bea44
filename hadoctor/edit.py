"""Applies edits to a text, and builds edits for corosync.conf that preserve comments and layout."""

from __future__ import annotations

import re

from hadoctor.finding import Applicability, Edit, Fix
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync_tree import Comment, Junk, Pair, Section

_COMMENTED_LINE = re.compile(r"(?P<indent>[ \t]*)(?![ \t])(?:(?!key\b)[^#]*[ \t])?(?P<comment>#.*)")
"""Matches a line of a corosync.conf that has a comment. In the secret `key`, a `#` belongs to the value."""
_COMMENT = re.compile(
    r"(?<!\S)#(?!(?:uname|id|kind|is_dc|cluster-name|site-name)\b)([^\n]*)|<!--([^>]*)"
)
"""Matches a comment in any notation. Pacemaker's own node attributes also begin with `#`."""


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


def unsafe_if_comment_is_lost(fix: Fix) -> Fix:
    """Returns the fix as an unsafe one if it would delete the text of a comment."""
    if fix.applicability is not Applicability.SAFE:
        return fix
    written = "\n".join(edit.text for edit in fix.edits)
    replaced = (edit.span.source.text[edit.span.start : edit.span.end] for edit in fix.edits)
    comments = (
        match[1] or match[2] or "" for text in replaced for match in _COMMENT.finditer(text)
    )
    if all(word in written for comment in comments for word in re.findall(r"(?a)\w+", comment)):
        return fix
    return fix._replace(applicability=Applicability.UNSAFE)


def delete(node: Pair | Junk | Comment | Section) -> Edit:
    """Deletes the whole line; for a section, everything up to its closing line. Comments stay, each on a
    line of its own."""
    if isinstance(node, Section):
        end = node.close_end if node.closed else node.end
    else:
        end = node.end
    lines = node.source.text[node.start : end].split("\n")
    kept = filter(None, map(_COMMENTED_LINE.fullmatch, lines))
    comments = "".join(f"{line['indent']}{line['comment']}\n" for line in kept)
    return Edit(
        Span(node.source, node.start, end), comments if isinstance(node, Pair | Section) else ""
    )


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
