"""Checks whether the remaining nodes can serve the resources when others stop or are lost.

The scheduler only says where each resource would go. The facts and findings of those nodes say whether it
would work there."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TypeVar

from hadoctor.condition import Condition
from hadoctor.defect import DifferingSettings, NeedsNode, ShortStopTimeout
from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.graph import conditions_of
from hadoctor.diagnosis.stop import ExaminedCluster, ResourceChange
from hadoctor.diagnosis.stop.requests import RequestJudge
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.links import KnetLinks, LinkHealth, RingAddresses
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.facts.node.replication import POSTGRESQL_KINDS, ReplicaReports, Replications
from hadoctor.facts.node.requests import RequestResult
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.start_obstacles import serving_obstacles, start_obstacles, untried_servers
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.thing import ThingKind

FindingData = TypeVar("FindingData")
MAY_BE_INTENDED = DifferingSettings, NeedsNode, ShortStopTimeout
"""The data of the findings of which only the user knows whether they are faults."""


class TakeoverJudge:
    """Compares a new placement of the resources with what the nodes have. If the cluster `is_broken`, errors
    are expected, and only count if they name the resource."""

    def __init__(
        self,
        cluster: ExaminedCluster,
        leaving: Sequence[str],
        handover: Handover,
        *,
        is_broken: bool = False,
    ) -> None:
        self.pacemaker, self.nodes = cluster.situation.pacemaker, cluster.nodes
        self.leaving, self.is_broken = leaving, is_broken
        self.before, self.after = handover.before, handover.after
        self.requests = RequestJudge(cluster, handover)
        state, facts = cluster.state, cluster.facts
        seen = facts.get(ClusterState)
        self.examined_on = active_nodes(
            seen if isinstance(seen, ClusterState) else state, self.pacemaker
        )
        """Where the resources ran when the nodes were examined. Earlier steps of a repair may move them."""
        self.members = [node.name for node in state.nodes if node.type == "member"]
        self.staying = [
            name for name in self.members if name in state.online_names and name not in leaving
        ]
        replications = facts.get(Replications)
        self.replications = replications.by_id if isinstance(replications, Replications) else {}
        self.unfit_replicas = cluster.unfit_replicas or Replications(self.replications).objections()

    def node(self, name: str) -> ExaminedNode:
        return self.nodes.get(name) or ExaminedNode(name, Facts({}))

    def change(self, id_: str, *, restarts: bool = False) -> ResourceChange | None:
        """Returns what happens to a resource that goes on running; None if it is not affected. `restarts`
        says that it is interrupted on the nodes that stay."""
        change = self._check_placement(id_, restarts)
        return change and self._check_request(self._check_writes(change))

    def _check_request(self, change: ResourceChange) -> ResourceChange:
        refusals = tuple(self.requests.refusing_standbys(change.resource))
        return change._replace(
            obstacles=(*refusals, *change.obstacles),
            is_tried=self.requests.is_tried(change.resource),
        )

    def _check_placement(self, id_: str, restarts: bool) -> ResourceChange | None:
        old, new = self.before[id_], self.after.get(id_, ActiveNodes())
        if old.promoted and (promoted := added_nodes(old.promoted, new.promoted)):
            change = self._check_nodes(ResourceChange(id_, "promote", promoted))
            return self._check_replicas(self._check_serving(change, old.promoted[0], promoted))
        if gained := added_nodes(old.nodes, new.nodes):
            return self._check_nodes(ResourceChange(id_, "move", gained))
        if restarts:
            return self._check_nodes(ResourceChange(id_, "restart", new.nodes))
        if not added_nodes(new.nodes, old.nodes):
            return None
        # A clone goes on if one of its remaining instances works.
        faults = [[*self._faults(id_, name)] for name in new.nodes]
        obstacles = tuple(faults[0]) if all(faults) else ()
        change = ResourceChange(id_, "continue", new.nodes, obstacles)
        # Its clients follow the addresses that move, and then reach another instance.
        reached = [name for name in new.nodes if self._gains_resources(name) and not new.promoted]
        left = added_nodes(new.nodes, old.nodes)
        change = self._check_serving(change, left[0], reached)
        return self._check_settings(change, (*left, *reached)) if reached else change

    def _check_serving(
        self, change: ResourceChange, source: str, targets: Sequence[str]
    ) -> ResourceChange:
        """Returns a change with what keeps running instances from serving the clients of `source`."""
        id_, active = change.resource, self.node(source).fact(Readiness)
        obstacles, unchecked = [*change.obstacles], [*change.unchecked]
        for name in targets:
            unchecked += untried_servers(id_, name, active)
            unmet = serving_obstacles(
                id_, self.node(name).fact(Readiness), active, promotes=change.action == "promote"
            )
            if obstacle := next(unmet, None):
                why = f"{name} cannot take over '{id_}': {obstacle.need.description}"
                obstacles.append(Objection(Risk.TAKEOVER, id_, why))
        return change._replace(
            obstacles=tuple(dict.fromkeys(obstacles)), unchecked=tuple(dict.fromkeys(unchecked))
        )

    def _gains_resources(self, name: str) -> bool:
        return any(
            name in added_nodes(self.before.get(id_, ActiveNodes()).nodes, place.nodes)
            for id_, place in self.after.items()
            if not self.pacemaker.resources[id_].is_fencing
        )

    def _check_nodes(self, change: ResourceChange) -> ResourceChange:
        """Returns a change with what keeps its nodes from running the resource."""
        id_ = change.resource
        running = self.examined_on.get(id_, ActiveNodes()).nodes or self.before[id_].nodes
        working = self.before[id_].promoted or running
        obstacles, unknown, unchecked, doubts = [], [], [], []
        for name in change.nodes:
            readiness = self.node(name).fact(Readiness)
            is_member = name in self.members
            if not is_member or self.pacemaker.resources[id_].outermost.kind == "bundle":
                unchecked.append(f"what '{id_}' needs in its container or on the remote node")
            elif readiness is None or id_ not in readiness.needs:
                unknown.append(f"whether {name} can take over: {self.node(name).why_unexamined}")
            else:
                others = (self.node(other).fact(Readiness) for other in running if other != name)
                active = None if name in running else next(filter(None, others), None)
                if active is None and name not in running:
                    source = self.node(running[0])
                    unknown.append(f"what '{id_}' needs on {source.name}: {source.why_unexamined}")
                unchecked += self._uncompared(id_, working[0], name)
                is_started = change.action != "promote" or name not in running
                for _, _, need, _ in start_obstacles(id_, readiness, active):
                    if (
                        need.why_unchecked
                        and is_started
                        and _is_rejected(need, id_, active or readiness)
                    ):
                        doubts.append(f"'{id_}' may not start on {name}: {need.description}")
                    elif need.why_unchecked and is_started:
                        unchecked.append(f"the test of '{id_}' on {name}: {need.why_unchecked}")
                    elif need.problem and (is_started or need.kind is NeedKind.AGENT):
                        why = f"{name} cannot take over '{id_}': {need.description}"
                        obstacles.append(Objection(Risk.TAKEOVER, id_, why))
                        break
            obstacles = obstacles or [*self._faults(id_, name)]
            doubts += self._dead_networks(id_, name)
        change = change._replace(
            obstacles=tuple(obstacles),
            unknown=tuple(unknown),
            unchecked=tuple(unchecked),
            doubts=tuple(doubts),
        )
        return self._check_settings(change, (*working, *change.nodes))

    def _floating_address(self, id_: str) -> IpLiteral | None:
        addresses = floating_addresses(self.pacemaker)
        return next((address.literal for address in addresses if address.resource.id == id_), None)

    def _dead_networks(self, id_: str, name: str) -> Iterator[str]:
        """Yields a doubt if a node reaches no other node in the network of a floating address."""
        node = self.node(name)
        interfaces, health = node.fact(Interfaces), node.fact(LinkHealth)
        if not (interfaces and health and (literal := self._floating_address(id_))):
            return
        near = {str(own.literal) for own in interfaces.in_network_of(literal)}
        pings = (node.fact(Pings) or Pings(())).pings
        for link in (ring.link for ring in health.rings.links if ring.address in near):
            # An answered ping shows that only corosync's packets are blocked.
            answers = [
                state.connected
                for state in health.knet.links
                if state.link == link and state.nodeid in health.knet.connected_nodeids
            ]
            if answers and not any(
                (*answers, *(ping.answered for ping in pings if ping.link == link))
            ):
                yield f"clients may not reach '{id_}' on {name}: link {link} is down in that subnet"

    def _uncompared(self, id_: str, source: str, target: str) -> Iterator[str]:
        """Yields what could not be compared between the node that serves a resource and the one that takes
        it over. The rules report no difference then, although there may be one."""
        if source == target:
            return
        for name in (target, source):
            settings = (self.node(name).fact(Readiness) or Readiness()).settings.get(id_)
            if settings and settings.unread_files:
                yield f"the settings of '{id_}': {settings.unread_files[0]} could not be read on {name}"
                break
        facts = self.node(target).facts
        rings = facts.get(RingAddresses)
        # If corosync has only one link, the node's membership shows that it works.
        if self._floating_address(id_) and (isinstance(rings, Unknown) or rings.links[1:]):
            for fact in (rings, facts.get(Interfaces), facts.get(KnetLinks)):
                if isinstance(fact, Unknown):
                    yield f"whether the network of '{id_}' works on {target}: {fact.why}"
                    break
        for service in (self.node(source).fact(RunningServices) or RunningServices()).services:
            if service.resource == id_ and (
                why := service.why_access_unknown(facts.get(Firewall), facts.get(Interfaces))
            ):
                yield f"whether the firewall of {target} accepts the clients of '{id_}': {why}"

    def lost_servers(self) -> Iterator[str]:
        """Yields a doubt for each resource that goes on running, but uses a server on a leaving node."""
        for reported, need in self.findings_with(NeedsNode):
            running = self.after.get(need.resource, ActiveNodes()).nodes
            if need.needed & {*map(str.lower, self.leaving)} and need.users & {
                *map(str.lower, running)
            }:
                yield message_with_ignore_hint(reported)

    def findings_with(self, kind: type[FindingData]) -> Iterator[tuple[Reported, FindingData]]:
        """Yields the findings of all nodes that have this kind of data, with that data."""
        for node in self.nodes.values():
            for reported in node.findings:
                if isinstance(reported.finding.data, kind):
                    yield reported, reported.finding.data

    def _check_settings(self, change: ResourceChange, names: Sequence[str]) -> ResourceChange:
        """Returns a change with the differences in its configuration between these nodes. Each is a doubt,
        unless it is tuning. A passed request shows too little: other clients may ask for other things."""
        doubts, notes = [*change.doubts], []
        for reported, difference in self.findings_with(DifferingSettings):
            if not (change.resource in difference.resources and difference.separates(*names)):
                continue
            message = reported.finding.message
            if difference.is_tuning:
                notes.append(
                    f"{message}; that only affects speed or logging"
                    " (secrets and the nodes' own names were not compared)"
                )
            else:
                doubts.append(message_with_ignore_hint(reported))
        return change._replace(doubts=tuple(doubts), notes=tuple(notes))

    def _faults(self, id_: str, name: str) -> Iterator[Objection]:
        """Yields the findings that keep a resource from working on a node. A finding that the stopping
        nodes have too makes nothing worse."""
        for reported in self._findings_about(id_, name):
            # A node also reports the requests that it has made to other nodes.
            if isinstance(reported.finding.data, DifferingSettings | RequestResult):
                continue
            conditions = conditions_of(reported)
            is_down = reported.severity is Severity.ERROR and conditions & Condition.RESOURCE_DOWN
            if self.is_broken and not named_resources(reported):
                is_down = False
            is_shared = any(reported in self.node(other).findings for other in self.leaving)
            if conditions & Condition.STANDBY_UNREACHABLE or (is_down and not is_shared):
                yield Objection(Risk.TAKEOVER, id_, self.node(name).quote(reported))

    def _findings_about(self, id_: str, name: str) -> Iterator[Reported]:
        """Yields the findings of a node that are about a resource, or about no particular one."""
        ids = {owner.id for owner in self.pacemaker.resources[id_].self_and_ancestors}
        for reported in self.node(name).findings:
            named = named_resources(reported)
            if not named or named & ids:
                yield reported

    def _check_replicas(self, change: ResourceChange) -> ResourceChange:
        replication = self.replications.get(change.resource)
        if stale := tuple(self.stale_replicas(change.resource, change.nodes)):
            return change._replace(obstacles=(*stale, *change.obstacles), replica_current=False)
        if replication and {*change.nodes} <= {*replication.current}:
            return change._replace(replica_current=True)
        question = f"whether the replica of '{change.resource}' on {change.nodes[0]} is current"
        if replication and replication.kind:
            return change._replace(unknown=(*change.unknown, question))
        return change._replace(unchecked=(*change.unchecked, f"{question}; its agent decides that"))

    def _check_writes(self, change: ResourceChange) -> ResourceChange:
        """Returns a change with an obstacle if its primary would have too few replicas to accept writes."""
        id_, replication = change.resource, self.replications.get(change.resource)
        place = self.after.get(id_, ActiveNodes())
        if not (
            replication and replication.kind in (*POSTGRESQL_KINDS, "redis") and place.promoted
        ):
            return change
        if self.agent_switches_mode(id_):
            return change
        primary = self.node(place.promoted[0])
        reports = primary.fact(ReplicaReports)
        required = next(
            (item for item in (reports or ReplicaReports()).required if item.resource == id_), None
        )
        if required is None:
            question = f"whether writes to '{id_}' on {primary.name} need a replica"
            if reports is None:
                return change._replace(
                    unknown=(*change.unknown, f"{question}: {primary.why_unexamined}")
                )
            return change._replace(unchecked=(*change.unchecked, question))
        if required.is_met_by({*replication.current} & ({*place.nodes} - {primary.name})):
            return change
        why = f"'{id_}' on {primary.name} would accept no writes: too few replicas for {required.setting}"
        return change._replace(obstacles=(*change.obstacles, Objection(Risk.TAKEOVER, id_, why)))

    def agent_switches_mode(self, id_: str) -> bool:
        """Returns whether the agent turns synchronous replication off when the last replica is gone."""
        return setting_text(self.pacemaker.resources[id_].param("rep_mode")) == "sync"

    def stale_replicas(self, id_: str, nodes: Sequence[str] = ()) -> Iterator[Objection]:
        for name in nodes or self.staying:
            if why := self.unfit_replicas.get((id_, name)):
                text = f"the replica of '{id_}' on {name} cannot take over: {why}"
                yield Objection(Risk.REPLICA, id_, text)


def quorum_server(cluster: ExaminedCluster) -> str:
    """Returns the node on which the connections of the quorum device end, or an empty string. A server at a
    floating address moves, and so belongs to no node."""
    nodes = cluster.nodes.values()
    servers = {parse((node.fact(Readiness) or Readiness()).quorum_server) for node in nodes}
    servers -= {address.literal for address in floating_addresses(cluster.situation.pacemaker)}
    for node in nodes:
        if (interfaces := node.fact(Interfaces)) and any(map(interfaces.find_address, servers)):
            return node.name
    return ""


def named_resources(reported: Reported) -> set[str]:
    return {thing.name for thing in reported.finding.about if thing.kind is ThingKind.RESOURCE}


def _is_rejected(need: Need, id_: str, active: Readiness) -> bool:
    """Returns whether a service's own test fails, and nothing shows that the service starts anyway."""
    tests = (other for other in active.needs.get(id_, ()) if other.kind is NeedKind.TEST)
    return bool(need.lines) and not any(test.why_unchecked and test.lines for test in tests)


def message_with_ignore_hint(reported: Reported) -> str:
    return (
        f"{reported.finding.message}; if that is intended, ignore {reported.code} in hadoctor.toml"
    )


def added_nodes(old: Sequence[str], new: Sequence[str]) -> tuple[str, ...]:
    return tuple(node for node in new if node not in old)
