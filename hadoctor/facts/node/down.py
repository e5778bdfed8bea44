"""The resources of a cluster that are down, and whether the cluster would act on them."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.copies import Instances, by_resource


def free_to_start(cluster: ClusterState) -> bool:
    """Whether the cluster could start resources, and is not already doing so."""
    able = any(n.online and not (n.standby or n.maintenance or n.pending) for n in cluster.nodes)
    quorate = cluster.quorate or cluster.no_quorum_policy == "ignore"
    # While a node has to be fenced, the cluster is busy until that has worked.
    busy = cluster.at_work and not any(n.unclean for n in cluster.nodes)
    return able and quorate and not (cluster.maintenance or cluster.stopped or busy)


def down(cluster: ClusterState) -> dict[str, Instances]:
    """The primitives that run nowhere, without fence devices. A bundle without a container is listed
    instead of its parts."""
    return {one.id: one for one in _wholes(cluster) if not (one.nodes or one.is_fencing)}


def _wholes(cluster: ClusterState) -> Iterator[Instances]:
    bundles: dict[str, list[Instances]] = {}
    for one in by_resource(cluster):
        if one.first.around == "bundle" and one.first.parents:
            bundles.setdefault(one.first.parents[0], []).append(one)
        else:
            yield one
    for name, parts in bundles.items():
        yield Instances(
            name,
            tuple(one._replace(parents=()) for part in parts for one in part.instances),
            tuple(one for part in parts for one in part.failures),
            tuple(one for part in parts for one in part.counts),
        )
