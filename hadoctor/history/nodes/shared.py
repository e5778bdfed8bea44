"""Absences with one cause are one incident: a split, a power cut, a stop of the whole cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.history.incident import Incident, Trigger
from hadoctor.history.nodes.absences import STARTS
from hadoctor.history.nodes.case import Case, Fate
from hadoctor.history.nodes.fencing import delayed, trouble
from hadoctor.history.nodes.splits import FENCING
from hadoctor.history.nodes.words import named
from hadoctor.phrase import listed

TOGETHER = 60.0
"""Seconds between nodes that are stopped, or go silent, together."""


class Account(NamedTuple):
    case: Case
    fate: Fate
    incident: Incident


def shared(accounts: Sequence[Account]) -> Iterator[tuple[Account, Incident]]:
    groups: list[list[Account]] = []
    for one in accounts:
        group = next((some for some in groups[:-4:-1] if _belongs(some, one)), None)
        if group:
            group.append(one)
        else:
            groups.append([one])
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
    fenced = tuple(node for one in incidents for node in one.fenced)
    unknown = tuple(dict.fromkeys(text for one in incidents for text in one.unknown))
    advice = tuple(dict.fromkeys(text for one in incidents for text in one.advice))
    steps = sorted(dict.fromkeys(s for one in incidents for s in one.steps), key=lambda s: s.time)
    start, node = min(one.start for one in incidents), None
    if trigger is Trigger.CUT_OFF:
        cause, node = _split(group, names)
        if len(group) == 2 and all(one.case.fencing.ordered for one in group):
            advice = ("give one node a head start in fencing, with pcmk_delay_base", *advice)
        if node is None and len(group) > 2:
            advice = ("check what the nodes share: a switch, a VLAN or a busy network", *advice)
    elif trigger is Trigger.SHUT_DOWN:
        cause, advice = f"the cluster was stopped on {names} in an orderly way", ()
        if command := next((one for one in steps if one.kind == "command"), None):
            cause, unknown = f"{cause}, after {command.text}", ()
    elif trigger is Trigger.WENT_SILENT:
        cause = f"{names} stopped at the same time, and their logs end without a reason"
        advice = ("check what these nodes share: power, a hypervisor or storage",)
        start = max(one.start for one in incidents)
    elif trigger is Trigger.UNKNOWN:
        cause = f"{names} dropped out of the cluster; these logs do not show why"
        if all(one.case.fencing.because("unseen") for one in group):
            cause = f"{names} were missing when the cluster started"
    else:
        cause = "; ".join(one.cause for one in incidents)
    if trigger in (Trigger.CUT_OFF, Trigger.WENT_SILENT, Trigger.UNKNOWN):
        cause += _consequence(group, fenced) + trouble(first.case.fencing)
    return Incident(
        trigger,
        cause,
        node,
        start,
        max(one.end for one in incidents),
        tuple(steps),
        tuple(outage for one in incidents for outage in one.outages),
        unknown,
        tuple(dict.fromkeys(wanted for one in incidents for wanted in one.wanted)),
        advice,
        fenced,
        tuple(resource for one in incidents for resource in one.resources),
    )


def _split(group: Sequence[Account], names: str) -> tuple[str, str | None]:
    split, nodes = group[0].case.split, {one.case.node for one in group}
    views = [one for one in (split.views if split else ()) if one.node in nodes]
    lost = {node for one in views for node in one.lost}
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
    text = "; quorum was lost" if split and all(one.minority for one in split.views) else ""
    if reset:
        return f"{text}; the watchdog reset {listed(reset)}"
    if fenced:
        return f"{text}; {listed(fenced)} {'was' if len(fenced) == 1 else 'were'} fenced"
    if not text and split and {one.node for one in split.views} <= split.lost:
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
