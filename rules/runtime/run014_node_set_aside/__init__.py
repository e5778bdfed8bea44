"""# RUN014 node-set-aside

A node is a member of the cluster, but runs no resources for a reason that the configuration does not show.

The cluster then has one node less than everybody thinks, and a failure of another node may find no place to go.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker

BANNING_COLOURS = {
    "migrate-on-red": ("red",),
    "only-green": ("red", "yellow"),
    "progressive": ("red",),
    "custom": ("red",),
}
"""The health colours that keep resources off a node, by node-health-strategy. For progressive and custom,
node-health-red may set another score."""


def health_strategy(pacemaker: Pacemaker | Unknown) -> str:
    """Returns the value of node-health-strategy, or an empty string if its effect is unknown."""
    if isinstance(pacemaker, Unknown):
        return ""
    setting = pacemaker.properties.get("node-health-strategy")
    value = (setting.value if setting else "") or ""
    has_red_score = pacemaker.properties.get("node-health-red") is not None
    return "" if has_red_score and value in ("progressive", "custom") else value


def unhealthy_nodes(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> frozenset[str]:
    """Returns the nodes that run no resources because of their health."""
    colours = BANNING_COLOURS.get(health_strategy(pacemaker), ())
    return frozenset(node.name for node in cluster.nodes if node.health in colours)


def count_usable_nodes(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> tuple[int, str]:
    """Returns how many nodes can run resources, as a number and as text."""
    excluded = unhealthy_nodes(cluster, pacemaker)
    count = sum(
        node.online and not (node.standby or node.maintenance or node.name in excluded)
        for node in cluster.nodes
    )
    return count, f"{count} of {len(cluster.nodes)} nodes can run resources"
