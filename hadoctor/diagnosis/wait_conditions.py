"""Says whether a cluster is ready for the next step of planned work, for `diagnose --wait`.

The services must work, the invariants must hold, and the replicas must be current."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil
from typing import TYPE_CHECKING

from hadoctor.diagnosis.member_view import MemberView, best_member_view
from hadoctor.diagnosis.service_faults import service_faults
from hadoctor.engine import Unmet
from hadoctor.engine.site_rules import may_have_requests
from hadoctor.facts.invariants import Status
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import TRANSITION_GAPS
from hadoctor.facts.node.replication import (
    POSTGRESQL_KINDS,
    CopyState,
    DataCopy,
    ReplicaReports,
    Replication,
    read_replications,
)
from hadoctor.facts.node.requests import Outcome, Requests, combined_requests
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES
from hadoctor.model.pacemaker.services import unused_requests
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.facts.unreachable import Unreachable


MONITOR_DURATION = 5.0
"""Seconds that a monitor is given to run, and to publish its result."""


def unmet_conditions(diagnosis: Diagnosis, steady_seconds: float) -> tuple[Unmet, ...]:
    """Returns what keeps the cluster from being ready. `steady_seconds` is how long nothing has been missing
    but the next run of a monitor."""
    snapshots = diagnosis.snapshots
    unmet = [*map(unreachable_node, snapshots.unreachable), *_unmet_invariants(diagnosis)]
    unmet += (Unmet("requests", why, was_checked=False) for why in unloaded_requests(diagnosis))
    states = (member.facts.get(ClusterState) for member in snapshots.members)
    if any(isinstance(state, ClusterState) and state.in_transition for state in states):
        unmet.append(Unmet("idle", diagnosis.report.account.headline or "Pacemaker is not idle"))
    if view := best_member_view(snapshots):
        report, nodes = diagnosis.report, (member.facts for member in snapshots.members)
        said = {item.text for item in report.health.problems} if report.health else set()
        faults = service_faults(view.facts, nodes, report.findings)
        unmet += (fault for fault in faults if fault.text not in said)
        unmet += _unmet_replicas(view, steady_seconds)
    # The wait for a monitor only begins when all else is in order.
    return tuple([item for item in unmet if not item.awaits_monitor] or unmet)


def unreachable_node(host: Unreachable) -> Unmet:
    return Unmet("reachable", f"{host.name} cannot be checked: {host.why}", False, host.name)


def _unmet_invariants(diagnosis: Diagnosis) -> Iterator[Unmet]:
    health, snapshots = diagnosis.report.health, diagnosis.snapshots
    if not (health and health.observations):
        yield Unmet("members", "no node was checked", was_checked=False)
        return
    names = {member.subject.input.path: member.name for member in snapshots.members}
    observers: dict[Unmet, dict[str, None]] = {}
    for item in health.problems:
        if item.gap not in TRANSITION_GAPS:
            unmet = Unmet(item.invariant.name.lower(), item.text, item.status is Status.BROKEN)
            observers.setdefault(unmet, {})[names.get(item.node, item.node)] = None
    for unmet, nodes in observers.items():
        where = f"on {listed(nodes)}: " if len(nodes) < len(names) else ""
        yield unmet._replace(text=where + unmet.text)


def unloaded_requests(diagnosis: Diagnosis) -> Iterator[str]:
    """Yields why files that may have requests of the site were not loaded."""
    files = filter(may_have_requests, diagnosis.report.unreadable)
    # A file that was not loaded may be the very one with the skipped requests.
    yield from [f"{entry.path}: {entry.error}" for entry in files] or diagnosis.skipped_requests


def lacks_only_settings(diagnosis: Diagnosis, missing: tuple[Unmet, ...]) -> bool:
    """Returns whether waiting cannot help, as the settings are read only once."""
    return len(missing) == len([*unloaded_requests(diagnosis)])


def _replications(view: MemberView) -> Iterator[tuple[Replication, dict[str, DataCopy]]]:
    """Yields each replication as its agent shows it, with the copies about which the service itself has
    answered, by node."""
    pacemaker, answers = view.facts.get(Pacemaker), view.facts.get(ReplicaReports)
    if isinstance(pacemaker, Pacemaker) and isinstance(answers, ReplicaReports):
        asked = read_replications(view.state, pacemaker, None, answers.reports).by_id
        for id_, replication in read_replications(view.state, pacemaker).by_id.items():
            copies = (copy for copy in asked[id_].replicas if copy.report in answers.reports)
            if replication.primaries:
                yield replication, {copy.node: copy for copy in copies}


def _unmet_replicas(view: MemberView, steady_seconds: float) -> Iterator[Unmet]:
    for replication, answered_copies in _replications(view):
        interval = _monitor_interval(view, replication)
        for copy in replication.replicas:
            answer = answered_copies.get(copy.node)
            # A PostgreSQL replica cannot be promoted until its agent has noticed that it is current.
            agent_decides = answer and answer.is_current and replication.kind in POSTGRESQL_KINDS
            deciding = copy if agent_decides else answer or copy
            why, seen, awaits_monitor = why_not_current(deciding, replication), False, False
            if why:
                seen = deciding.report.state is not CopyState.UNKNOWN
            elif answer:
                continue
            elif not interval:
                why = "no monitor keeps its state up to date"
            elif (left := interval + MONITOR_DURATION - steady_seconds) > 0:
                why = f"its agent's next monitor has to confirm that, within {ceil(left)} s"
                awaits_monitor = True
            else:
                continue
            verb = "is not" if seen else "is not known to be"
            text = f"the replica of '{replication.resource}' on {copy.node} {verb} current: {why}"
            yield Unmet(
                condition="replicas",
                text=text,
                was_checked=seen,
                node=copy.node,
                resource=replication.resource,
                awaits_monitor=awaits_monitor,
            )


def why_not_current(copy: DataCopy, replication: Replication) -> str:
    # An agent that hadoctor does not know has only the promotion score to show that a replica is fit.
    if copy.is_current or (not replication.kind and (copy.score or 0) > 0):
        return ""
    return copy.report.text or copy.why_not_promotable or "its agent shows no state"


def _monitor_interval(view: MemberView, replication: Replication) -> float:
    """Returns the seconds between two updates of the state of the replicas; 0 if there are none. The agents
    for PostgreSQL only update it on the primary."""
    pacemaker = view.facts.get(Pacemaker)
    resources = pacemaker.resources if isinstance(pacemaker, Pacemaker) else {}
    resource = resources.get(replication.resource)
    if not resource:
        return 0.0
    intervals = (
        (values.interval(operation.interval) or 0) / 1000
        for operation in resource.operations
        if operation.name == "monitor" and operation.enabled
        if replication.kind not in POSTGRESQL_KINDS
        or (operation.role or "").lower() in PROMOTED_ROLES
    )
    return max(intervals, default=0.0)


def unchecked_parts(snapshots: Snapshots) -> Iterator[str]:
    """Yields what "ready" does not cover."""
    if snapshots.is_local_only:
        yield "what only the other nodes can see, such as the links between them (needs --all)"
    requests = combined_requests(member.facts.get(Requests) for member in snapshots.members)
    for result in requests.results:
        if result.outcome is Outcome.NOT_TRIED and result.node:
            yield f"the health check for '{result.resource}' on {result.node}: {result.text}"
    view = best_member_view(snapshots)
    if view is None:
        return
    if isinstance(pacemaker := view.facts.get(Pacemaker), Pacemaker):
        for name in unused_requests(pacemaker):
            yield f"the health check [{name}]: it matches no resource in this cluster"
    for replication, answered_copies in _replications(view):
        if nodes := [
            copy.node for copy in replication.replicas if copy.node not in answered_copies
        ]:
            yield f"the lag of '{replication.resource}' on {listed(nodes)}: only its agent's state is known"


def primaries(snapshots: Snapshots) -> dict[str, list[str]]:
    """Returns the nodes on which each resource is promoted."""
    view = best_member_view(snapshots)
    return {item.resource: item.primaries for item, _ in _replications(view)} if view else {}
