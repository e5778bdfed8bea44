"""Links that are slow, or that keep going down while their node stays a member."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import LinkDowns, Log
from hadoctor.facts.node.running import RunningMap, number

LEAST = 3
"""Fewer times may be a single network disturbance, or somebody who reconfigured an interface."""
RECENT = 600.0
"""In seconds. Older problems are over or fixed."""


class Flapping(NamedTuple):
    state: LinkState
    name: str
    """The ID of the node."""
    times: int
    """Since corosync started, without the times when the node itself left."""
    log: LinkDowns
    """The matching messages in the log of the last hour."""
    ago: float
    """Seconds since the last time."""
    lost: str = ""
    """The number of unanswered pings while another link showed that the node was up."""


def flapping(running: RunningMap, links: KnetLinks, log: Log) -> Iterator[Flapping]:
    for state in links.links:
        member = running.member(state.nodeid)
        down = log.down(state.nodeid, state.link)
        if member is None or member.status != "joined" or down is None or down.last is None:
            continue
        # A link is down until the node joins for the first time.
        times = state.downs - max(1, member.joins)
        ago = log.now - down.last
        if times >= LEAST and ago <= RECENT:
            lost = _lost(state, links)
            yield Flapping(state, running.name(state.nodeid), times, down, ago, lost)


def slow_links(running: RunningMap, links: KnetLinks) -> list[LinkState]:
    """The links to members whose round trip takes more than a tenth of the token timeout."""
    token, joined = number(running.keys.get("runtime.config.totem.token")), running.joined
    up = (one for one in links.links if one.connected and one.nodeid in joined)
    return [one for one in up if token and max(one.latency, one.latency_now) > token * 100]


def _lost(state: LinkState, links: KnetLinks) -> str:
    others = [o for o in links.links if o.nodeid == state.nodeid and o.link != state.link]
    best = min(others, key=_missing, default=None)
    if best is None or _missing(state) <= 2 * _missing(best):
        return ""
    return (
        f"{_missing(state)} of {state.pings} pings on it were not answered,"
        f" and {_missing(best)} of {best.pings} on link {best.link}"
    )


def _missing(state: LinkState) -> int:
    return max(0, state.pings - state.pongs)
