"""Chooses what a report quotes of a line in a script, a task or a guide.

Such a line may have a secret in any form. So only what hadoctor has read for a finding is quoted: its
command from the program's name on, its parameter, or its piece of a configuration."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.host_setup import may_have_steps
from hadoctor.collect.inputs.withheld_parts import is_withheld, withhold
from hadoctor.finding import Fix
from hadoctor.model.redaction import shown_bytes
from hadoctor.source import Evidence, Source, Span
from hadoctor.util.secret_values import starred
from hadoctor.util.secrets import secret_places

if TYPE_CHECKING:
    from hadoctor.collect.inputs.passages import FilePassages, Range

ELLIPSIS = "…".encode()

_PUNCTUATION = rb"[\s\"'\\,;&|#$>()\[\]{}`-]"
_SHELL_WORD = (
    rb"\b(?:sudo|time|if|then|elif|else|fi|while|until|do|done|esac|break|continue|true|false)\b"
    rb"|\b(?:exit|return)\b(?: (?:\d{1,3}\b|\$\?))?|!(?=\s)|(?<=\s):(?![^\s;])"
)
_REDIRECTION = rb"\b\d(?=>)|(?<=>&)\d\b|(?:< ?)?/dev/(?:null|stdout|stderr)\b"
"""What a redirection has besides punctuation, unless it names a file."""
_YAML_WORD = rb"\b[\w.]+:(?!\S)|\{\{ *item[\w.]* *\}\}"
_SYNTAX = rb"(?:%s)*" % b"|".join((_PUNCTUATION, _SHELL_WORD, _REDIRECTION, _YAML_WORD))
"""Text without any value, which need not be left out. `patch` can then still apply most diffs."""


class Quotation(NamedTuple):
    """A line with stars for its secrets, and the ranges of it that are left out."""

    data: bytes
    omitted: tuple[Range, ...] = ()

    @property
    def text(self) -> bytes:
        ends = (0, *(end for _, end in self.omitted))
        starts = (*(start for start, _ in self.omitted), len(self.data))
        return ELLIPSIS.join(self.data[end:start] for end, start in zip(ends, starts, strict=True))

    def place(self, start: int, end: int) -> Range:
        """Returns where a range of the line is in `text`. One that is left out is at the ellipsis."""
        first, last = start, end
        for gap_start, gap_end in self.omitted:
            if gap_end <= start:
                first -= gap_end - gap_start - len(ELLIPSIS)
            elif gap_start < start:
                first -= start - gap_start
            if gap_start < end:
                last -= min(gap_end, end) - gap_start - len(ELLIPSIS)
        return first, last


def has_commands(source: Source) -> bool:
    """Returns whether a file is a script, or a playbook or guide with a configuration."""
    is_for_nft = re.match(rb"#!\S*/nft\b", source.data)
    return bool(embedded.container_kind(source) or (embedded.is_script(source) and not is_for_nft))


def quote_line(
    source: Source, number: int, marks: Iterable[Span], *, are_findings: bool = True
) -> Quotation:
    """Returns what may be shown of a line for the `marks` on it. A single word is shown even outside a
    command if a finding is about it, but not if it has only changed."""
    start = source.line_starts[number - 1]
    end = start + len(source.line_bytes(number))
    file = _passages_of(source)
    if file is None or file.is_plain_text(number):
        return Quotation(withhold(source, start, shown_bytes(source, start, end)))
    places = [(min(max(at.start, start), end), min(max(at.end, start), end)) for at in marks]
    quoted = [part for place in places for part in file.quoted_for(number, place)]
    if are_findings:
        if places and not quoted:
            quoted += file.outline((start, end))
        quoted += (word for place in places for word in file.words_at(place))
    gaps = _gaps(source.data, (start, end), sorted(quoted))
    omitted = tuple((first - start, last - start) for first, last in gaps)
    if number not in file.commands:
        return Quotation(withhold(source, start, shown_bytes(source, start, end)), omitted)
    # `shown_bytes` would take a command for the arguments of its wrapper. A command in quotes, as for ssh,
    # shows some of its secrets only by itself.
    secrets = (
        (first - start + secret_start, first - start + secret_end)
        for first, last in set(quoted)
        for secret_start, secret_end in secret_places(source.data[first:last])
    )
    return Quotation(withhold(source, start, starred(source.masked(start, end), secrets)), omitted)


def repeats_omitted_text(fix: Fix) -> bool:
    """Returns whether a fix rewrites several lines, of which a report would leave something out."""
    spans = (at for at, text in fix.edits if text and at.last.line > at.line)
    return any(
        quote_line(at.source, number, [at], are_findings=False).omitted
        for at in spans
        for number in range(at.line, at.last.line + 1)
    )


def repeats_withheld_text(fix: Fix) -> bool:
    """Returns whether a fix writes something that a report withholds at its old place."""
    written = "\n".join(edit.text for edit in fix.edits)
    for at, _ in fix.edits:
        for word in re.compile(rb"[\w\x80-\xff]+").finditer(at.source.data, at.start, at.end):
            if is_withheld(at.source.span(*word.span())) and word[0].decode("latin-1") in written:
                return True
    return False


def _gaps(data: bytes, line: Range, quoted: Sequence[Range]) -> Iterator[Range]:
    """Yields what is left out around the sorted ranges `quoted`. Adjoining blanks and quotes stay."""
    line_start, line_end = line
    position = line_start
    for start, end in (*quoted, (line_end, line_end)):
        gap = data[position:start]
        if not re.fullmatch(_SYNTAX, gap):
            after_quoted = b" \t" if position == line_start else b" \t\"';,"
            before_quoted = b" \t" if start == line_end else b" \t\"'"
            yield start - len(gap.lstrip(after_quoted)), position + len(gap.rstrip(before_quoted))
        position = max(position, end)


@lru_cache(maxsize=8)
def _passages_of(source: Source) -> FilePassages | None:
    if isinstance(source, Evidence):
        return None
    if not (has_commands(source) or may_have_steps(source.data)):
        return None
    from hadoctor.collect.inputs.passages import FilePassages

    return FilePassages(source)
