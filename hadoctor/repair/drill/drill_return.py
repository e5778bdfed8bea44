"""Plans how a drill brings a service back to where it worked: with location constraints that are removed
again once it has arrived. Unlike a second standby, they leave the other services alone. The drill's own
failures are cleared while they are in effect, so that nothing returns to the node on which it has failed."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator, Mapping

from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.diagnosis.stop.takeover import TakeoverJudge, added_nodes
from hadoctor.facts.node.cluster import NodeState, without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.phrase import quoted
from hadoctor.repair.drill.drill_failures import OwnFailure
from hadoctor.repair.drill.drill_permission import PREVIEW_TIMEOUT
from hadoctor.repair.drill.drill_wait import Arrival
from hadoctor.repair.work.standby import STANDBY_TIMEOUT
from hadoctor.repair.work.step import (
    EDITS_CIB,
    Argv,
    Disruption,
    Repair,
    Run,
)
from hadoctor.scheduler.history import without_failures
from hadoctor.scheduler.moves import ActiveNodes, active_nodes, find_moves
from hadoctor.scheduler.plan.stop import Handover, handover_between
from hadoctor.scheduler.preview import require_idle, settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

Places = Mapping[str, ActiveNodes]
Pins = Mapping[str, ActiveNodes]
"""For each top-level resource that is to go back: the only nodes on which it may be promoted, or else run."""
_CLEANUP_TIMEOUT = 30.0
_CONSTRAINTS_PATH = "configuration/constraints"


def stranded(drilled: Handover, now: Places, resources: Collection[str]) -> list[str]:
    """Returns those of these resources that run, or are promoted, on a node only since the drill."""
    return [id_ for id_ in resources if _has_moved(drilled.before.get(id_), now.get(id_))]


def _has_moved(old: ActiveNodes | None, new: ActiveNodes | None) -> bool:
    if old is None or new is None or not old.nodes:
        return False
    is_promoted_elsewhere = old.promoted and added_nodes(old.promoted, new.promoted)
    return bool(is_promoted_elsewhere or added_nodes(old.nodes, new.nodes))


def with_addresses(cluster: ExaminedCluster, resources: Collection[str]) -> list[str]:
    """Returns these resources and their floating addresses. The clients of a clone move with those."""
    pacemaker = cluster.situation.pacemaker
    addresses = floating_addresses_by_service(pacemaker)
    tops = (
        pacemaker.resources[id_].outermost.id for id_ in resources if id_ in pacemaker.resources
    )
    return sorted({*resources, *(ip.resource.id for top in tops for ip in addresses.get(top, ()))})


def may_restart(resource: str, place: ActiveNodes, arrivals: Collection[Arrival] | None) -> bool:
    """Returns whether a resource that is down may start at its old place. A primary may not if another node
    may have taken writes. `arrivals` is None if the standby was not watched to its end."""
    if not place.promoted:
        return True
    if arrivals is None:
        return False
    promotions = (arrival for arrival in arrivals if arrival.promoted)
    own = (item for item in promotions if without_instance_number(item.resource) == resource)
    return all(promotion.node in place.promoted for promotion in own)


def plan_cleanup(cluster: ExaminedCluster, failures: Collection[OwnFailure]) -> Pins:
    """Returns the pins that hold running resources in place while their failures are cleared. There are
    none if the cleanup would start, stop or move a service."""
    pacemaker = cluster.situation.pacemaker
    places = active_nodes(cluster.state, pacemaker)
    failed = {failure.resource for failure in failures}
    pins = {pacemaker.resources[id_].outermost.id: places[id_] for id_ in sorted(failed)}
    try:
        effect = predict_return(cluster, pins, failures)
    except SchedulerError:
        return {}
    other_devices = {device.id for device in pacemaker.fence_devices} - failed
    if effect.fenced or not effect.settles or effect.affected - other_devices:
        return {}
    return pins


def plan_return(
    cluster: ExaminedCluster,
    drilled: Handover,
    broken: Collection[str],
    before: Collection[NodeState] = (),
    failures: Collection[OwnFailure] = (),
) -> Pins | str:
    """Returns the pins that bring the `broken` resources back, or why there are none. `drilled` is the
    prediction of the drill. A node that is as it was `before` the drill need not be online."""
    pacemaker = cluster.situation.pacemaker
    if faulty := [node.name for node in cluster.state.nodes if node.fault and node not in before]:
        return f"{quoted(faulty)} is not fully online"
    pins = {pacemaker.resources[id_].outermost.id: drilled.before[id_] for id_ in broken}
    try:
        way_back = predict_return(cluster, pins, failures)
    except SchedulerError as error:
        return str(error)
    return next(_objections(cluster, drilled, way_back, broken), "") or pins


def predict_return(
    cluster: ExaminedCluster, pins: Pins, failures: Collection[OwnFailure] = ()
) -> Handover:
    """Simulates the pins, the cleanup of `failures`, and the removal of the pins. Raises SchedulerError,
    also if the cluster is busy."""
    pacemaker, cib = cluster.situation.pacemaker, cluster.situation.cib
    with Scheduler(PREVIEW_TIMEOUT, cluster.route) as scheduler:
        before = require_idle(scheduler, cib)
        for resource in by_resource(cluster.state):
            if nodes := [failure.node for failure in failures if failure.resource == resource.id]:
                cib = without_failures(cib, resource, nodes)
        pinned = settle(scheduler, _with_pins(cib, pins))
        released = settle(scheduler, _without_pins(pinned.cib, pins))
    actions = (*pinned.actions, *released.actions)
    return handover_between(before, pinned.state, pacemaker, ())._replace(
        fenced=pinned.fenced | released.fenced,
        settles=pinned.finished and released.finished,
        moves_back=find_moves(pinned.state, released.state, pacemaker),
        affected=frozenset(without_instance_number(action.resource) for action in actions),
    )


def _objections(
    cluster: ExaminedCluster, drilled: Handover, way_back: Handover, broken: Collection[str]
) -> Iterator[str]:
    """Yields why a way back would do more, or less, than restore the places before the drill."""
    if way_back.fenced or not way_back.settles:
        yield "the scheduler finds no safe way to do that"
    if way_back.stopped:
        yield f"{quoted([*way_back.stopped])} would be down"
    if way_back.moves_back:
        yield "the cluster would undo that at once"
    resources = cluster.situation.pacemaker.resources
    # Fence devices serve no client, and the scheduler spreads them as it likes.
    devices = {id_ for id_, resource in resources.items() if resource.is_fencing}
    if others := sorted(way_back.affected - drilled.affected - devices):
        yield f"that would interrupt {quoted(others)} too"
    moving = [
        id_ for id_, old in way_back.before.items() if _has_moved(old, way_back.after.get(id_))
    ]
    if astray := stranded(drilled, way_back.after, sorted({*broken, *moving} - devices)):
        yield f"{quoted(astray)} would not arrive where it was"
    takeover = TakeoverJudge(cluster, (), way_back, is_broken=True)
    for change in filter(None, (takeover.change(id_) for id_ in moving if id_ not in devices)):
        yield from (obstacle.text for obstacle in change.obstacles)
        # The new primary has taken writes meanwhile.
        if change.action == "promote" and not change.replica_current:
            yield f"the replica of '{change.resource}' on {change.nodes[0]} is not known to be current"


def return_repair(pins: Pins, failures: Collection[OwnFailure]) -> Repair:
    """Returns the repair that adds the constraints and clears the failures. Its rollback unpins."""
    steps = tuple(
        Run(
            _cibadmin("--create", _constraint(resource, place)),
            EDITS_CIB,
            unpin_command(resource),
            limit=STANDBY_TIMEOUT,
            undo_is_harmless=True,
        )
        for resource, place in pins.items()
    )
    steps += tuple(Run(failure.cleanup, EDITS_CIB, limit=_CLEANUP_TIMEOUT) for failure in failures)
    return Repair(
        f"hold {quoted([*pins])} on the old node until the end of a drill",
        (),
        steps,
        disruption=Disruption.FAILOVER,
        may_disconnect=True,  # starts the rollback timer, which removes them if hadoctor is gone
    )


def unpin_command(resource: str) -> Argv:
    return _cibadmin("--delete", ET.Element("rsc_location", id=_constraint_id(resource)))


def _cibadmin(action: str, element: ET.Element) -> Argv:
    text = ET.tostring(element, encoding="unicode")
    return "cibadmin", action, "--scope", "constraints", "--xml-text", text


def _constraint_id(resource: str) -> str:
    return f"hadoctor-drill-{resource}"


def _constraint(resource: str, place: ActiveNodes) -> ET.Element:
    """Returns a ban from all other nodes, as a preference would not overcome an infinite stickiness."""
    id_ = _constraint_id(resource)
    constraint = ET.Element("rsc_location", id=id_, rsc=resource)
    # Only the old name of the role is valid in every schema.
    role = {"role": "Master"} if place.promoted else {}
    rule = ET.SubElement(constraint, "rule", role, id=f"{id_}-rule", score="-INFINITY")
    for number, node in enumerate(place.promoted or place.nodes):
        test = {"attribute": "#uname", "operation": "ne", "value": node}
        ET.SubElement(rule, "expression", test, id=f"{id_}-node-{number}")
    return constraint


def _with_pins(cib: bytes, pins: Pins) -> bytes:
    root = ET.fromstring(cib)
    for constraints in root.iterfind(_CONSTRAINTS_PATH):
        constraints.extend([_constraint(resource, place) for resource, place in pins.items()])
    return ET.tostring(root)


def _without_pins(cib: bytes, pins: Pins) -> bytes:
    root, ids = ET.fromstring(cib), {*map(_constraint_id, pins)}
    for constraints in root.iterfind(_CONSTRAINTS_PATH):
        constraints[:] = [
            constraint for constraint in constraints if constraint.get("id") not in ids
        ]
    return ET.tostring(root)
