"""Finds the settings and cron jobs that can make the clock jump."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.collect.probe.clock.files import FILE_SIZE_MAX, FILES_MAX, read_files
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.time_sync import ClockStep
from hadoctor.model.time_services import CHRONY, TIME_SERVICES

_BACKUP_JOBS = "vzdump"
"""On Proxmox VE, this file of cron is a link into /etc/pve, where a read can hang."""
CRONTABS = ("/etc/crontab", "/etc/anacrontab")
CRON_FOLDERS = (
    *(f"/etc/cron.{name}" for name in ("d", "hourly", "daily", "weekly")),
    "/var/spool/cron",
    "/var/spool/cron/crontabs",
)
_MAKESTEP = re.compile(r"\s*makestep\s+\S+\s+-\d", re.I)
"""A `makestep` with a negative limit, which lets chronyd step the clock at any time instead of only at its
start."""
_PANIC = re.compile(r"\s*tinker\b.*\bpanic\s+0\b", re.I)
"""`tinker panic 0`, which lets ntpd step the clock by any amount."""
# A command that sets the time once. It may be at the start of a line, after the times of a crontab, or in a
# list of commands.
_JOB = re.compile(
    r"(?:^|[\s;&|(/])(?:ntpdate(?:-debian)?|rdate|ntpd\s+(?:-\w+\s+)*-\w*q|sntp\s+-\w*[sS]"
    r"|chronyd\s+(?:-\w+\s+)*-q|chronyc\s+(?:-\w+\s+)*makestep)\b"
)
_TIME_JOB_LINE = rb"^.*(?:ntp|rdate|chrony).*"
"""The lines of crontabs that may set the time. Other lines stay on the node, as they may contain
passwords."""
_FILE_TEST = re.compile(r"\s-[xefs]\s+\S+")
"""A test for a file, such as `test -x /usr/sbin/ntpdate`, which does not start the program."""


def find_clock_steps(world: World, kinds: Iterable[str]) -> tuple[ClockStep, ...]:
    """Returns the settings and cron jobs that can make the clock jump. `kinds` are the daemons whose
    settings matter."""
    kinds = set(kinds)
    clock_steps: list[ClockStep] = []
    if "chrony" in kinds:
        for path, text in read_files(world, CHRONY).items():
            if not isinstance(text, Unknown):
                lines = decode_lines(text.encode("latin-1"))
                clock_steps += matching_steps(path, lines, _MAKESTEP, "makestep")
    if "ntp" in kinds:
        for path in TIME_SERVICES["ntp"].files:
            clock_steps += matching_steps(
                path, decode_lines(world.read(path, FILE_SIZE_MAX)), _PANIC, "panic"
            )
    jobs = world.on_node(
        file_excerpts,
        [*CRONTABS, *_files_in(world, CRON_FOLDERS)],
        FILE_SIZE_MAX,
        _TIME_JOB_LINE,
    )
    if not isinstance(jobs, Unknown):
        for path, data in jobs.items():
            clock_steps += matching_steps(path, decode_lines(data), _JOB, "job")
    return tuple(clock_steps)


def _files_in(world: World, folders: Sequence[str]) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if not isinstance(names, Unknown):
            matching = [name for name in names if name[0] != "." and name != _BACKUP_JOBS]
            yield from (f"{folder}/{name}" for name in matching[:FILES_MAX])


def matching_steps(
    path: str, text: list[str], pattern: re.Pattern[str], kind: str
) -> Iterator[ClockStep]:
    """Yields a step for each line that matches `pattern` and is not a comment."""
    for number, line in enumerate(text, 1):
        stripped = _FILE_TEST.sub("", line[:1000])
        if line.lstrip()[:1] not in ("#", "!", "%", ";") and pattern.search(stripped):
            yield ClockStep(path, number, line.strip()[:200], kind)
