"""The state of a cluster, as far as the text of its status shows it."""

from __future__ import annotations

import re

from hadoctor.facts.node.cluster import (
    Attribute,
    Ban,
    ClusterState,
    FailCount,
    NodeState,
    telling,
)
from hadoctor.facts.node.copies import plain
from hadoctor.model.pacemaker.values import score
from hadoctor.pasted.status.entries import COUNT, HEADING, NO_FENCING, Entry
from hadoctor.pasted.status.failures import failure
from hadoctor.pasted.status.nodes import nodes
from hadoctor.pasted.status.resources import Resources
from hadoctor.probe.pacemaker import between

_TIME = r"(\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4})"


def cluster(entries: list[Entry]) -> ClusterState:
    known: list[NodeState] = []
    resources, failures, counts, attributes, bans = Resources(), [], [], [], []
    whole = "\n".join(one.text for one in entries)
    updated = re.search(f"Last updated: {_TIME}", whole)
    section = node = ""
    for text, indent in entries:
        if re.match(HEADING, text):
            section, node = text.lower(), ""
        elif listed := nodes(text, remote="remote" in section):
            node = listed[0].name if text.startswith("Node") else ""
            known += () if "corosync" in section else listed
        elif resources.take(text, indent, node):
            continue
        elif failed := failure(text):
            failures.append(failed)
        elif found := re.match(r"Node:? ([\w.-]+)", text):
            node = found[1]
        elif node and (found := re.match(rf"{COUNT} fail-count=(\w+)", text)):
            last = re.search(_TIME, text)
            age = between(last[1], updated[1]) if last and updated else None
            counts.append(
                FailCount(found[1], node, score(found[3]) or 0, score(found[2]) or 0, age)
            )
        elif node and (found := re.match(r"(\S+) : (\S*)", text)):
            attributes.append(Attribute(node, found[1], found[2]))
        elif found := re.match(r"(\S+) prevents (\S+) from running on (\S+)", text):
            bans.append(Ban(*found.groups()))
    dc = re.search(r"(?m)^Current DC: (\S+)(.*)", whole)
    shown = {"dc": dc, "nodes": known, "resources": (instances := tuple(resources.all()))}
    state = ClusterState(
        dc[1] if dc and dc[1] != "NONE" else "",
        quorate=not (dc and ("WITHOUT" in dc[2] or dc[1] == "NONE")),
        mixed=bool(dc and "MIXED-VERSION" in dc[2]),
        maintenance=_in_maintenance(whole),
        stopped="will keep all resources stopped" in whole,
        no_quorum_policy="",
        nodes=tuple(dict.fromkeys(known)),
        resources=instances,
        failures=tuple(dict.fromkeys(failures)),
        fail_counts=tuple(one for one in counts if one.failures),
        bans=tuple(bans),
        pending=tuple(plain(one.id) for one in instances if one.changing),
        unfit=tuple(resources.unfit),
        attributes=telling(attributes),
        lacks_fence_device=bool(re.search(NO_FENCING, whole)),
        inactive=_inactive(whole),
        unshown=("configuration", *(name for name, there in shown.items() if not there)),
    )
    return state.completed()


def _inactive(text: str) -> int:
    found = re.search(
        r"\b(\d{1,6}) resources?(?: instances?)? configured(?: \((\d{1,6}) DISABLED)?", text
    )
    return int(found[1]) - int(found[2] or 0) if found and "No active resources" in text else 0


def _in_maintenance(text: str) -> bool:
    """The line after it tells maintenance-mode from stop-all-resources."""
    return "Resource management is DISABLED" in text and "will keep all" not in text
