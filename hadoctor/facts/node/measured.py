"""The measured paths, with the limits that corosync sets for them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.running import RunningMap, number
from hadoctor.model import timers
from hadoctor.model.corosync import Corosync

NOT_MEASURED = Unknown("needs test packets: hadoctor diagnose --probe", Missing.NOT_GIVEN)
HEAVY = 0.2
"""The share of lost pings at which knet's links go down, and rings break."""


class OnPath(NamedTuple):
    """The data of a finding about the paths from one node to those that it names."""

    owner: bool = False
    """Whether it is about the address of the named node, which knows that better."""


class Measured(NamedTuple):
    pings: Pings
    corosync: Corosync
    token: int
    """In milliseconds; from the file if the daemon does not answer."""

    @staticmethod
    def derived(facts: Facts) -> Measured | Unknown:
        pings, corosync, running = facts.get(Pings), facts.get(Corosync), facts.get(RunningMap)
        if isinstance(pings, Unknown):
            return NOT_MEASURED if pings.kind is Missing.NOT_GIVEN else pings
        if isinstance(corosync, Unknown):
            return corosync
        keys = {} if isinstance(running, Unknown) else running.keys
        token = number(keys.get("runtime.config.totem.token")) or corosync.timers.token
        # Facts of older releases have no names.
        names = {e.text: node.label for node in corosync.nodes for e in node.addresses.values()}
        named = (one._replace(node=one.node or names.get(one.peer, "")) for one in pings.pings)
        return Measured(pings._replace(pings=tuple(named)), corosync, token)

    def slow(self, ping: Ping) -> bool:
        return ping.round_trip > self.token / 10

    def ping_timeout(self, link: int) -> int:
        """knet's, in milliseconds; 0 for other transports."""
        keys = next((one.keys for one in self.corosync.links if one.number == link), {})
        return timers.pings(keys, self.token).timeout if self.corosync.transport == "knet" else 0

    def too_slow(self, ping: Ping) -> bool:
        """Whether corosync cannot work over this path."""
        return ping.round_trip > min(self.ping_timeout(ping.link) or self.token / 2, self.token)

    @staticmethod
    def too_lossy(ping: Ping) -> bool:
        return ping.lossy and ping.sent - ping.received >= HEAVY * ping.sent

    def broken(self, ping: Ping) -> bool:
        return self.too_slow(ping) or self.too_lossy(ping)

    def without_spare(self, ping: Ping) -> bool:
        """Whether no other link to that node is known to work."""
        others = (one for one in self.pings.pings if one.node == ping.node and one is not ping)
        return not any(one.answered and not self.broken(one) for one in others)

    def by_link(self, faulty: Callable[[Ping], bool]) -> Iterator[tuple[list[Ping], list[Ping]]]:
        """For each link with faulty paths: those, and the others that were answered."""
        for link in sorted({one.link for one in self.pings.pings if faulty(one)}):
            answered = [one for one in self.pings.pings if one.link == link and one.answered]
            yield list(filter(faulty, answered)), [one for one in answered if not faulty(one)]
