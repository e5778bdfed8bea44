"""Predicts whether a lost node can be fenced, and which devices the fencer cannot use.

The scheduler only requests fencing; whether a device can do it is up to the fencer, and a simulation
assumes that it succeeds.

A device can fence a node if it is meant for that node, is not stopped on purpose, and may be used on
one of the remaining nodes. A topology level works if all its devices do."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.bans import banned_from, bans
from hadoctor.model.pacemaker.fencing import KDUMP_AGENT, FenceDevice, fence_devices
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import uses_watchdog_fencing
from hadoctor.source import Span


class UnusableDevice(NamedTuple):
    """A device that is disabled, or that the location constraints in `bans` keep from being used."""

    device: FenceDevice
    bans: tuple[Span, ...] = ()
    only_allowed_node: str = ""
    """The node that the device fences, if the device is banned from all other nodes."""


def unusable_devices(pacemaker: Pacemaker, corosync: Corosync | None) -> Iterator[UnusableDevice]:
    """Yields the disabled or banned devices, except those whose nodes another device can fence."""
    devices = fence_devices(pacemaker)
    if not devices or pacemaker.is_fencing_enabled is not True:
        return
    nodes = NodeNames(pacemaker, corosync)
    # Bans can only be judged if all nodes are known.
    all_bans = bans(pacemaker, nodes.members) if nodes.knows_all_nodes else {}
    members = set(nodes.members) if nodes.knows_all_nodes else set()
    candidates: list[UnusableDevice] = []
    # The nodes that the usable devices can fence.
    covered: set[str] = set()
    for device in devices:
        banned = banned_from(device.resource, all_bans)
        allowed_nodes = frozenset(members - banned.keys())
        spans = tuple(dict.fromkeys(location.span for location in banned.values()))
        if device.disabled:
            candidates.append(UnusableDevice(device))
        elif members and not allowed_nodes:
            candidates.append(UnusableDevice(device, spans))
        # The device may be used only on the one node that it fences, and that node may be the lost one.
        elif len(members) > 1 and len(allowed_nodes) == 1 and allowed_nodes == device.targets:
            candidates.append(
                UnusableDevice(device, spans, nodes.members[next(iter(allowed_nodes))])
            )
        else:
            covered |= members if device.targets is None else device.targets
    for candidate in candidates:
        targets = candidate.device.targets
        if covered and (targets is None or targets <= covered):
            continue  # Other devices can fence its nodes.
        if nodes.knows_all_nodes and targets and not any(map(nodes.has, targets)):
            continue  # Its nodes no longer exist, which rule FEN010 reports.
        yield candidate


class FencingPredictor:
    """Predicts from the configuration whether a lost node can be fenced."""

    def __init__(self, pacemaker: Pacemaker, nodes: Iterable[str]) -> None:
        """Collects the devices and their bans. `nodes` are the nodes that run corosync."""
        self.is_enabled = pacemaker.is_fencing_enabled is not False
        """Whether fencing is enabled, or may be."""
        self.uses_watchdog = uses_watchdog_fencing(pacemaker)
        """Whether a lost node fences itself with its watchdog."""
        self._pacemaker = pacemaker
        self._nodes = {name.lower() for name in nodes}
        self._bans = bans(pacemaker, self._nodes)
        self.devices = fence_devices(pacemaker)

    @property
    def has_fencing_method(self) -> bool:
        """Returns whether there is a fence device or watchdog fencing. If fencing is enabled without
        either, Pacemaker starts nothing."""
        return bool(self.devices) or self.uses_watchdog

    def why_not_fenceable(self, lost: str) -> str:
        """Returns why the node named `lost` cannot be fenced; empty if it can, according to the
        configuration."""
        if self.uses_watchdog:
            return ""
        lost = lost.lower()
        faults = {device.id: self._fault(device, lost) for device in self.devices}
        levels = self._levels(lost)
        # If it is unknown which levels apply, assume that fencing works.
        if levels is None:
            return ""
        # Without a topology for the node, one working device is enough.
        if not levels:
            if not all(faults.values()):
                return ""
            return "; ".join(dict.fromkeys(fault for fault in faults.values() if fault))
        # With a topology, all devices of one level must work.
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

    def usable_levels(self, lost: str) -> list[tuple[FenceDevice, ...]]:
        """Returns the sets of devices that could fence a node together. Without known levels, each device
        is a set of its own."""
        lost = lost.lower()
        usable = {device.id: device for device in self.devices if not self._fault(device, lost)}
        levels = self._levels(lost) or [(id_,) for id_ in usable]
        return [
            tuple(usable[id_] for id_ in level)
            for level in levels
            if level and usable.keys() >= set(level)
        ]

    def knows_levels(self, lost: str) -> bool:
        return self._levels(lost.lower()) is not None

    def is_banned(self, device: FenceDevice, node: str) -> bool:
        return node.lower() in banned_from(device.resource, self._bans)

    def _fault(self, device: FenceDevice, lost: str) -> str:
        """Returns why a device cannot fence a node; empty if it can."""
        if device.type == KDUMP_AGENT:
            return f"'{device.id}' only waits for a crash dump"
        if device.disabled:
            return f"'{device.id}' is stopped"
        if device.targets is not None and lost not in device.targets:
            return f"'{device.id}' does not fence this node"
        if level := device.read_only_level:
            return f"'{device.id}' is not allowed to control power with privlvl={level.value}"
        survivors = self._nodes - {lost}
        if survivors and all(self.is_banned(device, node) for node in survivors):
            return f"'{device.id}' is not allowed on any other node"
        return ""

    def _levels(self, lost: str) -> list[tuple[str, ...]] | None:
        """Returns the device ids of each topology level for a node; None if an attribute or a complex
        pattern selects the nodes of a level."""
        levels: list[tuple[str, ...]] = []
        for level in self._pacemaker.fencing_levels:
            target, pattern = level.get("target"), level.get("target-pattern")
            if level.get("target-attribute") is not None:
                return None
            if pattern is not None and not _is_simple_pattern(pattern):
                return None
            matches = target is not None and target.lower() == lost
            matches |= (
                pattern is not None and re.fullmatch(pattern, lost, re.IGNORECASE) is not None
            )
            if matches:
                devices = (level.get("devices") or "").split(",")
                levels.append(tuple(id_.strip() for id_ in devices if id_.strip()))
        return levels


def _is_simple_pattern(pattern: str) -> bool:
    """Returns whether a `target-pattern` is short and has only plain characters and at most one `.*`, so
    that it is safe to evaluate as a Python regular expression."""
    return len(pattern) < 100 and re.fullmatch(r"[\w-]*(?:\.\*)?[\w-]*", pattern) is not None
