"""Asks the databases about their replicas, and the controller whether it is idle. `diagnose --wait`,
`plan --stop` and the Prometheus format need that; an ordinary diagnosis skips it."""

from __future__ import annotations

from functools import partial

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld, best_effort
from hadoctor.collect.probe.gather import gather
from hadoctor.collect.probe.pacemaker import IDLE, dc_state, recheck_state
from hadoctor.collect.probe.world import World
from hadoctor.facts.node.cluster import ClusterState


def with_replica_and_controller_state(
    world: World, node: NodeSnapshot, *, for_planned_work: bool = True
) -> NodeSnapshot:
    """Returns the node with what its databases say about their replicas now. For planned work, MySQL is asked
    too, and the cluster counts as in transition unless its controller says that it is idle."""
    from hadoctor.collect.probe.replicas import with_all_replica_reports, with_required_replicas
    from hadoctor.facts.node.replication import ReplicaReports

    cluster, replicas = node.facts.get(ClusterState), node.facts.get(ReplicaReports)
    if not isinstance(cluster, ClusterState):
        return node
    probes = []
    if for_planned_work:
        probes.append(Probe(ClusterState, "controller", partial(_with_controller, cluster)))
    if isinstance(replicas, ReplicaReports) and replicas.node:
        ask = with_all_replica_reports if for_planned_work else with_required_replicas
        probes.append(Probe(ReplicaReports, "replication", partial(ask, replicas)))
    recording_probes = (
        probe._replace(ask=partial(FailureRecordingWorld(world).run_probe, probe.ask))
        for probe in probes
    )
    return node._replace(facts={**node.facts, **gather(world, recording_probes).facts})


def _with_controller(cluster: ClusterState, world: World) -> ClusterState:
    if cluster.in_transition or not cluster.dc:
        return cluster
    is_idle = dc_state(best_effort(world), cluster) == IDLE
    # A transition may have ended since the state was read.
    return recheck_state(world, cluster._replace(in_transition=not is_idle), cluster)
