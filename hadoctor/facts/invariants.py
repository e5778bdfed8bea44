"""Defines a healthy cluster by seven invariants. Each one holds, is broken, or could not be observed.

They are computed from the facts alone, so they also notice a fault that no rule knows. The rules RUN410 to
RUN417 report the broken ones, and the engine drops such a finding if another one says the same. RUN435
reports a refused request."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.breaches.breach import Breach, CheckResults
from hadoctor.facts.breaches.fencing import check_fencing
from hadoctor.facts.breaches.membership import (
    check_corosync_members,
    check_links,
    check_pacemaker_members,
    check_quorum,
)
from hadoctor.facts.breaches.resources import check_requests, check_resources
from hadoctor.facts.breaches.stability import check_failing_nodes, check_failing_resources
from hadoctor.facts.node import gaps
from hadoctor.facts.node.gaps import ClusterPart
from hadoctor.facts.node.unexamined import unexamined_parts
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding
from hadoctor.thing import ThingKind, node


class Invariant(Enum):
    MEMBERS = "all nodes are members"
    QUORUM = "exactly one partition is quorate, with the votes of the nodelist"
    LINKS = "every link is up"
    FENCING = "fencing can work for each node"
    RESOURCES = "every wanted resource runs in its role"
    STABILITY = "nothing fails again and again"
    REQUESTS = "no service refuses the request of a client"


class Status(IntEnum):
    """The state of an invariant. Of several observations, the one with the highest status counts."""

    OFF = 0
    """The cluster does not have this part, or somebody has switched it off."""
    HOLDS = 1
    NOT_SEEN = 2
    BROKEN = 3


class Observation(NamedTuple):
    """What one node shows of an invariant."""

    invariant: Invariant
    status: Status
    text: str
    """What is broken, or why the invariant was not seen or is off; empty if it holds."""
    layer: str
    node: str = ""
    """The path of the input with the facts of the node."""
    breach: Breach | None = None
    gap: Unknown | None = None
    """The missing information, if the invariant was not seen."""


class Health(NamedTuple):
    """The observations of all examined nodes."""

    observations: tuple[Observation, ...]

    @staticmethod
    def derived(facts: Facts) -> Health:
        """Returns what a single node shows."""
        return Health(tuple(_observe(facts)))

    @property
    def holds(self) -> bool:
        """Returns whether every invariant that applies was seen to hold."""
        return bool(self.observations) and not self.problems

    @property
    def problems(self) -> tuple[Observation, ...]:
        """Returns the observations that prevent calling the cluster healthy, the broken ones first."""
        problems = (item for item in self.observations if item.status > Status.HOLDS)
        return tuple(sorted(problems, key=lambda item: -item.status))

    @property
    def broken(self) -> tuple[Observation, ...]:
        return tuple(item for item in self.observations if item.status is Status.BROKEN)

    @property
    def not_seen(self) -> tuple[Observation, ...]:
        return tuple(item for item in self.observations if item.status is Status.NOT_SEEN)

    @property
    def missing_nodes(self) -> frozenset[str]:
        """Returns the nodes that an examined node does not see as full members.

        A node that is cut off misses all others. So its view does not count if a node with quorum misses
        it."""
        views: dict[str, set[str]] = {}
        without_quorum = set()
        for item in self.observations:
            if item.invariant is Invariant.MEMBERS and item.breach:
                names = (thing.name for thing in item.breach.about if thing.kind is ThingKind.NODE)
                views.setdefault(item.node, set()).update(names)
            elif item.breach and item.breach.explained_by is Condition.NO_QUORUM:
                without_quorum.add(item.node)
        missed = {name for path in views.keys() - without_quorum for name in views[path]}
        outsiders = {path for path in without_quorum if path.rpartition(":")[2] in missed}
        return frozenset(name for path in views.keys() - outsiders for name in views[path])

    def status(self, invariant: Invariant) -> Status:
        return max(
            (item.status for item in self.observations if item.invariant is invariant),
            default=Status.NOT_SEEN,
        )

    def of_node(self, prefix: str) -> Health:
        return Health(tuple(item for item in self.observations if item.node.startswith(prefix)))

    def with_stopped(self, names: Iterable[str]) -> Health:
        """Returns the observations with the links to these nodes switched off instead of broken."""
        stopped = {(node(name),) for name in names}
        return Health(
            tuple(
                item._replace(status=Status.OFF, breach=None)
                if item.invariant is Invariant.LINKS
                and item.breach
                and item.breach.about in stopped
                else item
                for item in self.observations
            )
        )

    def of_layer(self, layer: str) -> Observation | None:
        """Returns the worst observation for a layer, such as "quorum"; None if no invariant belongs to that
        layer."""
        # An intact STABILITY or REQUESTS is left out, as it would make a layer whose resources are switched
        # off look healthy.
        deciding = (
            item
            for item in self.observations
            if item.layer == layer
            and (item.invariant, item.status) != (Invariant.STABILITY, Status.HOLDS)
            and (item.invariant is not Invariant.REQUESTS or item.status > Status.HOLDS)
        )
        return max(deciding, key=lambda item: item.status, default=None)

    def findings(self, invariant: Invariant, why: str) -> Iterator[Finding]:
        """Yields a finding for each breach of an invariant."""
        for item in self.observations:
            if item.invariant is invariant and (breach := item.breach):
                yield Finding(
                    breach.text,
                    evidence(breach.command),
                    why=why,
                    severity=breach.severity,
                    about=breach.about,
                    layer=item.layer,
                    data=breach,
                )


class _Check(NamedTuple):
    """A test of one invariant in one layer, the part of the stack (such as "quorum") that it is reported
    under."""

    invariant: Invariant
    layer: str
    results: Callable[[Facts], CheckResults]
    parts: tuple[ClusterPart, ...]
    """What must be known to see that the invariant holds."""


_RING_PARTS = ClusterPart.CONFIGURATION, ClusterPart.MEMBERSHIP
_STATUS_PARTS = ClusterPart.RESOURCES, ClusterPart.CIB
COROSYNC_CHECKS = (
    _Check(Invariant.MEMBERS, "corosync", check_corosync_members, _RING_PARTS),
    _Check(Invariant.QUORUM, "quorum", check_quorum, (ClusterPart.QUORUM,)),
    _Check(Invariant.LINKS, "corosync", check_links, (ClusterPart.MEMBERSHIP,)),
    _Check(Invariant.STABILITY, "corosync", check_failing_nodes, (ClusterPart.MEMBERSHIP,)),
)
PACEMAKER_CHECKS = (
    _Check(Invariant.MEMBERS, "pacemaker", check_pacemaker_members, _STATUS_PARTS),
    _Check(Invariant.FENCING, "fencing", check_fencing, (ClusterPart.FENCING, *_STATUS_PARTS)),
    _Check(Invariant.RESOURCES, "resources", check_resources, _STATUS_PARTS),
    _Check(Invariant.STABILITY, "resources", check_failing_resources, _STATUS_PARTS),
    _Check(Invariant.REQUESTS, "resources", check_requests, ()),
)


def _observe(facts: Facts) -> Iterator[Observation]:
    unseen = list(unexamined_parts("", facts))
    for check in (*COROSYNC_CHECKS, *PACEMAKER_CHECKS):
        results: list[Breach | Unknown | str]
        if not gaps.is_clustered(facts):
            results = [Unknown("not a cluster node")]
        elif check in COROSYNC_CHECKS and gaps.is_remote_node(facts):
            results = ["a remote node runs no corosync"]
        elif check in PACEMAKER_CHECKS and not gaps.uses_pacemaker(facts):
            results = ["not used on this node"]
        else:
            # A running transition hides only the state of the resources.
            reasons = (entry.why for part in check.parts for entry in unseen if entry.part is part)
            missing = (
                gap
                for gap in reasons
                if gap not in gaps.TRANSITION_GAPS or check.invariant is Invariant.RESOURCES
            )
            results = [*check.results(facts), *missing]
        yield from _observations(check, results)


def _observations(check: _Check, results: list[Breach | Unknown | str]) -> Iterator[Observation]:
    start = Observation(check.invariant, Status.HOLDS, "", check.layer)
    if breaches := [result for result in results if isinstance(result, Breach)]:
        for breach in breaches:
            yield start._replace(status=Status.BROKEN, text=breach.text, breach=breach)
    elif not results:
        yield start
    elif isinstance(gap := results[0], str):
        yield start._replace(status=Status.OFF, text=gap)
    elif isinstance(gap, Unknown):
        yield start._replace(status=Status.NOT_SEEN, text=gaps.describe_reason(gap), gap=gap)
