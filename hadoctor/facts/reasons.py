"""Why resources are stopped or not promoted, according to Pacemaker's scheduler (`scheduler.reasons`).

Where it was not asked, only the few reasons are given that need no scores and no rules.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, plain
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import Need, is_promoted, needs
from hadoctor.model.pacemaker.resources import UNPROMOTED, Resource

NONE_FOUND = "no reason found"
_WHOLE = (None, "Started")
"""The roles with which a location applies to every instance."""
LATE = 5000
"""Milliseconds."""


class Question(NamedTuple):
    resource: str
    promoted: bool = False
    """It runs, so why is no instance promoted?"""


class Reason(NamedTuple):
    """Facts that together keep a resource down."""

    summary: str
    words: str
    """All of them, beginning at the resource."""
    ids: frozenset[str]
    """The constraints, tickets and settings among them."""


class Answer(NamedTuple):
    reasons: tuple[Reason, ...] = ()
    """Each is enough by itself."""
    starts: bool = False
    """Whether nothing prevents it from starting."""
    limit: str = ""
    """Why the search ended early."""


class Reasons(NamedTuple):
    answers: Mapping[Question, Answer] = {}
    unasked: str = ""
    """Why other questions have no answer."""
    source: tuple[str, ...] = ()
    """The arguments with which `hadoctor why` looks at the same cluster."""

    @staticmethod
    def derived(_: Facts) -> Reasons:
        return NOT_SEARCHED

    def of(self, question: Question) -> Answer:
        return self.answers.get(question, Answer(limit=self.unasked))


NOT_SEARCHED = Reasons()


class Explanation:
    """The reason for each resource that is down, in one line."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState, reasons: Reasons) -> None:
        self._pacemaker, self._cluster, self._reasons = pacemaker, cluster, reasons
        self.waiting = Waiting(pacemaker, cluster)

    def why(self, question: Question) -> str:
        answer = self._reasons.of(question)
        if answer.reasons:
            more = f" (there may be more: {answer.limit})" if answer.limit else ""
            return "; also, ".join(reason.words for reason in answer.reasons) + more
        delay = self._property("transition-delay")
        if answer.starts and (values.interval(delay, self._pacemaker.target) or 0) >= LATE:
            return f"transition-delay is '{delay}': the cluster waits that long before it acts"
        if answer.starts:
            return f"{NONE_FOUND}: nothing in the CIB prevents it"
        otherwise = f"{NONE_FOUND} ({answer.limit})" if answer.limit else NONE_FOUND
        return next(self._certain(question), otherwise)

    def _certain(self, question: Question) -> Iterator[str]:
        resource = self._pacemaker.resources[question.resource]
        yield from self._switched_off(resource, question.promoted)
        if wait := self.waiting.of(resource.id, promoted=question.promoted):
            yield str(wait)
        if not question.promoted:
            yield from self._no_node(resource)

    def _switched_off(self, resource: Resource, promoted: bool) -> Iterator[str]:
        for name, bad in (
            ("target-role", ("stopped", *UNPROMOTED * promoted)),
            ("is-managed", (False,)),
            ("maintenance", (True,)),
        ):
            setting = None if resource.meta_depends(name) else resource.meta(name)
            value = (setting.value or "") if setting else ""
            if value.lower() in bad or values.boolean(value) in bad:
                yield f"'{resource.id}' has {name}={value}"
        for name in ("maintenance-mode", "stop-all-resources"):
            if values.boolean(self._property(name)):
                yield f"{name} is on"

    def _no_node(self, resource: Resource) -> Iterator[str]:
        known = self._pacemaker.once(_bans)
        bans = {node: by for one in resource.lineage for node, by in known.get(one.id, {}).items()}
        said = []
        for node in (node for node in self._cluster.nodes if node.online):
            if node.standby or node.maintenance:
                said.append(f"{node.name} is in {'standby' if node.standby else 'maintenance'}")
            elif node.name in bans:
                said.append(f"location '{bans[node.name]}' bans it from {node.name}")
            else:
                return
        yield "; ".join(said) or "no node is left"

    def _property(self, name: str) -> str:
        setting = None if self._pacemaker.depends(name) else self._pacemaker.property(name)
        return (setting.value or "") if setting else ""


def _bans(pacemaker: Pacemaker) -> dict[str, dict[str, str]]:
    """By resource and node: a location without conditions that forbids it."""
    found: dict[str, dict[str, str]] = {}
    for location in pacemaker.locations:
        if (
            location.node
            and location.score == -INFINITY
            and location.role in _WHOLE
            and not location.has_lifetime
        ):
            for member in (member for member in location.members() if member.role in _WHOLE):
                for resource in pacemaker.named(member.name):
                    found.setdefault(resource.id, {})[location.node] = location.id
    return found


# Which resources wait for others that are down, by their groups and mandatory constraints.


class Wait(NamedTuple):
    need: Need
    state: str
    """Of the other resource: `down` or `not promoted`."""

    def __str__(self) -> str:
        relation, by, other, *_ = self.need
        if relation == "group":
            return f"'{other}', an earlier member of group '{by}', is {self.state}"
        does = "starts it after" if relation == "after" else "requires it to run with"
        return f"'{by}' {does} '{other}', which is {self.state}"


class Waiting:
    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState) -> None:
        self._pacemaker = pacemaker
        online = {node.name for node in cluster.nodes if node.online}
        self._running: dict[str, bool] = {}
        """By primitive, and by all that is around it: whether it is promoted."""
        for resource in cluster.resources:
            for name in (
                (plain(resource.id), *resource.parents)
                if online.intersection(resource.nodes)
                else ()
            ):
                self._running[name] = self._running.get(name, False) or is_promoted(resource.role)

    def of(self, id_: str, *, promoted: bool = False) -> Wait | None:
        """The first resource that it needs, but that is down or not promoted."""
        for need, other in self._needed(id_, promoted):
            if other.id != id_ and not self._runs(other.id, need.other_promoted):
                return Wait(need, "not promoted" if self._runs(other.id) else "down")
        return None

    def firsts(self, stopped: Collection[str]) -> dict[str, str]:
        """For each of these primitives: the one of them at the beginning of the chain that it waits for,
        or itself."""
        found: dict[str, str] = {}
        among = set(stopped)
        for name in stopped:
            seen, last = {name}, name
            while last not in found:
                needed = (one.id for _, one in self._needed(last, False))
                further = next((one for one in needed if one in among and one not in seen), None)
                if further is None:
                    break
                seen.add(last := further)
            found[name] = found.get(last, last)
        return found

    def _needed(self, id_: str, promoted: bool) -> Iterator[tuple[Need, Resource]]:
        resource, known = self._pacemaker.resources.get(id_), self._pacemaker.once(needs)
        lineage = resource.lineage if resource else ()
        for need in (need for one in lineage for need in known.get(one.id, ())):
            met = any(self._runs(name, need.other_promoted) for name in need.any_of)
            if need.to_promote == promoted and need.relation != "apart" and not met:
                for other in self._pacemaker.named(need.other):
                    yield from ((need, one) for one in [*other.primitives()] or [other])

    def _runs(self, name: str, promoted: bool = False) -> bool:
        """Also for a tag."""
        found = (self._running.get(one.id) for one in self._pacemaker.named(name))
        return any(one is not None and (one or not promoted) for one in found)
