"""What was logged just before an operation failed, and how long each service did not run."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import (
    ROUNDED,
    Outage,
    Seen,
    Step,
    Trigger,
    Typed,
    between,
    merged,
)
from hadoctor.diagnosis.history.resources.chains import Chain
from hadoctor.diagnosis.history.resources.changes import SLOW
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, Operation, Plan
from hadoctor.facts.logs.events import NodeLog

# What the agent, systemd, the kernel and sudo logged just before an operation failed.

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
        self._commands = [command for command in commands if _ends_something(command)]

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
            Testimony(command.step(), f"{command.user} ran `{command.text}`")
            for command in self._commands[begin:end]
            if command.node == failure.node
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


# How long each service of an incident did not run.

_RUNS = ("start", "monitor", "probe", "migrate_from")


class _Break(NamedTuple):
    """A sign that a resource did not serve. It went down between `earliest` and `latest`."""

    resource: str
    node: str
    earliest: float
    latest: float
    noticed: float


class Services:
    """When each resource was seen to work."""

    def __init__(
        self, operations: Sequence[Operation], plans: Sequence[Plan], devices: Container[str]
    ):
        self.devices = devices
        actions = [action for plan in plans for action in plan.actions]
        self.promotable = {action.resource for action in actions if action.promotable}
        self.clones = self.promotable | {action.resource for action in actions if action.clone}
        self._working: dict[tuple[str, str], list[Operation]] = defaultdict(list)
        for operation in sorted(operations, key=lambda one: one.done):
            tasks = ("promote",) if operation.resource in self.promotable else _RUNS
            if operation.succeeded and operation.task in tasks:
                self._working[self._key(operation.resource, operation.node)].append(operation)

    def outages(self, chain: Chain) -> tuple[list[Outage], list[str]]:
        """Also the resources whose return only the missing log of the DC would show."""
        found: dict[tuple[tuple[str, str], float | None], Outage] = {}
        planned, hidden = any(plan.seen for plan in chain.plans), []
        hearsay = any(failure.evidence.kind == "fail-count" for failure in chain.failures)
        for one in sorted(self._breaks(chain), key=lambda one: one.noticed):
            working = self._working[self._key(one.resource, one.node)]
            index = bisect_left(working, one.noticed, key=lambda one: one.done)
            later = (working[at] for at in range(index, len(working)))
            back = next((done for done in later if not _came_before(done, one)), None)
            if not planned and (hearsay or not back or back.done > chain.last):
                hidden.append(one.resource)
                continue
            earliest = max(one.earliest, working[index - 1].done) if index else one.earliest
            key = (self._key(one.resource, one.node), back.done if back else None)
            old = found.get(key) or Outage(
                one.resource, earliest, one.latest, key[1], one.node, back.node if back else ""
            )
            latest = min(old.latest, one.latest, key[1] or one.latest)
            found[key] = old._replace(earliest=min(old.earliest, earliest, latest), latest=latest)
        known = {one.resource for one in found.values()}
        return list(found.values()), [one for one in dict.fromkeys(hidden) if one not in known]

    def _key(self, resource: str, node: str) -> tuple[str, str]:
        """Each instance of a clone is a service, but a promotable clone is only its primary."""
        return resource, node if resource in self.clones and resource not in self.promotable else ""

    def _breaks(self, chain: Chain) -> Iterator[_Break]:
        primaries = {(action.resource, action.source) for action in chain.actions if action.primary}
        primaries |= {
            (failure.resource, failure.node)
            for failure in chain.failures
            if failure.task == "promote"
        }
        restarted = {
            (action.resource, action.target) for action in chain.actions if action.disturbs
        }
        restarted |= {(failure.resource, failure.node) for failure in chain.failures}
        for one in (*_of_operations(chain), *_of_losses(chain)):
            if one.resource in self.promotable:
                counts = (one.resource, one.node) in primaries
            else:
                counts = one.resource not in self.clones or (one.resource, one.node) in restarted
            if counts and one.resource not in self.devices:
                yield one


def _came_before(working: Operation, sign: _Break) -> bool:
    """Without fractions, a check can have the same time as the stop that followed it."""
    is_check = working.task in ("monitor", "probe")
    return is_check and (working.node, working.done) == (sign.node, sign.noticed)


def may_have_hung(failure: Operation) -> bool:
    """Returns whether the logs leave open how long the operation ran. The DC calls a timeout an error."""
    if failure.timeout or failure.reason or failure.failure == NOT_RUNNING:
        return False
    return failure.failure == TIMED_OUT or failure.evidence.kind != "result"


def _of_operations(chain: Chain) -> Iterator[_Break]:
    # A live migration ends with a stop on the old node.
    arrived = {
        (operation.resource, operation.plan and operation.plan.time)
        for operation in chain.operations
        if _migrated(operation)
    }
    failing: _Break | None = None
    for one in sorted(
        {*chain.failures, *chain.operations}, key=lambda one: (one.time, not one.failure)
    ):
        if one.failure and one.task == "monitor":
            latest = one.done - one.timeout
            unknown = SLOW if may_have_hung(one) else 0
            earliest = latest - unknown - (one.interval or SLOW)
            failing = _Break(one.resource, one.node, earliest, latest, one.done)
            yield failing
        elif (
            one.task in ("stop", "demote")
            and (one.resource, one.plan and one.plan.time) not in arrived
        ):
            # What is stopped before the failed resource depends on it, and was down with it.
            depends = failing and one.time - failing.noticed < SLOW and one.node == failing.node
            earliest = failing.earliest if failing and depends else one.time
            yield _Break(one.resource, one.node, earliest, one.done, one.time)
            failing = None if failing and one.resource == failing.resource else failing
        elif one.failure and one.task in ("start", "promote"):
            yield _Break(one.resource, one.node, one.time, one.time, one.done)


def _migrated(one: Operation) -> bool:
    return one.task.startswith("migrate") and not one.failure


def _of_losses(chain: Chain) -> Iterator[_Break]:
    operations = chain.operations
    stopped = {
        (operation.resource, operation.node)
        for operation in operations
        if operation.task in ("stop", "demote")
    }
    started = {
        operation.resource: operation
        for operation in reversed(operations)
        if operation.task in ("start", "promote")
    }
    elsewhere = {resource for resource, _ in stopped} | {
        failure.resource for failure in chain.failures
    }
    for loss in chain.losses:
        orderly = loss.incident.trigger is Trigger.SHUT_DOWN and loss.ordered is None
        left = {
            action.resource: plan.time
            for plan in reversed(chain.plans)
            for action in plan.actions
            if action.source == loss.node and loss.earliest <= plan.time + SLOW
            if plan.time <= (loss.back or plan.time)
        }
        if not any(plan.seen for plan in chain.plans):
            left |= {name: one.time for name, one in started.items() if name not in elsewhere}
        for resource, noticed in left.items():
            if orderly and ((resource, loss.node) in stopped or resource not in started):
                continue
            # A node that returns before it is fenced keeps its resources.
            if loss.back and not loss.incident.fenced and resource not in started:
                continue
            latest = started[resource].time if orderly else loss.latest
            # A remote node is gone with its connection, long before it is fenced.
            gone = [
                failure.done - failure.timeout
                for failure in chain.failures
                if failure.resource == loss.node
            ]
            yield _Break(resource, loss.node, min([loss.earliest, *gone]), latest, noticed)
