"""Says whether the cause of a resource's failure is seen to be still there, or to be gone. Often neither is.

Only the present state of the node counts. A log line shows how things were."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from hadoctor.facts import Facts
from hadoctor.facts.node.action_failures import is_corrected
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness

_LOCAL_KINDS = (
    NeedKind.PROGRAM,
    NeedKind.COMMAND,
    NeedKind.MODULE,
    NeedKind.USER,
    NeedKind.FILE,
    # A device only counts as a need if no earlier resource could provide it.
    NeedKind.DEVICE,
)
"""The needs that no resource which starts earlier is likely to meet."""


def lasting_cause(facts: Facts | Mapping[type, Any], resource: str) -> str | None:
    """Returns why the primitive `resource` would fail again on the node that has these facts, as a clause.
    None does not mean that it would work."""
    return next(_lasting_causes(facts, without_instance_number(resource)), None)


def cause_is_gone(facts: Facts | Mapping[type, Any], resource: str) -> bool:
    """Returns whether what the error of the primitive `resource` names was checked again on the node that
    has these facts, and is in order now. False does not mean that the cause is still there."""
    failures = _failures_of(facts, without_instance_number(resource))
    return is_corrected(failures) and lasting_cause(facts, resource) is None


def _failures_of(facts: Facts | Mapping[type, Any], resource: str) -> list[Failure]:
    cluster = facts.get(ClusterState)
    if not isinstance(cluster, ClusterState):
        return []
    return [
        failure
        for failure in (*cluster.failures, *cluster.failed_probes)
        if without_instance_number(failure.resource) == resource
    ]


def _lasting_causes(facts: Facts | Mapping[type, Any], resource: str) -> Iterator[str]:
    if not isinstance(facts.get(ClusterState), ClusterState):
        return
    failures, readiness = _failures_of(facts, resource), facts.get(Readiness)
    yield from (seen.text for failure in failures for seen in failure.observed if seen.is_lasting)
    if isinstance(readiness, Readiness):
        here = [failure for failure in failures if failure.node == readiness.node]
        for need in readiness.needs.get(resource, ()):
            if need.problem and (need.prevents_start or _is_blamed(need, here)):
                yield need.description


def _is_blamed(need: Need, failures: list[Failure]) -> bool:
    """Returns whether a failed action has named a need. Without that, the need may be a wrong guess."""
    name = re.compile(rf"(?<![\w./-]){re.escape(need.name)}(?![\w/-]|\.\w)")
    lines = (line for failure in failures for line in (failure.reason, *failure.logged))
    return need.kind in _LOCAL_KINDS and any(map(name.search, lines))
