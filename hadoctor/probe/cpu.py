"""Whether corosync gets enough CPU time: reads the kernel's counters twice."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cpu import CpuTime, Quota
from hadoctor.probe.configuration import lines
from hadoctor.probe.gather import Probe
from hadoctor.probe.sample import grown, twice
from hadoctor.probe.stack import daemons
from hadoctor.probe.watched import optional
from hadoctor.probe.world import ProcessorTimes, World

GROUPS = "/sys/fs/cgroup"
POLICIES = (
    "SCHED_OTHER",
    "SCHED_FIFO",
    "SCHED_RR",
    "SCHED_BATCH",
    "",
    "SCHED_IDLE",
    "SCHED_DEADLINE",
)
"""sched(7), by the kernel's numbers."""
_DEPTH = 12
"""Maximum depth of nested control groups."""


class _Look(NamedTuple):
    times: dict[str, float]
    held: dict[str, int]


def cpu_time(world: World) -> CpuTime | Unknown:
    processes = daemons(optional(world))
    running = () if isinstance(processes, Unknown) else processes
    daemon = next((one for one in running if one.name == "corosync"), None)
    groups = _groups(world, daemon.pid) if daemon is not None else ()
    before, after, seconds = twice(world, lambda: _look(world, groups))
    if isinstance(after, Unknown):
        return after
    if isinstance(before, Unknown):
        return before
    times, held = grown(before.times, after.times), grown(before.held, after.held)
    whole = sum(times.values())
    found = CpuTime(
        seconds,
        times["steal"] / whole if whole else 0.0,
        times["idle"] / whole if whole else 1.0,
        read_pressure(lines(world.read("/proc/pressure/cpu", 4096))),
        quotas=tuple(_quotas(world, groups, held)),
    )
    if daemon is None:
        return found
    stat = lines(world.read(f"/proc/{daemon.pid}/stat", 4096))
    # proc_pid_stat(5): policy is the 41st field, the 39th after the name.
    said = stat[0].rpartition(")")[2].split() if stat else []
    number = int(said[38]) if len(said) > 38 and said[38].isdecimal() else -1
    status = lines(world.read(f"/proc/{daemon.pid}/status", 4096))
    return found._replace(
        policy=POLICIES[number] if 0 <= number < len(POLICIES) else "",
        locked=not any(line.split() == ["VmLck:", "0", "kB"] for line in status),
    )


def _look(world: World, groups: tuple[str, ...]) -> _Look | Unknown:
    held = {group: read_stat(world, group).get("nr_throttled", 0) for group in groups}
    times = world.measure(ProcessorTimes)
    return times if isinstance(times, Unknown) else _Look(times._asdict(), held)


def read_pressure(text: list[str]) -> float | None:
    """`some avg10=17.68 avg60=9.99 avg300=4.56 total=8027678093`"""
    for line in text:
        words = dict(word.partition("=")[::2] for word in line.split())
        value = words.get("avg60", "")
        if line.startswith("some ") and value.replace(".", "", 1).isdecimal():
            return float(value) / 100
    return None


def _groups(world: World, pid: int) -> tuple[str, ...]:
    """The control group (v2) of a process, and those above it."""
    for line in lines(world.read(f"/proc/{pid}/cgroup", 4096)):
        number, _, path = line.partition("::")
        parts = path.strip("/").split("/")
        if number == "0" and path.startswith("/") and ".." not in parts and "" not in parts:
            return tuple("/" + "/".join(parts[:n]) for n in range(min(len(parts), _DEPTH), 0, -1))
    return ()


def _quotas(world: World, groups: tuple[str, ...], held: dict[str, int]) -> list[Quota]:
    found = []
    for group in groups:
        # cgroup-v2.rst: `max 100000`, or the microseconds that it may use in each period.
        words = " ".join(lines(world.read(f"{GROUPS}{group}/cpu.max", 256))).split()
        if len(words) == 2 and all(w.isdecimal() and len(w) < 16 for w in words) and int(words[1]):
            stat = read_stat(world, group)
            found.append(
                Quota(
                    group,
                    int(words[0]) / int(words[1]),
                    stat.get("nr_throttled", 0),
                    stat.get("throttled_usec", 0) / 1e6,
                    held.get(group, 0),
                )
            )
    return found


def read_stat(world: World, group: str) -> dict[str, int]:
    """Reads cpu.stat of a control group."""
    pairs = (line.split() for line in lines(world.read(f"{GROUPS}{group}/cpu.stat", 4096)))
    return {
        pair[0]: int(pair[1])
        for pair in pairs
        if len(pair) == 2 and pair[1].isdecimal() and len(pair[1]) < 20
    }


PROBES = (Probe(CpuTime, "processor time", cpu_time, waits=True),)
