"""Fence devices that the fencer cannot use, although a node depends on them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fence_device import FenceDevice, fence_devices
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import banned_from, bans
from hadoctor.source import Span


class Unusable(NamedTuple):
    """A device that is disabled, or else banned."""

    device: FenceDevice
    bans: tuple[Span, ...] = ()
    only_on: str = ""
    """Its target, if that is the only node from which it is not banned."""


def unusable_devices(pacemaker: Pacemaker, corosync: Corosync | None) -> Iterator[Unusable]:
    devices = fence_devices(pacemaker)
    if not devices or pacemaker.fencing is not True:
        return
    nodes = NodeNames(pacemaker, corosync)
    known = bans(pacemaker, nodes.members) if nodes.complete else {}
    members = set(nodes.members) if nodes.complete else set()
    found: list[Unusable] = []
    covered: set[str] = set()
    for device in devices:
        banned = banned_from(device.resource, known)
        left = frozenset(members - banned.keys())
        places = tuple(dict.fromkeys(one.span for one in banned.values()))
        if device.disabled:
            found.append(Unusable(device))
        elif members and not left:
            found.append(Unusable(device, places))
        elif len(members) > 1 and len(left) == 1 and left == device.targets:
            found.append(Unusable(device, places, nodes.members[next(iter(left))]))
        else:
            covered |= members if device.targets is None else device.targets
    for one in found:
        targets = one.device.targets
        if covered and (targets is None or targets <= covered):
            continue  # Another one does its work.
        if nodes.complete and targets and not any(map(nodes.has, targets)):
            continue  # FEN010 says that its nodes are gone.
        yield one
