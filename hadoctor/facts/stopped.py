"""Why a resource does not run or is not promoted, from the configuration and one state of the cluster.

It runs no program, so it also works for bundles and saved facts. Every reason is a fact that keeps the
resource down; if none is found, there is no answer. Rules on node attributes and dates are not evaluated
here: crm_mon lists those that are true as bans.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator
from functools import cached_property
from itertools import chain, islice

from hadoctor.facts.node.cluster import Ban, ClusterState, ResourceState
from hadoctor.facts.node.copies import by_resource, plain
from hadoctor.facts.reasons import Kind, Reason
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.connectivity import writers
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.fence_device import fence_devices
from hadoctor.model.pacemaker.needs import Need, needs
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import banned_nodes, holds
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import UNPROMOTED, Resource
from hadoctor.model.pacemaker.settings import Setting, Settings
from hadoctor.model.pacemaker.watchdog import self_fencing

LATE = 5000
"""Milliseconds."""
Exclusions = Iterator[tuple[Reason, Collection[str]]]
"""Each reason with the nodes that it rules out."""


class Explanation:
    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState) -> None:
        self._pacemaker = pacemaker
        self._cluster = cluster
        self._online = {node.name for node in cluster.nodes if node.online}

    def why(self, id_: str, *, promoted: bool = False) -> tuple[Reason, ...]:
        """One reason, or several that together rule out all nodes. `promoted`: it runs, so why is no
        instance promoted?"""
        resource = self._pacemaker.resources[id_]
        waits = _first(self.waits(id_, promoted=promoted))
        no_node = self._no_node(resource, promoted)
        if waits and any(one.kind is Kind.CAPACITY for one in no_node):
            no_node = ()  # Others may have taken its place because it waits.
        settings = chain(
            self._switched_off(resource, promoted), self._clone_limits(resource, promoted)
        )
        return _first(settings) or no_node or waits or _first(self._last_resort(resource, promoted))

    # Other resources

    def waits(self, id_: str, *, promoted: bool = False) -> Iterator[Reason]:
        """The resources that it needs, but that are down or not promoted."""
        for need, other in self._needed(id_, promoted):
            if other.id != id_ and not self._nodes(other.id, need.other_promoted):
                kind = {"group": Kind.GROUP, "after": Kind.AFTER}.get(need.relation, Kind.WITH)
                state = "not promoted" if self._nodes(other.id) else "down"
                yield Reason(kind, need.by, need.other, state)

    def first_stopped(self, stopped: Collection[str]) -> dict[str, str]:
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

    def _needs(self, resource: Resource, promoted: bool) -> Iterator[Need]:
        known = self._pacemaker.once(needs)
        found = (need for one in resource.lineage for need in known.get(one.id, ()))
        for need in found:
            met = any(self._nodes(name, need.other_promoted) for name in need.any_of)
            if need.to_promote == promoted and not met:
                yield need

    def _needed(self, id_: str, promoted: bool) -> Iterator[tuple[Need, Resource]]:
        resource = self._pacemaker.resources.get(id_)
        for need in self._needs(resource, promoted) if resource else ():
            for other in self._pacemaker.named(need.other) if need.relation != "apart" else ():
                yield from ((need, one) for one in [*other.primitives()] or [other])

    def _clone_limits(self, resource: Resource, promoted: bool) -> Iterator[Reason]:
        """It needs a clone whose settings do not allow what it waits for."""
        for need in self._needs(resource, promoted):
            clone = self._pacemaker.resources.get(need.other)
            if clone is None or clone.clone is not clone or need.relation == "apart":
                continue
            for limit in ("clone-max", *("promoted-max", "master-max") * need.other_promoted):
                if values.integer(_text(clone.meta(limit)) or "1") == 0:
                    yield Reason(Kind.CLONE_LIMIT, need.by, clone.id, limit)
            least = values.integer(_text(clone.meta("clone-min"))) or 0
            running = min((self._running(one.id) for one in clone.primitives()), default=0)
            if need.relation == "after" and running < least:
                yield Reason(Kind.CLONE_MIN, need.by, clone.id, str(least), running=running)

    # Settings

    def _switched_off(self, resource: Resource, promoted: bool) -> Iterator[Reason]:
        pacemaker = self._pacemaker
        owners = [(one.id, one.own_meta) for one in resource.lineage]
        owners.append(("rsc_defaults", pacemaker.rsc_defaults))
        for name, kind, bad in (
            ("target-role", Kind.ROLE, ("stopped", *UNPROMOTED * promoted)),
            ("is-managed", Kind.UNMANAGED, (False,)),
            ("maintenance", Kind.MAINTAINED, (True,)),
        ):
            # The innermost setting counts.
            for owner, meta in [one for one in owners if name in one[1]][:1]:
                value = "" if meta.depends(name) else _text(meta.get(name))
                if value.lower() in bad or values.boolean(value) in bad:
                    yield Reason(kind, owner, value=value)
        for name in ("maintenance-mode", "stop-all-resources"):
            if values.boolean(self._property(name)):
                yield Reason(Kind.PROPERTY, name)
        possible = self_fencing(pacemaker) or pacemaker.once(fence_devices)
        needed = _text(resource.meta("requires")) not in ("nothing", "quorum")
        if pacemaker.fencing and needed and not possible:
            yield Reason(Kind.NO_FENCE_DEVICE)
        for one in self._instances.get(resource.id, ()):
            if one.locked_to:
                yield Reason(Kind.LOCKED, nodes=(one.locked_to,))

    def _last_resort(self, resource: Resource, promoted: bool) -> Iterator[Reason]:
        delay = self._property("transition-delay")
        if (values.interval(delay, self._pacemaker.target) or 0) >= LATE:
            yield Reason(Kind.DELAY, value=delay)
        if self._opt_in and not promoted and not resource.clone:
            granting = list(self._granting(resource))
            open_ = tuple(one.id for one in granting if one.pattern or one.rules)
            if open_ and len(open_) == len(granting):
                yield Reason(Kind.OPT_IN_RULES, names=open_)

    # Nodes

    def _no_node(self, resource: Resource, promoted: bool) -> tuple[Reason, ...]:
        nodes = [node for node in self._cluster.nodes if node.name.lower() in self._hosts]
        if resource.is_fencing or remote_name(resource):
            nodes = [node for node in nodes if node.type == "member"]
        resting = {
            n.name: Reason(Kind.STANDBY if n.standby else Kind.MAINTENANCE, nodes=(n.name,))
            for n in nodes
            if n.online and (n.standby or n.maintenance)
        }
        left = {node.name for node in nodes if node.steady} - set(resting)
        if promoted:
            left, resting = self._nodes(resource.id), {}
        if not left:
            return tuple(resting.values()) or (Reason(Kind.NO_NODE),)
        found = [*self._bans(resource, promoted), *self._colocations(resource, promoted)]
        found += () if promoted else self._unsuitable(resource, left)
        reasons = []
        # The fewest reasons are the clearest.
        for reason, ruled_out in sorted(found, key=lambda one: -len(left.intersection(one[1]))):
            if not left.isdisjoint(ruled_out):
                reasons.append(reason)
                left = left.difference(ruled_out)
        return () if left else (*reasons, *resting.values())

    def _bans(self, resource: Resource, promoted: bool) -> Exclusions:
        ids = {one.id for one in resource.lineage}
        for location, role in self._locations(*ids):
            if any(map(is_promoted, (role, *(r.get("role") for r in location.rules)))) != promoted:
                continue
            own = (location.id, *(rule.id for rule in location.rules))
            listed = {b.node for id_ in own for b in self._listed.get(id_, ()) if b.resource in ids}
            certain = set() if location.pattern else set(banned_nodes(location, self._hosts))
            scores = (location.score, *(values.score(r.get("score") or "") for r in location.rules))
            if -INFINITY not in scores:
                # A negative score is a ban unless another constraint outweighs it.
                if (location.score or 0) < 0 and not (location.pattern or location.has_lifetime):
                    listed.add(location.node or "")
                listed -= self._allowed(resource) if listed else set()
            names = (self._hosts.get(name.lower()) for name in (*certain, *listed))
            if nodes := tuple(sorted(set(filter(None, names)))):
                read = (one.get("attribute") for rule in location.rules for one in rule.walk())
                used = tuple(name for name in dict.fromkeys(read) if name and name != "#uname")
                known = self._pacemaker.once(writers)
                pings = tuple(known[name].id for name in used if name in known)
                kind = Kind.PROMOTION_BAN if promoted else Kind.BAN
                yield Reason(kind, location.id, nodes=nodes, attributes=used, pings=pings), nodes

    def _colocations(self, resource: Resource, promoted: bool) -> Exclusions:
        for need in self._needs(resource, promoted):
            nodes = self._nodes(need.other, need.other_promoted)
            reason = Reason(Kind.TIED, need.by, need.other, nodes=tuple(sorted(nodes)))
            if nodes and need.relation == "apart":
                yield reason._replace(kind=Kind.APART), nodes
            # The nodes inside a bundle are not those that others run on.
            elif nodes & {*self._hosts.values()} and need.relation in ("with", "group"):
                yield reason, self._online - nodes

    def _unsuitable(self, resource: Resource, nodes: set[str]) -> Exclusions:
        if self._opt_in:
            allowed = self._allowed(resource)
            named = {one.node or "" for one in self._granting(resource)}
            kind = Kind.OPT_IN_ELSEWHERE if named and all(named) else Kind.OPT_IN
            if kind is Kind.OPT_IN_ELSEWHERE or not nodes & allowed:
                yield Reason(kind, names=tuple(sorted(named - {""}))), nodes - allowed
        for copies in by_resource(self._cluster) if self._cluster.fail_counts else ():
            if copies.id == resource.id and (failed := tuple(one.node for one in copies.banned)):
                yield Reason(Kind.FAILURES, nodes=failed), failed
        strategy = self._property("placement-strategy")
        if strategy not in ("", "default") and not (
            resource.utilization.conditional
            or any(node.utilization.conditional for node in self._pacemaker.nodes)
        ):
            required = _amounts(resource.utilization)
            full = tuple(n for n in sorted(nodes) if required - self._free.get(n, Counter()))
            yield Reason(Kind.CAPACITY, value=strategy, nodes=full), full

    def _granting(self, resource: Resource) -> Iterator[Location]:
        """The locations that may allow a node: also those of its group and the other members."""
        for one, _ in self._locations(*(one.id for one in resource.top.walk())):
            scores = [values.score(rule.get("score") or "0") for rule in one.rules] or [one.score]
            if any((score or 0) >= 0 for score in scores):
                yield one

    def _allowed(self, resource: Resource) -> set[str]:
        """The nodes to which a location may give a score that is not negative."""
        return {
            name
            for one in self._granting(resource)
            for key, name in self._hosts.items()
            if key == (one.node or "").lower() or any(holds(r, key) is not False for r in one.rules)
        }

    # Indexes

    def _property(self, name: str) -> str:
        return "" if self._pacemaker.depends(name) else _text(self._pacemaker.property(name))

    @cached_property
    def _opt_in(self) -> bool:
        return values.boolean(self._property("symmetric-cluster")) is False

    def _locations(self, *ids: str) -> list[tuple[Location, str | None]]:
        """With their role, in the order of the configuration. A pattern may mean any resource."""
        known = self._pacemaker.once(_locations)
        found = dict(one for id_ in (*ids, "") for one in known.get(id_, ()))
        return [(self._pacemaker.locations[number], found[number]) for number in sorted(found)]

    @cached_property
    def _listed(self) -> dict[str, list[Ban]]:
        found: dict[str, list[Ban]] = {}
        for ban in self._cluster.bans:
            found.setdefault(ban.id, []).append(ban)
        return found

    @cached_property
    def _hosts(self) -> dict[str, str]:
        """The names of the nodes by their lower case, without those inside bundles."""
        inside = {one.id for one in self._cluster.resources if one.around == "bundle"}
        return {n.name.lower(): n.name for n in self._cluster.nodes if n.name not in inside}

    @cached_property
    def _instances(self) -> dict[str, list[ResourceState]]:
        """By primitive, and by all that is around it."""
        found: dict[str, list[ResourceState]] = {}
        for one in self._cluster.resources:
            for name in (plain(one.id), *one.parents):
                found.setdefault(name, []).append(one)
        return found

    def _running(self, id_: str) -> int:
        return sum(not self._online.isdisjoint(one.nodes) for one in self._instances.get(id_, ()))

    def _nodes(self, name: str, promoted: bool = False) -> set[str]:
        """The online nodes on which a resource, or one with that tag, runs or is promoted."""
        found = (one for r in self._pacemaker.named(name) for one in self._instances.get(r.id, ()))
        nodes = (n for one in found if not promoted or is_promoted(one.role) for n in one.nodes)
        return self._online.intersection(nodes)

    @cached_property
    def _free(self) -> dict[str, Counter[str]]:
        """The capacity that is left on each node."""
        free = {node.name: _amounts(node.utilization) for node in self._pacemaker.nodes}
        for one in self._cluster.resources:
            resource = self._pacemaker.resources.get(plain(one.id))
            for node in free.keys() & one.nodes:
                free[node] -= _amounts(resource.utilization) if resource else Counter()
        return free


def _locations(pacemaker: Pacemaker) -> dict[str, list[tuple[int, str | None]]]:
    """The number and role of each location by resource; those with a pattern have no name."""
    found: dict[str, list[tuple[int, str | None]]] = {}
    for number, location in enumerate(pacemaker.locations):
        named = [(r.id, m.role) for m in location.members() for r in pacemaker.named(m.name)]
        for id_, role in [("", location.role)] if location.pattern else named:
            found.setdefault(id_, []).append((number, role))
    return found


def _amounts(utilization: Settings) -> Counter[str]:
    return +Counter({one.name: values.integer(_text(one)) or 0 for one in utilization})


def _first(reasons: Iterator[Reason]) -> tuple[Reason, ...]:
    return tuple(islice(reasons, 1))


def _text(setting: Setting | None) -> str:
    return (setting.value or "") if setting else ""
