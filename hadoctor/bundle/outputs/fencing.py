"""SBD disks and the history of fencing."""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress

from hadoctor.bundle.collected import NOT_COLLECTED, Collected, command_name, sections
from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.logs.events import Event
from hadoctor.probe.fencing import newest_first, read_history
from hadoctor.probe.reply import reply
from hadoctor.probe.world import Ran

EVENT = (
    r"(reboot|turning off|off|unfencing|turning on|on) of (\S+)(?: by (\S+))?(?: for (\S+))?"
    r" (?:last )?(success|succeeded|failed|pending)"
)
_ACTIONS = {"turning off": "off", "unfencing": "on", "turning on": "on"}


def sbd(node: Collected, device: str, action: str) -> Ran | None:
    """`action`: dump or list. crm report asks for all disks at once."""
    own = node.outputs.get(command_name(f"sbd -d {device} {action}"))
    text = own or node.outputs.get("sbd_dump_list", "").partition("\n# crm ")[0]
    dumps = dict(sections(text, r"==Dumping header on disk (\S+)"))
    if action == "list":
        return Ran(0, text, "") if own or len(dumps) == 1 else None
    if f"disk {device} unreadable" in "".join(node.every("sbd_.*")):
        return Ran(1, "", "unreadable")
    if f"disk {device} NOT dumped" in text:
        return Ran(1, "", "")
    return Ran(0, dumps[device], "") if "msgwait" in dumps.get(device, "") else None


def listed(lines: Iterable[str]) -> FenceHistory:
    """From the text of crm_mon or stonith_admin, without bullets."""
    events = []
    for found in filter(None, (re.match(EVENT, line) for line in lines)):
        action, target, by, client, status = found.groups("")
        rest = found.string[found.end() :]
        values = dict(re.findall(r" ([a-z-]+)='?([^,']*)", rest))
        when = values.get("completed") or values.get("last-failed") or rest.rpartition(" at ")[2]
        with suppress(ValueError):
            when = time.strftime("%Y-%m-%d %H:%M:%S", time.strptime(when))
        reason = re.match(r" \((?!a later attempt)(.*?)\)(?::| at | \(a later|$)", rest)
        event = FenceEvent(
            target,
            _ACTIONS.get(action, action),
            status.replace("succeeded", "success"),
            values.get("delegate", by),
            values.get("client", client.partition("@")[0]),
            when[:40] if when[:1].isdigit() else "",
            reason[1] if reason else "",
        )
        # That later attempt is only listed on request.
        if "a later attempt succeeded" not in rest:
            events.append(event)
    return newest_first(dict.fromkeys(events))


def history(node: Collected, logged: Sequence[Event]) -> FenceHistory | Unknown:
    """From crm_mon's XML, from pcs, or from what was logged since Pacemaker started."""
    _, start, rest = node.outputs.get("crm_mon", "").partition("<pacemaker-result")
    root = reply("crm_mon", start + rest)
    if root is not None and root.first("nodes") is not None:
        return read_history(root)
    text = node.outputs.get("pcs_stonith_history_show", "")
    events = list(listed(line.lstrip(" *") for line in text.splitlines()).events)
    if events or text.startswith("0 events found"):
        return FenceHistory(tuple(events))
    for one in sorted(logged, key=lambda event: event.time):
        if one.kind == "pacemakerd":
            events.clear()
        elif one.time and one.kind in ("fenced", "not fenced"):
            when = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(one.time))
            status, values = "success" if one.kind == "fenced" else "failed", dict(one.values)
            events.append(
                FenceEvent(
                    values["target"], values["action"], status, values.get("by", ""), "", when
                )
            )
    # The log does not show whether earlier events have been cleaned up.
    latest = {one.target: one for one in events}
    return FenceHistory(tuple(reversed(latest.values()))) if events else NOT_COLLECTED
