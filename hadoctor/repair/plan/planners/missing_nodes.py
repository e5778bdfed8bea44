"""Plans to find out why nodes are missing, and how to continue without them."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import in_order, instruction, sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.node.dangerous_steps import confirmation
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import FIX_COMMAND, either, listed
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import on_nodes
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.procedure import Procedure, ProcedurePart, stopping_corosync
from hadoctor.thing import node

MISSING_CODES = ("RUN002", "RUN010", "RUN028", "RUN029")
_LOCAL_CAUSE_CODES = ("COR", "FW", "NET", "SEC", "TOT")
"""Errors of these rules on this node may be the cause."""


@repairs("RUN002", "RUN004", "RUN010", *_LOCAL_CAUSE_CODES)
def find_missing_nodes(
    context: Context,
    corosync: Corosync,
    running: RunningMap,
    cluster: ClusterContext,
    quorum: QuorumState | Unknown,
    links: KnetLinks | Unknown,
    routes: Routes | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Repairs:
    cures = context.with_code(*MISSING_CODES)
    local_cause = any(
        item.severity is Severity.ERROR and item.code.startswith(_LOCAL_CAUSE_CODES)
        for item in context.related
    )
    if not cures or local_cause or not cluster.missing:
        return
    rejected = {part for cure in cures if cure.code == "RUN010" for part in cure.finding.about}
    if {node(name) for name in cluster.missing} <= rejected:  # RUN010: their packets are rejected
        yield context.procedure(
            f"use the same key and crypto settings as {' and '.join(cluster.missing)}",
            "hadoctor cannot know which node has the right ones",
            *(line for name in cluster.missing for line in _compare_lines(name, corosync, cluster)),
            cures=cures,
        )
        return
    peer_routes = [] if isinstance(routes, Unknown) else [*_peer_routes(running, cluster, routes)]
    misresolved = {
        name
        for reported in context.related
        if isinstance(reported.finding.data, WrongHosts)
        for name in reported.finding.data.names
    }
    dead = [
        name
        for name in _dead_nodes(running, cluster, links, peer_routes)
        if name not in misresolved
    ]
    missing, is_one = listed(cluster.missing), len(cluster.missing) == 1
    way_out: list[str] = []
    # The diagnosis has the way out for Proxmox VE.
    if dead and not (isinstance(quorum, Unknown) or cluster.proxmox):
        way_out += _go_without(dead, cluster, quorum, pacemaker)
    if list(cluster.missing) == dead and peer_routes and not any(map(_has_answered, peer_routes)):
        if cluster.proxmox:
            return
        yield context.procedure(
            f"bring {missing} back"
            + (f", or continue without {'it' if is_one else 'them'}" if way_out else ""),
            f"{'it shows' if is_one else 'they show'} no sign of life",
            instruction(
                f"If {either(cluster.missing)} is only cut off, check its cable, and run this there",
                FIX_COMMAND,
            ),
            *way_out,
            cures=cures,
        )
        return
    yield context.procedure(
        f"find out why {missing} {'is' if is_one else 'are'} missing",
        "the cause is not on this node, or cannot be seen from here",
        # Only one node and one link are shown, so that the procedure fits on a screen.
        *_inspect_lines(cluster.missing[0], corosync, cluster),
        *(_link_test_lines(peer_routes[0], corosync) if peer_routes else ()),
        *([f"Do the same for {', '.join(cluster.missing[1:])}."] if cluster.missing[1:] else []),
        *way_out,
        cures=cures,
    )


def _has_answered(route: Route) -> bool:
    """Returns whether a peer may have answered lately. Behind a gateway, only a test can tell."""
    return bool(route.gateway) or not route.is_next_hop_unresolved


def is_search(procedure: Procedure) -> bool:
    """Returns whether a procedure only looks for the reason why a node is missing."""
    return bool(procedure.cures) and all(cure.code in MISSING_CODES for cure in procedure.cures)


def _compare_lines(
    name: str, corosync: Corosync, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    keys = [corosync.text("totem.keyfile") or AUTHKEY] if corosync.crypto.is_enabled else []
    sums = sh("sha256sum -- {}    # must show the same on each node", [CONF, *keys])
    yield on_nodes([cluster.local, name], "Compare the files", sums)
    yield stopping_corosync(
        "If they differ, correct the wrong file and restart corosync only on that node."
    )


def _inspect_lines(
    name: str, corosync: Corosync, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    if not cluster.has_ssh:
        yield instruction("run this there", FIX_COMMAND, condition=f"If {name} is powered on")
        yield from _compare_lines(name, corosync, cluster)
        return
    yield in_order(f"Also run this on {name}", FIX_COMMAND)
    status = sh("systemctl --no-pager --lines 5 status corosync")
    yield on_nodes([name], "See whether corosync is running", status)
    yield from _compare_lines(name, corosync, cluster)
    yield "Compare everything else:"
    yield sh("hadoctor diagnose --all")


def _peer_routes(running: RunningMap, cluster: ClusterContext, routes: Routes) -> Iterator[Route]:
    for route in routes.routes:
        owner = running.owner(route.peer_in_nodelist)
        if owner is not None and owner.name in cluster.missing and route.interface:
            yield route


def _link_test_lines(route: Route, corosync: Corosync) -> Iterator[str]:
    device = route.interface
    port = {link.number: link.port for link in corosync.links}.get(route.link) or DEFAULT_PORT
    yield f"Test link {route.link} for latency, large packets, duplicate addresses and corosync's packets:"
    yield sh("ping -c 5 -- {}", route.peer)
    yield sh("ping -c 3 -M do -s 1400 -- {}", route.peer)
    if not route.gateway and ":" not in route.source:
        yield sh("arping -D -c 3 -I {} -- {}", device, route.source)
    yield sh(
        "timeout 5 tcpdump -c 10 -n -i {} -- host {} and udp port {}", device, route.peer, port
    )


def _dead_nodes(
    running: RunningMap, cluster: ClusterContext, links: KnetLinks | Unknown, routes: list[Route]
) -> list[str]:
    """Returns the missing nodes without any sign of life: only these could really be powered off."""
    connected = () if isinstance(links, Unknown) else links.links
    alive = {running.name(link.nodeid) for link in connected if link.connected}
    for route in routes:
        owner = running.owner(route.peer_in_nodelist)
        if owner is not None and not route.gateway and route.neighbour_state == "REACHABLE":
            alive.add(owner.name)
    return [name for name in cluster.missing if name not in alive]


def _go_without(
    dead: list[str], cluster: ClusterContext, quorum: QuorumState, pacemaker: Pacemaker | Unknown
) -> Iterator[str]:
    """Yields how to continue without these nodes.

    No command is safe to paste: a human must first check
    that they are off, or both sides run the same services on the same data."""
    if quorum.quorate:
        return
    names = " and ".join(dead)
    only_waits = quorum.total >= quorum.quorum > 0 and "WaitForAll" in quorum.flags
    if only_waits:
        yield f"There are enough votes, but corosync waits until it has seen {names} once (wait_for_all)."
    if cluster.pacemaker and (replicated := _replicated_services(pacemaker)):
        yield f"If {either(dead)} had the last primary of {either(replicated)}, recent writes may be lost."
    yield f"Only if somebody has checked at the machine that {names} is powered off and will stay off:"
    if only_waits:
        yield instruction("", sh("corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"))
    else:
        yield instruction(
            f"Remove it from {CONF} on all remaining nodes. Then, on one", sh("corosync-cfgtool -R")
        )
    if cluster.pacemaker:
        unames = [cluster.uname(name) for name in dead]
        yield confirmation(
            unames, condition="If the cluster then waits for a fencing that cannot work"
        )


def _replicated_services(pacemaker: Pacemaker | Unknown) -> list[str]:
    """Returns the services that can have a primary. Disabled ones count, as they may be started later."""
    if isinstance(pacemaker, Unknown):
        return ["a database"]
    return [service.id for service in pacemaker.services if service.promotable]
