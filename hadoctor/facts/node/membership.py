"""Who is missing, and whether there is quorum. Both come from corosync, except in support bundles
that only have Pacemaker's record of them."""

from __future__ import annotations

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.absent import Absent, absent
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.routes import Routes
from hadoctor.facts.node.running import RunningMap
from hadoctor.util.record import NamedTuple


class Membership(NamedTuple):
    configured: int
    absent: tuple[Absent, ...]
    origin: str
    """The command that shows it."""

    @staticmethod
    def derived(facts: Facts) -> Membership | Unknown:
        running, knet, routes = facts.get(RunningMap), facts.get(KnetLinks), facts.get(Routes)
        if isinstance(running, Unknown):
            return running
        gone = absent(
            running,
            None if isinstance(knet, Unknown) else knet,
            None if isinstance(routes, Unknown) else routes,
        )
        return Membership(len(running.nodes), gone, "corosync-cmapctl")


class Quorate(NamedTuple):
    value: bool
    """Also true without a quorum provider."""

    @staticmethod
    def derived(facts: Facts) -> Quorate | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Quorate(state.quorate or not state.provider)
