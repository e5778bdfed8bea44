"""Which resources wait for others that are down, by their groups and mandatory constraints."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, plain
from hadoctor.model.pacemaker.needs import Need, needs
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import Resource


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
        for one in cluster.resources:
            for name in (plain(one.id), *one.parents) if online.intersection(one.nodes) else ():
                self._running[name] = self._running.get(name, False) or is_promoted(one.role)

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
