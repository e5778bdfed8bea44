"""Predicts a join from a configuration alone, if no Pacemaker that runs the services can be asked.

The services are assumed to run on the nodes that were not read, or where somebody has started them by
hand. The scheduler says what becomes of them when the other nodes arrive."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.host_name import short_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import catalogue
from hadoctor.phrase import listed
from hadoctor.repair.gate.handover import predict_takeover
from hadoctor.repair.gate.joining_attributes import with_equal_attributes
from hadoctor.repair.gate.prediction import Prediction, Unchecked, not_predicted
from hadoctor.repair.gate.second_copies import stop_of_possible_primary
from hadoctor.repair.observe.cib_choice import read_cibs, right_cib, unread_nodes
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.health import (
    LiveLoss,
    LossKind,
    ResourceHealth,
    describe_losses,
    resource_losses,
)
from hadoctor.repair.observe.interruptions import affected_resources, interruptions, planned_stops
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import examine, known_services, may_be_primary, own_partition
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError


class UnseenJoin:
    """The join of the Pacemakers on `nodes`, which run already or are about to start."""

    def __init__(
        self,
        access: NodeAccess,
        status: ClusterStatus,
        nodes: Collection[str],
        diagnosis: Diagnosis | None,
    ) -> None:
        self._access = access
        self._status = status
        self._nodes = sorted(nodes)
        self._diagnosis = diagnosis

    def predict(self, scheduler: Scheduler) -> Prediction:
        unread = unread_nodes(self._access, self._status, self._nodes[0])
        cibs = read_cibs(self._access, self._status, self._nodes)
        if isinstance(cibs, Unknown):
            return not_predicted(cibs.why)
        cib = right_cib(cibs)
        if cib is None or not cib.resources:
            is_another_cib_unread = unread or self._status.nodes.keys() - self._nodes
            return self._without_configuration() if is_another_cib_unread else Prediction()
        pacemaker = cib.configuration(self._access)
        if pacemaker is None:
            return not_predicted(f"the CIB of {listed(cib.nodes)} cannot be read")
        if not pacemaker.services or cib_xml.in_maintenance(cib.xml):
            return Prediction()
        strays = self._strays(pacemaker)
        replicated = {service.id for service in pacemaker.services if may_be_primary(service)}
        prediction = _restarts(strays, replicated)
        if not (unread or strays):
            return prediction
        idle = set(self._status.nodes)
        if unread:
            text = f"not checked: a service that was started manually on {listed(unread)} could run twice"
            prediction = prediction._replace(unchecked=(Unchecked(text, is_unread_node=True),))
        else:
            idle -= {node for _, node in strays}
            prediction = prediction.plus(_second_placement(pacemaker, prediction.affected))
        try:
            moves = self._moves(scheduler, pacemaker, cib.schema, idle)
        except (SchedulerError, SyntaxError) as error:
            moves = not_predicted(f"cannot ask the scheduler about the join: {error}")
        return prediction.plus(moves)

    def _without_configuration(self) -> Prediction:
        """A new node cannot tell which of its services the cluster runs too."""
        strays = (
            (service, node)
            for node in self._nodes
            for service in known_services(self._access.world(node))
        )
        prediction = _restarts(strays, {entry.name for entry in catalogue() if entry.replication})
        return prediction._replace(programs=prediction.affected)

    def _strays(self, pacemaker: Pacemaker) -> list[tuple[str, str]]:
        """Returns each service that runs outside the cluster's control, and its node."""
        strays = []
        for node in self._nodes:
            running = own_partition(self._status.nodes[node]).running
            managed = set(map(without_instance_number, running))
            for sighting in examine(self._access.world(node), pacemaker):
                if sighting.runs and sighting.must_be_single and sighting.resource not in managed:
                    strays.append((sighting.resource, node))
        return strays

    def _moves(
        self, scheduler: Scheduler, pacemaker: Pacemaker, schema: str, idle: Collection[str]
    ) -> Prediction:
        """Places the services without the `idle` nodes, and then lets the joining ones take part."""
        initial = build_initial_cib(pacemaker, None, None)
        if len(initial.nodes) <= len(idle):
            return Prediction()  # This CIB has never been that of any other node.
        unames = {node: self._uname(node, pacemaker) for node in idle}
        if unknown := sorted(node for node in idle if not unames[node]):
            return not_predicted(f"it is not known which node of the CIB {listed(unknown)} is")
        cib = with_equal_attributes(initial.cib(schema), pacemaker)
        for uname in unames.values():
            cib = cib_xml.with_standby(cib, uname)
        apart = settle(scheduler, cib, record_from_graph=True)
        arriving = [unames[node] for node in self._nodes if node in idle]
        cib = cib_xml.without_attributes(apart.cib, arriving, cib_xml.STANDBY.__eq__)
        joined = settle(scheduler, cib)
        if not (apart.finished and joined.finished):
            return not_predicted("the cluster would not settle, according to the scheduler")
        before = ResourceHealth(apart.state, apart.cib, pacemaker)
        after = ResourceHealth(joined.state, joined.cib, pacemaker)
        stops = planned_stops(joined.actions)
        losses = [*resource_losses(before, after), *interruptions(stops, apart.state, joined.state)]
        holders = [name for name in initial.nodes if name not in unames.values()]
        when = f"if the services run on {listed(holders)}"
        prediction = Prediction(
            tuple(f"{when}: {text}" for text in describe_losses(losses)),
            frozenset(losses),
            affected=affected_resources(joined.actions),
        )
        return prediction.plus(predict_takeover(before, after, self._diagnosis, is_assumed=True))

    def _uname(self, node: str, pacemaker: Pacemaker) -> str:
        """Returns a host's name in the CIB; empty if that is not known."""
        names = [self._status.uname(node)]
        hosts = self._diagnosis.snapshots.members if self._diagnosis else ()
        for member in hosts:
            if member.name == node:
                names.append(ClusterContext.derived(member.facts).local)
        unames = [member.name for member in pacemaker.members if member.name]
        for name in names:
            if name in unames:
                return name
        return next((uname for uname in unames if short_name(uname) == short_name(node)), "")


def _second_placement(pacemaker: Pacemaker, strays: Collection[str]) -> Prediction:
    """Pacemaker starts services while it still probes, and places them anew once it has found a stray."""
    others = [service.id for service in pacemaker.services if service.id not in strays]
    if not others:
        return Prediction()
    line = f"{listed(others, len(others))} may then move once more, right after the start"
    return Prediction((line,), affected=frozenset(others))


def _restarts(strays: Iterable[tuple[str, str]], replicated: Collection[str]) -> Prediction:
    """By default, Pacemaker restarts what it finds on two nodes."""
    losses, risks = [], []
    for service, node in strays:
        text = f"{service} runs on {node} outside the cluster, and may be restarted or moved"
        if service in replicated:
            risks.append(stop_of_possible_primary(service, node))
        else:
            text += "; to avoid this, first stop it there"
        losses.append(LiveLoss(LossKind.INTERRUPTION, service, text))
    return Prediction(
        tuple(describe_losses(losses)),
        frozenset(losses),
        affected=frozenset(loss.subject for loss in losses),
    ).with_risks(risks)
