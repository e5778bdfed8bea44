"""SBD disks and the history of fencing."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence

from hadoctor.bundle.collected import NOT_COLLECTED, Collected, command_name, sections
from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.logs.events import Event
from hadoctor.probe.fencing import read_history
from hadoctor.probe.reply import reply
from hadoctor.probe.world import Ran

_EVENT = re.compile(r"[ *]*(reboot|turning off|off|unfencing|on) of (\S+) (success|failed|pending)")
_ACTIONS = {"turning off": "off", "unfencing": "on"}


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


def history(node: Collected, logged: Sequence[Event]) -> FenceHistory | Unknown:
    """From crm_mon's XML, from pcs, or from what was logged since Pacemaker started."""
    _, start, rest = node.outputs.get("crm_mon", "").partition("<pacemaker-result")
    root = reply("crm_mon", start + rest)
    if root is not None and root.first("nodes") is not None:
        return read_history(root)
    text = node.outputs.get("pcs_stonith_history_show", "")
    events = []
    for found in filter(None, map(_EVENT.match, text.splitlines())):
        values = dict(re.findall(r" ([a-z-]+)='?([^,']*)", found.string))
        who = (values.get("delegate", ""), values.get("client", ""))
        when = values.get("completed") or values.get("last-failed", "")
        events.append(FenceEvent(found[2], _ACTIONS.get(found[1], found[1]), found[3], *who, when))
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
