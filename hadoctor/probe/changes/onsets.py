"""When the current problems of a node began."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.facts.node.changes import Onset, Trouble
from hadoctor.facts.node.cluster import ClusterState, plain
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running import RunningMap, RunningNode
from hadoctor.facts.node.stack import Stack
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.logs.events import ECHO, Event

SHUTDOWN = 120.0
"""Seconds within which all nodes stop if somebody stops the cluster."""
GAP = 300.0
"""Seconds between two failures that belong to the same problem."""
RECOVERED = 60.0
"""Seconds after which a resource that has started again counts as healthy."""


def onsets(node: NodeSnapshot, cib: bytes, events: Sequence[Event]) -> Iterator[Onset]:
    stack, running = node.facts.get(Stack), node.facts.get(RunningMap)
    links, cluster, log = (node.facts.get(one) for one in (KnetLinks, ClusterState, Log))
    if isinstance(stack, Stack) and not stack.corosync:
        yield from _down(
            Trouble.COROSYNC, events, ("ring-members",), "stopped", "exited", "start-refused"
        )
    if isinstance(stack, Stack) and not stack.pacemaker:
        yield from _down(
            Trouble.PACEMAKER, events, ("joined",), "pacemaker-stopping", "corosync-lost"
        )
    if isinstance(running, RunningMap):
        for one in running.nodes:
            if one.nodeid not in running.joined:
                yield from _missing(one, events)
    elif isinstance(cluster, ClusterState):
        offline = {one.name for one in cluster.nodes if not one.online}
        lost = {one.values["peer"]: one.time for one in events if one.kind == "lost"}
        for name in sorted(offline & lost.keys()):
            yield Onset(Trouble.NODE, name, lost[name], f"{name} went missing")
    for link in links.links if isinstance(links, KnetLinks) else ():
        if not link.connected:
            yield from _link_down(link, events)
    if isinstance(cluster, ClusterState):
        yield from _resources(cluster, cib, events)
    for symptom in log.symptoms if isinstance(log, Log) else ():
        if symptom.first:
            yield Onset(Trouble.LOG, symptom.kind, symptom.first, "the first such message")


def _down(
    daemon: Trouble, events: Sequence[Event], working: Sequence[str], stopping: str, *failing: str
) -> Iterator[Onset]:
    """The first failure since it last worked, as later ones are attempts to start it again."""
    unit = f"{daemon.value}.service"
    worked = max((one.time for one in events if one.kind in working), default=0.0)
    # Lines of the same second may be in any order.
    later = [one for one in events if one.time >= worked - 1]
    failed = [
        one.time
        for one in later
        if one.kind in failing or (one.kind == "unit-failed" and one.values["unit"] == unit)
    ]
    stopped = [one.time for one in later if one.kind == stopping]
    # Only the first exit counts, because `corosync -t` also logs "exiting normally".
    stopped = [one for one in stopped if one >= worked > 0][:1] or stopped
    if failed or stopped:
        text = f"{daemon.value} {'failed' if failed else 'stopped'}"
        yield Onset(daemon, "", failed[0] if failed else stopped[-1], text, worked)


def _missing(node: RunningNode, events: Sequence[Event]) -> Iterator[Onset]:
    """The first membership without a node since the last one with it. A later restart changes
    nothing, unless the node had only left because the whole cluster was stopped."""
    since: float | None = None
    known, crashed, worked, nodeid = False, 0.0, 0.0, str(node.nodeid)
    for one in events:
        if one.kind == "left":
            crashed = one.time
        elif one.kind == "corosync":
            known = True
        elif one.kind == "ring-members" and nodeid in one.values["ids"].split():
            since, known, worked = None, True, one.time
        elif one.kind == "ring-members" and known:
            since = since or one.time
        elif one.kind == "stopped" and since and crashed < since - ECHO:
            since = None if one.time - since < SHUTDOWN else since
    lost = (one.time for one in events if one.kind == "left" and nodeid in one.values["id"].split())
    if since := since or max(lost, default=None):
        yield Onset(Trouble.NODE, node.name, since, f"{node.name} went missing", worked)


def _link_down(link: LinkState, events: Sequence[Event]) -> Iterator[Onset]:
    """A link that has never come up is down since the start of corosync."""
    wanted = "link", {"id": str(link.nodeid), "link": str(link.link)}
    start = max((one.time for one in events if one.kind == "corosync"), default=0.0)
    down = max((one.time for one in events if (one.kind, one.values) == wanted), default=0.0)
    if start or down:
        text, worked = f"link {link.link} went down", start + ECHO if down > start + ECHO else 0.0
        yield Onset(Trouble.LINK, str(link.link), max(start, down), text, worked)


def _resources(cluster: ClusterState, cib: bytes, events: Sequence[Event]) -> Iterator[Onset]:
    failed = {plain(one.resource) for one in (*cluster.failures, *cluster.unfit)}
    stopped = {plain(one.id) for one in cluster.resources if not one.active}
    failures: dict[str, list[float]] = {}
    stops: dict[str, list[float]] = {}
    for tag in re.findall(rb"<lrm_rsc_op [^<>]*", cib):
        given = dict(re.findall(r' ([\w-]+)="([^"]*)"', tag.decode("utf-8", "replace")))
        name, _, rest = given.get("id", "").rpartition("_last_")
        time = given.get("last-rc-change", "")
        if re.fullmatch(r"[0-9]{1,11}", time):
            if rest == "failure_0" and given.get("rc-code") not in ("0", "8"):
                failures.setdefault(plain(name), []).append(float(time))
            elif given.get("operation") == "stop":
                stops.setdefault(plain(name), []).append(float(time))
    for name in sorted((failed & failures.keys()) | ((stopped - failed) & stops.keys())):
        own = [one for one in events if one.values.get("resource") == name]
        began = _first(failures[name], own) if name in failed else max(stops[name])
        starts = (one.time for one in own if one.kind == "started" and one.time < began + 1)
        text = f"'{name}' {'failed' if name in failed else 'stopped'}"
        yield Onset(Trouble.RESOURCE, name, began, text, max(starts, default=0.0))


def _first(recorded: Sequence[float], events: Sequence[Event]) -> float:
    """The first of the latest series of failures. The CIB has only the last one on each node."""
    first = max(recorded)
    logged = (one.time for one in events if one.kind == "failed" and one.time < first)
    starts = [one.time for one in events if one.kind == "started"]
    for time in sorted((*recorded, *logged), reverse=True):
        if first - time > GAP or any(time <= one < first - RECOVERED for one in starts):
            break
        first = time
    return first
