"""Runs the failover drill: puts a node on standby, measures the outage, and brings the node back."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.log.failed_actions import with_failure_logs
from hadoctor.collect.probe.outage.meter import DrillOutage, OutageMeter, ProbedAddress
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.command import Command, joined, sh
from hadoctor.diagnosis.stop.requests import RequestJudge
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, Failure
from hadoctor.facts.node.requests import Outcome, Requests
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import agent_attributes
from hadoctor.phrase import quoted
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.drill.drill_aftermath import refusals_of_other_nodes, takeover_faults
from hadoctor.repair.drill.drill_permission import (
    DrillPreview,
    Examination,
    objections_to,
    preview_standby,
)
from hadoctor.repair.drill.drill_return import (
    Pins,
    plan_return,
    return_repair,
    stranded,
    unpin_command,
    with_addresses,
)
from hadoctor.repair.drill.drill_wait import SettledState, wait_settled
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.health import Approval, ResourceHealth, resource_health
from hadoctor.repair.observe.status import NodeAccess, pacemaker_status, poll
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.verify.client_requests import ask_services, drill_faults
from hadoctor.repair.verify.recorded_actions import ActionRecord
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.standby import online_command, standby_repair
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import Move, active_nodes, find_moves
from hadoctor.scheduler.plan.stop import Handover, handover_between
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.stopped import (
    DownResource,
    explain_by_failures,
    explain_stopped,
    failure_reason,
    find_stopped,
)


class DrillPhase(NamedTuple):
    """A part of a drill: putting the node on standby, bringing it back, or moving resources back."""

    seconds: float
    move_times: Mapping[Move, float | None]
    """The moves, each with the seconds from the change until its arrival, if that was observed."""
    down: tuple[DownResource, ...]
    """Resources that ran before the drill and are now down."""
    failures: tuple[Failure, ...] = ()
    requests: Requests = Requests()
    """What the services have answered at its end."""


class DrillOutcome(NamedTuple):
    node: str
    away: DrillPhase | None = None
    """The standby phase, and in `back` the return from it. Each is None if the drill did not get that far."""
    back: DrillPhase | None = None
    gaps: tuple[DrillOutage, ...] = ()  # the measured outages of each probed address or port
    elsewhere: tuple[Move, ...] = ()
    """Resources that ended up on another node than before."""
    aborted: str = ""
    """Why it was aborted; the node was brought back online."""
    refused: str = ""
    """Why it was refused, so that nothing was changed."""
    stuck: str = ""
    """Why the node could not be brought back online."""
    problems: tuple[str, ...] = ()
    unexamined: Mapping[str, str] = {}
    """The nodes that were not examined, each with the reason."""
    home: DrillPhase | None = None
    """The phase in which resources that did not work on their new node were moved back."""
    answering_again: tuple[DrillOutage, ...] = ()
    """The addresses and ports that were silent until those moves."""
    untried: tuple[str, ...] = ()
    """The services that the drill has interrupted, and that no request has shown to work meanwhile."""

    @property
    def brought_back(self) -> tuple[Move, ...]:
        return tuple(self.home.move_times) if self.home else ()

    @property
    def has_tried_requests(self) -> bool:
        results = self.away.requests.of_clients if self.away else ()
        return any(result.outcome is not Outcome.NOT_TRIED for result in results)

    @property
    def passed(self) -> bool:
        return not (self.aborted or self.refused or self.stuck or self.problems)


TIMER_MARGIN = 60
"""Seconds after `DrillPlan.limit` until the node's rollback timer ends the standby on its own."""
END_REASON = "the drill is over"
MAX_RETRIES = 6
RETRY_PAUSE = 5.0
ABORT_TIMEOUT = 30.0
"""Seconds to wait for the node to come back online after the drill was aborted."""


class DrillPlan(NamedTuple):
    node: str
    runs_on: str
    """The node that the drill runs on."""
    examination: Examination
    expected: DrillPreview  # the prediction that the user has seen
    addresses: tuple[ProbedAddress, ...]
    limit: float
    """Seconds for the cluster to settle after the standby begins, and again after it ends."""
    examine: Callable[[], Examination | Unknown]
    """Examines the cluster again."""
    allow_down: bool = False

    @property
    def pacemaker(self) -> Pacemaker:
        return self.examination.cluster.situation.pacemaker

    @property
    def handover(self) -> Handover:
        return self.expected.answer.handover or Handover({}, {})


class _InitialState(NamedTuple):
    cluster: ClusterState
    cib: bytes


def local_node_name(world: World) -> str | Unknown:
    result = run_checked(world, "crm_node", "-n")
    if isinstance(result, Unknown):
        return result
    return result.out.strip() or Unknown("crm_node -n printed nothing")


def run_drill(world: World, session: NodeSession, plan: DrillPlan, notify: Notify) -> DrillOutcome:
    """Runs the drill. Whatever happens, the node is back online at the end, or `stuck` says why not."""
    before = _start_state(world, plan)
    if isinstance(before, str):
        return DrillOutcome(plan.node, refused=before)
    with DeferSignals() as signals, contextlib.ExitStack() as stack:
        run = _Drill(world, session, plan, before, notify, stack)
        try:
            run.meter = OutageMeter(plan.addresses, stack)
            run.outcome = run.run(signals)
            return run.check_new_nodes(signals)
        except StoppedError as error:
            # This interrupts only the measurement; the standby is already over, or never began.
            return run.outcome._replace(aborted=str(error))


def _start_state(world: World, plan: DrillPlan) -> _InitialState | str:
    """Returns the state right before the drill, or what has changed since the preview."""
    polled, cib = pacemaker_status(world), live_cib(world)
    if isinstance(polled, Unknown):
        return polled.why
    if isinstance(cib, Unknown):
        return cib.why
    examination = plan.examination.updated(polled, cib)
    try:
        current = preview_standby(examination.cluster, plan.node)
    except SchedulerError as error:
        return str(error)
    refusals, outages = objections_to(current.answer, examination, allow_down=plan.allow_down)
    if refusals or outages:
        return (*refusals, *outages)[0]
    if cib_xml.STANDBY in cib_xml.attributes(cib, plan.node):
        return f"'{plan.node}' already has a transient attribute '{cib_xml.STANDBY}'"
    if current.answer.handover != plan.handover:
        return "the prediction has changed since the preview"
    return _InitialState(polled.cluster._replace(resources=current.before.resources), cib)


class _Drill:
    def __init__(
        self,
        world: World,
        session: NodeSession,
        plan: DrillPlan,
        before: _InitialState,
        notify: Notify,
        stack: contextlib.ExitStack,
    ) -> None:
        self.world, self.session, self.plan = world, session, plan
        self.before, self.notify = before, notify
        self.meter = OutageMeter((), stack)
        self.outcome = DrillOutcome(plan.node, unexamined=plan.examination.unexamined)
        self._changed_at = 0.0
        """The start of the last change, by time.monotonic()."""
        self._spans: list[tuple[float, float]] = []  # start and end of each phase
        self._away: SettledState | None = None
        self._access = NodeAccess(
            lambda _: world, {plan.runs_on: None}, {plan.runs_on: plan.examination.targets}
        )
        self._record: ActionRecord | None = None
        self._unpredicted: list[str] = []

    def run(self, signals: DeferSignals) -> DrillOutcome:
        node = self.plan.node
        self._check_actions("")
        self._changed_at = start = time.monotonic()
        result = Result(Status.UNCHANGED)
        try:
            with signals.deferring():
                result = self._begin(standby_repair(node))
            abort = self._run_standby() if result.status is Status.WAITING else result.why
        except StoppedError as error:
            abort = str(error)
        if result.status is Status.UNCHANGED:
            return self.outcome._replace(refused=abort)
        with signals.deferring(check=False):
            by_hand = sh("{}", online_command(node))
            if stuck := self._roll_back(result, abort or END_REASON, by_hand):
                return self.outcome._replace(stuck=stuck)
        if abort:
            self.outcome = self.outcome._replace(aborted=abort)
            self.notify(f"aborted: {abort}")
            # The standby phase gets no duration, so that `_gaps` assigns every outage to the return phase.
            self._spans = [(start, start)]
        self._run_return(ABORT_TIMEOUT if abort else self.plan.limit, aborted=bool(abort))
        self.outcome = self.outcome._replace(gaps=tuple(self._gaps()))
        return self.outcome._replace(problems=tuple(self._problems()))

    def _begin(self, repair: Repair) -> Result:
        here = self.plan.runs_on
        prediction = Gate(self._access, [here]).preconditions_of_steps(here, repair.steps)
        return self.session.begin(repair, prediction, int(self.plan.limit) + TIMER_MARGIN)

    def check_new_nodes(self, signals: DeferSignals) -> DrillOutcome:
        """Returns the outcome with what does not work on the nodes that have taken over. If that is safe,
        it brings those resources back."""
        plan, outcome = self.plan, self.outcome
        if self._away is None or outcome.back is None or not plan.expected.answer.changes:
            return outcome
        self.notify("checking the nodes that have taken over")
        after = plan.examine()
        if isinstance(after, Unknown):
            why = f"cannot check the cluster after the drill: {after.why}"
            return outcome._replace(problems=(*outcome.problems, why))
        worse = drill_faults(plan.examination.requests, outcome.back.requests)
        refusing = {fault.resource for fault in worse if fault.is_certain}
        faults = takeover_faults(plan.examination, after, plan.node, self._away.cluster)
        faults += (
            fault for fault in refusals_of_other_nodes(after) if fault.subject not in refusing
        )
        self.outcome = outcome._replace(
            problems=(*outcome.problems, *(fault.text for fault in faults)),
            unexamined={**after.unexamined, **outcome.unexamined},
        )
        silent = [gap for gap in outcome.gaps if gap.back and not gap.back.ended]
        broken = {
            *refusing,
            *(gap.resource for gap in silent),
            *(fault.subject for fault in faults),
        }
        places = active_nodes(after.cluster.state, plan.pacemaker)
        moved = stranded(plan.handover, places, with_addresses(after.cluster, broken))
        if not moved:
            return self.outcome
        if why := self._bring_back(moved, after, signals):
            text = f"could not move {quoted(moved)} back: {why}"
            return self.outcome._replace(problems=(*self.outcome.problems, text))
        still_silent = self.meter.silent_since(self._changed_at) if silent else set()
        again = tuple(gap for gap in silent if gap.resource not in still_silent)
        return self.outcome._replace(answering_again=again)

    def _bring_back(self, broken: list[str], after: Examination, signals: DeferSignals) -> str:
        """Moves resources back to where they worked, and asks them again. Returns why it did not."""
        pins = self._await_way_back(broken, after)
        if isinstance(pins, str):
            return pins
        self.notify(f"moving {quoted([*pins])} back")
        state, limit, node = after.cluster.state, self.plan.limit, self.plan.node
        result, why = Result(Status.UNCHANGED), ""
        try:
            with signals.deferring():
                result = self._begin(return_repair(pins))
            if result.status is Status.WAITING:
                wait_settled(self.world, node, state, limit, time.monotonic(), standby=False)
            else:
                why = result.why
        except (RefusedError, StoppedError) as error:
            why = str(error)
        if result.status is not Status.UNCHANGED:
            by_hand = joined("; ", (sh("{}", unpin_command(resource)) for resource in pins))
            with signals.deferring(check=False):
                if stuck := self._roll_back(result, why or END_REASON, by_hand):
                    return f"the temporary constraint is still there: {stuck}"
        return why or self._check_way_back(state)

    def _await_way_back(self, broken: list[str], after: Examination) -> Pins | str:
        """Plans the way back. A former primary gets time to catch up as a replica."""
        plan, deadline = self.plan, time.monotonic() + self.plan.limit
        places = active_nodes(after.cluster.state, plan.pacemaker)
        may_catch_up = any(
            {*plan.handover.before[id_].promoted} & {*places[id_].nodes} for id_ in broken
        )
        announced = ""
        while isinstance(pins := plan_return(after.cluster, plan.handover, broken), str):
            if not may_catch_up or time.monotonic() >= deadline:
                break
            if pins != announced:
                self.notify(f"waiting up to {deadline - time.monotonic():.0f} s: {pins}")
                announced = pins
            time.sleep(RETRY_PAUSE)
            fresh = plan.examine()
            if isinstance(fresh, Unknown):
                return fresh.why
            after = fresh
        return pins

    def _check_way_back(self, stranded_state: ClusterState) -> str:
        """Notes what has moved back, and what does not work even there. Returns why that is unknown."""
        plan, self._changed_at = self.plan, time.monotonic()
        try:
            home = wait_settled(
                self.world, plan.node, stranded_state, plan.limit, self._changed_at, standby=False
            )
        except RefusedError as error:
            return str(error)
        phase = self._phase(home, stranded_state)
        self.outcome = self.outcome._replace(
            home=phase,
            elsewhere=find_moves(self.before.cluster, home.cluster, plan.pacemaker),
            problems=(*self.outcome.problems, *self._phase_problems("after moving back", phase)),
        )
        return ""

    def _run_standby(self) -> str:
        """Waits for the standby to take effect. Returns why the drill must be aborted, or nothing."""
        node, start, cluster = self.plan.node, self._changed_at, self.before.cluster
        self.notify(f"'{node}' is on standby")
        try:
            away = wait_settled(self.world, node, cluster, self.plan.limit, start, standby=True)
            ended = self.meter.wait_for_ports()
        except RefusedError as error:
            return str(error)
        finally:
            self._changed_at = time.monotonic()
        self._spans.append((start, ended))
        phase = self._phase(away, cluster, self.plan.handover.stopped)
        self.outcome = self.outcome._replace(away=phase, untried=self._untried(away, phase))
        self._away = away
        self._check_actions("during the test")
        self._changed_at = time.monotonic()
        self.notify(f"settled after {away.seconds:.1f} s; bringing '{node}' back online")
        return ""

    def _roll_back(self, result: Result, why: str, by_hand: Command) -> str:
        """Ends the standby or removes the constraints, with retries. Returns why that failed, or nothing."""
        result = self.session.decide(why) if result.status is Status.WAITING else result
        for _ in range(MAX_RETRIES):
            if result.status is not Status.STUCK:
                break
            self.notify(f"trying again to undo the change: {result.why}")
            time.sleep(RETRY_PAUSE)
            result = self.session.undo(result.entry)
        return "" if result.status is Status.UNDONE else f"{result.why}; by hand: {by_hand}"

    def _run_return(self, limit: float, *, aborted: bool) -> None:
        node, start = self.plan.node, self._changed_at
        before = self.before.cluster if self._away is None else self._away.cluster
        try:
            # After an abort, a node may be just coming back.
            known = None if aborted else before
            back = wait_settled(self.world, node, known, limit, start, standby=False)
        except RefusedError as error:
            self.outcome = self.outcome._replace(problems=(f"after the drill: {error}",))
            return
        self._spans.append((self._spans[0][0] if aborted else start, self.meter.wait_for_ports()))
        phase = self._phase(back, before)
        elsewhere = find_moves(self.before.cluster, back.cluster, self.plan.pacemaker)
        self.outcome = self.outcome._replace(back=phase, elsewhere=elsewhere)
        if not aborted:
            self._check_actions("on return")

    def _check_actions(self, when: str) -> None:
        """Notes the stops, restarts and fencings since the last call that the preview did not show."""
        polled = poll(self._access, [self.plan.runs_on])
        state = resource_health(self._access, polled)
        if not isinstance(state, ResourceHealth):
            why = state.why if isinstance(state, Unknown) else "Pacemaker does not answer"
            self._unpredicted.append(f"cannot check which actions have run: {why}")
            return
        shown = Approval(Disruption.FAILOVER, affected=self.plan.handover.affected)
        if self._record:
            others = (loss for loss in self._record.losses(polled, state) if not shown.covers(loss))
            self._unpredicted += (f"not predicted {when}: {loss.text}" for loss in others)
        self._record = ActionRecord(self._access, polled, state)

    def _untried(self, away: SettledState, phase: DrillPhase) -> tuple[str, ...]:
        plan = self.plan
        cluster = plan.examination.cluster
        cluster = cluster._replace(facts=cluster.facts.with_({Requests: phase.requests}), nodes={})
        handover = handover_between(self.before.cluster, away.cluster, plan.pacemaker, [plan.node])
        judge = RequestJudge(cluster, handover)
        changes = plan.expected.answer.changes
        interrupted = {change.resource for change in changes if change.action != "continue"}
        services = (id_ for id_ in judge.services(interrupted) if id_ in interrupted)
        return tuple(id_ for id_ in services if not judge.is_tried(id_))

    def _phase(
        self, settled: SettledState, cluster: ClusterState, may_be_down: Collection[str] = ()
    ) -> DrillPhase:
        pacemaker, earlier = self.plan.pacemaker, self.plan.examination.requests
        # To wait again for a refusal that has lasted would only delay the way back.
        lasting = drill_faults(earlier, self.outcome.away.requests) if self.outcome.away else ()
        requests = ask_services(
            self.world,
            LocalCluster(pacemaker, settled.cluster, self.plan.runs_on),
            lambda now: any(
                fault.is_certain and fault not in lasting
                for fault in drill_faults(earlier, now, may_be_down)
            ),
        )
        moved = find_moves(cluster, settled.cluster, pacemaker)
        move_times = {move: settled.move_duration(move, pacemaker) for move in moved}
        gone = find_stopped(self.before.cluster, settled.cluster, pacemaker)
        new = tuple(
            failure for failure in settled.cluster.failures if failure not in cluster.failures
        )
        failures = with_failure_logs(
            self.world, ClusterState("", failures=new), self.plan.runs_on
        ).failures
        missing = explain_by_failures(
            explain_stopped(gone, settled.cluster, pacemaker),
            (*failures, *settled.cluster.failures),
            pacemaker,
        )
        return DrillPhase(settled.seconds, move_times, missing, failures, requests)

    def _gaps(self) -> Iterator[DrillOutage]:
        completed = bool(self.outcome.away and not self.outcome.aborted)
        during = self._away.cluster if self._away else None
        return self.meter.gaps(
            self._spans, completed, self.plan.runs_on, self.before.cluster, during
        )

    def _phase_problems(
        self, when: str, phase: DrillPhase, *, is_standby: bool = False
    ) -> Iterator[str]:
        # Only the standby may take down what was predicted.
        predicted = self.plan.handover if is_standby else Handover({}, {})
        for missing in phase.down:
            if missing.resource not in {expected.resource for expected in predicted.down}:
                yield f"'{missing.resource}' is down {when}: {missing.why}"
        for failure in phase.failures:
            where = f"'{failure.resource}' on '{failure.node}'"
            yield f"the {failure.task} of {where} has failed: {failure_reason(failure)}"
        for fault in drill_faults(
            self.plan.examination.requests, phase.requests, predicted.stopped
        ):
            yield f"{when}, {fault.text}"

    def _problems(self) -> Iterator[str]:
        yield from self.outcome.problems
        yield from self._unpredicted
        yield from (
            f"before the test, {fault.text}" for fault in self.plan.examination.request_faults
        )
        if self.outcome.away:
            yield from self._phase_problems("during the test", self.outcome.away, is_standby=True)
        if self.outcome.back:
            yield from self._phase_problems("at the end", self.outcome.back)
        is_up = not (self.outcome.away and self.outcome.away.down)
        for gap in self.outcome.gaps:
            if gap.back is not None and not gap.back.ended:
                yield f"{gap.target} ('{gap.resource}') does not answer at the end"
            elif gap.port and is_up and gap.away is not None and not gap.away.ended:
                yield f"{gap.target} ('{gap.resource}') did not answer during the test"
        cib = live_cib(self.world)
        if isinstance(cib, Unknown):
            yield f"cannot check that the configuration is unchanged: {cib.why}"
            return
        if cib_xml.was_edited(self.before.cib, cib, agent_attributes(self.plan.pacemaker)):
            yield "somebody changed the configuration during the test"
        if cib_xml.STANDBY in cib_xml.attributes(cib, self.plan.node):
            yield f"'{self.plan.node}' still has the attribute: {sh('{}', online_command(self.plan.node))}"
