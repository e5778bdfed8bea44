"""Makes unified diffs without secrets, in linear time. difflib alone takes minutes for thousands of similar
changes."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from difflib import Match, SequenceMatcher
from typing import NamedTuple

from hadoctor.collect.inputs.quotations import has_commands, quote_line
from hadoctor.collect.inputs.withheld_parts import file_parts, is_withheld, withhold
from hadoctor.model.public.messages import WithheldValues
from hadoctor.model.redaction import NearbySecrets, shown_bytes
from hadoctor.source import Source, Span, decode_for_display
from hadoctor.util.edit_distance import count_equal_at_start

WINDOW_LINES = 150
"""The number of lines that are compared at once, if the text can be cut there."""
_VALUE = r"""(?:(?<==)|(?<=: ))(?:"[^"]*"|'[^']*'|[^\s"']+)"""
_Opcode = tuple[str, int, int, int, int]
"""A tag such as "equal", the start and end in the old lines, and the start and end in the new ones."""


class _ReplacedValues:
    """The withheld values in the lines that a change replaces. They stay withheld even if the change gives
    their parameter a public name, because that name may be a wrong guess."""

    def __init__(self, old: Source, new: Source) -> None:
        kept_lines = set(new.data.split(b"\n"))
        lines = enumerate(old.data.split(b"\n"), 1)
        replaced = {number for number, line in lines if line not in kept_lines}
        parts = [
            part
            for part in file_parts(old)
            if part.is_public or (not part.is_prose and old.line_number(part.start) in replaced)
        ]
        self._words = WithheldValues([(old.data, parts)])
        self._values = {
            decode_for_display(old.data[part.start : part.end]).strip("\"'")
            for part in parts
            if not part.is_public
        }

    def mask(self, line: str) -> str:
        def value(match: re.Match[str]) -> str:
            is_withheld_value = match[0].strip("\"'") in self._values
            return re.sub(r"[^\s\"']", "*", match[0]) if is_withheld_value else match[0]

        return self._words.mask(re.sub(_VALUE, value, line)) if self._values else line


class _Texts(NamedTuple):
    """Both sides of a diff."""

    old: Source
    new: Source
    secrets: tuple[NearbySecrets, ...]

    def mask(self, line: str) -> str:
        """A secret in one text is masked in the other too, where its name may be damaged."""
        for secrets in self.secrets:
            line = secrets.mask_copied_text(line)
        return line


def masked_diff(
    before: bytes,
    after: bytes,
    old_name: str,
    new_name: str,
    context: int = 3,
    *,
    is_own_edit: bool = False,
    is_generated: bool = False,
) -> list[str]:
    """Returns a unified diff without secrets. `is_own_edit` says that hadoctor has written the lines that
    are inserted, so they are not commands of an unknown program. With `is_generated`, it has written
    all of `after`."""
    if before == after:
        return []
    own_lines = _inserted_lines(before, after) if is_own_edit else []
    if is_generated:
        own_lines = _new_lines(before, after)
    # UTF-16 and colour codes would hide a secret from the mask, but not from the reader.
    old, new = (
        Source(old_name, re.sub(rb"\0|\x1b\[[0-9;]*m|\x1b\(B", b"", data))
        for data in (before, after)
    )
    texts = _Texts(old, new, tuple(NearbySecrets((source.whole,)) for source in (old, new)))
    shown = _lines_to_show(before, after, texts, own_lines)
    if has_commands(Source(old_name, before)):
        hunks = list(_quoted_hunks(texts, shown, own_lines))
    else:
        hunks = list(_withholding_hunks(texts, shown, own_lines, context))
    lines = [line for hunk in hunks for line in hunk.split("\n")]
    replaced = _ReplacedValues(old, new)
    lines = [replaced.mask(line) if line.startswith("+") else line for line in lines]
    return [_file_header("---", old_name), _file_header("+++", new_name), *lines] if lines else []


def _file_header(sign: str, name: str) -> str:
    """Returns the line that names a file. `patch` ends the name at a space, unless a tab follows it."""
    return f"{sign} {name}\t" if " " in name else f"{sign} {name}"


def is_verbatim(diff: Sequence[str], before: bytes, after: bytes) -> bool:
    """Returns whether a diff hides and escapes nothing, so that `patch` turns `before` into `after`."""
    old, new = (set(data.split(b"\n")) for data in (before, after))
    lines = ((line[0], line[1:].encode(errors="replace")) for line in diff[2:])
    return all(text in (new if sign == "+" else old) for sign, text in lines if sign in " +-")


def _quoted_hunks(
    texts: _Texts, shown: tuple[list[str], list[str]], own_lines: Collection[int]
) -> Iterator[str]:
    """Yields the hunks for a script, a playbook or a document, with only the commands that change. All else
    can have a secret in any form."""

    def quoted(source: Source, index: int, line: str, counterpart: bytes) -> str:
        changed = _changed_part(source, index + 1, counterpart)
        quotation = quote_line(source, index + 1, [changed], are_findings=False)
        if not (quotation.omitted or is_withheld(_line_span(source, index))):
            return line
        first, newline, note = line.partition("\n")
        ending = ("\r" if first.endswith("\r") else "") + newline + note
        return texts.mask(decode_for_display(quotation.text)) + ending

    for tag, i, i_end, j, j_end in _WindowedMatcher(*shown).get_opcodes():
        if tag == "equal":
            continue
        is_paired = i_end - i == j_end - j
        yield _hunk_header(i, i_end, j, j_end)
        for n in range(i, i_end):
            counterpart = texts.new.line_bytes(n - i + j + 1) if is_paired else b""
            yield "-" + quoted(texts.old, n, shown[0][n], counterpart)
        for n in range(j, j_end):
            counterpart = texts.old.line_bytes(n - j + i + 1) if is_paired else b""
            line = shown[1][n]
            if n in own_lines:
                yield "+" + _withheld_line(texts.new, n, line, is_own=True)
            else:
                yield "+" + quoted(texts.new, n, line, counterpart)


def _withholding_hunks(
    texts: _Texts, shown: tuple[list[str], list[str]], own_lines: Collection[int], context: int
) -> Iterator[str]:
    """Yields the hunks for a configuration. A context line with stars would make `patch` fail, so the
    context ends before it."""
    old, new = (
        [_withheld_line(source, n, line, is_own=n in own) for n, line in enumerate(lines)]
        for source, lines, own in ((texts.old, shown[0], ()), (texts.new, shown[1], own_lines))
    )

    def is_intact(index: int) -> bool:
        raw = decode_for_display(texts.old.line_bytes(index + 1))
        return old[index].count("*") == raw.count("*")

    for group in _WindowedMatcher(*shown).get_grouped_opcodes(context):
        for hunk in _split_at_hidden_context(group, is_intact):
            yield from _hunk_lines(hunk, old, new)


def _split_at_hidden_context(
    group: Sequence[_Opcode], is_intact: Callable[[int], bool]
) -> Iterator[Sequence[_Opcode]]:
    """Yields the hunks for a group of changes, without the context lines that are not intact."""
    hidden = [
        n
        for tag, i, i_end, *_ in group
        if tag == "equal"
        for n in range(i, i_end)
        if not is_intact(n)
    ]
    if not hidden:
        yield group
        return
    bounds = zip((group[0][1] - 1, *hidden), (*hidden, group[-1][2]), strict=True)
    for before, after in bounds:
        changes = [code for code in group if code[0] != "equal" and before < code[1] <= after]
        if changes:
            (_, first, _, new_first, _), (_, _, last, _, new_last) = changes[0], changes[-1]
            # To `patch`, uneven context means that the hunk is at one end of the file.
            size = min(first - before - 1, after - last)
            yield [
                ("equal", first - size, first, new_first - size, new_first),
                *group[group.index(changes[0]) : group.index(changes[-1]) + 1],
                ("equal", last, last + size, new_last, new_last + size),
            ]


def _line_span(source: Source, index: int) -> Span:
    start = source.line_starts[index]
    return source.span(start, start + len(source.line_bytes(index + 1)))


def _withheld_line(source: Source, index: int, line: str, *, is_own: bool) -> str:
    """Returns a line of a diff with stars for what is withheld. A comment that hadoctor has written stays."""
    at = _line_span(source, index)
    if not is_withheld(at) or (is_own and line.lstrip().startswith("#")):
        return line
    text = decode_for_display(withhold(source, at.start, shown_bytes(*at)))
    first, newline, note = line.partition("\n")
    # `line` may have further stars, for a secret that was only recognised in the other text.
    if len(text) == len(first.removesuffix("\r")):
        text = "".join("*" if old == "*" else new for old, new in zip(first, text, strict=False))
    return text + ("\r" if first.endswith("\r") else "") + newline + note


def _changed_part(source: Source, number: int, other: bytes) -> Span:
    """Returns the part of a line that differs from the line `other`."""
    line, start = source.line_bytes(number), source.line_starts[number - 1]
    same_start = count_equal_at_start(line, other)
    same_end = count_equal_at_start(line[same_start:][::-1], other[same_start:][::-1])
    return source.span(start + same_start, start + len(line) - same_end)


def _new_lines(before: bytes, after: bytes) -> list[int]:
    old, new = (decode_for_display(data).split("\n") for data in (before, after))
    changes = (code for code in _WindowedMatcher(old, new).get_opcodes() if code[0] != "equal")
    return [index for *_, start, end in changes for index in range(start, end)]


def _inserted_lines(before: bytes, after: bytes) -> list[int]:
    """Returns the indexes of the lines of `after` that neither replace nor copy a line."""
    old, new = (decode_for_display(data).split("\n") for data in (before, after))
    known = {line.lstrip("# \t") for line in old}
    return [
        index
        for tag, _, _, start, end in _WindowedMatcher(old, new).get_opcodes()
        if tag == "insert"
        for index in range(start, end)
        if new[index].lstrip("# \t") not in known
    ]


def _lines_to_show(
    before: bytes, after: bytes, texts: _Texts, own_lines: Collection[int]
) -> tuple[list[str], list[str]]:
    """Returns the lines of both texts, with secrets masked. In the `own_lines` of `after`, only named
    secrets are."""
    old, new, _ = texts
    masked = [
        decode_for_display(shown_bytes(source, 0, len(source.data))).split("\n")
        for source in (old, new)
    ]
    if own_lines:
        only_named = decode_for_display(new.masked(0, len(new.data))).split("\n")
        for index in own_lines:
            masked[1][index] = only_named[index]
    unchanged = set(masked[0]).intersection(masked[1])

    def lines(data: bytes, stripped: Source, masked_lines: list[str]) -> list[str]:
        """Returns the lines of one text. A line without a secret keeps its original bytes."""
        result = []
        for raw, bare, hidden in zip(
            decode_for_display(data).split("\n"),
            decode_for_display(stripped.data).split("\n"),
            masked_lines,
            strict=True,
        ):
            # A line that differs between the texts may have a secret that was only recognised in the other.
            line = hidden if hidden in unchanged else texts.mask(hidden)
            result.append(raw if line == bare else line)
        *ended, last = result
        return [*ended, f"{last}\n\\ No newline at end of file"] if last else ended

    return lines(before, old, masked[0]), lines(after, new, masked[1])


def _hunk_lines(hunk: Sequence[_Opcode], before: list[str], after: list[str]) -> Iterator[str]:
    yield _hunk_header(hunk[0][1], hunk[-1][2], hunk[0][3], hunk[-1][4])
    for tag, i, i_end, j, j_end in hunk:
        yield from ((" " if tag == "equal" else "-") + line for line in before[i:i_end])
        if tag != "equal":
            yield from ("+" + line for line in after[j:j_end])


def _hunk_header(i: int, i_end: int, j: int, j_end: int) -> str:
    return f"@@ -{_format_range(i, i_end)} +{_format_range(j, j_end)} @@"


def _format_range(start: int, end: int) -> str:
    """Returns a range of lines as a hunk header writes it: `first,count`, counted from 1. A single line has
    no count, and an empty range names the line before it."""
    return str(end) if end - start == 1 else f"{min(start + 1, end)},{end - start}"


class _WindowedMatcher(SequenceMatcher[str]):
    """A SequenceMatcher that compares long texts window by window."""

    def __init__(self, before: list[str], after: list[str]) -> None:
        super().__init__(None, [], [])
        self.before, self.after = before, after

    def get_matching_blocks(self) -> list[Match]:
        blocks = [Match(0, 0, 0)]
        i = j = 0
        for i_end, j_end in self._window_ends():
            window = SequenceMatcher(None, self.before[i:i_end], self.after[j:j_end])
            # difflib ends each list with a block of size 0. Blocks that touch across a window's end are
            # joined.
            for before_index, after_index, size in window.get_matching_blocks()[:-1]:
                last = blocks[-1]
                if (last.a + last.size, last.b + last.size) == (i + before_index, j + after_index):
                    blocks[-1] = last._replace(size=last.size + size)
                else:
                    blocks.append(Match(i + before_index, j + after_index, size))
            i, j = i_end, j_end
        return [*blocks, Match(i, j, 0)]

    def _window_ends(self) -> Iterator[tuple[int, int]]:
        """Yields the indexes in both texts at which windows end: at lines that occur once in each text."""
        counts = Counter(self.before + self.after)
        index_in_after = {line: j for j, line in enumerate(self.after) if counts[line] == 2}
        last = (0, 0)
        for i, line in enumerate(self.before):
            if i >= last[0] + WINDOW_LINES and index_in_after.get(line, -1) > last[1]:
                last = (i, index_in_after[line])
                yield last
        yield len(self.before), len(self.after)
