"""Faults of the Proxmox site. Each gets the cluster and the node that it concerns, like a `Mishap`, and
returns when the other nodes have noticed it."""

from __future__ import annotations

from functools import partial

from ..administrator import sh
from ..cluster import Cluster
from ..faults import CONF, KEY
from ..inside import LabError
from ..layout import LIMIT, everywhere
from ..mishaps import NEW_KEY
from ..node import Node
from ..polling import until
from . import judge, site

_STOP = "systemctl stop corosync pve-cluster"
FILLER = "/var/lib/filler"


def off(cluster: Cluster, node: Node) -> None:
    """The node loses its power. `node.power("on")` brings it back."""
    node.power("off")
    _wait_until_missed(cluster, node)


def reinstalled(cluster: Cluster, node: Node) -> None:
    """The node is installed anew with the same name and address. The others still list it. It has no
    corosync.conf, an /etc/pve of its own, and new keys for ssh."""
    sh(
        node,
        _STOP,
        f"rm -rf {CONF} {KEY} /var/lib/corosync/* /var/lib/pve-cluster",
        f"true > {site.HA_STATUS}",
        "journalctl --rotate --vacuum-time=1us",
        site.NEW_SSH_KEYS.strip(),
        "systemctl start pve-cluster",
        "pvecm updatecerts",
    )
    _wait_until_missed(cluster, node)


def new_address(node: Node) -> str:
    """Returns the address after `changed_address`, such as 10.10.0.33 for n3."""
    return node.address() + node.name[-1]


def changed_address(cluster: Cluster, node: Node) -> None:
    """The node starts with a new address, which is in /etc/hosts but not in corosync.conf.
    The lab restores the old address if the node is switched off and on."""
    node.write("/etc/hosts", site.hosts(node.name, new_address(node)))
    sh(
        node,
        _STOP,
        f"ip address del {node.address()}/24 dev eth0",
        f"ip address add {new_address(node)}/24 brd + dev eth0",
    )
    node.run("systemctl", "start", "pve-cluster", "corosync", timeout=LIMIT)
    _wait_until_missed(cluster, node)


def missed_edit(cluster: Cluster, node: Node) -> None:
    """The node is off during an edit of the shared file, so its corosync exits when it meets the others.
    In a cluster of two, the editor first needs `pvecm expected 1`."""
    off(cluster, node)
    editor = _others(cluster, node)[0]
    if not judge.has_quorum(editor):
        sh(editor, f"pvecm expected {len(judge.members(editor))}")
    site.edit_shared(editor)
    judge.wait_same_files(cluster, without=[node.name])
    _wait_until_reloaded(editor)
    node.power("on")
    node.wait_booted()
    sh(node, "while systemctl --quiet is-active corosync; do sleep 0.3; done")
    _wait_until_missed(cluster, node)


def broken_edit(cluster: Cluster, node: Node) -> None:
    """An edit of the shared file on the node loses the brace that closes the first node. All nodes get
    that file, and then fail to restart corosync."""
    site.edit_shared(node, "0,/^  }$/{/^  }$/d}")
    judge.wait_same_files(cluster)
    everywhere(cluster, "systemctl restart corosync || true")
    for one in cluster.nodes:
        _wait_until_read_only(one)


def wrong_key(cluster: Cluster, node: Node) -> None:
    """Somebody creates a new key on the node, and restarts corosync."""
    sh(node, NEW_KEY, "systemctl restart corosync")
    _wait_until_missed(cluster, node)
    _wait_until_read_only(node)


def name_on_loopback(cluster: Cluster, node: Node) -> None:
    """/etc/hosts maps the node's name to 127.0.1.1, so pmxcfs fails to restart. corosync keeps running."""
    node.write("/etc/hosts", site.hosts(node.name, "127.0.1.1"))
    _fail_to_restart(cluster, node)


def damaged_database(cluster: Cluster, node: Node) -> None:
    """The start of config.db is overwritten, so pmxcfs fails to restart."""
    damage = "yes | head -c 4096 | dd of=/var/lib/pve-cluster/config.db conv=notrunc"
    sh(node, "systemctl stop pve-cluster", damage)
    _fail_to_restart(cluster, node)


def stray_files(cluster: Cluster, node: Node) -> None:
    """Somebody writes in the unmounted /etc/pve, so pmxcfs fails to restart."""
    sh(node, "systemctl stop pve-cluster", "mkdir /etc/pve/priv", "touch /etc/pve/storage.cfg")
    _fail_to_restart(cluster, node)


def full_disk(cluster: Cluster, node: Node) -> None:
    """`FILLER` fills the disk while another node writes, so pmxcfs leaves its process group."""
    sh(node, f"cat /dev/zero > {FILLER} || true")
    sh(_others(cluster, node)[0], "yes | head -c 200000 > /etc/pve/notes.txt")
    stale = f"{node.name}: /etc/pve is stale"
    if stale not in until(partial(judge.problems, cluster), lambda problems: stale in problems):
        raise LabError(f"/etc/pve still works on {node.name}")


def disk_was_full(cluster: Cluster, node: Node) -> None:
    """Somebody has freed the space after `full_disk`."""
    full_disk(cluster, node)
    sh(node, f"rm {FILLER}")


def separate(cluster: Cluster, node: Node) -> None:
    """Somebody stops pve-cluster and runs `pmxcfs -l`, to be able to write. corosync keeps running."""
    sh(node, "systemctl stop pve-cluster", "pmxcfs -l")
    _wait_until_offline(cluster, node)


def pmxcfs_down(cluster: Cluster, node: Node) -> None:
    """pve-cluster is stopped, so /etc/pve is empty and root's keys fail there."""
    sh(node, "systemctl stop pve-cluster")
    _wait_until_offline(cluster, node)


def pmxcfs_frozen(_: Cluster, node: Node) -> None:
    """pmxcfs hangs, and so does each program that opens a file in /etc/pve. The others notice nothing."""
    sh(node, "kill -STOP $(cat /run/pve-cluster.pid)")


def writes_hang(cluster: Cluster, node: Node, unit: str = "pve-cluster") -> None:
    """pmxcfs hangs, and then a unit restarts on the last of the other nodes. They all wait for the node."""
    pmxcfs_frozen(cluster, node)
    others = _others(cluster, node)
    sh(others[-1], f"systemctl stop {unit}", "sleep 2", f"systemctl start {unit}")
    for other in others:
        if not until(partial(_waits_with_quorum, other), bool):
            raise LabError(f"writes do not hang on {other.name}")


def _waits_with_quorum(node: Node) -> bool:
    return judge.is_writable(node) and judge.is_synchronising(node)


ALL = (
    off,
    reinstalled,
    changed_address,
    missed_edit,
    broken_edit,
    wrong_key,
    name_on_loopback,
    separate,
    pmxcfs_down,
    pmxcfs_frozen,
    damaged_database,
    stray_files,
    disk_was_full,
)


def _fail_to_restart(cluster: Cluster, node: Node) -> None:
    node.restart("pve-cluster")
    sh(node, "until systemctl --quiet is-failed pve-cluster; do sleep 0.3; done")
    _wait_until_offline(cluster, node)


def _others(cluster: Cluster, node: Node) -> list[Node]:
    return [other for other in cluster.nodes if other.name != node.name and other.pid]


def _wait_until_missed(cluster: Cluster, node: Node) -> None:
    for other in _others(cluster, node):
        if node.name in until(partial(judge.members, other), lambda names: node.name not in names):
            raise LabError(f"{node.name} is still a member on {other.name}")
    _wait_until_offline(cluster, node)


def _wait_until_offline(cluster: Cluster, node: Node) -> None:
    is_online = f"""grep -qs '"{node.name}":.*"online": 1' {judge.MEMBERS}"""
    for other in _others(cluster, node):
        sh(other, f"while {is_online}; do sleep 0.2; done")


def _wait_until_reloaded(node: Node) -> None:
    version = judge.config_version(node.read(CONF))
    is_running = f"corosync-cmapctl -g totem.config_version | grep -q '= {version}$'"
    sh(node, f"until {is_running}; do sleep 0.2; done")


def _wait_until_read_only(node: Node) -> None:
    if until(lambda: judge.is_writable(node), lambda is_writable: not is_writable):
        raise LabError(f"/etc/pve is still writable on {node.name}")
