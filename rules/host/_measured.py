"""Describes where a fault is, for the rules about network paths that were measured with ping."""

from collections.abc import Sequence

from hadoctor.facts.node.measured_paths import MeasuredPaths
from hadoctor.facts.node.pings import Ping
from hadoctor.phrase import listed
from hadoctor.rule import Condition
from hadoctor.thing import Thing, links, node

BAD_PATH_EFFECTS = Condition.CUT_OFF | Condition.RING_UNSTABLE
"""The conditions that a bad path leads to."""


def describe_path(measured: MeasuredPaths, bad: Sequence[Ping]) -> str:
    """Returns a phrase such as `between n1 and n2 on link 0`."""
    others = listed(ping.name for ping in bad)
    others = f"each of {others}" if bad[1:] else others
    return f"between {measured.pings.name} and {others} on link {bad[0].link}"


def describe_suspects(measured: MeasuredPaths, bad: Sequence[Ping], good: Sequence[Ping]) -> str:
    """Returns the names of the nodes whose connection should be checked.

    `bad` and `good` are this node's pings on one link with and without the fault. If there is a good one,
    this node's own connection works, so the peers are the suspects. If several are bad and none is good,
    this node is."""
    if good:
        return f"{listed(ping.name for ping in bad)} (the path to {good[0].name} is fine)"
    return measured.pings.name if bad[1:] else f"{measured.pings.name} and {bad[0].name}"


def path_things(bad: Sequence[Ping]) -> tuple[Thing, ...]:
    """Returns the link and the peers that a finding about these pings concerns."""
    return (*links(bad[0].link), *(node(ping.name) for ping in bad))
