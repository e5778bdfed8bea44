"""Calculates how long each service was down."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR
from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.changes import LONG_DELAY
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, LoggedOperation
from hadoctor.diagnosis.history.resources.plans import SchedulerPlan
from hadoctor.facts.logs.incidents import Outage, Trigger

_TASKS_PROVING_SERVICE = ("start", "monitor", "probe", "migrate_from")


class _Interruption(NamedTuple):
    """A sign that a resource was out of service. It went down between `earliest` and `latest`."""

    resource: str
    node: str
    earliest: float
    latest: float
    noticed_at: float
    """When the sign was logged. The next success after this time ends the outage."""


class ServiceTimeline:
    """Records when each resource was known to work, and derives the outages from that."""

    def __init__(
        self,
        operations: Sequence[LoggedOperation],
        plans: Sequence[SchedulerPlan],
        devices: Container[str],
    ):
        self.devices = devices
        """The names of the fence devices, which are not services."""
        actions = [action for plan in plans for action in plan.actions]
        self.promotable = {action.resource for action in actions if action.promotable}
        self.clones = self.promotable | {
            action.resource for action in actions if action.is_clone_instance
        }
        self._successes: dict[tuple[str, str], list[LoggedOperation]] = defaultdict(list)
        """For each service (see `_service_key`), the operations that show it working, in order of time."""
        for operation in sorted(operations, key=lambda operation: operation.end_time):
            tasks = (
                ("promote",) if operation.resource in self.promotable else _TASKS_PROVING_SERVICE
            )
            if operation.succeeded and operation.task in tasks:
                self._successes[self._service_key(operation.resource, operation.node)].append(
                    operation
                )

    def outages(self, chain: CausalChain) -> tuple[list[Outage], list[str]]:
        """Returns the outages in a chain, and the resources whose recovery only the missing log of the DC
        would show."""
        # The key is the service and the time of its recovery, so all signs before one recovery make one
        # outage.
        outages: dict[tuple[tuple[str, str], float | None], Outage] = {}
        has_dc_log, undetermined = any(plan.dc_announcement for plan in chain.plans), []
        only_fail_count = any(failure.best_event.kind == "fail-count" for failure in chain.failures)
        notes = (note for plan in chain.plans for note in plan.notes)
        ran_twice = {note.get("resource") for note in notes if note.kind == "too-active"}
        for sign in sorted(
            self._interruptions(chain), key=lambda sign: (sign.noticed_at, sign.resource, sign.node)
        ):
            successes = self._successes[self._service_key(sign.resource, sign.node)]
            index = bisect_left(successes, sign.noticed_at, key=lambda success: success.end_time)
            later = (successes[at] for at in range(index, len(successes)))
            recovery = next(
                (success for success in later if not _is_check_before_stop(success, sign)), None
            )
            # Without the DC's log, the resource may have been recovered on a node whose log is missing too.
            # So only a recovery within this chain counts, and none if a failure is known only from its fail
            # count.
            if not has_dc_log and (
                only_fail_count or not recovery or recovery.end_time > chain.last_activity
            ):
                undetermined.append(sign.resource)
                continue
            # The outage cannot have begun before the last success.
            earliest = max(sign.earliest, successes[index - 1].end_time) if index else sign.earliest
            key = (
                self._service_key(sign.resource, sign.node),
                recovery.end_time if recovery else None,
            )
            # Of several copies, the one that is started again is the service. The others were surplus.
            if recovery and key in outages and sign.resource in ran_twice:
                has_own_sign = outages[key].node_before == recovery.node
                if has_own_sign and sign.node != recovery.node:
                    continue
                if not has_own_sign and sign.node == recovery.node:
                    del outages[key]
            outage = outages.get(key) or Outage(
                resource=sign.resource,
                earliest_start=earliest,
                latest_start=sign.latest,
                end=key[1],
                node_before=sign.node,
                node_after=recovery.node if recovery else "",
            )
            # `key[1]` is the time of the recovery, if there was one.
            latest = min(outage.latest_start, sign.latest, key[1] or sign.latest)
            outages[key] = outage._replace(
                earliest_start=min(outage.earliest_start, earliest, latest), latest_start=latest
            )
        known = {outage.resource for outage in outages.values()}
        return list(outages.values()), [
            name for name in dict.fromkeys(undetermined) if name not in known
        ]

    def _service_key(self, resource: str, node: str) -> tuple[str, str]:
        """Returns the key of the service that a resource provides on a node. Each instance of a clone is a
        separate service, but a promotable clone is one service: its primary."""
        return resource, node if resource in self.clones and resource not in self.promotable else ""

    def _interruptions(self, chain: CausalChain) -> Iterator[_Interruption]:
        """Yields the signs that services were down. Fence devices, replicas and unaffected clone instances
        are left out."""
        primaries = {
            (action.resource, action.source) for action in chain.actions if action.is_primary
        }
        primaries |= {
            (failure.resource, failure.node)
            for failure in chain.failures
            if failure.task == "promote"
        }
        restarted = {
            (action.resource, action.target)
            for action in chain.actions
            if action.interrupts_service
        }
        restarted |= {(failure.resource, failure.node) for failure in chain.failures}
        for sign in (*_operation_interruptions(chain), *_loss_interruptions(chain)):
            if sign.resource in self.promotable:
                is_service = (sign.resource, sign.node) in primaries
            else:
                is_service = (
                    sign.resource not in self.clones or (sign.resource, sign.node) in restarted
                )
            if is_service and sign.resource not in self.devices:
                yield sign


def _is_check_before_stop(success: LoggedOperation, sign: _Interruption) -> bool:
    """Returns whether a successful monitor came just before the stop in `sign`, and so is not a recovery.
    With time stamps in whole seconds, both can have the same time."""
    is_check = success.task in ("monitor", "probe")
    return is_check and (success.node, success.end_time) == (sign.node, sign.noticed_at)


def may_have_hung(failure: LoggedOperation) -> bool:
    """Returns whether a failed operation may have timed out although the logs do not say how long it ran.
    The DC logs a timeout as a plain error."""
    if failure.timeout or failure.reason or failure.failure_text == NOT_RUNNING:
        return False
    # Only a "result" line, from the node that ran the operation, tells a timeout from an error.
    return failure.failure_text == TIMED_OUT or failure.best_event.kind != "result"


def _operation_interruptions(chain: CausalChain) -> Iterator[_Interruption]:
    """Yields the interruptions that failed operations, stops and demotions show."""
    # A live migration ends with a stop on the old node, which is no interruption. That stop is recognised
    # by its resource and its plan.
    migrated = {
        (operation.resource, operation.plan_event and operation.plan_event.time)
        for operation in chain.operations
        if _is_live_migration(operation)
    }
    # The last failed monitor, until its resource is stopped.
    failing: _Interruption | None = None
    for operation in sorted(
        {*chain.failures, *chain.operations},
        key=lambda operation: (operation.time, not operation.failure_text),
    ):
        if operation.failure_text and operation.task == "monitor":
            # The resource broke between the previous monitor and the start of this one.
            latest = operation.end_time - operation.timeout
            possible_hang = LONG_DELAY if may_have_hung(operation) else 0
            earliest = latest - possible_hang - (operation.interval or LONG_DELAY)
            failing = _Interruption(
                operation.resource, operation.node, earliest, latest, operation.end_time
            )
            yield failing
        elif (
            operation.task in ("stop", "demote")
            and (operation.resource, operation.plan_event and operation.plan_event.time)
            not in migrated
        ):
            # A resource that is stopped before the failed one depends on it, and was down together with it.
            depends = (
                failing
                and operation.time - failing.noticed_at < LONG_DELAY
                and operation.node == failing.node
            )
            earliest = failing.earliest if failing and depends else operation.time
            yield _Interruption(
                operation.resource, operation.node, earliest, operation.end_time, operation.time
            )
            failing = None if failing and operation.resource == failing.resource else failing
        elif operation.failure_text and operation.task in ("start", "promote"):
            yield _Interruption(
                operation.resource,
                operation.node,
                operation.time,
                operation.time,
                operation.end_time,
            )


def _is_live_migration(operation: LoggedOperation) -> bool:
    return operation.task.startswith("migrate") and not operation.failure_text


def _loss_interruptions(chain: CausalChain) -> Iterator[_Interruption]:
    """Yields the interruptions of the resources that ran on lost nodes."""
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
    stopped_or_failed = {resource for resource, _ in stopped} | {
        failure.resource for failure in chain.failures
    }
    for loss in chain.losses:
        orderly = loss.incident.trigger is Trigger.SHUT_DOWN and loss.fencing_ordered_at is None
        # The resources that plans took off the node while it was absent, each with the time of the first
        # such plan.
        displaced = {
            action.resource: plan.time
            for plan in reversed(chain.plans)
            for action in plan.actions
            if action.source == loss.node and loss.earliest <= plan.time + LONG_DELAY
            if plan.time <= (loss.rejoined_at or plan.time)
        }
        # Without the DC's log, a resource that started without a stop or failure must have come from the
        # lost node, unless it started while that node was still there.
        if not any(plan.dc_announcement for plan in chain.plans):
            displaced |= {
                name: start.time
                for name, start in started.items()
                if name not in stopped_or_failed
                if orderly or start.end_time + ROUNDING_ERROR >= loss.latest
            }
        for resource, noticed in displaced.items():
            # In an orderly shutdown, `_operation_interruptions` covers the logged stops. Only a resource
            # that started elsewhere without one is added here.
            if orderly and ((resource, loss.node) in stopped or resource not in started):
                continue
            # A node that returns before it is fenced keeps its resources.
            if loss.rejoined_at and not loss.incident.fenced and resource not in started:
                continue
            latest = started[resource].time if orderly else loss.latest
            # A remote node is gone with its connection, long before it is fenced.
            disconnects = [
                failure.end_time - failure.timeout
                for failure in chain.failures
                if failure.resource == loss.node
            ]
            yield _Interruption(
                resource, loss.node, min([loss.earliest, *disconnects]), latest, noticed
            )
