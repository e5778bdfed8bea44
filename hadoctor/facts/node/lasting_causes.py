"""Says whether the cause of a resource's failure is seen to be still there, so that a retry would fail too.

Only the present state of the node counts. A log line shows how things were."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from hadoctor.facts import Facts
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


def _lasting_causes(facts: Facts | Mapping[type, Any], resource: str) -> Iterator[str]:
    cluster, readiness = facts.get(ClusterState), facts.get(Readiness)
    if not isinstance(cluster, ClusterState):
        return
    failures = [
        failure
        for failure in (*cluster.failures, *cluster.failed_probes)
        if without_instance_number(failure.resource) == resource
    ]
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
