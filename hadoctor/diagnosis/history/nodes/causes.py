"""Why a node was absent. The survivors log the same in most cases, so the victim's log decides."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil

from hadoctor.diagnosis.history.incident import ROUNDED, Seen, Step, Trigger
from hadoctor.diagnosis.history.nodes import suspects
from hadoctor.diagnosis.history.nodes.absences import DEATHS, STOPS
from hadoctor.diagnosis.history.nodes.fencing import Case, Fate, last_line
from hadoctor.diagnosis.history.nodes.splits import (
    NEVER,
    TOGETHER,
    device_lost,
    duration,
    named,
    pause,
    seconds,
    some,
)
from hadoctor.phrase import listed

_SECOND_LINK = "give corosync a second link, on another switch"


def crashed(case: Case) -> Fate | None:
    node, index = case.node, case.logs
    if panic := case.absence.first("kernel-panic"):
        said = f' ("{panic.get("text")}")' if panic.get("text") else ""
        steps = (panic.step(f"the kernel panicked{said}", decisive=True),)
        advice = (f"look for a crash dump in /var/crash on {node}",)
        text = f"the kernel {case.there} panicked{said}"
        return Fate(Trigger.CRASHED, text, panic.time, steps, (), advice, down=panic.time)
    since, until = case.onset - suspects.BEFORE, min(case.onset + TOGETHER, case.last)
    if command := suspects.last_command(index, suspects.resets, since, until, node):
        text = f"{case.it} went down, just after {command.user} ran '{command.text}'"
        return Fate(Trigger.COMMAND, text, command.time, (command.step(),), down=case.onset)
    return None


def stood_still(case: Case) -> Fate | None:
    node, split = case.node, case.split
    if not split:
        return None
    signs = suspects.strain(case.logs, node, split.onset, case.last)
    signs = [sign for sign in signs if sign.kind != "retransmits"]
    stuck = case.logs.first("kernel-stalled", on=node, since=split.onset, until=case.last)
    advice = [f"check the hypervisor, the memory and the storage of {node} at that time"]
    if paused := pause(case.logs, node, split):
        start, time = paused.time - seconds(paused), duration(seconds(paused))
        text = f"corosync {case.there} stood still for {time}"
        step = paused.step(f"corosync froze (logged {time} later)", decisive=True)
        if seconds(paused) < 30:
            token = ceil(seconds(paused) * 1.2) * 1000
            advice.append(f"'token: {token}' would ride this out, but slows every failover")
    elif stuck:
        start, time = split.onset, duration(float(stuck.get("seconds")))
        text = f"{case.it} stood still: a CPU was stuck for {time} (soft lockup)"
        step = stuck.step("a CPU got stuck", decisive=True)
        signs = [sign for sign in signs if sign.kind != stuck.kind]
    else:
        return None
    unknown = ("why it stood still; typical causes are a snapshot, a live migration or swapping",)
    steps = (step._replace(time=start), *signs)
    return Fate(Trigger.STOOD_STILL, text, start, steps, unknown, tuple(advice))


def cut_off(case: Case) -> Fate | None:
    node, index, split = case.node, case.logs, case.split
    if not split:
        return None
    view, until = split.view(node), min(case.last, case.noticed)
    signs = index.find("link", "token", "token-late", on=node, since=split.onset, until=until)
    # It may have been reset before it formed a ring of its own.
    if not view and not signs:
        return None
    witnesses = {view.node for view in split.views if node in view.lost}
    lost = view.lost if view else witnesses
    peers = sorted(witnesses if len(witnesses) == len(lost) else lost)
    race = view and not view.minority and len(view.lost) == 1 and not split.lost - {node, *peers}
    steps = [
        sign.step(f"lost its links to {named(peers)}") for sign in signs if sign.kind == "link"
    ][:1]
    if view:
        text = (
            "formed a ring without them" if len(peers) > 1 else f"formed a ring without {peers[0]}"
        )
        text = text if steps else f"lost contact with {named(peers)}"
        steps.append(view.seen.step(text + (", and lost quorum" if view.minority else "")))
    steps = steps or [signs[0].step("waited for the token")]
    steps[-1] = steps[-1]._replace(decisive=True)
    text = f"{case.it} was alive but cut off from {named(peers)} on the network"
    unknown = ["whether a cable, a switch or a filter dropped the packets, and in which direction"]
    advice, blamed = [_SECOND_LINK], ""
    if len({sign.get("link") for sign in signs if sign.kind == "link"}) > 1:
        advice = [f"all links failed together: check what they share on {node} (firewall, card)"]
    unseen = [peer for peer in peers if not index.covers(peer, split.time)]
    if unseen == peers and view:
        text = f"{case.it} lost contact with {named(peers)}"
        unknown = ["whether the network or the other side failed"]
    if view and view.minority:
        vote = _vote(case, view.minority)
        steps += vote
        if vote:
            text += f", and {vote[0].text}"
        elif case.it == node or case.by_watchdog:
            text += ", and lost quorum"
    if race:
        if not unseen and not case.fencing.success:
            text = f"{node} and {peers[0]} lost each other on the network while both were running"
        unknown = ["whose connection failed, and whether clients could reach the other node"]
        advice.append("add a quorum device, so that the node that still has a network wins")
    noticed = split.token.time if split.token else split.time
    start = split.onset
    if suspect := suspects.of_cut(index, [node, *peers] if race else [node], start, noticed):
        text += f"; it probably began when {suspect.text}"
        steps += suspect.steps
        start, blamed = min(start, suspect.steps[0].time), suspect.node if race else ""
        unknown = ["whether this was the cause: only the timing links it to the loss"]
        advice = list(some(suspect.advice)) or advice
    else:
        if split.token:
            steps.append(Step(start, node, "onset", "was cut off at about this time", ()))
        load = suspects.strain(index, node, split.onset, noticed)
        steps += load
        text += ", after packet loss" if any(one.kind == "retransmits" for one in load) else ""
    wanted = tuple(filter(index.is_name, unseen)) if unseen == peers and not suspect else ()
    fate = Fate(Trigger.CUT_OFF, text, start, tuple(steps), tuple(unknown), tuple(advice), wanted)
    doubt = unseen == peers and not (
        suspect or case.restart or case.absence.first("watchdog-reset")
    )
    if doubt:
        return fate._replace(trigger=Trigger.UNKNOWN, blamed=None)
    return fate._replace(blamed=blamed, suspect=suspect)


def _vote(case: Case, minority: Seen) -> list[Step]:
    if lost := device_lost(case.logs, minority):
        return [lost.step("could not reach the quorum device", decisive=True)]
    kinds, time = ("qdevice-lost", "qdevice-asked"), minority.time
    found = case.logs.find(*kinds, on=case.node, since=case.onset - 60, until=time + TOGETHER)
    return [minority.step("did not get the vote of the quorum device")] if found else []


def watchdog(case: Case) -> Fate | None:
    """A reset that has no earlier cause in the membership."""
    node, index = case.node, case.logs
    since = min(case.onset, case.last) - suspects.STRAIN
    if poison := case.absence.first("sbd"):
        text = f"{poison.get('by')} wrote a request to its SBD disk"
        wanted = () if index.covers(poison.get("by"), poison.time) else (poison.get("by"),)
        unknown = ("why the fencing was ordered",)
        return Fate(Trigger.UNKNOWN, text, poison.time, (), unknown, (), wanted, link="after")
    signs = index.find("watchdog-warning", "watchdog-reset", on=node, since=since, until=case.last)
    if not signs or not (signs[-1].kind == "watchdog-reset" or _ends_with(case, signs[-1])):
        return None
    last = signs[-1]
    if disk := index.first("sbd-disk-lost", on=node, since=since, until=last.time):
        text = f"sbd {case.there} lost its disk and reset the node"
        steps = (disk.step("sbd could not read its disk", decisive=True),)
        advice = (f"check the path from {node} to the SBD disk, and add more disks",)
        return Fate(Trigger.CRASHED, text, disk.time, steps, ("why the disk failed",), advice)
    probably = "" if last.kind == "watchdog-reset" else "probably "
    text = f"{case.it} was {probably}reset by its watchdog"
    signs_of_load = suspects.strain(index, node, last.time, last.time)
    step = signs[0].step("the watchdog was no longer updated", decisive=True)
    unknown = ("why the watchdog was no longer updated",)
    warning = [step] if signs[0].kind == "watchdog-warning" else []
    advice = (f"check the load and the storage of {node} at that time",)
    return Fate(Trigger.CRASHED, text, step.time, (*warning, *signs_of_load), unknown, advice)


def _ends_with(case: Case, seen: Seen) -> bool:
    return bool(case.restart) and (last_line(case) or seen.time) - seen.time < suspects.BEFORE


def hung(case: Case) -> Fate | None:
    """The node went on logging, but its corosync did not notice that it was alone."""
    split = case.split
    if not split or not case.restart:
        return None
    origins = case.logs.origins(case.node, "corosync", "ring", "pacemakerd")
    last = last_line(case, origins & case.logs.origins(case.node, "boot") or origins)
    with_corosync = split.token and case.logs.origins(case.node, "corosync", "ring")
    due = split.token.time if split.token and with_corosync else split.time
    if last is None or last < due + ROUNDED:
        return None
    text = f"corosync {case.there} probably stood still: the node was running, but did not respond"
    unknown = ("why corosync logged nothing; it reports a pause only when the pause is over",)
    advice = (f"check the load and the memory of {case.node} at that time",)
    step = Step(
        last, case.node, "last-line", "logged its last line, but nothing about the loss", ()
    )
    signs = suspects.strain(case.logs, case.node, split.onset, last)
    return Fate(Trigger.STOOD_STILL, text, split.onset, (step, *signs), unknown, advice)


def last_words(case: Case) -> Fate | None:
    """For when only the victim's log is there, and it ends before a new ring."""
    if case.split or not case.restart:
        return None
    since, until = case.onset - suspects.BEFORE, min(case.onset + ROUNDED, case.last)
    # What came before a new ring was over by then.
    rings = case.logs.find("ring", on=case.node, since=since, until=min(until, case.onset))
    since = max([since, *(ring.time + 0.001 for ring in rings)])
    for kinds, trigger, what in (
        (("paused", "kernel-stalled"), Trigger.STOOD_STILL, "stood still"),
        (("token",), Trigger.CUT_OFF, "lost contact with another node"),
    ):
        if sign := case.logs.first(*kinds, on=case.node, since=since, until=until):
            text = f"{case.it} {what}"
            steps, unknown = (sign.step(what, decisive=True),), ("who or what reset it",)
            wanted = tuple(sorted(case.logs.peers(case.node) - case.logs.logs.keys()))
            return Fate(trigger, text, sign.time - seconds(sign), steps, unknown, (), wanted)
    return None


def silent(case: Case) -> Fate | None:
    node, last, restart = case.node, last_line(case), case.restart
    if not restart and not (last and case.split and case.logs.covers(node, case.onset)):
        return None
    if case.wanted or (not restart and last and last > case.noticed):
        return None
    measured = case.split and case.split.token
    start = case.onset if measured or last is None else last
    if case.split and not measured and last is not None:
        start = last if case.split.time - 60 < last < case.split.time else case.onset
    signs = suspects.strain(case.logs, node, start, case.last)
    text = f"{case.it} stopped responding, and its log ends without a reason"
    causes = "a power loss, a kernel panic, a frozen machine or corosync, and a reset from outside"
    if last is None:
        text = f"{case.it} stopped responding, and its log shows no reason"
    if not case.split and case.it == node:
        text = f"{case.it} started again, but its log shows no shutdown and no reason"
    if restart and restart.kind != "boot":
        causes = f"without a boot in the logs, a killed daemon, {causes}"
    unknown = [f"why it stopped: {causes} look alike"]
    if not case.split:
        unknown.append("when it stopped; the time shown is that of its last line")
    else:
        unknown.append("whether the end of the log was lost, which can hide a network failure")
    if last is None:
        unknown.append(f"what {node} logged before: its log begins after the loss")
    advice = (f"look at the hardware log or the hypervisor of {node}, and set up kdump",)
    others = [] if case.split else sorted(case.logs.peers(node) - case.logs.logs.keys())
    step = Step(start, node, "silence", "stopped responding; its log shows no reason", ())
    if restart:
        step = step._replace(lines=(restart.line,), decisive=True)
    # If the end of its log was lost, it may have been running until it was fenced.
    down = None if case.split else min(case.noticed, case.last)
    steps = (step, *signs)
    return Fate(
        Trigger.WENT_SILENT, text, start, steps, tuple(unknown), advice, tuple(others), down
    )


def unexplained(case: Case) -> Fate:
    fencing, split, wanted = case.fencing, case.split, case.wanted
    is_answer = fencing.decided or (
        split and fencing.request and fencing.request.time >= split.time
    )
    if fencing.success and not is_answer:
        # The loss may be an effect of the fencing.
        asker = () if fencing.asker in ("", *case.logs.logs) else (fencing.asker,)
        text, start = "a reason that these logs do not show", min(case.onset, case.absence.end)
        unknown: tuple[str, ...] = ("whether it failed first, or left because it was fenced",)
        return Fate(Trigger.UNKNOWN, text, start, (), unknown, (), (*wanted, *asker), link="for")
    said = fencing.decided.get("cause") if fencing.decided else ""
    if said and not split and not fencing.because("absent"):
        text = f'the scheduler declared {case.it} unclean: "{said.removeprefix("because ")}"'
        return Fate(Trigger.UNKNOWN, text, case.onset, wanted=wanted)
    text = f"{case.it} dropped out of the cluster; these logs do not show why"
    unknown = (f"whether {case.node} crashed, stood still or was cut off",)
    witnesses = sorted({view.node for view in split.views}) if split else []
    if witnesses and case.it == case.node:
        text = f"{listed(witnesses)} lost contact with {case.node}; these logs do not show why"
    # Without a majority, either side may be the one that failed.
    is_pair = len(witnesses) == 1 and case.logs.peers(witnesses[0]) == {case.node}
    alone = (
        split and not fencing.ordered and (is_pair or all(view.minority for view in split.views))
    )
    fate = Fate(Trigger.UNKNOWN, text, case.onset, (), unknown, (), wanted, link="after")
    return fate._replace(blamed=None) if alone or not case.logs.is_name(case.node) else fate


# Cluster software that was stopped, or that died.

_CRASHES = {"4", "6", "7", "8", "11", "ILL", "ABRT", "BUS", "FPE", "SEGV"}


def stopped_or_died(case: Case) -> Fate | None:
    first = next(iter(case.early(*STOPS, *DEATHS)), None)
    alive = case.absence.first("fenced-alive")
    if first and alive and alive.time <= first.time + ROUNDED:
        return None
    # Pacemaker shuts down when corosync dies, and may be the first to say so.
    sudden = [one for one in case.early(*DEATHS) if first and one.time <= first.time + ROUNDED]
    ending = next(iter(case.early("corosync-ending")), None)
    if sudden and ending and {one.kind for one in sudden} <= {"corosync-lost", "daemon-died"}:
        if ending.time <= sudden[0].time + ROUNDED:
            return _stopped(case, ending)
    elif first and first.kind in STOPS and not sudden:
        return _stopped(case, first)
    if first:
        return _died(case, _root(case.early(*DEATHS)), first)
    if case.split and case.split.orderly:
        text = f"{case.it} left the cluster in an orderly way"
        unknown = (f"who or what stopped corosync on {case.node}",)
        return Fate(Trigger.SHUT_DOWN, text, case.split.time, (), unknown, wanted=case.wanted)
    return None


def _root(deaths: Sequence[Seen]) -> Seen:
    """Pacemaker's daemons exit when they lose corosync."""
    lost = min((death.time for death in deaths if death.kind == "corosync-lost"), default=NEVER)
    own = [death for death in deaths if death.kind != "daemon-died" or death.time < lost - ROUNDED]
    return min(own, key=lambda one: DEATHS.index(one.kind))


def _stopped(case: Case, first: Seen) -> Fate:
    node, index, absence = case.node, case.logs, case.absence
    host, restart = absence.first("host-stopping", "ha-shutdown"), case.restart
    again = restart and restart.time - absence.find(*STOPS)[-1].time < 30
    advice = f"put {node} on standby, or use maintenance mode, before restarts and upgrades"
    if case.early("corosync-lost") and first.kind == "corosync-ending":
        text = f"corosync {case.there} was stopped while Pacemaker was running"
        advice = "stop Pacemaker before corosync"
    elif host or (restart and restart.kind == "boot" and not case.fencing.success):
        off = host and host.get("how") not in ("", "rebooting")
        text = f"{case.it} was {'rebooted' if restart and not off else 'shut down'}"
    else:
        what = "Pacemaker"
        if absence.splits or absence.first("corosync-ending"):
            what = "corosync" if again or first.kind == "corosync-ending" else "the cluster"
        text = f"{what} {case.there} was {'restarted' if again else 'stopped'}"
    text += " in an orderly way" if case.it == node and not case.early("corosync-lost") else ""
    begun = host or absence.first("pacemaker-stopping") or first
    what = {"corosync-ending": "corosync"}.get(begun.kind, "Pacemaker")
    steps = [begun.step("began to shut down" if host else f"{what} began to stop", node)]
    since, until = first.time - 2 * suspects.BEFORE, first.time + ROUNDED
    unknown: tuple[str, ...] = ()
    if command := suspects.last_command(index, suspects.stops(node), since, until):
        text += f", after {command.user} ran '{command.text}'"
        steps.append(command.step())
    elif key := index.first("power-key", on=node, since=since, until=until):
        text += ", after its power button was pressed"
        steps.append(key.step("the power button was pressed, or its hypervisor did the same"))
    elif host and host.get("hypervisor"):
        text += ", at the request of its hypervisor"
    else:
        unknown = ("who or what requested it",)
    steps[0] = steps[0]._replace(decisive=True)
    advised = () if absence.first("ha-shutdown") else (advice,)
    start = min(step.time for step in steps)
    wanted = case.wanted if unknown and begun.node != node else ()
    if begun.kind != "corosync-ending" and (ending := absence.first("corosync-ending")):
        steps.append(ending.step("corosync stopped"))
    fate = Fate(Trigger.SHUT_DOWN, text, start, tuple(steps), unknown, advised, wanted)
    return fate if case.early("corosync-lost") else fate._replace(link="after")


def _died(case: Case, best: Seen, first: Seen) -> Fate:
    daemon, signal = best.get("daemon") or "corosync", best.get("signal")
    daemon = "pacemakerd" if daemon == "pacemaker" else daemon
    node, since = case.node, first.time - suspects.BEFORE
    unknown, advice = f"why {daemon} ended", f"read what {daemon} logged last on {node}"
    if best.kind == "out-of-memory":
        how, unknown = "was killed by the kernel, which was out of memory", ""
        advice = f"find out what used the memory of {node}: the kernel lists it before that line"
    elif best.kind == "corosync-expelled":
        how = f"was told to exit by {case.logs.names(best.get('id'))[0]} (corosync-cfgtool -k)"
        unknown, advice = "who requested it", ""
    elif signal in _CRASHES:
        how, unknown = f"crashed (signal {signal})", f"why {daemon} crashed"
        advice = f"look for a core dump on {node} (coredumpctl list), and for an update"
    elif signal:
        how, unknown = f"was killed (signal {signal})", "who sent the signal"
        advice = f"find out who or what killed {daemon} on {node}"
    elif best.get("fatal"):
        how = "had a fatal error, so Pacemaker shut itself down"
        if said := case.logs.first("fatal-error", on=node, since=since, until=best.time + ROUNDED):
            how, best, unknown = f'{how}: "{said.get("text")}"', said, ""
            advice = f"correct that, and start Pacemaker on {node} again"
    elif best.get("hung"):
        how, unknown = "hung", f"why {daemon} hung"
    elif failed := case.logs.first("exited", on=node, since=since, until=first.time + TOGETHER):
        how, best = "exited with an error", failed
    else:
        how = "exited with an error" if best.get("status") else "ended unexpectedly"
    steps = [best.step(f"{daemon} {how}", decisive=True)]
    text = f"{daemon} {case.there} {how}"
    if command := suspects.last_command(case.logs, suspects.kills, since, first.time + 1, node):
        text, unknown, advice = f"{text}, after {command.user} ran '{command.text}'", "", ""
        steps.append(command.step())
    start = min(first.time, *(step.time for step in steps))
    return Fate(Trigger.DAEMON_DIED, text, start, tuple(steps), some(unknown), some(advice))
