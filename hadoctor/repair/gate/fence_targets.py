"""Finds the nodes for which a commit makes a fence device switch another machine.

Such a device still starts, so only the next fencing would show a mistake."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker.fencing import BOARD_AGENTS, fence_devices
from hadoctor.model.pacemaker.identities import BOARD
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.work.step import Harm

_ADDRESS_PARTS = ("ipport", "target", "systems_uri", "module_name", "hostlist")
"""The further parameters that choose a machine."""


class _Machine(NamedTuple):
    address: tuple[str, ...]
    plug: str


def changed_fence_targets(old: Pacemaker, new: Pacemaker) -> Iterator[Risk]:
    before, after = _machines(old), _machines(new)
    nodes = []
    for node, machines in after.items():
        earlier = before.get(node, set())
        added = machines - earlier
        is_of_another_node = any(
            machine.plug == other or machine in after[other]
            for machine in added
            for other in after.keys() - {node}
        )
        if is_of_another_node or (added and earlier - machines):
            nodes.append(node)
    if nodes:
        text = (
            f"a fence device will use another address or plug for {listed(nodes)}. If that is wrong, it"
            " will switch off another machine, so test fencing afterwards"
        )
        yield Risk(text, needs_person=True, harm=Harm.SECOND_INSTANCE, subjects=tuple(nodes))


def _machines(pacemaker: Pacemaker) -> dict[str, set[_Machine]]:
    """Returns what the devices would switch for each node, in lower case."""
    machines: dict[str, set[_Machine]] = {node.name.lower(): set() for node in pacemaker.members}
    for device in fence_devices(pacemaker):
        host = next(filter(None, map(device.text, BOARD.names.split())), "")
        address = (host.lower(), *(device.text(name) or "" for name in _ADDRESS_PARTS))
        # A management board switches its own machine, whichever node it is asked for.
        is_board = bool(host and BOARD_AGENTS.fullmatch(device.type))
        fixed = device.text("plug") or device.text("port")
        for node in machines.keys() & (machines if device.targets is None else device.targets):
            plug = fixed or device.host_map.ports.get(node, "" if is_board else node)
            machines[node].add(_Machine(address, plug.lower()))
    return machines
