"""Defines the facts about whether corosync gets enough CPU time."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, Field, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as


@compared("CPU quota of {group}", other_fields=NOT_COMPARED, share=Field("processors", convert=str))
@stored_as(throttled_periods="held", throttled_seconds="held_seconds", recently_throttled="new")
class Quota(NamedTuple):
    """A control group (v2) with a limit on CPU time."""

    group: str
    """E.g. /system.slice/corosync.service."""
    share: float
    """The limit in processors: 0.2 for `cpu.max` with 20000 100000."""
    throttled_periods: int
    """The number of periods in which the group was throttled since it was created."""
    throttled_seconds: float
    """The total time for which it was throttled."""
    recently_throttled: int = 0
    """The number of such periods within the last `CpuTime.seconds`."""


@compared(
    topic=SymptomTopic.DAEMONS,
    policy=Field("scheduling policy of corosync", convert=lambda policy: policy or None),
    memory_locked=NOT_COMPARED,
)
@stored_as(memory_locked="locked")
class CpuTime(NamedTuple):
    """The CPU load of the host, and the scheduling of the corosync process if it runs."""

    seconds: float = 0.0
    """The time between both measurements."""
    stolen: float = 0.0
    """The share of CPU time that the hypervisor gave to others meanwhile (steal)."""
    idle: float = 1.0
    """The share of CPU time that was idle meanwhile."""
    waiting: float | None = None
    """The share of the last minute in which something waited for a processor (`some avg60` in
    /proc/pressure/cpu), 0 to 1."""
    policy: str = ""
    """The scheduling policy of corosync: SCHED_RR, which it sets itself, or SCHED_OTHER, the
    default; empty if unknown."""
    memory_locked: bool = True
    """Whether corosync's memory is locked, so that it cannot be swapped out."""
    quotas: tuple[Quota, ...] = ()
    """The limits of corosync's control group and of its parent groups."""
