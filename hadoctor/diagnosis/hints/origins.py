"""Says who set a state that may be deliberate, and when: maintenance, standby, bans and orderly stops."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence

from hadoctor.collect.snapshots import Snapshots
from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.diagnosis.graph import causal_role
from hadoctor.engine import Cause
from hadoctor.facts.logs.incidents import Trigger
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported
from hadoctor.hint import Hint, HintKind


def is_deliberate(cause: Cause) -> bool:
    """Returns whether a person has set the cause on purpose, so that no other change or difference is
    needed to explain it."""
    if cause.incident and cause.incident.is_orderly and not causal_role(cause.finding).causes:
        return True
    return bool(cause.finding.finding.intents) and any(
        hint.kind is HintKind.ORIGIN for hint in cause.leads
    )


def with_origins(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with hints on who set it and when, if it may be deliberate."""
    if not any(reported.finding.intents for reported in cause.findings):
        return cause
    origins = (
        hint
        for reported in cause.findings
        if not _has_failed(reported, cause, snapshots)
        for hint in origin_hints(reported, snapshots)
    )
    return cause._replace(leads=(*dict.fromkeys(origins), *cause.leads))


def _has_failed(reported: Reported, cause: Cause, snapshots: Snapshots) -> bool:
    """Returns whether the daemon of a finding has died, or has failed to start again. An orderly stop in
    its log is then not why it is down."""
    if not set(reported.finding.intents) & set(STOP_INTENTS.values()):
        return False
    if cause.incident and cause.incident.trigger is Trigger.DAEMON_DIED:
        return True
    return any(
        isinstance(log := member.facts.get(Log), Log)
        and isinstance(changes := member.facts.get(Changes), Changes)
        and (stop := changes.origin(STOP_INTENTS["corosync"]))
        and log.failed_exit
        and (log.failed_exit.last or 0) > stop.time
        for member in snapshots.members
        if snapshots.is_local_only or member.name in reported.on
    )


def origin_hints(reported: Reported, snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint on the origin of each state in the finding that may be deliberate. There is none for a
    daemon that was not stopped in an orderly way."""
    for intent in reported.finding.intents:
        known = known_origins(intent, snapshots)
        if intent in STOP_INTENTS.values():
            for name, origin, node_time in known:
                if snapshots.is_local_only or name in reported.on:
                    node = "" if snapshots.is_local_only else name
                    yield Hint(
                        HintKind.ORIGIN,
                        _describe_stop(intent, origin, node_time),
                        node,
                        time=origin.time,
                    )
        elif known:
            origin, node_time = best_origin(known)
            yield Hint(
                HintKind.ORIGIN, _describe_setting(intent, origin, node_time), time=origin.time
            )
        else:
            yield Hint(HintKind.ORIGIN, f"{intent.state}; it is not known who set it or when")


def known_origins(intent: Intent, snapshots: Snapshots) -> list[tuple[str, Origin, float]]:
    """Returns each node that knows the origin of a state, with that origin and the node's current time."""
    return [
        (member.name, origin, changes.now)
        for member in snapshots.members
        if isinstance(changes := member.facts.get(Changes), Changes)
        and (origin := changes.origin(intent))
    ]


def best_origin(known: Sequence[tuple[str, Origin, float]]) -> tuple[Origin, float]:
    """Returns an origin that names the user, or else the oldest one, with the current time on its node. A
    node that joined later knows less than one that saw the change."""
    return min(known, key=lambda entry: (not entry[1].user, entry[1].time - entry[2]))[1:]


def _describe_setting(intent: Intent, origin: Origin, node_time: float) -> str:
    """Returns a sentence on who set a state, and when."""
    since = f"{intent.state} since {_format_time(origin, node_time)}"
    if not origin.is_exact:
        since += " or earlier"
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
