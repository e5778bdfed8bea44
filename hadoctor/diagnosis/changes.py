"""Adds hints to each current problem: what changed before it, who set it on purpose, and how its node
differs from the healthy ones. Also finds past incidents to mention in a diagnosis."""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.snapshots import Snapshots
from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.diagnosis.graph import causal_role, compares_nodes, count_urgent, is_current_problem
from hadoctor.engine import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import LOOKBACK_SECONDS
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Hint, HintKind, Reported
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Member
    from hadoctor.diagnosis.history.incident import History, Incident


def with_changes(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on what changed just before each current problem began, or who set it
    on purpose."""
    causes = [_with_origins(cause, snapshots) for cause in causes] if snapshots.live else causes
    count = count_urgent([cause.findings for cause in causes])
    if not count:
        return causes
    from hadoctor.diagnosis.suspects import SuspectFinder

    suspects = SuspectFinder(snapshots)
    first, *later_causes = (
        cause._replace(leads=(*suspects.hints_for(cause), *cause.leads))
        if number < count and not is_deliberate(cause)
        else cause
        for number, cause in enumerate(causes)
    )
    return [first._replace(leads=(*first.leads, *_unread_source_hints(snapshots))), *later_causes]


def is_deliberate(cause: Cause) -> bool:
    """Returns whether a person has set the cause on purpose, so that no other change or difference is
    needed to explain it."""
    return bool(cause.finding.finding.intents) and any(
        hint.kind is HintKind.ORIGIN for hint in cause.leads
    )


def _with_origins(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with hints on who set it and when, if it may be deliberate."""
    if not any(reported.finding.intents for reported in cause.findings):
        return cause

    origins = (hint for reported in cause.findings for hint in origin_hints(reported, snapshots))
    return cause._replace(leads=(*dict.fromkeys(origins), *cause.leads))


def _unread_source_hints(snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint for each source of changes that could not be read. Without it, the report would suggest
    that nothing has changed."""

    nodes: dict[str, list[str]] = {}
    for member in snapshots.members:
        fact = member.facts.get(Changes)
        if not isinstance(fact, Unknown):
            for part, why in fact.unread.items():
                nodes.setdefault(f"changes to {part} ({why.why})", []).append(member.name)
        elif timed_out(fact):
            nodes.setdefault(f"changes ({fact.why})", []).append(member.name)
    for text, names in nodes.items():
        where = "" if snapshots.alone else f" on {listed(names, 3)}"
        yield Hint(HintKind.CHANGE, f"not checked{where}: {text}")


# Who set a state that may be deliberate, and when: maintenance, standby, bans and orderly stops.


def origin_hints(reported: Reported, snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint on the origin of each state in the finding that may be deliberate. There is none for a
    daemon that was not stopped in an orderly way."""
    for intent in reported.finding.intents:
        known = [
            (member.name, origin, changes.now)
            for member in snapshots.members
            if isinstance(changes := member.facts.get(Changes), Changes)
            and (origin := changes.origin(intent))
        ]
        if intent in STOP_INTENTS.values():
            for name, origin, node_time in known:
                if snapshots.alone or name in reported.on:
                    node = "" if snapshots.alone else name
                    yield Hint(
                        HintKind.ORIGIN,
                        _describe_stop(intent, origin, node_time),
                        node,
                        time=origin.time,
                    )
        elif known:
            # Prefer an origin that names the user, and then the oldest one: a node that joined later knows
            # less than one that saw the change. Each entry is (node, origin, current time on the node).
            _, origin, node_time = min(
                known, key=lambda entry: (not entry[1].user, entry[1].time - entry[2])
            )
            yield Hint(
                HintKind.ORIGIN, _describe_setting(intent, origin, node_time), time=origin.time
            )
        else:
            yield Hint(HintKind.ORIGIN, f"{intent.state}; it is not known who set it or when")


def _describe_setting(intent: Intent, origin: Origin, node_time: float) -> str:
    """Returns a sentence on who set a state, and when."""
    since = f"{intent.state} since {_format_time(origin, node_time)}{'' if origin.exact else ' or earlier'}"
    if not origin.user:
        return f"{since}; it is not known who set it"
    return f"{since}, set by {origin.user}" + (f" on {origin.node}" if origin.node else "")


def _describe_stop(intent: Intent, origin: Origin, node_time: float) -> str:
    """Returns a sentence on who stopped a daemon, and when."""
    who = f" by {origin.user}" if origin.user else "; it is not known by whom"
    return f"{intent.state} was stopped in an orderly way at {_format_time(origin, node_time)}{who}"


def _format_time(origin: Origin, node_time: float) -> str:
    """Returns the time of `origin` with its age. `node_time` is the current time on the node."""
    try:
        set_at, today = time.localtime(origin.time), time.localtime(node_time)
    except (OverflowError, OSError, ValueError):  # saved facts can hold any number
        return "an unknown time"
    # The first three fields are the date, which is left out for today.
    clock = time.strftime("%H:%M" if set_at[:3] == today[:3] else "%Y-%m-%d %H:%M", set_at)
    return f"{clock} ({ago(node_time - origin.time)})"


# How a faulty node differs from its healthy peers.

MAX_COMPARED_CAUSES = 20
"""The number of causes for which nodes are compared."""


def with_differences(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on how their nodes differ from the healthy ones.

    Only current problems get such hints. A finding that compares nodes already names the difference."""
    if snapshots.pasted or len(snapshots.members) < 2:
        return causes
    problems = {
        n: cause
        for n, cause in enumerate(causes[:MAX_COMPARED_CAUSES])
        if is_current_problem(cause.findings)
    }
    if not problems:
        return causes
    from hadoctor.diagnosis.compare import NodeComparer

    comparer = NodeComparer(snapshots, list(problems.values()))
    return [
        cause._replace(leads=(*cause.leads, *comparer.hints_for(cause)))
        if n in problems
        and not is_deliberate(cause)
        and (causal_role(cause.finding).shows or not compares_nodes(cause.finding.code))
        else cause
        for n, cause in enumerate(causes)
    ]


# Past incidents in the logs that were collected for a diagnosis.

INCIDENT_SIGNS = {
    "fenced": "{target} was fenced",
    "sbd": "{node} was fenced",
    "not fenced": "fencing of {target} failed",
    "left": "{node} lost contact with another node",
    "failed": "'{resource}' failed on {where}",
}
"""The kinds of log events that show an incident, with their descriptions; the most severe first."""
TROUBLE_KINDS = {
    *INCIDENT_SIGNS,
    "decided",
    "token",
    "paused",
    "killed",
    "out-of-memory",
    "corosync-lost",
}
"""The kinds of log events that make it worthwhile to search a bundle for incidents."""


def history_of_bundles(snapshots: Snapshots) -> History | None:
    """Returns the incidents in the bundles, or None if there are none or their facts show no sign of any.

    The bundles are read again, because a snapshot keeps too little of the logs to find the cause."""
    logs = (member.facts.get(Log) for member in snapshots.members)
    if not any(
        event.kind in TROUBLE_KINDS for log in logs if isinstance(log, Log) for event in log.events
    ):
        return None
    from hadoctor.collect.logs import read_log_files
    from hadoctor.collect.logs.hosts import ALL_TIME
    from hadoctor.diagnosis.history.run import history_of_period

    history = history_of_period(read_log_files(bundle_paths(snapshots)), ALL_TIME, time.time())
    return history if history.incidents else None


def bundle_paths(snapshots: Snapshots) -> list[str]:
    """Returns the paths of the bundles that were used, except pipes, which cannot be read twice."""
    paths = dict.fromkeys(origin.path for origin in snapshots.origins if origin.used)
    return [path for path in paths if os.path.isfile(path) or os.path.isdir(path)]


def main_incident(history: History) -> Incident:
    """Returns the latest incident, unless one in the days before it involved fencing: then the latest of
    those."""
    latest = [
        incident
        for incident in history.incidents
        if incident.end >= history.incidents[-1].start - LOOKBACK_SECONDS
    ]
    return max(reversed(latest), key=lambda incident: bool(incident.fenced))


def describe_recent_incident(members: Sequence[Member]) -> str:
    """Returns a line with the most severe sign of an incident on live nodes and its age, or an empty
    string.

    The line names no cause, because a diagnosis does not read the log lines that would show it."""
    worst = min((sign for member in members for sign in _incident_signs(member)), default=None)
    # `worst` is (rank, age, description).
    return f"{worst[2]} {ago(worst[1])}" if worst else ""


def _incident_signs(member: Member) -> Iterator[tuple[int, float, str]]:
    """Yields the rank, the age in seconds and the description of each recent sign of an incident on a
    node."""
    log, fencing = member.facts.get(Log), member.facts.get(FenceHistory)
    if not isinstance(log, Log):
        return
    events = [
        (event.kind, event.time, event.values)
        for event in log.events
        if event.kind in INCIDENT_SIGNS
    ]
    # A fenced node does not log its own fencing, but gets the fencing history from the other nodes.
    for fence_event in fencing.events if isinstance(fencing, FenceHistory) else ():
        if fence_event.took_down:
            events.append(("fenced", fence_event.time or 0, {"target": fence_event.target}))
    for kind, event_time, values in events:
        if event_time > log.now - LOOKBACK_SECONDS:
            words = INCIDENT_SIGNS[kind].format_map(defaultdict(str, values, node=member.name))
            yield list(INCIDENT_SIGNS).index(kind), log.now - event_time, words
