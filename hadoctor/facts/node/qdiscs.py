"""Queueing disciplines that disturb packets on purpose: `tc qdisc show`."""

from __future__ import annotations

from hadoctor.util.record import NamedTuple


class Qdisc(NamedTuple):
    interface: str
    parent: str
    """As tc takes it: "root", or e.g. "parent 1:3"."""
    effect: str
    """In the words of tc: "netem delay 200ms loss 30%", "blackhole"."""


class Qdiscs(NamedTuple):
    disturbing: tuple[Qdisc, ...] = ()
