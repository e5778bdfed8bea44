"""Says what happens when a node of a running cluster is lost, and whether the others can take over."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.failover import (
    Failover,
    LostResource,
    OutageCause,
    Takeovers,
    TakeoverTarget,
)
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.facts.node.replication import DataCopy, Replications
from hadoctor.facts.node.start_obstacles import (
    StartObstacle,
    present_obstacles,
    serving_obstacles,
    start_obstacles,
    untried_servers,
)
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.agent_info import may_serve_clients
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import has_status
from hadoctor.scheduler.transition import Transition
from hadoctor.scheduler.verdict import Loss
from hadoctor.scheduler.verdict.survive import Configuration, LossSimulator


def check_takeovers(
    scheduler: Scheduler,
    facts: Facts,
    readiness: Mapping[str, Readiness],
    lost: Sequence[str] | None = None,
    *,
    search_all_reasons: bool = False,
) -> Takeovers | Unknown:
    """Asks the scheduler about the loss of each node in `lost`, by default of every member that is online,
    and checks whether the nodes that would take over can start the resources. It starts from the present
    status, and changes nothing.

    `facts` are those of any member. `readiness` is keyed by Pacemaker's name of each node. It lists the
    "needs" of each resource, such as files, accounts and ports, and says whether the node has them.
    Without `search_all_reasons`, a resource's reason is only searched for if its `OutageCause` is unknown."""
    pacemaker, file, cluster = (
        facts.get(Pacemaker),
        facts.get(PacemakerFile),
        facts.get(ClusterState),
    )
    replications, corosync = facts.get(Replications), facts.get(Corosync)
    if not (
        isinstance(pacemaker, Pacemaker)
        and isinstance(file, PacemakerFile)
        and isinstance(cluster, ClusterState)
        and isinstance(replications, Replications)
        and has_status(file)
    ):
        return Unknown("needs the status of a running cluster", Missing.NOT_RUNNING)
    members = [node for node in cluster.nodes if node.type == "member"]
    conf = corosync if isinstance(corosync, Corosync) else None
    simulator = LossSimulator(
        Configuration("", pacemaker, conf, file.cib, ()),
        scheduler,
        tuple(node.name for node in members),
    )
    simulator.absent = [node.name for node in members if not node.online]
    checker = _TakeoverChecker(simulator, cluster, replications, readiness)
    if not search_all_reasons:
        simulator.is_explained = lambda resource, node: (
            checker.cause(resource, node) is not OutageCause.OTHER
        )
    before = Transition(cluster, file.source.data.lstrip(), (), frozenset(), finished=True)
    nodes = [node.name for node in members if node.online] if lost is None else lost
    failovers = scheduler.in_parallel(lambda node: checker.failover(node, before), nodes)
    return Takeovers("", tuple(failovers), tuple(checker.restarts()), tuple(checker.present()))


class _TakeoverChecker:
    """Compares the scheduler's plans with what the nodes have."""

    def __init__(
        self,
        simulator: LossSimulator,
        cluster: ClusterState,
        replications: Replications,
        readiness: Mapping[str, Readiness],
    ) -> None:
        self.simulator, self.pacemaker, self.cluster = simulator, simulator.pacemaker, cluster
        self.replications, self.readiness = replications.by_id, readiness
        self.now = active_nodes(cluster, self.pacemaker)

    def failover(self, lost: str, before: Transition) -> Failover:
        cluster = self.cluster
        if cluster.in_transition or cluster.maintenance or not (cluster.dc and cluster.quorate):
            return Failover(
                lost, unchecked=("the cluster is busy, in maintenance or without quorum",)
            )
        loss = self.simulator.simulate_loss(lost, before)
        if loss.unchecked:
            return Failover(lost, unchecked=(loss.unchecked,))
        targets, down, obstacles, unchecked = [*self._targets(loss)], [], [], []
        for name, why in loss.down:
            # A loss has notes if the whole cluster is affected, as by a lack of quorum or of fencing.
            cause = OutageCause.CLUSTER if loss.notes else self.cause(name, lost)
            if cause is OutageCause.REPLICATION and self._agent_decides(name, lost):
                unchecked.append(
                    f"'{name}': the agent only chooses a new primary once the old one is lost"
                )
            else:
                down.append(LostResource(name, why, cause))
        for resource, node, promotes in targets:
            if promotes:
                if why := self.replications[resource].why_not_promotable(node):
                    need = Need(NeedKind.REPLICA, resource, problem=why)
                    obstacles.append(StartObstacle(resource, node, need))
                obstacles += self._serving_obstacles(resource, node, lost, promotes=True)
                unchecked += self._untried_servers(resource, node, lost)
            elif node not in self.readiness or resource not in self.readiness[node].needs:
                unchecked.append(f"'{resource}' would move to {node}, which was not checked")
            else:
                for obstacle in self._obstacles(resource, node):
                    if obstacle.need.why_unchecked:
                        unchecked.append(
                            f"the test of '{resource}' on {node}: {obstacle.need.why_unchecked}"
                        )
                    else:
                        obstacles.append(obstacle)
        # The clients of a clone follow the resources that move, and then reach another instance.
        for node in dict.fromkeys(target.node for target in targets):
            for resource, place in self.now.items():
                if {lost, node} <= {*place.nodes} and not place.promoted:
                    obstacles += self._serving_obstacles(resource, node, lost, promotes=False)
                    unchecked += self._untried_servers(resource, node, lost)
        return Failover(lost, tuple(targets), tuple(down), tuple(obstacles), tuple(unchecked))

    def _targets(self, loss: Loss) -> Iterator[TakeoverTarget]:
        for resource, nodes, promoted in loss.placement:
            # A pasted status may lack resources that the CIB has.
            before = self.now.get(resource, ActiveNodes())
            configured = self.pacemaker.resources[resource]
            if before.nodes and not configured.is_fencing and configured.outermost.kind != "bundle":
                for node in nodes:
                    if node not in before.nodes or node in {*promoted} - {*before.promoted}:
                        yield TakeoverTarget(resource, node, node in before.nodes)

    def _obstacles(self, resource: str, node: str) -> Iterator[StartObstacle]:
        running = self.now[resource].nodes if resource in self.now else ()
        # The node is compared with one on which the resource runs: what is missing there too cannot be
        # needed. If it runs on `node` itself, there is no comparison, and only the problems that are certain
        # to prevent a start count.
        active = (self.readiness.get(name) for name in running if node not in running)
        return start_obstacles(resource, self.readiness[node], next(filter(None, active), None))

    def _untried_servers(self, resource: str, node: str, lost: str) -> Iterator[str]:
        return untried_servers(resource, node, self.readiness.get(lost))

    def _serving_obstacles(
        self, resource: str, node: str, lost: str, *, promotes: bool
    ) -> Iterator[StartObstacle]:
        target, active = self.readiness.get(node), self.readiness.get(lost)
        return serving_obstacles(resource, target, active, promotes=promotes)

    def restarts(self) -> Iterator[StartObstacle]:
        """Yields what would keep resources from starting again on the nodes where they run or have
        failed."""
        for instances in by_resource(self.cluster):
            failed = instances.nodes_with_failed_start
            for node in {*instances.nodes, *failed} & self.readiness.keys():
                yield from (
                    obstacle
                    for obstacle in self._obstacles(instances.id, node)
                    if obstacle.need.problem
                )

    def present(self) -> Iterator[StartObstacle]:
        """Yields what keeps resources from serving clients on the nodes where clients use them."""
        for resource, place in self.now.items():
            agent = self.pacemaker.resources[resource].agent
            # DRBD, for example, names a peer that stops listening once it is connected.
            if agent is None or not may_serve_clients(agent.original_name):
                continue
            for node in sorted({*(place.promoted or place.nodes)} & self.readiness.keys()):
                others = (item for name, item in self.readiness.items() if name != node)
                yield from present_obstacles(resource, self.readiness[node], others)

    def _needed(self, name: str) -> list[Resource]:
        """Returns the resources that must run for the resource `name` to run."""
        primitives = self.pacemaker.resources[name].primitives()
        return [
            other for primitive in primitives for other in prerequisites(self.pacemaker, primitive)
        ]

    def _replicas(self, name: str, lost: str) -> Iterator[list[DataCopy]]:
        """Yields the replicas of each resource that `name` needs, and whose only primary is lost."""
        for resource in self._needed(name):
            replication = self.replications.get(resource.id)
            if replication and replication.primaries == [lost] and replication.replicas:
                yield replication.replicas

    def _agent_decides(self, name: str, lost: str) -> bool:
        """Returns whether a replica without a promotion score may still get one once the primary is lost.
        Some agents only then elect a new primary."""
        return all(
            any(copy.is_current or not copy.why_not_promotable for copy in replicas)
            for replicas in self._replicas(name, lost)
        )

    def cause(self, name: str, lost: str) -> OutageCause:
        """Returns the kind of reason that would keep a resource down after the loss of a node."""
        cluster, needed = self.cluster, self._needed(name)
        ids = {owner.id for resource in needed for owner in resource.self_and_ancestors}
        others = [node for node in cluster.nodes if node.name != lost and node.type == "member"]
        if any(not node.is_steady_member or node.standby or node.maintenance for node in others):
            return OutageCause.CLUSTER
        if any(
            all((copy.score or 0) <= 0 for copy in copies) for copies in self._replicas(name, lost)
        ):
            return OutageCause.REPLICATION
        failed = [failure.resource for failure in (*cluster.failures, *cluster.failed_probes)]
        failed += (count.resource for count in cluster.fail_counts)
        if not ids.isdisjoint(map(without_instance_number, failed)):
            return OutageCause.FAILURE
        fences = {replication.leftover_fence for replication in self.replications.values()}
        if any(
            (location.id.startswith("cli-") or location.id in fences)
            and location.element.get("rsc") in ids
            for location in self.pacemaker.locations
        ):
            return OutageCause.LEFTOVER
        tests = [make_exclusion_test(self.pacemaker, {node.name.lower()}) for node in others]
        is_limited = all(any(map(is_excluded, needed)) for is_excluded in tests)
        return OutageCause.INTENDED if is_limited else OutageCause.OTHER
