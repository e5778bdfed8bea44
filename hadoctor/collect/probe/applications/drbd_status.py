"""Reads the state of DRBD. It never brings a resource up or connects it."""

from __future__ import annotations

import re
from typing import Any

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.failed_queries import is_unanswered
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import DRBD_CLIENT, Drbd, DrbdPeer, DrbdResource

_MINOR = re.compile(r" *(\d+): cs:(\w+) ro:(\w+)/(\w+) ds:(\w+)/(\w+)")
"""A device in /proc/drbd. The groups are: 1 minor number, 2 connection state, 3 and 4 the roles of this
node and its peer, 5 and 6 their disk states."""


def drbd(world: World) -> Drbd | Unknown:
    data = world.read("/proc/drbd", 1 << 20)
    if isinstance(data, Unknown):
        return data if is_unanswered(data) else Unknown("the kernel module of DRBD is not loaded")
    text = data.decode("utf-8", "replace")
    if re.match(r"version: 8\.", text):
        return read_proc_drbd(text)
    result = run_checked(world, "drbdsetup", "status", "--json")
    if isinstance(result, Unknown):
        return result
    return read_drbd_status(result.out) or Unknown("drbdsetup status --json: no JSON")


def read_proc_drbd(text: str) -> Drbd:
    """Reads /proc/drbd of DRBD 8.4, which has minor numbers instead of names, and only one peer."""
    return Drbd(
        tuple(
            DrbdResource(
                f"drbd{row[1]}", row[3], (row[5],), (DrbdPeer("", row[2], row[4], (row[6],)),)
            )
            for row in map(_MINOR.match, text.splitlines())
            if row
        )
    )


def read_drbd_status(text: str) -> Drbd | None:
    """Reads the output of `drbdsetup status --json`. Returns None if it is not JSON."""
    import json

    try:
        document = json.loads(text)
    except (ValueError, RecursionError):
        return None
    return Drbd(tuple(_read_drbd_resource(resource) for resource in _json_objects(document)))


def _json_objects(value: Any) -> list[dict[str, Any]]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def _json_string(value: Any) -> str:
    return value if isinstance(value, str) else ""


def _read_drbd_resource(resource: dict[str, Any]) -> DrbdResource:
    return DrbdResource(
        _json_string(resource.get("name")),
        _json_string(resource.get("role")),
        tuple(_disk_state(device) for device in _json_objects(resource.get("devices"))),
        tuple(_read_drbd_peer(peer) for peer in _json_objects(resource.get("connections"))),
    )


def _disk_state(device: dict[str, Any]) -> str:
    """Returns the state of a device's disk, or `DRBD_CLIENT` if the node intentionally has no disk."""
    return DRBD_CLIENT if device.get("client") is True else _json_string(device.get("disk-state"))


def _read_drbd_peer(connection: dict[str, Any]) -> DrbdPeer:
    states = (
        _json_string(device.get("replication-state"))
        for device in _json_objects(connection.get("peer_devices"))
    )
    return DrbdPeer(
        _json_string(connection.get("name")),
        # A running resynchronization replaces the connection state, as in 8.4, which has a single state for
        # both.
        next(
            (state for state in states if state.startswith("Sync")),
            _json_string(connection.get("connection-state")),
        ),
        _json_string(connection.get("peer-role")),
        tuple(
            _json_string(device.get("peer-disk-state"))
            for device in _json_objects(connection.get("peer_devices"))
        ),
    )
