"""Builds the Proxmox site: the cluster `demo`, as it is after each node has joined in the web interface.

The nodes have no Pacemaker. No node has its peers in /etc/hosts or known_hosts. Root's keys and the host
keys are in /etc/pve, so a login needs pmxcfs on both sides.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.disks import show

from ..administrator import sh
from ..by_hand import install
from ..cluster import CHECKOUT, Cluster
from ..cluster_files import authkey
from ..faults import CONF, KEY
from ..lab import Lab
from ..layout import everywhere
from ..node import Node
from ..plan import Plan, four
from . import judge
from .judge import SHARED

FIXTURES = CHECKOUT / "fixtures" / "proxmox"
PMXCFS = "/usr/bin/pmxcfs"
REAL_PMXCFS = os.environ.get("HADOCTOR_PMXCFS", "")
"""The path of a real pmxcfs, which then replaces the stand-in."""
HA_STATUS = "/var/lib/pve-manager/ha-status"
"""`ha-manager status` prints this file."""
_UNITS = "/lib/systemd/system"
_COROSYNC_TOKEN = 3000
_PACEMAKER = "pacemaker pacemaker-cli-utils pacemaker-common pcs crmsh sbd"
_REMOVE_PACEMAKER = f"""
dpkg --listfiles {_PACEMAKER} | grep -E '/(s?bin|systemd/system|init.d)/.' | xargs rm -f
awk -v RS= -v ORS='\\n\\n' '$2 !~ /^({_PACEMAKER.replace(" ", "|")})$/' /var/lib/dpkg/status > /run/kept
mv /run/kept /var/lib/dpkg/status
rm -rf /var/lib/pacemaker /var/log/pacemaker /var/log/crmsh
"""
"""Purging the packages would take much longer."""
NEW_SSH_KEYS = """
rm -f /root/.ssh/* /etc/ssh/ssh_host_*
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
ln -s /etc/pve/priv/authorized_keys /root/.ssh/authorized_keys
systemctl restart ssh
"""
_START = f"""
chmod 755 {PMXCFS} /usr/bin/pvecm /usr/sbin/ha-manager
export SYSTEMCTL_SKIP_SYSV=1
systemctl enable --now pve-cluster corosync pveproxy.socket pve-ha-crm pve-ha-lrm
systemctl enable --now pvedaemon pveproxy pvestatd
"""


def corosync_conf(names: tuple[str, ...], network: int = 0) -> str:
    """Returns the file that `pvecm create` and a `pvecm add` for each further node write. The host names
    are on network 0, and corosync is on `network`."""
    nodes = "".join(
        f"  node {{\n    name: {name}\n    nodeid: {number}\n"
        f"    quorum_votes: 1\n    ring0_addr: {four(name, network)}\n  }}\n"
        for number, name in enumerate(names, 1)
    )
    return _fixture("corosync.conf.in").replace("@NODES@\n", nodes).replace("@N@", str(len(names)))


def hosts(name: str, address: str) -> str:
    """Returns /etc/hosts as the installer writes it."""
    return (
        f"127.0.0.1 localhost.localdomain localhost\n{address} {name}.example.org {name}\n\n"
        "::1 ip6-localhost ip6-loopback\n"
    )


def _fixture(name: str) -> str:
    return (FIXTURES / name).read_text(encoding="utf-8")


def _program(name: str) -> str:
    return Path(__file__).with_name(name).read_text(encoding="utf-8")


def site_plan(nodes: int = 3, network: int = 0) -> Plan:
    plan = Plan(
        nodes=nodes,
        links=network + 1,
        blank=True,
        full=True,
        ssh=True,
        chrony=True,
        fencing=False,
        token=_COROSYNC_TOKEN,
    )
    files = {
        CONF: corosync_conf(plan.names, network),
        PMXCFS: _program("pmxcfs.py"),
        "/usr/bin/pvecm": _program("pvecm.py"),
        "/usr/sbin/ha-manager": _fixture("ha-manager"),
        HA_STATUS: "",
        f"{_UNITS}/corosync.service.d/pve.conf": f"[Unit]\nConditionPathExists={CONF}\n",
    }
    for name in ("pveproxy", "pvestatd", "pve-ha-crm", "pve-ha-lrm"):
        files[f"{_UNITS}/{name}.service"] = _fixture("daemon.service")
    files[f"{_UNITS}/pvedaemon.service"] = _fixture("pvedaemon.service")
    for unit in ("pve-cluster.service", "pveproxy.socket", "pveproxy@.service"):
        files[f"{_UNITS}/{unit}"] = _fixture(unit)
    for name in plan.names:
        files[f"{name}:/etc/hosts"] = hosts(name, four(name, 0))
    return plan._replace(files=files)


def set_up_site(cluster: Cluster, *, ha: bool = False) -> None:
    """Makes the site from the running hosts of `site_plan`."""
    if REAL_PMXCFS:
        show((node.pid for node in cluster.nodes), "/dev/fuse", "/dev/fuse")
        for node in cluster.nodes:
            sh(node, f"cp {shlex.quote(REAL_PMXCFS)} {PMXCFS}", "mkdir -p /var/lib/pve-cluster")
    write_key = f"perl -e 'print pack \"H*\", shift' {authkey().hex()} > {KEY}"
    everywhere(cluster, "\n".join((_REMOVE_PACEMAKER, NEW_SSH_KEYS, write_key, _START)))
    # `pvecm create` writes the key with this mode, and `pvecm add` with 0644.
    sh(cluster.nodes[0], f"chmod 400 {KEY}")
    judge.wait_sound(cluster)
    for node in cluster.nodes:
        install(node)
        sh(node, "pvecm updatecerts")
        judge.wait_same_files(cluster)
    if ha:
        use_ha(cluster)


@contextmanager
def running(lab: Lab, nodes: int = 3, *, ha: bool = False, network: int = 0) -> Iterator[Cluster]:
    """Yields the healthy site. With `ha`, each node has a guest that the HA manager runs. With
    `network=1`, corosync has a network of its own."""
    options = site_plan(nodes, network)._asdict()
    del options["stack"]
    with lab.cluster(wait=False, **options) as cluster:
        set_up_site(cluster, ha=ha)
        yield cluster


def guest_file(node: Node, number: int) -> str:
    return f"/etc/pve/nodes/{node.name}/qemu-server/{number}.conf"


def add_guest(node: Node, number: int) -> str:
    """Writes the configuration of a guest on that node, and returns its path."""
    path = guest_file(node, number)
    sh(node, f"echo 'memory: 512' > {path}")
    return path


def use_ha(cluster: Cluster) -> None:
    """Gives n1 the guest vm:100, n2 vm:101 and so on. `ha-manager status` shows them as started,
    whatever happens later, and n1 as the master."""
    first, guests = cluster.nodes[0], dict(enumerate(cluster.nodes, 100))
    state = f"(active, {first.run('date', '+%a %b %e %T %Y').out.strip()})"
    lines = [f"master {first.name} {state}"]
    lines += [f"lrm {node.name} {state}" for node in cluster.nodes]
    lines += [f"service vm:{number} ({node.name}, started)" for number, node in guests.items()]
    for node in cluster.nodes:
        node.write(HA_STATUS, "\n".join(lines) + "\n")
    resources = "".join(f"vm: {number}\n\tstate started\n\n" for number in guests)
    sh(
        first,
        *(f"echo 'memory: 512' > {guest_file(node, number)}" for number, node in guests.items()),
        "mkdir /etc/pve/ha",
        f"printf '{resources}' > /etc/pve/ha/resources.cfg",
    )
    judge.wait_same_files(cluster)


def edit_shared(node: Node, change: str = "") -> None:
    """Changes the shared corosync.conf with a script for sed, and raises its version, as the manual of
    Proxmox VE describes. Returns when the local file on that node has followed."""
    version = judge.config_version(node.read(SHARED))
    raised = f"s/config_version: {version}/config_version: {version + 1}/"
    sh(
        node,
        f"sed '{raised}; {change}' {SHARED} > {SHARED}.new",
        f"mv {SHARED}.new {SHARED}",
        f"until cmp -s {SHARED} {CONF}; do sleep 0.2; done",
    )
