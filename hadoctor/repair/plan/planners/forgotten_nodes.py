"""Plans to remove a node that Pacemaker still knows, although it has left the cluster."""

from __future__ import annotations

from hadoctor.command import instruction, sh
from hadoctor.defect import ForgottenNode
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import on_nodes
from hadoctor.repair.work.actions import CONF


@repairs("PCM006")
def purge_node(context: Context, state: ClusterState | Unknown, cluster: ClusterContext) -> Repairs:
    alive = [] if isinstance(state, Unknown) else [peer.name for peer in state.nodes if peer.online]
    for lost, cures in context.with_data(ForgottenNode):
        if (name := lost.name) not in alive:
            forget = cluster.shell.forget_node(name)
            yield context.procedure(
                f"remove the node {name} from Pacemaker, if it is gone for good",
                "the removal cannot be undone",
                "It must not answer, and no corosync.conf may contain it:",
                sh("ping -c 2 -- {}", name),
                sh(
                    "{} | grep -w -e {}    # its constraints and fence devices",
                    cluster.shell.show,
                    name,
                ),
                on_nodes(cluster.nodes, "Search the files", sh("grep -w -e {} {}", name, CONF)),
                instruction(
                    "If both are true, on one node",
                    sh("{} && stonith_admin --cleanup --history {}", forget, name),
                ),
                f"If it belongs to the cluster, add it to {cluster.conf_hint} instead.",
                cures=cures,
            )
