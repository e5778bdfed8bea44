"""Shows a planner the nodes on which something works. If they agree, theirs is the wanted state."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import NamedTuple, TypeVar

from hadoctor.collect.probe.world import World
from hadoctor.engine import Report
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.repair.work.refusal import RefusedError

T = TypeVar("T")
_DIFFERENCE_CODES = ("CLU010", "CLU020")
"""The findings that only a comparison of nodes has, but that a change of one node repairs."""


class Peer(NamedTuple):
    name: str
    facts: Facts
    world: Callable[[], World]
    """Raises RefusedError if the node no longer answers."""


class HealthyPeers(NamedTuple):
    """The other examined nodes of the same cluster. Without ssh, there are none."""

    peers: tuple[Peer, ...] = ()
    differences: tuple[Reported, ...] = ()
    """The findings of the comparison of the nodes that a planner may ask for, by their exact code."""
    own_clock: ClockOffset | None = None
    cluster_findings: tuple[Reported, ...] = ()
    """The findings of all nodes, as they may speak against a change of the whole cluster."""

    def agreed(self, read: Callable[[Peer], T | None]) -> tuple[T, tuple[str, ...]] | None:
        """Returns the value that all sound peers have, with their names. Returns None if there is no such
        peer, or if they disagree. `read` returns None for a peer on which the thing does not work."""
        values: dict[str, T] = {}
        for peer in self.peers:
            try:
                value = read(peer)
            except RefusedError:
                return None  # It might have disagreed.
            if value is not None:
                values[peer.name] = value
        distinct = set(values.values())
        return (distinct.pop(), tuple(values)) if len(distinct) == 1 else None

    def clock_is_within(self, seconds: float) -> bool:
        """Returns whether this node's clock was measured to be that close to those of all peers."""
        own, others = self.own_clock, [peer.facts.get(ClockOffset) for peer in self.peers]
        if own is None or not others:
            return False
        return all(
            isinstance(other, ClockOffset)
            and other.reference == own.reference
            and abs(own.seconds - other.seconds) + own.error + other.error <= seconds
            for other in others
        )

    @staticmethod
    def derived(_facts: Facts) -> HealthyPeers:  # called for a planner that asks for this type
        return HealthyPeers()


def peers_of(
    node: str, nodes: Mapping[str, Facts], world: Callable[[str], World], report: Report
) -> HealthyPeers:
    """Returns the peers of one of the `nodes`. `report` is that of the whole cluster."""
    cluster, clock = _cluster_name(nodes[node]), nodes[node].get(ClockOffset)
    peers = (
        Peer(name, facts, partial(world, name))
        for name, facts in nodes.items()
        if name != node and cluster is not None and _cluster_name(facts) == cluster
    )
    return HealthyPeers(
        tuple(peers),
        _differences(report),
        None if isinstance(clock, Unknown) else clock,
        report.findings,
    )


def with_differences(of_node: Report, of_cluster: Report) -> Report:
    """Returns a node's report with its differences from the peers, so that their repair can be verified."""
    differences = _differences(of_cluster)
    return of_node._replace(findings=(*of_node.findings, *differences)) if differences else of_node


def _differences(report: Report) -> tuple[Reported, ...]:
    return tuple(reported for reported in report.findings if reported.code in _DIFFERENCE_CODES)


def _cluster_name(facts: Facts) -> str | None:
    conf = facts.get(Corosync)
    return None if isinstance(conf, Unknown) else conf.text("totem.cluster_name") or ""
