"""Finds the nodes for which a commit makes a fence device switch another machine.

Such a device still starts, so only the next fencing would show a mistake."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.work.step import Harm

_ADDRESSES = ("ip", "ipaddr", "ilo_hostname")


class _Machine(NamedTuple):
    address: str
    plug: str


def changed_fence_targets(old: Pacemaker, new: Pacemaker) -> Iterator[Risk]:
    before, after = _machines(old), _machines(new)
    nodes = []
    for node, machines in after.items():
        earlier = before.get(node, set())
        added = machines - earlier
        names_another_node = any(machine.plug in after.keys() - {node} for machine in added)
        if names_another_node or (added and earlier - machines):
            nodes.append(node)
    if nodes and new.is_fencing_enabled is not False:
        text = (
            f"a fence device will use another address or plug for {listed(nodes)}. If that is wrong, it"
            " will switch off another machine, so test fencing afterwards"
        )
        yield Risk(text, needs_person=True, harm=Harm.SECOND_INSTANCE, subjects=tuple(nodes))


def _machines(pacemaker: Pacemaker) -> dict[str, set[_Machine]]:
    """Returns what the devices would switch for each node, in lower case."""
    machines: dict[str, set[_Machine]] = {node.name.lower(): set() for node in pacemaker.members}
    for device in fence_devices(pacemaker):
        address = next(filter(None, map(device.text, _ADDRESSES)), "")
        fixed = device.text("plug") or device.text("port")
        for node in machines.keys() & (machines if device.targets is None else device.targets):
            plug = fixed or device.host_map.ports.get(node, node)
            machines[node].add(_Machine(address.lower(), plug.lower()))
    return machines
