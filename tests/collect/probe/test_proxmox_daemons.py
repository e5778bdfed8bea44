"""What the probe makes of the units and processes of Proxmox VE's daemons."""

from __future__ import annotations

from hadoctor.collect.probe.files import proxmox_daemons as probe
from hadoctor.collect.probe.tasks.processes import ServiceProcesses
from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.node.files import PveDaemon
from tests.repair.tables import table

from .worlds import world

ACTIVE, RUNNING = {"ActiveState": "active"}, PveDaemon("pvestatd", "active")


@table("unit, states, expected", {
    "it is running": (ACTIVE, "S", RUNNING),
    "it waits briefly for a disk": (ACTIVE, "DDS", RUNNING),
    "it keeps waiting": (ACTIVE, "D" * 10, RUNNING._replace(is_blocked=True)),
    "a signal has stopped it": (ACTIVE, "T", RUNNING._replace(is_frozen=True)),
    "systemd has frozen it": ({**ACTIVE, "FreezerState": "frozen"}, "S", RUNNING._replace(state="frozen")),
    "it is masked": ({**ACTIVE, "LoadState": "masked"}, "S", RUNNING._replace(is_masked=True)),
})  # fmt: skip
def test_the_state(unit, states, expected, monkeypatch):
    monkeypatch.setattr(probe, "show_units", lambda *_: {"pvestatd.service": unit})
    machine, samples = world(), iter(states)
    machine.on_node = lambda *_: (ServiceProcesses(1, states == "T", 60.0, ()),)
    machine.processes = lambda _: (ProcessInfo("pvestatd", 7, state=next(samples)),)
    assert probe.proxmox_daemons(machine) == (expected,)


def test_nothing_is_known_without_systemd():
    assert probe.proxmox_daemons(world()) is None
