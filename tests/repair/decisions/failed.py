"""A cluster in which `app` has failed, and what each node shows of the cause."""

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts.node.cluster import ClusterState, Observation
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_cluster import Cluster, Resource

SERVER = Resource("app", "", "ocf:heartbeat:nginx")
SEEN = {
    "?": (),
    "there": (Observation("its unit is masked", is_lasting=True),),
    "gone": (Observation("/srv exists now", is_gone=True),),
}


def failed_everywhere(resource, nodes="12") -> Cluster:
    failures = tuple(("app", "start", f"n{digit}") for digit in nodes)
    return Cluster(nodes).running(resource).having(failures=failures)


def examined(cluster, causes, **fields) -> Snapshots:
    """`causes` has a word for each node that was examined. `fields` are those of each failure."""
    members = []
    for name, cause in zip(cluster.nodes, causes.split(), strict=False):
        state = cluster.status.nodes[name].cluster
        failures = tuple(
            item._replace(observed=SEEN[cause] if item.node == name else (), **fields)
            for item in state.failures
        )
        snapshot = NodeSnapshot(name, 0.0, {}, {ClusterState: state._replace(failures=failures)})
        members.append(make_member(name, snapshot, DEFAULT_TARGETS))
    return Snapshots(tuple(members))
