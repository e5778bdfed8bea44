"""Watches the cluster between the steps of a rollout. Anything unexpected raises RefusedError."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable

from hadoctor.repair import guards
from hadoctor.repair.gate import Gate
from hadoctor.repair.health import CATCH_UP, Accepted, LossKind
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.sessions import Sessions
from hadoctor.repair.status import ClusterStatus, PacemakerStatus, poll
from hadoctor.repair.wait import Tell, refuse, wait

PATIENCE = 90.0
"""Seconds for a condition while the cluster does nothing."""
ATTRIBUTES = 45.0
"""Seconds for agents to set their attributes again; longer than the usual delay of ping's."""
Obstacles = Callable[[ClusterStatus], Iterable[str]]


class Watch:
    def __init__(
        self, sessions: Sessions, nodes: tuple[str, ...], accepted: Accepted, tell: Tell
    ) -> None:
        self.sessions, self.access = sessions, sessions.access
        self.nodes, self.accepted, self.tell = nodes, accepted, tell
        self.lenient = False
        """Whether to carry on without lost nodes and despite failures, as a clean-up must."""
        self.latest = ClusterStatus({}, {})
        self._failures: set[tuple[str, str, str]] | None = None

    def poll(self) -> ClusterStatus:
        self.latest = poll(self.access, self.nodes)
        if not self.lenient:
            refuse(self.latest.lost.values())
            self._no_new_failure(self.latest)
        return self.latest

    def until(self, obstacles: Obstacles, times: int = 1) -> ClusterStatus:
        def first() -> str:
            return next(iter(obstacles(self.poll())), "")

        if why := wait(first, PATIENCE, self.tell, times=times, progressing=self._at_work):
            refuse([f"gave up waiting: {why}"])
        return self.latest

    def idle(
        self, excused: Collection[str] = (), obstacles: Obstacles = lambda _: ()
    ) -> ClusterStatus:
        return self.until(lambda now: (*obstacles(now), *guards.unsettled(now, excused)), times=2)

    def admit(self, predict: Callable[[Gate], Prediction], *, patient: bool) -> Prediction:
        """Passes the next step through the gate, by the latest status. If it would do more harm than
        the user has accepted, a `patient` step waits: agents set attributes, and replicas catch up."""
        prediction = predict(Gate(self.access, self.nodes, self.latest))

        def harm() -> str:
            # A link that an undo takes down again was down before the repair.
            losses = (loss for loss in prediction.losses if loss.kind is not LossKind.LINK)
            texts = sorted(loss.text for loss in losses if not self.accepted.covers(loss))
            unplanned = [f"the next step would cause: {'; '.join(texts)}"] * bool(texts)
            return next(iter((*prediction.objections, *unplanned)), "")

        def again() -> str:
            nonlocal prediction
            prediction = predict(Gate(self.access, self.nodes, self.poll()))
            return harm()

        if harm() and patient:
            replica = any(loss.kind is LossKind.PRIMARY for loss in prediction.losses)
            wait(again, CATCH_UP if replica else ATTRIBUTES, self.tell)
        refuse(filter(None, [harm()]))
        return prediction

    def _at_work(self) -> bool:
        answers = (node.pacemaker for node in self.latest.nodes.values())
        states = {seen.controller for seen in answers if isinstance(seen, PacemakerStatus)}
        return "S_TRANSITION_ENGINE" in states

    def _no_new_failure(self, status: ClusterStatus) -> None:
        answer = status.pacemaker()
        if answer is None or not answer[1].cluster.dc:
            return
        failures = {(f.task, f.resource, f.node) for f in answer[1].cluster.failures}
        if self._failures is None:
            self._failures = failures
        new = sorted(failures - self._failures)
        refuse("the {} of '{}' on '{}' has failed".format(*failure) for failure in new)
