"""Puts the fact `Changes` together from a node's files, its CIB and its logs."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText, installed_targets
from hadoctor.collect.probe.changes.cib import CibVersion, cib_changes, read_versions
from hadoctor.collect.probe.changes.dependencies import ResourceDependencies
from hadoctor.collect.probe.changes.files import ROOTS, file_changes
from hadoctor.collect.probe.changes.logged import logged_changes, read_change_events
from hadoctor.collect.probe.changes.onsets import find_onsets
from hadoctor.collect.probe.changes.origins import attribute_origins, setting_origins, stop_origins
from hadoctor.collect.probe.world import World
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event
from hadoctor.facts.node.changes import Change, Changes, ChangeTopic, NodeChangeKind, Origin
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.util.masks import Masks

CHANGES_MAX = 60
"""How many of the latest changes are kept. In addition, this many are kept of the latest changes that concern
a resource or a known topic, such as corosync or the firewall."""
TICKS_PER_SECOND = 100
"""The rate of the clock that /proc/PID/stat counts in."""
BOOT_SECONDS_MIN = 2.0
"""The shortest time that a boot takes."""


def find_changes(
    world: World,
    node: NodeSnapshot,
    events: Sequence[Event] | None = None,
    roots: Sequence[str] = ROOTS,
    zone: int | None = None,
) -> Changes:
    """Returns the recent changes on a node, and the onsets of its problems.

    `events` are the events from `logged`, if the logs were read already. `roots` are the places to search
    for changed files. `zone` is the time zone of a bundle, in seconds east of UTC."""
    since, text = node.collected_at - LOOKBACK_SECONDS, node.texts.get(CIB)
    stored = text.data if isinstance(text, NodeText) else b""
    facts = _cib_facts(node)
    pacemaker = parsed if isinstance(parsed := facts.get(Pacemaker), Pacemaker) else None
    dependencies = ResourceDependencies(world, pacemaker)
    events = read_change_events(world, node) if events is None else events
    installs = [event.time for event in events if event.kind == "package"]
    versions, boot = read_versions(world, since, zone), _boot_time(world)
    sources = {
        "the CIB": versions
        if isinstance(versions, Unknown)
        else list(cib_changes(versions, pacemaker)),
        "files": file_changes(world, roots, dependencies, since, installs),
    }
    unread = {name: source for name, source in sources.items() if isinstance(source, Unknown)}
    all_changes = list(logged_changes(events, dependencies))
    all_changes += (
        change
        for source in sources.values()
        if not isinstance(source, Unknown)
        for change in source
    )
    all_changes = [
        change for change in _collapse_boot(all_changes, boot, events) if change.time >= since
    ]
    # A function that hides the CIB's passwords and other secrets in a line.
    mask = Masks([stored]).line
    all_changes.sort(key=lambda change: change.time)
    relevant = [
        change
        for change in all_changes
        if change.topic is not ChangeTopic.OTHER or change.concerns_resource
    ]
    latest = {*all_changes[-CHANGES_MAX:], *relevant[-CHANGES_MAX:]}
    kept = (
        change._replace(
            text=mask(change.text), name=mask(change.name), details=tuple(map(mask, change.details))
        )
        for change in all_changes
        if change in latest
    )
    origins = (
        *_setting_origins(facts, versions, node.collected_at),
        *attribute_origins(events, node.collected_at),
        *stop_origins(node, events, boot or 0.0),
    )
    return Changes(
        tuple(kept), tuple(find_onsets(node, stored, events)), node.collected_at, unread, origins
    )


def find_setting_origins(world: World, node: NodeSnapshot) -> Changes:
    """Returns only when and by whom the temporary settings, such as standby or a ban, were made. This is for
    a node without trouble, whose files and logs are not searched."""
    versions = read_versions(world, node.collected_at - LOOKBACK_SECONDS)
    return Changes(
        now=node.collected_at,
        origins=_setting_origins(_cib_facts(node), versions, node.collected_at),
    )


def _setting_origins(
    facts: Facts, versions: Sequence[CibVersion] | Unknown, now: float
) -> tuple[Origin, ...]:
    file = facts.get(PacemakerFile)
    if (
        isinstance(file, Unknown)
        or file.cib is None
        or isinstance(versions, Unknown)
        or not versions
    ):
        return ()
    return tuple(setting_origins(file.cib, versions, now))


def _cib_facts(node: NodeSnapshot) -> Facts:
    """Returns the facts that the node's CIB gives. The rules get the same model, so the CIB is still parsed
    only once."""
    cib_only = node._replace(texts={name: text for name, text in node.texts.items() if name == CIB})
    cib_subjects = (
        subject
        for subject in node_subjects(cib_only, installed_targets(node))
        if isinstance(subject, Subject)
    )
    return next(cib_subjects).facts


def _boot_time(world: World) -> float | None:
    """Returns when the first process started, which is also the right boot time in a container."""
    uptime, init_stat = world.read("/proc/uptime", 64), world.read("/proc/1/stat", 4096)
    if isinstance(uptime, Unknown) or isinstance(init_stat, Unknown):
        return None
    running = re.match(rb"\d+\.\d+", uptime)
    # The start time, in ticks since the kernel's boot, is the 20th field after the name in parentheses.
    started = re.search(rb"\) (?:\S+ ){19}(\d+) ", init_stat)
    if not running or not started:
        return None
    return world.now() - float(running[0]) + int(started[1]) / TICKS_PER_SECOND


def _collapse_boot(
    all_changes: list[Change], boot: float | None, events: Sequence[Event]
) -> list[Change]:
    """Replaces the changes that a shutdown and boot cause automatically with entries for the shutdown and
    the boot."""
    boot = boot or max((event.time for event in events if event.kind == "boot"), default=None)
    if boot is None:
        return all_changes
    # The event `boot` is the beginning of a boot, and `booted` is systemd's "Startup finished".
    ends = (event.time for event in events if event.kind == "booted" and event.time > boot)
    end = min(ends, default=boot + BOOT_SECONDS_MIN)
    shutdowns = (
        event.time for event in events if event.kind == "host-stopping" and event.time < boot
    )
    # A shutdown belongs to this boot if it began within the hour before.
    shutdown = max(
        (time for time in shutdowns if time > boot - 3600), default=boot - BOOT_SECONDS_MIN
    )
    made_by_every_boot = (
        NodeChangeKind.FILE,
        NodeChangeKind.FOLDER,
        NodeChangeKind.UNIT,
        NodeChangeKind.SETTING,
    )
    kept = [
        change
        for change in all_changes
        if change.kind not in made_by_every_boot or not shutdown <= change.time <= end
    ]
    if shutdown < boot - BOOT_SECONDS_MIN:
        kept.append(
            Change(NodeChangeKind.BOOT, shutdown, "the host was shut down", topic=ChangeTopic.HOST)
        )
    return [
        *kept,
        Change(
            NodeChangeKind.BOOT,
            boot,
            "the host was booted",
            topic=ChangeTopic.HOST,
            applies_edits=True,
        ),
    ]
