"""Finds near misses: a pause, or trouble with the token, a link or the quorum device, that cost no node.

The kinds of events, such as "link", are defined in facts/logs/messages/."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate

from hadoctor.diagnosis.history.merged_events import NodeEvent
from hadoctor.diagnosis.history.nodes.absences import FLAPPING_WINDOW, START_KINDS
from hadoctor.diagnosis.history.nodes.event_index import INF, EventIndex
from hadoctor.diagnosis.history.nodes.splits import (
    MAX_DETECTION_TIME,
    SAME_CHANGE_WINDOW,
    stated_seconds,
)
from hadoctor.diagnosis.history.nodes.suspects import (
    OVERLOAD_WINDOW,
    find_network_suspect,
    pause_advice,
)
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.facts.logs.incidents import Incident, Trigger
from hadoctor.phrase import listed

NEAR_MISS_GAP = 600.0
"""Seconds without trouble that end an incident."""
_NEAR_MISS_KINDS = ("token", "link", "link-faulty", "qdevice-lost", "minority", "paused")
"""The kinds of events that show a near miss. The first kind that occurs names the incident. "minority" is
the message that a node has lost quorum."""


def near_misses(index: EventIndex, losses: Sequence[Incident]) -> Iterator[Incident]:
    """Yields the incidents in which the token, a link or the quorum device was lost, but no node. Trouble
    during one of `losses` is left out."""
    periods = sorted(
        (loss.start - SAME_CHANGE_WINDOW, loss.end + SAME_CHANGE_WINDOW) for loss in losses
    )
    # `ends[n]` is the latest end of the periods up to number n. So a sign is within some period if it is
    # not after that end for the last period that began before it.
    ends = list(accumulate((end for _, end in periods), max))
    absent_since = {node: loss.start for loss in losses for node in loss.absent}
    told_pauses = [step for loss in losses for step in loss.steps if step.kind == "paused"]
    groups: list[list[NodeEvent]] = []
    for sign in index.find(*_NEAR_MISS_KINDS):
        # The links of a node that has not rejoined belong to its loss, however late they go down.
        link_ends = (sign.node, *index.node_names(sign.get("id"))) if sign.kind == "link" else ()
        if any(absent_since.get(node, INF) <= sign.time for node in link_ends):
            continue
        if sign.kind == "paused" and any(
            step.node == sign.node and abs(step.time - sign.time) <= OVERLOAD_WINDOW
            for step in told_pauses
        ):
            continue
        at = bisect_right(periods, (sign.time, INF))
        if (at and sign.time <= ends[at - 1]) or _is_routine(index, sign):
            continue
        if not groups or sign.time - groups[-1][-1].time > NEAR_MISS_GAP:
            groups.append([])
        groups[-1].append(sign)
    return (near_miss_incident(index, group) for group in groups)


def _is_routine(index: EventIndex, sign: NodeEvent) -> bool:
    """Returns whether a sign of trouble is normal: links go down after a node has left, and a starting node
    has to wait for the quorum device."""
    # "connected" is set if an existing connection broke, and empty if none could be made.
    if sign.kind == "qdevice-lost" and not sign.get("connected"):
        return bool(
            index.find(
                *START_KINDS, on=sign.node, since=sign.time - FLAPPING_WINDOW, until=sign.time
            )
        )
    # A link is expected to go down if its peer left the ring in the last 30 seconds (a quarter of
    # FLAPPING_WINDOW).
    rings = index.find("ring", on=sign.node, since=sign.time - FLAPPING_WINDOW / 4, until=sign.time)
    return sign.kind == "link" and any(sign.get("id") in ring.get("left").split() for ring in rings)


def near_miss_incident(index: EventIndex, signs: Sequence[NodeEvent]) -> Incident:
    """Returns the incident for the signs of one near miss."""
    main_sign = min(signs, key=lambda sign: _NEAR_MISS_KINDS.index(sign.kind))
    start, end = main_sign.time - stated_seconds(main_sign), signs[-1].time
    link_ends = {
        frozenset((sign.node, *index.node_names(sign.get("id"))))
        for sign in signs
        if sign.kind == "link"
    }
    # If all the failed links end at one node, that node is at fault.
    common = frozenset.intersection(*link_ends) if link_ends else frozenset()
    node = next(iter(common)) if len(common) == 1 else None
    advice, unknown = (
        "check the cluster network and the load of the nodes",
        "where packets were lost",
    )
    trigger = Trigger.CUT_OFF
    if main_sign.kind == "token":
        text = "corosync lost the token"
        trigger = Trigger.UNKNOWN
        unknown = "whether the network or a node delayed the token"
    elif main_sign.kind == "qdevice-lost":
        nodes = sorted({sign.node for sign in signs if sign.kind == main_sign.kind})
        text, node = f"{listed(nodes)} could not reach the quorum device", None
        advice, unknown = "check qnetd and the route to it", "whether qnetd or the network failed"
    elif main_sign.kind == "paused":
        text = "corosync ran again"
    elif main_sign.kind == "minority":
        text, trigger = f"the votes of {main_sign.node}'s partition changed", Trigger.UNKNOWN
        advice, unknown = "check the expected votes and the quorum device", "why they changed"
    else:
        pair = sorted((main_sign.node, *index.node_names(main_sign.get("id"))))
        where = (
            f"between {listed(pair)}" if pair[1:] and not node else f"of {node or main_sign.node}"
        )
        text = f"corosync's link {main_sign.get('link')} {where} went down"
        advice = f"check the interfaces, cables and switch of link {main_sign.get('link')}"
    steps = [main_sign.step(text, decisive=True)]
    # A pause is logged at its end: before the node notices its dead links, but long after its peers do.
    since, until = start - SAME_CHANGE_WINDOW, main_sign.time + MAX_DETECTION_TIME
    pauses = index.find("paused", since=since, until=until)
    pauses = [pause for pause in pauses if pause.time - stated_seconds(pause) <= main_sign.time]
    if paused := max(pauses, key=stated_seconds, default=None):
        trigger, node, start = (
            Trigger.STOOD_STILL,
            paused.node,
            paused.time - stated_seconds(paused),
        )
        text = f"corosync on {node} stalled for {format_duration(stated_seconds(paused))}"
        step = paused.step("corosync stalled", decisive=True)
        steps.append(step._replace(time=start))
        advice, unknown = f"check the hypervisor and the memory of {node}", "why corosync stalled"
    elif suspect := find_network_suspect(index, list(index.logs), start, main_sign.time + 1):
        trigger, node = Trigger.CUT_OFF, suspect.node
        text, advice = (
            f"{text}. The problem probably began when {suspect.text}",
            suspect.advice or advice,
        )
        unknown = "whether the suspected event was the cause (only the timing suggests it)"
        steps += suspect.steps
    all_advice = [advice]
    if not paused and (other := next((sign for sign in signs if sign.kind == "paused"), None)):
        length = format_duration(stated_seconds(other))
        text += f", and corosync on {other.node} stalled for {length} at another time"
        all_advice.insert(0, pause_advice(other.node))
        steps.append(other.step(f"corosync had stalled for {length}"))
    ups = index.find("link-up", on=main_sign.node, since=end, until=end + NEAR_MISS_GAP)
    if up := next((event for event in ups if event.get("link") == main_sign.get("link")), None):
        steps.append(up.step(f"link {up.get('link')} was up again"))
    repeats = sum(
        sign.node == main_sign.node and sign.event.values == main_sign.event.values
        for sign in signs
    )
    text += f" ({repeats} times)" if repeats > 1 and main_sign.kind != "qdevice-lost" else ""
    outcome = "no node was lost"
    no_new_ring = not index.find("ring", since=main_sign.time, until=end + MAX_DETECTION_TIME)
    # If no new ring follows, no node was lost. But a lost token should lead to one, so the log may end too
    # early. And saved facts and pasted text have only some of the lines, so their
    # silence proves nothing.
    may_end_early = main_sign.kind == "token" or not index.logs[main_sign.node].covered_periods
    if not index.has_all_lines or (no_new_ring and may_end_early):
        outcome = "the logs do not show what followed"
    if minority := next((sign for sign in signs if sign.kind == "minority"), None):
        outcome = f"{minority.node} lost quorum"
        steps.append(minority.step("lost quorum"))
    steps.sort(key=lambda step: step.time)
    return Incident(
        trigger=trigger,
        cause=f"{text}; {outcome}",
        node=node if node and index.is_real_name(node) else None,
        start=min(start, steps[0].time),
        end=max(end, steps[-1].time),
        steps=tuple(steps),
        open_questions=(unknown,),
        advice=tuple(all_advice),
    )
