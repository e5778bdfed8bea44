"""The production site: virtual machines that were set up with pcs, and an administrator at a workstation.

    with production.site(lab) as cluster:
        cluster["n2"].sh("systemctl stop chrony")
        with Client(cluster) as client:
            cluster.desk.hadoctor("diagnose", "--on", "admin@n1,admin@n2", "--fix", "--yes")
        assert NGINX.answers(cluster)

The cluster `lab` has the hosts node1 and node2, as in the manual. A test reaches their consoles as
`cluster["n1"]` and `cluster["n2"]`, to inject faults and to judge. They run pcsd, firewalld, chrony and
a process that is named like QEMU's guest agent. The group `web` has two addresses and nginx, and prefers
node1.

The desk knows the nodes only by the management names n1 and n2. Its ssh reaches no ring address, also not
through a node.

Root cannot log in, and no node has a key for another. The desk logs in as `admin`, who has sudo, also if
a command names no user. Only the desk has the command `hadoctor`. A site takes long to build, so let
several tests share one. `fence_devices` gives it real fence agents.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from . import cluster_files
from .administrator import sh
from .by_hand import install
from .cluster import Cluster
from .lab import Lab
from .layout import LIMIT, TOKEN, blank, everywhere
from .node import Node
from .plan import FLOATING
from .polling import until
from .services import NGINX
from .state import CIB
from .terminal import ADMIN, PASSWORD

_PCSD_PASSWORD = "medlar-Qz54"
_GUEST_AGENT = """\
[Service]
ExecStart=/usr/sbin/qemu-ga infinity

[Install]
WantedBy=multi-user.target
"""
_FILES = {
    "/etc/ssh/sshd_config.d/no-root.conf": "PermitRootLogin no\nDisableForwarding yes\n",
    "/lib/systemd/system/qemu-guest-agent.service": _GUEST_AGENT,
}
_INSTALLATION = f"""
useradd --create-home --shell /bin/bash {ADMIN}
printf '%s\\n' {ADMIN}:{PASSWORD} hacluster:{_PCSD_PASSWORD} | chpasswd
install -d -m 700 -o {ADMIN} ~{ADMIN}/.ssh
install -m 600 -o {ADMIN} /root/.ssh/authorized_keys ~{ADMIN}/.ssh
rm -f /root/.ssh/* {CIB} /var/lib/pcsd/known-hosts
cp /bin/sleep /usr/sbin/qemu-ga
mkdir -p /var/log/pcsd
export SYSTEMCTL_SKIP_SYSV=1
systemctl enable --now qemu-guest-agent pcsd firewalld
firewall-cmd --permanent --add-service=high-availability --add-service=http
firewall-cmd --reload
"""


def host(node: Node) -> str:
    """Returns the name that the node has in the cluster."""
    return node.name.replace("n", "node")


def fence_through_the_lab(cluster: Cluster) -> None:
    """Gives each node a fence device, which really reboots it."""
    first = cluster.nodes[0]
    for node in cluster.nodes:
        device = f"fence-{host(node)}"
        # If two nodes lose each other, one has to be faster.
        delay = "pcmk_delay_base=2s" if node is first else ""
        sh(
            first,
            f"pcs stonith create {device} fence_lab pcmk_host_map={host(node)}:{node.name} {delay}",
            f"pcs constraint location {device} avoids {host(node)}",
        )


@contextmanager
def site(
    lab: Lab,
    *,
    nodes: int = 2,
    fencing: Callable[[Cluster], None] = fence_through_the_lab,
    **options: Any,
) -> Iterator[Cluster]:
    """Yields the healthy site, where sudo needs no password. `fencing` adds the fence devices to the
    running cluster. The options are those of `Plan`, such as `links`, `transport` and `boot_ids`."""
    hosts = [f"node{number}" for number in range(1, nodes + 1)]
    options |= {"chrony": True, "token": TOKEN, "services": (NGINX.name,)}
    with blank(lab, hosts, _FILES, **options) as cluster:
        install(cluster.desk)
        cluster.desk.write("/root/.ssh/config", f"User {ADMIN}\n")
        for node in cluster.nodes:
            node.write("/etc/hosts", cluster.desk.read("/etc/hosts"))
        _use_management_names(cluster)
        everywhere(cluster, _INSTALLATION)
        set_sudo(cluster, needs_password=False)
        _set_up_cluster(cluster)
        fencing(cluster)
        _add_web_server(cluster)
        cluster.wait_sound(LIMIT)
        yield cluster


def set_sudo(cluster: Cluster, *, needs_password: bool) -> None:
    """Decides whether sudo asks the administrator for `PASSWORD` from now on."""
    tag = "PASSWD" if needs_password else "NOPASSWD"
    for node in cluster.nodes:
        node.write(f"/etc/sudoers.d/{ADMIN}", f"{ADMIN} ALL=(ALL) {tag}: ALL\n", 0o440)


def _use_management_names(cluster: Cluster) -> None:
    """The management addresses are translated, like the public addresses of a cloud."""
    desk = cluster.desk
    sh(
        desk,
        "sed -i '/node[0-9]/d' /etc/hosts",
        "ip route add 10.20.0.0/24 dev eth0",
        "iptables -t raw -A OUTPUT -d 10.10.0.0/16 -p tcp --dport 22 -j DROP",
    )
    for number, node in enumerate(cluster.nodes, 1):
        address = f"10.20.0.{number}"
        sh(
            desk,
            f"echo {address} {node.name} >> /etc/hosts",
            f"iptables -t nat -A OUTPUT -d {address} -j DNAT --to-destination {node.address()}",
        )


def _set_up_cluster(cluster: Cluster) -> None:
    first, plan = cluster.nodes[0], cluster.plan
    hosts = " ".join(map(host, cluster.nodes))
    members = []
    for node in cluster.nodes:
        members += [host(node), *(f"addr={node.address(link)}" for link in range(plan.links))]
    sh(
        first,
        f"pcs host auth {hosts} -u hacluster -p {_PCSD_PASSWORD}",
        f"pcs cluster setup lab {' '.join(members)} transport {plan.transport}",
    )
    # pcs has deleted the CIB. Without this one, the first election would take 20 seconds.
    for node in cluster.nodes:
        node.write(CIB, cluster_files.empty_cib(plan), 0o600)
        node.run("chown", "hacluster:haclient", CIB, check=True)
    everywhere(cluster, "SYSTEMCTL_SKIP_SYSV=1 systemctl enable --now corosync pacemaker")
    online = f"Online: [ {hosts} ]"
    until(lambda: first.run("crm_mon", "-1").out, lambda status: online in status, LIMIT)


def _add_web_server(cluster: Cluster) -> None:
    """`Client` pings the first address, and fetches the page from the second."""
    pcs = "pcs -f /root/web.xml"
    address = "ocf:heartbeat:IPaddr2 cidr_netmask=24"
    # The agent's monitor is expensive, and the tests have a client of their own.
    server = f"ocf:heartbeat:nginx configfile={NGINX.config} op monitor interval=60s timeout=30s"
    sh(
        cluster.nodes[0],
        "cibadmin --query > /root/web.xml",
        f"{pcs} resource defaults update resource-stickiness=100",
        f"{pcs} resource create vip {address} ip={FLOATING} --group web",
        f"{pcs} resource create nginx-ip {address} ip={NGINX.address} --group web",
        f"{pcs} resource create {NGINX.resource} {server} --group web",
        f"{pcs} constraint location web prefers node1=50",
        "pcs cluster cib-push /root/web.xml --config",
    )
