"""The failover drill: puts a node of a running cluster on standby, measures the outage, and brings it
back."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.outage import Poller, Silence
from hadoctor.collect.probe.pacemaker import live_cib, unready
from hadoctor.collect.probe.query import ask
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.diagnosis.graph import layer
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, Failure, ResourceState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.running import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import Literal
from hadoctor.model.pacemaker.agent_info import Address, is_address
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.repair.apply import DeferSignals, StoppedError
from hadoctor.repair.cib_patch import online_command, standby_repair
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.gate import Gate
from hadoctor.repair.health import LossKind
from hadoctor.repair.sessions import NodeSession, this_machine
from hadoctor.repair.status import PAUSE, PacemakerStatus, Tell, pacemaker_status, trouble, wait
from hadoctor.repair.step import Result, Status
from hadoctor.scheduler import status
from hadoctor.scheduler.moves import Down, Move, down, moves, stopped, without
from hadoctor.scheduler.preview import BusyError, Situation, idle, preview
from hadoctor.scheduler.reasons import reasons
from hadoctor.scheduler.simulate import NAME, Scheduler, SchedulerError
from hadoctor.scheduler.status import with_standby
from hadoctor.target import Targets

# Pacemaker's prediction for putting a node on standby. The scheduler knows neither agents nor
# applications: only the drill itself shows whether a resource really starts on the other node.

LIMIT = 60.0
"""Seconds for all simulations together."""


class Preview(NamedTuple):
    program: str
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    before: ClusterState
    moves: tuple[Move, ...] = ()
    down: tuple[Down, ...] = ()
    """Resources that would be down."""
    busy: bool = False
    """The cluster already has pending actions; nothing else is known then."""
    rests: bool = True

    def same(self, other: Preview) -> bool:
        """Returns whether both make the same prediction."""
        return self[2:] == other[2:]


def standby_preview(cib: bytes, node: str, pacemaker: Pacemaker) -> Preview:
    """Raises SchedulerError if the scheduler gives no answer."""
    with Scheduler(LIMIT) as scheduler:
        program = f"{NAME} {scheduler.version()}".strip()
        try:
            before, after = preview(scheduler, cib, with_standby(cib, node))
        except BusyError:
            return Preview(program, ClusterState(""), busy=True)
        rest = without(after.state, node, pacemaker)
        search = partial(reasons, scheduler, Situation(pacemaker, after.cib), gone=node)
        missing = down(stopped(before, rest, pacemaker), rest, pacemaker, search)
    return Preview(
        program, before, moves(before, after.state, pacemaker), missing, rests=after.finished
    )


LAYERS = ("quorum", "pacemaker", "resources", "fencing")
RUNTIME = "RUN"
"""The prefix of the rules about the running cluster."""


def blocking_errors(findings: Iterable[Reported]) -> Iterator[str]:
    """Errors that rule out a drill."""
    for one in findings:
        about = one.code.startswith(RUNTIME) or layer(one.code) in LAYERS
        if about and one.severity is Severity.ERROR:
            yield f"{one} (override with --ignore {one.code})"


def state_objections(seen: PacemakerStatus, node: str) -> Iterator[str]:
    """Reasons in the state of the cluster not to put a node on standby."""
    cluster = seen.cluster
    yield from unready(cluster, seen.controller)
    if not cluster.dc:
        return
    if cluster.maintenance:
        yield "the cluster is in maintenance mode"
    if cluster.stopped:
        yield "stop-all-resources is on"
    others = []
    for one in cluster.nodes:
        why = trouble(one)
        if why and not (one.unclean or one.pending):
            yield f"node '{one.name}' is {why}"
        elif not why and one.type == "member" and one.name != node:
            others.append(one.name)
    if not others:
        yield f"no node could take over from '{node}'"
    yield from _resources(cluster)
    if not seen.controller:
        yield "cannot check whether the cluster is busy: its controller does not answer"


def _resources(cluster: ClusterState) -> Iterator[str]:
    for resource in cluster.resources:
        if resource.orphaned:
            yield f"resource '{resource.id}' is an orphan"
        elif resource.blocked or resource.failed:
            yield f"resource '{resource.id}' {'is blocked' if resource.blocked else 'has failed'}"
        elif resource.active and not resource.managed:
            yield f"resource '{resource.id}' is not managed, so it would not move"
    for failure in cluster.failures:
        yield (
            f"the {failure.task} of '{failure.resource}' on '{failure.node}' has failed"
            " (when the cause is gone: crm_resource --cleanup)"
        )


def fencing_objections(history: FenceHistory | Unknown) -> Iterator[str]:
    for event in () if isinstance(history, Unknown) else history.events:
        if event.status == "pending":
            yield f"fencing of '{event.target}' is in progress"


def quorum_objections(quorum: QuorumState | Unknown) -> Iterator[str]:
    """A node on standby keeps its vote, so it is enough to have quorum now."""
    if isinstance(quorum, Unknown):
        yield f"cannot check quorum: {quorum.why}"
    elif not quorum.quorate:
        yield f"there is no quorum: {quorum.total} of {quorum.expected} votes"


def preview_objections(preview: Preview) -> Iterator[str]:
    """Reasons in the scheduler's prediction, except resources that would be down."""
    if preview.busy:
        yield "the cluster is still busy"
    if not preview.rests:
        yield "the cluster would not settle"


class Leg(NamedTuple):
    """One half of a drill: putting the node on standby, or bringing it back."""

    seconds: float
    """The time until the cluster had settled."""
    trips: Mapping[Move, float | None]
    """The moves, each with the seconds from the change until its arrival, if that was observed."""
    down: tuple[Down, ...]
    """Resources that ran before the drill and are now down."""
    failures: tuple[Failure, ...] = ()
    """Actions that failed during this time."""


class Gap(NamedTuple):
    """How long a floating IP did not answer."""

    resource: str
    address: str
    away: Silence | None = None
    """While the node went on standby. None if unknown, with the reason in `why`."""
    back: Silence | None = None
    seen_from: str = ""
    """The node that sent the requests, and whether it had the address itself."""
    why: str = ""


class Outcome(NamedTuple):
    node: str
    away: Leg | None = None
    """None if the drill did not get that far."""
    back: Leg | None = None
    gaps: tuple[Gap, ...] = ()
    elsewhere: tuple[Move, ...] = ()
    """Resources that ended up on another node than before."""
    aborted: str = ""
    """Why it was aborted; the node was brought back online."""
    refused: str = ""
    """Why it was refused, so that nothing was changed."""
    stuck: str = ""
    """Why the node could not be brought back online."""
    problems: tuple[str, ...] = ()
    """Remaining problems at the end."""

    @property
    def passed(self) -> bool:
        return not (self.aborted or self.refused or self.stuck or self.problems)


_UNDER_WAY = ("Stopped", "Starting", "Stopping")


class Arrival(NamedTuple):
    resource: str
    node: str
    promoted: bool


class Settled(NamedTuple):
    seconds: float
    """The time from the change until the cluster had settled."""
    cluster: ClusterState
    arrivals: dict[Arrival, float]
    """When something was first seen there, in seconds from the change."""
    ended: float
    """time.monotonic() at the end."""

    def seconds_of(self, move: Move, pacemaker: Pacemaker) -> float | None:
        """The duration of a move: until the last of its resources had arrived."""
        resource = pacemaker.resources.get(move.resource)
        ids = [one.id for one in resource.primitives()] if resource else [move.resource]
        seen = [self.arrivals.get(Arrival(i, n, move.promoted)) for i in ids for n in move.to]
        known = [one for one in seen if one is not None]
        return max(known) if known and len(known) == len(seen) else None


def settle(
    world: World,
    node: str,
    before: ClusterState | None,
    limit: float,
    start: float,
    *,
    standby: bool,
) -> Settled:
    """Waits from the change at `start` (time.monotonic) until the node is on standby, or back
    online, and the cluster has settled. Raises RefusedError after `limit` seconds, or if a node
    is lost that was up `before`. If `before` is None, any node may come and go."""
    arrivals: dict[Arrival, float] = {}
    settled = Settled(0.0, ClusterState(""), arrivals, 0.0)

    def obstacle() -> str:
        nonlocal settled
        seen = pacemaker_status(world)
        if isinstance(seen, Unknown):
            return seen.why
        now = time.monotonic() - start
        if before is not None:
            lost(before, seen, node)
        for arrival in _active(seen.cluster.resources):
            arrivals.setdefault(arrival, now)
        state = _waits(seen, node, standby=standby) or _at_rest(world)
        if isinstance(state, str):
            settled = settled._replace(seconds=0.0)
            return state
        # The scheduler's state is newer than that of crm_mon, which has the failures and bans.
        cluster = seen.cluster._replace(resources=state.resources)
        settled = Settled(settled.seconds or now, cluster, arrivals, time.monotonic())
        return ""

    if why := wait(obstacle, start + limit - time.monotonic(), times=2, longest_pause=PAUSE):
        raise RefusedError(f"the cluster has not settled after {limit:g} s: {why}")
    return settled


def lost(before: ClusterState, seen: PacemakerStatus, node: str) -> None:
    """Raises RefusedError if the drill must not continue."""
    if seen.cluster.dc and not seen.cluster.quorate:
        raise RefusedError("the cluster has lost quorum")
    known = {node.name: node for node in before.nodes}
    for one in seen.cluster.nodes:
        old = known.get(one.name)
        why = trouble(one._replace(standby=one.standby and one.name != node))
        if why and old is not None and not trouble(old._replace(standby=False)):
            raise RefusedError(f"node '{one.name}' is {why}")


def _waits(seen: PacemakerStatus, node: str, *, standby: bool) -> str:
    """What the drill is still waiting for."""
    own = next((one for one in seen.cluster.nodes if one.name == node), None)
    if own is None or own.standby is not standby:
        return f"'{node}' is {'not yet' if standby else 'still'} on standby"
    return "" if seen.idle else f"its controller says {seen.controller or 'nothing'}"


def _active(resources: tuple[ResourceState, ...]) -> Iterator[Arrival]:
    for resource in resources:
        if resource.role not in _UNDER_WAY:
            for node in resource.nodes:
                yield Arrival(resource.id, node, False)
                if is_promoted(resource.role):
                    yield Arrival(resource.id, node, True)


def _at_rest(world: World) -> ClusterState | str:
    """The state according to the scheduler if it has no pending actions; otherwise why the cluster
    has not settled."""
    cib = live_cib(world)
    if isinstance(cib, Unknown):
        return cib.why
    try:
        with Scheduler(30.0) as scheduler:
            return idle(scheduler, cib)
    except SchedulerError as error:
        return str(error)


WARM_UP = 0.5
"""Seconds of requests to the addresses before the drill begins; only those that reply are measured."""
SPARE = 60
"""Seconds after the limit until the timer ends the standby on its own."""
OVER = "the drill is over"
TRIES = 6
BETWEEN = 5.0
AFTER_ABORT = 30.0
"""Seconds to wait for the node to come back online after the drill was aborted."""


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


def drill(world: World, session: NodeSession, plan: Plan, say: Tell) -> Outcome:
    """Whatever happens, the node is back online at the end, or `stuck` says why not."""
    before = _before(world, plan)
    if isinstance(before, str):
        return Outcome(plan.node, refused=before)
    with DeferSignals() as ends, contextlib.ExitStack() as stack:
        run = _Drill(world, session, plan, before, say)
        try:
            for address in plan.addresses:
                run.pollers[address] = stack.enter_context(Poller(address.address))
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
    for why in state_objections(seen, plan.node):
        return why
    if status.STANDBY in status.attributes(cib, plan.node):
        return f"'{plan.node}' already has a transient attribute '{status.STANDBY}'"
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
        self, world: World, session: NodeSession, plan: Plan, before: _Before, say: Tell
    ) -> None:
        self.world, self.session, self.plan = world, session, plan
        self.before, self.say = before, say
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
                result = self.session.begin(standby_repair(node), int(self.plan.limit) + SPARE)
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
        except RefusedError as error:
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
        by_hand = sh("{}", online_command(self.plan.node))
        return "" if result.status is Status.UNDONE else f"{result.why}; by hand: {by_hand}"

    def _back(self, limit: float, *, broken: bool) -> None:
        node, start = self.plan.node, self._changed
        before = self.before.cluster if self._away is None else self._away.cluster
        try:
            # After an abort, a node may be just coming back.
            known = None if broken else before
            back = settle(self.world, node, known, limit, start, standby=False)
        except RefusedError as error:
            self.outcome = self.outcome._replace(problems=(f"after the drill: {error}",))
            return
        self._spans.append((self._spans[0][0] if broken else start, back.ended))
        leg = self._leg(back, before)
        elsewhere = moves(self.before.cluster, back.cluster, self.plan.pacemaker)
        self.outcome = self.outcome._replace(back=leg, elsewhere=elsewhere)

    def _leg(self, settled: Settled, cluster: ClusterState) -> Leg:
        pacemaker = self.plan.pacemaker
        seen = moves(cluster, settled.cluster, pacemaker)
        trips = {move: settled.seconds_of(move, pacemaker) for move in seen}
        gone = stopped(self.before.cluster, settled.cluster, pacemaker)
        missing = down(gone, settled.cluster, pacemaker)
        failures = tuple(
            failure for failure in settled.cluster.failures if failure not in cluster.failures
        )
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
        legs = {"during the test": self.outcome.away, "at the end": self.outcome.back}
        for when, leg in ((when, leg) for when, leg in legs.items() if leg):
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
        if status.configuration(cib) != status.configuration(self.before.cib):
            yield "somebody changed the configuration during the test"
        if status.STANDBY in status.attributes(cib, self.plan.node):
            yield f"'{self.plan.node}' still has the attribute: {sh('{}', online_command(self.plan.node))}"


# Measures how long the floating IPs of a cluster do not answer.


class Floating(NamedTuple):
    resource: str
    address: Literal


def floating(pacemaker: Pacemaker) -> tuple[Floating, ...]:
    """Floating IPs with an address in the configuration that are on one node at a time."""
    found = []
    for resource in pacemaker.services:
        one = Address(resource) if is_address(resource) else None
        if one is None or one.depends or one.lvs or resource.clone is not None:
            continue
        if one.literal is not None and not one.literal.loopback:
            found.append(Floating(resource.id, one.literal))
    return tuple(found)


def holders(addresses: Iterable[Floating], cluster: ClusterState) -> dict[str, str]:
    """The node of each address, by resource; addresses that are on no node are missing."""
    where = {resource.id: resource.nodes for resource in cluster.resources}
    return {
        address.resource: nodes[0]
        for address in addresses
        if (nodes := where.get(address.resource))
    }
