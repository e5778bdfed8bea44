"""Finds the lines that may be known messages in logs of any size. This module also runs under Python 3.6.

A *clue* is a text that every line of a known message contains. The *shape* of a line is the line without
its decimal and hexadecimal digits. Logs are repetitive, so nearly every shape has been seen before. Only
new shapes are searched for clues, and a block of known shapes takes a few calls of built-in functions, with
no Python code for each line.

The scan also marks each *stretch*: a period in which a host logged without a pause."""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import compress, count
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.logs.records import (
    LINE_MAX,
    find_clue_lines,
    matching_keys,
    parse_record,
    read_json_log,
)
from hadoctor.facts.logs.timestamps import line_time, parse_stamp

if TYPE_CHECKING:
    from hadoctor.facts.logs.records import SearchKey

JOURNAL = "journalctl"
"""The value of `Scan.origin` for the journal of a live node, whose lines have no numbers."""
BLOCK_SIZE = 256 * 1024
MAX_KEPT_LINES = 40_000
"""The maximum number of lines that are kept of all logs together; fewer if they are longer than
`_TYPICAL_LINE_LENGTH`."""
_TYPICAL_LINE_LENGTH = 250
SILENCE_SECONDS = 2.0
"""Seconds without a line that end a stretch."""
CLUE_MARK, STRETCH_START, STRETCH_END, SKIPPED = " ", "[", "]", "~"
"""The marks of kept lines: a line with a clue, the first and the last line of a stretch, and either end of
a part that was dropped."""
_MAX_SILENCES = 100
"""The maximum number of silences for each host in a block. It also limits how many hosts, and how many boots
and starts of corosync, are considered in a block."""
_NEARBY_LINES = 60
"""Silences are only searched for within this many lines of a rare message, a boot or a start of
corosync."""
SAMPLE = ""
"""The kind of a search key whose lines are only sampled: one for each shape in a block, while that shape
is rare."""
_MAX_SAMPLES = 300
"""The maximum number of samples in a block."""
_START_KINDS = ("boot", "corosync")
_FLOOD_LINES = 300
"""If a block has more lines with a clue than this, all of one kind, only the first and last few are
kept."""
_RARE_BLOCKS = 5
"""A shape is rare until it has occurred in more than this many blocks of a log."""
_MAX_SHAPE_BYTES = 24 * 1024 * 1024
"""The memory for known shapes. When it is used up, all shapes are forgotten and learnt again."""
_MAX_RAW_BLOCKS = 96
"""The maximum number of blocks whose raw data is kept. Their processing is put off, as most of them are
dropped if a log is full of clues."""
_LOWER = bytes(range(256)).lower()
_DIGITS = b"0123456789"
_HEX_DIGITS = _DIGITS + b"abcdefABCDEF"
_PREFIX = re.compile(r"[\s>|\ufeff]{0,20}(?:[\w./-]{1,120}:(?:\d{1,9}:)?(?=\w{3}[ \d]))?")
"""Quoting, and what grep prints before a line."""
_HEAD_BYTES = 56
"""The number of bytes at the start of a line that hold its time and enough of its host name."""
_FRACTION = re.compile(rb"\.(?<=:\d\d\.)\d+")
_NUMERIC_PID = re.compile(r"\[\d+\](?::| \()")
_BLANKED_PID = re.compile(r"^((?:(?!: ).){0,300}?[\w)])\[(?!\d+\])[\w*#?.<>-]{0,12}\](?=:\s)")
"""Matches a process ID that somebody has blanked, as in `corosync[xxx]: `."""
_AGENT = re.compile(r"([\w.-]{1,40}\([\w.:-]{1,200}\)\[\d+\]:)\s+(2[\d/]{9}_[\d:]{8})")
"""Older agents write their name before the time."""


class Scan(NamedTuple):
    """The lines that were kept of one log."""

    origin: str
    written: float
    """When the log was last written to; 0 if that is not known."""
    text: bytes
    """One line for each kept line: its number, its mark and its text. Empty if no line has a time."""


class _Block:
    """Consecutive lines of a log: first as raw `data`, later reduced to the kept lines in `text`.

    `number` and `last` are the numbers of the first and the last line. `hits` are the indexes of the lines
    with a clue, and `starts` those of boots and starts of corosync. `weight` is how many lines the block
    counts as towards `MAX_KEPT_LINES`."""

    def __init__(self, data: bytes, number: int, last: int, hits: list[int], *, rare: bool) -> None:
        self.data, self.hits, self.rare = data, hits, rare
        self.number, self.last = number, last
        self.starts: list[int] = []
        self.weight = 0
        self.text = ""


class _Log:
    """The blocks of one log. `weights` sums up their weights, by whether they are rare."""

    def __init__(self, origin: str, written: float) -> None:
        self.origin, self.written = origin, written
        self.blocks: list[_Block] = []
        self.held: dict[bool, deque[_Block]] = {True: deque(), False: deque()}
        """The blocks with clues, by whether they are rare."""
        self.weights: Counter[bool] = Counter()


class Scanner:
    """Collects the lines with a clue from several logs, within a fixed limit of memory.

    `period` is the start and the end of the time of interest, each 0 if open. Blocks outside of it are left
    out; for this test, times without a zone are read as UTC."""

    def __init__(self, keys: Sequence[SearchKey], period: Sequence[float], now: float) -> None:
        self._keys, self._period, self._now = keys, period, now
        self._clues = {clue: 0 for clue, _, _, _ in keys}
        self._known: set[bytes] = set()
        """All shapes that have been searched for clues."""
        self._wanted: dict[bytes, list[SearchKey]] = {}
        """The shapes that may be known messages, each with the search keys that it matches."""
        self._sampled: set[bytes] = set()
        """The shapes that match only keys of the kind SAMPLE."""
        self._shape_bytes = 0
        self._weight = 0
        """The total weight of the kept blocks."""
        self._logs: list[_Log] = []
        self._waiting: deque[tuple[_Log, _Block]] = deque()
        """The blocks with clues that still have their raw data, oldest first."""

    def add(self, origin: str, content: Iterable[bytes], written: float = 0.0) -> None:
        """Scans one log. If `content` raises an error, the lines before the error are kept."""
        log, number = _Log(origin, written), 1
        self._logs.append(log)
        blocks_by_shape: Counter[bytes] = Counter()
        previous_rare = None
        for data in map(_journal_json_to_text, _split_blocks(content)):
            if len(data) > BLOCK_SIZE // 8 and self._is_outside_period(data):
                number += data.count(b"\n") + 1
                continue
            shapes = data.translate(_LOWER, _HEX_DIGITS).split(b"\n")
            distinct = set(shapes)
            if not distinct <= self._known:
                self._learn_shapes(distinct, shapes, data)
            wanted = set(filter(self._wanted.__contains__, distinct))
            hits = self._find_hits(shapes, wanted) if wanted else []
            if len(blocks_by_shape) > MAX_KEPT_LINES:
                blocks_by_shape.clear()
            sampled = distinct & self._sampled
            blocks_by_shape.update(wanted | sampled)
            samples = {shape for shape in sampled if blocks_by_shape[shape] <= _RARE_BLOCKS}
            if samples:
                hits = sorted({*hits, *_last_of_each(shapes, samples)[:_MAX_SAMPLES]})
            rare = any(blocks_by_shape[shape] <= _RARE_BLOCKS for shape in wanted)
            # A block after a rare one counts as rare too, because the incident may continue in it.
            block = _Block(
                data, number, number + len(shapes) - 1, hits, rare=rare or previous_rare is True
            )
            starting = {
                shape
                for shape in wanted
                for _, _, kind, _ in self._wanted[shape]
                if kind in _START_KINDS
            }
            block.starts = [at for at in hits if shapes[at] in starting] if starting else []
            size = sum(map(len, map(shapes.__getitem__, hits)))
            block.weight = max(len(hits), size // _TYPICAL_LINE_LENGTH)
            self._add_block(log, block)
            number, previous_rare = number + len(shapes), rare

    def forget_last(self) -> None:
        """Discards the log that was added last."""
        self._weight -= sum(self._logs.pop().weights.values())

    def scans(self) -> list[Scan]:
        while self._waiting:
            self._reduce_block(self._waiting.popleft()[1])
        return [
            Scan(log.origin, log.written, "".join(block.text for block in log.blocks).encode())
            for log in self._logs
        ]

    def _is_outside_period(self, data: bytes) -> bool:
        since, until = self._period
        if not since and not until:
            return False
        times = [line_time(line, until or self._now, 0) for _, line in _end_lines(data, 0, 0)]
        # If the last line is older than the first, the ends say nothing about the lines between them.
        return (
            bool(times) and times == sorted(times) and (times[-1] < since or 0 < until < times[0])
        )

    def _learn_shapes(self, distinct: set[bytes], shapes: list[bytes], data: bytes) -> None:
        """Searches an example of each new shape for clues, and remembers the result."""
        if self._shape_bytes > _MAX_SHAPE_BYTES:
            self._known, self._wanted, self._sampled, self._shape_bytes = set(), {}, set(), 0
        new = list(distinct - self._known)
        self._known.update(new)
        # 100 bytes are an estimate of what Python needs for each entry, in addition to its text.
        self._shape_bytes += sum(map(len, new)) + 100 * len(new)
        example = dict(zip(shapes, data.split(b"\n")))  # noqa: B905 - Python 3.6
        lines = [
            example[shape].translate(_LOWER, _DIGITS).decode("utf-8", "replace") for shape in new
        ]
        # Clues are written for parsed records, which have "sudo: " where the log has "sudo[12]: " (here
        # without its digits). So the start of the line is appended once more in that form.
        lines = [line + line[:120].replace("[]: ", ": ", 1) for line in lines]
        for index in find_clue_lines(self._clues, lines):
            keys = matching_keys(self._keys, lines[index])
            known = [key for key in keys if _kind_of(key) != SAMPLE]
            if known:
                self._wanted[new[index]] = known
            elif keys:
                self._sampled.add(new[index])

    def _find_hits(self, shapes: list[bytes], wanted: set[bytes]) -> list[int]:
        """Returns the indexes of the lines with a wanted shape, and of their context lines."""
        hits = list(compress(count(), map(wanted.__contains__, shapes)))
        if (
            len(hits) > _FLOOD_LINES
            and len({_kind_of(self._wanted[shape][0]) for shape in wanted}) == 1
        ):
            hits = hits[:5] + hits[-5:]
        context = {
            shape: lines for shape in wanted for _, _, _, lines in self._wanted[shape] if lines
        }
        if not context:
            return hits
        before = (range(max(0, at - context.get(shapes[at], 0)), at + 1) for at in hits)
        return sorted(set().union(*before))

    def _add_block(self, log: _Log, block: _Block) -> None:
        """Adds a block to its log, and drops old blocks while too many lines are kept."""
        log.blocks.append(block)
        if not block.hits:
            self._reduce_block(block)
            return
        log.held[block.rare].append(block)
        self._add_weight(log, block, block.weight)
        self._waiting.append((log, block))
        while self._weight > MAX_KEPT_LINES:
            self._drop_oldest(
                max(self._logs, key=lambda candidate: sum(candidate.weights.values()))
            )
        if len(self._waiting) > _MAX_RAW_BLOCKS:
            log, block = self._waiting.popleft()
            if block.data and log in self._logs:
                self._reduce_block(block)
                # The weight was an estimate from the raw data. It is now corrected to the size of the kept
                # text.
                extra = (
                    max(block.text.count("\n"), len(block.text) // _TYPICAL_LINE_LENGTH)
                    - block.weight
                )
                block.weight += extra
                self._add_weight(log, block, extra)

    def _add_weight(self, log: _Log, block: _Block, extra: int) -> None:
        log.weights[block.rare] += extra
        self._weight += extra

    def _drop_oldest(self, log: _Log) -> None:
        """Drops the oldest block with clues, and keeps only its ends. Blocks with rare lines get up to half
        of the space."""
        # Take a rare block (key True) only if the rare ones weigh more than the others.
        block = log.held[log.weights[True] > log.weights[False]].popleft()
        self._add_weight(log, block, -block.weight)
        if block.data:
            ends = [
                (number, _time_and_host(line))
                for number, line in _end_lines(block.data, block.number, block.last)
            ]
        else:
            # The block is already reduced, so its ends are the lines marked as the start or end of a stretch.
            marks = re.findall(r"(?m)^(\d+)[][](.*)", block.text)
            ends = [(int(number), head) for number, head in marks[:1] + marks[-1:]]
        block.text = "".join(f"{number}{SKIPPED}{head}\n" for number, head in ends)
        block.data, block.hits = b"", []

    def _reduce_block(self, block: _Block) -> None:
        """Replaces the raw data of a block by the lines to keep."""
        if not block.data:
            return
        lines = block.data.split(b"\n") if block.hits else []
        hits = list(
            _timestamped_lines((block.number + at, _line_with_time(lines, at)) for at in block.hits)
        )
        # Silences are searched for around the starts and, in a rare block, around its first and last 200
        # hits. If the first block of a log is rare, all of it is searched.
        watched = list(block.starts)
        if block.rare:
            watched += block.hits[:200] + block.hits[-200:]
        if block.rare and block.number == 1:
            watched = list(range(len(lines)))
        runs = [
            list(_timestamped_lines(_thin_out(lines[begin:end], block.number + begin)))
            for begin, end in _ranges_around(sorted(watched))
        ]
        # The ends of the block and up to 20 evenly spaced hits show which period the block covers.
        single_lines = (
            *_end_lines(block.data, block.number, block.last),
            *hits[:: 1 + len(hits) // 20],
        )
        starts = [block.number + at for at in block.starts]
        marks = _stretch_marks([*runs, *([line] for line in single_lines)], starts, self._now)
        kept = sorted(
            (*marks, *((n, CLUE_MARK, line) for n, line in hits)), key=lambda entry: entry[0]
        )
        block.text = "".join(f"{number}{mark}{line}\n" for number, mark, line in kept)
        block.data, block.hits = b"", []


def _kind_of(key: SearchKey) -> str:
    _, _, kind, _ = key
    return kind


def has_times(head: bytes) -> bool:
    """Returns whether a file begins like a log: one of its first lines has a timestamp."""
    return any(
        _timestamped_lines(
            enumerate(_journal_json_to_text(head[: BLOCK_SIZE // 8]).split(b"\n")[:50])
        )
    )


def with_numeric_pid(line: str) -> str:
    """Returns a line with 0 in place of a blanked process ID, so that its program can be read."""
    if "]:" not in line or _NUMERIC_PID.search(line):
        return line
    return _BLANKED_PID.sub(r"\1[0]", line, 1)


def _last_of_each(shapes: list[bytes], chosen: set[bytes]) -> list[int]:
    """Returns the index of the last line of each chosen shape, in order. The last line is chosen because a
    later message may have cancelled the earlier ones."""
    indexes = compress(count(), map(chosen.__contains__, shapes))
    return sorted({shapes[at]: at for at in indexes}.values())


def _split_blocks(content: Iterable[bytes]) -> Iterator[bytes]:
    """Yields blocks of whole lines, without the last line break. The middle of a huge line is left out."""
    buffer = b""
    for chunk in content:
        # After a reset, a file can have a run of NUL bytes in place of its last lines.
        buffer += re.sub(rb"\0+", b"\0", chunk) if b"\0" in chunk else chunk
        if len(buffer) >= BLOCK_SIZE // 2:
            end = buffer.rfind(b"\n")
            if end >= 0:
                yield buffer[:end]
            buffer = buffer[end + 1 :]
            buffer = (
                buffer[: BLOCK_SIZE // 8] + buffer[-BLOCK_SIZE // 8 :]
                if len(buffer) > BLOCK_SIZE // 4
                else buffer
            )
    if buffer:
        yield buffer


def _journal_json_to_text(data: bytes) -> bytes:
    """Converts the JSON output of journalctl to its format short-unix, line by line. Other data is returned
    unchanged."""
    if data.find(b'"__REALTIME_TIMESTAMP"', 0, BLOCK_SIZE // 4) < 0:
        return data
    lines = data.decode("utf-8", "replace").split("\n")
    for at, line in enumerate(lines):
        for entry in read_json_log(line):
            # `entry.line` begins with the program and ": ".
            message = entry.line[len(entry.program) + 2 :] if entry.program else entry.line
            head = f"{entry.host or '-'} {entry.program or '-'}" + (
                f"[{entry.pid}]" if entry.pid else ""
            )
            lines[at] = f"{entry.time:.6f} {head}: {message}".replace("\n", " ")
    return "\n".join(lines).encode("utf-8", "replace")


def _timestamped_lines(lines: Iterable[tuple[int, bytes]]) -> Iterator[tuple[int, str]]:
    """Yields the lines that have a timestamp, with their numbers. Anything before the timestamp is
    removed."""
    for number, data in lines:
        # NUL bytes mark where a reset lost data, so another line may follow them.
        for part in data.split(b"\0", 8):
            line = part[:LINE_MAX].decode("utf-8", "replace").rstrip("\r")
            line = with_numeric_pid(line)
            if not parse_stamp(line):
                line = _AGENT.sub(r"\2  \1", _PREFIX.sub("", line, 1), 1)
                if not parse_stamp(line):
                    continue
            yield from ((number, piece) for piece in _split_torn_line(line))


def _thin_out(lines: Sequence[bytes], number: int) -> Iterator[tuple[int, bytes]]:
    """Yields the lines with their numbers, starting at `number`. Of consecutive lines from the same second
    and host, only the first and the last are kept."""
    # With the empty first element, `heads[at + 1]` belongs to `lines[at]`, between those of its neighbours.
    heads = [b"", *(_FRACTION.sub(b"", line[:_HEAD_BYTES], 1) for line in lines), b""]
    for at, line in enumerate(lines):
        if not heads[at] == heads[at + 1] == heads[at + 2]:
            yield number + at, line


def _line_with_time(lines: Sequence[bytes], at: int) -> bytes:
    """Returns the line at an index. The separator that journalctl prints between two boots gets the
    timestamp of the next line."""
    if lines[at].startswith(b"-- "):
        for _, following in _timestamped_lines(enumerate(lines[at + 1 : at + 2])):
            return _time_and_host(following).encode() + lines[at]
    return lines[at]


def _split_torn_line(line: str) -> list[str]:
    """Splits a line that was cut off by a reset from the first line of the next boot, which follows it
    without a line break."""
    # The next line begins like this one: with the same month, or the same year. The search starts after
    # this line's own timestamp.
    at = line.find(line[:4], 20)
    if at > 0 and line[at - 1].isalnum() and parse_stamp(line[at:]):
        host = parse_record(line[at:], 0, 0).host
        if host and parse_record(line[:at], 0, 0).host in (host, ""):
            return [line[:at], line[at:]]
    return [line]


def _end_lines(data: bytes, number: int, end: int) -> list[tuple[int, str]]:
    """Returns the first and the last line with a timestamp, if they are near the ends of the data. `number`
    and `end` are the numbers of the first and the last line."""
    first, last = data[:4096].split(b"\n"), data[-4096:].split(b"\n")
    sides = (
        _timestamped_lines(enumerate(first, number)),
        _timestamped_lines(zip(count(end, -1), reversed(last))),
    )
    return [line for line in (next(side, None) for side in sides) if line]


def _time_and_host(line: str) -> str:
    """Returns only the time and the host of a line, so that the message of a line without a clue does not
    leave the node."""
    timestamp, host = parse_stamp(line), parse_record(line, 0, 0).host
    return (line[: timestamp.end] if timestamp else "") + (f" {host} -: " if host else " ")


def _ranges_around(indexes: Iterable[int]) -> list[list[int]]:
    """Returns ranges that cover the lines near these sorted indexes, and that do not overlap."""
    ranges: list[list[int]] = []
    for at in indexes:
        if not ranges or ranges[-1][1] < at - _NEARBY_LINES:
            ranges.append([max(0, at - _NEARBY_LINES), 0])
        ranges[-1][1] = at + _NEARBY_LINES
    return ranges


def _stretch_marks(
    runs: Sequence[Sequence[tuple[int, str]]], starts: Sequence[int], now: float
) -> Iterator[tuple[int, str, str]]:
    """Yields the first and the last line of each stretch of each host, with its number and mark.

    Lines are left out between two `runs`, so no silence can be detected there. `starts` are the numbers of
    the lines before which a silence matters most."""
    run_of: dict[tuple[int, str], int] = {}
    for run, lines in enumerate(runs):
        for line in lines:
            run_of.setdefault(line, run)
    hosts: dict[str, list[tuple[int, str]]] = {}
    host = ""
    for entry in sorted(run_of, key=lambda entry: entry[0]):
        host = parse_record(entry[1], 0, 0).host or host
        hosts.setdefault(host, []).append(entry)
    near = {number - back for number in starts[-_MAX_SILENCES:] for back in range(_NEARBY_LINES)}
    for entries in list(hosts.values())[:_MAX_SILENCES]:
        times = [line_time(line, now, 0) for _, line in entries]
        pairs = (
            at for at in range(1, len(entries)) if run_of[entries[at]] == run_of[entries[at - 1]]
        )
        lengths = ((abs(times[at] - times[at - 1]), at) for at in pairs)
        # If there are too many silences, those shortly before a start are kept first, then the longest.
        silences = sorted(
            (entries[at][0] in near, length, at)
            for length, at in lengths
            if length > SILENCE_SECONDS
        )
        begin = 0
        for end in (*sorted(silence[2] for silence in silences[-_MAX_SILENCES:]), len(entries)):
            yield entries[begin][0], STRETCH_START, _time_and_host(entries[begin][1])
            yield entries[end - 1][0], STRETCH_END, _time_and_host(entries[end - 1][1])
            begin = end
