"""Lets Pacemaker's scheduler react to a changed CIB, and records what that does to the resources."""

from __future__ import annotations

from collections.abc import Collection
from functools import cached_property

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.repair.gate.handover import (
    handover_objections,
)
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.health import (
    LiveLoss,
    LossKind,
    ResourceHealth,
    describe_losses,
    resource_health,
    resource_losses,
)
from hadoctor.repair.observe.interruptions import (
    Instance,
    interruptions,
    planned_stops,
)
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction

_LOSSES_OF_ANY_STANDBY = (LossKind.PAUSE, LossKind.INSTANCE, LossKind.REPLICA)
"""The losses that every standby causes, so they need no consent of their own."""
_NO_COORDINATOR = "Pacemaker has not elected a coordinator, so it is not known where services run"


class SimulatedResources:
    """The state of the resources during a simulation, and the effects so far. `Simulation` adds the steps."""

    def __init__(self, access: NodeAccess, polled: ClusterStatus, scheduler: Scheduler) -> None:
        self._access = access
        self._status = polled
        self._scheduler = scheduler
        self._further = Prediction()  # the risks, and what was predicted without the live state
        self._latest: ResourceHealth | None = None  # the simulated state
        self._lines: list[str] = []
        self._loss_lines: set[str] = set()
        self._losses: set[LiveLoss] = set()
        self._objections: list[str] = []
        self._harms: dict[str, tuple[Harm, str]] = {}
        """The harm and its subject, for each objection that is worse than an outage."""
        self._actions: list[ClusterAction] = []  # what the scheduler does because of the change
        self._pending: tuple[ClusterAction, ...] = ()  # what it does without the change

    @property
    def has_asked_scheduler(self) -> bool:
        return self._latest is not None

    @property
    def cluster(self) -> ClusterState | None:
        """Returns the status after the steps so far; None if that was not simulated."""
        return self._latest.cluster if self._latest else None

    @property
    def starts(self) -> set[Instance] | None:
        """Returns the instances that the change starts; None if that was not simulated."""
        if not self.has_asked_scheduler:
            return None
        starts = (action for action in self._actions if action.task in ("start", "move"))
        return {(without_instance_number(action.resource), action.node) for action in starts}

    @cached_property
    def _live_state(self) -> ResourceHealth | None:
        state = resource_health(self._access, self._status)
        if isinstance(state, Unknown):
            raise SchedulerError(state.why)
        if state is None or state.cluster.dc:
            return state
        # Before the first election, the status has no node. The scheduler takes them all for lost, but
        # only shows that outside maintenance mode.
        if self._scheduler.run(cib_xml.without_maintenance(state.cib)).fenced:
            self._add_risk(_NO_COORDINATOR, Harm.OUTAGE)
            return None
        return state

    def _state(self, *, managed: bool = True) -> ResourceHealth | None:
        """Returns the latest simulated state. The first one is the state that the cluster would reach without
        any change. With `managed`, maintenance mode counts as ended, since it only postpones the damage."""
        if self._latest is None and self._live_state:
            cib = self._live_state.cib
            cib = cib_xml.without_maintenance(cib) if managed else cib
            self._baseline, self._pending = self._settle(self._live_state._replace(cib=cib))
            self._latest = self._baseline
        return self._latest

    def _settle(self, state: ResourceHealth) -> tuple[ResourceHealth, tuple[ClusterAction, ...]]:
        transition = settle(self._scheduler, state.cib)
        for name in sorted(transition.fenced):
            self._object(f"the scheduler would fence '{name}'", Harm.FENCING, name)
        if not transition.finished:
            self._objections.append("the cluster would not settle, according to the scheduler")
        # The scheduler's output does not have the cluster's options.
        cluster = transition.state._replace(maintenance=cib_xml.in_maintenance(state.cib))
        return state._replace(cluster=cluster, cib=transition.cib), transition.actions

    def _advance(
        self, when: str, changed: ResourceHealth, strays: Collection[Instance] = ()
    ) -> tuple[ClusterAction, ...]:
        """Lets the cluster react to a changed state, and returns its actions."""
        before = self._state()
        assert before is not None
        after, actions = self._settle(changed)
        return self._record(when, before, after, actions, strays)

    def _record(
        self,
        when: str,
        before: ResourceHealth,
        after: ResourceHealth,
        actions: tuple[ClusterAction, ...],
        strays: Collection[Instance] = (),
    ) -> tuple[ClusterAction, ...]:
        """Makes `after` the latest state, and notes what the actions that led to it have cost."""
        self._latest = after
        self._record_losses(when, before, self._latest)
        self._record_actions(when, actions, before, self._latest, strays)
        # Any change may promote a replica, even if no node stops.
        for objection in handover_objections(before, self._latest, (), StopKind.RECOVERY, None):
            self._object(objection.text, Harm.WRITES, objection.subject)
        return actions

    def _object(self, why: str, harm: Harm, subject: str) -> None:
        self._objections.append(why)
        self._harms[why] = harm, subject

    def _add_risk(self, text: str, harm: Harm, *subjects: str) -> None:
        risk = Risk(text, is_failover=True, needs_person=True, harm=harm, subjects=subjects)
        self._further = self._further.with_risks([risk])

    def _leave_to_a_person(self, earlier: int, but: Harm | None = None) -> None:
        """Turns the objections after the `earlier` ones into risks."""
        for objection in dict.fromkeys(self._objections[earlier:]):
            harm, *subjects = self._harms.get(objection, (Harm.OUTAGE,))
            if harm is not but:
                self._add_risk(objection, harm, *subjects)
        del self._objections[earlier:]

    def _record_losses(self, when: str, before: ResourceHealth, after: ResourceHealth) -> None:
        new_losses = list(resource_losses(before, after))
        is_standby = when and any(node.standby for node in after.cluster.nodes)
        usual = [loss for loss in new_losses if is_standby and loss.kind in _LOSSES_OF_ANY_STANDBY]
        self._show(when, [loss for loss in new_losses if loss not in usual])
        self._lines += (f"{when}: {loss.text}" for loss in usual if loss.kind is LossKind.INSTANCE)

    def _record_actions(
        self,
        when: str,
        actions: Collection[ClusterAction],
        before: ResourceHealth,
        after: ResourceHealth,
        strays: Collection[Instance] = (),
    ) -> None:
        self._actions += actions
        stops = planned_stops(actions)
        self._show(when, list(interruptions(stops, before.cluster, after.cluster, strays)))

    def _show(self, when: str, new_losses: Collection[LiveLoss]) -> None:
        self._losses.update(new_losses)
        lines = [f"{when}: {text}" if when else text for text in describe_losses(new_losses)]
        self._lines += lines
        self._loss_lines.update(lines)
