"""Puts into words what /etc/pve and the HA guests of Proxmox VE do, and what must follow an edit."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping

from hadoctor.command import Instructions, instruction, sh
from hadoctor.diagnosis.proxmox.services import PveServices
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF, PROXMOX_CONF, RELOAD_LOCAL_CONF, FolderState
from hadoctor.phrase import listed

_MAX_NAMES = 6
_MAX_PLACES = 5
_FOLDER_PHRASES = {
    FolderState.SEPARATE: "separate from the cluster's on {}",
    FolderState.FROZEN: "frozen on {}",
    FolderState.DOWN: "down on {}",
    FolderState.BLOCKED: "blocked on {}, where each write hangs",
    FolderState.READ_ONLY: "read-only on {}, where no guest can be started or changed",
    FolderState.WRITABLE: "writable on {}",
}


def service_clauses(services: PveServices) -> Iterator[str]:
    """Yields the parts of the line `services`, the most urgent first."""
    if services.may_reset:
        is_blocked = FolderState.BLOCKED in services.folders
        yield _reset_clause(services.may_reset, "last write" if is_blocked else "loss of quorum")
    yield folder_clause(services)
    if services.guests:
        yield _guest_clause(services)


def _reset_clause(nodes: Mapping[str, tuple[str, ...]], event: str) -> str:
    when = f"within a minute of the {event}"
    if len(nodes) > 1:
        return f"the HA watchdog may reset {listed(nodes, _MAX_NAMES)} {when}"
    ((node, guests),) = nodes.items()
    return f"{node} has the HA {_guests(guests)}, so its watchdog may reset it {when}"


def folder_clause(services: PveServices) -> str:
    phrases = [
        _FOLDER_PHRASES[state].format(listed(nodes, _MAX_NAMES))
        for state, nodes in services.folders.items()
    ]
    if not services.is_confirmed:
        # The writable nodes come last.
        phrases[-1] = f"apparently {phrases[-1]}"
    if services.unshared:
        phrases.insert(0, f"down or separate on {listed(services.unshared, _MAX_NAMES)}")
    if services.unread:
        phrases.append(f"not checked on {listed(services.unread, _MAX_NAMES)}")
    return f"/etc/pve is {', and '.join(phrases)}"


def _guests(names: tuple[str, ...]) -> str:
    return f"{'guests' if names[1:] else 'guest'} {listed(names, _MAX_NAMES)}"


def _guest_clause(services: PveServices) -> str:
    places: dict[tuple[str, str], list[str]] = {}
    for guest in sorted(
        services.guests, key=lambda guest: guest.state == "started" or guest.is_stopped
    ):
        places.setdefault((guest.node, guest.state), []).append(guest.id)
    parts = [
        f"{listed(names, 3)} on {node}{'' if state == 'started' else f' ({state})'}"
        for (node, state), names in places.items()
    ]
    more = ", …" if parts[_MAX_PLACES:] else ""
    when = "" if services.are_guests_current else " before the outage"
    return f"HA guests{when}: {', '.join(parts[:_MAX_PLACES])}{more}"


def after_edit(path: str) -> Instructions:
    """Returns which copy of corosync.conf `check --fix` has changed, and what must follow."""
    if os.path.realpath(path) == PROXMOX_CONF:
        return instruction(
            f"{path} is the cluster's copy, and Proxmox VE reloads it on all members. Raise its"
            " config_version, so that a node that is off cannot join with the old file."
            " To see whether corosync needs a restart",
            sh("hadoctor diagnose"),
        )
    if os.path.realpath(path) == LOCAL_CONF:
        return instruction(
            f"{path} is only this node's copy, and a restart of pve-cluster undoes the change."
            " Raise its config_version. Then, while /etc/pve is writable",
            RELOAD_LOCAL_CONF,
        )
    return instruction(
        f"Proxmox VE reads {PROXMOX_CONF}. Raise config_version; then, for the steps, on a node",
        sh("hadoctor plan -- {}", path),
    )
