"""Why resources are stopped or not promoted, according to Pacemaker's scheduler (`scheduler.why`).

Without an answer from the scheduler, only the few reasons are given that need no scores and no rules."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import (
    MandatoryDependency,
    is_promoted,
    mandatory_dependencies,
)
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource

NONE_FOUND = "no reason found"
_ALL_INSTANCE_ROLES = (None, "Started")
"""The roles with which a location constraint applies to every instance."""
LONG_TRANSITION_DELAY = 5000
"""The transition-delay, in milliseconds, from which it explains why a resource has not started."""


class Question(NamedTuple):
    """The question why a resource is not running."""

    resource: str
    promoted: bool = False
    """If true, the resource runs, and the question is why no instance is promoted."""


class Reason(NamedTuple):
    """A set of circumstances that together keep a resource down."""

    summary: str
    words: str
    """A description of all the circumstances, beginning at the resource."""
    ids: frozenset[str]
    """The IDs of the constraints, tickets and settings involved."""


class SchedulerAnswer(NamedTuple):
    """The scheduler's answer for one resource."""

    reasons: tuple[Reason, ...] = ()
    """The reasons, each of which is sufficient by itself."""
    starts: bool = False
    """Whether nothing prevents the resource from starting."""
    limit: str = ""
    """Why the search for reasons ended early; empty if it was complete."""


class Reasons(NamedTuple):
    """The scheduler's answers for the resources of a cluster."""

    answers: Mapping[Question, SchedulerAnswer] = {}
    unasked: str = ""
    """Why the questions that are not in `answers` were not put to the scheduler."""
    source: tuple[str, ...] = ()
    """The arguments with which `hadoctor why` examines the same cluster."""

    @staticmethod
    def derived(_: Facts) -> Reasons:
        """Returns no answers. This is the default for inputs about which the scheduler was not asked."""
        return NOT_SEARCHED

    def of(self, question: Question) -> SchedulerAnswer:
        return self.answers.get(question, SchedulerAnswer(limit=self.unasked))


NOT_SEARCHED = Reasons()


class DownExplainer:
    """Explains in one line why a resource is down."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState, reasons: Reasons) -> None:
        self._pacemaker, self._cluster, self._reasons = pacemaker, cluster, reasons
        self.waiting = WaitFinder(pacemaker, cluster)

    def why(self, question: Question) -> str:
        answer = self._reasons.of(question)
        if answer.reasons:
            more = f" (there may be more: {answer.limit})" if answer.limit else ""
            return "; also, ".join(reason.words for reason in answer.reasons) + more
        delay = self._property("transition-delay")
        if (
            answer.starts
            and (values.interval(delay, self._pacemaker.target) or 0) >= LONG_TRANSITION_DELAY
        ):
            return f"transition-delay is '{delay}': the cluster waits that long before it acts"
        if answer.starts:
            return f"{NONE_FOUND}: nothing in the CIB prevents it"
        otherwise = f"{NONE_FOUND} ({answer.limit})" if answer.limit else NONE_FOUND
        return next(self._certain_reasons(question), otherwise)

    def _certain_reasons(self, question: Question) -> Iterator[str]:
        """Yields the reasons that are certain without the scheduler."""
        resource = self._pacemaker.resources[question.resource]
        yield from self._disabling_settings(resource, question.promoted)
        if wait := self.waiting.of(resource.id, promoted=question.promoted):
            yield str(wait)
        if not question.promoted:
            yield from self._no_usable_node(resource)

    def _disabling_settings(self, resource: Resource, promoted: bool) -> Iterator[str]:
        for name, disabling_values in (
            # An unpromoted target-role is a reason only if the question is about promotion.
            ("target-role", ("stopped", *UNPROMOTED_ROLES * promoted)),
            ("is-managed", (False,)),
            ("maintenance", (True,)),
        ):
            # A value that depends on a rule is not certain.
            setting = None if resource.meta_depends(name) else resource.meta(name)
            value = (setting.value or "") if setting else ""
            if value.lower() in disabling_values or values.boolean(value) in disabling_values:
                yield f"'{resource.id}' has {name}={value}"
        for name in ("maintenance-mode", "stop-all-resources"):
            if values.boolean(self._property(name)):
                yield f"{name} is on"

    def _no_usable_node(self, resource: Resource) -> Iterator[str]:
        """Yields a reason if every online node is in standby, in maintenance or banned."""
        known = self._pacemaker.once(_location_bans)
        bans = {
            node: location
            for ancestor in resource.lineage
            for node, location in known.get(ancestor.id, {}).items()
        }
        causes = []
        for node in (node for node in self._cluster.nodes if node.online):
            if node.standby or node.maintenance:
                causes.append(f"{node.name} is in {'standby' if node.standby else 'maintenance'}")
            elif node.name in bans:
                causes.append(f"location '{bans[node.name]}' bans it from {node.name}")
            else:
                return
        yield "; ".join(causes) or "no node is left"

    def _property(self, name: str) -> str:
        setting = None if self._pacemaker.depends(name) else self._pacemaker.property(name)
        return (setting.value or "") if setting else ""


def _location_bans(pacemaker: Pacemaker) -> dict[str, dict[str, str]]:
    """Returns the ID of an unconditional location constraint that bans a resource from a node, by resource
    and node."""
    bans: dict[str, dict[str, str]] = {}
    for location in pacemaker.locations:
        if (
            location.node
            and location.score == -INFINITY
            and location.role in _ALL_INSTANCE_ROLES
            and not location.has_lifetime
        ):
            for member in (
                member for member in location.members() if member.role in _ALL_INSTANCE_ROLES
            ):
                for resource in pacemaker.named(member.name):
                    bans.setdefault(resource.id, {})[location.node] = location.id
    return bans


# Which resources wait for others that are down, by their groups and mandatory constraints.


class Wait(NamedTuple):
    """A dependency on another resource that is not met."""

    need: MandatoryDependency
    state: str
    """The state of the other resource: `down` or `not promoted`."""

    def __str__(self) -> str:
        relation, by, other, *_ = self.need
        if relation == "group":
            return f"'{other}', an earlier member of group '{by}', is {self.state}"
        verb = "starts it after" if relation == "after" else "requires it to run with"
        return f"'{by}' {verb} '{other}', which is {self.state}"


class WaitFinder:
    """Finds out which resources wait for others."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState) -> None:
        self._pacemaker = pacemaker
        online = {node.name for node in cluster.nodes if node.online}
        self._running: dict[str, bool] = {}
        """Whether each running resource is promoted. It has the primitives, and the groups, clones and
        bundles that contain them."""
        for resource in cluster.resources:
            for name in (
                (without_instance_number(resource.id), *resource.parents)
                if online.intersection(resource.nodes)
                else ()
            ):
                self._running[name] = self._running.get(name, False) or is_promoted(resource.role)

    def of(self, id_: str, *, promoted: bool = False) -> Wait | None:
        """Returns the first dependency of a resource that is down or not promoted."""
        for need, other in self._dependencies(id_, promoted):
            if other.id != id_ and not self._runs(other.id, need.other_promoted):
                return Wait(need, "not promoted" if self._runs(other.id) else "down")
        return None

    def firsts(self, stopped: Collection[str]) -> dict[str, str]:
        """Maps each stopped primitive to the stopped primitive at the start of its chain of dependencies,
        or to itself if it waits for none."""
        roots: dict[str, str] = {}
        candidates = set(stopped)
        for name in stopped:
            seen, last = {name}, name
            while last not in roots:
                needed = (other.id for _, other in self._dependencies(last, False))
                further = next(
                    (other for other in needed if other in candidates and other not in seen), None
                )
                if further is None:
                    break
                seen.add(last := further)
            roots[name] = roots.get(last, last)
        return roots

    def _dependencies(
        self, id_: str, promoted: bool
    ) -> Iterator[tuple[MandatoryDependency, Resource]]:
        """Yields the dependencies of a resource and of its parents, each with a resource that it needs."""
        resource, known = (
            self._pacemaker.resources.get(id_),
            self._pacemaker.once(mandatory_dependencies),
        )
        lineage = resource.lineage if resource else ()
        for need in (need for ancestor in lineage for need in known.get(ancestor.id, ())):
            met = any(self._runs(name, need.other_promoted) for name in need.any_of)
            # A dependency with the relation `apart` keeps resources on different nodes, so nothing waits
            # for it.
            if need.to_promote == promoted and need.relation != "apart" and not met:
                for other in self._pacemaker.named(need.other):
                    yield from ((need, primitive) for primitive in [*other.primitives()] or [other])

    def _runs(self, name: str, promoted: bool = False) -> bool:
        """Returns whether a resource, or any resource with this tag, is running, and promoted if `promoted`
        is set."""
        # Each state is None if the resource is down, and otherwise whether it is promoted.
        states = (self._running.get(resource.id) for resource in self._pacemaker.named(name))
        return any(state is not None and (state or not promoted) for state in states)
