"""Says what a node lacks for a service whose start has failed or hangs there without logging a reason."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.facts.node.cluster import Observation
from hadoctor.facts.node.readiness import Need, NeedKind

_NAMED_KINDS = (NeedKind.FILE, NeedKind.USER, NeedKind.GROUP, NeedKind.ADDRESS)
"""The kinds of needs that a configuration names. The others rest on guesses about an agent, and so only count
in a comparison with a node on which the service works."""


def observe_needs(node: str, needs: Iterable[Need]) -> Iterator[Observation]:
    """Only a need that is certain counts as lasting, as a service need not use each file that it names."""
    unmet = (need for need in needs if need.problem and not need.alternatives)
    for need in sorted(unmet, key=lambda need: not need.prevents_start):
        if need.kind is NeedKind.TEST:
            advice = f"on {node}, correct what that test reports"
            yield Observation(need.description, advice, need.prevents_start)
        elif need.kind in _NAMED_KINDS and need.lines:
            advice = f"on {node}, correct the owner or the mode of {need.subject}"
            yield Observation(f"{need.description} ({need.lines[0]})", advice, need.prevents_start)
        elif need.kind in _NAMED_KINDS:
            advice = f"on {node}, provide {need.subject}, or correct {need.origin}"
            text = f"{need.description}, but {need.origin} names it"
            yield Observation(text, advice, need.prevents_start)
