"""Plans to restore the connection and the certificates of the quorum device."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import instruction, is_plain, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import FirewallObstacle
from hadoctor.phrase import either
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import on_nodes
from hadoctor.repair.work.actions import DEVICE
from hadoctor.repair.work.file_copy import scp_host
from hadoctor.repair.work.step import Disruption, Run
from hadoctor.repair.work.step_events import start_events
from hadoctor.thing import daemon

QDEVICE_DIR = "/etc/corosync/qdevice/net"
RESTART_DEVICE = Run(("systemctl", "restart", DEVICE), start_events([DEVICE]), limit=60.0)
CHECK_CONNECTED = sh("corosync-qdevice-tool -s    # must show: State: Connected")


@repairs("RUN004", "FW007")
def reconnect_qnetd(
    context: Context,
    device: QdeviceState,
    quorum: QuorumState | Unknown,
    services: Services | Unknown,
) -> Repairs:
    """Plans to restore the connection to qnetd, unless the firewall of this node blocks it."""
    cures = context.about(daemon("corosync-qnetd"))
    blocks = (reported.finding.data for reported in context.findings if reported.code == "FW007")
    if not cures or any(
        isinstance(item, FirewallObstacle) and item.service == "qnetd" for item in blocks
    ):
        return
    unit = unit_of(services, DEVICE)
    # With some settings, the daemon goes on voting without its server. A restart would end that.
    has_no_vote = isinstance(quorum, QuorumState) and not quorum.has_device_vote
    if has_no_vote and device.out_of_reach and unit and unit.active_state == "active":
        # The daemon reads its certificates only at its start.
        yield context.repair(
            f"restart {DEVICE}",
            RESTART_DEVICE,
            cures=cures,
            disruption=Disruption.RESTART,
            settle_seconds=20.0,
            is_proposed=True,
        )
    host, _, port = device.host.rpartition(":")
    yield context.procedure(
        "restore the vote of the quorum device",
        "its server is another host",
        instruction(f"On {host}", sh("systemctl status corosync-qnetd; corosync-qnetd-tool -l")),
        f"Its firewall and any others on the way must allow tcp/{port} from every cluster node.",
        "If it rejects a node, that node has the wrong certificates or a different cluster_name.",
        "On this node:",
        sh("journalctl --no-pager --lines 10 --unit corosync-qdevice"),
        CHECK_CONNECTED,
        cures=cures,
    )


@repairs("RUN001")
def get_certificates(context: Context, corosync: Corosync, cluster: ClusterContext) -> Repairs:
    cures = context.with_code("RUN022")
    if cures:
        yield context.procedure(
            "get the certificates for the quorum device",
            "its server, which is another host, must sign them",
            *certificate_lines(corosync, cluster),
            on_nodes(
                cluster.nodes,
                "Then",
                sh("systemctl reset-failed corosync-qdevice"),
                sh("systemctl start corosync-qdevice"),
            ),
            CHECK_CONNECTED,
            cures=cures,
        )


def certificate_lines(corosync: Corosync, cluster: ClusterContext) -> Iterator[str]:
    """Yields instructions to copy the quorum device's certificates from another node, or to create them."""
    host, label = (corosync.text("quorum.device.net.host"), corosync.text("totem.cluster_name"))
    if cluster.proxmox:
        yield instruction(
            "Proxmox VE creates them when it sets up the quorum device. All nodes must be online",
            sh("pvecm qdevice remove && pvecm qdevice setup -- {}", host or "ADDRESS"),
        )
        return
    # The script hands these names to ssh and other shells without quotes.
    raw_names = (label or "", host or "", *cluster.all_nodes)
    names = [name if is_plain(name) or not name else "NAME" for name in raw_names]
    if cluster.peers:
        copy = sh("scp -rp {0}:{1}/nssdb {1}/", scp_host(cluster.peers[0]), QDEVICE_DIR)
        yield f"If {either(cluster.peers)} has the certificates, copy them from there:"
        yield sh("mkdir -p {} && {}", QDEVICE_DIR, copy)
    yield "If no node has them, create them for all. This needs SSH access to the server:"
    yield sh("corosync-qdevice-net-certutil -Q -n {}", names)
