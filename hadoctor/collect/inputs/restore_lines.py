"""Undoes what terminals, mail programs and tools such as grep do to logs and the output of commands.

Unlike in a configuration, only some of the lines may be altered."""

from __future__ import annotations

import codecs
import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, groupby, pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.restore import (
    BOM,
    SHELL_PROMPT,
    TERMINAL_ESCAPES,
    WRAP_WIDTHS,
    Alteration,
    as_displayed,
    has_pager_mark,
    wide_encoding,
)
from hadoctor.facts.logs.records import known_host, parse_record
from hadoctor.facts.logs.timestamps import MONTH, parse_stamp

_TIME = (
    rf"(?:(?:{MONTH})\.? {{1,5}}\d\d? |(?:[A-Z][a-z]{{2}} )?2\d{{3}}[-/]\d\d[-/]\d\d[ T_])"
    r"\d\d:\d\d:\d\d(?! 2\d{3}\b|$)|[12]\d{9}\.\d{6} "
)
"""The time with which a log line begins. A time with a year after it is part of a message."""
_LOG_LINE = re.compile(rf"(?:[\w.-]{{1,40}}\([\w.:-]{{1,200}}\)\[\d+\]:\s+)?(?:{_TIME})")
"""The beginning of a log line. Older agents write their name before the time."""
_STATUS_ITEM = re.compile(r" {0,12}\* ")
_OWN_LINE = re.compile(
    rf"{SHELL_PROMPT}|\s*$| {{16}}|-- |░░|```|~~~|\{{(?:code|noformat)|\[/?(?i:code)|[#$] |\.\.\.$|\[\.\.\."
    r"|[A-Z][A-Za-z ]{3,40}:$|\[ *\d+\.\d{6}\] "
)
"""A line that is never the rest of a wrapped one: a prompt, a blank line, a further line of a message in the
journal, a remark of journalctl, markup, a gap, a heading, or a line of dmesg."""
_QUOTE = re.compile(r" {0,3}>(?: ?>){0,9}(?: |(?!>))")
_NUMBERED = (
    (Alteration.NUMBERS, re.compile(r"(?=[ \d]{5,7}\d(?:\s|$)) *(\d{1,8})(?:\s|$)")),
    # The slots of sbd and the interfaces of `ip` have numbers of their own.
    (Alteration.NUMBERS, re.compile(r" {0,4}(\d{1,8})(?:\t(?!\S+\t[a-z]+\b)|$)")),
    (
        Alteration.GREP,
        re.compile(
            rf"(?!{_TIME}|\d\d:\d\d:\d\d )(?:[\w./-]{{1,120}}\.(?:txt|log|out)[:-])?"
            r"(\d{1,8})[:-](?! \S+ +(?:<|inet))"
        ),
    ),
)
"""The forms of line numbers. They only count as such if they rise from line to line."""
_BEFORE_TIME = (
    (Alteration.NUMBERS, re.compile(rf" {{0,9}}\d{{1,9}}(?:\s{{1,8}}|[:-])(?=<\d+>|{_TIME})")),
    (Alteration.GREP, re.compile(rf"[\w./-]{{1,120}}:(?:\d{{1,9}}:)?(?=<\d+>|(?! ){_TIME})")),
    (Alteration.PRIORITY, re.compile(rf"<\d{{1,3}}>(?:1 )?(?={_TIME})")),
)
"""What may precede the time in a single log line."""
_HOST_PREFIX = re.compile(
    r"(?![A-Z][A-Za-z]*:|(?:error|warning|notice|info|crit|debug|kernel|\d+):)([\w.-]{1,255}):(?: |$)"
)
_COMMAND_OUTPUT = re.compile(r"$|\t| *\* |-{5}|.{0,80}(?:\{|[a-z]:)$|\S{1,80}\[\d+\]: ")
"""A line that shows that the word before it is a host, and not the program that has logged it."""
_PARALLEL_SHELL = re.compile(r"\b(?:pdsh|clush)(?: -[wgxl] ?\S+| -\S+)* +['\"]?(?:sudo )?([^'\"]*)")
_PADDING = re.compile(r"(?<=.{69}[\w='-]) {20,}(?=[\w='-])")
"""The blanks with which a terminal has filled up a row, in the middle of a word."""
_SAMPLE_SIZE = 65536
_BLOCK_SIZE = 262144


class RestoredLines(NamedTuple):
    """The lines of a text, and the alterations that were undone to get them."""

    lines: list[str]
    alterations: tuple[Alteration, ...]


def restore_output(lines: list[str], *, prompts: bool = False) -> RestoredLines:
    """Removes prefixes from the lines of logs and command output, joins wrapped lines, and detects cut ones.

    Every line keeps its number. The exception is the output of a parallel shell if `prompts` is set: it is
    sorted by host, and each host gets a prompt."""
    found: list[Alteration] = []

    def undo(alteration: Alteration, restored: list[str]) -> list[str]:
        if restored != lines:
            found.append(alteration)
        return restored

    widths = [len(line) for line in lines]
    hosts = [""] * len(lines)
    # Prefixes can be nested in any order. Two rounds cover what people do.
    for _ in range(2):
        before = len(found)
        if Alteration.QUOTED not in found:
            lines = undo(Alteration.QUOTED, _without_prefix(_QUOTE, lines))
        for alteration, number in _NUMBERED:
            if alteration not in found and _are_numbered(number, lines):
                lines = undo(alteration, _without_prefix(number, lines))
        if not any(hosts) and any(hosts := _hosts_of_lines(lines)):
            lines = undo(Alteration.HOST, list(map(_without_host, hosts, lines)))
        for alteration, prefix in _BEFORE_TIME:
            lines = undo(
                alteration,
                [
                    line if _LOG_LINE.match(line) else _without_prefix(prefix, [line])[0]
                    for line in lines
                ],
            )
        if len(found) == before:
            break
    lines = undo(Alteration.WRAPPED, _unwrapped(lines, widths))
    unpadded = [
        _PADDING.sub("", line) if " " * 20 in line and _is_entry(line) else line for line in lines
    ]
    lines = undo(Alteration.WRAPPED, unpadded)
    if _cut_lines(lines) or any(line.startswith("Hint: Some lines were ellip") for line in lines):
        found.append(Alteration.CUT)
    if prompts and any(hosts):
        lines = _with_prompts(lines, hosts)
    return RestoredLines(lines, tuple(dict.fromkeys(found)))


def restored_stream(chunks: Iterable[bytes]) -> tuple[Iterator[bytes], tuple[Alteration, ...]]:
    """Restores a log of any size. Returns its chunks, and the alterations that its head shows. If the head
    shows none, colour codes are still removed from all chunks, as journalctl colours only a few lines."""
    head, stream = peek(chunks)
    decoded: tuple[Alteration, ...] = ()
    if encoding := wide_encoding(head):
        decoded = (Alteration.UTF16 if "16" in encoding else Alteration.UTF32,)
        texts = codecs.iterdecode(stream, encoding, "replace")
        head, stream = peek(text.replace("\ufeff", "").encode() for text in texts)
    alterations = _restore_block(head)[1]
    if not alterations:
        escapes = TERMINAL_ESCAPES.encode()
        return (re.sub(escapes, b"", part) if b"\x1b" in part else part for part in stream), decoded
    return (_restore_block(block)[0] for block in _blocks(stream)), (*decoded, *alterations)


def peek(chunks: Iterable[bytes]) -> tuple[bytes, Iterator[bytes]]:
    """Returns the head of a stream, and the whole stream. If the stream breaks off within its head, the
    error is raised only after the data before it."""
    rest, taken = iter(chunks), list[bytes]()

    def failing(error: Exception) -> Iterator[bytes]:
        yield from ()  # makes this a generator, so that the error is raised only when it is read
        raise error

    try:
        while sum(map(len, taken)) < _SAMPLE_SIZE and (chunk := next(rest, None)) is not None:
            taken.append(chunk)
    except Exception as error:
        if not any(taken):
            raise
        rest = failing(error)
    return b"".join(taken)[:_SAMPLE_SIZE], chain(taken, rest)


def count_log_lines(head: bytes) -> tuple[int, list[str]]:
    """Returns the number of lines with a readable time in a restored log, and the lines that should have
    one: those that look like a log line, or directly follow one."""
    timed, untimed, follows = 0, [], False
    for line in head.decode("utf-8", "replace").replace("\0", "").splitlines():
        start = _LOG_LINE.match(line)
        if readable := bool(start and (parse_stamp(line) or "]:" in start[0])):
            timed += 1
        elif start or (
            not _OWN_LINE.match(line)
            and (follows or re.match(r".{0,40}\d\d:\d\d:\d\d.{0,99}\[\d+\]", line))
        ):
            untimed.append(line)
        follows = readable
    return timed, untimed


def _blocks(chunks: Iterable[bytes]) -> Iterator[bytes]:
    """Yields a stream in blocks that end before a line with a time, so that wrapped lines stay together."""
    block = b""
    for chunk in chunks:
        if len(block) >= _BLOCK_SIZE:
            starts = re.finditer(rb"\n(?=.{0,80}\d\d:\d\d:\d\d)", block[-8192:])
            end = max((start.end() - 8192 for start in starts), default=len(block))
            yield block[:end]
            block = block[end:]
        block += chunk
    yield block


def _restore_block(data: bytes) -> tuple[bytes, tuple[Alteration, ...]]:
    """Restores some lines of a log. A cut line also loses its last word, which may be half a name."""
    displayed = as_displayed(data)
    text = displayed.text.removeprefix(BOM).encode("latin-1").decode("utf-8", "surrogateescape")
    spaced = text.replace("\u00a0", " ")
    lines, alterations = restore_output([line.rstrip("\r") for line in spaced.split("\n")])
    # In an intact log, a no-break space is part of a message.
    if re.search(r"\d\d:\d\d:\d\d\S*?\u00a0", text):
        alterations = (Alteration.SPACES, *alterations)
    if Alteration.CUT in alterations:
        for at in _cut_lines(lines):
            lines[at] = lines[at].rpartition(" ")[0]
    restored = "\n".join(lines).encode("utf-8", "surrogateescape")
    return restored, (*displayed.alterations, *alterations)


def _without_prefix(prefix: re.Pattern[str], lines: Sequence[str]) -> list[str]:
    return [line[match.end() :] if (match := prefix.match(line)) else line for line in lines]


def _are_numbered(number: re.Pattern[str], lines: Sequence[str]) -> bool:
    """Returns whether several lines that are close together begin with rising numbers."""
    numbered = [(at, int(match[1])) for at, match in enumerate(map(number.match, lines)) if match]
    rising = sum(old < new and at - before < 5 for (before, old), (at, new) in pairwise(numbered))
    return rising >= max(2, 0.75 * (len(numbered) - 1))


def _hosts_of_lines(lines: Sequence[str]) -> list[str]:
    """Returns for each line the host that a parallel shell has put in front of it, or an empty string."""
    hosts: list[str] = []
    for prefixed, group in groupby(map(_HOST_PREFIX.match, lines), bool):
        matches = list(group)
        names = [match[1] if match else "" for match in matches]
        rests = [match.string[match.end() :] for match in matches if match]
        # Lines of the form 'key: value' look the same, but begin with different words.
        is_output = prefixed and (
            (hosts and _PARALLEL_SHELL.search(lines[len(hosts) - 1][:400]))
            or 2 * sum(bool(_LOG_LINE.match(rest)) for rest in rests) >= len(rests)
            or (len(names) >= 3 * len(set(names)) and any(map(_COMMAND_OUTPUT.match, rests)))
        )
        hosts += names if is_output else [""] * len(names)
    return hosts


def _without_host(host: str, line: str) -> str:
    """Removes the prefix of a parallel shell. A log line that names no host gets this one."""
    line = line[len(host) + 2 :] if host else line
    if host and (stamp := parse_stamp(line)) and not known_host(parse_record(line, 0, 0).host):
        rest = re.sub(r"^ localhost\S*", "", line[stamp.end :])
        named = f"{line[: stamp.end]} {host}{rest}"
        return named if parse_record(named, 0, 0).host == host else line
    return line


def _with_prompts(lines: Sequence[str], hosts: Sequence[str]) -> list[str]:
    """Returns the lines with the output of each host of a parallel shell after a prompt of that host."""
    result: list[str] = []
    for prefixed, group in groupby(zip(hosts, lines, strict=True), lambda pair: bool(pair[0])):
        outputs: dict[str, list[str]] = {}
        for host, line in group:
            outputs.setdefault(host, []).append(line)
        typed = _PARALLEL_SHELL.search(result[-1][:400]) if prefixed and result else None
        if typed:
            result.pop()
        for host, output in outputs.items():
            # A log line names its host, so a prompt would only shift the line numbers.
            if typed or (len(outputs) > 1 and not _LOG_LINE.match(output[0])):
                result.append(f"[root@{host} ~]# {typed[1] if typed else ''}".rstrip())
            result += output
    return result


def _is_entry(line: str) -> bool:
    """Returns whether a line begins a message of a log or an item of a status."""
    return bool(_LOG_LINE.match(line) or _STATUS_ITEM.match(line))


def _unwrapped(lines: list[str], widths: Sequence[int]) -> list[str]:
    """Joins the lines that were wrapped at one width. `widths` are their lengths with all prefixes.

    To keep the line numbers, a blank line is inserted for each joined one, before the next log line or blank
    line."""
    entries = [at for at, line in enumerate(lines) if _is_entry(line)]
    width = max((widths[at] for at in entries), default=0)
    if width not in WRAP_WIDTHS:
        return lines

    def is_rest(at: int) -> bool:
        return at < len(lines) and not _is_entry(lines[at]) and not _OWN_LINE.match(lines[at])

    def is_full(at: int) -> bool:
        # A blank at the end of a row is often lost. A tab takes one column or several.
        columns = widths[at] + len(lines[at].expandtabs()) - len(lines[at])
        return width - 2 <= widths[at] <= width or columns == width

    def overflows(at: int) -> bool:
        # Quoting that was added later makes the width uncertain by a few columns.
        return widths[at] + len(lines[at + 1].lstrip().partition(" ")[0]) >= width - 4

    # An indented line after an item of a status is a part of its layout.
    continued_entries = [
        at
        for at in entries
        if is_rest(at + 1) and (_LOG_LINE.match(lines[at]) or not lines[at + 1].startswith(" "))
    ]
    # A terminal wraps a line at the exact width, even within a word. A mail program wraps it between words.
    exact = [at for at in continued_entries if widths[at] == width]
    # At the widths of mail programs (68 to 79), a few messages can fill their lines by chance, so four
    # different full lines are required there.
    folded = [
        re.sub(r"\d", "", line)
        for at, line in enumerate(lines)
        if widths[at] == width and is_rest(at + 1)
    ]
    enough = len(set(folded)) >= 4 if 68 <= width < 80 else len(folded) >= 2
    # At least 60% of the continued entries must have the exact width, and 90% must fill their row.
    wraps_within_words = (
        exact
        and enough
        and min(len(exact) / 0.6, sum(map(is_full, continued_entries)) / 0.9)
        >= len(continued_entries)
    )
    in_logs = [at for at in continued_entries if _LOG_LINE.match(lines[at])]
    # Wrapping between words is assumed if, in 80% of the continued log lines, the next word would not have
    # fitted.
    if not wraps_within_words and sum(map(overflows, in_logs)) < max(2, 0.8 * len(in_logs)):
        return lines
    rows: list[list[str]] = []
    padding = 0
    for at, line in enumerate(lines):
        if at and wraps_within_words and is_full(at - 1) and is_rest(at):
            lost = width - widths[at - 1] if widths[at - 1] >= width - 2 else 0
            rows[-1].append(" " * lost + line)
        elif (
            at
            and not wraps_within_words
            and _LOG_LINE.match(rows[-1][0])
            and is_rest(at)
            and overflows(at - 1)
        ):
            # Some programs also break a line after a hyphen.
            rows[-1].append(
                ("" if re.search(r"(?:\w-| )$", lines[at - 1][-2:]) else " ") + line.lstrip()
            )
        else:
            if not line or _LOG_LINE.match(line):
                rows += [[""]] * padding
                padding = 0
            rows.append([line])
            continue
        padding += 1
    return ["".join(row) for row in rows] + [""] * padding


def _cut_lines(lines: Sequence[str]) -> list[int]:
    """Returns the indexes of the lines whose end was cut off."""
    lengths = [len(line) if _is_entry(line) else 0 for line in lines]
    marked = {
        len(line)
        for at, line in enumerate(lines)
        if (has_pager_mark(line) or (lengths[at] and line.endswith("…")))
        and len(line) >= max(lengths[max(0, at - 3) : at + 4])
    }
    if marked:
        return [at for at, line in enumerate(lines) if len(line) in marked and line[-1] in ">…"]
    width = max(lengths, default=0)
    full = [at for at, length in enumerate(lengths) if length == width and width in WRAP_WIDTHS]
    # Repeated messages and the rows of a table also end in one column. Cut lines differ in the lengths of
    # their words, and in their last character.
    layouts = {tuple(map(len, lines[at].split())) for at in full}
    ends = {re.sub(r"\d", "0", lines[at][-1]) for at in full}
    many = len(layouts) >= 5 or (len(layouts) >= 3 and len(full) >= 0.3 * sum(map(bool, lengths)))
    nearly_all = len(layouts) >= 2 and len(full) >= max(3, 0.75 * sum(map(bool, lengths)))
    # A status has few long lines, but its heading is one of them.
    has_cut_heading = any(
        len(line) == width and "Current DC: " in line and not re.search("quorum|NONE", line)
        for line in lines
    )
    has_cut_item = any("Current DC: " not in lines[at] for at in full)
    if nearly_all or (has_cut_heading and has_cut_item):
        return full
    # systemd ends its own messages about what it is doing with three dots.
    dotted = {
        tuple(map(len, lines[at].split()))
        for at in full
        if re.search(r"…|\.\.\.", lines[at]) and not re.search(r"\]: [A-Z][a-z]+ing ", lines[at])
    }
    # At the usual width of a terminal, one line with dots is enough.
    has_dots = len(dotted) >= (1 if width == 80 else 2)
    return full if (many and len(ends) >= 3) or has_dots else []
