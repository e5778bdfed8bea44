"""Reads logs on the node, so that only the lines with a clue travel. Also runs under Python 3.6."""

from __future__ import annotations

import time
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.logs.records import Record, having, in_json, in_text
from hadoctor.probe.world import World

TAIL = 1024 * 1024
"""Maximum number of bytes to read from the end of a log file."""


class Excerpt(NamedTuple):
    records: tuple[Record, ...]
    zone: int
    """That of the node, in seconds east of UTC."""
    cut: bool = False
    """Whether a part of the period was not read because of the size of the log."""


def journal(
    world: World, since: int, until: int, matches: list[str], most: int, clues: dict[str, int]
) -> Excerpt | Unknown:
    """From the latest entries with any of the matches. `until`: 0 for now."""
    options = "-o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER --no-pager -q"
    period = f"--since=@{since} --until=@{until}" if until else f"--since=@{since}"
    # Without -r, journalctl up to 252 prints the first entries of a period instead of the last.
    command = f"journalctl {options} -r -n {most} {period} {' + '.join(matches)}"
    ran = world.run(*command.split(), limit=15.0)
    if isinstance(ran, Unknown):
        return ran
    if not ran.ok:
        return Unknown(f"journalctl: {ran.err.strip() or ran.code}")
    every = list(in_json(ran.out))[::-1]
    found = tuple(every[number] for number in having(clues, [one.line for one in every]))
    return Excerpt(found, time.localtime(world.now()).tm_gmtoff, len(every) >= most)


def log_file(world: World, path: str, since: int, clues: dict[str, int]) -> Excerpt | Unknown:
    data, now = world.tail(path, TAIL), world.now()
    if isinstance(data, Unknown):
        return data
    every = in_text(data.decode("utf-8", "replace"), clues, now, None)
    found = tuple(one for one in every if not 0 < one.time < since)
    return Excerpt(found, time.localtime(now).tm_gmtoff, len(data) > TAIL - 4096)
