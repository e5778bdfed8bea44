"""Gives each node one name. Corosync logs node IDs, Pacemaker logs node names, and syslog logs host
names."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from hadoctor.diagnosis.history.merged_events import events_between, merge_events
from hadoctor.facts.logs.events import NodeLog
from hadoctor.host_name import comparable_name

_NODE_NAME_FIELDS = {
    "lost": "peer",
    "joined": "peer",
    "node-id": "name",
    "decided": "target",
    "fenced": "target",
    "started": "where",
}
"""For each kind of event, the field that holds the name of a node."""
_LOST_NODE_FIELDS = {"lost": "peer", "ha-node-unknown": "peer", "decided": "target"}
LOSS_NOTICE_DELAY = 30.0
"""Seconds within which a resource manager notices that a node has left the ring."""


def with_cluster_names(logs: Sequence[NodeLog]) -> list[NodeLog]:
    """Returns the logs under the node names that the cluster uses, where those differ from the host
    names."""
    cluster_names = {
        event.values.get(_NODE_NAME_FIELDS[event.kind], "")
        for log in logs
        for event in log.events
        if event.kind in _NODE_NAME_FIELDS
    }
    names_by_id, assigned, result = stated_names(logs), {log.node for log in logs}, []
    for log in logs:
        same_host = [
            name
            for name in sorted(cluster_names)
            if comparable_name(name) == comparable_name(log.node)
        ]
        name = names_by_id.get(_local_node_id(log)) or next(iter(same_host), "")
        if log.node not in cluster_names and name in cluster_names and name not in assigned:
            assigned.add(name)
            result.append(log._replace(node=name))
        else:
            result.append(log)
    return result


def node_names_by_id(logs: Sequence[NodeLog]) -> dict[str, str]:
    """Returns the node names by ID, as far as the logs state them or allow inferring them."""
    stated = stated_names(logs)
    known = {comparable_name(log.node): log.node for log in logs}
    names = {number: known.get(comparable_name(name), name) for number, name in stated.items()}
    names |= {number: log.node for log in logs if (number := _local_node_id(log))}
    losses = merge_events(logs, _LOST_NODE_FIELDS)
    # corosync logs the ID of a node that left, and the resource manager logs its name soon afterwards. If
    # exactly one ID and one name are still unknown, they belong together.
    for ring in merge_events(logs, {"ring"}):
        numbers = set(ring.get("left").split()) - names.keys()
        after = events_between(losses, ring.time - 1, ring.time + LOSS_NOTICE_DELAY)
        peers = {
            event.get(_LOST_NODE_FIELDS[event.kind]) for event in after if event.node == ring.node
        }
        peers -= set(names.values())
        if len(numbers) == len(peers) == 1:
            names[numbers.pop()] = peers.pop()
    return names


def placeholder_name(number: str) -> str:
    """Returns the placeholder for a node of which only the ID is known."""
    return f"node ID {number}"


def stated_names(logs: Sequence[NodeLog]) -> dict[str, str]:
    """Returns the node names by ID that the logs or corosync.conf state explicitly."""
    names = {number: name for log in logs for number, name in log.names.items()}
    for log in logs:
        names |= {
            event.values["id"]: event.values["name"]
            for event in log.events
            if event.kind == "node-id"
        }
    return names


def _local_node_id(log: NodeLog) -> str:
    """Returns the node's own ID: the one that is in all its rings or, if several are, the one that it never
    logs as a peer. Returns an empty string if that is ambiguous."""
    rings_by_id: Counter[str] = Counter()
    peer_ids: set[str] = set()
    ring_count = 0
    for event in log.events:
        if event.kind == "ring-members":
            rings_by_id.update(set(event.values["ids"].split()))
            ring_count += 1
        elif event.kind in ("link", "link-up", "left"):
            peer_ids.update(event.values.get("id", "").split())
    candidates = [number for number, times in rings_by_id.items() if times == ring_count]
    candidates = (
        candidates
        if len(candidates) == 1
        else [number for number in candidates if number not in peer_ids]
    )
    return candidates[0] if len(candidates) == 1 else ""
