"""Finds what happened just before a node was lost, such as a command or a firewall reload. Only the
timing links these suspects to the loss.

The kinds of events, such as "nic-down", are defined in facts/logs/messages/."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from hadoctor.diagnosis.correlation import COMMAND_DELAY, Effect, effects_of_command, last_command
from hadoctor.diagnosis.history.merged_events import NodeEvent
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.diagnosis.history.sudo_commands import SudoCommand
from hadoctor.facts.logs.incidents import Step

OVERLOAD_WINDOW = 120.0
"""Seconds before a loss in which signs of overload count."""
_GUEST_INTERFACES = ("veth", "tap", "vnet", "fwbr", "fwln", "fwpr", "docker")
"""The prefixes of interfaces that come and go with virtual machines and containers."""


class NetworkSuspect(NamedTuple):
    """An action or event that probably caused a network failure."""

    node: str
    text: str
    """A clause: "alice reloaded nftables on node2"."""
    steps: tuple[Step, ...]
    advice: str = ""


def find_network_suspect(
    index: EventIndex, nodes: Collection[str], onset: float, noticed: float
) -> NetworkSuspect | None:
    """Returns what probably caused a network failure, or None.

    `onset` is when the failure began, and `noticed` when the cluster noticed it. `nodes` are the nodes whose
    own connection may have failed."""
    since = onset - COMMAND_DELAY
    units = index.find("network-unit", since=since, until=noticed)
    unit = next((unit for unit in reversed(units) if unit.node in nodes), None)
    if unit:
        return _unit_suspect(index, unit)
    if command := last_command(index.commands(since, noticed), Effect.CONNECTIVITY):
        is_firewall = Effect.FIREWALL in effects_of_command(command.text)
        return _command_suspect(command, _firewall_advice(command.node) if is_firewall else "")
    downs = index.find("nic-down", since=onset - 5, until=noticed)
    downs = [down for down in downs if not down.get("interface").startswith(_GUEST_INTERFACES)]
    if down := next((down for down in downs if down.node in nodes), None):
        interface = (
            f"interface {down.get('interface')}" if down.get("interface") else "the interface"
        )
        how = "hung" if down.get("hung") else "went down"
        check = "the driver and firmware" if down.get("hung") else "the cable and the switch port"
        step = down.step(f"{interface} {how}", decisive=True)
        advice = f"check {check} of {interface} on {down.node}"
        return NetworkSuspect(down.node, f"{interface} on {down.node} {how}", (step,), advice)
    # Packets of another cluster may have been rejected all along. So a rejection counts only if the first
    # one of the last minutes comes with the onset.
    rejected = index.first("key-differs", since=onset - OVERLOAD_WINDOW, until=noticed)
    if rejected and rejected.time >= onset - 1:
        step = rejected.step("could not authenticate packets", decisive=True)
        advice = "compare the authkey and the crypto settings of all nodes"
        return NetworkSuspect(rejected.node, f"{rejected.node} {step.text}", (step,), advice)
    return None


def overload_steps(index: EventIndex, node: str, onset: float, until: float) -> list[Step]:
    """Returns the signs of overload on a node, or of a lossy network: the first one of each kind."""
    kinds = ("kernel-stalled", "task-hung", "oom-kill", "pve-task", "retransmits", "paused")
    by_kind: dict[str, Step] = {}
    for event in index.find(*kinds, on=node, since=onset - OVERLOAD_WINDOW, until=until):
        if text := _describe_overload(event):
            by_kind.setdefault(event.kind, event.step(text))
    return list(by_kind.values())


def pause_advice(node: str) -> str:
    """Returns the advice on a pause of corosync that is not known to be the cause."""
    return f"check the load of {node}, whose corosync was not scheduled"


def _command_suspect(command: SudoCommand, advice: str) -> NetworkSuspect:
    text = f"{command.user} ran '{command.text}' on {command.node}"
    return NetworkSuspect(command.node, text, (command.step(),), advice)


def _unit_suspect(index: EventIndex, event: NodeEvent) -> NetworkSuspect:
    """Returns the suspect for a start, stop or reload of a firewall or network unit."""
    name = event.get("firewall") or event.get("network")
    # Before release 250, systemd logs the description of a unit instead of its name. The only such text
    # with spaces here is "Raise network interfaces", for networking.service.
    name = "networking" if " " in name else name
    verb = {"reloading": "reloaded", "stopping": "stopped"}.get(
        event.get("verb").lower(), "started"
    )
    unit = f"the firewall ({name})" if event.get("firewall") else name
    advice = f"use maintenance mode before changing the network of {event.node}"
    advice = _firewall_advice(event.node) if event.get("firewall") else advice
    step = event.step(f"{unit} was {verb}", decisive=True)
    recent = reversed(index.commands(event.time - 5, event.time + 1))
    command = next((ran for ran in recent if ran.node == event.node and name in ran.text), None)
    if command:
        text = f"{command.user} {verb} {unit} on {event.node}"
        return NetworkSuspect(event.node, text, (command.step(),), advice)
    return NetworkSuspect(event.node, f"{unit} on {event.node} was {verb}", (step,), advice)


def _firewall_advice(node: str) -> str:
    return f"allow corosync's ports (by default UDP 5405) in the firewall rules of {node}"


def _describe_overload(event: NodeEvent) -> str:
    """Returns a description of a sign of overload, or an empty string if the event is not one."""
    if event.kind == "paused":
        return "corosync logged that it was not scheduled"
    if event.kind == "pve-task":
        return "began a backup" if event.get("task") == "vzdump" else ""
    time = format_duration(float(event.get("seconds") or 0))
    return {
        "kernel-stalled": f"a CPU was stuck for {time}",
        "task-hung": f"{event.get('process')} was blocked for more than {time}",
        "oom-kill": f"ran out of memory, and the kernel killed {event.get('process')}",
        "retransmits": "had to retransmit messages",
    }[event.kind]
