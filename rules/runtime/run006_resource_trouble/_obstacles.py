"""What in the configuration keeps a stopped resource from starting."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.copies import Instances, plain
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.connectivity import writers
from hadoctor.model.pacemaker.constraints import INFINITY, Colocation, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.phrase import quoted

LATE = 5000
"""Milliseconds."""


class Exclusion(NamedTuple):
    why: str
    nodes: set[str]


def obstacle(copies: Instances, cluster: ClusterState, pacemaker: Pacemaker) -> str:
    """Empty if nothing known excludes all available nodes or delays the start."""
    names = {copies.id, *copies.first.parents}
    if locked := copies.first.locked_to:
        return f"shutdown-lock reserves it for {locked} until Pacemaker runs there again"
    return (
        next(_clones(names, cluster, pacemaker), "")
        or _no_node(names, cluster, pacemaker)
        or _late(pacemaker)
    )


def _no_node(names: set[str], cluster: ClusterState, pacemaker: Pacemaker) -> str:
    left = {n.name for n in cluster.nodes if n.steady and not (n.standby or n.maintenance)}
    found = [
        *_bans(names, cluster, pacemaker),
        *_opt_in(names, left, pacemaker),
        *_colocations(names, left, cluster, pacemaker),
    ]
    reasons = []
    # The fewest reasons are the clearest.
    for one in sorted(found, key=lambda one: -len(one.nodes & left)):
        if one.nodes & left:
            reasons.append(one.why)
            left = left - one.nodes
    if left or not reasons:
        return ""
    resting = [f"{node.name} is in standby" for node in cluster.nodes if node.standby]
    return "; ".join((*reasons, *resting))


def _bans(names: set[str], cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[Exclusion]:
    """crm_mon also lists the rules that are true now as bans."""
    bans = [ban for ban in cluster.bans if ban.resource in names]
    for location in pacemaker.locations if bans else ():
        if is_promoted(location.role) or any(is_promoted(r.get("role")) for r in location.rules):
            continue
        own = {location.id, *(rule.id for rule in location.rules)}
        nodes = {ban.node for ban in bans if ban.id in own}
        attributes = (one.get("attribute") for rule in location.rules for one in rule.walk())
        used = [name for name in dict.fromkeys(attributes) if name and name != "#uname"]
        pings = [one.id for name, one in writers(pacemaker).items() if name in used]
        why = f"'{location.id}' bans it from {', '.join(sorted(nodes))}"
        why += f" because of the node attribute {quoted(used)}" if used else ""
        why += f": check the hosts that {quoted(pings)} pings" if pings else ""
        yield Exclusion(why, nodes)


def _opt_in(names: set[str], available: set[str], pacemaker: Pacemaker) -> Iterator[Exclusion]:
    setting = pacemaker.property("symmetric-cluster")
    if setting is None or values.boolean(setting.value or "") is not False:
        return
    own = [
        one
        for one in pacemaker.locations
        if one.pattern or any(r.id in names for m in one.members() for r in pacemaker.named(m.name))
    ]
    if own and not any(one.rules or one.pattern for one in own):
        named = sorted({one.element.get("node") or "" for one in own})
        why = f"symmetric-cluster is off, and its location constraints name only {quoted(named)}"
        yield Exclusion(why, available - set(named))


def _colocations(
    names: set[str], available: set[str], cluster: ClusterState, pacemaker: Pacemaker
) -> Iterator[Exclusion]:
    for constraint in pacemaker.constraints:
        if not isinstance(constraint, Colocation):
            continue
        for one, other in constraint.pairs():
            if one.name not in names or not {one.role, other.role} <= {None, "Started"}:
                continue
            nodes = {node for copy in _instances(other.name, cluster) for node in copy.nodes}
            partner = f"'{other.name}', which runs on {', '.join(sorted(nodes))}"
            if nodes and constraint.score == -INFINITY:
                yield Exclusion(f"'{constraint.id}' keeps it apart from {partner}", nodes)
            elif nodes and constraint.score == INFINITY:
                yield Exclusion(f"'{constraint.id}' ties it to {partner}", available - nodes)


def _clones(names: set[str], cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[str]:
    """It needs a clone whose settings never allow what it waits for."""
    for constraint in pacemaker.constraints:
        if isinstance(constraint, Colocation) and constraint.score == INFINITY:
            needed = [other for one, other in constraint.pairs() if one.name in names]
        elif isinstance(constraint, Order) and constraint.mode == "Mandatory":
            needed = [first for first, then in constraint.pairs() if then.name in names]
        else:
            continue
        for member in needed:
            waits = f"'{constraint.id}' makes it wait for '{member.name}'"
            promoted = is_promoted(member.role) or member.role == "promote"
            for limit in ("clone-max", *(("promoted-max", "master-max") if promoted else ())):
                if _number(member.name, limit, pacemaker) == 0:
                    yield f"{waits}, which has {limit}=0"
            least = _number(member.name, "clone-min", pacemaker) or 0
            active = sum(one.active for one in _instances(member.name, cluster))
            if isinstance(constraint, Order) and active < least:
                yield f"{waits}, which has clone-min={least}, but the cluster runs only {active}"


def _number(name: str, option: str, pacemaker: Pacemaker) -> int | None:
    resource = pacemaker.resources.get(name)
    setting = resource.meta(option) if resource and resource.clone else None
    return values.integer(setting.value or "", pacemaker.target) if setting else None


def _instances(name: str, cluster: ClusterState) -> Iterator[ResourceState]:
    return (one for one in cluster.resources if name in (plain(one.id), *one.parents))


def _late(pacemaker: Pacemaker) -> str:
    delay = pacemaker.properties.get("transition-delay")
    if delay and (values.interval(delay.value or "", pacemaker.target) or 0) >= LATE:
        return f"transition-delay is '{delay.value}': the cluster waits that long before it acts"
    return ""
