"""Links node losses, failures, changes and the scheduler's plans into causal chains, one for each incident.

A planned action joins the chain that it reacts to: the loss of the resource's node, the failure of the
resource, or an interrupted plan. Otherwise the change that caused it begins a new chain."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict, deque
from collections.abc import Callable, Container, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR
from hadoctor.diagnosis.history.nodes.losses import NodeLoss
from hadoctor.diagnosis.history.resources.change_index import ChangeIndex, PlanTiming
from hadoctor.diagnosis.history.resources.changes import (
    LONG_DELAY,
    SHORT_DELAY,
    LoggedChange,
    LoggedChangeKind,
)
from hadoctor.diagnosis.history.resources.operations import LoggedOperation
from hadoctor.diagnosis.history.resources.plans import SchedulerAction, SchedulerPlan
from hadoctor.facts.logs.incidents import Trigger

INCIDENT_GAP = 900.0
"""Seconds without activity after which the next failure or failback is a separate incident."""
_SETTLING_TIME = 5.0
"""A resource that fails within this many seconds of its recovery had not really recovered."""
_SETUP_WINDOW = 300.0
"""Seconds after its first start in which a resource is still being set up."""
_SURVIVABLE_TRIGGERS = (Trigger.CUT_OFF, Trigger.STOOD_STILL, Trigger.UNKNOWN)
"""The triggers after which a lost node may have kept running."""
_UNEXPLAINED_TRIGGERS = (Trigger.UNKNOWN, Trigger.WENT_SILENT, Trigger.CRASHED, Trigger.FAILURE)
"""The triggers of a loss that may really be the fencing for a failed stop."""


@dataclass(eq=False)
class CausalChain:
    """A trigger, and everything that followed from it."""

    root: NodeLoss | LoggedOperation | LoggedChange | None
    """The trigger. None if the logs do not show why the first plan was made."""
    last_activity: float
    """The time of the latest event in the chain."""
    losses: list[NodeLoss] = field(default_factory=list)
    failures: list[LoggedOperation] = field(default_factory=list)
    changes: list[LoggedChange] = field(default_factory=list)
    """The changes after the trigger that moved resources again."""
    plans: list[SchedulerPlan] = field(default_factory=list)
    """The plans, reduced to the actions and operations that belong to this chain."""

    @property
    def operations(self) -> list[LoggedOperation]:
        return [operation for plan in self.plans for operation in plan.operations]

    @property
    def actions(self) -> list[SchedulerAction]:
        return [action for plan in self.plans for action in plan.actions]


def build_chains(
    losses: Sequence[NodeLoss],
    operations: Sequence[LoggedOperation],
    plans: Sequence[SchedulerPlan],
    changes: ChangeIndex,
    devices: Container[str],
) -> list[CausalChain]:
    """Returns the causal chains. `devices` are the fence devices, whose moves do not affect any service."""
    failures = sorted(
        (operation for operation in operations if operation.failure_text),
        key=lambda operation: operation.end_time,
    )
    builder = _ChainBuilder(failures, changes, devices)
    # The inputs are added in order of time. If the time stamps, in whole seconds, are equal, the second key
    # puts causes before their effects: 0 for a failure without a logged start, such as a monitor, 1 for a
    # loss, 2 for a plan, 3 for a failure of an operation that a plan started, and 4 for a loss that a
    # failure caused.
    schedule: list[tuple[float, int, Callable[[], object]]] = []
    for loss in losses:
        blamed = _failure_behind_fencing(loss, failures)
        # A loss is added a little early, so that rounding cannot put its effects before it.
        time = blamed.end_time if blamed else loss.earliest - 2 * ROUNDING_ERROR
        schedule.append((time, 4 if blamed else 1, partial(builder.add_loss, loss, blamed)))
    schedule += [
        (failure.end_time, 3 if failure.began_at else 0, partial(builder.add_failure, failure))
        for failure in failures
    ]
    schedule += [(plan.time, 2, partial(builder.add_plan, plan)) for plan in plans]
    for _, _, add_input in sorted(schedule, key=lambda entry: entry[:2]):
        add_input()
    return builder.chains


def _plan_timing(
    plan: SchedulerPlan, previous: SchedulerPlan | None, timing: PlanTiming
) -> PlanTiming:
    """Returns the four times that limit which changes can have caused `plan`: its own, that of the last
    completed plan, the start of the current series of plans, and the last plan before that series.
    `timing` has these times for the `previous` plan."""
    if not previous:
        return PlanTiming(plan.time, settled_at=0, busy_since=plan.time, plan_before_busy=0)
    ended = previous.finished_at or max(
        [previous.time, *(operation.end_time for operation in previous.operations)]
    )
    # After a pause, the plan begins a new series. Otherwise it continues the current one.
    if plan.time - ended > (ROUNDING_ERROR if previous.finished_at else SHORT_DELAY):
        return PlanTiming(
            plan.time,
            settled_at=previous.time,
            busy_since=plan.time,
            plan_before_busy=previous.time,
        )
    return timing._replace(
        time=plan.time, settled_at=previous.time if previous.finished_at else timing.settled_at
    )


def _divide_plan(
    plan: SchedulerPlan, chain_by_resource: dict[str, CausalChain]
) -> dict[CausalChain, SchedulerPlan]:
    """Returns each chain's part of the plan's actions and operations."""
    parts: dict[CausalChain, SchedulerPlan] = {}
    for action in plan.actions:
        if chain := chain_by_resource.get(action.resource):
            if chain not in parts:
                parts[chain] = replace(plan, actions=[], operations=[])
            parts[chain].actions.append(action)
    for operation in plan.operations:
        if chain := chain_by_resource.get(operation.resource):
            parts[chain].operations.append(operation)
    return parts


def _failure_behind_fencing(
    loss: NodeLoss, failures: Sequence[LoggedOperation]
) -> LoggedOperation | None:
    """Returns the failed operation for which the node was fenced, if there is one."""
    time = loss.fencing_ordered_at or loss.latest
    last = bisect_right(failures, time + 2 * ROUNDING_ERROR, key=lambda failure: failure.end_time)
    first = bisect_right(failures, time - 2 * LONG_DELAY, key=lambda failure: failure.end_time)
    if loss.incident.trigger is Trigger.SHUT_DOWN:
        return None
    # The words of a reason such as "db:0 failed there", without instance numbers.
    reason_words = {word.partition(":")[0] for word in loss.reason.split()}
    unexplained = not loss.reason and loss.incident.trigger in _UNEXPLAINED_TRIGGERS
    for failure in reversed(failures[first:last]):
        # Pacemaker 1.1.16 says only "because of resource failure(s)".
        is_named = {failure.resource, "failed"} <= reason_words or "failure(s)" in reason_words
        if failure.node == loss.node and (is_named or (unexplained and failure.task == "stop")):
            return failure
        # The connection to a remote node has the name of the node.
        if failure.resource == loss.node:
            return failure
    return None


class _ChainBuilder:
    """Builds the chains from losses, failures and plans, which must be added in order of time."""

    def __init__(
        self, failures: Sequence[LoggedOperation], changes: ChangeIndex, devices: Container[str]
    ):
        self.chains: list[CausalChain] = []
        self._changes, self._devices = changes, devices
        self._pending_failures: dict[str, deque[LoggedOperation]] = defaultdict(deque)
        """For each resource, the failures that are not yet in a chain."""
        for failure in failures:
            self._pending_failures[failure.resource].append(failure)
        self._assigned_failures: set[LoggedOperation] = set()
        self._last_plan_failures: list[LoggedOperation] = []
        """The failed operations of the last plan."""
        self._chain_of: dict[object, CausalChain] = {}
        """The chain of each operation, command, change, and incident of a lost node."""
        self._losses: dict[str, tuple[NodeLoss, CausalChain]] = {}
        """The latest loss of each node, with its chain."""
        self._latest_chain: dict[str, CausalChain] = {}
        """The latest chain of each resource."""
        self._unhandled_failures: dict[str, LoggedOperation] = {}
        """For each resource, the failure that no plan has dealt with yet."""
        self._unfinished: dict[str, CausalChain] = {}
        """The chain of each resource in the last plan, if that plan was interrupted."""
        self._down: set[str] = set()
        """The resources that a plan has taken down, and that have not started since."""
        self._demoted: set[str] = set()
        """The resources whose primary a plan has acted on, and that have not been promoted since."""
        self._last_started_on: dict[str, str] = {}
        self._first_start: dict[str, float] = {}
        """When each resource first started; 0 if that was part of an incident, so that the resource is not
        new."""
        self._timing = PlanTiming(0, 0, 0, 0)
        self._previous_plan: SchedulerPlan | None = None
        self._active_chain: CausalChain | None = None
        """The chain that was extended last."""

    def add_loss(self, loss: NodeLoss, blamed: LoggedOperation | None) -> None:
        """Adds the loss of a node. `blamed` is the failure for which the node was fenced, if any."""
        chain = self.add_failure(blamed) if blamed else self._chain_of.get(loss.incident)
        chain = self._chain_of[loss.incident] = chain or self._start_chain(loss, loss.latest)
        chain.losses.append(loss)
        chain.last_activity = max(chain.last_activity, loss.latest)
        self._losses.update(dict.fromkeys((loss.node, *loss.minority_nodes), (loss, chain)))

    def add_failure(self, failure: LoggedOperation) -> CausalChain:
        """Adds a failure, after any earlier failures of the same resource, and returns its chain."""
        waiting = self._pending_failures[failure.resource]
        while failure not in self._assigned_failures:
            first = waiting.popleft()
            self._assigned_failures.add(first)
            chain = (
                self._chain_of.get(first)
                or self._chain_continued_by(first)
                or self._start_chain(first, first.end_time)
            )
            if isinstance(chain.root, LoggedChange) and not chain.failures and first.task != "stop":
                undoing = self._changes.undoing_change(chain.root)
                if undoing and undoing.time <= first.time:
                    chain = self._chain_after_undoing(chain, undoing, first)
            chain.failures.append(first)
            chain.last_activity = max(chain.last_activity, first.end_time)
            self._chain_of[first] = self._active_chain = chain
            self._latest_chain[first.resource], self._unhandled_failures[first.resource] = (
                chain,
                first,
            )
        return self._chain_of[failure]

    def _chain_after_undoing(
        self, ended: CausalChain, undoing: LoggedChange, failure: LoggedOperation
    ) -> CausalChain:
        """Returns a new chain for a failure that came after the change behind `ended` was undone. That change
        is not to blame for the failure, or for what follows."""
        chain = self._start_chain(failure, failure.end_time)
        chain.changes.append(undoing)
        for plan in [plan for plan in ended.plans[1:] if plan.time >= undoing.time]:
            ended.plans.remove(plan)
            self._append_plan(chain, plan)
        for name, latest in self._latest_chain.items():
            self._latest_chain[name] = chain if latest is ended else latest
        return chain

    def _chain_continued_by(self, failure: LoggedOperation) -> CausalChain | None:
        """Returns the existing chain that a failure belongs to, or None if it is a new incident."""
        if chain := self._chain_of_absent_node(
            failure.node, failure.end_time
        ) or self._chain_of_absent_node(failure.resource, failure.end_time):
            return chain
        # A failure just after the last activity for its resource continues that chain. What runs on a
        # remote or guest node fails with the connection, which is a resource with the name of that node.
        for chain in (
            self._latest_chain.get(failure.resource),
            self._latest_chain.get(failure.node),
        ):
            if chain and failure.time - failure.timeout - chain.last_activity <= _SETTLING_TIME:
                return chain
        # Resources that fail on one node at the same time are one incident.
        if self._active_chain and self._active_chain.failures:
            last_failure = self._active_chain.failures[-1]
            if (
                last_failure.node == failure.node
                and failure.end_time - last_failure.end_time <= _SETTLING_TIME
            ):
                return self._active_chain
        chain = self._latest_chain.get(failure.resource)
        if (
            not chain
            or not chain.failures
            or failure.time - chain.failures[-1].end_time > INCIDENT_GAP
        ):
            return None
        before = chain.failures[-1]
        # A fail count of 1 means that the earlier failure was cleaned up, so this one is not a repeat.
        is_repeat = (before.resource, before.node) == (
            failure.resource,
            failure.node,
        ) and failure.fail_count != "1"
        return chain if is_repeat or failure.resource in self._down else None

    def add_plan(self, plan: SchedulerPlan) -> None:
        """Adds a plan, dividing its actions and operations among the chains that they belong to."""
        # With time stamps in whole seconds, a plan, its failure and the next plan can have the same time.
        # `build_chains` then passes both plans first, so the failures of the last plan are added here.
        for failure in self._last_plan_failures:
            if failure.end_time <= plan.time:
                self.add_failure(failure)
        self._last_plan_failures = [
            operation for operation in plan.operations if operation.failure_text
        ]
        if plan.dc_announcement and self._in_minority(plan.dc_announcement.node, plan.time):
            self._add_minority_plan(plan, plan.dc_announcement.node)
            return
        if plan.dc_announcement:
            plan = self._with_sources(plan)
            self._timing = _plan_timing(plan, self._previous_plan, self._timing)
            self._previous_plan = plan
        chain_by_resource = self._choose_chains(plan)
        self._note_actions(plan, chain_by_resource)
        self._note_starts(plan, chain_by_resource)
        for chain, part in _divide_plan(plan, chain_by_resource).items():
            self._append_plan(chain, part)
        self._note_handled_failures(plan, chain_by_resource)

    def _add_minority_plan(self, plan: SchedulerPlan, dc: str) -> None:
        """Adds the plan of a partition that is not the cluster. All its operations are effects of the loss
        of its DC."""
        loss_chain = self._losses[dc][1]
        for operation in plan.operations:
            self._append_plan(
                loss_chain, SchedulerPlan(operation.time, None, operations=[operation])
            )
            # If no partition has quorum, no other plan says that the resource is down.
            if (
                operation.task == "stop"
                and self._latest_chain.get(operation.resource) is not loss_chain
            ):
                self._latest_chain[operation.resource] = loss_chain
                self._down.add(operation.resource)

    def _choose_chains(self, plan: SchedulerPlan) -> dict[str, CausalChain]:
        """Chooses a chain for each resource: that of the loss or failure that its action reacts to, or else
        the one that is already dealing with it. The remaining actions join the first triggered chain, or
        else that of a change."""
        triggered = {
            action.resource: chain
            for action in plan.actions
            if (chain := self._chain_of_trigger(action, plan))
        }
        ongoing = {
            action.resource: chain
            for action in plan.actions
            if (chain := self._ongoing_chain(action, plan))
        }
        chain_by_resource = ongoing | triggered
        unassigned = [action for action in plan.actions if action.resource not in chain_by_resource]
        default_chain = next(iter(triggered.values()), None) or self._chain_of_change(
            unassigned, plan, ongoing
        )
        if default_chain:
            chain_by_resource |= {action.resource: default_chain for action in unassigned}
        return chain_by_resource

    def _note_actions(self, plan: SchedulerPlan, chain_by_resource: dict[str, CausalChain]) -> None:
        """Remembers which chain deals with each resource, and which resources go down or are demoted."""
        for action in plan.actions:
            if chain := chain_by_resource.get(action.resource):
                self._latest_chain[action.resource] = chain
                if action.interrupts_service:
                    self._down.add(action.resource)
                if action.is_primary:
                    self._demoted.add(action.resource)

    def _note_starts(self, plan: SchedulerPlan, in_chains: Container[str]) -> None:
        """Remembers which resources are up or promoted again, and where."""
        for operation in plan.operations:
            if not operation.succeeded or operation.task not in (
                "start",
                "promote",
                "migrate_from",
            ):
                continue
            resource = operation.resource
            self._last_started_on[resource] = operation.node
            self._first_start.setdefault(
                resource, 0 if resource in in_chains else operation.end_time
            )
            if operation.task == "promote":
                self._demoted.discard(resource)
            else:
                self._down.discard(resource)

    def _note_handled_failures(
        self, plan: SchedulerPlan, chain_by_resource: dict[str, CausalChain]
    ) -> None:
        # A plan of the DC that was carried out has dealt with all failures so far. An inferred plan has
        # only dealt with those of its own resource.
        if plan.dc_announcement:
            self._unfinished = {} if plan.finished_at else chain_by_resource
            if plan.finished_at or plan.operations:
                self._unhandled_failures = {}
        else:
            self._unhandled_failures = {
                name: failure
                for name, failure in self._unhandled_failures.items()
                if name not in chain_by_resource
            }

    def _with_sources(self, plan: SchedulerPlan) -> SchedulerPlan:
        """Returns the plan with a fenced node as the source of the resources that ran there.

        If a node is fenced before any plan is made, the next plan shows its resources as merely stopped."""
        since = self._previous_plan.time if self._previous_plan else 0
        for loss, _ in self._losses.values():
            # Whether this is the first plan after the loss, and follows it closely.
            is_next = since < loss.earliest and 0 <= plan.time - loss.latest < LONG_DELAY
            if (
                is_next
                and loss.incident.fenced
                and self._chain_of_absent_node(loss.node, plan.time)
            ):
                actions = [
                    action._replace(source=loss.node) if self._ran_on(action, loss.node) else action
                    for action in plan.actions
                ]
                return replace(plan, actions=actions)
        return plan

    def _ran_on(self, action: SchedulerAction, node: str) -> bool:
        """Returns whether `action` starts a resource that, as far as is known, was last running on
        `node`."""
        is_new = (
            action.verb == "Start"
            and not action.is_clone_instance
            and action.resource not in self._down
        )
        return is_new and self._last_started_on.get(action.resource, node) == node

    def _append_plan(self, chain: CausalChain, plan: SchedulerPlan) -> None:
        chain.plans.append(plan)
        self._chain_of.update(dict.fromkeys(plan.operations, chain))
        chain.last_activity = max(
            chain.last_activity, plan.time, *(operation.end_time for operation in plan.operations)
        )
        self._active_chain = chain

    def _chain_of_trigger(self, action: SchedulerAction, plan: SchedulerPlan) -> CausalChain | None:
        """Returns the chain of the loss or failure that `action` reacts to, if there is one."""
        pending = self._pending_failures[action.resource]
        precedes_failure = (
            action.verb == "Recover" and action.resource not in self._unhandled_failures
        )
        # With rounded time stamps, the recovery may seem to come before the failure.
        if (
            precedes_failure
            and pending
            and pending[0].end_time <= plan.time + ROUNDING_ERROR
            and pending[0] not in plan.operations
        ):
            self.add_failure(pending[0])
        if loss_chain := self._chain_of_absent_node(action.source, plan.time):
            return loss_chain
        # After a split without fencing, a resource may run on both sides.
        is_too_active = ("too-active", action.resource) in (
            (note.kind, note.get("resource")) for note in plan.notes
        )
        if is_too_active and (loss_chain := self._chain_of_healed_split(plan.time, SHORT_DELAY)):
            return loss_chain
        if action.due_to == "no quorum" and self._losses:
            # The latest loss of a node is what cost the cluster its quorum.
            return max(self._losses.values(), key=lambda entry: entry[0].earliest)[1]
        if failed := self._unhandled_failures.get(action.resource):
            return (
                self._chain_of[failed]
                if plan.time - failed.end_time
                < (INCIDENT_GAP if plan.dc_announcement else LONG_DELAY)
                else None
            )
        chain = self._latest_chain.get(action.resource)
        recovers = chain and action.verb == "Recover" and chain.failures
        return (
            chain if chain and recovers and plan.time - chain.last_activity < INCIDENT_GAP else None
        )

    def _ongoing_chain(self, action: SchedulerAction, plan: SchedulerPlan) -> CausalChain | None:
        """Returns the chain that has already begun to deal with the resource of `action`, if there is
        one."""
        chain = self._latest_chain.get(action.resource)
        if not chain:
            return None
        idle = plan.time - chain.last_activity
        if action.resource in self._unfinished and idle < INCIDENT_GAP:
            return chain
        # A new stop or move in a plan of the DC has a reason of its own. Without the DC's log each
        # operation is a plan by itself, so one that follows at once is part of the same recovery.
        if action.interrupts_service:
            return chain if not plan.dc_announcement and idle < _SETTLING_TIME else None
        if idle < _SETTLING_TIME:
            return chain
        # A start that fails much later has a cause of its own. Without the DC's log, the resource
        # may have run elsewhere in the meantime.
        late = not plan.dc_announcement or (
            idle > INCIDENT_GAP and any(operation.failure_text for operation in plan.operations)
        )
        awaiting_start = self._demoted if action.verb == "Promote" else self._down
        return chain if action.resource in awaiting_start and not late else None

    def _chain_of_change(
        self, actions: list[SchedulerAction], plan: SchedulerPlan, ongoing: dict[str, CausalChain]
    ) -> CausalChain | None:
        """Returns the chain for actions that react to neither a loss nor a failure.

        That may be a new chain for the change that caused them. Returns None if the actions are not an
        incident."""
        ongoing_chain = next(iter(ongoing.values()), None)
        disturbed = [
            action
            for action in actions
            if action.interrupts_service and action.resource not in self._devices
        ]
        if not plan.dc_announcement and (
            near := self._nearest_chain(plan, stops_nothing=not disturbed)
        ):
            return near
        if not disturbed:
            return ongoing_chain
        changes = self._changes
        change = (
            changes.reason_for(actions, self._timing)
            if plan.dc_announcement
            else changes.reason_by_timing(actions, plan.time)
        )
        # While a recovery is under way, only an edit of the configuration begins a new chain.
        if ongoing_chain and not (change and change.kind is LoggedChangeKind.CONFIGURATION):
            if (
                change
                and change.kind is LoggedChangeKind.JOIN
                and change not in ongoing_chain.changes[-1:]
            ):
                ongoing_chain.changes.append(change)
            return ongoing_chain
        if self._is_initial_setup(disturbed, actions, change, plan.time):
            return None
        if not change:
            return self._start_chain(None, plan.time)
        # All changes that one command made share one chain.
        key = change.command or (change.kind, change.time, change.version)
        chain = self._chain_of.get(key) or self._chain_before_failback(change, disturbed)
        if not chain:
            chain = self._start_chain(change, plan.time)
        elif key not in self._chain_of:
            chain.changes.append(change)
        self._chain_of[key] = chain
        return chain

    def _chain_before_failback(
        self, change: LoggedChange, actions: Sequence[SchedulerAction]
    ) -> CausalChain | None:
        """Returns the incident that drove a resource away, if `change` makes the resource fail back. The
        failback belongs to that incident."""
        # A node that was cut off logs that the other nodes joined, so the name in `change` cannot be used.
        if change.kind is LoggedChangeKind.JOIN and (
            loss_chain := self._chain_of_healed_split(change.time, _SETTLING_TIME)
        ):
            return loss_chain
        chain = self._latest_chain.get(actions[0].resource)
        if not chain or change.command or change.time - chain.last_activity > INCIDENT_GAP:
            return None
        if change.kind is LoggedChangeKind.EXPIRED:
            return chain if chain.failures else None
        returned = any(loss.node == change.node for loss in chain.losses)
        # Agents set the node attributes `master-*` while their instances start and stop. So such a change
        # belongs to the incident if it follows closely, or comes from a node that has returned.
        is_promotion_score = any(name.startswith("master-") for name in change.names)
        follows_closely = is_promotion_score and change.time - chain.last_activity < SHORT_DELAY
        return (
            chain
            if follows_closely
            or (returned and (is_promotion_score or change.kind is LoggedChangeKind.JOIN))
            else None
        )

    def _is_initial_setup(
        self,
        disturbed: list[SchedulerAction],
        actions: list[SchedulerAction],
        change: LoggedChange | None,
        time: float,
    ) -> bool:
        """Returns whether the actions only rearrange resources that have just been created, as further
        resources or nodes are added."""
        if any(
            time - self._first_start.get(action.resource, 0) > _SETUP_WINDOW for action in disturbed
        ):
            return False
        if change and change.kind is not LoggedChangeKind.COMMAND:
            first_join = change.kind is LoggedChangeKind.JOIN and change.node not in self._losses
            return change.adds_resources or first_join
        if change and change.command:
            return bool(
                {"create", "primitive", "group", "colocation", "order"} & set(change.command.words)
            )
        return any(
            action.verb == "Start" and action.resource not in self._first_start
            for action in actions
        )

    def _nearest_chain(self, plan: SchedulerPlan, *, stops_nothing: bool) -> CausalChain | None:
        """Returns the chain for an operation if the DC's log is missing: the chain that is under way, or
        the one that moved resources to this node."""
        active, node = self._active_chain, plan.operations[0].node
        if (
            active
            and plan.time - active.last_activity < _SETTLING_TIME
            and not isinstance(active.root, LoggedChange)
        ):
            return active
        # A start may take over from a lost node, or from a failure on another node.
        source_chains = [chain for _, chain in self._losses.values()]
        if active and any(failure.node != node for failure in active.failures[-1:]):
            source_chains.append(active)
        recent = (
            source_chain
            for source_chain in reversed(source_chains)
            if stops_nothing and plan.time - source_chain.last_activity < LONG_DELAY
        )
        following = (
            active if active and plan.time - active.last_activity < 2 * ROUNDING_ERROR else None
        )
        return next(recent, following)

    def _chain_of_absent_node(self, node: str, time: float) -> CausalChain | None:
        """Returns the chain of the node's loss, if the node was absent at `time`."""
        loss, chain = self._losses.get(node, (None, None))
        return chain if loss and (loss.rejoined_at is None or time <= loss.rejoined_at) else None

    def _chain_of_healed_split(self, time: float, within: float) -> CausalChain | None:
        """Returns the chain of a split that ended at most `within` seconds before `time`, and that the node
        survived."""
        for loss, chain in self._losses.values():
            kept_running = (
                loss.incident.trigger in _SURVIVABLE_TRIGGERS and not loss.incident.fenced
            )
            if (
                kept_running
                and loss.rejoined_at
                and -ROUNDING_ERROR <= time - loss.rejoined_at < within
            ):
                return chain
        return None

    def _in_minority(self, node: str, time: float) -> bool:
        """Returns whether the node was running outside the cluster's partition at `time`."""
        if not self._chain_of_absent_node(node, time):
            return False
        loss = self._losses[node][0]
        return node in loss.minority_nodes and time >= loss.earliest

    def _start_chain(
        self, root: NodeLoss | LoggedOperation | LoggedChange | None, time: float
    ) -> CausalChain:
        self.chains.append(CausalChain(root, time))
        return self.chains[-1]
