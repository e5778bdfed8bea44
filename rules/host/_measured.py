"""How the rules about measured paths say where a fault is."""

from collections.abc import Sequence

from hadoctor.facts.node.packet_paths import Measured
from hadoctor.facts.node.pings import Ping
from hadoctor.phrase import listed
from hadoctor.rule import Condition
from hadoctor.thing import Thing, links, node

BREAKS = Condition.CUT_OFF | Condition.RING_UNSTABLE
"""What a bad path leads to."""


def between(measured: Measured, bad: Sequence[Ping]) -> str:
    """`between n1 and n2 on link 0`"""
    others = listed(one.name for one in bad)
    others = f"{len(bad)} nodes ({others})" if bad[1:] else others
    return f"between {measured.pings.name} and {others} on link {bad[0].link}"


def suspects(measured: Measured, bad: Sequence[Ping], good: Sequence[Ping]) -> str:
    """The nodes whose connection to check. A path that works clears this end."""
    if good:
        return f"{listed(one.name for one in bad)} (the path to {good[0].name} is fine)"
    return measured.pings.name if bad[1:] else f"{measured.pings.name} and {bad[0].name}"


def ends(bad: Sequence[Ping]) -> tuple[Thing, ...]:
    return (*links(bad[0].link), *(node(one.name) for one in bad))
