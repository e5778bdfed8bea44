"""Queueing disciplines that disturb packets on purpose: `tc qdisc show`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Topic, compared


@compared("traffic control '{effect}' on {interface}", parent=VARYING)
class Qdisc(NamedTuple):
    interface: str
    parent: str
    """As tc takes it: "root", or e.g. "parent 1:3"."""
    effect: str
    """In the words of tc: "netem delay 200ms loss 30%", "blackhole"."""


@compared(topic=Topic.NETWORK)
class Qdiscs(NamedTuple):
    disturbing: tuple[Qdisc, ...] = ()
