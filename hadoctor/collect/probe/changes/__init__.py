"""What has changed on a node, and when its problems began. It is asked after all other probes, and
only if they show trouble (`collect/probe/node.py`).

`run` joins the changes of `files`, of the `cib` and in the logs (`logged`) with the `onsets`. `uses`
knows the files and units of each resource. `origins` dates maintenance, standby, bans and orderly stops.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, Text, installed, subjects
from hadoctor.collect.probe.changes import cib, files, logged
from hadoctor.collect.probe.changes.files import Uses
from hadoctor.collect.probe.world import World
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.logs.events import ECHO, PERIOD, Event
from hadoctor.facts.node.changes import Change, Changes, Onset, Origin, Sort, Topic, Trouble
from hadoctor.facts.node.cluster import ClusterState, plain
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running import RunningMap, RunningNode
from hadoctor.facts.node.services import Stack
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.util.secrets import Masks

# The fact `Changes`.

MOST = 60
"""The latest changes that are kept of those with a topic or a resource, and again of all."""
TICKS = 100
"""Of the clock in /proc, in a second."""
STARTING = 2.0
"""Seconds that a boot takes at least."""


def changes(
    world: World,
    node: NodeSnapshot,
    events: Sequence[Event] | None = None,
    roots: Sequence[str] = files.ROOTS,
    zone: int | None = None,
) -> Changes:
    """`events`: those of `logged`, if the logs were read already. `roots`: where to look for
    changed files. `zone`: that of a bundle."""
    since, text = node.taken - PERIOD, node.texts.get(CIB)
    stored = text.data if isinstance(text, Text) else b""
    facts = _of_cib(node)
    model = parsed if isinstance(parsed := facts.get(Pacemaker), Pacemaker) else None
    uses = Uses(world, model)
    events = logged.read(world, node) if events is None else events
    installs = [event.time for event in events if event.kind == "package"]
    versions, boot = cib.versions(world, since, zone), _booted(world)
    sources = {
        "the CIB": versions
        if isinstance(versions, Unknown)
        else list(cib.changes(versions, model)),
        "files": files.changes(world, roots, uses, since, installs),
    }
    unread = {name: one for name, one in sources.items() if isinstance(one, Unknown)}
    found = list(logged.changes(events, uses))
    found += (one for some in sources.values() if not isinstance(some, Unknown) for one in some)
    found = [change for change in _with_boot(found, boot, events) if change.time >= since]
    hidden = Masks([stored]).line
    found.sort(key=lambda one: one.time)
    relevant = [one for one in found if one.topic is not Topic.OTHER or one.of_resources]
    latest = {*found[-MOST:], *relevant[-MOST:]}
    kept = (
        one._replace(
            text=hidden(one.text), name=hidden(one.name), details=tuple(map(hidden, one.details))
        )
        for one in found
        if one in latest
    )
    dated = (
        *_of_settings(facts, versions, node.taken),
        *cib.of_attributes(events, node.taken),
        *cib.of_stops(node, events, boot or 0.0),
    )
    return Changes(tuple(kept), tuple(onsets(node, stored, events)), node.taken, unread, dated)


def only_origins(world: World, node: NodeSnapshot) -> Changes:
    """For a node without trouble, whose files and logs are not searched."""
    versions = cib.versions(world, node.taken - PERIOD)
    return Changes(now=node.taken, origins=_of_settings(_of_cib(node), versions, node.taken))


def _of_settings(
    facts: Facts, versions: Sequence[cib.Version] | Unknown, now: float
) -> tuple[Origin, ...]:
    file = facts.get(PacemakerFile)
    if (
        isinstance(file, Unknown)
        or file.cib is None
        or isinstance(versions, Unknown)
        or not versions
    ):
        return ()
    return tuple(cib.of_settings(file.cib, versions, now))


def _of_cib(node: NodeSnapshot) -> Facts:
    """The rules get the same model, so the CIB is still read only once."""
    only = node._replace(texts={name: one for name, one in node.texts.items() if name == CIB})
    every = (one for one in subjects(only, installed(node)) if isinstance(one, Subject))
    return next(every).facts


def _booted(world: World) -> float | None:
    """The start of the first process, which is also right in a container."""
    uptime, first = world.read("/proc/uptime", 64), world.read("/proc/1/stat", 4096)
    if isinstance(uptime, Unknown) or isinstance(first, Unknown):
        return None
    running = re.match(rb"\d+\.\d+", uptime)
    started = re.search(rb"\) (?:\S+ ){19}(\d+) ", first)
    if not running or not started:
        return None
    return world.now() - float(running[0]) + int(started[1]) / TICKS


def _with_boot(found: list[Change], boot: float | None, events: Sequence[Event]) -> list[Change]:
    """The boot takes the place of all that it starts and writes."""
    boot = boot or max((event.time for event in events if event.kind == "boot"), default=None)
    if boot is None:
        return found
    ends = (event.time for event in events if event.kind == "booted" and event.time > boot)
    end = min(ends, default=boot + STARTING)
    downs = (event.time for event in events if event.kind == "host-stopping" and event.time < boot)
    down = max((down for down in downs if down > boot - 3600), default=boot - STARTING)
    automatic = (Sort.FILE, Sort.FOLDER, Sort.UNIT, Sort.SETTING)
    kept = [one for one in found if one.sort not in automatic or not down <= one.time <= end]
    if down < boot - STARTING:
        kept.append(Change(Sort.BOOT, down, "the host was shut down", topic=Topic.HOST))
    return [*kept, Change(Sort.BOOT, boot, "the host was booted", topic=Topic.HOST, applies=True)]


# When the current problems of a node began.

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
        offline = {node.name for node in cluster.nodes if not node.online}
        lost = {event.values["peer"]: event.time for event in events if event.kind == "lost"}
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
    worked = max((event.time for event in events if event.kind in working), default=0.0)
    # Lines of the same second may be in any order.
    later = [event for event in events if event.time >= worked - 1]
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
    for event in events:
        if event.kind == "left":
            crashed = event.time
        elif event.kind == "corosync":
            known = True
        elif event.kind == "ring-members" and nodeid in event.values["ids"].split():
            since, known, worked = None, True, event.time
        elif event.kind == "ring-members" and known:
            since = since or event.time
        elif event.kind == "stopped" and since and crashed < since - ECHO:
            since = None if event.time - since < SHUTDOWN else since
    lost = (
        event.time
        for event in events
        if event.kind == "left" and nodeid in event.values["id"].split()
    )
    if since := since or max(lost, default=None):
        yield Onset(Trouble.NODE, node.name, since, f"{node.name} went missing", worked)


def _link_down(link: LinkState, events: Sequence[Event]) -> Iterator[Onset]:
    """A link that has never come up is down since the start of corosync."""
    wanted = "link", {"id": str(link.nodeid), "link": str(link.link)}
    start = max((event.time for event in events if event.kind == "corosync"), default=0.0)
    down = max(
        (event.time for event in events if (event.kind, event.values) == wanted), default=0.0
    )
    if start or down:
        text, worked = f"link {link.link} went down", start + ECHO if down > start + ECHO else 0.0
        yield Onset(Trouble.LINK, str(link.link), max(start, down), text, worked)


def _resources(cluster: ClusterState, cib: bytes, events: Sequence[Event]) -> Iterator[Onset]:
    failed = {plain(one.resource) for one in (*cluster.failures, *cluster.unfit)}
    stopped = {plain(resource.id) for resource in cluster.resources if not resource.active}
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
        own = [event for event in events if event.values.get("resource") == name]
        began = _first(failures[name], own) if name in failed else max(stops[name])
        starts = (one.time for one in own if one.kind == "started" and one.time < began + 1)
        text = f"'{name}' {'failed' if name in failed else 'stopped'}"
        yield Onset(Trouble.RESOURCE, name, began, text, max(starts, default=0.0))


def _first(recorded: Sequence[float], events: Sequence[Event]) -> float:
    """The first of the latest series of failures. The CIB has only the last one on each node."""
    first = max(recorded)
    logged = (event.time for event in events if event.kind == "failed" and event.time < first)
    starts = [event.time for event in events if event.kind == "started"]
    for time in sorted((*recorded, *logged), reverse=True):
        if first - time > GAP or any(time <= start < first - RECOVERED for start in starts):
            break
        first = time
    return first
