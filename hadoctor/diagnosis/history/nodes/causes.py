"""Explains an absence by a failure of the node or its network: a crash, a pause, a reset or a lost link.

Each `explain_` function tests for one cause, and returns None if the logs do not show it. The
surviving nodes log much the same for all causes, so the log of the lost node decides.

The kinds of events, such as "token", are defined in facts/logs/messages/."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil

from hadoctor.diagnosis.correlation import COMMAND_DELAY, Effect, last_command
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes import suspects
from hadoctor.diagnosis.history.nodes.absence_case import AbsenceCase, AbsenceCause, last_line_time
from hadoctor.diagnosis.history.nodes.splits import (
    SAME_CHANGE_WINDOW,
    Split,
    SplitView,
    find_pause,
    find_qdevice_loss,
    stated_seconds,
)
from hadoctor.diagnosis.history.phrases import format_duration, format_nodes
from hadoctor.facts.logs.incidents import Step, Trigger
from hadoctor.phrase import listed

HA_WATCHDOG_DELAY = 120.0
"""The maximum seconds from the loss of quorum to the reset by the HA watchdog, whose timeout is 60 s."""
_SECOND_LINK_ADVICE = "add a second corosync link, on another switch"


def explain_crash(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a kernel panic, or by a command that resets the node at once."""
    node, index = case.node, case.events
    if panic := case.absence.first("kernel-panic"):
        quote = f' ("{panic.get("text")}")' if panic.get("text") else ""
        steps = (panic.step(f"the kernel panicked{quote}", decisive=True),)
        advice = (f"look for a crash dump in /var/crash on {node}",)
        text = f"the kernel {case.where} panicked{quote}"
        return AbsenceCause(
            trigger=Trigger.CRASHED,
            text=text,
            start=panic.time,
            steps=steps,
            open_questions=(),
            advice=advice,
            down_at=panic.time,
        )
    since, until = (
        case.onset - COMMAND_DELAY,
        min(case.onset + SAME_CHANGE_WINDOW, case.log_end),
    )
    if command := last_command(index.commands(since, until), Effect.RESETS_HOST, node):
        text = f"{case.name_or_it} went down, just after {command.user} ran '{command.text}'"
        return AbsenceCause(
            Trigger.COMMAND, text, command.time, (command.step(),), down_at=case.onset
        )
    return None


def explain_pause(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a pause of corosync or a soft lockup of the kernel."""
    node, split = case.node, case.split
    if not split:
        return None
    signs = suspects.overload_steps(case.events, node, split.onset, case.log_end)
    signs = [sign for sign in signs if sign.kind not in ("retransmits", "paused")]
    stuck = case.events.first("kernel-stalled", on=node, since=split.onset, until=case.log_end)
    advice = [f"check the hypervisor, the memory and the storage of {node} at that time"]
    if paused := find_pause(case.events, node, split):
        start, length = (
            paused.time - stated_seconds(paused),
            format_duration(stated_seconds(paused)),
        )
        text = f"corosync {case.where} stalled for {length}"
        step = paused.step(f"corosync stalled (logged {length} later)", decisive=True)
        # For a pause of less than 30 seconds, suggest a token timeout that is 20 % longer, in milliseconds.
        if stated_seconds(paused) < 30:
            token = ceil(stated_seconds(paused) * 1.2) * 1000
            advice.append(
                f"'token: {token}' would tolerate such a stall, but would slow down every failover"
            )
    elif stuck:
        start, length = split.onset, format_duration(float(stuck.get("seconds")))
        text = f"{case.name_or_it} stalled: a CPU was stuck for {length} (soft lockup)"
        step = stuck.step("a CPU got stuck", decisive=True)
        signs = [sign for sign in signs if sign.kind != stuck.kind]
    else:
        return None
    unknown = ("why {node} stalled (typical causes are a snapshot, a live migration or swapping)",)
    steps = (step._replace(time=start), *signs)
    return AbsenceCause(
        trigger=Trigger.STOOD_STILL,
        text=text,
        start=start,
        steps=steps,
        open_questions=unknown,
        advice=tuple(advice),
    )


def explain_network_failure(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a network failure: the lost node kept running, and noticed the loss of its
    peers."""
    node, index, split = case.node, case.events, case.split
    if not split:
        return None
    view, until = split.view(node), min(case.log_end, case.noticed_at)
    signs = index.find("link", "token", "token-late", on=node, since=split.onset, until=until)
    # A view is the node's own message about the split. The node may have been reset before it logged one,
    # so trouble with a link or the token is enough.
    if not view and not signs:
        return None
    peers = _lost_peers(split, node)
    # Only two nodes lost each other, and this one kept quorum, so each may try to fence the other.
    is_fence_race = (
        view and not view.quorum_loss and len(view.lost) == 1 and not split.lost - {node, *peers}
    )
    without_logs = [peer for peer in peers if not index.covers(peer, split.time)]
    has_only_own_log = without_logs == peers
    cause = _cut_off(case, split, peers, signs, has_only_own_log=has_only_own_log)
    if view and view.quorum_loss:
        cause = _with_quorum_loss(cause, case, view.quorum_loss)
    if is_fence_race:
        cause = _with_fence_race(cause, case, peers[0], has_both_logs=not without_logs)
    noticed = split.token_event.time if split.token_event else split.time
    suspected_nodes = [node, *peers] if is_fence_race else [node]
    if suspect := suspects.find_network_suspect(index, suspected_nodes, split.onset, noticed):
        return _with_suspect(cause, suspect, node_at_fault=suspect.node if is_fence_race else "")
    cause = _with_onset(cause, case, split, noticed)
    if not has_only_own_log:
        return cause
    cause = cause._replace(logs_wanted_from=tuple(filter(index.is_real_name, peers)))
    # With only this node's log, its peers may just as well have failed. Its reset shows that the fault
    # was here.
    if case.restart or case.absence.first("watchdog-reset"):
        return cause
    return cause._replace(trigger=Trigger.UNKNOWN, node_at_fault=None)


def _lost_peers(split: Split, node: str) -> list[str]:
    view = split.view(node)
    observers = {other.node for other in split.views if node in other.lost}
    lost = view.lost if view else observers
    # Prefer the names of the observers if all of them are known, as the node's own log may have only their
    # IDs.
    return sorted(observers if len(observers) == len(lost) else lost)


def _cut_off(
    case: AbsenceCase,
    split: Split,
    peers: list[str],
    signs: Sequence[NodeEvent],
    *,
    has_only_own_log: bool,
) -> AbsenceCause:
    """Returns the plain network failure, to which the functions below add what else is known."""
    view = split.view(case.node)
    if has_only_own_log and view:
        text = f"{case.name_or_it} lost contact with {format_nodes(peers)}"
        question = "whether the network or the other side failed"
    else:
        text = f"{case.name_or_it} was alive but cut off from {format_nodes(peers)} on the network"
        question = (
            "whether a cable, a switch or a filter dropped the packets, and in which direction"
        )
    advice = _SECOND_LINK_ADVICE
    if len({sign.get("link") for sign in signs if sign.kind == "link"}) > 1:
        advice = (
            f"all links failed together, so check what they share on {case.node} (firewall, NIC)"
        )
    return AbsenceCause(
        trigger=Trigger.CUT_OFF,
        text=text,
        start=split.onset,
        steps=_cut_off_steps(view, peers, signs),
        open_questions=(question,),
        advice=(advice,),
    )


def _cut_off_steps(
    view: SplitView | None, peers: list[str], signs: Sequence[NodeEvent]
) -> tuple[Step, ...]:
    """Returns how the node noticed the loss of its peers."""
    steps = [
        sign.step(f"lost its links to {format_nodes(peers)}")
        for sign in signs
        if sign.kind == "link"
    ][:1]
    if view:
        text = f"formed a new membership without {'them' if len(peers) > 1 else peers[0]}"
        text = text if steps else f"lost contact with {format_nodes(peers)}"
        steps.append(view.event.step(text + (", and lost quorum" if view.quorum_loss else "")))
    steps = steps or [signs[0].step("waited for the token")]
    steps[-1] = steps[-1]._replace(shows_cause=True)
    return tuple(steps)


def _with_quorum_loss(cause: AbsenceCause, case: AbsenceCase, loss: NodeEvent) -> AbsenceCause:
    if vote := _qdevice_steps(case, loss):
        return cause._replace(text=f"{cause.text}, and {vote[0].text}", steps=(*cause.steps, *vote))
    if case.name_or_it == case.node or case.is_self_fenced:
        return cause._replace(text=f"{cause.text}, and lost quorum")
    return cause


def _with_fence_race(
    cause: AbsenceCause, case: AbsenceCase, peer: str, *, has_both_logs: bool
) -> AbsenceCause:
    text = cause.text
    if has_both_logs and not case.fencing.success:
        text = f"{case.node} and {peer} lost contact with each other over the network while both were running"
    question = "whose connection failed, and whether clients could reach the other node"
    advice = "add a quorum device, so that the node that still has a network wins"
    return cause._replace(text=text, open_questions=(question,), advice=(*cause.advice, advice))


def _with_suspect(
    cause: AbsenceCause, suspect: suspects.NetworkSuspect, node_at_fault: str
) -> AbsenceCause:
    return cause._replace(
        text=f"{cause.text}. The problem probably began when {suspect.text}",
        start=min(cause.start, suspect.steps[0].time),
        steps=(*cause.steps, *suspect.steps),
        open_questions=("whether the suspected event was the cause (only the timing suggests it)",),
        advice=(suspect.advice,) if suspect.advice else cause.advice,
        node_at_fault=node_at_fault,
        suspect=suspect,
    )


def _with_onset(
    cause: AbsenceCause, case: AbsenceCase, split: Split, noticed: float
) -> AbsenceCause:
    """Adds when the failure began, and the signs of overload at that time."""
    steps = list(cause.steps)
    if split.token_event:
        steps.append(Step(split.onset, case.node, "onset", "was cut off at about this time", ()))
    load = suspects.overload_steps(case.events, case.node, split.onset, noticed)
    if any(step.kind == "retransmits" for step in load):
        cause = cause._replace(text=f"{cause.text}, after packet loss")
    if any(step.kind == "paused" for step in load):
        cause = cause._replace(
            advice=(suspects.pause_advice(case.node), *cause.advice),
            open_questions=("whether the overload or the network cut it off",),
        )
    return cause._replace(steps=(*steps, *load))


def _qdevice_steps(case: AbsenceCase, quorum_loss: NodeEvent) -> list[Step]:
    """Returns a step on the quorum device's part in a loss of quorum, or an empty list if it had none."""
    if lost := find_qdevice_loss(case.events, quorum_loss):
        return [lost.step("could not reach the quorum device", decisive=True)]
    # If corosync waited for the quorum device or lost it around that time, from a minute before the onset,
    # the cluster has one, and its vote did not go to this node.
    kinds, time = ("qdevice-lost", "qdevice-asked"), quorum_loss.time
    events = case.events.find(
        *kinds, on=case.node, since=case.onset - 60, until=time + SAME_CHANGE_WINDOW
    )
    return [quorum_loss.step("did not get the vote of the quorum device")] if events else []


def explain_watchdog_reset(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a reset through sbd or the watchdog that no loss of membership preceded."""
    node, index = case.node, case.events
    since = min(case.onset, case.log_end) - suspects.OVERLOAD_WINDOW
    # The poison pill is the fencing request that another node wrote to this node's slot on the SBD disk.
    if poison_pill := case.absence.first("sbd"):
        text = f"{poison_pill.get('by')} wrote a request to its SBD disk"
        logs_wanted_from = (
            ()
            if index.covers(poison_pill.get("by"), poison_pill.time)
            else (poison_pill.get("by"),)
        )
        unknown = ("why the fencing was ordered",)
        return AbsenceCause(
            trigger=Trigger.UNKNOWN,
            text=text,
            start=poison_pill.time,
            steps=(),
            open_questions=unknown,
            advice=(),
            logs_wanted_from=logs_wanted_from,
            conjunction="after",
        )
    signs = index.find(
        "watchdog-warning", "watchdog-reset", on=node, since=since, until=case.log_end
    )
    if not signs or not (signs[-1].kind == "watchdog-reset" or _log_ends_with(case, signs[-1])):
        return None
    last = signs[-1]
    if disk := index.first("sbd-disk-lost", on=node, since=since, until=last.time):
        text = f"sbd {case.where} lost its disk and reset the node"
        steps = (disk.step("sbd could not read its disk", decisive=True),)
        advice = (f"check the path from {node} to the SBD disk, and add more disks",)
        return AbsenceCause(
            trigger=Trigger.CRASHED,
            text=text,
            start=disk.time,
            steps=steps,
            open_questions=("why the disk failed",),
            advice=advice,
        )
    probably = "" if last.kind == "watchdog-reset" else "probably "
    text = f"{case.name_or_it} was {probably}reset by its watchdog"
    if not last.get("sbd") and (outage := _after_lost_quorum(case, last, text)):
        return outage
    signs_of_load = suspects.overload_steps(index, node, last.time, last.time)
    step = signs[0].step("the watchdog was no longer updated", decisive=True)
    unknown = ("why the watchdog was no longer updated",)
    warning = [step] if signs[0].kind == "watchdog-warning" else []
    advice = (f"check the load and the storage of {node} at that time",)
    return AbsenceCause(
        trigger=Trigger.CRASHED,
        text=text,
        start=step.time,
        steps=(*warning, *signs_of_load),
        open_questions=unknown,
        advice=advice,
    )


def _after_lost_quorum(case: AbsenceCase, reset: NodeEvent, text: str) -> AbsenceCause | None:
    """Explains a reset by the HA watchdog of Proxmox VE with the quorum that another node has lost, if
    corosync's own lines of the node are missing. `text` describes the reset."""
    index = case.events
    loss = index.first("minority", since=reset.time - HA_WATCHDOG_DELAY, until=reset.time)
    if loss is None or index.logs_with(case.node, "minority", "ring", "corosync"):
        return None
    return AbsenceCause(
        trigger=Trigger.CUT_OFF,
        text=f"{text}, probably in the network outage in which {loss.node} lost quorum",
        start=reset.time,
        steps=(loss.step("lost quorum", decisive=True),),
        open_questions=(f"whether {case.node} lost quorum too",),
        advice=("check corosync's network at that time", _SECOND_LINK_ADVICE),
        logs_wanted_from=(case.node,),
    )


def _log_ends_with(case: AbsenceCase, event: NodeEvent) -> bool:
    """Returns whether the node's log ends soon after `event`, and the node then restarts."""
    return bool(case.restart) and (last_line_time(case) or event.time) - event.time < COMMAND_DELAY


def explain_hang(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a hung corosync: the node kept logging, but corosync did not notice that it
    was alone."""
    split = case.split
    if not split or not case.restart:
        return None
    origins = case.events.logs_with(case.node, "corosync", "ring", "pacemakerd")
    # Use the logs that corosync or Pacemaker write to, preferably those that also show the boots.
    last = last_line_time(case, origins & case.events.logs_with(case.node, "boot") or origins)
    has_corosync_log = split.token_event and case.events.logs_with(case.node, "corosync", "ring")
    # A working corosync would have logged the loss when its peers did: at the token timeout or, if only
    # Pacemaker's log is available, at the new ring. Any later line shows that the node was still running.
    loss_due_at = split.token_event.time if split.token_event and has_corosync_log else split.time
    if last is None or last < loss_due_at + ROUNDING_ERROR:
        return None
    text = f"corosync {case.where} probably stalled: the node was running, but did not respond"
    unknown = ("why corosync logged nothing (it only reports a stall after the stall has ended)",)
    advice = (f"check the load and the memory of {case.node} at that time",)
    step = Step(
        last, case.node, "last-line", "logged its last line, but nothing about the loss", ()
    )
    signs = suspects.overload_steps(case.events, case.node, split.onset, last)
    return AbsenceCause(
        trigger=Trigger.STOOD_STILL,
        text=text,
        start=split.onset,
        steps=(step, *signs),
        open_questions=unknown,
        advice=advice,
    )


def explain_by_last_messages(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by the last messages of the node. This applies if only its own log is available,
    and that ends before a new ring was formed."""
    if case.split or not case.restart:
        return None
    since, until = (
        case.onset - COMMAND_DELAY,
        min(case.onset + ROUNDING_ERROR, case.log_end),
    )
    # Trouble before the last new ring had been resolved by then, so the search begins just after that ring.
    rings = case.events.find("ring", on=case.node, since=since, until=min(until, case.onset))
    since = max([since, *(ring.time + 0.001 for ring in rings)])
    for kinds, trigger, description in (
        (("paused", "kernel-stalled"), Trigger.STOOD_STILL, "stalled"),
        (("token",), Trigger.CUT_OFF, "lost contact with another node"),
    ):
        if sign := case.events.first(*kinds, on=case.node, since=since, until=until):
            text = f"{case.name_or_it} {description}"
            steps, unknown = (sign.step(description, decisive=True),), ("who or what reset it",)
            logs_wanted_from = tuple(sorted(case.events.peers(case.node) - case.events.logs.keys()))
            return AbsenceCause(
                trigger=trigger,
                text=text,
                start=sign.time - stated_seconds(sign),
                steps=steps,
                open_questions=unknown,
                advice=(),
                logs_wanted_from=logs_wanted_from,
            )
    return None


def explain_silence(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence as a sudden stop: the node's log ends without any reason."""
    node, last, restart = case.node, last_line_time(case), case.restart
    # The log must show a restart, or reach up to a loss that the peers logged. It must not be incomplete,
    # or simply go on after the loss.
    if not restart and not (last and case.split and case.events.covers(node, case.onset)):
        return None
    if case.missing_logs or (not restart and last and last > case.noticed_at):
        return None
    # A message about the token dates the stop. Without one, the node's last line does, unless the peers
    # noticed the loss before it or more than a minute later.
    onset_known = case.split and case.split.token_event
    start = case.onset if onset_known or last is None else last
    if case.split and not onset_known and last is not None:
        start = last if case.split.time - 60 < last < case.split.time else case.onset
    signs = suspects.overload_steps(case.events, node, start, case.log_end)
    text = f"{case.name_or_it} stopped responding, and its log ends without a reason"
    possibilities = (
        "a power loss, a kernel panic, a frozen machine or corosync, and a reset from outside"
    )
    if last is None:
        text = f"{case.name_or_it} stopped responding, and its log shows no reason"
    if not case.split and case.name_or_it == node:
        text = f"{case.name_or_it} started again, but its log shows no shutdown and no reason"
    if restart and restart.kind != "boot":
        possibilities = f"the logs show no boot, so a killed daemon, {possibilities}"
    unknown = [f"why {node} stopped ({possibilities} all look the same)"]
    if not case.split:
        unknown.append(f"when {node} stopped (the time shown is from its last log line)")
    else:
        unknown.append("whether the end of the log was lost, which can hide a network failure")
    if last is None:
        unknown.append(f"what {node} logged earlier (its log begins after the node was lost)")
    advice = (f"check the hardware log or the hypervisor of {node}, and set up kdump",)
    peers_without_logs = (
        [] if case.split else sorted(case.events.peers(node) - case.events.logs.keys())
    )
    step = Step(start, node, "silence", "stopped responding; its log shows no reason", ())
    if restart:
        step = step._replace(lines=(restart.line,), shows_cause=True)
    # If the peers logged the loss, the end of this node's log may just be missing, and it may have been
    # running until it was fenced. So no time is given from which it was certainly down.
    down_at = None if case.split else min(case.noticed_at, case.log_end)
    steps = (step, *signs)
    return AbsenceCause(
        trigger=Trigger.WENT_SILENT,
        text=text,
        start=start,
        steps=steps,
        open_questions=tuple(unknown),
        advice=advice,
        logs_wanted_from=tuple(peers_without_logs),
        down_at=down_at,
    )


_FAILURE_TO_FENCING = 120.0
"""Seconds before the loss of a node in which a failure there may be the reason for its fencing."""


def _fencing_follows_loss(case: AbsenceCase) -> bool:
    """Returns whether the logs show that the node was lost before its fencing was ordered."""
    fencing, split = case.fencing, case.split
    if fencing.decision or not split:
        return bool(fencing.decision)
    if fencing.request:
        return fencing.request.time >= split.time
    # Only the DC logs the decision. But the scheduler fences a node that is lost or on which a resource has
    # failed, and every node logs the fail counts.
    result = fencing.announcement
    failures = case.events.find(
        "fail-count", "failed", since=split.onset - _FAILURE_TO_FENCING, until=split.time
    )
    # The announcement names a client, but `fencing.client` is empty: the fencing was the scheduler's.
    return bool(
        result
        and result.get("client")
        and not fencing.client
        and result.time >= split.time
        and not any(failure.get("where") == case.node for failure in failures)
    )


def unknown_cause(case: AbsenceCase) -> AbsenceCause:
    """Returns what can be said about an absence whose cause the logs do not show."""
    fencing, split, logs_wanted_from = case.fencing, case.split, case.missing_logs
    if fencing.success and not _fencing_follows_loss(case):
        # Nothing shows that the loss came before the fencing, so it may be the effect of the fencing.
        requester = () if fencing.requester in ("", *case.events.logs) else (fencing.requester,)
        text, start = "a reason that these logs do not show", min(case.onset, case.absence.end)
        unknown: tuple[str, ...] = ("whether it failed first, or left because it was fenced",)
        return AbsenceCause(
            trigger=Trigger.UNKNOWN,
            text=text,
            start=start,
            steps=(),
            open_questions=unknown,
            advice=(),
            logs_wanted_from=(*logs_wanted_from, *requester),
            conjunction="for",
        )
    stated_reason = fencing.decision.get("cause") if fencing.decision else ""
    # "absent" is the scheduler's reason that the node "is no longer part of the cluster", which explains
    # nothing.
    if stated_reason and not split and not fencing.reason_field("absent"):
        text = f'the scheduler declared {case.name_or_it} unclean: "{stated_reason.removeprefix("because ")}"'
        return AbsenceCause(Trigger.UNKNOWN, text, case.onset, logs_wanted_from=logs_wanted_from)
    text = f"{case.name_or_it} dropped out of the cluster; these logs do not show why"
    unknown = (f"whether {case.node} crashed, stalled or was cut off",)
    observers = sorted({view.node for view in split.views}) if split else []
    if observers and case.name_or_it == case.node:
        text = f"{listed(observers)} lost contact with {case.node}; these logs do not show why"
    # Without a majority, either side may be the one that failed.
    is_pair = len(observers) == 1 and case.events.peers(observers[0]) == {case.node}
    is_undecided = (
        split
        and not fencing.ordered_at
        and (is_pair or all(view.quorum_loss for view in split.views))
    )
    cause = AbsenceCause(
        trigger=Trigger.UNKNOWN,
        text=text,
        start=case.onset,
        steps=(),
        open_questions=unknown,
        advice=(),
        logs_wanted_from=logs_wanted_from,
        conjunction="after",
    )
    return (
        cause._replace(node_at_fault=None)
        if is_undecided or not case.events.is_real_name(case.node)
        else cause
    )
