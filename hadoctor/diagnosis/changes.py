"""Adds hints to each current problem: what changed before it, who set it on purpose, and how its node
differs."""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.snapshots import Snapshots
from hadoctor.defect import STOPS, Intent
from hadoctor.diagnosis.graph import compares, current, pressing, role
from hadoctor.engine import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import PERIOD
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Kind, Lead, Reported
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Member
    from hadoctor.diagnosis.history.incident import History, Incident

# Adds to each current problem what changed just before it began, or who set it on purpose.


def with_changes(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    causes = [_with_origins(cause, snapshots) for cause in causes] if snapshots.live else causes
    count = pressing([cause.findings for cause in causes])
    if not count:
        return causes
    from hadoctor.diagnosis.suspects import Suspects

    suspects = Suspects(snapshots)
    first, *others = (
        one._replace(leads=(*suspects.leads(one), *one.leads))
        if number < count and not intended(one)
        else one
        for number, one in enumerate(causes)
    )
    return [first._replace(leads=(*first.leads, *_unread(snapshots))), *others]


def intended(cause: Cause) -> bool:
    """Returns whether a person has set the cause itself, so that no other change or difference explains
    it."""
    return bool(cause.finding.finding.intents) and any(
        lead.kind is Kind.ORIGIN for lead in cause.leads
    )


def _with_origins(cause: Cause, snapshots: Snapshots) -> Cause:
    if not any(reported.finding.intents for reported in cause.findings):
        return cause

    origins = (lead for reported in cause.findings for lead in leads(reported, snapshots))
    return cause._replace(leads=(*dict.fromkeys(origins), *cause.leads))


def _unread(snapshots: Snapshots) -> Iterator[Lead]:
    """Without these lines, it would seem that nothing has changed."""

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
        yield Lead(Kind.CHANGE, f"not checked{where}: {text}")


# Who set what may be intended, and when: maintenance, standby, bans and orderly stops.


def leads(reported: Reported, snapshots: Snapshots) -> Iterator[Lead]:
    """A daemon that was not stopped in an orderly way gets none."""
    for intent in reported.finding.intents:
        known = [
            (member.name, origin, changes.now)
            for member in snapshots.members
            if isinstance(changes := member.facts.get(Changes), Changes)
            and (origin := changes.origin(intent))
        ]
        if intent in STOPS.values():
            for name, origin, now in known:
                if snapshots.alone or name in reported.on:
                    node = "" if snapshots.alone else name
                    yield Lead(Kind.ORIGIN, _stop(intent, origin, now), node, time=origin.time)
        elif known:
            # A node that joined later knows less than one that saw the change.
            _, origin, now = min(known, key=lambda seen: (not seen[1].user, seen[1].time - seen[2]))
            yield Lead(Kind.ORIGIN, _setting(intent, origin, now), time=origin.time)
        else:
            yield Lead(Kind.ORIGIN, f"{intent.state}; it is not known who set it or when")


def _setting(intent: Intent, origin: Origin, now: float) -> str:
    since = f"{intent.state} since {_moment(origin, now)}{'' if origin.exact else ' or earlier'}"
    if not origin.user:
        return f"{since}; it is not known who set it"
    return f"{since}, set by {origin.user}" + (f" on {origin.node}" if origin.node else "")


def _stop(intent: Intent, origin: Origin, now: float) -> str:
    who = f" by {origin.user}" if origin.user else "; it is not known by whom"
    return f"{intent.state} was stopped in an orderly way at {_moment(origin, now)}{who}"


def _moment(origin: Origin, now: float) -> str:
    try:
        then, today = time.localtime(origin.time), time.localtime(now)
    except (OverflowError, OSError, ValueError):  # saved facts can hold any number
        return "an unknown time"
    clock = time.strftime("%H:%M" if then[:3] == today[:3] else "%Y-%m-%d %H:%M", then)
    return f"{clock} ({ago(now - origin.time)})"


# How a sick node differs from its healthy peers.

MOST = 20
"""So many causes get leads."""


def with_differences(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Only for problems that exist now. A finding that compares nodes has named the difference."""
    if snapshots.pasted or len(snapshots.members) < 2:
        return causes
    problems = {n: one for n, one in enumerate(causes[:MOST]) if current(one.findings)}
    if not problems:
        return causes
    from hadoctor.diagnosis.compare import Comparer

    comparer = Comparer(snapshots, list(problems.values()))
    return [
        one._replace(leads=(*one.leads, *comparer.leads(one)))
        if n in problems
        and not intended(one)
        and (role(one.finding).shows or not compares(one.finding.code))
        else one
        for n, one in enumerate(causes)
    ]


# The incidents in the logs that a diagnosis has at hand.

SIGNS = {
    "fenced": "{target} was fenced",
    "sbd": "{node} was fenced",
    "not fenced": "fencing of {target} failed",
    "left": "{node} lost contact with another node",
    "failed": "'{resource}' failed on {where}",
}
"""The kinds of events that show an incident, the gravest first."""
TROUBLE = {*SIGNS, "decided", "token", "paused", "killed", "out-of-memory", "corosync-lost"}


def in_bundles(snapshots: Snapshots) -> History | None:
    """What `hadoctor history` finds in them, if their facts give a reason to look. They are read
    again, as a diagnosis keeps too little of their logs to tell the cause."""
    logs = (member.facts.get(Log) for member in snapshots.members)
    if not any(
        event.kind in TROUBLE for log in logs if isinstance(log, Log) for event in log.events
    ):
        return None
    from hadoctor.collect.logs import in_files
    from hadoctor.collect.logs.hosts import ALL
    from hadoctor.diagnosis.history.run import selected

    found = selected(in_files(bundles(snapshots)), ALL, time.time())
    return found if found.incidents else None


def bundles(snapshots: Snapshots) -> list[str]:
    """The paths of those that were used. A pipe cannot be read twice."""
    paths = dict.fromkeys(origin.path for origin in snapshots.origins if origin.used)
    return [path for path in paths if os.path.isfile(path) or os.path.isdir(path)]


def foremost(found: History) -> Incident:
    """The latest incident, or the latest with fencing in the days before it."""
    late = [
        incident
        for incident in found.incidents
        if incident.end >= found.incidents[-1].start - PERIOD
    ]
    return max(reversed(late), key=lambda one: bool(one.fenced))


def recent(members: Sequence[Member]) -> str:
    """The gravest sign of an incident on live nodes, and its age; empty if there is none. It names
    no cause, as a diagnosis does not read the lines that would show it."""
    found = min((sign for member in members for sign in _signs(member)), default=None)
    return f"{found[2]} {ago(found[1])}" if found else ""


def _signs(member: Member) -> Iterator[tuple[int, float, str]]:
    """Each with its rank and its age."""
    log, fencing = member.facts.get(Log), member.facts.get(FenceHistory)
    if not isinstance(log, Log):
        return
    seen = [(event.kind, event.time, event.values) for event in log.events if event.kind in SIGNS]
    # A fenced node has no line about that, but gets the history from the others.
    for one in fencing.events if isinstance(fencing, FenceHistory) else ():
        if one.took_down:
            seen.append(("fenced", one.time or 0, {"target": one.target}))
    for kind, when, values in seen:
        if when > log.now - PERIOD:
            words = SIGNS[kind].format_map(defaultdict(str, values, node=member.name))
            yield list(SIGNS).index(kind), log.now - when, words
