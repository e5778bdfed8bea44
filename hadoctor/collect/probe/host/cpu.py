"""Finds whether corosync gets enough CPU time, by reading the kernel's counters twice."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.counters import counter_increases, sample_twice
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.identity.daemons import running_daemons
from hadoctor.collect.probe.world import ProcessorTimes, World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cpu_time import CpuTime, Quota

CGROUP_ROOT = "/sys/fs/cgroup"
POLICIES = (
    "SCHED_OTHER",
    "SCHED_FIFO",
    "SCHED_RR",
    "SCHED_BATCH",
    "",
    "SCHED_IDLE",
    "SCHED_DEADLINE",
)
"""The scheduling policies of sched(7), indexed by the kernel's numbers."""
_CGROUP_DEPTH_MAX = 12
"""Maximum depth of nested control groups."""


class _CpuSample(NamedTuple):
    """One reading of the counters: the processor times, and how often each control group was throttled."""

    times: dict[str, float]
    throttled: dict[str, int]


def cpu_time(world: World) -> CpuTime | Unknown:
    processes = running_daemons(best_effort(world))
    running = () if isinstance(processes, Unknown) else processes
    daemon = next((process for process in running if process.name == "corosync"), None)
    groups = _control_groups(world, daemon.pid) if daemon is not None else ()
    before, after, seconds = sample_twice(world, lambda: _sample_cpu(world, groups))
    if isinstance(after, Unknown):
        return after
    if isinstance(before, Unknown):
        return before
    times, throttled = (
        counter_increases(before.times, after.times),
        counter_increases(before.throttled, after.throttled),
    )
    total = sum(times.values())
    usage = CpuTime(
        seconds,
        times["steal"] / total if total else 0.0,
        times["idle"] / total if total else 1.0,
        read_pressure(decode_lines(world.read("/proc/pressure/cpu", 4096))),
        quotas=tuple(_cpu_quotas(world, groups, throttled)),
    )
    if daemon is None:
        return usage
    stat = decode_lines(world.read(f"/proc/{daemon.pid}/stat", 4096))
    # proc_pid_stat(5): policy is the 41st field, the 39th after the name.
    fields = stat[0].rpartition(")")[2].split() if stat else []
    number = int(fields[38]) if len(fields) > 38 and fields[38].isdecimal() else -1
    status = decode_lines(world.read(f"/proc/{daemon.pid}/status", 4096))
    return usage._replace(
        policy=POLICIES[number] if 0 <= number < len(POLICIES) else "",
        memory_locked=not any(line.split() == ["VmLck:", "0", "kB"] for line in status),
    )


def _sample_cpu(world: World, groups: tuple[str, ...]) -> _CpuSample | Unknown:
    throttled = {group: read_cpu_stat(world, group).get("nr_throttled", 0) for group in groups}
    times = world.measure(ProcessorTimes)
    return times if isinstance(times, Unknown) else _CpuSample(times._asdict(), throttled)


def read_pressure(text: list[str]) -> float | None:
    """Returns the share of the last minute in which tasks waited for a processor.

    It reads a line like `some avg10=17.68 avg60=9.99 avg300=4.56 total=8027678093`."""
    for line in text:
        words = dict(word.partition("=")[::2] for word in line.split())
        value = words.get("avg60", "")
        if line.startswith("some ") and value.replace(".", "", 1).isdecimal():
            return float(value) / 100
    return None


def _control_groups(world: World, pid: int) -> tuple[str, ...]:
    """Returns the control group (v2) of a process, followed by its ancestors."""
    for line in decode_lines(world.read(f"/proc/{pid}/cgroup", 4096)):
        number, _, path = line.partition("::")
        parts = path.strip("/").split("/")
        if number == "0" and path.startswith("/") and ".." not in parts and "" not in parts:
            return tuple(
                "/" + "/".join(parts[:n]) for n in range(min(len(parts), _CGROUP_DEPTH_MAX), 0, -1)
            )
    return ()


def _cpu_quotas(world: World, groups: tuple[str, ...], throttled: dict[str, int]) -> list[Quota]:
    quotas = []
    for group in groups:
        # cgroup-v2.rst: `max 100000`, or the microseconds that the group may use, and the period.
        words = " ".join(decode_lines(world.read(f"{CGROUP_ROOT}{group}/cpu.max", 256))).split()
        if (
            len(words) == 2
            and all(word.isdecimal() and len(word) < 16 for word in words)
            and int(words[1])
        ):
            stat = read_cpu_stat(world, group)
            quotas.append(
                Quota(
                    group,
                    int(words[0]) / int(words[1]),
                    stat.get("nr_throttled", 0),
                    stat.get("throttled_usec", 0) / 1e6,
                    throttled.get(group, 0),
                )
            )
    return quotas


def read_cpu_stat(world: World, group: str) -> dict[str, int]:
    """Reads cpu.stat of a control group."""
    pairs = (
        line.split() for line in decode_lines(world.read(f"{CGROUP_ROOT}{group}/cpu.stat", 4096))
    )
    return {
        pair[0]: int(pair[1])
        for pair in pairs
        if len(pair) == 2 and pair[1].isdecimal() and len(pair[1]) < 20
    }
