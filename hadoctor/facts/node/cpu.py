"""Whether corosync gets enough CPU time."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Topic, compared


@compared("CPU quota of {group}", whole=VARYING, share=Field("processors", read=str))
class Quota(NamedTuple):
    """A control group (v2) with a limit on CPU time."""

    group: str
    """E.g. /system.slice/corosync.service."""
    share: float
    """In processors: 0.2 for `cpu.max` with 20000 100000."""
    held: int
    """In how many periods it was throttled since it was created."""
    held_seconds: float
    new: int = 0
    """In how many periods within the last `seconds`."""


@compared(
    topic=Topic.DAEMONS,
    policy=Field("scheduling policy of corosync", read=lambda policy: policy or None),
    locked=VARYING,
)
class CpuTime(NamedTuple):
    """For the host, and for the corosync process if it runs."""

    seconds: float = 0.0
    """The time between both measurements."""
    stolen: float = 0.0
    """The share of CPU time that the hypervisor gave to others meanwhile (steal)."""
    idle: float = 1.0
    waiting: float | None = None
    """The share of the last minute in which something waited for a processor (`some avg60` in
    /proc/pressure/cpu), 0 to 1."""
    policy: str = ""
    """The scheduling policy of corosync: SCHED_RR, which it sets itself, or SCHED_OTHER, the
    default; empty if unknown."""
    locked: bool = True
    """Whether corosync's memory is locked, so that it cannot be swapped out."""
    quotas: tuple[Quota, ...] = ()
    """The limits of its control group and of those above it."""
