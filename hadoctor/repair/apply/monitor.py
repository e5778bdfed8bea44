"""Watches the cluster between the steps of a rollout, and passes each step through the gate."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable

from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.local_rollout_gate import gate_for
from hadoctor.repair.gate.objections import why_not_idle
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import SYNC_TIME, Approval, LossKind
from hadoctor.repair.observe.status import ClusterStatus, PacemakerStatus, poll
from hadoctor.repair.observe.waiting import Notify, wait
from hadoctor.repair.work.actions import PACEMAKER, Action, Rollout
from hadoctor.repair.work.refusal import refuse_any
from hadoctor.repair.work.step import Disruption, Events

WAIT_TIMEOUT = 90.0
"""Seconds to wait for a condition while the cluster does nothing."""
ATTRIBUTE_TIMEOUT = 45.0
"""Seconds for resource agents to set their node attributes again; more than the ping agent usually takes."""
Obstacles = Callable[[ClusterStatus], Iterable[str]]


class RunMonitor:
    """Polls the nodes of a rollout, waits for states, and raises RefusedError at a loss or failure."""

    def __init__(
        self, sessions: Sessions, rollout: Rollout, accepted: Approval, notify: Notify
    ) -> None:
        self.sessions, self.access = sessions, sessions.access
        self.rollout, self.nodes = rollout, rollout.nodes
        self.accepted, self.notify = accepted, notify
        self.lenient = False
        """Whether to carry on without lost nodes and despite failures, as a clean-up must."""
        self.latest = ClusterStatus({}, {})
        self._failures: set[tuple[str, str, str]] | None = None
        self._is_first_start: bool | None = None
        """Whether Pacemaker ran nowhere before. A resource that then fails to start was down anyway."""

    def poll(self) -> ClusterStatus:
        self.latest = poll(self.access, self.nodes)
        if not self.lenient:
            refuse_any(self.latest.lost.values())
            self._refuse_new_failures(self.latest)
        return self.latest

    def wait_until(self, obstacles: Obstacles, times: int = 1) -> ClusterStatus:
        def obstacle() -> str:
            return next(iter(obstacles(self.poll())), "")

        if why := wait(obstacle, WAIT_TIMEOUT, self.notify, times=times, progressing=self._is_busy):
            refuse_any([f"gave up waiting: {why}"])
        return self.latest

    def wait_idle(
        self, excused: Collection[str] = (), obstacles: Obstacles = lambda _: ()
    ) -> ClusterStatus:
        return self.wait_until(
            lambda status: (*obstacles(status), *why_not_idle(status, excused)), times=2
        )

    def pass_gate(self, predict: Callable[[Gate], Prediction], *, patient: bool) -> Prediction:
        """Passes the next step through the gate. If it would do more harm than the user has accepted, a
        `patient` step waits for agents to set attributes and for replicas to catch up."""
        prediction = predict(self._gate(self.latest))

        def harm() -> str:
            # Lost links are allowed: a link that an undo takes down was down before the repair too.
            losses = (loss for loss in prediction.losses if loss.kind is not LossKind.LINK)
            texts = sorted(loss.text for loss in losses if not self.accepted.covers(loss))
            unplanned = [f"the next step would cause: {'; '.join(texts)}"] if texts else []
            if self.accepted.disruption < Disruption.FAILOVER and not self.lenient:
                unplanned += prediction.unknown_effects
            refusals = prediction.without_answered(self.accepted.doubts).refusals
            return next(iter((*refusals, *unplanned)), "")

        def predict_again() -> str:
            nonlocal prediction
            prediction = predict(self._gate(self.poll()))
            return harm()

        if harm() and patient:
            replica = any(loss.kind is LossKind.PRIMARY for loss in prediction.losses)
            wait(predict_again, SYNC_TIME if replica else ATTRIBUTE_TIMEOUT, self.notify)
        refuse_any(filter(None, [harm()]))
        return prediction

    def require(self, action: Action, only: Events | None = None) -> None:
        """Raises RefusedError unless the preconditions of an action hold, or `only` those of some events."""
        prediction = Gate(self.access, self.nodes, self.latest).preconditions(action, only)
        refuse_any(prediction.without_answered(self.accepted.doubts).refusals)

    def _gate(self, status: ClusterStatus) -> Gate:
        return gate_for(self.access, self.rollout, status, already_down=self.accepted.already_down)

    def _is_busy(self) -> bool:
        answers = (node.pacemaker for node in self.latest.nodes.values())
        states = {polled.controller for polled in answers if isinstance(polled, PacemakerStatus)}
        return "S_TRANSITION_ENGINE" in states

    def _refuse_new_failures(self, status: ClusterStatus) -> None:
        if self._is_first_start is None:
            self._is_first_start = bool(self.rollout.started_nodes) and not status.running(
                PACEMAKER
            )
        answer = status.pacemaker()
        if self._is_first_start or answer is None or not answer[1].cluster.dc:
            return
        failures = {
            (failure.task, failure.resource, failure.node) for failure in answer[1].cluster.failures
        }
        if self._failures is None:
            self._failures = failures
        new = sorted(failures - self._failures)
        refuse_any("the {} of '{}' on '{}' has failed".format(*failure) for failure in new)
