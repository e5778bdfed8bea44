"""A node that is missing in corosync.conf but not in Pacemaker: either remove it there, or add it
to the file."""

from hadoctor.command import sh
from hadoctor.defect import ForgottenNode
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.on_nodes import on_all
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import CONF


@repairs("PCM006")
def ghost(context: Context, cluster: ClusterState | Unknown, site: Site) -> Repairs:
    online = [] if isinstance(cluster, Unknown) else [n.name for n in cluster.nodes if n.online]
    for one in context.found:
        lost = one.finding.data
        if isinstance(lost, ForgottenNode) and lost.name not in online:
            name = lost.name
            yield context.procedure(
                f"remove the node {name} from Pacemaker, if it is gone for good",
                "the removal cannot be undone",
                "It must not answer, and no corosync.conf may contain it:",
                sh("$ ping -c 2 -- {}", name),
                "$ " + on_all(site.own, site.every, sh("grep -w -e {} {}", name, CONF)),
                sh(
                    "$ {} | grep -w -e {}    # its constraints and fence devices",
                    site.shell.show,
                    name,
                ),
                "If both are true, on one node:",
                sh(
                    "  {} && stonith_admin --cleanup --history {}",
                    site.shell.forget_node(name),
                    name,
                ),
                f"If it belongs to the cluster, add it to {site.edited} instead.",
                cures=(one,),
            )
