"""Since when the temporary settings and orderly stops of a node have been in effect, and who made
them. A time is never earlier than the evidence, because old settings are ended without asking."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from itertools import pairwise

from hadoctor.defect import STOPS
from hadoctor.facts.node.changes import LEFT_OVER, Origin
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.stack import Stack
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.logs.events import ECHO, Event
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.versions.objects import content
from hadoctor.probe.changes.cib import DAEMONS, Version, number_of
from hadoctor.probe.changes.logged import unit_of
from hadoctor.syntax.element import Element

STOPPING = 600.0
"""Seconds from a command to the stop of a daemon, which may first wait for the resources."""
_SWITCHES = ("maintenance-mode", "stop-all-resources", "standby", "maintenance")
_SIGNS = {"corosync": ("ring-members", "stopped"), "pacemaker": ("joined", "pacemaker-stopping")}
"""What a daemon logs while it works, and when it stops."""
_FORCED = ("exited", "config-version", "corosync-lost")
_STOP_COMMAND = re.compile(
    r"\S*\b(?:(?:pcs|crm) cluster stop\b|systemctl .*(?:stop|--now) .*(?:corosync|pacemaker)"
    r"|service (?:corosync|pacemaker) stop)"
)


def of_settings(current: Element, versions: Sequence[Version], now: float) -> Iterator[Origin]:
    """Follows each setting of the current CIB back through the stored versions, of which there is at least
    one. It stops at a missing version, in which somebody may have ended it for a while."""
    if versions[-1].number != number_of(current):
        versions = [*versions, Version(now, number_of(current), current, of_scheduler=False)]
    latest = _settings(versions[-1].cib)
    pending = {key: value for key, value in _settings(current).items() if latest.get(key) == value}
    for newer, older in pairwise(reversed(versions) if pending else ()):
        before = _settings(older.cib)
        admin_epoch, epoch = older.number
        adjacent = newer.number in (older.number, (admin_epoch, epoch + 1))
        for key, value in list(pending.items()):
            if before.get(key) != value:
                yield _first_seen(key, older, newer, now, adjacent=adjacent)
            elif adjacent:
                continue
            else:
                yield Origin(key, newer.time)
            del pending[key]
    yield from (Origin(key, versions[0].time) for key in pending)


def _first_seen(key: str, older: Version, newer: Version, now: float, *, adjacent: bool) -> Origin:
    """Pacemaker stores changes in quick succession as one version, with the last author."""
    exact = newer.time < now and (adjacent or newer.time - older.time < ECHO)
    if adjacent and newer.cib.get("update-client") not in DAEMONS:
        user, node = (newer.cib.get(name) or "" for name in ("update-user", "update-origin"))
        return Origin(key, newer.time, exact, user[:40], node[:40])
    return Origin(key, newer.time, exact)


def _settings(cib: Element) -> dict[str, Hashable]:
    configuration = cib.first("configuration")
    elements = configuration.walk() if configuration is not None else ()
    return {element.id: content(element) for element in elements if _temporary(element)}


def _temporary(element: Element) -> bool:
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


def of_attributes(events: Sequence[Event], now: float) -> Iterator[Origin]:
    """Of transient standby and maintenance. crmsh bypasses the daemon that logs them, so an old line
    proves nothing. A daemon that starts logs the existing ones as new."""
    latest = {
        f"{name}[{event.values['node']}]": (event.time, event.values[name])
        for event in events
        for name in ("standby", "maintenance")
        if event.kind == "set-aside" and name in event.values
    }
    for key, (time, value) in latest.items():
        if boolean(value) and now - time < LEFT_OVER:
            yield Origin(key, time)


def of_stops(node: NodeSnapshot, events: Sequence[Event], boot: float) -> Iterator[Origin]:
    """From the logs, because systemd forgets the times of a stopped unit that is not enabled."""
    stack, services = node.facts.get(Stack), node.facts.get(Services)
    units = services.services if isinstance(services, Services) else ()
    if not isinstance(stack, Stack) or any(
        unit.active in ("failed", "activating") or unit.gave_up or unit.unmet_condition
        for unit in units
        if unit.name in STOPS and not unit.masked
    ):
        return
    events = [event for event in events if event.time >= boot]
    for name, process in (("corosync", stack.corosync), ("pacemaker", stack.pacemaker)):
        masked = any(unit.name == name and unit.masked for unit in units)
        if process is None and (time := _stopped(name, events, masked=masked)):
            users = [
                event.values["user"]
                for event in events
                if event.kind == "sudo"
                and time - STOPPING < event.time < time + 1
                and _STOP_COMMAND.match(event.values["command"])
            ]
            yield Origin(STOPS[name].key, time, exact=True, user=users[-1] if users else "")


def _stopped(name: str, events: Sequence[Event], *, masked: bool) -> float | None:
    """The first stop since the daemon was last started, unless a failure came with it. The stop of a
    masked unit always fails, as systemd then signals all of its processes at once."""
    working, stopping = _SIGNS[name]
    stop, ordered, running, failed = None, False, name == "pacemaker", False
    for event in events:
        own = event.kind in ("unit", "unit-failed") and unit_of(event) == name
        verb = event.values.get("verb") if own else None
        # A daemon still works while it waits for the resources to stop.
        if verb in ("Starting", "Started") or (event.kind == working and not ordered):
            stop, ordered, running, failed = None, False, True, False
        elif event.kind == name == "corosync":
            running = False  # `corosync -t` logs a start and a normal exit, too.
        elif verb == "Stopping" or (event.kind == stopping and running):
            stop, ordered = stop or event.time, ordered or verb == "Stopping"
        elif (own and not verb) or (event.kind in _FORCED and stop is None):
            failed = True
    return None if failed and not (masked and ordered) else stop
