"""Reads the state of DRBD. It never brings a resource up or connects it."""

from __future__ import annotations

import re
from typing import Any

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.failed_queries import best_effort, ignoring_failures, is_unanswered
from hadoctor.collect.probe.tasks.drbd_config import drbd_links
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import (
    DRBD_CLIENT,
    RESYNC_STATES,
    Drbd,
    DrbdLink,
    DrbdPeer,
    DrbdResource,
)
from hadoctor.facts.node.inapplicable import NO_DRBD

_MINOR = re.compile(r" *(\d+): cs:(\w+) ro:(\w+)/(\w+) ds:(\w+)/(\w+)( . s)?")
"""A device in /proc/drbd. The groups are: 1 minor number, 2 connection state, 3 and 4 the roles of this
node and its peer, 5 and 6 their disk states, 7 the flag for suspended I/O."""
_DEVICE = re.compile(r"(?m)^exists device name:(\S+) volume:\d+ minor:(\d+) ")


def drbd_with_links(world: World) -> Drbd | Unknown:
    """Returns the state with the configured connections. A node has those even without DRBD's module."""
    status, quiet = drbd(world), ignoring_failures(world)
    if isinstance(quiet.stat("/etc/drbd.conf"), Unknown):
        return status
    rows = quiet.on_node(drbd_links)
    if isinstance(rows, Unknown) or not rows:
        return status
    status = Drbd() if status == NO_DRBD else status
    links = tuple(DrbdLink(*row) for row in rows)
    return status if isinstance(status, Unknown) else status._replace(links=links)


def drbd(world: World) -> Drbd | Unknown:
    data = world.read("/proc/drbd", 1 << 20)
    if isinstance(data, Unknown):
        return data if is_unanswered(data) else NO_DRBD
    text = data.decode("utf-8", "replace")
    if re.match(r"version: 8\.", text):
        # `drbdsetup status` has the names too, but in 8.4 it omits a peer in the state StandAlone.
        events = run_checked(best_effort(world), "drbdsetup", "events2", "--now")
        status = read_proc_drbd(text)._replace(command="cat /proc/drbd")
        return status if isinstance(events, Unknown) else _with_names(status, events.out)
    result = run_checked(world, "drbdsetup", "status", "--json")
    if isinstance(result, Unknown):
        return result
    return read_drbd_status(result.out) or Unknown("drbdsetup status --json: no JSON")


def read_proc_drbd(text: str) -> Drbd:
    """Reads /proc/drbd of DRBD 8.4, which has minor numbers instead of names, and only one peer."""
    return Drbd(
        tuple(
            DrbdResource(
                name=f"drbd{row[1]}",
                role=row[3],
                disks=(row[5],),
                peers=(DrbdPeer("", row[2], row[4], (row[6],)),),
                minors=(row[1],),
                is_suspended=bool(row[7]),
            )
            for row in map(_MINOR.match, text.splitlines())
            if row
        )
    )


def _with_names(status: Drbd, events: str) -> Drbd:
    """Joins the devices of /proc/drbd into the resources that `drbdsetup events2` names."""
    names = {f"drbd{minor}": name for name, minor in _DEVICE.findall(events)}
    volumes: dict[str, list[DrbdResource]] = {}
    for device in status.resources:
        volumes.setdefault(names.get(device.name, device.name), []).append(device)
    resources = []
    for name, devices in volumes.items():
        peers = [device.peers[0] for device in devices]
        peer = next((peer for peer in peers if peer.connection != "Connected"), peers[0])
        peer = peer._replace(disks=tuple(other.disks[0] for other in peers))
        disks = tuple(device.disks[0] for device in devices)
        minors = tuple(device.minors[0] for device in devices)
        resources.append(devices[0]._replace(name=name, disks=disks, peers=(peer,), minors=minors))
    return status._replace(resources=tuple(resources))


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
    devices = _json_objects(resource.get("devices"))
    return DrbdResource(
        _json_string(resource.get("name")),
        _json_string(resource.get("role")),
        tuple(_disk_state(device) for device in devices),
        tuple(_read_drbd_peer(peer) for peer in _json_objects(resource.get("connections"))),
        has_quorum=all(device.get("quorum") is not False for device in devices),
        is_suspended=resource.get("suspended") is True,
    )


def _disk_state(device: dict[str, Any], prefix: str = "") -> str:
    """Returns the state of a device's disk, or `DRBD_CLIENT` if the node intentionally has no disk."""
    is_client = device.get(f"{prefix}client") is True
    return DRBD_CLIENT if is_client else _json_string(device.get(f"{prefix}disk-state"))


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
            (state for state in states if state.startswith(RESYNC_STATES)),
            _json_string(connection.get("connection-state")),
        ),
        _json_string(connection.get("peer-role")),
        tuple(
            _disk_state(device, "peer-") for device in _json_objects(connection.get("peer_devices"))
        ),
    )
