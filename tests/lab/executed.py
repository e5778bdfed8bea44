"""The actions that Pacemaker has executed, according to the log of each machine.

A log survives a reboot, and has every action. The CIB, which hadoctor reads, has only the last ones."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from .cluster import Cluster
from .inside import peek

_LOG = "root/var/log/pacemaker/pacemaker.log"
_OF_RESOURCES = (
    # A stop interrupts the service even if it fails, but a start counts only if it succeeds.
    re.compile(r"executing - rsc:(\S+) action:(stop|demote) "),
    re.compile(r"(\S+) (start|promote) \(call .*\) exited with status 0 "),
)
_FAILED_START = re.compile(r"(\S+) start \(call .*\) exited with status [1-9]")
_FENCING = re.compile(r"Operation '(?:reboot|off)' targeting (\S+) (?:by|on) .*: OK")
_FENCING_OF_A_GUEST = re.compile(r"\bFence \((?:reboot|off)\) (\S+) \(resource: (\S+)\)")


class Action(NamedTuple):
    """`subject` is a resource, or the target if `task` is "fence"."""

    task: str
    subject: str
    machine: str


def logs(cluster: Cluster) -> dict[str, str]:
    """Returns the log of each machine. That of a machine that is off is empty."""
    return {machine.name: peek(machine.pid, _LOG) for machine in cluster.machines}


def actions_between(earlier: dict[str, str], later: dict[str, str]) -> list[Action]:
    """Returns the actions that only the later logs have. Those of one machine are in order."""
    new = {machine: log.removeprefix(earlier[machine]) for machine, log in later.items()}
    actions = [action for machine, log in new.items() for action in _actions(machine, log)]
    # No fencer is involved for a guest: the scheduler decides it, and the stop of its machine does it.
    stopped = {action.subject for action in actions if action.task == "stop"}
    for machine, log in new.items():
        guests = dict(_FENCING_OF_A_GUEST.findall(log))
        actions += [Action("fence", name, machine) for name, vm in guests.items() if vm in stopped]
    return actions


def _actions(machine: str, log: str) -> Iterator[Action]:
    for line in log.splitlines():
        for pattern in _OF_RESOURCES:
            if found := pattern.search(line):
                yield Action(found[2], found[1], machine)
        if found := _FAILED_START.search(line):
            yield Action("failed start", found[1], machine)
        if found := _FENCING.search(line):
            yield Action("fence", found[1], machine)
