"""Defines the facts about the statistics of corosync's transport and of totem."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.stored_names import stored_as


@stored_as(pings_received="heard")
class LinkState(NamedTuple):
    """The link from this node to another one, according to knet's statistics
    (`corosync-cmapctl -m stats`)."""

    nodeid: int
    link: int
    connected: bool
    enabled: bool = True
    mtu: int = 0
    """The payload of a packet in bytes; 0 until knet has determined it."""
    ups: int = 0
    downs: int = 0
    """How often the link went up and down since corosync started. It starts as down, so 1 is not a
    failure."""
    latency: int = 0
    """The average round trip of the last 2048 pings in microseconds, which covers many minutes."""
    latency_max: int = 0
    pings: int = 0
    pongs: int = 0
    """Pings sent and answered since corosync started; a node that was down has not answered."""
    samples: int = 0
    """The number of round trips in the average."""
    latency_now: int = 0
    """The round trip of pings during the probe, calculated from the change of the average, and so
    only accurate to a millisecond or two. 0 if there was none."""
    pings_received: int = 0
    """Pings received from the other node since corosync started."""
    one_way: bool = False
    """Whether pings from the other node arrived during the probe, but no answers to this node's pings."""

    @property
    def one_way_loss(self) -> str:
        """Describes a link that works in one direction only, with its counters."""
        return (
            "its packets arrive here, but ours do not arrive there"
            f" ({self.pings} pings sent, {self.pongs} answered, {self.pings_received} received)"
        )


class KnetLinks(NamedTuple):
    """The links to all other nodes, without the node's link to itself."""

    links: tuple[LinkState, ...]

    @property
    def connected_nodeids(self) -> frozenset[int]:
        """Returns the IDs of the nodes to which at least one link is connected."""
        return frozenset(link.nodeid for link in self.links if link.connected)

    def merged(self, later: KnetLinks) -> KnetLinks:
        """Combines the links of two pasted outputs. For a link that is in both, the later one wins."""
        by_link = {(state.nodeid, state.link): state for state in (*self.links, *later.links)}
        return KnetLinks(tuple(by_link.values()))


@stored_as(recently_retransmitted="again")
class Ring(NamedTuple):
    """Totem's counters since corosync started (`stats.srp`; 2.x: `runtime.totem.pg.mrp.srp`)."""

    gather_in_a_row: int = 0
    """How many attempts in a row to gather members have failed; 0 in a formed ring."""
    firewall_suspected: bool = False
    """Whether corosync itself reports that a firewall or interface prevents a ring."""
    tokens_lost: int = 0
    retransmitted: int = 0
    """The number of retransmitted messages."""
    recently_retransmitted: int = 0
    """The number of messages retransmitted within the last `seconds`."""
    seconds: float = 0.0
    token_age: int = 0
    """Milliseconds since the last token; unknown for corosync 2."""

    def stuck(self, running: RunningMap) -> bool:
        """Returns whether the token has been missing for longer than corosync needs to notice a lost node
        and form a new ring. All its information about members is then outdated."""
        names = ("runtime.config.totem.token", "runtime.config.totem.consensus")
        token, consensus = (parse_unsigned(running.keys.get(name)) for name in names)
        # Noticing the loss takes `token`, and agreeing on a new ring `consensus`. Half as much again is a
        # margin.
        return token > 0 and self.token_age > 1.5 * (token + consensus)


class RingAddress(NamedTuple):
    """A link of this node, according to `corosync-cfgtool -s`."""

    link: int
    address: str
    """This node's address; with udpu, 3.1.7 shows that of another node."""
    faulty: bool = False
    """Corosync 2 with redundant rings: the ring is marked faulty."""
    problems: int = 0
    """With rrp_mode active: how many tokens have recently arrived only on the other ring."""


@ignored_when_comparing_snapshots
class RingAddresses(NamedTuple):
    links: tuple[RingAddress, ...]


class LinkHealth(NamedTuple):
    """The facts that show whether a link is down: knet's links to the members, or the rings of corosync
    2."""

    running: RunningMap
    knet: KnetLinks
    rings: RingAddresses

    @staticmethod
    def derived(facts: Facts) -> LinkHealth | Unknown:
        """Combines the facts that are known. Some support bundles and pasted texts have only the cmap or
        only the output of corosync-cfgtool."""
        running, knet, rings = facts.get(RunningMap), facts.get(KnetLinks), facts.get(RingAddresses)
        if isinstance(rings, Unknown):
            mapped = {} if isinstance(running, Unknown) else running.faulty_by_ring
            rings = RingAddresses(tuple(RingAddress(n, "", faulty) for n, faulty in mapped.items()))
        if isinstance(running, Unknown) and isinstance(knet, Unknown) and not rings.links:
            return running
        return LinkHealth(
            RunningMap({}) if isinstance(running, Unknown) else running,
            KnetLinks(()) if isinstance(knet, Unknown) else knet,
            rings,
        )

    @property
    def is_intact(self) -> bool:
        """Returns whether all nodes of the nodelist are members, and no link is down."""
        listed = {node.nodeid for node in self.running.nodes}
        return (
            bool(listed)
            and listed <= self.running.member_ids
            and all(link.connected for link in self.knet.links)
            and not any(ring.faulty for ring in self.rings.links)
        )
