"""Runs the failover drill: puts a node on standby, measures the outage, and brings the node back.

For planned work, it ends after the first half if the services work on the other nodes.

A drill passes if the ports and requests answer as before, the services work on their new nodes, and the
cluster has done only what was predicted. The outages are measured from the node that runs the drill, so a
client may see a different gap.

A pass covers only the requests that were made, from the nodes, at that moment. It misses a fault that shows
later, such as a folder in which Redis cannot save. It compares no data either: a Redis replica whose
`maxmemory` was lowered at run time may evict keys as soon as it is promoted.

The rollback timer of the node that runs the drill ends the standby if hadoctor is gone. If it tests another
node, a guard on that node covers the failure of the first. Like hadoctor itself, both leave the standby in
place while its end could do harm (`on_node/standby_end.py`)."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Collection, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.log.failed_actions import with_failure_logs
from hadoctor.collect.probe.outage.meter import DrillOutage, OutageMeter
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.command import in_order, joined, mentioned, sh
from hadoctor.diagnosis.service_faults import is_seen
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.services import agent_attributes
from hadoctor.phrase import quoted
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.drill.drill_aftermath import (
    AT_THE_END,
    consequences_of_failures,
    new_faults,
    open_doubts,
    phase_problems,
    silence_problem,
    standby_problems,
    takeover_faults,
    untried_services,
)
from hadoctor.repair.drill.drill_failures import (
    OwnFailure,
    own_failures,
    restart_commands,
    still_down,
)
from hadoctor.repair.drill.drill_guard import DrillGuard
from hadoctor.repair.drill.drill_outcome import DrillOutcome, DrillPhase
from hadoctor.repair.drill.drill_permission import (
    DrillPlan,
    Examination,
    objections_to,
    preview_standby,
)
from hadoctor.repair.drill.drill_return import (
    Pins,
    may_restart,
    plan_cleanup,
    plan_return,
    return_repair,
    stranded,
    unpin_command,
    with_addresses,
)
from hadoctor.repair.drill.drill_rollback import (
    RETRY_PAUSE,
    PrimaryWatch,
    roll_back,
    why_stuck,
)
from hadoctor.repair.drill.drill_wait import SettledState, wait_settled
from hadoctor.repair.drill.remote_poller import RemotePoller
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.health import Approval, ResourceHealth, resource_health
from hadoctor.repair.observe.status import NodeAccess, pacemaker_status, poll
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.verify.client_requests import ask_services, drill_faults
from hadoctor.repair.verify.recorded_actions import ActionRecord
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.standby import standby_repair
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import active_nodes, find_moves
from hadoctor.scheduler.objection import Objection, Risk, StopKind
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.stopped import (
    DownResource,
    StoppedResources,
    explain_by_failures,
    explain_stopped,
    find_stopped,
)

END_REASON = "the drill is over"
ABORT_TIMEOUT = 30.0
"""Seconds to wait for the node to come back online after the drill was aborted."""


class _InitialState(NamedTuple):
    cluster: ClusterState
    cib: bytes


def local_node_name(world: World) -> str | Unknown:
    result = run_checked(world, "crm_node", "-n")
    if isinstance(result, Unknown):
        return result
    return result.out.strip() or Unknown("crm_node -n printed nothing")


def run_drill(world: World, session: NodeSession, plan: DrillPlan, notify: Notify) -> DrillOutcome:
    """Runs the drill. The node is back online at the end, unless `stuck` or `end_of_standby` is set."""
    guard = DrillGuard(plan)
    # A login can be slow, so it comes before the last check.
    before = guard.log_in() or _start_state(world, plan)
    if isinstance(before, str):
        guard.release()
        return DrillOutcome(plan.node, refused=before)
    with DeferSignals() as signals, contextlib.ExitStack() as stack:
        stack.callback(guard.release)
        run = _Drill(world, session, plan, before, notify, stack)
        try:
            start_remotely = partial(RemotePoller, session.connection) if world.route else None
            run.meter = OutageMeter(plan.addresses, stack, start_remotely)
            run.outcome = run.run(guard, signals)
            run.outcome = run.check_new_nodes(signals)
        except StoppedError as error:
            # This interrupts only the measurement; the standby is over, was kept, or never began.
            if not run.outcome.end_of_standby:
                run.outcome = run.outcome._replace(aborted=str(error))
        if run.outcome.refused:
            return run.outcome
        if not (run.outcome.end_of_standby or run.outcome.stuck):
            # What cannot be restored is in the final outcome.
            with contextlib.suppress(RefusedError, StoppedError):
                run.restart_failed(signals)
                run.clear_other_failures(signals)
        with signals.deferring(check=False):
            return run.final_outcome()


def _start_state(world: World, plan: DrillPlan) -> _InitialState | str:
    """Returns the state right before the drill, or what has changed since the preview."""
    polled, cib = pacemaker_status(world), live_cib(world)
    if isinstance(polled, Unknown):
        return polled.why
    if isinstance(cib, Unknown):
        return cib.why
    examination = plan.examination.updated(polled, cib)
    try:
        current = preview_standby(examination.cluster, plan.node, plan.kind)
    except SchedulerError as error:
        return str(error)
    refusals, outages = objections_to(
        current.answer, examination, plan.kind, allow_down=plan.allow_down
    )
    if refusals or outages:
        return (*refusals, *outages)[0]
    if cib_xml.STANDBY in cib_xml.attributes(cib, plan.node):
        removal = examination.cluster.typed(*examination.cluster.end_of_standby(plan.node))
        return in_order(
            f"'{plan.node}' already has a transient attribute 'standby'", "to remove it", removal
        )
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
        self.outcome = DrillOutcome(
            plan.node, unexamined=plan.examination.unexamined, on_options=plan.on_options
        )
        self._remote_node = plan.runs_on if world.route else ""
        self._began_at = 0.0
        self._changed_at = 0.0
        """The start of the last change, by time.monotonic()."""
        self._spans: list[tuple[float, float]] = []  # start and end of each phase
        self._away: SettledState | None = None
        self._primaries = PrimaryWatch(plan, world)
        self._access = NodeAccess(
            lambda _: world, {plan.runs_on: world.route}, {plan.runs_on: plan.examination.targets}
        )
        self._record: ActionRecord | None = None
        self._unpredicted: list[str] = []
        self._why_not_kept: list[Objection] = []
        self._last_state = before.cluster
        self._tried: list[OwnFailure] = []
        """The failures whose cleanup has begun. None is tried twice."""
        self._not_serving: set[str] = set()
        """The resources that were seen to refuse their clients, or to be silent, after the standby."""

    def run(self, guard: DrillGuard, signals: DeferSignals) -> DrillOutcome:
        node = self.plan.node
        self._check_actions("")
        if why := guard.arm():
            return self.outcome._replace(refused=why)
        self._began_at = self._changed_at = start = time.monotonic()
        result = Result(Status.UNCHANGED)
        try:
            with signals.deferring():
                result = self._begin(standby_repair(self.plan.standby))
                if result.status in (Status.UNCHANGED, Status.UNDONE):
                    guard.disarm()  # If the node is in standby now, somebody else has set that.
            abort = self._run_standby() if result.status is Status.WAITING else result.why
            if not abort and self.plan.kind is StopKind.DRAIN and self._may_stay():
                with signals.deferring(check=False):
                    # The guard goes first, or it could end a standby that was reported as kept.
                    if not (abort := guard.disarm()):
                        result = self.session.decide("")
                    if result.status is Status.KEPT:
                        return self._left_on_standby()
                abort = abort or result.why or "the standby could not be kept"
        except StoppedError as error:
            abort = str(error)
        if result.status is Status.UNCHANGED:
            return self.outcome._replace(refused=abort)
        with signals.deferring(check=False):
            if not abort:
                self.notify(f"bringing '{node}' back online")
            self._changed_at = time.monotonic()
            result = roll_back(
                self.session, result, abort or END_REASON, self.notify, self._primaries
            )
            guard.release()
            if result.status is Status.HELD:
                if abort:
                    self.notify(f"aborted: {abort}")
                return self.outcome._replace(stuck=result.why, is_held=True)
            if stuck := why_stuck(result, self.plan.end_of_standby, self._remote_node):
                return self.outcome._replace(stuck=stuck)
        if abort:
            self.outcome = self.outcome._replace(aborted=abort)
            self.notify(f"aborted: {abort}")
            # The standby phase gets no duration, so that `_gaps` assigns every outage to the return phase.
            self._spans = [(start, start)]
        self._run_return(ABORT_TIMEOUT if abort else self.plan.limit, aborted=bool(abort))
        self.outcome = self.outcome._replace(gaps=tuple(self._gaps()))
        return self.outcome._replace(problems=tuple(dict.fromkeys(self._problems())))

    def _begin(self, repair: Repair) -> Result:
        here = self.plan.runs_on
        prediction = Gate(self._access, [here]).preconditions_of_steps(here, repair.steps)
        return self.session.begin(repair, prediction, self.plan.timer_seconds)

    def check_new_nodes(self, signals: DeferSignals) -> DrillOutcome:
        """Returns the outcome with what does not work on the nodes that have taken over. If that is safe,
        it brings those resources back."""
        plan, outcome = self.plan, self.outcome
        if outcome.back is None or not plan.expected.answer.changes:
            return outcome
        if self._away is None and not outcome.elsewhere:
            return outcome
        self.notify("checking the nodes that have taken over")
        after = plan.examine()
        if isinstance(after, Unknown):
            why = f"cannot check the cluster after the drill: {after.why}"
            return outcome._replace(problems=(*outcome.problems, why))
        worse = drill_faults(plan.examination.requests, outcome.back.requests)
        refusing = {fault.resource for fault in worse if fault.is_certain}
        faults: list[Objection] = []
        if self._away:
            faults = takeover_faults(plan.examination, after, plan.node, self._away.cluster)
        named = {
            *refusing,
            *(fault.subject for fault in faults),
            *(item.resource for item in outcome.back.down),
        }
        seen = [fault for fault in new_faults(plan.examination, after) if is_seen(fault)]
        texts = [fault.text for fault in faults]
        texts += (f"at the end, {fault.text}" for fault in seen if fault.resource not in named)
        self.outcome = outcome._replace(
            problems=tuple(dict.fromkeys((*outcome.problems, *texts))),
            unexamined={**after.unexamined, **outcome.unexamined},
        )
        silent = [gap for gap in outcome.gaps if gap.back and not gap.back.ended]
        self._not_serving = {
            *refusing,
            *(gap.resource for gap in silent),
            # A script that runs a mere test has not agreed to a move for the other faults.
            *(fault.resource for fault in seen if fault.condition == "requests"),
        }
        unfit = {fault.subject for fault in (*faults, *self._why_not_kept)}
        if not self._bring_back(self._not_serving | unfit, after, signals) or not silent:
            return self.outcome
        still_silent = self.meter.silent_since(self._changed_at, self._stopped(self._last_state))
        again = tuple(gap for gap in silent if gap.resource not in still_silent)
        return self.outcome._replace(answering_again=again)

    def restart_failed(self, signals: DeferSignals) -> None:
        """Starts what the drill's failures still keep down, as after an abort."""
        if self._fatal_failures(self._current_state()):
            self._bring_back(set(), self._examine_when_idle(), signals)

    def clear_other_failures(self, signals: DeferSignals) -> None:
        """Clears the drill's failures of resources that run, unless that would disturb them again."""
        if not self._survived_failures(self._current_state()):
            return
        cluster = self._examine_when_idle().cluster
        failures = self._survived_failures(cluster.state)
        if pins := plan_cleanup(cluster, failures):
            self.notify(f"clearing the failures of {quoted([*pins])}")
            if why := self._pin_and_clear(pins, failures, cluster.state, signals):
                self._note_problem(f"could not clear the failures of {quoted([*pins])}: {why}")

    def final_outcome(self) -> DrillOutcome:
        """Returns the outcome with what is still down, and the commands that bring it back."""
        plan, state = self.plan, self._current_state()
        failures = tuple(own_failures(plan, self.before.cluster, state))
        down = list(still_down(plan, self.before.cluster, state))
        if down and self.outcome.passed and not self.outcome.end_of_standby:
            self._note_problem(f"'{down[0].resource}' is down at the end: {down[0].why}")
        # These commands would end the standby without any check.
        commands = self._start_commands(failures) if down and not self.outcome.is_held else []
        places = active_nodes(state, plan.pacemaker)
        for id_ in stranded(plan.handover, places, sorted(self._not_serving)):
            nodes = places[id_].promoted or places[id_].nodes
            down.append(
                DownResource(id_, f"it is running on {quoted(nodes)}, but is not serving clients")
            )
            # Unlike a move, a drill never promotes a stale replica.
            drill = sh("hadoctor drill {}", [*plan.on_options, "--allow-down"])
            commands += (sh("{} -- {}", drill, node) for node in nodes)
        return self.outcome._replace(
            cleared=tuple(failure for failure in self._tried if failure not in failures),
            not_cleared=failures,
            consequences=frozenset(
                consequences_of_failures(plan, self.outcome, self._why_not_kept)
            ),
            still_down=tuple(down),
            bring_back=tuple(dict.fromkeys(commands)),
        )

    def _start_commands(self, failures: Collection[OwnFailure]) -> list[str]:
        commands: list[str] = []
        if self.outcome.stuck or self.outcome.end_of_standby:
            commands.append(self.plan.end_of_standby)
        if failures:
            commands += map(self.plan.typed, restart_commands(self.plan, failures))
        fix = sh("hadoctor diagnose {}", [*self.plan.on_options, "--fix"])
        return commands or [self.plan.typed(sh("crm_resource --wait")), fix]

    def _note_problem(self, text: str) -> None:
        if text not in self.outcome.problems:
            self.outcome = self.outcome._replace(problems=(*self.outcome.problems, text))

    def _current_state(self) -> ClusterState:
        """Returns the last known state if Pacemaker does not answer."""
        polled = pacemaker_status(self.world)
        if not isinstance(polled, Unknown):
            self._last_state = polled.cluster
        return self._last_state

    def _examine_when_idle(self) -> Examination:
        plan = self.plan
        self.notify("checking the failures that the drill has caused")
        wait_settled(self.world, plan.node, None, plan.limit, time.monotonic(), standby=False)
        examination = plan.examine()
        if isinstance(examination, Unknown):
            raise RefusedError(examination.why)
        return examination

    def _stopped(self, state: ClusterState) -> StoppedResources:
        return find_stopped(self.before.cluster, state, self.plan.pacemaker)

    def _clearable_failures(self, state: ClusterState) -> Iterator[OwnFailure]:
        tried = {failure.resource for failure in self._tried}
        for failure in own_failures(self.plan, self.before.cluster, state):
            if not failure.needs_person and failure.resource not in tried:
                yield failure

    def _fatal_failures(self, state: ClusterState) -> list[OwnFailure]:
        """Returns the failures to clear of the resources that are down."""
        arrivals = self._away.arrivals if self._away else None
        places = active_nodes(self.before.cluster, self.plan.pacemaker)
        wanted = {id_ for id_ in self._stopped(state) if may_restart(id_, places[id_], arrivals)}
        return [
            failure for failure in self._clearable_failures(state) if failure.resource in wanted
        ]

    def _survived_failures(self, state: ClusterState) -> list[OwnFailure]:
        """Returns the failures to clear of the resources that run."""
        places = active_nodes(state, self.plan.pacemaker)
        running = {id_ for id_, place in places.items() if place.nodes} - {*self._stopped(state)}
        return [
            failure for failure in self._clearable_failures(state) if failure.resource in running
        ]

    def _bring_back(self, unfit: set[str], after: Examination, signals: DeferSignals) -> bool:
        """Moves these resources, and those that a failure keeps down, back to where they worked, and asks
        them again. Returns whether it did."""
        plan, state = self.plan, after.cluster.state
        failures = self._fatal_failures(state)
        failed = {failure.resource for failure in failures}
        places = active_nodes(state, plan.pacemaker)
        moved = stranded(plan.handover, places, with_addresses(after.cluster, unfit | failed))
        broken = sorted({*moved, *failed})
        if not broken:
            return False
        pins = self._await_way_back(broken, failures, after)
        if isinstance(pins, str):
            why = pins
        else:
            self.notify(f"moving {quoted([*pins])} back")
            why = self._pin_and_clear(pins, failures, state, signals) or self._check_way_back(state)
        if why:
            self._note_problem(f"could not move {quoted(broken)} back: {why}")
        return not why

    def _pin_and_clear(
        self, pins: Pins, failures: list[OwnFailure], state: ClusterState, signals: DeferSignals
    ) -> str:
        """Keeps the pins until the cluster has settled without the failures. Returns what went wrong."""
        limit, node = self.plan.limit, self.plan.node
        self._tried += failures
        result, why = Result(Status.UNCHANGED), ""
        try:
            with signals.deferring():
                result = self._begin(return_repair(pins, failures))
            if result.status is Status.WAITING:
                wait_settled(self.world, node, state, limit, time.monotonic(), standby=False)
            else:
                why = result.why
        except (RefusedError, StoppedError) as error:
            why = str(error)
        if result.status is not Status.UNCHANGED:
            unpins = [sh("{}", unpin_command(resource)) for resource in pins]
            by_hand = joined("; ", map(self.plan.typed, unpins))
            with signals.deferring(check=False):
                result = roll_back(self.session, result, why or END_REASON, self.notify)
                if stuck := why_stuck(result, by_hand, self._remote_node):
                    return f"the temporary constraint is still there: {stuck}"
        return why

    def _await_way_back(
        self, broken: list[str], failures: list[OwnFailure], after: Examination
    ) -> Pins | str:
        """Plans the way back. A former primary gets time to catch up as a replica."""
        plan, deadline = self.plan, time.monotonic() + self.plan.limit
        places = active_nodes(after.cluster.state, plan.pacemaker)
        may_catch_up = any(
            {*plan.handover.before[id_].promoted} & {*places[id_].nodes} for id_ in broken
        )
        announced, nodes = "", self.before.cluster.nodes
        while isinstance(
            pins := plan_return(after.cluster, plan.handover, broken, nodes, failures), str
        ):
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
        down = self._stopped(home.cluster)
        self.outcome = self.outcome._replace(
            home=phase,
            restarted=tuple(id_ for id_ in self._stopped(stranded_state) if id_ not in down),
            seconds_until_back=home.ended - self._began_at,
            elsewhere=find_moves(self.before.cluster, home.cluster, plan.pacemaker),
            problems=(
                *self.outcome.problems,
                *phase_problems(self.plan, "after moving back", phase),
            ),
        )
        return ""

    def _run_standby(self) -> str:
        """Waits for the standby to take effect. Returns why the drill must be aborted, or nothing."""
        node, start, cluster = self.plan.node, self._changed_at, self.before.cluster
        self.notify(f"'{node}' is in standby")
        try:
            away = wait_settled(
                self.world,
                node,
                cluster,
                self.plan.limit,
                start,
                standby=True,
                seen=self._primaries.seen,
            )
            ended = self.meter.wait_for_ports(self._stopped(away.cluster))
        except RefusedError as error:
            return str(error)
        self._spans.append((start, ended))
        phase = self._phase(away, cluster, self.plan.handover.stopped)
        self.outcome = self.outcome._replace(
            away=phase, untried=untried_services(self.plan, cluster, away.cluster, phase)
        )
        self._away = away
        self._check_actions("during the test")
        return ""

    def _may_stay(self) -> bool:
        """Returns whether the services work on the other nodes, and notes why not.

        A person is asked to try the services that are untried or in doubt. With --yes, nobody is asked, and
        the standby is kept for those too."""
        self.notify("checking the nodes that have taken over")
        self._why_not_kept = [*self._faults_on_standby()]
        doubted = (change.resource for change in self.plan.expected.answer.changes if change.doubts)
        unsure = tuple(dict.fromkeys((*self.outcome.untried, *doubted)))
        if not self._why_not_kept and unsure and (ask := self.plan.confirm_working):
            if ask(unsure):
                self.outcome = self.outcome._replace(untried=())
            else:
                text = f"you have not confirmed that clients can use {quoted(unsure)}"
                self._why_not_kept = [Objection(Risk.TAKEOVER, id_, text) for id_ in unsure]
        return not self._why_not_kept

    def _faults_on_standby(self) -> Iterator[Objection]:
        plan, phase, after = self.plan, self.outcome.away, self.plan.examine()
        assert phase is not None
        assert self._away is not None
        for text in (*self._unpredicted, *standby_problems(self.plan, phase, self._gaps())):
            yield Objection(Risk.TAKEOVER, "", text)
        if isinstance(after, Unknown):
            yield Objection(Risk.NOT_READY, "", f"cannot check the other nodes: {after.why}")
            return
        self.outcome = self.outcome._replace(unexamined=after.unexamined)
        places = [
            active_nodes(state, plan.pacemaker)
            for state in (self._away.cluster, after.cluster.state)
        ]
        if places[0] != places[1] or after.cluster.state.in_transition:
            yield Objection(Risk.NOT_READY, "", "the cluster has not stayed idle during the test")
        yield from takeover_faults(plan.examination, after, plan.node, self._away.cluster)
        down = {*plan.handover.stopped, *(item.resource for item in phase.down)}
        for fault in new_faults(plan.examination, after):
            if fault.resource not in down:
                yield Objection(Risk.TAKEOVER, fault.resource, f"during the test, {fault.text}")

    def _left_on_standby(self) -> DrillOutcome:
        plan, away = self.plan, self.outcome.away
        self.outcome = self.outcome._replace(
            gaps=tuple(self._gaps()),
            elsewhere=tuple(away.move_times) if away else (),
            end_of_standby=plan.end_of_standby,
            doubts=open_doubts(plan.examination, plan.expected.answer),
        )
        return self.outcome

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
        ended = self.meter.wait_for_ports(self._stopped(back.cluster))
        self._spans.append((self._spans[0][0] if aborted else start, ended))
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

    def _phase(
        self, settled: SettledState, cluster: ClusterState, may_be_down: Collection[str] = ()
    ) -> DrillPhase:
        pacemaker, earlier = self.plan.pacemaker, self.plan.examination.requests
        self._last_state = settled.cluster
        gone = self._stopped(settled.cluster)
        # To wait again for a refusal that has lasted would only delay the way back.
        lasting = drill_faults(earlier, self.outcome.away.requests) if self.outcome.away else ()
        requests = ask_services(
            self.world,
            LocalCluster(pacemaker, settled.cluster, self.plan.runs_on),
            lambda now: any(
                fault.is_certain and fault not in lasting and fault.resource not in gone
                for fault in drill_faults(earlier, now, may_be_down)
            ),
        )
        moved = find_moves(cluster, settled.cluster, pacemaker)
        move_times = {move: settled.move_duration(move, pacemaker) for move in moved}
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

    def _problems(self) -> Iterator[str]:
        yield from self.outcome.problems
        yield from (fault.text for fault in self._why_not_kept)
        yield from self._unpredicted
        yield from (
            f"before the test, {fault.text}"
            for fault in self.plan.examination.faults(StopKind.DRILL)
        )
        if self.outcome.away:
            yield from standby_problems(self.plan, self.outcome.away, self.outcome.gaps)
        if self.outcome.back:
            yield from phase_problems(self.plan, AT_THE_END, self.outcome.back)
        for gap in self.outcome.gaps:
            if gap.back is not None and not gap.back.ended:
                yield silence_problem(gap)
        cib = live_cib(self.world)
        if isinstance(cib, Unknown):
            yield f"cannot check that the configuration is unchanged: {cib.why}"
            return
        if cib_xml.was_edited(self.before.cib, cib, agent_attributes(self.plan.pacemaker)):
            yield "somebody changed the configuration during the test"
        if cib_xml.STANDBY in cib_xml.attributes(cib, self.plan.node):
            yield f"'{self.plan.node}' still has the attribute: {mentioned(self.plan.end_of_standby)}"
