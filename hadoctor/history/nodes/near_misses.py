"""Trouble that the cluster rode out: a lost token, link or quorum device without a lost node."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate

from hadoctor.history.evidence import Seen
from hadoctor.history.incident import Incident, Trigger
from hadoctor.history.nodes import suspects
from hadoctor.history.nodes.absences import STARTS, UNSTEADY
from hadoctor.history.nodes.index import NEVER, Index
from hadoctor.history.nodes.splits import DETECTION, TOGETHER, seconds
from hadoctor.history.nodes.words import duration
from hadoctor.phrase import listed

CALM = 600.0
"""Seconds without trouble that end an incident."""
_SIGNS = ("token", "link", "link-faulty", "qdevice-lost", "minority")


def near_misses(index: Index, losses: Sequence[Incident]) -> Iterator[Incident]:
    periods = sorted((one.start - TOGETHER, one.end + TOGETHER) for one in losses)
    ends = list(accumulate((end for _, end in periods), max))
    groups: list[list[Seen]] = []
    for one in index.find(*_SIGNS):
        at = bisect_right(periods, (one.time, NEVER))
        if (at and one.time <= ends[at - 1]) or _is_routine(index, one):
            continue
        if not groups or one.time - groups[-1][-1].time > CALM:
            groups.append([])
        groups[-1].append(one)
    return (_incident(index, one) for one in groups)


def _is_routine(index: Index, seen: Seen) -> bool:
    """Links go down after a node has left, and a starting node waits for the quorum device."""
    if seen.kind == "qdevice-lost" and not seen.get("connected"):
        return bool(index.find(*STARTS, on=seen.node, since=seen.time - UNSTEADY, until=seen.time))
    rings = index.find("ring", on=seen.node, since=seen.time - UNSTEADY / 4, until=seen.time)
    return seen.kind == "link" and any(seen.get("id") in s.get("left").split() for s in rings)


def _incident(index: Index, signs: Sequence[Seen]) -> Incident:
    first = min(signs, key=lambda one: _SIGNS.index(one.kind))
    start, end = first.time - seconds(first), signs[-1].time
    ends = {frozenset((s.node, *index.names(s.get("id")))) for s in signs if s.kind == "link"}
    common = frozenset.intersection(*ends) if ends else frozenset()
    node = next(iter(common)) if len(common) == 1 else None
    advice, unknown = (
        "check the cluster network and the load of the nodes",
        "where packets were lost",
    )
    trigger = Trigger.CUT_OFF
    if first.kind == "token":
        text = "corosync lost the token"
        trigger = Trigger.UNKNOWN
        unknown = "whether the network or a node held it up"
    elif first.kind == "qdevice-lost":
        nodes = sorted({one.node for one in signs if one.kind == first.kind})
        text, node = f"{listed(nodes)} could not reach the quorum device", None
        advice, unknown = "check qnetd and the route to it", "whether qnetd or the network failed"
    elif first.kind == "minority":
        text, trigger = f"the votes of {first.node}'s partition changed", Trigger.UNKNOWN
        advice, unknown = "check the expected votes and the quorum device", "why they changed"
    else:
        pair = sorted((first.node, *index.names(first.get("id"))))
        where = f"between {listed(pair)}" if pair[1:] and not node else f"of {node or first.node}"
        text = f"corosync's link {first.get('link')} {where} went down"
        advice = f"check the interfaces, cables and switch of link {first.get('link')}"
    steps = [first.step(text, decisive=True)]
    pauses = index.find("paused", since=start, until=first.time + 2 * TOGETHER)
    pauses = [one for one in pauses if one.time - seconds(one) <= first.time]
    if paused := max(pauses, key=seconds, default=None):
        trigger, node, start = Trigger.STOOD_STILL, paused.node, paused.time - seconds(paused)
        text = f"corosync on {node} stood still for {duration(seconds(paused))}"
        step = paused.step("corosync froze", decisive=True)
        steps.append(step._replace(time=start))
        advice, unknown = f"check the hypervisor and the memory of {node}", "why it stood still"
    elif suspect := suspects.of_cut(index, list(index.logs), start, first.time + 1):
        trigger, node = Trigger.CUT_OFF, suspect.node
        text, advice = f"{text}; it probably began when {suspect.text}", suspect.advice or advice
        unknown = "whether this was the cause: only the timing links it to the loss"
        steps += suspect.steps
    ups = index.find("link-up", on=first.node, since=end, until=end + CALM)
    if up := next((one for one in ups if one.get("link") == first.get("link")), None):
        steps.append(up.step(f"link {up.get('link')} was up again"))
    times = sum(s.node == first.node and s.event.values == first.event.values for s in signs)
    text += f" ({times} times)" if times > 1 and first.kind != "qdevice-lost" else ""
    outcome = "no node was lost"
    silent = not index.find("ring", since=first.time, until=end + DETECTION)
    # Saved facts and pasted text have only some of the lines, so their silence proves nothing.
    if silent and (first.kind == "token" or not index.logs[first.node].covered):
        outcome = "the logs do not show what followed"
    if minority := next((one for one in signs if one.kind == "minority"), None):
        outcome = f"{minority.node} lost quorum"
        steps.append(minority.step("lost quorum"))
    steps.sort(key=lambda one: one.time)
    return Incident(
        trigger,
        f"{text}; {outcome}",
        node if node and index.is_name(node) else None,
        min(start, steps[0].time),
        max(end, steps[-1].time),
        tuple(steps),
        unknown=(unknown,),
        advice=(advice,),
    )
