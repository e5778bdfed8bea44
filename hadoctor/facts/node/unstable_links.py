"""Finds the links that are slow, or that keep going down while their node stays a member."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import LinkDowns, Log
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned

PAUSE_SECONDS = 15.0
"""Links and the ring break within this many seconds of the message about a pause of corosync."""
PAUSE_REASON = "corosync logged that it was not scheduled at that time"
PAUSE_ADVICE = "look for overload, a paused virtual machine or a stalled disk"
MIN_FLAPS = 3
"""How often a link must go down to count as flapping. Fewer times may be a single network disturbance, or
somebody reconfiguring an interface."""
RECENT_SECONDS = 600.0
"""Seconds after which a link problem counts as over or fixed."""


class Flapping(NamedTuple):
    """A link that keeps going down."""

    state: LinkState
    name: str
    """The name of the other node."""
    times: int
    """How often the link went down since corosync started, without the times when the node itself left."""
    log: LinkDowns
    """The matching messages in the log of the last hour."""
    seconds_ago: float
    """Seconds since the link last went down."""
    lost_pings_text: str = ""
    """A sentence about the pings that were lost although another link shows that the node was up; may be
    empty."""


def downs_while_member(running: RunningMap, link: LinkState) -> int:
    """Returns how often a link has gone down since corosync started, although its node stayed a member."""
    member = running.member(link.nodeid)
    # A link also goes down whenever its node leaves, and it starts as down. Each of these downs is followed
    # by a join of the node, so one is subtracted for each join.
    return link.downs - max(1, member.joins if member else 0)


def flapping(running: RunningMap, links: KnetLinks, log: Log) -> Iterator[Flapping]:
    """Yields the links to members that went down repeatedly, unless that is over."""
    for state in links.links:
        member = running.member(state.nodeid)
        down = log.down(state.nodeid, state.link)
        if member is None or member.status != "joined" or down is None or down.last is None:
            continue
        times = downs_while_member(running, state)
        ago = log.now - down.last
        logged = log.recent_events(log.now, "link", id=str(state.nodeid), link=str(state.link))
        is_over = ago > RECENT_SECONDS or (state.connected and log.has_ended(logged))
        if times >= MIN_FLAPS and not is_over:
            lost = _describe_loss(state, links)
            yield Flapping(
                state=state,
                name=running.name(state.nodeid),
                times=times,
                log=down,
                seconds_ago=ago,
                lost_pings_text=lost,
            )


def was_paused_at(log: Log, moment: float | None) -> bool:
    """Returns whether corosync logged at about that time that it was not scheduled."""
    times = [event.time for event in log.events if event.kind == "paused"]
    times += (symptom.last or 0 for symptom in log.symptoms if symptom.kind == "not-scheduled")
    return moment is not None and any(abs(time - moment) <= PAUSE_SECONDS for time in times)


def slow_links(running: RunningMap, links: KnetLinks) -> list[LinkState]:
    """Returns the links to members whose round trip takes more than a tenth of the token timeout."""
    token, joined = (
        parse_unsigned(running.keys.get("runtime.config.totem.token")),
        running.member_ids,
    )
    up = (link for link in links.links if link.connected and link.nodeid in joined)
    # The latency is in microseconds and the token in milliseconds: a tenth of it is `token * 1000 / 10`.
    return [link for link in up if token and max(link.latency, link.latency_now) > token * 100]


def _describe_loss(state: LinkState, links: KnetLinks) -> str:
    """Describes the unanswered pings on a link, if they are more than twice those on the best other link to
    the node."""
    others = [
        link for link in links.links if link.nodeid == state.nodeid and link.link != state.link
    ]
    best = min(others, key=_unanswered_pings, default=None)
    if best is None or _unanswered_pings(state) <= 2 * _unanswered_pings(best):
        return ""
    return (
        f"{_unanswered_pings(state)} of {state.pings} pings on it were not answered,"
        f" and {_unanswered_pings(best)} of {best.pings} on link {best.link}"
    )


def _unanswered_pings(state: LinkState) -> int:
    return max(0, state.pings - state.pongs)
