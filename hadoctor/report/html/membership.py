"""Draws the rows of a cluster's table above the resources: the state, links and votes of each node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from hadoctor.facts.node.cluster import NodeState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.votes import Votes
from hadoctor.phrase import listed
from hadoctor.report.html.clusters import DrawnCluster, first_fact
from hadoctor.report.html.markup import Html, tag
from hadoctor.report.masking import masked

EMPTY_CELL = tag("td")


def membership(cluster: DrawnCluster, columns: Mapping[str, NodelistNode | None]) -> Iterator[Html]:
    # A cluster from files has no observed nodes.
    if cluster.observed_nodes:
        yield _membership_row(
            "state now", "", (_state_cell(cluster, *column) for column in columns.items())
        )
    corosync = cluster.corosync
    if corosync is None or not corosync.nodes:
        return
    names = {node.nodeid: name for name, node in columns.items() if node}
    down_links = set(_down_links(cluster))
    for link in sorted({number for node in corosync.nodes for number in node.addresses}):
        cells = []
        for node in columns.values():
            if node is None or link not in node.addresses:
                cells.append(EMPTY_CELL)
                continue
            lost = [name for id_, name in names.items() if (link, node.nodeid, id_) in down_links]
            words = "down" if len(lost) == len(names) - 1 else f"down to {listed(lost)}"
            note = tag("b", words, class_="error") if lost else ""
            cells.append(tag("td", masked(node.addresses[link].text), " ", note, class_="link"))
        yield _membership_row(f"link {link}", masked(corosync.transport), cells)
    if corosync.votes.uses_votequorum:
        votes = (tag("td", str(node.votes)) if node else EMPTY_CELL for node in columns.values())
        yield _membership_row("votes", _quorum(corosync.votes), votes)


def _membership_row(name: str, note: str, cells: Iterable[Html]) -> Html:
    return tag("tr", tag("th", name, " ", tag("small", note), scope="row"), *cells)


def _quorum(votes: Votes) -> str:
    if votes.device:
        return "plus a quorum device"
    if votes.two_node_in_force:
        return "two_node: 1 is enough"
    tie_breaker = ", tie breaker" if votes.tie_breaking else ""
    return f"quorum: {votes.quorum} of {votes.expected_at_startup}{tie_breaker}"


def _down_links(cluster: DrawnCluster) -> Iterator[tuple[int, int, int]]:
    """Yields each link that a node reports as down, with the ids of its ends in both orders."""
    for observer in cluster.observed_nodes:
        links, running = first_fact(KnetLinks, observer), first_fact(RunningMap, observer)
        if links and running and running.local_node:
            for link in links.links:
                if link.enabled and not link.connected:
                    yield link.link, running.local_node.nodeid, link.nodeid
                    yield link.link, link.nodeid, running.local_node.nodeid


def _state_cell(cluster: DrawnCluster, name: str, node: NodelistNode | None) -> Html:
    quorums = [first_fact(QuorumState, observer) for observer in cluster.observed_nodes]
    status = (
        next((node_state for node_state in cluster.state.nodes if node_state.name == name), None)
        if cluster.state
        else None
    )
    if status is None and node and node.nodeid and quorums[0] and quorums[0].voters:
        status = NodeState(name, any(voter.nodeid == node.nodeid for voter in quorums[0].voters))
    if status is None:
        return tag("td", "unknown", class_="dim")
    errors = {
        "unclean": status.unclean,
        "offline": not status.online and not status.unclean,
        "no quorum": any(
            quorum and node and quorum.nodeid == node.nodeid and not quorum.quorate
            for quorum in quorums
        ),
    }
    warnings = {
        "pending": status.pending,
        "standby": status.standby,
        "maintenance": status.maintenance,
    }
    words = [word for word, holds in (errors | warnings).items() if holds]
    style = "error" if any(errors.values()) else "warning" if words else "good"
    return tag("td", ", ".join(words) or "online", class_=style)
