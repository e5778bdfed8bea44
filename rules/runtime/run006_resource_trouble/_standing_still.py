"""Resources that run nowhere, although they should and nobody has stopped them.

Those that depend on a resource that is stopped or unmanaged on purpose, has failed or is being started are left
out: nobody can say from here whether they should run. Where rules, tickets or capacities have a say, the stop may be
intended, so the finding is less severe.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.copies import Instances, by_resource, plain
from hadoctor.model.pacemaker.constraints import Location, Ticket
from hadoctor.model.pacemaker.pacemaker import Pacemaker

DECIDED = ("target-role", "is-managed", "maintenance")
CAPACITY = "the capacity of the nodes decides where it may run (placement-strategy)"


class Still(NamedTuple):
    copies: Instances
    doubt: str = ""
    """What decides whether it runs, if that is not known from here."""
    proper: bool = False
    """Whether that may be right: it runs only at some hours, or at one of several sites."""


def explicable(cluster: ClusterState, pacemaker: Pacemaker) -> bool:
    """Whether enough is known to say why a resource does not run. Pasted text may be an excerpt."""
    if not cluster.unshown:
        return True
    listed = {one.id for one in by_resource(cluster) if one.first.role}
    complete = pacemaker.whole and listed == {one.id for one in pacemaker.primitives}
    return complete and "nodes" not in cluster.unshown


def standing_still(cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[Still]:
    """Primitives that are active on no node and have not failed."""
    found = by_resource(cluster)
    still = [c for c in found if not (c.failures or c.counts or c.nodes) and c.wanted]
    return without_excuse(cluster, pacemaker, still)


def without_excuse(
    cluster: ClusterState, pacemaker: Pacemaker, still: list[Instances]
) -> Iterator[Still]:
    """Those of `still` that neither the state of the cluster nor another resource holds back."""
    if not explicable(cluster, pacemaker):
        return
    able = any(n.online and not (n.standby or n.maintenance or n.pending) for n in cluster.nodes)
    if cluster.maintenance or cluster.stopped or not cluster.quorate or not able:
        return
    # While a node has to be fenced, the cluster is busy until that has worked.
    if not still or (cluster.at_work and not any(n.unclean for n in cluster.nodes)):
        return
    excuses = {plain(name) for name in cluster.pending}
    excuses.update(r.id for r in pacemaker.resources.values() if any(map(r.meta_depends, DECIDED)))
    for c in by_resource(cluster):
        failed = c.wanted and not c.nodes and (c.failures or c.counts)
        if failed or c.stopped or not all(one.managed for one in c.instances):
            excuses.add(c.id)
    sets = _related(pacemaker)
    excused = {sets.get(name) for name in excuses}
    doubts = {sets[name]: doubt for name, doubt in dict(_doubts(pacemaker)).items() if doubt[0]}
    usual = CAPACITY if pacemaker.properties.get("placement-strategy") else "", False
    for copies in still:
        resource = pacemaker.resources.get(copies.id)
        if resource is None or resource.is_fencing or resource.top.kind == "bundle":
            continue
        if sets[copies.id] not in excused:
            yield Still(copies, *doubts.get(sets[copies.id], usual))


def _related(pacemaker: Pacemaker) -> dict[str, str]:
    """Resources that depend on each other in any way get the same name: that of one of them."""
    sets = {id_: [id_] for id_ in pacemaker.resources}
    named = (
        [r for m in c.members() for r in pacemaker.named(m.name)] for c in pacemaker.constraints
    )
    for resources in (*([*top.walk()] for top in pacemaker.top), *named):
        whole = max((sets[one.id] for one in resources), key=len, default=[])
        for one in resources:
            if (part := sets[one.id]) is not whole:
                whole += part
                sets.update(dict.fromkeys(part, whole))
    return {id_: members[0] for id_, members in sets.items()}


def _doubts(pacemaker: Pacemaker) -> Iterator[tuple[str, tuple[str, bool]]]:
    """By resource: `doubt` and `proper`."""
    for one in pacemaker.constraints:
        if isinstance(one, Ticket):
            why = (
                f"ticket '{one.ticket}' decides whether it runs in this cluster: crm_ticket --info"
            )
            proper = True
        elif isinstance(one, Location):
            dates = (date for rule in one.rules for date in rule.all("date_expression"))
            proper = one.has_lifetime or any(date.get("operation") == "date_spec" for date in dates)
            why = f"the pattern of '{one.id}' decides where it may run" if one.pattern else ""
            if one.rules or one.has_lifetime:
                why = f"the rules of '{one.id}' decide where it may run"
        else:
            continue
        named = [r.id for member in one.members() for r in pacemaker.named(member.name)]
        yield from ((id_, (why, proper)) for id_ in named or pacemaker.resources)
