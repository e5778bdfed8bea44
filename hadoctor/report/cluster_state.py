"""Describes a cluster in a few words: its state, and the layers that it does not have."""

from __future__ import annotations

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import is_clustered, uses_pacemaker
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.report.text import plural


def describe_state(facts: Facts, *others: Facts) -> str:
    """Returns a summary such as `2 of 2 nodes online, quorate, 5 resources running`. `others` are the
    facts of further nodes."""
    cluster, running = facts.get(ClusterState), facts.get(RunningMap)
    quorum = facts.get(QuorumState)
    words = []
    if isinstance(cluster, ClusterState):
        members = [node_state for node_state in cluster.nodes if node_state.type == "member"]
        online = sum(node_state.online for node_state in members)
        words.append(f"{online} of {plural(len(members), 'node')} online")
    elif isinstance(running, RunningMap):
        words.append(f"{len(running.member_ids)} of {plural(len(running.nodes), 'node')} online")
    if isinstance(quorum, QuorumState) and quorum.quorate:
        words.append("quorate")
    if isinstance(cluster, ClusterState):
        active = sum(resource.active for resource in cluster.resources)
        none = "no resources configured"
        words.append(f"{plural(active, 'resource')} running" if cluster.resources else none)
        if stopped := sum(not copies.nodes for copies in by_resource(cluster)):
            words.append(f"{stopped} stopped")
    requests = combined_requests(node.get(Requests) for node in (facts, *others))
    if count := len(requests.answering):
        words.append(f"{plural(count, 'service')} passed a health check from a node")
    return ", ".join(words)


def unused_layers(facts: Facts) -> tuple[str, ...]:
    """Returns the layers that this node does not have."""
    if not is_clustered(facts):
        return "quorum", "pacemaker", "resources", "fencing"
    return () if uses_pacemaker(facts) else ("pacemaker", "resources", "fencing")
