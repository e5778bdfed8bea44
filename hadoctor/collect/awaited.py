"""Remembers what hanging actions waited for, as their timeout ends the processes that show it."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.facts.node.cluster import Failure


class AwaitedCommands:
    """What the snapshots of one run have shown, by resource, action and node."""

    def __init__(self) -> None:
        self._awaited: dict[tuple[str, str, str], str] = {}

    def recall(self, node: NodeSnapshot) -> NodeSnapshot:
        """Takes note of the pending actions, and adds to each timeout what an earlier snapshot showed."""
        from hadoctor.facts.node.cluster import ClusterState

        state = node.facts.get(ClusterState)
        if not isinstance(state, ClusterState):
            return node
        self._awaited.update(
            (item[:3], item.awaited) for item in state.pending_operations if item.awaited
        )
        if not self._awaited:
            return node
        state = state._replace(failures=tuple(map(self._explained, state.failures)))
        return node._replace(facts={**node.facts, ClusterState: state})

    def _explained(self, failure: Failure) -> Failure:
        from hadoctor.facts.node.action_failures import timed_out
        from hadoctor.facts.node.cluster import Observation

        awaited = self._awaited.get(failure[:3])
        if not (awaited and timed_out(failure)):
            return failure
        advice = f"on {failure.node}, check the server, lock or disk that this needs, or raise that timeout"
        others = (seen for seen in failure.observed if not seen.is_silence)
        return failure._replace(observed=(*others, Observation(f"it waited for {awaited}", advice)))
