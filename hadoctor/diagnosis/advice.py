"""Adjusts the advice for a symptom to the nodes that were examined, and adds its probable cause."""

from __future__ import annotations

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import Command, commands_in, in_order, instruction, prefixed, sh
from hadoctor.condition import Condition
from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.graph import OBSERVED, UNOBSERVABLE, causal_role, prevents_fencing
from hadoctor.engine import Cause
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.complaints import FencedNode
from hadoctor.facts.node.absent_nodes import Alive, WaitsForAll
from hadoctor.facts.node.dangerous_steps import IF_FENCING_CANNOT_WORK, confirmation
from hadoctor.facts.node.fencing import blocked_recovery
from hadoctor.facts.node.packet_paths import PacketPath
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.finding import Note, Reported, guided, guided_choice
from hadoctor.hint import HintKind
from hadoctor.phrase import listed
from hadoctor.thing import ThingKind

_COROSYNC_LOG = sh("journalctl -u corosync -n 50")
NEXT_STEPS = {
    Condition.PACKETS_REJECTED: "give all nodes the same authkey and crypto settings",
    Condition.NO_RING: _COROSYNC_LOG,
    Condition.NODE_ABSENT: _COROSYNC_LOG,
    Condition.NOT_JOINED: sh("journalctl -u pacemaker -n 50"),
}
"""The next step for findings whose own advice is to examine the other nodes, once that has been done. A
command is for the nodes of the finding."""
MEASURABLE_SYMPTOMS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
"""The symptoms whose cause `diagnose --probe` may find."""


def with_advice(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with a next step that suits the nodes that were, or could not be, examined."""
    cause = _with_confirmed_remedy(_without_packet_paths(cause))
    cause = cause._replace(consequences=tuple(map(_without_guess, cause.consequences)))
    if snapshots.is_local_only:
        return _with_probe_advice(cause, snapshots)
    has_own_step = bool(cause.finding.finding.fix and cause.finding.finding.fix.with_all_nodes)
    cause = Cause(_for_all_nodes(cause.finding), tuple(map(_for_all_nodes, cause.consequences)))
    root, condition = cause.finding, _observed_conditions(cause.finding)
    examined = {member.name for member in snapshots.members}
    # All the missing nodes were reached over ssh and examined.
    if (
        condition is Condition.NODE_ABSENT
        and snapshots.ssh_results
        and root.on
        and examined >= {*root.on}
    ):
        root = _with_peers_examined(root)
    # The next steps ask for the log of a node. If that node is up but ssh does not reach it, the user is
    # sent to its console instead.
    no_ssh = root.on and {host.name for host in snapshots.unreachable}.issuperset(root.on)
    known_alive = isinstance(root.finding.data, Alive)
    up_without_ssh = no_ssh and (
        known_alive or all(_answers_ping(name, snapshots) for name in root.on)
    )
    # A finding that only knows that a vote is missing names no node whose log could be read.
    if (
        condition in NEXT_STEPS
        and not (up_without_ssh or has_own_step)
        and (root.finding.about or condition is not Condition.NODE_ABSENT)
    ):
        step = NEXT_STEPS[condition]
        if isinstance(step, Command):
            step = instruction("", step, node=listed(root.on))
        root = _with_fix(root, step)
    if condition is Condition.NODE_ABSENT and not known_alive:
        root = _with_hardware_advice(root, snapshots)
    if condition in NEXT_STEPS and up_without_ssh and not has_own_step:
        root = _with_console_advice(root, snapshots)
    # These consequences need no advice: they go away with their cause.
    consequences = (
        _with_fix(consequence, "")
        if _observed_conditions(consequence) in NEXT_STEPS
        else consequence
        for consequence in cause.consequences
    )
    return Cause(root, tuple(consequences))


def _with_confirmed_remedy(cause: Cause) -> Cause:
    """Adds the commands with which the scheduler starts a resource to the constraint that keeps it stopped,
    unless that has edits or commands of its own."""
    root, fix = cause.finding, cause.finding.finding.fix
    if not root.within(("CON",)) or (fix and (fix.edits or commands_in(fix.title))):
        return cause
    for finding in (consequence.finding for consequence in cause.consequences):
        if isinstance(finding.data, KeptFromRunning) and finding.data.has_remedy and finding.fix:
            title = finding.fix.title
            title = in_order(fix.title, prefixed("for example, ", title)) if fix else title
            return cause._replace(finding=_with_fix(root, title))
    return cause


def _for_all_nodes(reported: Reported) -> Reported:
    """Returns the finding without the advice to examine the other nodes, which has just been tried."""
    fix = reported.finding.fix
    return _with_fix(reported, fix.with_all_nodes) if fix and fix.with_all_nodes else reported


def _without_guess(consequence: Reported) -> Reported:
    """Returns a consequence without the cause that its rule has only guessed, by ruling out others.
    The real cause is now known."""
    if not consequence.finding.by_exclusion:
        return consequence
    return consequence._replace(finding=consequence.finding._replace(why="", guess=""))


def _without_packet_paths(cause: Cause) -> Cause:
    """Returns the cause without the consequences that only say where packets get lost. Those add nothing
    if the root finding says what drops the packets, and not merely that a link is down."""
    if causal_role(cause.finding).shows & Condition.LINK_DOWN:
        return cause
    kept = (
        consequence
        for consequence in cause.consequences
        if not isinstance(consequence.finding.data, PacketPath)
    )
    return cause._replace(consequences=tuple(kept))


def _with_probe_advice(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with the suggestion to run `--probe`, if measuring the network could help."""
    root, pings = cause.finding, snapshots.members[0].facts.get(Pings)
    was_not_requested = isinstance(pings, Unknown) and pings.kind is Missing.NOT_GIVEN
    fix = root.finding.fix
    if not (
        snapshots.live
        and was_not_requested
        and fix
        and causal_role(root).shows & MEASURABLE_SYMPTOMS
    ):
        return cause
    if isinstance(root.finding.data, PacketPath):
        return cause  # It already says where the packets stop.
    title = in_order(fix.title, "to measure the path", sh("hadoctor diagnose --probe"))
    finding = root.finding._replace(fix=fix._replace(title=title))
    return cause._replace(finding=root._replace(finding=finding))


def _observed_conditions(reported: Reported) -> Condition:
    """Returns the conditions that a finding has observed directly on one node."""
    finding_role = causal_role(reported)
    return finding_role.shows if finding_role.evidence == OBSERVED else Condition.NONE


def _with_fix(reported: Reported, title: str) -> Reported:
    """Returns the finding with `title` as its advice, or without advice if `title` is empty."""
    fix = guided(title) if title else None
    return reported._replace(finding=reported.finding._replace(fix=fix))


def _with_hardware_advice(reported: Reported, snapshots: Snapshots) -> Reported:
    """Returns the finding about missing nodes with the advice to check their hardware, if they answer
    neither ssh nor pings. Their logs cannot be read in that case."""
    unreachable, local_node = snapshots.unreachable, snapshots.local_member_name
    unanswering = [
        host
        for host in unreachable
        if host.name in reported.on and host.kind is ConnectionFailure.OFF
    ]
    if not unanswering or any(_answers_ping(host.name, snapshots) for host in unanswering):
        return reported
    notes = (
        *reported.finding.notes,
        *(Note(evidence(sh("ssh -- {}", host.name)), host.why) for host in unanswering),
    )
    title = (
        f"check the power, console and network of {', '.join(host.name for host in unanswering)}"
    )
    # Only the node that ran ssh was examined, and no other node answers, so its own connection may be at
    # fault.
    if [member.name for member in snapshots.members] == [local_node] and len(unanswering) == len(
        unreachable
    ):
        local_advice = (
            f"check the cables and switch ports of {local_node}, which reaches no other node"
        )
        title = (
            in_order(local_advice, prefixed("then ", title))
            if len(unanswering) > 1
            else in_order(title, prefixed("then ", local_advice))
        )
        if len(unanswering) > 1:
            # One broken cable is likelier than several dead nodes.
            reported = reported._replace(on=(local_node,), affects=reported.on)
    why = "SSH gets no answer either, so a host is down or cut off"
    finding = reported.finding._replace(notes=notes, why=why)
    return _with_fix(reported._replace(finding=finding), title)


def _with_peers_examined(reported: Reported) -> Reported:
    """Returns the finding about missing nodes, adjusted to the fact that those nodes were examined too.

    Its own explanation is then obsolete, as it was only an assumption. If the missing nodes outnumber the
    reporting ones, the reporting nodes are the ones that dropped out."""
    why = f"no finding on {listed(reported.on)} clearly explains this; the cause may be in the network"
    if 0 < len(reported.affects) < len(reported.on):
        reported = reported._replace(on=reported.affects, affects=reported.on)
    return reported._replace(finding=reported.finding._replace(why=why))


def _with_console_advice(reported: Reported, snapshots: Snapshots) -> Reported:
    """Returns the finding with the advice to use the console of nodes that are up, but that ssh does not
    reach. Another run with `--all` would not help."""
    hosts = (host for host in snapshots.unreachable if host.name in reported.on)
    ssh_notes = (
        Note(
            evidence(sh("ssh -- {}", host.name)),
            "no answer" if host.kind is ConnectionFailure.OFF else host.why,
        )
        for host in hosts
    )
    finding = reported.finding._replace(notes=(*reported.finding.notes, *ssh_notes))
    title = in_order(
        f"SSH also fails, so run this on the console of {listed(reported.on)}",
        sh("hadoctor diagnose"),
    )
    return _with_fix(reported._replace(finding=finding), title)


def _answers_ping(name: str, snapshots: Snapshots) -> bool:
    """Returns whether a node's address has answered a ping or ARP, so it is neither off nor unplugged."""
    measured = (member.facts.get(Pings) for member in snapshots.members)
    paths = (ping for fact in measured if isinstance(fact, Pings) for ping in fact.pings)
    return any(path.node == name and (path.answered or path.answering_macs) for path in paths)


def with_quorum_wait_first(cause: Cause) -> list[Cause]:
    """Returns the cause, preceded by the wait for all nodes if that is what turned an orderly stop into an
    outage.

    After any other loss, the missing nodes may still run resources, so ending the wait is not suggested."""
    root = cause.finding
    stopped_on_purpose = (
        cause.incident
        and cause.incident.is_orderly
        and (
            causal_role(root).shows == Condition.NODE_ABSENT
            or any(hint.kind is HintKind.ORIGIN for hint in cause.leads)
        )
    )
    if not stopped_on_purpose:
        return [_with_wait_named(cause)]
    for wait in cause.consequences:
        if isinstance(wait.finding.data, WaitsForAll):
            stopped = [
                reported
                for reported in cause.consequences
                if causal_role(reported).shows == Condition.RESOURCE_STOPPED
            ]
            others = [
                reported for reported in cause.consequences if reported not in (wait, *stopped)
            ]
            first = Cause(
                _with_fix(wait, wait.finding.data.way_out)._replace(follows_from=""),
                tuple(reported._replace(follows_from=wait.code) for reported in stopped),
                incident=cause.incident,
            )
            return [first, cause._replace(consequences=tuple(others))]
    return [cause]


def _with_wait_named(cause: Cause) -> Cause:
    """Returns the cause with the wait in its message, if a missing node is all that is known."""
    root = cause.finding
    waits = any(isinstance(item.finding.data, WaitsForAll) for item in cause.consequences)
    if not waits or causal_role(root).shows != Condition.NODE_ABSENT:
        return cause
    wait = (
        "after starting, corosync will not grant quorum until it has seen all nodes (wait_for_all)"
    )
    finding = root.finding._replace(message=f"{wait}, and {root.finding.message}")
    return cause._replace(finding=root._replace(finding=finding))


def nodes_to_confirm(cause: Cause) -> list[str]:
    """Returns the lost nodes that wait for a fencing that has failed or cannot work, so that the cluster only
    continues if a person confirms that they are off.

    A known defect of the network keeps its own advice: the node is then still running. So does the lack of
    any fence device: Pacemaker then starts nothing, even after the confirmation."""
    roles = [(reported, causal_role(reported)) for reported in cause.findings]
    lost = sorted(
        {
            thing.name
            for reported, role in roles
            if role.shows == Condition.NODE_UNCLEAN
            for thing in reported.finding.about
            if thing.kind is ThingKind.NODE
        }
    )
    if not any(role.shows & Condition.FENCING_FAILED for _, role in roles):
        data = (reported.finding.data for reported in cause.findings)
        fenced = {entry.name for entry in data if isinstance(entry, FencedNode)}
        lost = [name for name in lost if name not in fenced]
    lacks_any_device = Condition.NO_FENCE_DEVICE | Condition.RESOURCE_STOPPED
    if not lost or not any(
        prevents_fencing(reported, role) and lacks_any_device not in role.causes
        for reported, role in roles
    ):
        return []
    if roles[0][1].causes & UNOBSERVABLE and not cause.finding.finding.by_exclusion:
        return []
    return lost


def fencing_after_fix(cause: Cause) -> str:
    """Returns a warning, if the fix of a cause lets the cluster fence the nodes that it waits for.

    That is so for a mistake in the configuration. A device that has failed may have lost its power."""
    lost, fix = nodes_to_confirm(cause), cause.finding.finding.fix
    if not (lost and fix and (fix.edits or cause.finding.within(("FEN",)))):
        return ""
    if len(lost) > 1:
        return (
            f"the cluster will then power off {listed(lost)}, even if they are only cut off and"
            " are still serving clients"
        )
    return (
        f"the cluster will then power off {lost[0]}, even if it is only cut off and is still"
        " serving clients"
    )


def with_fencing_way_out(cause: Cause) -> Cause:
    """Returns the cause with the way to continue without fencing, if it has `nodes_to_confirm`."""
    if not (lost := nodes_to_confirm(cause)):
        return cause
    fix = cause.finding.finding.fix
    if fix is None:
        fix = guided(confirmation(lost))
    elif not fix.edits:
        way_out = confirmation(lost, condition=IF_FENCING_CANNOT_WORK)
        fix = guided_choice(*fix.alternatives, way_out)
    finding = cause.finding.finding._replace(why=blocked_recovery(lost), fix=fix)
    return cause._replace(finding=cause.finding._replace(finding=finding))


def without_confirmation(cause: Cause) -> Cause:
    """Returns the cause without the dangerous alternative that `with_fencing_way_out` has added."""
    fix, lost = cause.finding.finding.fix, nodes_to_confirm(cause)
    if not (
        fix and lost and {*commands_in(confirmation(lost))} <= {*commands_in(fix.alternatives[-1])}
    ):
        return cause
    safe_ways = fix.alternatives[:-1]
    finding = cause.finding.finding._replace(fix=guided_choice(*safe_ways) if safe_ways else None)
    return cause._replace(finding=cause.finding._replace(finding=finding))


def with_likely_cause(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with the explanation that the evidence points to appended to its message.

    This applies only if a single node was examined. With several, the other nodes may have better evidence,
    and "this node" in the text would be ambiguous."""
    root = cause.finding
    if len(snapshots.members) > 1 or not root.finding.guess:
        return cause
    message = f"{root.finding.message}; the evidence suggests that {root.finding.guess}"
    return cause._replace(finding=root._replace(finding=root.finding._replace(message=message)))
