"""Whether a lost node can be fenced. The scheduler only requests fencing; whether a device can do
it is up to the fencer, and a simulation assumes that it succeeds.

A device can fence a node if it is meant for that node, is not stopped on purpose, and may be used
on one of the remaining nodes. A topology level works if all its devices do.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.model.pacemaker.fence_device import KDUMP, FenceDevice, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import banned_from, bans
from hadoctor.model.pacemaker.watchdog import self_fencing


class Fencing:
    """The fencing of a cluster."""

    def __init__(self, pacemaker: Pacemaker, nodes: Iterable[str]) -> None:
        """`nodes`: the nodes that run corosync."""
        self.on = pacemaker.fencing is not False
        self.watchdog = self_fencing(pacemaker)
        self._pacemaker = pacemaker
        self._nodes = {name.lower() for name in nodes}
        self._bans = bans(pacemaker, self._nodes)
        self.devices = fence_devices(pacemaker)

    @property
    def possible(self) -> bool:
        """Whether there is any fence device. Without one, Pacemaker starts nothing."""
        return bool(self.devices) or self.watchdog

    def why_not(self, lost: str) -> str:
        """Why a node cannot be fenced; empty if it can, according to the configuration."""
        if self.watchdog:
            return ""
        lost = lost.lower()
        faults = {d.id: self._fault(d, lost) for d in self.devices}
        levels = self._levels(lost)
        if levels is None:
            return ""
        if not levels:
            if not all(faults.values()):
                return ""
            return "; ".join(dict.fromkeys(f for f in faults.values() if f))
        for level in levels:
            if not any(faults.get(id_, f"there is no device '{id_}'") for id_ in level):
                return ""
        return "no level of the fencing topology works: " + "; ".join(
            dict.fromkeys(
                fault
                for level in levels
                for id_ in level
                if (fault := faults.get(id_, f"there is no device '{id_}'"))
            )
        )

    def _fault(self, device: FenceDevice, lost: str) -> str:
        """Why a device cannot fence a node."""
        if device.type == KDUMP:
            return f"'{device.id}' only waits for a crash dump"
        if device.disabled:
            return f"'{device.id}' is stopped"
        if device.targets is not None and lost not in device.targets:
            return f"'{device.id}' does not fence this node"
        left = self._nodes - {lost}
        if left and left <= set(banned_from(device.resource, self._bans)):
            return f"'{device.id}' is not allowed on any other node"
        return ""

    def _levels(self, lost: str) -> list[tuple[str, ...]] | None:
        """The devices of each level for a node; None if an attribute selects them."""
        found: list[tuple[str, ...]] = []
        for level in self._pacemaker.fencing_levels:
            target, pattern = level.get("target"), level.get("target-pattern")
            if level.get("target-attribute") is not None:
                return None
            if pattern is not None and not _plain(pattern):
                return None
            matches = target is not None and target.lower() == lost
            matches |= (
                pattern is not None and re.fullmatch(pattern, lost, re.IGNORECASE) is not None
            )
            if matches:
                devices = (level.get("devices") or "").split(",")
                found.append(tuple(id_.strip() for id_ in devices if id_.strip()))
        return found


def _plain(pattern: str) -> bool:
    """Whether a pattern is simple enough to evaluate."""
    return len(pattern) < 100 and re.fullmatch(r"[\w-]*(?:\.\*)?[\w-]*", pattern) is not None
