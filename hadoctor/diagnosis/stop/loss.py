"""Asks what the loss of a node does, for a cluster of which only the configuration is known."""

from __future__ import annotations

from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.corosync import Corosync
from hadoctor.scheduler.moves import active_nodes
from hadoctor.scheduler.objection import Objection, StopKind
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.transition import Transition
from hadoctor.scheduler.verdict.survive import Configuration


def objections_to_loss(
    configuration: Configuration, node: str, before: Transition, after: ClusterState
) -> tuple[Objection, ...]:
    """Returns what goes wrong in a simulated loss of the node, although the scheduler does not see it."""
    pacemaker, corosync = configuration.pacemaker, configuration.corosync
    cluster = ExaminedCluster(
        Situation(pacemaker, before.cib),
        # The simulation starts with all nodes online.
        before.state._replace(quorate=True),
        Facts({Corosync: corosync} if corosync else {}),
        {},
        live=False,
    )
    old, new = (active_nodes(state, pacemaker) for state in (before.state, after))
    recovered = {id_: place for id_, place in old.items() if id_ in new and new[id_].nodes}
    handover = Handover(recovered, new)
    return judge_stop(cluster, [node], StopKind.LOSS, lambda quorate: handover).objections
