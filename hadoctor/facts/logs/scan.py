"""Finds the lines with a clue in logs of any size. Also runs under Python 3.6.

Logs repeat themselves: without its numbers, nearly every line has been seen before. So only each
new *shape* of a line is searched for the clues, and a block of known shapes takes a few calls of
built-in functions, with no Python code for each line.
"""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import compress, count
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.logs.records import LINE_MAX, having, in_json, line_time, record, showing, stamp

if TYPE_CHECKING:
    from hadoctor.facts.logs.records import Sign

JOURNAL = "journalctl"
"""The origin of a live node's journal, whose lines have no numbers."""
BLOCK = 256 * 1024
LINES_MAX = 40_000
"""Lines that are kept of all logs together; fewer if they are longer than `_USUAL`."""
_USUAL = 250
SILENCE = 2.0
"""Seconds without a line that end a stretch."""
FOUND, FIRST, LAST, SKIPPED = " ", "[", "]", "~"
"""What a kept line is: one with a clue, an end of a stretch, or an end of a part that was dropped."""
_SILENCES_MAX = 100
_NEAR = 60
"""Silences are looked for within so many lines of a rare message, or of one of `_STARTS`."""
_STARTS = ("boot", "corosync")
_FLOOD = 300
"""Of a block with more lines than that, and all of one kind, only the ends are kept."""
_RARE = 5
"""A shape is rare until that many blocks of a log have had it."""
_SHAPES_MAX = 24 * 1024 * 1024
_WAITING_MAX = 96
"""Blocks that are kept whole, as most of them are dropped if a log is full of clues."""
_LOWER = bytes(range(256)).lower()
_DIGITS = b"0123456789"
_VARYING = _DIGITS + b"abcdefABCDEF"
_PREFIX = re.compile(r"[\s>|\ufeff]{0,20}(?:[\w./-]{1,120}:(?:\d{1,9}:)?(?=\w{3}[ \d]))?")
"""Quoting, and what grep prints before a line."""
_HEAD = 56
"""Bytes that hold the time of a line, and enough of its host."""
_FRACTION = re.compile(rb"(?<=:\d\d)\.\d+")
_AGENT = re.compile(r"([\w.-]{1,40}\([\w.:-]{1,200}\)\[\d+\]:)\s+(2[\d/]{9}_[\d:]{8})")
"""Older agents write their name before the time."""


class Scan(NamedTuple):
    origin: str
    written: float
    """When the log was last written to; 0 if that is not known."""
    text: bytes
    """For each kept line its number, what it is, and the line. Empty if no line has a time."""


class _Block:
    def __init__(
        self, data: bytes, number: int, last: int, found: list[int], *, rare: bool
    ) -> None:
        self.data, self.found, self.rare = data, found, rare
        self.number, self.last = number, last
        self.starts: list[int] = []
        self.weight = 0
        self.text = ""


class _Log:
    def __init__(self, origin: str, written: float) -> None:
        self.origin, self.written = origin, written
        self.blocks: list[_Block] = []
        self.held: dict[bool, deque[_Block]] = {True: deque(), False: deque()}
        """The blocks with clues, by whether they are rare."""
        self.weights: Counter[bool] = Counter()


class Scanner:
    """`period`: blocks outside of it are left out, in logs whose times are taken as UTC."""

    def __init__(self, signs: Sequence[Sign], period: Sequence[float], now: float) -> None:
        self._signs, self._period, self._now = signs, period, now
        self._clues = {sign[0]: 0 for sign in signs}
        self._known: set[bytes] = set()
        self._wanted: dict[bytes, list[Sign]] = {}
        self._size = self._weight = 0
        self._logs: list[_Log] = []
        self._waiting: deque[tuple[_Log, _Block]] = deque()

    def add(self, origin: str, content: Iterable[bytes], written: float = 0.0) -> None:
        """If `content` raises an error, the lines before it are kept."""
        log, number = _Log(origin, written), 1
        self._logs.append(log)
        seen: Counter[bytes] = Counter()
        previous = None
        for data in map(_as_text, _blocks(content)):
            if len(data) > BLOCK // 8 and self._outside(data):
                number += data.count(b"\n") + 1
                continue
            shapes = data.translate(_LOWER, _VARYING).split(b"\n")
            different = set(shapes)
            if not different <= self._known:
                self._learn(different, shapes, data)
            wanted = set(filter(self._wanted.__contains__, different))
            found = self._found(shapes, wanted) if wanted else []
            if len(seen) > LINES_MAX:
                seen.clear()
            seen.update(wanted)
            rare = any(seen[one] <= _RARE for one in wanted)
            # An incident may go on in the next block.
            block = _Block(
                data, number, number + len(shapes) - 1, found, rare=rare or previous is True
            )
            starting = {one for one in wanted for sign in self._wanted[one] if sign[2] in _STARTS}
            block.starts = [at for at in found if shapes[at] in starting] if starting else []
            size = sum(map(len, map(shapes.__getitem__, found)))
            block.weight = max(len(found), size // _USUAL)
            self._hold(log, block)
            number, previous = number + len(shapes), rare

    def forget_last(self) -> None:
        self._weight -= sum(self._logs.pop().weights.values())

    def scans(self) -> list[Scan]:
        while self._waiting:
            self._settle(self._waiting.popleft()[1])
        return [
            Scan(log.origin, log.written, "".join(block.text for block in log.blocks).encode())
            for log in self._logs
        ]

    def _outside(self, data: bytes) -> bool:
        since, until = self._period
        if not since and not until:
            return False
        times = [line_time(line, until or self._now, 0) for _, line in _ends(data, 0, 0)]
        return (
            bool(times) and times == sorted(times) and (times[-1] < since or 0 < until < times[0])
        )

    def _learn(self, different: set[bytes], shapes: list[bytes], data: bytes) -> None:
        if self._size > _SHAPES_MAX:
            self._known, self._wanted, self._size = set(), {}, 0
        new = list(different - self._known)
        self._known.update(new)
        self._size += sum(map(len, new)) + 100 * len(new)
        example = dict(zip(shapes, data.split(b"\n")))  # noqa: B905 - Python 3.6
        lines = [example[one].translate(_LOWER, _DIGITS).decode("utf-8", "replace") for one in new]
        # The catalogue sees "sudo: " where the log has "sudo[12]: ".
        lines = [line + line[:120].replace("[]: ", ": ", 1) for line in lines]
        for index in having(self._clues, lines):
            signs = showing(self._signs, lines[index])
            if signs:
                self._wanted[new[index]] = signs

    def _found(self, shapes: list[bytes], wanted: set[bytes]) -> list[int]:
        found = list(compress(count(), map(wanted.__contains__, shapes)))
        if len(found) > _FLOOD and len({self._wanted[one][0][2] for one in wanted}) == 1:
            found = found[:5] + found[-5:]
        context = {one: sign[3] for one in wanted for sign in self._wanted[one] if sign[3]}
        if not context:
            return found
        before = (range(max(0, at - context.get(shapes[at], 0)), at + 1) for at in found)
        return sorted(set().union(*before))

    def _hold(self, log: _Log, block: _Block) -> None:
        log.blocks.append(block)
        if not block.found:
            self._settle(block)
            return
        log.held[block.rare].append(block)
        self._weigh(log, block, block.weight)
        self._waiting.append((log, block))
        while self._weight > LINES_MAX:
            self._drop(max(self._logs, key=lambda one: sum(one.weights.values())))
        if len(self._waiting) > _WAITING_MAX:
            log, block = self._waiting.popleft()
            if block.data and log in self._logs:
                self._settle(block)
                more = max(block.text.count("\n"), len(block.text) // _USUAL) - block.weight
                block.weight += more
                self._weigh(log, block, more)

    def _weigh(self, log: _Log, block: _Block, more: int) -> None:
        log.weights[block.rare] += more
        self._weight += more

    def _drop(self, log: _Log) -> None:
        """The oldest block. Those with rare lines get up to half of the room."""
        block = log.held[log.weights[True] > log.weights[False]].popleft()
        self._weigh(log, block, -block.weight)
        if block.data:
            ends = [
                (number, _head(line))
                for number, line in _ends(block.data, block.number, block.last)
            ]
        else:
            marks = re.findall(r"(?m)^(\d+)[][](.*)", block.text)
            ends = [(int(number), head) for number, head in marks[:1] + marks[-1:]]
        block.text = "".join(f"{number}{SKIPPED}{head}\n" for number, head in ends)
        block.data, block.found = b"", []

    def _settle(self, block: _Block) -> None:
        """Replaces its data by the lines to keep."""
        if not block.data:
            return
        lines = block.data.split(b"\n") if block.found else []
        found = list(_timed((block.number + at, _dated(lines, at)) for at in block.found))
        watched = block.starts + (block.found[:200] + block.found[-200:]) * block.rare
        if block.rare and block.number == 1:
            watched = list(range(len(lines)))
        runs = [
            list(_timed(_thinned(lines[begin:end], block.number + begin)))
            for begin, end in _around(sorted(watched))
        ]
        others = (*_ends(block.data, block.number, block.last), *found[:: 1 + len(found) // 20])
        starts = [block.number + at for at in block.starts]
        marks = _stretches([*runs, *([one] for one in others)], starts, self._now)
        kept = sorted((*marks, *((n, FOUND, line) for n, line in found)), key=lambda one: one[0])
        block.text = "".join(f"{number}{what}{line}\n" for number, what, line in kept)
        block.data, block.found = b"", []


def has_times(head: bytes) -> bool:
    """Returns whether a file begins like a log."""
    return any(_timed(enumerate(_as_text(head[: BLOCK // 8]).split(b"\n")[:50])))


def _blocks(content: Iterable[bytes]) -> Iterator[bytes]:
    """Whole lines, without the last line end. The middle of a huge line is left out."""
    rest = b""
    for chunk in content:
        # After a reset, a file can have a run of NUL bytes in place of its last lines.
        rest += re.sub(rb"\0+", b"\0", chunk) if b"\0" in chunk else chunk
        if len(rest) >= BLOCK // 2:
            end = rest.rfind(b"\n")
            if end >= 0:
                yield rest[:end]
            rest = rest[end + 1 :]
            rest = rest[: BLOCK // 8] + rest[-BLOCK // 8 :] if len(rest) > BLOCK // 4 else rest
    if rest:
        yield rest


def _as_text(data: bytes) -> bytes:
    """The JSON of journalctl as its short-unix, line for line."""
    if data.find(b'"__REALTIME_TIMESTAMP"', 0, BLOCK // 4) < 0:
        return data
    lines = data.decode("utf-8", "replace").split("\n")
    for at, line in enumerate(lines):
        for one in in_json(line):
            said = one.line[len(one.program) + 2 :] if one.program else one.line
            head = f"{one.host or '-'} {one.program or '-'}" + (f"[{one.pid}]" if one.pid else "")
            lines[at] = f"{one.time:.6f} {head}: {said}".replace("\n", " ")
    return "\n".join(lines).encode("utf-8", "replace")


def _timed(lines: Iterable[tuple[int, bytes]]) -> Iterator[tuple[int, str]]:
    """The lines that have a time, each from that time on."""
    for number, data in lines:
        for part in data.split(b"\0", 8):
            line = part[:LINE_MAX].decode("utf-8", "replace").rstrip("\r")
            if not stamp(line):
                line = _AGENT.sub(r"\2  \1", _PREFIX.sub("", line, 1), 1)
                if not stamp(line):
                    continue
            yield from ((number, one) for one in _untorn(line))


def _thinned(lines: Sequence[bytes], number: int) -> Iterator[tuple[int, bytes]]:
    """With their numbers. Of lines in a row from the same second and host, only the outer ones."""
    heads = [b"", *(_FRACTION.sub(b"", line[:_HEAD], 1) for line in lines), b""]
    for at, line in enumerate(lines):
        if not heads[at] == heads[at + 1] == heads[at + 2]:
            yield number + at, line


def _dated(lines: Sequence[bytes], at: int) -> bytes:
    """The mark that journalctl puts between two boots gets the time of the next line."""
    if lines[at].startswith(b"-- "):
        for _, following in _timed(enumerate(lines[at + 1 : at + 2])):
            return _head(following).encode() + lines[at]
    return lines[at]


def _untorn(line: str) -> list[str]:
    """A line that was cut off by a reset runs into the first line of the next boot."""
    # The next line begins like this one: with the same month, or the same year.
    at = line.find(line[:4], 20)
    if at > 0 and line[at - 1].isalnum() and stamp(line[at:]):
        host = record(line[at:], 0, 0).host
        if host and record(line[:at], 0, 0).host in (host, ""):
            return [line[:at], line[at:]]
    return [line]


def _ends(data: bytes, number: int, end: int) -> list[tuple[int, str]]:
    """The first and the last line with a time, if they are near the ends. `number` and `end`:
    those of the first and last line."""
    first, last = data[:4096].split(b"\n"), data[-4096:].split(b"\n")
    found = (_timed(enumerate(first, number)), _timed(zip(count(end, -1), reversed(last))))
    return [one for one in (next(side, None) for side in found) if one]


def _head(line: str) -> str:
    """The time and the host: the message of a line without a clue stays where it is."""
    timed, host = stamp(line), record(line, 0, 0).host
    return (line[: timed.end] if timed else "") + (f" {host} -: " if host else " ")


def _around(places: Iterable[int]) -> list[list[int]]:
    """Ranges of lines that do not overlap."""
    found: list[list[int]] = []
    for at in places:
        if not found or found[-1][1] < at - _NEAR:
            found.append([max(0, at - _NEAR), 0])
        found[-1][1] = at + _NEAR
    return found


def _stretches(
    runs: Sequence[Sequence[tuple[int, str]]], starts: Sequence[int], now: float
) -> Iterator[tuple[int, str, str]]:
    """The first and last lines of each host's stretches. Between two runs, lines are left out, so
    no silence is known there. `starts`: the numbers of the lines before which it matters most."""
    every: dict[tuple[int, str], int] = {}
    for run, lines in enumerate(runs):
        for line in lines:
            every.setdefault(line, run)
    hosts: dict[str, list[tuple[int, str]]] = {}
    host = ""
    for one in sorted(every, key=lambda one: one[0]):
        host = record(one[1], 0, 0).host or host
        hosts.setdefault(host, []).append(one)
    near = {number - back for number in starts[-_SILENCES_MAX:] for back in range(_NEAR)}
    for own in list(hosts.values())[:_SILENCES_MAX]:
        times = [line_time(line, now, 0) for _, line in own]
        pairs = (at for at in range(1, len(own)) if every[own[at]] == every[own[at - 1]])
        lengths = ((abs(times[at] - times[at - 1]), at) for at in pairs)
        silences = sorted((own[at][0] in near, s, at) for s, at in lengths if s > SILENCE)
        begin = 0
        for end in (*sorted(silence[2] for silence in silences[-_SILENCES_MAX:]), len(own)):
            yield own[begin][0], FIRST, _head(own[begin][1])
            yield own[end - 1][0], LAST, _head(own[end - 1][1])
            begin = end
