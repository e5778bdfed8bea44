"""What in the configuration leaves a stopped resource no node to run on."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.copies import Copies, plain
from hadoctor.model.pacemaker.connectivity import writers
from hadoctor.model.pacemaker.constraints import INFINITY, Colocation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import interval
from hadoctor.phrase import quoted

LATE = 5000
"""Milliseconds."""


def obstacle(copies: Copies, cluster: ClusterState, pacemaker: Pacemaker) -> str:
    """Empty unless a single constraint excludes all available nodes, or the cluster reacts late."""
    names = {copies.id, *copies.first.parents}
    available = {n.name for n in cluster.nodes if n.steady and not (n.standby or n.maintenance)}
    for why, nodes in (*_rules(names, cluster, pacemaker), *_apart(names, cluster, pacemaker)):
        if available and available <= nodes:
            return why
    delay = pacemaker.properties.get("transition-delay")
    if delay and (interval(delay.value or "", pacemaker.target) or 0) >= LATE:
        return f"transition-delay is '{delay.value}': the cluster waits that long before it acts"
    return ""


def _rules(
    names: set[str], cluster: ClusterState, pacemaker: Pacemaker
) -> Iterator[tuple[str, set[str]]]:
    """crm_mon lists the rules that are true now as bans."""
    bans = [ban for ban in cluster.bans if ban.resource in names]
    for location in pacemaker.locations if bans else ():
        for rule in location.rules:
            used = [*dict.fromkeys(filter(None, (one.get("attribute") for one in rule.walk())))]
            nodes = {ban.node for ban in bans if ban.id in (rule.id, location.id)}
            if not used or not nodes or rule.get("role") or location.role:
                continue
            pings = [one.id for name, one in writers(pacemaker).items() if name in used]
            why = f"'{location.id}' bans it because of the node attribute {quoted(used)}"
            yield why + (f": check the hosts that {quoted(pings)} pings" if pings else ""), nodes


def _apart(
    names: set[str], cluster: ClusterState, pacemaker: Pacemaker
) -> Iterator[tuple[str, set[str]]]:
    for constraint in pacemaker.constraints:
        if not isinstance(constraint, Colocation) or constraint.score != -INFINITY:
            continue
        for one, other in constraint.pairs():
            if one.name in names and {one.role, other.role} <= {None, "Started"}:
                taken = (r for r in cluster.resources if other.name in (plain(r.id), *r.parents))
                yield (
                    f"'{constraint.id}' keeps it apart from '{other.name}', which runs on every"
                    " available node",
                    {node for resource in taken for node in resource.nodes},
                )
