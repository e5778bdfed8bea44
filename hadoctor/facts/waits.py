"""Finds which resources wait for others that are down, by their groups and mandatory constraints."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.dependencies import MandatoryDependency, mandatory_dependencies
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource


class Wait(NamedTuple):
    """A dependency on another resource that is not met."""

    dependency: MandatoryDependency
    state: str
    """The state of the other resource: `down` or `not promoted`."""

    def __str__(self) -> str:
        relation, origin_id, other, *_ = self.dependency
        if relation == "group":
            return f"'{other}', an earlier member of group '{origin_id}', is {self.state}"
        verb = "starts it after" if relation == "after" else "requires it to run with"
        return f"'{origin_id}' {verb} '{other}', which is {self.state}"


class WaitFinder:
    """Finds out which resources wait for others."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState) -> None:
        self._pacemaker = pacemaker
        online = {node.name for node in cluster.nodes if node.online}
        self._running: dict[str, bool] = {}
        """Whether each running resource is promoted. It has the primitives, and the groups, clones and
        bundles that contain them."""
        for resource in cluster.resources:
            if online.isdisjoint(resource.nodes):
                continue
            for name in (without_instance_number(resource.id), *resource.parents):
                self._running[name] = self._running.get(name, False) or is_promoted(resource.role)

    def of(self, id_: str, *, promoted: bool = False) -> Wait | None:
        """Returns the first dependency of a resource that is down or not promoted."""
        for need, other in self._dependencies(id_, promoted):
            if other.id != id_ and not self._runs(other.id, need.other_promoted):
                return Wait(need, "not promoted" if self._runs(other.id) else "down")
        return None

    def root_blockers(self, stopped: Collection[str]) -> dict[str, str]:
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
            self._pacemaker.cached(mandatory_dependencies),
        )
        lineage = resource.self_and_ancestors if resource else ()
        for need in (need for ancestor in lineage for need in known.get(ancestor.id, ())):
            met = any(self._runs(name, need.other_promoted) for name in need.any_of)
            # Nothing waits for a dependency that only keeps resources on different nodes.
            if need.is_only_for_promotion == promoted and need.relation != "apart" and not met:
                for other in self._pacemaker.resources_named(need.other):
                    yield from ((need, primitive) for primitive in [*other.primitives()] or [other])

    def _runs(self, name: str, promoted: bool = False) -> bool:
        """Returns whether a resource, or any resource with this tag, is running, and promoted if `promoted`
        is set."""
        # Each state is None if the resource is down, and otherwise whether it is promoted.
        states = (
            self._running.get(resource.id) for resource in self._pacemaker.resources_named(name)
        )
        return any(state is not None and (state or not promoted) for state in states)
