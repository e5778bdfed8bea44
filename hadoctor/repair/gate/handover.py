"""Asks what the stop of nodes or the move of a service does, for a state that the gate has simulated."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.command import in_order, sh
from hadoctor.diagnosis.examined_nodes import ExaminedNode, examined_nodes
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.takeover import TakeoverJudge, added_nodes
from hadoctor.facts import Facts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.replication import replication_kind, score_attribute
from hadoctor.facts.node.running_services import WEB_PORTS, RunningService, RunningServices
from hadoctor.model.pacemaker.bans import single_node_and_score
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import either, listed
from hadoctor.repair.gate.prediction import Prediction, Risk, Unchecked
from hadoctor.repair.observe.failures import instances_in, nodes_with_failures
from hadoctor.repair.observe.health import ResourceHealth, promotable_nodes
from hadoctor.repair.observe.last_primary import data_ages
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.moves import ActiveNodes, active_nodes, find_moves
from hadoctor.scheduler.objection import Objection, StopKind
from hadoctor.scheduler.plan.stop import handover_between
from hadoctor.scheduler.situation import Situation

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


def handover_objections(
    before: ResourceHealth,
    after: ResourceHealth,
    nodes: Sequence[str],
    kind: StopKind,
    diagnosis: Diagnosis | None,
) -> tuple[Objection, ...]:
    """Returns the objections to a step in which these nodes hand their resources over. Without a diagnosis,
    it is unknown whether the others have what the resources need."""
    handover = handover_between(before.cluster, after.cluster, before.pacemaker, nodes)
    return judge_stop(
        _examined(before, diagnosis), nodes, kind, lambda quorate: handover
    ).objections


def predict_takeover(
    before: ResourceHealth,
    after: ResourceHealth,
    diagnosis: Diagnosis | None,
    *,
    is_assumed: bool = False,
) -> Prediction:
    """Gives each move between two states the checks of `plan --stop`, as far as the diagnosis goes.
    `is_assumed` says that `before` is only the scheduler's guess at the state of unread nodes."""
    pacemaker = before.pacemaker
    moves = find_moves(before.cluster, after.cluster, pacemaker)
    if not moves:
        return Prediction()
    risks = list(blind_promotions(before, after, is_assumed=is_assumed))
    if diagnosis is None:
        targets = listed(sorted({name for move in moves for name in move.to}))
        text = in_order(
            f"not checked: whether {targets} can take over; to see that",
            sh("hadoctor diagnose --all"),
        )
        return Prediction(unchecked=(Unchecked(text),)).with_risks(risks)
    handover = handover_between(before.cluster, after.cluster, pacemaker, ())
    judge = TakeoverJudge(_examined(before, diagnosis), (), handover, is_broken=True)
    outages: list[Risk] = []
    unknown: list[str] = []
    unchecked: list[str] = []
    for service in pacemaker.services:
        old = handover.before.get(service.id, ActiveNodes())
        new = handover.after.get(service.id, ActiveNodes())
        left = added_nodes(new.promoted, old.promoted) or added_nodes(new.nodes, old.nodes)
        change = judge.change(service.id) if left and new.nodes else None
        if change is None:
            continue
        doubts = [*(obstacle.text for obstacle in change.obstacles), *change.doubts]
        if change.action == "promote" and replication_kind(service) and not change.replica_current:
            risks += (_lost_writes(service, name, pacemaker) for name in change.nodes)
        unknown += change.unknown
        unchecked += change.unchecked
        if not change.obstacles:
            for name in change.nodes:
                doubts += _blocked_clients(
                    service, pacemaker, judge.node(left[0]), judge.node(name)
                )
        outages += (
            Risk(text, is_failover=True, harm=Harm.OUTAGE, subjects=(service.id,))
            for text in doubts
        )
    # The first unknown is enough, as the others have the same cause.
    gaps = (Unchecked(f"not checked: {why}") for why in dict.fromkeys((*unknown[:1], *unchecked)))
    return Prediction(unchecked=tuple(gaps)).with_risks([*risks, *outages])


def blind_promotions(
    before: ResourceHealth, after: ResourceHealth, *, is_assumed: bool = False
) -> Iterator[Risk]:
    """Yields a risk for each new primary that was not a running replica which its agent offers."""
    pacemaker = before.pacemaker
    offered = promotable_nodes(before)
    places = active_nodes(after.cluster, pacemaker)
    for id_, old in active_nodes(before.cluster, pacemaker).items():
        followers = offered.get(id_, set()).intersection(old.nodes)
        for name in places.get(id_, ActiveNodes()).promoted_instead_of(old):
            if name not in followers:
                resource = pacemaker.resources[id_]
                stays = [node for node in old.promoted if node in places[id_].nodes]
                is_stale = stays and name not in old.nodes and not is_assumed
                way_out = _keep_primary(resource, stays[0], name) if is_stale else ""
                yield _lost_writes(resource, name, pacemaker, way_out)


def _keep_primary(resource: Resource, primary: str, stopped: str) -> str:
    """Returns how to keep the primary, if a stopped instance still has the score from before a manual
    switchover. The agent for Redis also lets each replica follow the node that it promoted last."""
    commands = [
        sh(
            "crm_attribute --node={} --lifetime=reboot --name={} --delete",
            stopped,
            score_attribute(resource.id),
        )
    ]
    if replication_kind(resource) == "redis":
        record = "crm_attribute --set-name=redis_replication --name={} --update={}"
        commands.append(sh(record, f"{resource.id}_REPL_INFO", primary))
    return in_order(f"tell the cluster that {primary} is now the primary", *commands)


def starts_without_primary(
    before: ResourceHealth, after: ResourceHealth, live: ResourceHealth
) -> Prediction:
    """Predicts lost writes if replicas start while none is promoted.

    Any of them may be promoted. Its agent only sets its score after the start, so no simulation shows that.
    If all start together and none has failed, the agent chooses among them, as at any other start. That
    is a risk too if the evidence about the last primary disagrees, because the agent trusts its own notes."""
    pacemaker = before.pacemaker
    earlier, later = (active_nodes(state.cluster, pacemaker) for state in (before, after))
    risks, gaps = [], []
    for service in pacemaker.services:
        old, new = earlier.get(service.id, ActiveNodes()), later.get(service.id, ActiveNodes())
        started = added_nodes(old.nodes, new.promoted or new.nodes)
        if not (started and service.has_single_primary) or old.promoted:
            continue
        ages = data_ages(live, service.id)
        instances = instances_in(service.id, live.cluster)
        failed = nodes_with_failures(instances, live.cluster) if instances else ()
        if older := [name for name in started if name in ages.older]:
            text = (
                f"{service.id} may be promoted on {listed(older)}, which stopped before the last"
                " primary did, so the writes since then may be lost"
            )
            risk = Risk(
                text,
                is_failover=True,
                needs_person=True,
                harm=Harm.WRITES,
                subjects=(service.id,),
            )
            way_out = (
                f"first let it start on {either(sorted(ages.newest))}, which has the newest data"
            )
            risks.append(risk._replace(way_out=way_out if ages.newest else ""))
        elif ages.rivals and not ages.newest.issuperset(started):
            risks.append(_disputed_primary(service, ages.rivals, started))
        elif failed or len(new.nodes) < _replica_count(service, live):
            # If the newest copy starts too, the agent prefers it to a follower. One that has failed may not.
            is_newest_started = bool(ages.newest.intersection(started).difference(failed))
            safe = ages.newest | ages.followers if is_newest_started else ages.newest
            unknown = [name for name in started if name not in safe]
            gaps += [_unknown_age(service, unknown)] if unknown else []
    return Prediction(unchecked=tuple(gaps)).with_risks(risks)


def starts_without_others(pacemaker: Pacemaker, nodes: Sequence[str]) -> Iterator[Unchecked]:
    """Yields the writes that may be lost if Pacemaker first starts on these nodes, and another stays out."""
    for service in pacemaker.services:
        if service.has_single_primary and not service.is_left_inactive:
            yield _unknown_age(service, nodes)


def _replica_count(service: Resource, state: ResourceHealth) -> int:
    """Returns on how many nodes a clone may have a copy of its data."""
    members = sum(node.type == "member" for node in state.cluster.nodes)
    limit = setting_text(service.clone.meta("clone-max")) if service.clone else ""
    return int(limit) if limit.isdecimal() else members


def _disputed_primary(service: Resource, rivals: Collection[str], started: Sequence[str]) -> Risk:
    nodes = sorted(rivals)
    text = (
        f"the cluster's records disagree on whether {either(nodes)} was the last primary of"
        f" {service.id}. It may be promoted on {either(started)}, so writes may be lost"
    )
    return Risk(text, is_failover=True, needs_person=True, harm=Harm.WRITES, subjects=(service.id,))


def _unknown_age(service: Resource, nodes: Sequence[str]) -> Unchecked:
    text = (
        f"{service.id} may be promoted on {either(nodes)}, whose data is not known to be"
        " the newest, so writes may be lost"
    )
    return Unchecked(text, harm=Harm.WRITES, subjects=(service.id,))


def _lost_writes(resource: Resource, node: str, pacemaker: Pacemaker, way_out: str = "") -> Risk:
    danger = (
        f"{resource.id} may be promoted on {node}, whose data is not known to be current, so writes"
        " may be lost"
    )
    if constraints := _preferences(resource, node, pacemaker):
        way_out = f"remove the constraint {listed(constraints)}"
    return Risk(
        f"{danger}. To avoid that, first remove any constraint that prefers {node}",
        is_failover=True,
        needs_person=True,
        harm=Harm.WRITES,
        subjects=(resource.id,),
        sentence=f"{danger}. To avoid that, first {way_out}" if constraints else danger,
        way_out=way_out,
    )


def _preferences(resource: Resource, node: str, pacemaker: Pacemaker) -> list[str]:
    """Returns the location constraints that draw a resource to a node, or keep it from another one."""
    owners = {owner.id for owner in resource.self_and_ancestors}
    found = []
    for location in pacemaker.locations:
        place = single_node_and_score(location)
        if place and place[1] and location.element.get("rsc") in owners:
            name, score = place
            if (name == node) == (score > 0):
                found.append(location.id)
    return found


def _blocked_clients(
    service: Resource, pacemaker: Pacemaker, source: ExaminedNode, target: ExaminedNode
) -> Iterator[str]:
    """Tries the usual ports of a service. If it was seen running, RUN433 has tried its real ones, but is
    silent about a firewall that it cannot judge."""
    firewall = target.fact(Firewall)
    interfaces = target.fact(Interfaces)
    if firewall is None or interfaces is None:
        return
    for seen in (source.fact(RunningServices) or RunningServices()).services:
        if seen.resource == service.id:
            if why := seen.why_access_unknown(firewall, interfaces):
                yield f"the firewall of {target.name} may block the clients of '{service.id}': {why}"
            return
    expected = RunningServices((_with_usual_ports(service, pacemaker),))
    for _, closed in expected.closed_ports(firewall.rules(), interfaces, ()):
        yield (
            f"the firewall of {target.name} blocks tcp/{closed.port}, the usual port of"
            f" '{service.id}', so its clients may get no answer there"
        )


def _with_usual_ports(service: Resource, pacemaker: Pacemaker) -> RunningService:
    entry = service_of(service)
    ports = tuple(map(int, entry.ports[:1]))
    if entry.web_server and not ports:
        ports = WEB_PORTS
    addresses = pacemaker.cached(floating_addresses_by_service).get(service.outermost.id, ())
    return RunningService(
        service.id,
        is_server=True,
        usual_ports=ports,
        listeners=tuple(Listener("tcp", "::", port) for port in ports),
        addresses=tuple(str(address.literal) for address in addresses),
    )


def _examined(state: ResourceHealth, diagnosis: Diagnosis | None) -> ExaminedCluster:
    view = best_member_view(diagnosis.snapshots) if diagnosis else None
    return ExaminedCluster(
        Situation(state.pacemaker, state.cib),
        state.cluster,
        view.facts if view else Facts({}),
        examined_nodes(diagnosis, view.state if view else state.cluster) if diagnosis else {},
        unfit_replicas=state.unfit_replicas,
    )
