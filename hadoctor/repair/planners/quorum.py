"""Procedures for missing nodes and for the quorum device."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import is_plain, sh
from hadoctor.defect import ForgottenNode, WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.network import Route, Routes
from hadoctor.facts.node.running import QdeviceState, QuorumState, RunningMap
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import Obstacle
from hadoctor.repair.planners.script import on_all, on_each, remote, scp_host
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Context, Repairs, repairs
from hadoctor.repair.rollout.actions import CONF
from hadoctor.thing import daemon, node

_MISSING = ("RUN002", "RUN010", "RUN028", "RUN029")
_LOCAL = ("COR", "FW", "NET", "SEC", "TOT")
"""Errors of these rules on this node may be the cause."""
_INSTALL = "hadoctor can choose and copy the right files: hadoctor diagnose --fix-cluster"
_TIMEOUT = 5
"""Seconds. If its packets are lost too, ssh would wait two minutes."""


@repairs("RUN002", "RUN004", "RUN010", *_LOCAL)
def missing_nodes(
    context: Context,
    corosync: Corosync,
    running: RunningMap,
    site: Site,
    quorum: QuorumState | Unknown,
    links: KnetLinks | Unknown,
    routes: Routes | Unknown,
) -> Repairs:
    cures = context.coded(*_MISSING)
    known = any(
        one.severity is Severity.ERROR and one.code.startswith(_LOCAL) for one in context.every
    )
    if not cures or known or not site.missing:
        return
    speaking = {thing for cure in cures if cure.code == "RUN010" for thing in cure.finding.about}
    if {node(name) for name in site.missing} <= speaking:
        yield context.procedure(
            f"use the same key and crypto settings as {' and '.join(site.missing)}",
            "hadoctor cannot know which node has the right ones",
            *(line for name in site.missing for line in _compared(name, corosync)),
            *([] if site.proxmox else [_INSTALL]),
            cures=cures,
        )
        return
    ways = [] if isinstance(routes, Unknown) else [*_ways(running, site, routes)]
    doubted = {
        name
        for one in context.every
        if isinstance(one.finding.data, WrongHosts)
        for name in one.finding.data.names
    }
    silent = [name for name in _silent(running, site, links, ways) if name not in doubted]
    yield context.procedure(
        f"find out why {' and '.join(site.missing)} {'is' if len(site.missing) == 1 else 'are'} missing",
        "the cause is not on this node, or cannot be seen from here",
        # One node and one link, so that it fits on a screen.
        *_look(site.missing[0], corosync),
        *(_network(ways[0], corosync) if ways else ()),
        *([f"Do the same for {', '.join(site.missing[1:])}."] if site.missing[1:] else []),
        *(_without(silent, site, quorum) if silent and not isinstance(quorum, Unknown) else ()),
        cures=cures,
    )


def _compared(name: str, corosync: Corosync) -> Iterator[str]:
    key = corosync.text("totem.keyfile") or AUTHKEY
    yield "Compare the files. These commands print nothing if they are the same:"
    yield sh("$ {} | diff {} -", remote(sh("cat {}", CONF), name, timeout=_TIMEOUT), CONF)
    if corosync.crypto.on:
        yield sh("$ {} | cmp -- {} -", remote(sh("cat -- {}", key), name, timeout=_TIMEOUT), key)
    yield "If they differ, correct the wrong file and restart corosync only on that node."


def _look(name: str, corosync: Corosync) -> Iterator[str]:
    yield f"Also run 'hadoctor diagnose --fix' on {name}. Does corosync run there?"
    yield "$ " + remote(
        sh("systemctl --no-pager --lines 5 status corosync"), name, timeout=_TIMEOUT
    )
    yield from _compared(name, corosync)
    yield "Compare everything else:"
    yield "$ hadoctor diagnose --all"


def _ways(running: RunningMap, site: Site, routes: Routes) -> Iterator[Route]:
    """The routes to each missing node, one for each link."""
    for route in routes.routes:
        owner = running.owner(route.listed)
        if owner is not None and owner.name in site.missing and route.interface:
            yield route


def _network(way: Route, corosync: Corosync) -> Iterator[str]:
    device = way.interface
    port = corosync.text("totem.interface.0.mcastport") or "5405"
    yield f"Test link {way.link} for latency, large packets, duplicate addresses and corosync's packets:"
    yield sh("$ ping -c 5 -- {}", way.peer)
    yield sh("$ ping -c 3 -M do -s 1400 -- {}", way.peer)
    if not way.gateway and ":" not in way.own:
        yield sh("$ arping -D -c 3 -I {} -- {}", device, way.own)
    yield sh(
        "$ timeout 5 tcpdump -c 10 -n -i {} -- host {} and udp port {}", device, way.peer, port
    )


def _silent(
    running: RunningMap, site: Site, links: KnetLinks | Unknown, ways: list[Route]
) -> list[str]:
    """The missing nodes without any sign of life: only these may be switched off."""
    connected = () if isinstance(links, Unknown) else links.links
    alive = {running.name(one.nodeid) for one in connected if one.connected}
    for way in ways:
        owner = running.owner(way.listed)
        if owner is not None and not way.gateway and way.neighbour == "REACHABLE":
            alive.add(owner.name)
    return [name for name in site.missing if name not in alive]


def _without(silent: list[str], site: Site, quorum: QuorumState) -> Iterator[str]:
    """None of these commands can be pasted as it is: a human must first check that the nodes are
    off. Otherwise both sides run the same services on the same data."""
    if quorum.quorate:
        return
    names = " and ".join(silent)
    yield f"Only if somebody has checked at the machine that {names} is switched off and will stay off:"
    if quorum.total >= quorum.quorum > 0 and "WaitForAll" in quorum.flags:
        yield "  corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"
    elif site.proxmox:
        yield "  pvecm expected 1"
    else:
        yield f"  remove it from {CONF} on all remaining nodes; then, on one: corosync-cfgtool -R"
    if site.pacemaker:
        yield from (sh("  stonith_admin --confirm {}", name) for name in map(site.uname, silent))


# Procedures for the quorum device: its server is another host, which also creates the certificates.

NET = "/etc/corosync/qdevice/net"
CONNECTED = "$ corosync-qdevice-tool -s    # must show: State: Connected"


@repairs("RUN004", "FW007")
def server(context: Context, device: QdeviceState) -> Repairs:
    """Not if the firewall of this node blocks the connection."""
    cures = context.about(daemon("corosync-qnetd"))
    shut = (r.finding.data for r in context.found if r.code == "FW007")
    if not cures or any(isinstance(one, Obstacle) and one.service == "qnetd" for one in shut):
        return
    host, _, port = device.host.rpartition(":")
    yield context.procedure(
        "restore the vote of the quorum device",
        "its server is another host",
        f"On {host}:",
        "  systemctl status corosync-qnetd; corosync-qnetd-tool -l",
        f"Its firewall and any others on the way must allow tcp/{port} from every cluster node.",
        "If it rejects a node, that node has the wrong certificates or a different cluster_name.",
        "On this node:",
        "$ journalctl --no-pager --lines 10 --unit corosync-qdevice",
        CONNECTED,
        cures=cures,
    )


@repairs("RUN001")
def certificates(context: Context, corosync: Corosync, site: Site) -> Repairs:
    cures = context.coded("RUN022")
    if cures:
        yield context.procedure(
            "get the certificates for the quorum device",
            "its server, which is another host, must sign them",
            *certified(corosync, site),
            "$ " + on_all(site.own, site.every, sh("systemctl reset-failed corosync-qdevice")),
            "$ " + on_all(site.own, site.every, sh("systemctl start corosync-qdevice")),
            CONNECTED,
            cures=cures,
        )


def certified(corosync: Corosync, site: Site) -> Iterator[str]:
    """The certificates are the same on all nodes. The second command stops if a node already has some."""
    host, cluster = corosync.text("quorum.device.net.host"), corosync.text("totem.cluster_name")
    if site.proxmox:
        yield "Proxmox VE creates them when it sets up the quorum device. All nodes must be online:"
        yield sh("  pvecm qdevice remove && pvecm qdevice setup -- {}", host or "ADDRESS")
        return
    # The script hands these names to ssh and other shells without quotes.
    given = (cluster or "", host or "", *site.every)
    names = [name if is_plain(name) or not name else "NAME" for name in given]
    if site.peers:
        copy = sh("scp -rp {0}:{1}/nssdb {1}/ && break", scp_host(site.peers), NET)
        yield "If another node has the certificates, copy them from there:"
        yield sh("$ mkdir -p {}; {}", NET, on_each(site.peers, copy))
    yield "If no node has them, create them for all. This needs SSH access to the server:"
    yield sh("$ corosync-qdevice-net-certutil -Q -n {}", names)


@repairs("PCM006")
def ghost(context: Context, cluster: ClusterState | Unknown, site: Site) -> Repairs:
    online = (
        [] if isinstance(cluster, Unknown) else [node.name for node in cluster.nodes if node.online]
    )
    for lost, cures in context.each(ForgottenNode):
        if (name := lost.name) not in online:
            forget = site.shell.forget_node(name)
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
                sh("  {} && stonith_admin --cleanup --history {}", forget, name),
                f"If it belongs to the cluster, add it to {site.edited} instead.",
                cures=cures,
            )
