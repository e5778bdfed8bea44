"""# RUN014 node-set-aside

A node is a member of the cluster, but runs no resources for a reason that the configuration does not show.

The cluster then has one node less than everybody thinks, and a failure of another node may find no place to go.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker

FORBID = {
    "migrate-on-red": ("red",),
    "only-green": ("red", "yellow"),
    "progressive": ("red",),
    "custom": ("red",),
}
"""By node-health-strategy: the colours of nodes without resources. For the last two, node-health-red may set
another score."""


def strategy(pacemaker: Pacemaker | Unknown) -> str:
    """The value of node-health-strategy, if it is known what it does."""
    if isinstance(pacemaker, Unknown):
        return ""
    setting = pacemaker.properties.get("node-health-strategy")
    found = (setting.value if setting else "") or ""
    scored = pacemaker.properties.get("node-health-red") is not None
    return "" if scored and found in ("progressive", "custom") else found


def unhealthy(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> frozenset[str]:
    """The nodes without resources because of their health."""
    colours = FORBID.get(strategy(pacemaker), ())
    return frozenset(node.name for node in cluster.nodes if node.health in colours)


def remaining(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> tuple[int, str]:
    """How many nodes can run resources, and that in words."""
    ill = unhealthy(cluster, pacemaker)
    left = sum(
        node.online and not (node.standby or node.maintenance or node.name in ill)
        for node in cluster.nodes
    )
    return left, f"{left} of {len(cluster.nodes)} nodes left"
