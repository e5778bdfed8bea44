"""Decides whether a drill may start: it chooses the node, collects the objections, and asks for consent."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple, Protocol, TypeVar

from hadoctor.collect.probe.outage.meter import address_holders, floating_ips, service_ports
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair import drill
from hadoctor.repair.drill import DrillOutcome, DrillPlan
from hadoctor.repair.drill_objections import (
    blocking_errors,
    fencing_objections,
    preview_objections,
    quorum_objections,
    state_objections,
)
from hadoctor.repair.drill_preview import standby_preview
from hadoctor.repair.journal import EntryState
from hadoctor.repair.operator import UsageError
from hadoctor.repair.refusal import RefusedError
from hadoctor.repair.sessions import NodeSession
from hadoctor.repair.status import PacemakerStatus, pacemaker_status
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


class Objections(NamedTuple):
    """Why a drill does not start. Both lists are empty after a dry run that has found nothing."""

    refusals: tuple[str, ...] = ()
    outages: tuple[str, ...] = ()
    """A message for each resource that would be down, unless --allow-down accepts that."""


class DrillOperator(Protocol):
    def can_be_asked(self) -> bool:
        """Returns whether somebody is there to answer questions."""

    def confirm_standby(self, node: str) -> bool:
        """Asks whether to start the drill."""

    def tell_step(self, text: str) -> None:
        """Reports a step of the drill."""


def prepare_drill(
    world: World, diagnosis: Diagnosis, request: DrillRequest
) -> tuple[DrillPlan, Objections]:
    """Predicts a drill without changing anything. Raises NotReadyError or UsageError."""
    status = pacemaker_status(world)
    if isinstance(status, Unknown):
        raise NotReadyError(f"no running cluster found: {status.why}")
    plan = _plan(world, diagnosis, status.cluster, request)
    return plan, _objections(diagnosis, status, plan, allow_down=request.allow_down)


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
    if not request.dry_run and not is_root:
        return objections._replace(refusals=(*objections.refusals, "a drill needs root"))
    if objections.refusals or objections.outages or request.dry_run:
        return objections
    if not request.yes and not operator.can_be_asked():
        raise UsageError(
            "nothing was changed: there is no terminal to ask (--yes starts the drill)"
        )
    if not request.yes and not operator.confirm_standby(plan.node):
        return Objections(("not confirmed",))
    try:
        session = NodeSession(SshRoute())
    except (RefusedError, ConnectionLostError) as error:
        raise NotReadyError(f"nothing was changed: {error}") from error
    with session:
        for entry in session.recovered:
            result = "rolled back" if entry.state is EntryState.UNDONE else "rollback failed"
            operator.tell_step(f"interrupted earlier, {result}: {entry.title}")
        if session.recovered:
            raise NotReadyError("nothing was changed: try again when the cluster has settled")
        return drill.run_drill(world, session, plan, operator.tell_step)


def _plan(
    world: World, diagnosis: Diagnosis, cluster: ClusterState, request: DrillRequest
) -> DrillPlan:
    pacemaker = _known(diagnosis.facts.get(Pacemaker))
    local_node, cib = _known(drill.local_node_name(world)), _known(live_cib(world))
    addresses = floating_ips(pacemaker)
    node_by_resource = address_holders(addresses, cluster)
    node = request.node or _floating_ip_node(node_by_resource)
    members = [state.name for state in cluster.nodes if state.type == "member"]
    if node not in members:
        raise UsageError(f"unknown node '{node}'; the cluster has {', '.join(members)}")
    try:
        expected = standby_preview(cib, node, pacemaker)
    except SchedulerError as error:
        raise NotReadyError(f"nothing was changed: {error}") from error
    measured = tuple(address for address in addresses if address.resource in node_by_resource)
    ports = service_ports(world, pacemaker, measured, diagnosis.facts.get(RunningServices))
    return DrillPlan(
        node,
        local_node,
        pacemaker,
        expected,
        (*measured, *ports),
        request.limit,
        diagnosis.snapshots.members[0].targets,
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
        f"there are floating IPs on {', '.join(nodes)}" if nodes else "no floating IP is running"
    )
    raise UsageError(f"{problem}; name the node to test")


def _objections(
    diagnosis: Diagnosis, status: PacemakerStatus, plan: DrillPlan, *, allow_down: bool
) -> Objections:
    refusals = (
        *state_objections(status, plan.node),
        *quorum_objections(diagnosis.facts.get(QuorumState)),
        *fencing_objections(diagnosis.facts.get(FenceHistory)),
        *preview_objections(plan.expected),
        *blocking_errors(diagnosis.report.findings),
    )
    simulated, lost_replicas = drill.replica_risks(plan)
    down = (f"'{outage.resource}' would be down during the test" for outage in plan.expected.down)
    outages = tuple(f"{why} (override with --allow-down)" for why in (*down, *lost_replicas))
    # The objections from the simulation are only shown if nothing else is wrong.
    return Objections(refusals or tuple(simulated), () if allow_down else outages)
