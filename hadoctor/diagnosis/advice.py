"""What to do next about a symptom, and what probably explains it."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import OBSERVED, is_measured, layer_of, role
from hadoctor.engine import Cause
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.kinds import Failure, Unreachable
from hadoctor.facts.node.membership import Alive
from hadoctor.facts.node.packet_paths import Trail
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Note, Reported, Severity, guided
from hadoctor.phrase import listed
from hadoctor.thing import Kind, node

# The next step for a symptom, depending on what has been looked at.

ADVICE = {
    Condition.PACKETS_REJECTED: "give all nodes the same authkey and crypto settings",
    Condition.NO_RING: "on {}: journalctl -u corosync -n 50",
    Condition.NODE_ABSENT: "on {}: journalctl -u corosync -n 50",
    Condition.NOT_JOINED: "on {}: journalctl -u pacemaker -n 50",
}
"""For the findings whose own advice is to look at the other nodes."""
MEASURABLE = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
"""The symptoms whose cause --probe may find."""


def advised(cause: Cause, snapshots: Snapshots) -> Cause:
    cause = _without_trails(cause)
    if snapshots.alone:
        return _with_probe(cause, snapshots)
    first, shown = cause.finding, _observed(cause.finding)
    asked = {member.name for member in snapshots.members}
    if shown is Condition.NODE_ABSENT and snapshots.visits and first.on and asked >= {*first.on}:
        first = _with_both_sides(first)
    # Nobody can read the log of a node that ssh does not reach.
    closed = first.on and {one.name for one in snapshots.unreachable}.issuperset(first.on)
    alive = isinstance(first.finding.data, Alive)
    up = closed and (alive or all(_answers(name, snapshots) for name in first.on))
    # If only a vote is known to be missing, there is no node to send the user to.
    if shown in ADVICE and not up and (first.finding.about or shown is not Condition.NODE_ABSENT):
        first = _with_fix(first, ADVICE[shown].format(listed(first.on)))
    if shown is Condition.NODE_ABSENT and not alive:
        first = _with_ssh(first, snapshots)
    if shown in ADVICE and up:
        first = _on_console(first, snapshots)
    # A consequence goes away with its cause.
    follows = (
        _with_fix(follow, "") if _observed(follow) in ADVICE else follow for follow in cause.follows
    )
    return Cause(first, tuple(follows))


def _without_trails(cause: Cause) -> Cause:
    """Where the packets stop adds nothing to a finding that knows what stops them."""
    if role(cause.finding).shows & Condition.LINK_DOWN:
        return cause
    kept = (follow for follow in cause.follows if not isinstance(follow.finding.data, Trail))
    return cause._replace(follows=tuple(kept))


def _with_probe(cause: Cause, snapshots: Snapshots) -> Cause:
    first, pings = cause.finding, snapshots.members[0].facts.get(Pings)
    unmeasured = isinstance(pings, Unknown) and pings.kind is Missing.NOT_GIVEN
    fix = first.finding.fix
    if not (snapshots.live and unmeasured and fix and role(first).shows & MEASURABLE):
        return cause
    if isinstance(first.finding.data, Trail):
        return cause  # It already says where the packets stop.
    title = f"{fix.title}; to measure the path: hadoctor diagnose --probe"
    finding = first.finding._replace(fix=fix._replace(title=title))
    return cause._replace(finding=first._replace(finding=finding))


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
    if not off or any(_answers(one.name, snapshots) for one in off):
        return reported
    notes = (
        *reported.finding.notes,
        *(Note(evidence(sh("ssh -- {}", one.name)), one.why) for one in off),
    )
    title = f"check the power, console and network of {', '.join(one.name for one in off)}"
    if [member.name for member in snapshots.members] == [origin] and len(off) == len(unreachable):
        own = f"check the cables and switch ports of {origin}, which reaches no other node"
        title = f"{own}; then {title}" if len(off) > 1 else f"{title}; then {own}"
        if len(off) > 1:
            # One broken cable is likelier than several dead nodes.
            reported = reported._replace(on=(origin,), affects=reported.on)
    why = "ssh gets no answer either, so a host is down or cut off"
    finding = reported.finding._replace(notes=notes, why=why)
    return _with_fix(reported._replace(finding=finding), title)


def _with_both_sides(reported: Reported) -> Reported:
    """One node only guesses what is wrong on those that it misses, but they were checked too. If they
    outnumber it, it is the one that has dropped out."""
    why = f"no finding on {listed(reported.on)} is certain to explain this; the cause may be in the network"
    if 0 < len(reported.affects) < len(reported.on):
        reported = reported._replace(on=reported.affects, affects=reported.on)
    return reported._replace(finding=reported.finding._replace(why=why))


def _on_console(reported: Reported, snapshots: Snapshots) -> Reported:
    """For nodes that are up, but that ssh does not reach: another run with --all would not help."""
    closed = (one for one in snapshots.unreachable if one.name in reported.on)
    failed = (
        Note(
            evidence(sh("ssh -- {}", one.name)), "no answer" if one.kind is Failure.OFF else one.why
        )
        for one in closed
    )
    finding = reported.finding._replace(notes=(*reported.finding.notes, *failed))
    title = f"ssh fails too, so run this on the console of {listed(reported.on)}: hadoctor diagnose"
    return _with_fix(reported._replace(finding=finding), title)


def _answers(name: str, snapshots: Snapshots) -> bool:
    """Returns whether a node's address has answered a ping or ARP, so that it is neither off nor
    unplugged."""
    measured = (member.facts.get(Pings) for member in snapshots.members)
    paths = (ping for one in measured if isinstance(one, Pings) for ping in one.pings)
    return any(path.node == name and (path.answered or path.macs) for path in paths)


# The first line of a symptom that nothing explains says what probably does.


def with_guess(cause: Cause, snapshots: Snapshots) -> Cause:
    """Only for one node: with several, the others may know better, and "this node" is unclear."""
    first = cause.finding
    if len(snapshots.members) > 1 or not first.finding.guess:
        return cause
    message = f"{first.finding.message}; most likely {first.finding.guess}"
    return cause._replace(finding=first._replace(finding=first.finding._replace(message=message)))


# If a cause also keeps ssh from reaching a node, nobody should look for a defect on that node.

_BAD_PATH = (Failure.OFF, Failure.HANGS, Failure.LOST, Failure.OTHER)
_SECOND_HOST = (Failure.REFUSED, Failure.WRONG_HOST, Failure.CHANGED_HOST_KEY, Failure.LOGIN)
"""How ssh fails if it reaches another host."""


def with_ssh_explained(snapshots: Snapshots, causes: Sequence[Cause]) -> Snapshots:
    def explained(one: Unreachable) -> Unreachable:
        for cause in causes:
            if any(_in_the_way(found, one, snapshots.asked_from) for found in cause.findings):
                why = "ssh does not get through" if one.kind in _BAD_PATH[:2] else one.why
                hint = f"fix {cause.finding.code} first: it probably breaks ssh too"
                return one._replace(why=why, hint=hint)
        return one

    return snapshots._replace(unreachable=tuple(map(explained, snapshots.unreachable)))


def _in_the_way(found: Reported, target: Unreachable, origin: str) -> bool:
    about = found.finding.about
    kinds = {thing.kind for thing in about}
    if isinstance(found.finding.data, Alive):
        # Its host is up, so nobody should check its power.
        return target.kind is Failure.OFF and target.name in found.finding.data.names
    if isinstance(found.finding.data, Trail):
        return target.kind is Failure.OFF and node(target.name) in about
    if is_measured(found):
        failures = _BAD_PATH + (_SECOND_HOST if Kind.ADDRESS in kinds else ())
        return target.kind in failures and (target.name in found.on or node(target.name) in about)
    # A defect of a whole link on the node that runs ssh.
    return (
        target.kind in _BAD_PATH
        and found.on == (origin,)
        and kinds == {Kind.LINK}
        and found.severity is Severity.ERROR
        and layer_of(found) == "network"
        and bool(role(found).causes & Condition.CUT_OFF)
    )
