"""The fact `Changes`."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Change, Changes, Origin, Sort, Topic
from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.facts.subject import Subject
from hadoctor.inputs.installed import installed
from hadoctor.inputs.snapshot import CIB, NodeSnapshot, Text, subjects
from hadoctor.logs.events import PERIOD, Event
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.probe.changes import cib, files, logged, origins
from hadoctor.probe.changes.onsets import onsets
from hadoctor.probe.changes.uses import Uses
from hadoctor.probe.world import World
from hadoctor.util.masking import Masks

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
    installs = [one.time for one in events if one.kind == "package"]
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
        *origins.of_attributes(events, node.taken),
        *origins.of_stops(node, events, boot or 0.0),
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
    return tuple(origins.of_settings(file.cib, versions, now))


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
    boot = boot or max((one.time for one in events if one.kind == "boot"), default=None)
    if boot is None:
        return found
    ends = (one.time for one in events if one.kind == "booted" and one.time > boot)
    end = min(ends, default=boot + STARTING)
    downs = (one.time for one in events if one.kind == "host-stopping" and one.time < boot)
    down = max((one for one in downs if one > boot - 3600), default=boot - STARTING)
    automatic = (Sort.FILE, Sort.FOLDER, Sort.UNIT, Sort.SETTING)
    kept = [one for one in found if one.sort not in automatic or not down <= one.time <= end]
    if down < boot - STARTING:
        kept.append(Change(Sort.BOOT, down, "the host was shut down", topic=Topic.HOST))
    return [*kept, Change(Sort.BOOT, boot, "the host was booted", topic=Topic.HOST, applies=True)]
