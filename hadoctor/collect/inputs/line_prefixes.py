"""Finds what a tool has put in front of the lines of a text: line numbers, times, names, quoting.

There is no list of such prefixes. A prefix is what neighbouring lines begin with, with all digits taken as
equal. Logs and tables also repeat their beginnings, so something must show that it is not a part of the
lines: a number that rises, or a known kind of text behind it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.line_kinds import LOG_LINE, TIME
from hadoctor.collect.inputs.terminal_marks import PARALLEL_SHELL, SHELL_PROMPT
from hadoctor.facts.logs.records import known_host, parse_record
from hadoctor.facts.logs.timestamps import parse_stamp

MAX_LENGTH = 120
_MAX_NESTED = 3
_MAX_CANDIDATES = 12
_SAMPLE_LINES = 200
_MARKS = re.compile(r" {0,3}(?:>(?: ?>){0,9}|\+)")
"""Marks that begin no line of a cluster's text. A mail has any number of `>`."""
_POSSIBLE_END = re.compile(r">(?: ?>){0,9}|[:|\]│+]|(?<![^\d])-|\d[Z.]?(?=\s|$)")
_NUMBER = re.compile(r"(?:[\w./-]*[A-Za-z][:-]| *)\d{1,8}(?:\.|[:-]| *[|│])?")
"""A prefix with one number, perhaps after the name of a file."""
_NAME = re.compile(
    r"(?![A-Z][A-Za-z]*:|(?:error|warning|notice|info|crit|debug|kernel|\d+):)"
    r"([\w.-]{1,255})(?::| {1,80}\|)(?= |$)"
)
"""The name of the host or container that has printed the line. It differs between the lines."""
_OWN_PREFIX = re.compile(
    r"\[\d+\]|\[[A-Z ]{2,6}\]|(?i:\b(?:error|warning|notice|info|crit|debug|kernel)\b)"
    r"|[#$=]|^\s*(?:[*░]|--)|\d+\.\d+\.\d+\.\d"
)
"""Signs of what a line begins with by itself: a program with its process ID, a level, a prompt, a setting,
a bullet or an address."""
_OWN_NUMBER = re.compile(
    r"\d+\t\S+\t[a-z]+\b|\d+: \S+ +(?:<|inet)| *\d+: ?(?:cs:|\S+/\d)| *\d+ +\d+ "
    rf"|\d+ \w+ .{{0,12}}configured|\d\d:\d\d:\d\d|{TIME}"
)
"""The lines that have a number of their own: the slots of sbd, the interfaces of `ip`, the devices of DRBD,
the members of a quorum, the counts in a status, and times."""
_KNOWN_TEXT = re.compile(
    r"\t| {2,}\* |\s*(?:(?:\w+ ?)?\{$|\}$|<[a-z/?]|-{5}|[A-Z][\w ]{2,40}:$|Current DC: |Online: \[|● "
    r"|primitive \S+ \S|(?:property|rsc_defaults) \S+[=:]|node \d+: \S+$|[\w.]+ \(\w+\) = |\S+ role:[A-Z]"
    r"|LINK ID \d|SBD_\w+=|(?:pcs|crm) (?:-\w |resource|stonith|constraint|property|cluster|status|conf))"
    rf"|{SHELL_PROMPT.removeprefix('(?m)')}"
)
"""The beginning of a line of a configuration or of a command's output, and of no message in a log."""
_PROGRAM_OUTPUT = re.compile(r"$|\S{1,80}\[\d+\]: |.{0,80}[a-z]:$| *\* ")
"""A further sign that the name before a line is that of a host, and not of the program that has logged it."""
_BEFORE_TIME = re.compile(
    rf"(?:[\d <>|+]{{0,20}}[\s>]|[\w./-]{{1,{MAX_LENGTH}}}?[:-](?:<\d+>)?)(?=(?! ){TIME})"
)
"""What precedes the time of a single log line. No other line has to agree, as grep names each file."""
_DECORATION = re.compile(r"--$|@@ -\d|[ ─-╿]*[─-╿](?: File: .*)?$")
"""The lines that grep, diff and bat put between those of a text."""
_CONTINUED_COMMAND = re.compile(r"\\$|<<|\b(?:crm|pcs)[ (].*[^:]$")
"""A line after which `>` is the prompt of a shell that reads a command of several lines."""


class Unprefixed(NamedTuple):
    """The lines of a text without their prefixes."""

    lines: list[str]
    hosts: list[str]
    """For each line, the name of the host that has printed it, or an empty string."""
    prefixes: list[str]
    """A sample of each prefix that has no such name."""


def without_prefixes(lines: Sequence[str]) -> Unprefixed:
    """Returns the lines without the prefixes that were put in front of them, which may be nested."""
    result = Unprefixed(list(lines), [""] * len(lines), [])
    for _ in range(_MAX_NESTED):
        if not _remove_shared_prefixes(result):
            break
    for at, line in enumerate(result.lines):
        if not LOG_LINE.match(line) and (prefix := _BEFORE_TIME.match(line)):
            if prefix[0].strip() and parse_stamp(line[prefix.end() :]):
                result.lines[at] = line[prefix.end() :]
                result.prefixes.append(prefix[0])
        elif result.prefixes and _DECORATION.match(line):
            result.lines[at] = ""
        if result.hosts[at]:
            result.lines[at] = _with_host(result.lines[at], result.hosts[at])
    return result


def _remove_shared_prefixes(text: Unprefixed) -> bool:
    """Removes one prefix from each run of lines that has one, and returns whether there was any."""
    lines, at, has_changed = text.lines, 0, False
    rejected_until: dict[re.Pattern[str], int] = {}
    while at < len(lines):
        best: dict[int, re.Match[str]] = {}
        for pattern in _candidates(lines[at][:MAX_LENGTH]):
            if rejected_until.get(pattern, 0) > at:
                continue
            run = _run_of(pattern, lines, at)
            if _is_better(run, best) and _is_foreign(run, lines[at - 1][:400] if at else ""):
                best = run
            elif len(run) > 1:
                rejected_until[pattern] = max(run) + 1
        if not best:
            at += 1
            continue
        for (number, match), rest in zip(best.items(), _rests(best), strict=True):
            lines[number] = rest
            if match.re is _NAME:
                text.hosts[number] = text.hosts[number] or match[1]
        if best[at].re is not _NAME:
            text.prefixes.append(best[at][0])
        at, has_changed = max(best) + 1, True
    return has_changed


def _is_better(run: dict[int, re.Match[str]], best: dict[int, re.Match[str]]) -> bool:
    """Returns whether a prefix is on more lines than the best one, or only adds a separator to it."""
    if len(run) != len(best) or not run:
        return len(run) > len(best)
    old, new = best[min(best)], run[min(run)]
    return old.re is not _NAME and new.string[old.end() : new.end()].strip() in ("|", "│")


def _candidates(line: str) -> Iterator[re.Pattern[str]]:
    """Yields a pattern for each beginning of a line that may be a prefix, the shortest first."""
    if _NAME.match(line):
        yield _NAME
    if _MARKS.match(line):
        yield _MARKS
    if not _OWN_NUMBER.match(line) or re.match(r".{0,30}\d:\d\d:\d", line):
        yield from _patterns(re.sub(r"\d", "0", line))


@lru_cache(maxsize=1024)
def _patterns(shape: str) -> tuple[re.Pattern[str], ...]:
    """Returns the patterns for the beginnings of a line whose digits are all 0. Plain words are not a
    prefix, as commands and statements begin with the same ones."""
    patterns = []
    for end in list(_POSSIBLE_END.finditer(shape))[:_MAX_CANDIDATES]:
        prefix = shape[: end.end()]
        if _OWN_PREFIX.search(prefix):
            break
        if "0:00:0" in prefix:
            # It does not end within the time.
            is_label = not shape.startswith("0", end.end())
        else:
            is_word = re.search("[A-Za-z]", prefix)
            is_label = not is_word or (prefix[-1] in ":|]│-" and len(prefix.split()) < 3)
        if is_label:
            patterns.append(_pattern(prefix))
    return tuple(patterns)


@lru_cache(maxsize=1024)
def _pattern(prefix: str) -> re.Pattern[str]:
    """Returns a pattern for a prefix with any digits. Numbers and names are padded with blanks, and grep
    writes `-` for `:` before the lines around a match."""
    pieces = (
        r" {0,9}\d{1,19}(?!\d)"
        if piece[-1] == "0"
        else " {1,80}"
        if piece[-1] == " "
        else "[:-]"
        if piece in ":-"
        else re.escape(piece)
        for piece in re.findall(r" *0+| +|.", prefix)
    )
    return re.compile("".join(pieces) + (r"(?=\s|$)" if prefix[-1] in "0." else ""))


def _run_of(pattern: re.Pattern[str], lines: Sequence[str], start: int) -> dict[int, re.Match[str]]:
    """Returns the matches of a prefix by line, from `start` on. A few lines between them may lack it, as the
    rest of a wrapped line does."""
    run: dict[int, re.Match[str]] = {}
    last = start
    for at in range(start, len(lines)):
        if match := pattern.match(lines[at]):
            run[at], last = match, at
        elif not run or at - last > 3 or (pattern is _NAME and lines[at].strip()):
            break
    return run


def _rests(run: dict[int, re.Match[str]]) -> list[str]:
    """Returns the lines of a run without their prefix, and without a blank that all have after it."""
    rests = [match.string[match.end() :] for match in run.values()]
    is_quoted = next(iter(run.values()))[0].endswith(">")
    if is_quoted or not any(rest[:1].strip() for rest in rests):
        return [rest if rest[:1].strip() else rest[1:] for rest in rests]
    return rests


def _is_foreign(run: dict[int, re.Match[str]], line_before: str) -> bool:
    """Returns whether the beginning that some lines share was put in front of them."""
    first = next(iter(run.values()))
    if first.re is not _NAME and len(run) < 2:
        return False
    sample = dict(list(run.items())[:_SAMPLE_LINES])
    rests = _rests(sample)
    if first.re is _MARKS:
        return not _CONTINUED_COMMAND.search(line_before) and (len(run) > 2 or ">" in first[0])
    lines = [match.string for match in sample.values()]
    # Syslog's header is the time, the host and the program.
    if 2 * sum(
        bool(parse_stamp(line) and parse_record(line, 0, 0).program) for line in lines
    ) > len(lines):
        return False
    if 2 * sum(bool(LOG_LINE.match(rest)) for rest in rests) >= len(rests):
        # The weekday of `journalctl -o short-full` belongs to the time.
        return first.re is _NAME or len(run) > 2 or not LOG_LINE.match(first.string)
    has_known_text = any(_KNOWN_TEXT.match(rest) for rest in _rests(run))
    if first.re is _NAME:
        # Lines of the form 'key: value' look the same, but begin with different words.
        are_few = len(run) >= 3 * len({match[1] for match in run.values()})
        is_output = has_known_text or any(map(_PROGRAM_OUTPUT.match, rests))
        return bool(PARALLEL_SHELL.search(line_before)) or (are_few and is_output)
    if _NUMBER.fullmatch(first[0]):
        numbers = [int(re.findall(r"\d+", match[0])[-1]) for match in sample.values()]
        rising = sum(old < new for old, new in pairwise(numbers))
        is_own = 2 * sum(bool(_OWN_NUMBER.match(line)) for line in lines) > len(lines)
        return not is_own and rising >= max(2 - has_known_text, 0.75 * (len(numbers) - 1))
    is_dense = 2 * len(run) > max(run) - min(run) + 1
    has_mark = re.search(r"\d|[|\]]$|\.\w+:$|^-$", first[0])
    return len(run) > 2 and is_dense and has_known_text and has_mark is not None


def _with_host(line: str, host: str) -> str:
    """Returns a line that `host` has printed. If it is a log line that names no host, it gets this one."""
    if (stamp := parse_stamp(line)) and not known_host(parse_record(line, 0, 0).host):
        rest = re.sub(r"^ localhost\S*", "", line[stamp.end :])
        named = f"{line[: stamp.end]} {host}{rest}"
        return named if parse_record(named, 0, 0).host == host else line
    return line
