"""The next step for a symptom, once the other nodes have been looked at."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.located import OBSERVED, role
from hadoctor.diagnosis.snapshots import Snapshots
from hadoctor.engine.outcome import Cause
from hadoctor.facts.node.place import evidence
from hadoctor.facts.node.wording import listed
from hadoctor.facts.unreachable import Failure
from hadoctor.finding import Note, Reported, guided

ADVICE = {
    Condition.PACKETS_REJECTED: "give all nodes the same authkey and crypto settings",
    Condition.NO_RING: "on {}: journalctl -u corosync -n 50",
    Condition.NODE_ABSENT: "on {}: journalctl -u corosync -n 50",
    Condition.NOT_JOINED: "on {}: journalctl -u pacemaker -n 50",
}
"""For the findings whose own advice is to look at the other nodes."""


def advised(cause: Cause, snapshots: Snapshots) -> Cause:
    first, shown = cause.finding, _observed(cause.finding)
    # If only a vote is known to be missing, there is no node to send the user to.
    if shown in ADVICE and (first.finding.about or shown is not Condition.NODE_ABSENT):
        first = _with_fix(first, ADVICE[shown].format(listed(first.on)))
    if shown is Condition.NODE_ABSENT:
        first = _with_ssh(first, snapshots)
    # A consequence goes away with its cause.
    follows = (_with_fix(one, "") if _observed(one) in ADVICE else one for one in cause.follows)
    return Cause(first, tuple(follows))


def _observed(reported: Reported) -> Condition:
    found = role(reported)
    return found.shows if found.evidence == OBSERVED else Condition.NONE


def _with_fix(reported: Reported, title: str) -> Reported:
    fix = guided(title) if title else None
    return reported._replace(finding=reported.finding._replace(fix=fix))


def _with_ssh(reported: Reported, snapshots: Snapshots) -> Reported:
    """For a missing node that does not answer ssh either, nobody can read its log."""
    unreachable, origin = snapshots.unreachable, snapshots.asked_from
    off = [one for one in unreachable if one.name in reported.on and one.kind is Failure.OFF]
    if not off:
        return reported
    notes = (
        *reported.finding.notes,
        *(Note(evidence(sh("ssh -- {}", one.name)), one.why) for one in off),
    )
    title = f"check the power, console and network of {', '.join(one.name for one in off)}"
    if [one.name for one in snapshots.members] == [origin] and len(off) == len(unreachable):
        own = f"check the cables and switch ports of {origin}, which reaches no other node"
        title = f"{own}; then {title}" if len(off) > 1 else f"{title}; then {own}"
        if len(off) > 1:
            # One broken cable is likelier than several dead nodes.
            reported = reported._replace(on=(origin,), affects=reported.on)
    why = "ssh gets no answer either, so a host is down or cut off"
    finding = reported.finding._replace(notes=notes, why=why)
    return _with_fix(reported._replace(finding=finding), title)
