"""Resources that run nowhere, although they should and nobody has stopped them.

Those that wait for a resource that is stopped on purpose or has failed belong to its finding. Where rules, tickets or
capacities have a say, or a related resource is out of service, the stop may be intended, so the finding is less severe.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts.node.cluster import (
    ClusterState,
    Instances,
    by_resource,
    down,
    free_to_start,
    plain,
)
from hadoctor.facts.reasons import Question, Reasons, Waiting
from hadoctor.finding import Fix, Severity, guided
from hadoctor.model.pacemaker.constraints import Constraint, Location, Ticket
from hadoctor.model.pacemaker.pacemaker import Pacemaker

DECIDED = ("target-role", "is-managed", "maintenance")


class Still(NamedTuple):
    copies: Instances
    severity: Severity
    purpose: str = ""
    """Why it may be right: it runs only at some hours, or at one of several sites."""


def explicable(cluster: ClusterState, pacemaker: Pacemaker) -> bool:
    """Returns whether enough is known to say why a resource does not run. Pasted text may be an excerpt."""
    if not cluster.unshown:
        return True
    listed = {one.id for one in by_resource(cluster) if one.first.role}
    complete = pacemaker.whole and listed == {primitive.id for primitive in pacemaker.primitives}
    return complete and "nodes" not in cluster.unshown


def standing_still(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons
) -> Iterator[Still]:
    """Those that are active on no node and have not failed."""
    stopped = down(cluster)
    firsts = Waiting(pacemaker, cluster).firsts(stopped)
    reported = {id_ for id_, one in stopped.items() if one.stopped or _failed(one)}
    still = [
        one for id_, one in stopped.items() if one.wanted and not {id_, firsts[id_]} & reported
    ]
    return weighed(cluster, pacemaker, reasons, still)


def _failed(one: Instances) -> bool:
    return one.wanted and not one.nodes and bool(one.failures or one.banned)


def weighed(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons, still: list[Instances]
) -> Iterator[Still]:
    """Those of `still` that the cluster is not about to start or promote."""
    if not (still and explicable(cluster, pacemaker) and free_to_start(cluster)):
        return
    sets, pending = _related(pacemaker), {plain(name) for name in cluster.pending}
    varying = (r.id for r in pacemaker.resources.values() if any(map(r.meta_depends, DECIDED)))
    unsettled = {sets.get(name) for name in (*pending, *varying)}
    out = (one for one in by_resource(cluster) if _failed(one) or not one.wanted)
    partly_out = {sets.get(one.id) for one in out if not one.first.orphaned}
    doubts = {sets[name]: doubt for name, doubt in _doubts(pacemaker)}
    intended = {constraint.id for constraint in pacemaker.constraints if _purpose(constraint)}
    by_capacity = bool(pacemaker.properties.get("placement-strategy"))
    for copies in still:
        resource = pacemaker.resources.get(copies.id)
        if resource is None or resource.is_fencing:
            continue
        related, answer = sets[copies.id], reasons.of(Question(copies.id, bool(copies.nodes)))
        aside = related in unsettled or related in partly_out or resource.top.kind == "bundle"
        if (aside and answer.starts) or (related in unsettled and not answer.reasons):
            continue
        purpose = doubts.get(related, "")
        if purpose and (
            not answer.reasons or any(reason.ids & intended for reason in answer.reasons)
        ):
            yield Still(copies, Severity.INFO, purpose)
        elif aside or (not purpose and not copies.nodes and (related in doubts or by_capacity)):
            yield Still(copies, Severity.WARNING)
        else:
            yield Still(copies, Severity.ERROR)


def next_step(reasons: Reasons, name: str) -> Fix | None:
    """Only where the scheduler could be asked."""
    if not reasons.answers:
        return None
    return guided(sh("see which commands would help: hadoctor why {}", (name, *reasons.source)))


def _related(pacemaker: Pacemaker) -> dict[str, str]:
    """Resources that depend on each other in any way get the same name: that of one of them."""
    sets = {id_: [id_] for id_ in pacemaker.resources}
    named = (
        [r for m in constraint.members() for r in pacemaker.named(m.name)]
        for constraint in pacemaker.constraints
    )
    for resources in (*([*top.walk()] for top in pacemaker.top), *named):
        whole = max((sets[resource.id] for resource in resources), key=len, default=[])
        for resource in resources:
            if (part := sets[resource.id]) is not whole:
                whole += part
                sets.update(dict.fromkeys(part, whole))
    return {id_: members[0] for id_, members in sets.items()}


def _doubts(pacemaker: Pacemaker) -> Iterator[tuple[str, str]]:
    """The resources that have tickets, rules or patterns, each with its `purpose`."""
    for constraint in pacemaker.constraints:
        conditional = isinstance(constraint, Location) and (
            constraint.rules or constraint.pattern or constraint.has_lifetime
        )
        if conditional or isinstance(constraint, Ticket):
            named = [r.id for member in constraint.members() for r in pacemaker.named(member.name)]
            yield from ((id_, _purpose(constraint)) for id_ in named or pacemaker.resources)


def _purpose(one: Constraint) -> str:
    if isinstance(one, Ticket):
        return f"ticket '{one.ticket}' decides whether it runs in this cluster: crm_ticket --info"
    if isinstance(one, Location):
        dates = (date for rule in one.rules for date in rule.all("date_expression"))
        if one.has_lifetime or any(date.get("operation") == "date_spec" for date in dates):
            return f"the rules of '{one.id}' decide where it may run"
    return ""
