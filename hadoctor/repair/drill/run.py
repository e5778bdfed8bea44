"""Runs a drill: standby, wait, compare; online, wait, compare again."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.query import ask
from hadoctor.probe.world import World
from hadoctor.repair import cib_status
from hadoctor.repair.drill import guard
from hadoctor.repair.drill.floating import Floating, holders
from hadoctor.repair.drill.outcome import Gap, Leg, Outcome, Trip
from hadoctor.repair.drill.poll import Poller
from hadoctor.repair.drill.preview import Preview, standby_preview
from hadoctor.repair.drill.settle import Settled, UnsettledError, settle
from hadoctor.repair.drill.standby import online, standby
from hadoctor.repair.gate import Gate
from hadoctor.repair.health import LossKind
from hadoctor.repair.result import Result, Status
from hadoctor.repair.sessions import NodeSession, this_machine
from hadoctor.repair.signals import DeferSignals, StoppedError
from hadoctor.repair.status import pacemaker_status
from hadoctor.scheduler.moves import down, moves, stopped
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.target import Targets

WARM_UP = 0.5
"""Seconds of requests to the addresses before the drill begins; only those that reply are measured."""
SPARE = 60
"""Seconds after the limit until the timer ends the standby on its own."""
OVER = "the drill is over"
TRIES = 6
BETWEEN = 5.0
AFTER_ABORT = 30.0
"""Seconds to wait for the node to come back online after the drill was aborted."""

Say = Callable[[str], None]


class Plan(NamedTuple):
    node: str
    own: str
    """The node that the drill runs on."""
    pacemaker: Pacemaker
    expected: Preview
    addresses: tuple[Floating, ...]
    limit: float
    """Seconds for the cluster to settle, each way."""
    targets: Targets


class _Before(NamedTuple):
    cluster: ClusterState
    cib: bytes


def own_name(world: World) -> str | Unknown:
    """Returns the cluster's name for this node."""
    ran = ask(world, "crm_node", "-n")
    if isinstance(ran, Unknown):
        return ran
    return ran.out.strip() or Unknown("crm_node -n printed nothing")


def replica_risks(plan: Plan) -> tuple[list[str], list[str]]:
    """Asks the gate. Returns its objections, and the primaries that would not come back as replicas."""
    prediction = Gate(this_machine(plan.own, plan.targets), [plan.own]).drill(plan.node)
    stay_down = (loss for loss in prediction.losses if loss.kind is LossKind.REPLICA)
    return list(prediction.objections), sorted(loss.text for loss in stay_down)


def drill(world: World, session: NodeSession, plan: Plan, say: Say) -> Outcome:
    """Whatever happens, the node is back online at the end, or `stuck` says why not."""
    before = _before(world, plan)
    if isinstance(before, str):
        return Outcome(plan.node, refused=before)
    with DeferSignals() as ends, contextlib.ExitStack() as stack:
        run = _Drill(world, session, plan, before, say)
        try:
            for one in plan.addresses:
                run.pollers[one] = stack.enter_context(Poller(one.address))
            time.sleep(WARM_UP if plan.addresses else 0)
            return run.whole(ends)
        except StoppedError as error:
            # This interrupts only the measurement; the standby is already over, or never began.
            return run.outcome._replace(aborted=str(error))


def _before(world: World, plan: Plan) -> _Before | str:
    """The state right before the drill, or what has changed since the preview."""
    seen, cib = pacemaker_status(world), live_cib(world)
    if isinstance(seen, Unknown):
        return seen.why
    if isinstance(cib, Unknown):
        return cib.why
    for why in guard.state(seen, plan.node):
        return why
    if cib_status.STANDBY in cib_status.attributes(cib, plan.node):
        return f"'{plan.node}' already has a transient attribute '{cib_status.STANDBY}'"
    try:
        now = standby_preview(cib, plan.node, plan.pacemaker)
    except SchedulerError as error:
        return str(error)
    for why in replica_risks(plan)[0]:
        return why
    if not now.same(plan.expected):
        return "the prediction has changed since the preview"
    return _Before(seen.cluster._replace(resources=now.before.resources), cib)


class _Drill:
    def __init__(
        self, world: World, session: NodeSession, plan: Plan, before: _Before, say: Say
    ) -> None:
        self.world = world
        self.session = session
        self.plan = plan
        self.before = before
        self.say = say
        self.pollers: dict[Floating, Poller] = {}
        self.outcome = Outcome(plan.node)
        self._changed = 0.0
        """The start of the last change, by time.monotonic()."""
        self._spans: list[tuple[float, float]] = []
        self._away: Settled | None = None

    def whole(self, ends: DeferSignals) -> Outcome:
        node = self.plan.node
        self._changed = first = time.monotonic()
        result = Result(Status.UNCHANGED)
        try:
            with ends.shield():
                result = self.session.begin(standby(node), int(self.plan.limit) + SPARE)
            broken = self._there() if result.status is Status.WAITING else result.why
        except StoppedError as error:
            broken = str(error)
        if result.status is Status.UNCHANGED:
            return self.outcome._replace(refused=broken)
        with ends.shield(check=False):
            if stuck := self._until_online(result, broken or OVER):
                return self.outcome._replace(stuck=stuck)
        if broken:
            self.outcome = self.outcome._replace(aborted=broken)
            self.say(f"aborted: {broken}")
            # After an abort, the whole time counts as the way back.
            self._spans = [(first, first)]
        self._back(AFTER_ABORT if broken else self.plan.limit, broken=bool(broken))
        self.outcome = self.outcome._replace(gaps=tuple(self._gaps()))
        return self.outcome._replace(problems=tuple(self._problems()))

    def _there(self) -> str:
        """Runs while the node is on standby; returns why the drill is aborted, or nothing."""
        node, start, cluster = self.plan.node, self._changed, self.before.cluster
        self.say(f"'{node}' is on standby")
        try:
            away = settle(self.world, node, cluster, self.plan.limit, start, standby=True)
        except UnsettledError as error:
            return str(error)
        finally:
            self._changed = time.monotonic()
        self._spans.append((start, away.ended))
        self.outcome = self.outcome._replace(away=self._leg(away, cluster))
        self._away = away
        self.say(f"settled after {away.seconds:.1f} s; bringing '{node}' back online")
        return ""

    def _until_online(self, result: Result, why: str) -> str:
        """Ends the standby, with retries. Returns the reason for the failure, or nothing."""
        result = self.session.decide(why) if result.status is Status.WAITING else result
        for _ in range(TRIES):
            if result.status is not Status.STUCK:
                break
            self.say(f"'{self.plan.node}' cannot be brought online: {result.why}")
            time.sleep(BETWEEN)
            result = self.session.undo(result.entry)
        by_hand = sh("{}", online(self.plan.node))
        return "" if result.status is Status.UNDONE else f"{result.why}; by hand: {by_hand}"

    def _back(self, limit: float, *, broken: bool) -> None:
        node, start = self.plan.node, self._changed
        before = self.before.cluster if self._away is None else self._away.cluster
        try:
            # After an abort, a node may be just coming back.
            known = None if broken else before
            back = settle(self.world, node, known, limit, start, standby=False)
        except UnsettledError as error:
            self.outcome = self.outcome._replace(problems=(f"after the drill: {error}",))
            return
        self._spans.append((self._spans[0][0] if broken else start, back.ended))
        leg = self._leg(back, before)
        elsewhere = moves(self.before.cluster, back.cluster, self.plan.pacemaker)
        self.outcome = self.outcome._replace(back=leg, elsewhere=elsewhere)

    def _leg(self, settled: Settled, cluster: ClusterState) -> Leg:
        pacemaker = self.plan.pacemaker
        seen = moves(cluster, settled.cluster, pacemaker)
        trips = tuple(Trip(one, settled.seconds_of(one, pacemaker)) for one in seen)
        gone = stopped(self.before.cluster, settled.cluster, pacemaker)
        missing = down(gone, settled.cluster, pacemaker)
        failures = tuple(f for f in settled.cluster.failures if f not in cluster.failures)
        return Leg(settled.seconds, trips, missing, failures)

    def _gaps(self) -> Iterator[Gap]:
        was = holders(self.plan.addresses, self.before.cluster)
        then = holders(self.plan.addresses, self._away.cluster) if self._away else {}
        for one, poller in self.pollers.items():
            gap = Gap(one.resource, str(one.address))
            if one.resource not in was:
                continue
            if poller.why:
                yield gap._replace(why=poller.why)
                continue
            found = [poller.silence(*span) for span in self._spans]
            away = found[0] if found and self.outcome.away and not self.outcome.aborted else None
            back = found[1] if len(found) > 1 else None
            why = "" if away or back else "it does not answer echo requests (ICMP)"
            held = was[one.resource], then.get(one.resource, "")
            yield gap._replace(away=away, back=back, seen_from=self._from(*held), why=why)

    def _from(self, was: str, then: str) -> str:
        own = self.plan.own
        if was == own != then:
            return f"{own}, which held it before, so this is the gap seen from inside"
        if then == own != was:
            return f"{own}, which held it during the test, so this is the gap seen from inside"
        return f"{own}, which held it itself" if own == was else own

    def _problems(self) -> Iterator[str]:
        yield from self.outcome.problems
        allowed = {one.resource for one in self.plan.expected.down}
        for leg, when in (
            (self.outcome.away, "during the test"),
            (self.outcome.back, "at the end"),
        ):
            if leg is None:
                continue
            for missing in leg.down:
                if leg is self.outcome.back or missing.resource not in allowed:
                    yield f"'{missing.resource}' is down {when}: {missing.why}"
            for failure in leg.failures:
                reason = failure.reason or failure.meaning
                where = f"'{failure.resource}' on '{failure.node}'"
                yield f"the {failure.task} of {where} has failed: {reason}"
        for gap in self.outcome.gaps:
            if gap.back is not None and not gap.back.ended:
                yield f"{gap.address} ('{gap.resource}') does not answer at the end"
        cib = live_cib(self.world)
        if isinstance(cib, Unknown):
            yield f"cannot check that the configuration is unchanged: {cib.why}"
            return
        if cib_status.configuration(cib) != cib_status.configuration(self.before.cib):
            yield "somebody changed the configuration during the test"
        if cib_status.STANDBY in cib_status.attributes(cib, self.plan.node):
            yield f"'{self.plan.node}' still has the attribute: {sh('{}', online(self.plan.node))}"
