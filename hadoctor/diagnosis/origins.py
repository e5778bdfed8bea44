"""Who set what may be intended, and when: maintenance, standby, bans and orderly stops."""

from __future__ import annotations

import time
from collections.abc import Iterator

from hadoctor.defect import STOPS, Intent
from hadoctor.diagnosis.snapshots import Snapshots
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported
from hadoctor.lead import Kind, Lead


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
