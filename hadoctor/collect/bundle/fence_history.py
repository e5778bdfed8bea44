"""Reads the history of fencing from recorded output and logs."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress

from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.probe.fencing.fencer import newest_first, read_history
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import Event
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.gaps import NOT_COLLECTED

FENCE_EVENT_PATTERN = (
    r"(reboot|turning off|off|unfencing|turning on|on) of (\S+)(?: by (\S+))?(?: for (\S+))?"
    r" (?:last )?(success|succeeded|failed|pending)"
)
_ACTIONS = {"turning off": "off", "unfencing": "on", "turning on": "on"}


def read_plain_fence_history(lines: Iterable[str]) -> FenceHistory:
    """Reads the fencing history from the plain text of crm_mon or stonith_admin. `lines` must have no
    bullets."""
    events = []
    for match in filter(None, (re.match(FENCE_EVENT_PATTERN, line) for line in lines)):
        action, target, delegate, client, status = match.groups("")
        details = match.string[match.end() :]
        values = dict(re.findall(r" ([a-z-]+)='?([^,']*)", details))
        when = values.get("completed") or values.get("last-failed") or details.rpartition(" at ")[2]
        with suppress(ValueError):
            when = time.strftime("%Y-%m-%d %H:%M:%S", time.strptime(when))
        reason = re.match(r" \((?!a later attempt)(.*?)\)(?::| at | \(a later|$)", details)
        event = FenceEvent(
            target=target,
            action=_ACTIONS.get(action, action),
            status=status.replace("succeeded", "success"),
            delegate=values.get("delegate", delegate),
            client=values.get("client", client.partition("@")[0]),
            completed=when[:40] if when[:1].isdigit() else "",
            reason=reason[1] if reason else "",
        )
        # A failure with a later success is left out. The output lists the successful attempt only on request,
        # so the failure would look like the last result for its target.
        if "a later attempt succeeded" not in details:
            events.append(event)
    return newest_first(dict.fromkeys(events))


def recorded_fence_history(node: CollectedNode, logged: Sequence[Event]) -> FenceHistory | Unknown:
    """Returns the fencing history from crm_mon's XML, else from pcs, else from what was logged since
    Pacemaker started."""
    _, start, xml_tail = node.outputs.get("crm_mon", "").partition("<pacemaker-result")
    root = parse_xml_output("crm_mon", start + xml_tail)
    if root is not None and root.first("nodes") is not None:
        return read_history(root)
    text = node.outputs.get("pcs_stonith_history_show", "")
    events = list(read_plain_fence_history(line.lstrip(" *") for line in text.splitlines()).events)
    if events or text.startswith("0 events found"):
        return FenceHistory(tuple(events))
    for entry in sorted(logged, key=lambda event: event.time):
        # The event `pacemakerd` is a start of Pacemaker.
        if entry.kind == "pacemakerd":
            events.clear()
        elif entry.time and entry.kind in ("fenced", "not fenced"):
            when = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(entry.time))
            status, values = "success" if entry.kind == "fenced" else "failed", dict(entry.values)
            events.append(
                FenceEvent(
                    target=values["target"],
                    action=values["action"],
                    status=status,
                    delegate=values.get("by", ""),
                    client="",
                    completed=when,
                )
            )
    # Keeps only the latest event for each target, as the log does not show whether somebody has cleaned up
    # the earlier ones.
    latest = {event.target: event for event in events}
    return FenceHistory(tuple(reversed(latest.values()))) if events else NOT_COLLECTED
