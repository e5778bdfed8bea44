"""Procedures for the quorum device: its server is another host, which also creates the certificates."""

from collections.abc import Iterator

from hadoctor.command import is_plain, sh
from hadoctor.facts.node.qdevice import QdeviceState
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import Obstacle
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.on_nodes import on_all, on_each, scp_host
from hadoctor.repair.procedures.site import Site
from hadoctor.thing import daemon

NET = "/etc/corosync/qdevice/net"
CONNECTED = "$ corosync-qdevice-tool -s    # must show: State: Connected"


@repairs("RUN004", "FW007")
def server(context: Context, device: QdeviceState) -> Repairs:
    """Not if the firewall of this node blocks the connection."""
    cures = tuple(r for r in context.found if daemon("corosync-qnetd") in r.finding.about)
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
    cures = tuple(r for r in context.found if r.code == "RUN022")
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
