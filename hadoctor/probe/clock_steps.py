"""Settings and jobs that can make the clock jump."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.facts import Unknown
from hadoctor.facts.node.clock import ClockStep
from hadoctor.model.distributions import CHRONY_FILES, anywhere
from hadoctor.probe.configuration import lines
from hadoctor.probe.tasks import excerpts
from hadoctor.probe.world import World

CHRONY_FOLDERS = anywhere(lambda row: row.chrony.folders)
NTP = ("/etc/ntp.conf", "/etc/ntpsec/ntp.conf", "/etc/ntp/ntp.conf")
CRONTABS = ("/etc/crontab", "/etc/anacrontab")
CRON_FOLDERS = (
    *(f"/etc/cron.{name}" for name in ("d", "hourly", "daily", "weekly")),
    "/var/spool/cron",
    "/var/spool/cron/crontabs",
)
FILES_MAX = 200
_SIZE = 256 * 1024
_MAKESTEP = re.compile(r"\s*makestep\s+\S+\s+-\d", re.I)
_PANIC = re.compile(r"\s*tinker\b.*\bpanic\s+0\b", re.I)
# As a job's command: at the beginning, after the times, or in a list of commands.
_JOB = re.compile(
    r"(?:^|[\s;&|(/])(?:ntpdate(?:-debian)?|rdate|ntpd\s+(?:-\w+\s+)*-\w*q|sntp\s+-\w*[sS]"
    r"|chronyd\s+(?:-\w+\s+)*-q|chronyc\s+(?:-\w+\s+)*makestep)\b"
)
_OF_TIME = rb"^.*(?:ntp|rdate|chrony).*"
"""Other jobs stay on the node: they may have passwords."""
_TEST = re.compile(r"\s-[xefs]\s+\S+")
"""`test -x /usr/sbin/ntpdate` starts nothing."""


def steps(world: World, kinds: Iterable[str]) -> tuple[ClockStep, ...]:
    """`kinds`: the daemons whose settings matter."""
    kinds = set(kinds)
    found: list[ClockStep] = []
    if "chrony" in kinds:
        for path in (*CHRONY_FILES, *_below(world, CHRONY_FOLDERS, ".conf")):
            found += read(path, lines(world.read(path, _SIZE)), _MAKESTEP, "makestep")
    if "ntp" in kinds:
        for path in NTP:
            found += read(path, lines(world.read(path, _SIZE)), _PANIC, "panic")
    jobs = world.on_node(excerpts, [*CRONTABS, *_below(world, CRON_FOLDERS, "")], _SIZE, _OF_TIME)
    for path, data in () if isinstance(jobs, Unknown) else jobs.items():
        found += read(path, lines(data), _JOB, "job")
    return tuple(found)


def _below(world: World, folders: Sequence[str], ending: str) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if not isinstance(names, Unknown):
            fits = [n for n in names if n.endswith(ending) and n[0] != "."]
            yield from (f"{folder}/{name}" for name in fits[:FILES_MAX])


def read(path: str, text: list[str], pattern: re.Pattern[str], kind: str) -> Iterator[ClockStep]:
    """The matching lines, without comments."""
    for number, line in enumerate(text, 1):
        said = _TEST.sub("", line[:1000])
        if line.lstrip()[:1] not in ("#", "!", "%", ";") and pattern.search(said):
            yield ClockStep(path, number, line.strip()[:200], kind)


READS = (*CHRONY_FILES, *NTP, *(f"{folder}/.*" for folder in CHRONY_FOLDERS))
