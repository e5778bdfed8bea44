"""Judges the paths that test pings have measured, by the limits that corosync sets for them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.model.corosync import Corosync
from hadoctor.model.totem_timers import ping_timers

NOT_MEASURED = Unknown("needs test packets: hadoctor diagnose --probe", Missing.NOT_GIVEN)
HEAVY_LOSS = 0.2
"""The share of lost pings at which knet's links go down, and rings break."""


class OnPath(NamedTuple):
    """The `Finding.data` of a finding about the network paths from the reporting node to the nodes that the
    finding names."""

    is_about_address_owner: bool = False
    """Whether the finding is about which host answers for the named node's address. If that node has checked
    its address itself, its result is more reliable."""


class MeasuredPaths(NamedTuple):
    """The results of the test pings, with the corosync settings needed to judge them."""

    pings: Pings
    corosync: Corosync
    token: int
    """The token timeout in milliseconds; from the file if the daemon does not answer."""

    @staticmethod
    def derived(facts: Facts) -> MeasuredPaths | Unknown:
        pings, conf, running = facts.get(Pings), facts.get(Corosync), facts.get(RunningMap)
        if isinstance(pings, Unknown):
            return NOT_MEASURED if pings.kind is Missing.NOT_GIVEN else pings
        if isinstance(conf, Unknown):
            return conf
        keys = {} if isinstance(running, Unknown) else running.keys
        token = parse_unsigned(keys.get("runtime.config.totem.token")) or conf.timers.token
        return MeasuredPaths(pings, conf, token)

    def is_slow(self, ping: Ping) -> bool:
        """Returns whether the round trip takes more than a tenth of the token timeout."""
        return ping.round_trip > self.token / 10

    def ping_timeout(self, link: int) -> int:
        """Returns knet's ping timeout for a link in milliseconds; 0 for other transports."""
        keys = next(
            (configured.keys for configured in self.corosync.links if configured.number == link), {}
        )
        return ping_timers(keys, self.token).timeout if self.corosync.transport == "knet" else 0

    def too_slow(self, ping: Ping) -> bool:
        """Returns whether corosync cannot work over this path: the round trip exceeds knet's ping timeout
        or the token timeout. With other transports, the limit is half of the token timeout."""
        return ping.round_trip > min(self.ping_timeout(ping.link) or self.token / 2, self.token)

    @staticmethod
    def too_lossy(ping: Ping) -> bool:
        return ping.lossy and ping.sent - ping.received >= HEAVY_LOSS * ping.sent

    def broken(self, ping: Ping) -> bool:
        return self.too_slow(ping) or self.too_lossy(ping)

    def lacks_spare_link(self, ping: Ping) -> bool:
        """Returns whether no other link to that node is known to work."""
        others = (
            other for other in self.pings.pings if other.node == ping.node and other is not ping
        )
        return not any(other.answered and not self.broken(other) for other in others)

    def faulty_and_good_by_link(
        self, faulty: Callable[[Ping], bool]
    ) -> Iterator[tuple[list[Ping], list[Ping]]]:
        """Yields, for each link with a faulty path, the answered pings that are faulty and those that are
        not."""
        for link in sorted({ping.link for ping in self.pings.pings if faulty(ping)}):
            answered = [ping for ping in self.pings.pings if ping.link == link and ping.answered]
            yield list(filter(faulty, answered)), [ping for ping in answered if not faulty(ping)]
