"""Finds the incidents that a diagnosis mentions: those in the recent logs, and the signs of older ones,
for which it does not read the logs.

The modules of `history` are only imported if there is a sign of an incident."""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.facts.logs.events import LOOKBACK_SECONDS
from hadoctor.facts.logs.incidents import History, Incident, Trigger
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.log import TROUBLE_KINDS, Log, RecentLog
from hadoctor.facts.node.wording import ago
from hadoctor.host_name import comparable_name


def find_history(snapshots: Snapshots) -> History | None:
    """Returns the incidents in the logs of the nodes, or None if there are none."""
    history = _bundle_history(snapshots) if snapshots.bundle_origins else None
    recent = {
        member.name: log
        for member in snapshots.members
        if isinstance(log := member.facts.get(RecentLog), RecentLog)
    }
    if recent and not history:
        from hadoctor.diagnosis.history.run import build_history

        logs = [log.of_node(name) for name, log in recent.items()]
        history = build_history(logs, all(log.complete for log in recent.values()))
    return history if history and history.incidents else None


def _bundle_history(snapshots: Snapshots) -> History | None:
    """Returns the history in the logs of the bundles if their facts show any sign of an incident. A snapshot
    keeps too little of the logs to find its cause."""
    if not any(map(_has_sign_of_incident, snapshots.members)):
        return None
    from hadoctor.collect.logs.files import read_log_files
    from hadoctor.collect.logs.period import ALL_TIME
    from hadoctor.diagnosis.history.period import history_of_period

    read_logs = snapshots.archive_logs.logs if snapshots.archive_logs else read_log_files
    return history_of_period(read_logs(bundle_paths(snapshots)), ALL_TIME, time.time())


def _has_sign_of_incident(member: Member) -> bool:
    log, cluster = member.facts.get(Log), member.facts.get(ClusterState)
    return isinstance(log, Log) and (
        any(event.kind in TROUBLE_KINDS for event in log.events)
        or not log.corosync_running
        or (isinstance(cluster, ClusterState) and not all(node.online for node in cluster.nodes))
    )


def bundle_paths(snapshots: Snapshots) -> list[str]:
    """Returns the paths of the bundles that were used, except pipes, which cannot be read twice."""
    paths = dict.fromkeys(origin.path for origin in snapshots.bundle_origins if origin.used)
    return [path for path in paths if os.path.isfile(path) or os.path.isdir(path)]


def latest_incident(
    history: History, nodes: Collection[str] = (), resources: Collection[str] = ()
) -> Incident | None:
    """Returns the latest incident that concerned one of the nodes or resources."""
    for incident in reversed(history.incidents):
        affected = {*incident.resources, *(outage.resource for outage in incident.outages)}
        involved = comparable_names((incident.node or "", *incident.fenced, *incident.lost))
        if not affected.isdisjoint(resources) or involved & comparable_names(nodes):
            return incident
    return None


def main_incident(history: History) -> Incident:
    """Returns the latest incident, unless one in the days before it involved fencing: then the latest of
    those."""
    latest = [
        incident
        for incident in history.incidents
        if incident.end >= history.incidents[-1].start - LOOKBACK_SECONDS
    ]
    return max(reversed(latest), key=lambda incident: bool(incident.fenced))


def comparable_names(names: Collection[str]) -> frozenset[str]:
    """Returns node names without case and domain, as logs and configurations differ in these."""
    return frozenset(filter(None, map(comparable_name, names)))


def seconds_since(moment: float, history: History, snapshots: Snapshots) -> float:
    """Returns how long before the snapshots something happened, by the clock that the history uses."""
    clocks = {
        member.name: log.now
        for member in snapshots.members
        if isinstance(log := member.facts.get(Log), Log)
    }
    return (clocks.get(history.clock_node) or max(clocks.values(), default=history.last)) - moment


JUST_NOW_SECONDS = 60.0
"""Seconds after its end in which an incident may be newer than the state that the probes have read."""


def nodes_went_down(incident: Incident) -> bool:
    """Returns whether the nodes of an incident are known to have stopped, and not just to be out of reach."""
    return incident.trigger not in (Trigger.CUT_OFF, Trigger.UNKNOWN)


INCIDENT_SIGNS = {
    "fenced": "{target} was fenced",
    "sbd": "{node} was fenced",
    "not fenced": "fencing of {target} failed",
    "left": "{node} lost contact with another node",
    "failed": "'{resource}' failed on {where}",
}
"""The kinds of log events that show an incident, with their descriptions; the most severe first."""
FENCING_SIGN_COUNT = 2
"""How many entries at the start of INCIDENT_SIGNS say that a node was fenced."""


class IncidentSign(NamedTuple):
    rank: int
    """The position of its kind in INCIDENT_SIGNS."""
    age: float
    text: str
    node: str
    """The node that was fenced, or should have been; otherwise empty."""
    resource: str
    """The resource that failed; otherwise empty."""


def describe_recent_incident(members: Sequence[Member]) -> str:
    """Returns a line with the most severe sign of an incident and its age, or an empty string. It names no
    cause."""
    worst = min((sign for member in members for sign in incident_signs(member)), default=None)
    return f"{worst.text} {ago(worst.age)}" if worst else ""


def incident_signs(member: Member) -> Iterator[IncidentSign]:
    """Yields each recent sign of an incident on a node."""
    log, fencing = member.facts.get(Log), member.facts.get(FenceHistory)
    if not isinstance(log, Log):
        return
    events = [
        (event.kind, event.time, event.values)
        for event in log.events
        if event.kind in INCIDENT_SIGNS
    ]
    # A fenced node does not log its own fencing, but gets the fencing history from the other nodes.
    if isinstance(fencing, FenceHistory):
        for fence_event in fencing.events:
            if fence_event.took_down:
                events.append(("fenced", fence_event.time or 0, {"target": fence_event.target}))
    for kind, event_time, values in events:
        if event_time > log.now - LOOKBACK_SECONDS:
            words = INCIDENT_SIGNS[kind].format_map(defaultdict(str, values, node=member.name))
            target = member.name if kind == "sbd" else values.get("target", "")
            rank = list(INCIDENT_SIGNS).index(kind)
            yield IncidentSign(
                rank, log.now - event_time, words, target, values.get("resource", "")
            )
