"""Faults for the clusters of `layout`. Each gets the cluster and the node that it mainly concerns."""

from __future__ import annotations

from collections.abc import Callable

from .cluster import Cluster
from .cluster_files import empty_cib
from .faults import CONF, KEY
from .firewalls import ONLY_SSH
from .layout import CIB, LIMIT, everywhere
from .node import Node
from .services import NGINX

Mishap = Callable[[Cluster, Node], object]

SAMPLE = """\
totem {
	version: 2
	cluster_name: debian
	crypto_cipher: none
	crypto_hash: none
}

logging {
	fileline: off
	to_stderr: yes
	to_logfile: yes
	logfile: /var/log/corosync/corosync.log
	to_syslog: yes
	debug: off
	logger_subsys {
		subsys: QUORUM
		debug: off
	}
}

quorum {
	provider: corosync_votequorum
}

nodelist {
	node {
		name: node1
		nodeid: 1
		ring0_addr: 127.0.0.1
	}
}
"""
"""These are the settings with which Debian's package starts corosync on installation."""
STOP = "systemctl stop pacemaker corosync"
START = (
    "systemctl reset-failed; systemctl start corosync && systemctl start --no-block pacemaker"
    " && if grep -q 'model: net' /etc/corosync/corosync.conf;"
    " then systemctl start --no-block corosync-qdevice; fi; true"
)
RELOAD = "corosync-cfgtool -R"
NEW_KEY = "corosync-keygen"
CLOSE_PORTS = "iptables -I INPUT -p udp --dport 5405:5406 -j DROP"
START_NGINX = "systemctl start nginx"
ADD_WEB_ADDRESS = (
    f"ip address replace {NGINX.address}/24 dev eth0 && arping -U -c 1 -I eth0 {NGINX.address}"
)
SERVE_BY_HAND = f"{ADD_WEB_ADDRESS} && {START_NGINX}"
ACCEPT_ONLY_SSH = f"echo '{ONLY_SSH}' | nft -f -"
AWAIT_ELECTION = "until crm_mon -1 | grep -q Online:; do sleep 1; done"
NO_WEB_ROOT = "mv /var/www/html /var/www/html.old"
STOP_PCSD = "systemctl kill --signal KILL pcsd; systemctl stop pcsd && systemctl reset-failed"
"""pcsd sometimes hangs for 90 s after SIGTERM: https://github.com/ClusterLabs/pcs/issues/780"""
TAKE_WEB_PORT = (
    "systemd-run --unit squatter python3 -m http.server 80 --directory /srv;"
    " until ss -Hltn sport 80 | grep -q .; do sleep 0.2; done"
)


def edit(change: str) -> str:
    """Returns the command that makes a change to corosync.conf with sed."""
    return f"sed -i '{change}' {CONF}"


OTHER_PORT = edit(
    r"s/^totem {/&\n    interface {\n        linknumber: 0\n        mcastport: 5600\n    }/"
)


def on_the_node(script: str) -> Mishap:
    return lambda _, node: node.sh(script, timeout=LIMIT, check=True)


def on_all_nodes(script: str, then: str = "true") -> Mishap:
    """`then` runs on one node, and may fail."""

    def happen(cluster: Cluster, node: Node) -> None:
        everywhere(cluster, script)
        node.sh(then, timeout=LIMIT)

    return happen


def starts_after(script: str) -> Mishap:
    """The node leaves the cluster in an orderly way, and tries to come back after a change."""
    return on_the_node(f"set -e; {STOP}; {script}; set +e; {START}")


def all_start_apart(cluster: Cluster, node: Node) -> None:
    """The whole cluster starts again while a firewall keeps the node out. A pair then has no quorum."""
    everywhere(cluster, "systemctl stop pacemaker")
    everywhere(cluster, STOP)
    node.sh(CLOSE_PORTS, check=True)
    everywhere(cluster, f"{START}; {AWAIT_ELECTION}")


def comment_behind_addresses(cluster: Cluster, node: Node) -> None:
    """corosync takes the comment for a part of the address, so the node does not start again."""
    everywhere(cluster, edit("s/ring0_addr: .*/& # first network/"))
    starts_after("true")(cluster, node)


def address_refused_at_reload(cluster: Cluster, node: Node) -> None:
    """The node gets another address, but the other nodes cannot change it while they run."""
    old = node.address()
    new = f"{old}1"
    node.sh(
        f"{STOP} && ip address del {old}/24 dev eth0 && ip address add {new}/24 dev eth0",
        timeout=LIMIT,
        check=True,
    )
    renumber = rf"sed -i 's/\b{old}\b/{new}/' /etc/hosts"
    cluster.desk.sh(renumber, check=True)
    everywhere(cluster, f"{renumber} {CONF}")
    next(other for other in cluster.nodes if other is not node).sh(RELOAD)
    node.sh(START, timeout=LIMIT)


def reinstalled(cluster: Cluster, node: Node) -> None:
    """The node has the cluster's files again, but its daemons still run the package's sample."""
    files = node.read(CONF)
    _stop_and_forget(cluster, node)
    node.write(CONF, SAMPLE)
    node.sh(START, timeout=LIMIT, check=True)
    node.write(CONF, files)


def new_node_runs_nginx(cluster: Cluster, node: Node) -> None:
    """The node is like a new one on which the package has started nginx. A firewall keeps it out."""
    _stop_and_forget(cluster, node)
    node.sh(f"{START_NGINX} && {CLOSE_PORTS} && {START}", timeout=LIMIT, check=True)


def _stop_and_forget(cluster: Cluster, node: Node) -> None:
    node.sh(f"{STOP} && rm -f {CIB.removesuffix('cib.xml')}*", timeout=LIMIT, check=True)
    node.write(CIB, empty_cib(cluster.plan), 0o600)
    node.run("chown", "hacluster:haclient", CIB, check=True)


def not_restarted_since_upgrade(_: Cluster, node: Node) -> None:
    """The node tells the others an older feature set, until its Pacemaker restarts."""
    node.sh("attrd_updater --name '#feature-set' --update 3.16.0")


key_of_zeros = on_all_nodes(f"head -c 256 /dev/zero > {KEY}", RELOAD)
