"""Finds the changes to the CIB by comparing the earlier versions that Pacemaker keeps: the backups next to
the CIB and, for the time before the oldest backup, the inputs of the scheduler."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.changes.logged import unit_name
from hadoctor.collect.probe.file_history import (
    SCHEDULER_INPUT_NAME,
    SCHEDULER_INPUTS,
    VERSIONS_MAX,
    stored_cibs,
)
from hadoctor.collect.probe.query import parse_xml_output
from hadoctor.collect.probe.world import FileStat, World
from hadoctor.defect import STOP_INTENTS
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import SAME_EVENT_SECONDS, Event, shorten_and_mask
from hadoctor.facts.node.changes import FORGOTTEN_AFTER, Change, ChangeTopic, NodeChangeKind, Origin
from hadoctor.facts.node.cluster import CIB_FOLDER
from hadoctor.facts.node.services import Services, Stack
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.versions import (
    Objects,
    Parts,
    comparable_content,
    config_objects,
    describe_edit,
    referenced_ids,
    split_into_edits,
)
from hadoctor.syntax.element import Element

INPUTS_MAX = 200
"""The maximum number of the scheduler's inputs to read."""
EDITS_SHOWN = 4
_AUTOMATIC_SETTING = re.compile(
    r"dc-version|cluster-infrastructure|cluster-name|have-watchdog|last-lrm-refresh"
    r"|hana_|lpa_|master-|.*(?:-data-status|_REPL_INFO)$"
)
"""Settings that Pacemaker and its agents write."""
DAEMONS = ("crmd", "attrd", "pacemaker-controld", "pacemaker-attrd")


class CibVersion(NamedTuple):
    """A stored version of the CIB. `number` is its admin_epoch and epoch; `is_scheduler_input` is true
    for an input of the scheduler."""

    time: float
    number: tuple[int, int]
    cib: Element
    is_scheduler_input: bool


def cib_changes(versions: Sequence[CibVersion], pacemaker: Pacemaker | None) -> Iterator[Change]:
    """Yields a change for each version that differs from the previous one by more than automatic edits."""
    for before, (time, number, after, _) in pairwise(versions):
        old_section, new_section = before.cib.first("configuration"), after.first("configuration")
        if old_section is None or new_section is None:
            continue
        old, new = config_objects(old_section), config_objects(new_section)
        by_daemon = after.get("update-client") in DAEMONS
        edits = [edit for edit in split_into_edits(old, new) if not _is_automatic(edit, by_daemon)]
        if not edits:
            continue
        details = [
            shorten_and_mask(describe_edit(edit, old, new), 110) for edit in edits[:EDITS_SHOWN]
        ]
        if len(edits) > EDITS_SHOWN:
            details.append(f"and {len(edits) - EDITS_SHOWN} more")
        about = dict.fromkeys(
            subject for edit in edits for subject in _affected_things(edit, old, new, pacemaker)
        )
        author = "" if by_daemon else _describe_author(after)
        # A node has inputs only from the periods in which it was the designated controller, so versions may
        # be missing between two of them. The author is then only that of the last change.
        gap = before.is_scheduler_input and number != (before.number[0], before.number[1] + 1)
        text = f"the CIB was changed{', last' if gap and author else ''}{author}"
        version = f"{number[0]}.{number[1]}"
        yield Change(
            NodeChangeKind.CIB,
            time,
            text,
            version,
            ChangeTopic.PACEMAKER,
            tuple(about),
            tuple(details),
        )


def read_versions(
    world: World, since: float, zone: int | None = None
) -> list[CibVersion] | Unknown:
    """Returns the stored versions of the CIB, the oldest first. `zone` is the time zone of a bundle, in
    seconds east of UTC, and None for a live node.

    A backup is a hard link to the file that was replaced, so its modification time is when that version was
    written. That is not true of the scheduler's inputs and of the copies in a bundle, which are dated by
    their attribute cib-last-written instead."""
    backups = _files_newest_first(world, CIB_FOLDER, r"cib\.xml|cib-(\d{1,9})\.raw")
    if isinstance(backups, Unknown):
        return backups
    times: dict[str, float] = {}
    for path, backup_stat in backups[:VERSIONS_MAX]:
        times[path] = backup_stat.modified
        if backup_stat.modified < since:
            break
    paths, oldest = list(times), min(times.values(), default=world.now())
    # The scheduler's inputs are only needed if the backups do not reach back to `since`.
    if oldest >= since and len(paths) < VERSIONS_MAX:
        inputs = _files_newest_first(world, SCHEDULER_INPUTS, SCHEDULER_INPUT_NAME)
        if isinstance(inputs, Unknown):
            return inputs
        paths += [path for path, stat in inputs if zone is not None or stat.modified < oldest][
            :INPUTS_MAX
        ]
    stored = world.on_node(stored_cibs, paths, zone) if paths else ()
    if isinstance(stored, Unknown):
        return stored
    parsed = []
    for path, text, written in stored:
        time = times.get(path, written) if zone is None else written
        root = parse_xml_output(path, text.decode("utf-8", "replace"))
        if time and root is not None:
            parsed.append(CibVersion(time, version_number(root), root, path not in times))
    return sorted(parsed, key=lambda version: (version.time, version.number))


def _files_newest_first(
    world: World, folder: str, pattern: str
) -> list[tuple[str, FileStat]] | Unknown:
    """Returns the files in a folder that match `pattern`, the latest first. The pattern's group is the
    file's number."""
    names = world.names(folder)
    if isinstance(names, Unknown):
        return names if names.kind in (Missing.NO_ANSWER, Missing.NO_PERMISSION) else []
    matches = filter(None, map(re.compile(pattern).fullmatch, names))
    numbers = {f"{folder}/{match[0]}": _parse_number(match[1]) for match in matches}
    states = zip(numbers, world.stats(list(numbers)), strict=True)
    existing = [(path, state) for path, state in states if not isinstance(state, Unknown)]
    return sorted(existing, key=lambda pair: (pair[1].modified, numbers[pair[0]]), reverse=True)


def version_number(cib: Element) -> tuple[int, int]:
    return _parse_number(cib.get("admin_epoch")), _parse_number(cib.get("epoch"))


def _parse_number(text: str | None) -> int:
    return int(text) if text and re.fullmatch(r"[0-9]{1,10}", text) else 0


def _is_automatic(edit: Parts, by_daemon: bool) -> bool:
    """Returns whether Pacemaker or an agent made an edit. `by_daemon` says that the version's last author
    is a daemon. That decides only for edits of nodes, because Pacemaker may store a person's change and a
    daemon's later one as one version."""
    return all(
        _AUTOMATIC_SETTING.match(part.name) or (by_daemon and part.key.section == "nodes")
        for part in edit
    )


def _describe_author(cib: Element) -> str:
    parts = (("by", "update-user"), ("with", "update-client"), ("on", "update-origin"))
    return "".join(f" {word} {value[:40]}" for word, name in parts if (value := cib.get(name)))


def _affected_things(
    edit: Parts, old: Objects, new: Objects, pacemaker: Pacemaker | None
) -> Iterator[thing.Thing]:
    """Yields the resources, nodes and options that an edit concerns."""
    for key, _, setting in edit:
        names = referenced_ids(new[key] if key in new else old[key])
        for name in sorted(names | {key.name} if key.section == "resources" else names):
            named = pacemaker.resources_named(name) if pacemaker else ()
            inside = (member.id for resource in named for member in resource.walk())
            yield from thing.resources(name, *inside)
        if key.section == "nodes":
            yield thing.node(key.name)
        if setting:
            yield thing.option(setting)


STOP_SECONDS_MAX = 600.0
"""Seconds from a command to the stop of a daemon, which may first wait for the resources."""
_SWITCHES = ("maintenance-mode", "stop-all-resources", "standby", "maintenance")
_DAEMON_EVENTS = {
    "corosync": ("ring-members", "stopped"),
    "pacemaker": ("joined", "pacemaker-stopping"),
}
"""The kinds of events that each daemon logs while it works, and when it stops."""
_FORCED_STOP_EVENTS = ("exited", "config-version", "corosync-lost")
_STOP_COMMAND = re.compile(
    r"\S*\b(?:(?:pcs|crm) cluster stop\b|systemctl .*(?:stop|--now) .*(?:corosync|pacemaker)"
    r"|service (?:corosync|pacemaker) stop)"
)


def setting_origins(
    current: Element, versions: Sequence[CibVersion], now: float
) -> Iterator[Origin]:
    """Yields the origin of each temporary setting in the current CIB, by following it back through
    `versions`, which must not be empty.

    The search stops at a gap in the version numbers, because somebody may have removed the setting in a
    missing version and set it again."""
    if versions[-1].number != version_number(current):
        versions = [
            *versions,
            CibVersion(now, version_number(current), current, is_scheduler_input=False),
        ]
    latest = _temporary_settings(versions[-1].cib)
    pending = {
        key: value
        for key, value in _temporary_settings(current).items()
        if latest.get(key) == value
    }
    if not pending:
        return
    for newer, older in pairwise(reversed(versions)):
        before = _temporary_settings(older.cib)
        admin_epoch, epoch = older.number
        adjacent = newer.number in (older.number, (admin_epoch, epoch + 1))
        for key, value in list(pending.items()):
            if before.get(key) != value:
                yield _origin_in_version(key, older, newer, now, adjacent=adjacent)
            elif adjacent:
                continue
            else:
                yield Origin(key, newer.time)
            del pending[key]
    yield from (Origin(key, versions[0].time) for key in pending)


def _origin_in_version(
    key: str, older: CibVersion, newer: CibVersion, now: float, *, adjacent: bool
) -> Origin:
    """Returns the origin of a setting that first appears in `newer`. `adjacent` says that no version is
    missing after `older`.

    Pacemaker stores changes in quick succession as one version, with the last author. So if versions are
    missing, the author is unknown, but the time is still exact if `older` is only seconds older."""
    exact = newer.time < now and (adjacent or newer.time - older.time < SAME_EVENT_SECONDS)
    if adjacent and newer.cib.get("update-client") not in DAEMONS:
        user, node = (newer.cib.get(name) or "" for name in ("update-user", "update-origin"))
        return Origin(key, newer.time, exact, user[:40], node[:40])
    return Origin(key, newer.time, exact)


def _temporary_settings(cib: Element) -> dict[str, Hashable]:
    configuration = cib.first("configuration")
    elements = configuration.walk() if configuration is not None else ()
    return {
        element.id: comparable_content(element) for element in elements if _is_temporary(element)
    }


def _is_temporary(element: Element) -> bool:
    if element.tag == "rsc_location":
        return element.id.startswith("cli-")
    if element.tag != "nvpair" or not element.id:
        return False
    name, value = element.get("name"), element.get("value") or ""
    if name == "target-role":
        return value.lower() != "started"
    if name == "is-managed":
        return boolean(value) is False
    return name in _SWITCHES and boolean(value) is True


def attribute_origins(events: Sequence[Event], now: float) -> Iterator[Origin]:
    """Yields the origins of the transient attributes standby and maintenance, from the lines in which
    pacemaker-attrd logs them (the event `set-aside`).

    crmsh changes these attributes without that daemon, so one may have been removed and set again with no
    log line. A line that is old enough to make the setting count as forgotten is therefore ignored. No
    origin is exact, as a starting pacemaker-attrd logs the existing attributes as new."""
    latest = {
        f"{name}[{event.values['node']}]": (event.time, event.values[name])
        for event in events
        for name in ("standby", "maintenance")
        if event.kind == "set-aside" and name in event.values
    }
    for key, (time, value) in latest.items():
        if boolean(value) and now - time < FORGOTTEN_AFTER:
            yield Origin(key, time)


def stop_origins(node: NodeSnapshot, events: Sequence[Event], boot: float) -> Iterator[Origin]:
    """Yields when corosync and Pacemaker were stopped in an orderly way, and by whom.

    The times come from the logs, because systemd forgets the times of a stopped unit that is not
    enabled."""
    stack, services = node.facts.get(Stack), node.facts.get(Services)
    units = services.services if isinstance(services, Services) else ()
    # No stop counts as orderly while the unit of either daemon is in trouble.
    if not isinstance(stack, Stack) or any(
        unit.active_state in ("failed", "activating") or unit.exited_fatally or unit.unmet_condition
        for unit in units
        if unit.name in STOP_INTENTS and not unit.masked
    ):
        return
    events = [event for event in events if event.time >= boot]
    for name, process in (("corosync", stack.corosync), ("pacemaker", stack.pacemaker)):
        masked = any(unit.name == name and unit.masked for unit in units)
        if process is None and (time := _orderly_stop_time(name, events, masked=masked)):
            users = [
                event.values["user"]
                for event in events
                if event.kind == "sudo"
                and time - STOP_SECONDS_MAX < event.time < time + 1
                and _STOP_COMMAND.match(event.values["command"])
            ]
            yield Origin(
                STOP_INTENTS[name].key, time, is_exact=True, user=users[-1] if users else ""
            )


def _orderly_stop_time(name: str, events: Sequence[Event], *, masked: bool) -> float | None:
    """Returns the time of the first stop since the daemon was last started, or None if a failure came with
    it.

    If systemd was told to stop a masked unit, a failure is ignored. That stop always fails, as systemd then
    signals all of the unit's processes at once."""
    working, stopping = _DAEMON_EVENTS[name]
    stop, stop_requested, running, failed = None, False, name == "pacemaker", False
    for event in events:
        about_unit = event.kind in ("unit", "unit-failed") and unit_name(event) == name
        verb = event.values.get("verb") if about_unit else None
        # A daemon still logs signs of work while it waits for the resources to stop, so these do not count
        # as a new start once systemd is stopping it.
        if verb in ("Starting", "Started") or (event.kind == working and not stop_requested):
            stop, stop_requested, running, failed = None, False, True, False
        elif event.kind == name == "corosync":
            running = False  # `corosync -t` logs a start and a normal exit, too.
        elif verb == "Stopping" or (event.kind == stopping and running):
            stop, stop_requested = stop or event.time, stop_requested or verb == "Stopping"
        # An event about the unit without a verb is `unit-failed`.
        elif (about_unit and not verb) or (event.kind in _FORCED_STOP_EVENTS and stop is None):
            failed = True
    return None if failed and not (masked and stop_requested) else stop
