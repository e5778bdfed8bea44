"""Defines the `hadoctor:` comments that suppress findings in any notation, and finds those of a
corosync.conf."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Comment, Document, Section
from hadoctor.syntax.derived import original_span


def relocate_suppression_comment(comment: SuppressionComment) -> SuppressionComment:
    """Returns the comment with its place and lines in the user's file."""
    source = comment.at.source
    starts = source.line_starts
    first, last = (min(line, len(starts)) for line in (comment.first_line, comment.last_line))
    end = starts[last - 1] + len(source.line_bytes(last))
    lines = original_span(Span(source, starts[first - 1], end))
    return SuppressionComment(comment.text, original_span(comment.at), lines.line, lines.last.line)


SUPPRESSION_PREFIX = b"hadoctor:"


class SuppressionComment(NamedTuple):
    """A `hadoctor:` comment, such as `# hadoctor: ignore[TOT006]`. It applies to some lines below it."""

    text: str
    at: Span
    first_line: int
    last_line: int


def corosync_suppression_comments(document: Document) -> tuple[SuppressionComment, ...]:
    """Returns the `hadoctor:` comments of a corosync.conf. Each applies to the next line that is
    neither a comment nor blank."""
    if SUPPRESSION_PREFIX not in document.source.data:
        return ()
    suppression_comments = []
    for comment in _comments(document.root):
        if SUPPRESSION_PREFIX.decode() in comment.text:
            line = _next_line(comment)
            suppression_comments.append(SuppressionComment(comment.text, comment.span, line, line))
    return tuple(suppression_comments)


def _comments(root: Section) -> Iterator[Comment]:
    pending = list(reversed(root.children))
    while pending:
        node = pending.pop()
        if isinstance(node, Comment):
            yield node
        elif isinstance(node, Section):
            pending.extend(reversed(node.children))


def _next_line(comment: Comment) -> int:
    """Returns the number of the next line that is neither a comment nor blank."""
    source = comment.source
    line = source.line_number(comment.start) + 1
    while line <= len(source.line_starts):
        text = source.line_bytes(line).strip()
        if text and not text.startswith(b"#"):
            break
        line += 1
    return line
