"""Finds since when the temporary settings and orderly stops of a node have been in effect, and who made
them.

Such a time must never be earlier than the evidence shows: a person decides by it whether to end a setting.

* "Or earlier" means that the stored versions of the CIB go back no further.
* The author of a stop is known only if they used sudo.
* A standby that lasts only until Pacemaker restarts has no known author.
"""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from itertools import pairwise

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.changes.cib import CibVersion, is_written_by_pacemaker, version_number
from hadoctor.collect.probe.changes.logged import unit_name
from hadoctor.defect import STOP_INTENTS
from hadoctor.facts.logs.events import SAME_EVENT_SECONDS, Event
from hadoctor.facts.node.changes import FORGOTTEN_AFTER, Origin
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.versions.parts import comparable_content
from hadoctor.syntax.element import Element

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
    if adjacent and not is_written_by_pacemaker(newer.cib, older.cib):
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
    log line. A line that is older than a day is therefore ignored. No origin is exact, as a starting
    pacemaker-attrd logs the existing attributes as new."""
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
