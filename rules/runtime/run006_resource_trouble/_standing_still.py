"""Resources that run nowhere, although they should and nobody has stopped them.

Those that depend on a resource that is stopped or unmanaged on purpose, has failed or is being started are left
out: nobody can say from here whether they should run. What rules, tickets and capacities decide is not known here
either, but the finding then says that they decide.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.copies import Instances, by_resource, plain
from hadoctor.model.pacemaker.constraints import Constraint, Location
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

DECIDED = ("target-role", "is-managed", "maintenance")
CAPACITY = "the capacity of the nodes decides where it may run (placement-strategy)"


class Still(NamedTuple):
    copies: Instances
    doubt: str = ""
    """What decides whether it runs, if that is not known from here."""
    proper: bool = False
    """Whether that may be right: it runs only at some hours, or at one of several sites."""


def standing_still(cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[Still]:
    """Primitives that are active on no node and have not failed."""
    found = by_resource(cluster)
    still = [c for c in found if not (c.failures or c.counts or c.nodes) and c.wanted]
    return without_excuse(cluster, pacemaker, still)


def without_excuse(
    cluster: ClusterState, pacemaker: Pacemaker, still: list[Instances]
) -> Iterator[Still]:
    """Those of `still` that neither the state of the cluster nor another resource holds back."""
    able = any(n.online and not (n.standby or n.maintenance or n.pending) for n in cluster.nodes)
    if cluster.maintenance or cluster.stopped or not cluster.quorate or not able:
        return
    # While a node has to be fenced, the cluster is busy until that has worked.
    if cluster.at_work and not any(n.unclean for n in cluster.nodes):
        return
    if not still:
        return
    found = by_resource(cluster)
    on_purpose = {c.id for c in found if c.stopped or not all(one.managed for one in c.instances)}
    groups = _Together(pacemaker)
    busy = (plain(name) for name in cluster.pending)
    failed = (c.id for c in found if c.wanted and not c.nodes and (c.failures or c.counts))
    excused = {groups.of(name) for name in (*on_purpose, *groups.decided, *busy, *failed)}
    doubts = {groups.of(name): doubt for name, doubt in groups.doubts.items()}
    capacity = pacemaker.properties.get("placement-strategy") is not None
    for copies in still:
        resource = pacemaker.resources.get(copies.id)
        if resource is None or resource.is_fencing or resource.top.kind == "bundle":
            continue
        if groups.of(copies.id) not in excused:
            why, proper = doubts.get(groups.of(copies.id), (CAPACITY if capacity else "", False))
            yield Still(copies, why, proper)


class _Together:
    """Sets of resources that depend on each other in any way."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._parent: dict[str, str] = {}
        self.doubts: dict[str, tuple[str, bool]] = {}
        """By resource: what decides whether it runs, and whether it may be right that it does not."""
        self.decided: set[str] = set()
        """Resources with rules that may stop them."""
        for top in pacemaker.top:
            members = list(top.walk())
            self._join(one.id for one in members)
            if any(one.meta_depends(name) for one in members for name in DECIDED):
                self.decided.add(top.id)
        for constraint in pacemaker.constraints:
            named = list(_named(constraint, pacemaker))
            self._join(one.id for one in named)
            about = {one.id for one in named or pacemaker.resources.values()}
            if constraint.kind == "rsc_ticket":
                ticket = constraint.element.get("ticket") or ""
                why = (
                    f"ticket '{ticket}' decides whether it runs in this cluster: crm_ticket --info"
                )
                self.doubts |= dict.fromkeys(about, (why, True))
            elif isinstance(constraint, Location):
                self.doubts |= dict.fromkeys(about, _decides(constraint))
        self.doubts = {name: doubt for name, doubt in self.doubts.items() if doubt[0]}

    def of(self, name: str) -> str:
        """The set of a resource, by the name of one of its members."""
        root = name
        while self._parent.get(root, root) != root:
            root = self._parent[root]
        while self._parent.get(name, name) != root:
            self._parent[name], name = root, self._parent[name]
        return root

    def _join(self, names: Iterable[str]) -> None:
        first = ""
        for name in names:
            root = self.of(name)
            if first:
                self._parent[root] = first
            self._parent.setdefault(root, root)
            first = self.of(root)


def _decides(location: Location) -> tuple[str, bool]:
    """What a location decides that is not known from here, and whether that depends on the time."""
    if location.rules or location.has_lifetime:
        times = location.has_lifetime or any(
            date.get("operation") == "date_spec"
            for rule in location.rules
            for date in rule.all("date_expression")
        )
        return f"the rules of '{location.id}' decide where it may run", times
    return (
        f"the pattern of '{location.id}' decides where it may run" if location.pattern else ""
    ), False


def _named(constraint: Constraint, pacemaker: Pacemaker) -> Iterator[Resource]:
    for member in constraint.members():
        yield from pacemaker.named(member.name)
