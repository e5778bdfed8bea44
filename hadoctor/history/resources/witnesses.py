"""What the agent, systemd, the kernel and sudo logged just before an operation failed."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.history.commands import Typed
from hadoctor.history.evidence import ROUNDED, Seen, between, merged
from hadoctor.history.incident import Step
from hadoctor.history.logged import NodeLog
from hadoctor.history.resources.changes import SLOW
from hadoctor.history.resources.operations import Operation

_AGENT = ("agent-logged", "agent-error")
_HOST = ("oom-kill", "unit-died", "nic-down")
_PIPED = 0.05
"""Seconds that an agent's message may take to reach the log."""
_KILLING = ("kill", "pkill", "killall", "umount", "ifdown")
_MANAGING = {"systemctl", "service", "ip", "nmcli", "docker", "podman", "virsh", "drbdadm"}
_MANAGING |= {"pg_ctl", "pg_ctlcluster", "mysqladmin", "apachectl"}
_ENDING = {"stop", "kill", "restart", "del", "delete", "flush", "down", "destroy", "shutdown"}


class Testimony(NamedTuple):
    step: Step
    because: str
    """Follows "probably because"; empty unless it names what brought the service down."""


class Witnesses:
    def __init__(self, logs: Sequence[NodeLog], commands: Sequence[Typed]) -> None:
        self._agents, self._host = merged(logs, _AGENT), merged(logs, _HOST)
        self._commands = [one for one in commands if _ends_something(one)]

    def of_agent(self, failure: Operation) -> Seen | None:
        """Its last error during the operation. Agents also log errors when they succeed."""
        began = failure.began or failure.done - (failure.timeout or 3 * ROUNDED)
        ended = failure.done + (_PIPED if failure.done % 1 else ROUNDED)
        for one in reversed(between(self._agents, began - ROUNDED, ended)):
            same = (one.node, one.get("resource")) == (failure.node, failure.resource)
            if same and one.get("action") in ("", failure.task.replace("probe", "monitor")):
                return one
        return None

    def of_host(self, failure: Operation) -> list[Testimony]:
        """Since the monitor last succeeded; the most telling first."""
        waited = failure.timeout + (failure.interval or SLOW) + ROUNDED
        first = failure.began or failure.done - waited
        begin = bisect_left(self._commands, first, key=lambda one: one.time)
        end = bisect_right(self._commands, failure.done, key=lambda one: one.time)
        found = [
            Testimony(one.step(), f"{one.user} ran `{one.text}`")
            for one in self._commands[begin:end]
            if one.node == failure.node
        ][-1:]
        there = [
            one for one in between(self._host, first, failure.done) if one.node == failure.node
        ]
        return [*found, *_of_host({one.kind: one for one in there}, failure.resource)]


def _of_host(last: dict[str, Seen], resource: str) -> Iterator[Testimony]:
    if one := last.get("oom-kill"):
        text = f"ran out of memory, and the kernel killed {one.get('process')}"
        yield Testimony(one.step(text, decisive=True), f"the node {text}")
    if one := last.get("unit-died"):
        text = f"the main process of {one.get('unit')}.service ended ({one.get('code')}, {one.get('status')})"
        # The logs do not say which unit a resource manages.
        is_its = one.get("unit").partition("@")[0].lower() in resource.lower()
        yield Testimony(one.step(text, decisive=is_its), text if is_its else "")
    if one := last.get("nic-down"):
        yield Testimony(one.step("a network interface went down"), "")


def _ends_something(command: Typed) -> bool:
    managing = command.tool in _MANAGING and bool(_ENDING & set(command.words))
    return managing or command.tool in _KILLING
