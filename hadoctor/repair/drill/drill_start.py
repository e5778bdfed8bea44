"""Decides whether a drill may start: it chooses the node, collects the objections, and asks for consent."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple, Protocol, TypeVar

from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.outage.meter import address_holders, floating_ips, service_ports
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.kept_agents import connect_to_read
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.drill import drill
from hadoctor.repair.drill.drill_aftermath import open_doubts
from hadoctor.repair.drill.drill_outcome import DrillOutcome
from hadoctor.repair.drill.drill_permission import (
    DrillPlan,
    Examination,
    Objections,
    objections_to,
    preview_standby,
    read_examination,
)
from hadoctor.repair.observe.status import pacemaker_status
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.verify.client_requests import ask_services
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import on_standby
from hadoctor.scheduler.simulate import SchedulerError

T = TypeVar("T")


class NotReadyError(Exception):
    """Nothing was changed, as the cluster cannot be checked or this node cannot be locked."""


class DrillRequest(NamedTuple):
    """The argument and the options of `hadoctor drill`."""

    node: str | None
    limit: float
    dry_run: bool = False
    yes: bool = False
    allow_down: bool = False
    ignore: tuple[str, ...] = ()
    keep_standby: bool = False
    on: tuple[str, ...] = ()
    """The destinations that --on names."""


class DrillOperator(Protocol):
    def can_be_asked(self) -> bool:
        """Returns whether somebody is there to answer questions."""

    def confirm_standby(self, plan: DrillPlan) -> bool:
        """Asks whether to start the drill."""

    def confirm_working(self, services: tuple[str, ...]) -> bool:
        """Asks whether clients can use services that are untried or in doubt."""

    def tell_step(self, text: str) -> None:
        """Reports a step of the drill."""


def connect_for_drill(snapshots: Snapshots, request: DrillRequest) -> RemoteWorld:
    """Connects to the node that runs a drill with --on. Raises NotReadyError or UsageError."""
    route = drill_route(snapshots, request)
    try:
        return RemoteWorld(connect_to_read(route, PROBE_AGENT), prefetch=False)
    except ConnectionLostError as error:
        raise NotReadyError(f"{route.host} cannot be reached: {error}") from error


def drill_route(snapshots: Snapshots, request: DrillRequest) -> SshRoute:
    """Prefers the node that goes on standby: if that node fails, its standby ends with it."""
    if request.keep_standby and not request.node and len(request.on) > 1:
        raise UsageError("--on lists several nodes, so specify the node to put in standby")
    routes = {result.name: result.route for result in snapshots.ssh_results}
    named = [route for route in routes.values() if route.destination in request.on]
    node = request.node
    if not node and not request.keep_standby:
        node = _address_holder(snapshots)
    if node and node in routes:
        return routes[node]
    return (named or list(routes.values()))[0]


def _address_holder(snapshots: Snapshots) -> str | None:
    for member in snapshots.members:
        pacemaker = member.facts.get(Pacemaker)
        state = member.facts.get(ClusterState)
        if isinstance(pacemaker, Pacemaker) and isinstance(state, ClusterState):
            return _floating_ip_node(address_holders(floating_ips(pacemaker), state))
    return None


def prepare_drill(
    world: World,
    diagnose: Callable[[], Diagnosis | Unknown],
    request: DrillRequest,
    first: Diagnosis | None = None,
) -> tuple[DrillPlan, Objections]:
    """Predicts a drill without changing anything. `diagnose` examines all nodes that it reaches, and
    `first` is a diagnosis that the caller has just made. Raises NotReadyError or UsageError."""
    status = pacemaker_status(world)
    if isinstance(status, Unknown):
        if world.route:
            raise NotReadyError(f"no running cluster found on {world.route.host}: {status.why}")
        raise NotReadyError(
            f"no running cluster found: {status.why}; if you have SSH and sudo, use --on USER@NODE"
        )
    members = [node.name for node in status.cluster.nodes if node.type == "member"]
    if request.node and request.node not in members:
        raise UsageError(f"unknown node '{request.node}'; the cluster has {', '.join(members)}")
    local_node = _known(drill.local_node_name(world))

    def examine() -> Examination | Unknown:
        return _examine(world, local_node, diagnose(), request)

    examination = _known(_examine(world, local_node, first or diagnose(), request))
    _check_destinations(world, examination.cluster.situation.pacemaker, request)
    plan = _plan(world, local_node, examination, examine, request)
    if plan.node not in members:
        raise UsageError(f"the virtual IPs are on '{plan.node}', which is a remote or guest node")
    allow_down = request.allow_down
    return plan, objections_to(
        plan.expected.answer, plan.examination, plan.kind, allow_down=allow_down
    )


def start_drill(
    world: World,
    plan: DrillPlan,
    objections: Objections,
    request: DrillRequest,
    operator: DrillOperator,
    *,
    is_root: bool,
) -> DrillOutcome | Objections:
    """Runs the drill if nothing speaks against it and the user agrees. Raises NotReadyError or UsageError."""
    if not request.dry_run and not is_root and not world.route:
        return objections._replace(refusals=(*objections.refusals, "a drill needs root"))
    if objections.refusals or objections.outages or request.dry_run:
        return objections
    cluster, answer = plan.examination.cluster, plan.expected.answer
    if request.keep_standby and on_standby(cluster.state, [plan.node]):
        return DrillOutcome(
            plan.node,
            unexamined=plan.examination.unexamined,
            untried=answer.untried,
            end_of_standby=cluster.typed(*cluster.end_of_standby(plan.node)),
            doubts=open_doubts(plan.examination, answer),
        )
    if not request.yes and not operator.can_be_asked():
        raise UsageError(
            "nothing was changed: there is no terminal for the prompt (--yes starts the drill)"
        )
    if not request.yes and not operator.confirm_standby(plan):
        return Objections(("not confirmed",))
    if not request.yes:
        # The answer may have taken long, and a replica may have fallen behind meanwhile.
        plan = plan._replace(
            examination=_known(plan.examine()), confirm_working=operator.confirm_working
        )
    try:
        session = NodeSession(world.route or SshRoute(), for_drill=True)
    except (RefusedError, ConnectionLostError) as error:
        raise NotReadyError(f"nothing was changed: {error}") from error
    with session:
        for entry in session.recovered:
            result = "rolled back" if entry.state is EntryState.UNDONE else "rollback failed"
            operator.tell_step(f"interrupted earlier, {result}: {entry.title}")
        if session.recovered:
            raise NotReadyError("nothing was changed: try again when the cluster has settled")
        outcome = drill.run_drill(world, session, plan, operator.tell_step)
        session.end_drill(outcome.result)
        return outcome


def _check_destinations(world: World, pacemaker: Pacemaker, request: DrillRequest) -> None:
    """Raises UsageError if the drill would cut its own connection."""
    floating = {str(ip.address) for ip in floating_ips(pacemaker)}
    for destination in request.on:
        host = SshRoute(destination).host
        addresses = world.resolve(host)
        if isinstance(addresses, Unknown):
            addresses = (host,)
        if floating.intersection(addresses):
            raise UsageError(
                f"{host} is a virtual IP, which the drill will move. Specify a node with --on"
            )


def _examine(
    world: World, local_node: str, diagnosis: Diagnosis | Unknown, request: DrillRequest
) -> Examination | Unknown:
    if isinstance(diagnosis, Unknown):
        return diagnosis
    status, cib = pacemaker_status(world), live_cib(world)
    if isinstance(status, Unknown):
        return status
    if isinstance(cib, Unknown):
        return cib
    return read_examination(
        diagnosis,
        status,
        cib,
        request.ignore,
        lambda pacemaker: ask_services(world, LocalCluster(pacemaker, status.cluster, local_node)),
        world.route,
    )


def _plan(
    world: World,
    local_node: str,
    examination: Examination,
    examine: Callable[[], Examination | Unknown],
    request: DrillRequest,
) -> DrillPlan:
    cluster = examination.cluster
    pacemaker = cluster.situation.pacemaker
    addresses = floating_ips(pacemaker)
    node_by_resource = address_holders(addresses, cluster.state)
    kind = StopKind.DRAIN if request.keep_standby else StopKind.DRILL
    # For planned work, the addresses must not decide: a second run would empty the other node too.
    node = request.node or (
        local_node if request.keep_standby else _floating_ip_node(node_by_resource)
    )
    try:
        expected = preview_standby(cluster, node, kind)
    except SchedulerError as error:
        raise NotReadyError(f"nothing was changed: {error}") from error
    measured = tuple(address for address in addresses if address.resource in node_by_resource)
    ports = service_ports(world, pacemaker, measured, cluster.facts.get(RunningServices))
    return DrillPlan(
        node=node,
        runs_on=local_node,
        examination=examination,
        expected=expected,
        addresses=(*measured, *ports),
        limit=request.limit,
        examine=examine,
        allow_down=request.allow_down,
        kind=kind,
        guard_route=None if node == local_node else examination.routes.get(node),
    )


def _known(fact: T | Unknown) -> T:
    if isinstance(fact, Unknown):
        raise NotReadyError(f"cannot check the cluster: {fact.why}")
    return fact


def _floating_ip_node(node_by_resource: Mapping[str, str]) -> str:
    """Returns the node that has the floating IPs. Raises UsageError unless there is exactly one."""
    nodes = sorted(set(node_by_resource.values()))
    if len(nodes) == 1:
        return nodes[0]
    problem = (
        f"there are virtual IPs on {', '.join(nodes)}" if nodes else "no virtual IP is running"
    )
    raise UsageError(f"{problem}; specify the node to test")
