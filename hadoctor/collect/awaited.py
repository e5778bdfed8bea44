"""Remembers what hanging actions waited for, as their timeout ends the processes that show it."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.facts.node.cluster import Failure, Observation


class AwaitedCommands:
    """What the snapshots of one run have shown, by resource, action and node."""

    def __init__(self) -> None:
        self._awaited: dict[tuple[str, str, str], str] = {}
        self._connections: dict[tuple[str, str, str], Observation] = {}

    def recall(self, node: NodeSnapshot) -> NodeSnapshot:
        """Takes note of the pending actions, and adds to each failure what an earlier snapshot showed."""
        from hadoctor.facts.node.cluster import ClusterState

        state = node.facts.get(ClusterState)
        if not isinstance(state, ClusterState):
            return node
        self._awaited.update(
            (item[:3], item.awaited) for item in state.pending_operations if item.awaited
        )
        self._connections.update(
            (item[:3], seen)
            for item in state.pending_operations
            for seen in item.observed
            if seen.is_about_connection
        )
        if not (self._awaited or self._connections):
            return node
        state = state._replace(failures=tuple(map(self._explained, state.failures)))
        return node._replace(facts={**node.facts, ClusterState: state})

    def _explained(self, failure: Failure) -> Failure:
        from hadoctor.facts.node.action_failures import timed_out
        from hadoctor.facts.node.cluster import Observation

        # An agent may give up on a connection before Pacemaker's timeout.
        watched = [*filter(None, [self._connections.get(failure[:3])])]
        if (awaited := self._awaited.get(failure[:3])) and timed_out(failure):
            advice = "check the server, lock or disk that this needs, or raise that timeout"
            watched.append(Observation(f"it waited for {awaited}", f"on {failure.node}, {advice}"))
        others = (seen for seen in failure.observed if not seen.is_silence)
        return failure._replace(observed=(*others, *watched)) if watched else failure
