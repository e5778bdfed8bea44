"""What became of the nodes. `history.losses` is the way in.

* `splits` compares what the nodes saw when the membership shrank, and finds the victims.
* `absences` collects all that belongs to one absence of a victim, and `fencing` reads its fencing.
* `orders`, `ends` and `fate` try to explain a `case`; `suspects` finds what came just before it.
* `shared` joins the absences that have one cause.
* `proxmox` follows the guests of Proxmox VE, and `near_misses` what the cluster rode out.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import ROUNDED, Incident, Seen, Step, Trigger
from hadoctor.diagnosis.history.nodes import absences as proxmox
from hadoctor.diagnosis.history.nodes import causes, fencing
from hadoctor.diagnosis.history.nodes.absences import STARTS, Absence, find_absences
from hadoctor.diagnosis.history.nodes.fencing import Case, Fate, delayed, trouble
from hadoctor.diagnosis.history.nodes.splits import (
    FENCING,
    Index,
    device_lost,
    duration,
    named,
    seconds,
)
from hadoctor.diagnosis.history.nodes.suspects import near_misses
from hadoctor.phrase import listed

# The incidents of nodes: each loss, departure and fencing, with its cause.

_EXPLANATIONS = (
    fencing.ordered,
    causes.stopped_or_died,
    causes.crashed,
    causes.stood_still,
    causes.cut_off,
    fencing.failed_stop,
    causes.watchdog,
    fencing.lost_controller,
    causes.hung,
    causes.last_words,
    causes.silent,
)
"""The first that applies counts."""


class Loss(NamedTuple):
    incident: Incident
    """With the steps about nodes. Losses with one cause share it."""
    node: str
    earliest: float
    latest: float
    """Its services stopped answering between these two times."""
    back: float | None
    ordered: float | None
    """When fencing was requested."""
    reason: str = ""
    """The scheduler's, such as "db failed there"."""
    minority: tuple[str, ...] = ()
    """The nodes whose plans between `earliest` and `back` are not those of the cluster."""


def losses(index: Index) -> list[Loss]:
    accounts = [_account(index, one) for one in find_absences(index)]
    return [_loss(one, incident) for one, incident in shared(accounts)]


def without_loss(index: Index, lost: Sequence[Loss]) -> list[Incident]:
    """Trouble that the cluster rode out, and migrations in Proxmox VE. These are complete."""
    return [*near_misses(index, [one.incident for one in lost]), *proxmox.migrations(index)]


def _account(index: Index, absence: Absence) -> Account:
    node, fenced = absence.node, fencing.fencing(index, absence)
    case = Case(index, absence, fenced, node)
    found = _fate(case)
    if lead := _lead(case, found):
        case = case._replace(it="it")
        found = _fate(case)
    steps = [*found.steps, *_loss_steps(case, found), *fencing.steps(fenced), *_return_steps(case)]
    steps.sort(key=lambda one: (one.time, one.kind != "command"))
    if steps and not any(step.decisive for step in steps):
        steps = [
            step._replace(decisive=True) if step.lines else step for step in steps[:3]
        ] + steps[3:]
    cause = f"{lead} {found.link} {found.text}" if lead else found.text
    incident = Incident(
        found.trigger,
        cause + fencing.trouble(fenced) + _aftermath(case, found),
        None if found.blamed is None else found.blamed or node,
        found.start,
        max([absence.end, *(step.time for step in steps)]),
        tuple(steps),
        unknown=found.unknown,
        wanted=found.wanted,
        advice=(*fencing.advice(fenced), *_advice(case, found), *found.advice),
        fenced=(node,) if _is_fenced(case, found) else (),
    )
    return Account(case, found, proxmox.with_guests(index, absence, incident, _off(case, found)))


def _fate(case: Case) -> Fate:
    return next(
        filter(None, (explanation(case) for explanation in _EXPLANATIONS)), None
    ) or causes.unexplained(case)


def _lead(case: Case, found: Fate) -> str:
    """How the sentence begins if the cluster put an end to the node."""
    absence, node = case.absence, case.node
    if case.by_watchdog:
        if case.fencing.success:
            return f"{node} was fenced by its watchdog"
        probably = "" if absence.first("watchdog-reset") else "probably "
        return f"{node} was {probably}reset by its watchdog"
    if found.trigger is Trigger.CRASHED and not absence.first("kernel-panic"):
        return ""
    return f"{node} was fenced" if _is_fenced(case, found) else ""


def _is_fenced(case: Case, found: Fate) -> bool:
    # Proxmox VE also takes the lock of a node that was shut down.
    if case.fencing.detail("fence-confirmed") or (
        found.trigger is Trigger.SHUT_DOWN and case.absence.first("ha-fenced")
    ):
        return False
    return bool(case.fencing.success or case.absence.first("sbd", "fenced-alive"))


def _off(case: Case, found: Fate) -> float:
    """When the node was down at the latest."""
    reset = case.absence.first("watchdog-reset", "sbd")
    times = [one.time for one in (case.fencing.success, _boot(case)) if one]
    # The hardware watchdog has a timeout of its own.
    times += [reset.time + (0 if reset.get("sbd") else 10)] if reset else []
    return max(found.start, found.down or min(times, default=case.noticed))


def _boot(case: Case) -> Seen | None:
    until = min(case.absence.limit, max(case.last, case.absence.end))
    return case.logs.first("boot", on=case.node, since=case.onset, until=until)


def _loss(account: Account, incident: Incident) -> Loss:
    case, found = account.case, account.fate
    absence, decided = case.absence, case.fencing.decided
    earliest, latest = max(found.start, case.onset), _off(case, found)
    if found.trigger is Trigger.SHUT_DOWN:
        earliest = latest = absence.marks[0].time
    elif found.trigger in (Trigger.WENT_SILENT, Trigger.DAEMON_DIED, Trigger.FAILURE):
        earliest = found.start
    own = case.split and case.split.view(case.node)
    return Loss(
        incident,
        case.node,
        min(earliest, latest),
        latest,
        absence.back.time if absence.back else None,
        case.fencing.ordered or (found.start if found.reason else None),
        decided.get("cause") if decided else found.reason,
        (case.node,) if own else (),
    )


def _loss_steps(case: Case, found: Fate) -> Iterator[Step]:
    node, split = case.node, case.split
    ordered = case.fencing.ordered
    is_effect = found.trigger is Trigger.FAILURE or (
        split and ordered and ordered < split.time - ROUNDED
    )
    if split and not is_effect:
        token = split.token
        if token and token.kind == "token" and found.trigger is not Trigger.SHUT_DOWN:
            after = f" after {duration(seconds(token))}" if seconds(token) else ""
            yield token.step(f"the token timed out{after}")
        view = next((view for view in split.views if node in view.lost), None)
        if view and not (view.minority and split.view(node)):
            verb = "saw {} leave" if found.trigger is Trigger.SHUT_DOWN else "lost contact with {}"
            text = verb.format(node) + (", and lost quorum" if view.minority else "")
            yield view.seen.step(text, decisive=found.trigger is Trigger.WENT_SILENT)
    for one in case.logs.find("ha-lockless", on=node, since=case.onset, until=case.last)[:1]:
        yield one.step("lost its HA lock, and stopped updating the watchdog")
    if poison := case.absence.first("sbd"):
        text = f"sbd received '{poison.get('action')}' from {poison.get('by')}"
        yield poison.step(text, decisive=True)
    elif reset := case.absence.first("watchdog-reset"):
        text = "sbd reset the node" if reset.get("sbd") else "the watchdog expired"
        yield reset.step(text, decisive=True)


def _return_steps(case: Case) -> Iterator[Step]:
    absence, node, success = case.absence, case.node, case.fencing.done
    if success and case.split and case.fencing.ordered:
        is_alive = absence.first("fenced-alive") or not case.restart
        until = success.time if is_alive else min(case.last, success.time)
        early = case.logs.find(
            "ring", "joined", since=max(case.noticed, case.fencing.ordered), until=until
        )
        for one in early:
            if node in (one.get("peer"), *case.logs.names(one.get("joined"))) and one.node != node:
                yield one.step("rejoined, but its fencing was still under way", node)
                break
    if boot := _boot(case):
        # With rounded times, a boot can seem to come before the fencing that caused it.
        off = case.fencing.success.time if case.fencing.success else boot.time
        yield boot.step("booted")._replace(time=off if 0 < off - boot.time < ROUNDED else boot.time)
    elif case.restart and not absence.back:
        yield case.restart.step("started its cluster services")
    if alive := absence.first("fenced-alive"):
        yield alive.step("heard of its own fencing, and stopped Pacemaker", decisive=True)
    if absence.back and not alive:
        yield absence.back.step("rejoined", node)


def _flaps(case: Case) -> int:
    """How often the node was lost, without the losses that its fencing caused."""
    if ordered := case.fencing.ordered:
        return sum(split.time <= ordered + ROUNDED for split in case.absence.splits)
    return len(case.absence.splits) - bool(case.absence.first(*STARTS))


def _aftermath(case: Case, found: Fate) -> str:
    if case.absence.first("fenced-alive"):
        if case.restart:
            return "; it was back before the fencing was reported, and stopped Pacemaker again"
        return "; it was still running when the fencing was reported, and stopped Pacemaker"
    text = f"; it was lost {_flaps(case)} times" if _flaps(case) > 1 else ""
    is_alive = found.trigger in (Trigger.CUT_OFF, Trigger.STOOD_STILL)
    if is_alive and case.it == case.node and case.absence.first(*STARTS):
        return f"{text}; {case.node} was then reset, probably by fencing"
    views = case.split.views if case.split else ()
    inquorate = sorted(view.node for view in views if view.minority and case.node in view.lost)
    if inquorate and len(inquorate) == len([view for view in views if view.node != case.node]):
        voteless = any(view.minority and device_lost(case.logs, view.minority) for view in views)
        why = ", as the quorum device was out of reach" if voteless else ""
        return f"{text}; {listed(inquorate)} lost quorum{why}"
    if case.fencing.ordered and not (case.fencing.success or case.fencing.failures):
        return f"{text}; its fencing was ordered, but the logs show no result"
    return f"{text}; the cluster went on without fencing it" if _is_unfenced(case, found) else text


def _is_unfenced(case: Case, found: Fate) -> bool:
    """Returns whether Pacemaker went on without the node, and did not try to fence it."""
    split = case.split
    if not split or case.fencing.ordered or found.trigger is Trigger.SHUT_DOWN:
        return False
    survivors = {view.node for view in split.views if case.node in view.lost and not view.minority}
    until = case.absence.back.time if case.absence.back else split.time + 60
    acted = case.logs.find("calculated", "started", since=split.time, until=until)
    return any(one.node in survivors for one in acted) and not case.absence.first("fenced-alive")


def _advice(case: Case, found: Fate) -> Iterator[str]:
    if case.absence.first("fenced-alive"):
        yield f"start the cluster on {case.node} again, if that has not been done"
        if case.absence.first(*STARTS) or case.restart:
            yield "delay corosync's start at boot until fencing is over (with SBD: SBD_DELAY_START)"
        else:
            yield f"check that the fence device really switches {case.node} off"
    if _is_unfenced(case, found):
        yield "set up fencing, or enable it: without it, a resource can run on two nodes at once"


# Absences with one cause are one incident: a split, a power cut, a stop of the whole cluster.

TOGETHER = 60.0
"""Seconds between nodes that are stopped, or go silent, together."""


class Account(NamedTuple):
    case: Case
    fate: Fate
    incident: Incident


def shared(accounts: Sequence[Account]) -> Iterator[tuple[Account, Incident]]:
    groups: list[list[Account]] = []
    for account in accounts:
        group = next((some for some in groups[:-4:-1] if _belongs(some, account)), None)
        if group:
            group.append(account)
        else:
            groups.append([account])
    for group in groups:
        incident = _joint(group) if len(group) > 1 else _race(group[0])
        yield from ((one, incident) for one in group)


def _belongs(group: Sequence[Account], one: Account) -> bool:
    first, case = group[0], one.case
    if first.fate.trigger is not one.fate.trigger or any(a.case.node == case.node for a in group):
        return False
    if case.split and case.split is first.case.split:
        return True
    if one.fate.trigger is Trigger.SHUT_DOWN:
        back = first.case.absence.back
        near = case.absence.marks[0].time - group[-1].case.absence.marks[0].time < TOGETHER
        return near and not (back and back.time < case.absence.marks[0].time)
    # Nodes that went down together had no time to miss each other.
    return (
        one.fate.trigger is Trigger.WENT_SILENT
        and not (case.split or first.case.split)
        and max(first.fate.start, one.fate.start) <= min(first.case.last, case.last)
    )


def _joint(group: Sequence[Account]) -> Incident:
    incidents = [one.incident for one in group]
    names = named(sorted(one.case.node for one in group))
    trigger, first = incidents[0].trigger, group[0]
    fenced = tuple(node for incident in incidents for node in incident.fenced)
    unknown = tuple(dict.fromkeys(text for incident in incidents for text in incident.unknown))
    advice = tuple(dict.fromkeys(text for incident in incidents for text in incident.advice))
    steps = sorted(
        dict.fromkeys(step for incident in incidents for step in incident.steps),
        key=lambda s: s.time,
    )
    start, node = min(incident.start for incident in incidents), None
    if trigger is Trigger.CUT_OFF:
        cause, node = _split(group, names)
        if len(group) == 2 and all(one.case.fencing.ordered for one in group):
            advice = ("give one node a head start in fencing, with pcmk_delay_base", *advice)
        if node is None and len(group) > 2:
            advice = ("check what the nodes share: a switch, a VLAN or a busy network", *advice)
    elif trigger is Trigger.SHUT_DOWN:
        cause, advice = f"the cluster was stopped on {names} in an orderly way", ()
        if command := next((step for step in steps if step.kind == "command"), None):
            cause, unknown = f"{cause}, after {command.text}", ()
    elif trigger is Trigger.WENT_SILENT:
        cause = f"{names} stopped at the same time, and their logs end without a reason"
        advice = ("check what these nodes share: power, a hypervisor or storage",)
        start = max(incident.start for incident in incidents)
    elif trigger is Trigger.UNKNOWN:
        cause = f"{names} dropped out of the cluster; these logs do not show why"
        if all(one.case.fencing.because("unseen") for one in group):
            cause = f"{names} were missing when the cluster started"
    else:
        cause = "; ".join(incident.cause for incident in incidents)
    if trigger in (Trigger.CUT_OFF, Trigger.WENT_SILENT, Trigger.UNKNOWN):
        cause += _consequence(group, fenced) + trouble(first.case.fencing)
    return Incident(
        trigger,
        cause,
        node,
        start,
        max(incident.end for incident in incidents),
        tuple(steps),
        tuple(outage for incident in incidents for outage in incident.outages),
        unknown,
        tuple(dict.fromkeys(wanted for incident in incidents for wanted in incident.wanted)),
        advice,
        fenced,
        tuple(resource for incident in incidents for resource in incident.resources),
    )


def _split(group: Sequence[Account], names: str) -> tuple[str, str | None]:
    split, nodes = group[0].case.split, {one.case.node for one in group}
    views = [one for one in (split.views if split else ()) if one.node in nodes]
    lost = {node for view in views for node in view.lost}
    if lost & nodes:
        text = f"{names} lost each other on the network while they were running"
    else:
        text = f"{names} lost contact with {named(sorted(lost)) or 'the others'}"
    suspects = {one.fate.suspect for one in group if one.fate.suspect}
    if len(suspects) == 1:
        (suspect,) = suspects
        return f"{text}; it probably began when {suspect.text}", suspect.node
    return text, None


def _consequence(group: Sequence[Account], fenced: Sequence[str]) -> str:
    reset = [one.case.node for one in group if one.case.absence.first("watchdog-reset")]
    split = group[0].case.split
    text = "; quorum was lost" if split and all(view.minority for view in split.views) else ""
    if reset:
        return f"{text}; the watchdog reset {listed(reset)}"
    if fenced:
        return f"{text}; {listed(fenced)} {'was' if len(fenced) == 1 else 'were'} fenced"
    if not text and split and {view.node for view in split.views} <= split.lost:
        if all(one.case.absence.first(*STARTS) for one in group):
            return "; all of them were then reset, so they probably fenced each other"
        if any(one.case.fencing.ordered for one in group):
            return "; both sides kept quorum and ordered fencing, but the logs show no success"
        return "; both sides kept quorum, and neither was fenced (split brain)"
    return text


def _race(account: Account) -> Incident:
    """Two nodes that both keep quorum try to fence each other, and the healthy one may lose."""
    case, incident = account.case, account.incident
    view = case.split.view(case.node) if case.split else None
    if not view or view.minority or incident.trigger is not Trigger.CUT_OFF:
        return incident
    until = min(case.last, view.seen.time + FENCING)
    kinds = ("decided", "fence-requested", "fence-delayed")
    tried = case.logs.find(*kinds, on=case.node, since=view.seen.time, until=until)
    tried = [one for one in tried if one.get("target") in view.lost]
    if not tried or not (incident.fenced or case.restart):
        return incident
    node, other = case.node, tried[0].get("target")
    delay = next((one for one in tried if one.kind == "fence-delayed"), None)
    text = f"tried to fence {other}" + (f", with a delay of {delayed(delay)}" if delay else "")
    steps = sorted((*incident.steps, (delay or tried[0]).step(text)), key=lambda one: one.time)
    cause = (
        f"{node} was fenced because it lost the fence race against {other}: "
        "the nodes lost each other on the network while both were running"
        if incident.fenced
        else f"{node} lost contact with {other} and probably lost the fence race: "
        f"it was reset while it tried to fence {other}"
    )
    if suspect := account.fate.suspect:
        cause += f"; it probably began when {suspect.text}"
    return incident._replace(cause=cause, steps=tuple(steps))
