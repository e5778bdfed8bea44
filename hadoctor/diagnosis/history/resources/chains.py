"""Joins losses, failures, changes and plans into chains, one for each incident.

A plan belongs to the chain that its actions answer: the loss of the node that a resource leaves,
its failure, or the plan that was interrupted. Otherwise a change begins a new chain.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict, deque
from collections.abc import Callable, Container, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from hadoctor.diagnosis.history.incident import ROUNDED, Trigger
from hadoctor.diagnosis.history.nodes import Loss
from hadoctor.diagnosis.history.resources.changes import PROMPT, SLOW, Change, Changes, Moment, Sort
from hadoctor.diagnosis.history.resources.operations import Action, Operation, Plan

LINKED = 900.0
"""Seconds of calm after which the next failure or failback is an incident of its own."""
_SETTLING = 5.0
"""A resource that fails so soon after its recovery had not recovered."""
_NEW = 300.0
"""Seconds after its first start in which a resource is still being set up."""
_ALIVE = (Trigger.CUT_OFF, Trigger.STOOD_STILL, Trigger.UNKNOWN)
_UNEXPLAINED = (Trigger.UNKNOWN, Trigger.WENT_SILENT, Trigger.CRASHED, Trigger.FAILURE)


@dataclass(eq=False)
class Chain:
    """A trigger, and all that followed from it."""

    root: Loss | Operation | Change | None
    """None if the logs do not show why the first plan was made."""
    last: float
    """When something last happened."""
    losses: list[Loss] = field(default_factory=list)
    failures: list[Operation] = field(default_factory=list)
    changes: list[Change] = field(default_factory=list)
    """Those that came later and moved resources again."""
    plans: list[Plan] = field(default_factory=list)
    """With only the actions and operations that belong here."""

    @property
    def operations(self) -> list[Operation]:
        return [operation for plan in self.plans for operation in plan.operations]

    @property
    def actions(self) -> list[Action]:
        return [action for plan in self.plans for action in plan.actions]


def chains(
    losses: Sequence[Loss],
    operations: Sequence[Operation],
    plans: Sequence[Plan],
    changes: Changes,
    devices: Container[str],
) -> list[Chain]:
    """`devices`: the fence devices, whose moves disturb nobody."""
    failures = sorted(
        (operation for operation in operations if operation.failure), key=lambda one: one.done
    )
    joiner = _Joiner(failures, changes, devices)
    # Within one second of a log without fractions, causes come first.
    turns: list[tuple[float, int, Callable[[], object]]] = []
    for loss in losses:
        blamed = _blamed(loss, failures)
        time = blamed.done if blamed else loss.earliest - 2 * ROUNDED
        turns.append((time, 4 if blamed else 1, partial(joiner.loss, loss, blamed)))
    turns += [
        (failure.done, 3 if failure.began else 0, partial(joiner.failure, failure))
        for failure in failures
    ]
    turns += [(plan.time, 2, partial(joiner.plan, plan)) for plan in plans]
    for _, _, turn in sorted(turns, key=lambda one: one[:2]):
        turn()
    return joiner.chains


def _moment(plan: Plan, before: Plan | None, then: Moment) -> Moment:
    if not before:
        return Moment(plan.time, 0, plan.time, 0)
    ended = before.finished or max(
        [before.time, *(operation.done for operation in before.operations)]
    )
    if plan.time - ended > (ROUNDED if before.finished else PROMPT):
        return Moment(plan.time, before.time, plan.time, before.time)
    return then._replace(time=plan.time, settled=before.time if before.finished else then.settled)


def _blamed(loss: Loss, failures: Sequence[Operation]) -> Operation | None:
    """The failure for which the node was fenced."""
    time = loss.ordered or loss.latest
    last = bisect_right(failures, time + 2 * ROUNDED, key=lambda one: one.done)
    first = bisect_right(failures, time - 2 * SLOW, key=lambda one: one.done)
    if loss.incident.trigger is Trigger.SHUT_DOWN:
        return None
    named = {word.partition(":")[0] for word in loss.reason.split()}
    unexplained = not loss.reason and loss.incident.trigger in _UNEXPLAINED
    for failure in reversed(failures[first:last]):
        # Pacemaker 1.1.16 says only "because of resource failure(s)".
        reason = {failure.resource, "failed"} <= named or "failure(s)" in named
        if failure.node == loss.node and (reason or (unexplained and failure.task == "stop")):
            return failure
        # The connection to a remote node has the name of the node.
        if failure.resource == loss.node:
            return failure
    return None


class _Joiner:
    def __init__(self, failures: Sequence[Operation], changes: Changes, devices: Container[str]):
        self.chains: list[Chain] = []
        self._changes, self._devices = changes, devices
        self._waiting: dict[str, deque[Operation]] = defaultdict(deque)
        for failure in failures:
            self._waiting[failure.resource].append(failure)
        self._joined: set[Operation] = set()
        self._failing: list[Operation] = []
        self._of: dict[object, Chain] = {}
        """By operation, command, change, or the incident of a loss."""
        self._losses: dict[str, tuple[Loss, Chain]] = {}
        self._latest: dict[str, Chain] = {}
        """By resource, as are the following."""
        self._failed: dict[str, Operation] = {}
        """The failures that no plan has dealt with."""
        self._unfinished: dict[str, Chain] = {}
        self._down: set[str] = set()
        self._demoted: set[str] = set()
        self._places: dict[str, str] = {}
        self._first_start: dict[str, float] = {}
        self._when = Moment(0, 0, 0, 0)
        self._previous: Plan | None = None
        self._active: Chain | None = None

    def loss(self, loss: Loss, blamed: Operation | None) -> None:
        chain = self.failure(blamed) if blamed else self._of.get(loss.incident)
        chain = self._of[loss.incident] = chain or self._new(loss, loss.latest)
        chain.losses.append(loss)
        chain.last = max(chain.last, loss.latest)
        self._losses.update(dict.fromkeys((loss.node, *loss.minority), (loss, chain)))

    def failure(self, one: Operation) -> Chain:
        waiting = self._waiting[one.resource]
        while one not in self._joined:
            first = waiting.popleft()
            self._joined.add(first)
            chain = self._of.get(first) or self._continued(first) or self._new(first, first.done)
            chain.failures.append(first)
            chain.last = max(chain.last, first.done)
            self._of[first] = self._active = chain
            self._latest[first.resource], self._failed[first.resource] = chain, first
        return self._of[one]

    def _continued(self, one: Operation) -> Chain | None:
        if chain := self._gone(one.node, one.done) or self._gone(one.resource, one.done):
            return chain
        # What runs on a remote or guest node fails with its connection.
        for chain in (self._latest.get(one.resource), self._latest.get(one.node)):
            if chain and one.time - one.timeout - chain.last <= _SETTLING:
                return chain
        for other in self._active.failures[-1:] if self._active else ():
            if other.node == one.node and one.done - other.done <= _SETTLING:
                return self._active
        chain = self._latest.get(one.resource)
        if not chain or not chain.failures or one.time - chain.failures[-1].done > LINKED:
            return None
        before = chain.failures[-1]
        again = (before.resource, before.node) == (one.resource, one.node) and one.count != "1"
        return chain if again or one.resource in self._down else None

    def plan(self, plan: Plan) -> None:
        # Without fractions, a plan, its failure and the next plan can have the same time.
        for one in self._failing:
            if one.done <= plan.time:
                self.failure(one)
        self._failing = [operation for operation in plan.operations if operation.failure]
        if plan.seen and self._in_minority(plan.seen.node, plan.time):
            lost = self._losses[plan.seen.node][1]
            for operation in plan.operations:
                self._add(lost, Plan(operation.time, None, operations=[operation]))
                # If no partition has quorum, no other plan says that the resource is down.
                if operation.task == "stop" and self._latest.get(operation.resource) is not lost:
                    self._latest[operation.resource] = lost
                    self._down.add(operation.resource)
            return
        if plan.seen:
            plan = self._with_sources(plan)
            self._when, self._previous = _moment(plan, self._previous, self._when), plan
        fresh = {
            action.resource: chain
            for action in plan.actions
            if (chain := self._answered(action, plan))
        }
        carried = {
            action.resource: chain
            for action in plan.actions
            if (chain := self._carried(action, plan))
        }
        owners = carried | fresh
        rest = [action for action in plan.actions if action.resource not in owners]
        main = next(iter(fresh.values()), None) or self._reason(rest, plan, carried)
        parts: dict[Chain, Plan] = {}
        for action in plan.actions:
            if chain := owners.get(action.resource, main):
                owners[action.resource] = self._latest[action.resource] = chain
                if chain not in parts:
                    parts[chain] = replace(plan, actions=[], operations=[])
                parts[chain].actions.append(action)
                if action.disturbs:
                    self._down.add(action.resource)
                if action.primary:
                    self._demoted.add(action.resource)
        for operation in plan.operations:
            if operation.resource in owners:
                parts[owners[operation.resource]].operations.append(operation)
            if operation.succeeded and operation.task in ("start", "promote", "migrate_from"):
                self._places[operation.resource] = operation.node
                self._first_start.setdefault(
                    operation.resource, 0 if operation.resource in owners else operation.done
                )
                (self._demoted if operation.task == "promote" else self._down).discard(
                    operation.resource
                )
        for chain, part in parts.items():
            self._add(chain, part)
        if plan.seen:
            self._unfinished = {} if plan.finished else owners
            if plan.finished or plan.operations:
                self._failed = {}
        else:
            self._failed = {name: one for name, one in self._failed.items() if name not in owners}

    def _with_sources(self, plan: Plan) -> Plan:
        """If a node is fenced before any plan is made, what ran there only seems to be stopped."""
        since = self._previous.time if self._previous else 0
        for loss, _ in self._losses.values():
            is_next = since < loss.earliest and 0 <= plan.time - loss.latest < SLOW
            if is_next and loss.incident.fenced and self._gone(loss.node, plan.time):
                actions = [
                    action._replace(source=loss.node) if self._ran_on(action, loss.node) else action
                    for action in plan.actions
                ]
                return replace(plan, actions=actions)
        return plan

    def _ran_on(self, action: Action, node: str) -> bool:
        is_new = action.verb == "Start" and not action.clone and action.resource not in self._down
        return is_new and self._places.get(action.resource, node) == node

    def _add(self, chain: Chain, plan: Plan) -> None:
        chain.plans.append(plan)
        self._of.update(dict.fromkeys(plan.operations, chain))
        chain.last = max(chain.last, plan.time, *(operation.done for operation in plan.operations))
        self._active = chain

    def _answered(self, action: Action, plan: Plan) -> Chain | None:
        """The loss or failure that this action is the answer to."""
        waiting = self._waiting[action.resource]
        early = action.verb == "Recover" and action.resource not in self._failed
        # By rounded stamps, the answer may come before the failure.
        if (
            early
            and waiting
            and waiting[0].done <= plan.time + ROUNDED
            and waiting[0] not in plan.operations
        ):
            self.failure(waiting[0])
        if lost := self._gone(action.source, plan.time):
            return lost
        # After a split without fencing, a resource may run on both sides.
        twice = ("too-active", action.resource) in (
            (note.kind, note.get("resource")) for note in plan.notes
        )
        if twice and (lost := self._rejoined(plan.time, PROMPT)):
            return lost
        if action.due_to == "no quorum" and self._losses:
            return max(self._losses.values(), key=lambda one: one[0].earliest)[1]
        if failed := self._failed.get(action.resource):
            return (
                self._of[failed]
                if plan.time - failed.done < (LINKED if plan.seen else SLOW)
                else None
            )
        chain = self._latest.get(action.resource)
        recovers = chain and action.verb == "Recover" and chain.failures
        return chain if chain and recovers and plan.time - chain.last < LINKED else None

    def _carried(self, action: Action, plan: Plan) -> Chain | None:
        """The chain that had already begun to deal with the resource."""
        chain = self._latest.get(action.resource)
        if not chain:
            return None
        calm = plan.time - chain.last
        if action.resource in self._unfinished and calm < LINKED:
            return chain
        if action.disturbs:
            return chain if not plan.seen and calm < _SETTLING else None
        if calm < _SETTLING:
            return chain
        # A start that fails much later has a cause of its own. Without the DC's log, the resource
        # may have run elsewhere in the meantime.
        late = not plan.seen or (
            calm > LINKED and any(operation.failure for operation in plan.operations)
        )
        waiting = self._demoted if action.verb == "Promote" else self._down
        return chain if action.resource in waiting and not late else None

    def _reason(self, actions: list[Action], plan: Plan, carried: dict[str, Chain]) -> Chain | None:
        """For actions that answer neither a loss nor a failure."""
        going_on = next(iter(carried.values()), None)
        disturbed = [
            action for action in actions if action.disturbs and action.resource not in self._devices
        ]
        if not plan.seen and (near := self._near(plan, starts=not disturbed)):
            return near
        if not disturbed:
            return going_on
        changes = self._changes
        change = (
            changes.behind(actions, self._when) if plan.seen else changes.before(actions, plan.time)
        )
        if going_on and not (change and change.sort is Sort.CONFIGURATION):
            if change and change.sort is Sort.JOIN and change not in going_on.changes[-1:]:
                going_on.changes.append(change)
            return going_on
        if self._is_set_up(disturbed, actions, change, plan.time):
            return None
        if not change:
            return self._new(None, plan.time)
        key = change.command or (change.sort, change.time, change.version)
        chain = self._of.get(key) or self._led_to(change, disturbed)
        if not chain:
            chain = self._new(change, plan.time)
        elif key not in self._of:
            chain.changes.append(change)
        self._of[key] = chain
        return chain

    def _led_to(self, change: Change, actions: Sequence[Action]) -> Chain | None:
        """A failback belongs to the incident that drove the resource away."""
        # To a node that was cut off, it is the others that return.
        if change.sort is Sort.JOIN and (lost := self._rejoined(change.time, _SETTLING)):
            return lost
        chain = self._latest.get(actions[0].resource)
        if not chain or change.command or change.time - chain.last > LINKED:
            return None
        if change.sort is Sort.EXPIRED:
            return chain if chain.failures else None
        returned = any(loss.node == change.node for loss in chain.losses)
        scored = any(name.startswith("master-") for name in change.names)
        settling = scored and change.time - chain.last < PROMPT
        return chain if settling or (returned and (scored or change.sort is Sort.JOIN)) else None

    def _is_set_up(
        self, disturbed: list[Action], actions: list[Action], change: Change | None, time: float
    ) -> bool:
        """Resources that have only just started may be rearranged, as others or nodes are added."""
        if any(time - self._first_start.get(one.resource, 0) > _NEW for one in disturbed):
            return False
        if change and change.sort is not Sort.COMMAND:
            first_join = change.sort is Sort.JOIN and change.node not in self._losses
            return change.builds or first_join
        if change and change.command:
            return bool(
                {"create", "primitive", "group", "colocation", "order"} & set(change.command.words)
            )
        return any(
            action.verb == "Start" and action.resource not in self._first_start
            for action in actions
        )

    def _near(self, plan: Plan, *, starts: bool) -> Chain | None:
        """Without the DC's log: the chain that is under way, or that sent resources here."""
        active, here = self._active, plan.operations[0].node
        if active and plan.time - active.last < _SETTLING and not isinstance(active.root, Change):
            return active
        senders = [chain for _, chain in self._losses.values()]
        if active and any(failure.node != here for failure in active.failures[-1:]):
            senders.append(active)
        recent = (
            sender for sender in reversed(senders) if starts and plan.time - sender.last < SLOW
        )
        following = active if active and plan.time - active.last < 2 * ROUNDED else None
        return next(recent, following)

    def _gone(self, node: str, time: float) -> Chain | None:
        loss, chain = self._losses.get(node, (None, None))
        return chain if loss and (loss.back is None or time <= loss.back) else None

    def _rejoined(self, time: float, within: float) -> Chain | None:
        """The split that ended just before, with the node still running."""
        for loss, chain in self._losses.values():
            ran_on = loss.incident.trigger in _ALIVE and not loss.incident.fenced
            if ran_on and loss.back and -ROUNDED <= time - loss.back < within:
                return chain
        return None

    def _in_minority(self, node: str, time: float) -> bool:
        if not self._gone(node, time):
            return False
        loss = self._losses[node][0]
        return node in loss.minority and time >= loss.earliest

    def _new(self, root: Loss | Operation | Change | None, time: float) -> Chain:
        self.chains.append(Chain(root, time))
        return self.chains[-1]
