"""Decides whether an incident that no finding describes has to do with a current problem. Any other one
is over, and only a verbose report mentions it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Snapshots
from hadoctor.condition import Condition
from hadoctor.diagnosis.correlation import MEMBERSHIP_CONDITIONS
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.hints.origins import is_deliberate
from hadoctor.diagnosis.recent_incidents import comparable_names, incident_signs, seconds_since
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Account, Cause
from hadoctor.facts.logs.incidents import Incident, Trigger
from hadoctor.facts.node.wording import ago
from hadoctor.thing import ThingKind

_NODE_DOWN = (
    MEMBERSHIP_CONDITIONS
    | Condition.COROSYNC_DOWN
    | Condition.PACEMAKER_DOWN
    | Condition.NOT_JOINED
    | Condition.FENCED
    | Condition.FENCING_FAILED
)
_ROUTINE = Trigger.COMMAND, Trigger.POLICY, Trigger.SHUT_DOWN


class _PastEvent(NamedTuple):
    text: str
    nodes: frozenset[str]
    """The nodes that it took out of the cluster."""
    resources: frozenset[str]
    """The resources that failed in it."""


def related_incident(account: Account, causes: Sequence[Cause], snapshots: Snapshots) -> str:
    """Returns a line about the latest incident that names the node or resource of a current problem, if
    there is one. A problem that has its own incident or reason, or that somebody has caused on purpose,
    needs none."""
    current = [cause for cause in causes if is_current_problem(cause.findings)]
    if not (account.recent and current):
        return ""
    unexplained = [cause for cause in current if not is_deliberate(cause)]
    roster = Roster(snapshots.members)
    nodes, failed = set[str](), set[str]()
    for cause in unexplained:
        # A failed resource does not say itself that its node was fenced for it.
        if cause.incident and not (
            cause.incident.trigger is Trigger.FAILURE and cause.incident.fenced
        ):
            continue
        root = cause.finding
        failed.update(
            thing.name for thing in root.finding.about if thing.kind is ThingKind.RESOURCE
        )
        for reported in cause.findings:
            if causal_role(reported).shows & _NODE_DOWN and not causal_role(root).causes:
                own = reported.on or [roster.node_of(reported.finding.at)]
                nodes.update(comparable_names(roster.nodes_about(reported) or own))
    related = (
        event
        for event in _past_events(account, snapshots)
        if event.nodes & nodes or event.resources & failed
    )
    return next((event.text for event in related), "")


def is_still_relevant(incident: Incident, name: str, failed: Collection[str]) -> bool:
    """Returns whether an incident belongs in the answer about a node or resource. It does if it took that
    node out of the cluster, or if one of the resources `failed` has not been started again."""
    if comparable_names([name]) & comparable_names((*incident.fenced, *incident.lost)):
        return True
    ended = {outage.resource for outage in incident.outages if outage.end is not None}
    lasting = {outage.resource for outage in incident.outages if outage.end is None}
    return not lasting.union(set(incident.resources[:1]) - ended).isdisjoint(failed)


def _past_events(account: Account, snapshots: Snapshots) -> Iterator[_PastEvent]:
    """Yields the incidents in the history, the latest first, and then the signs of further ones."""
    known: frozenset[str] = frozenset()
    if history := account.history:
        # Only the history says whether a node has rejoined since.
        known = comparable_names([name for item in history.incidents for name in item.fenced])
        for incident in reversed(history.incidents):
            if incident.fenced or incident.trigger not in _ROUTINE:
                age = ago(seconds_since(incident.start, history, snapshots))
                failed = incident.resources[:1] if incident.trigger is Trigger.FAILURE else ()
                yield _PastEvent(
                    f"{incident.cause} ({age})",
                    comparable_names(incident.absent),
                    frozenset(failed),
                )
    signs = (sign for member in snapshots.members for sign in incident_signs(member))
    for sign in sorted(signs):
        yield _PastEvent(
            f"{sign.text} {ago(sign.age)}",
            comparable_names([sign.node]) - known,
            frozenset(filter(None, [sign.resource])),
        )
