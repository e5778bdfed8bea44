"""The six kinds of everyday faults, made as an administrator makes them, and the clusters for them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from . import cluster_files, firewalls
from .cluster import Cluster
from .faults import CONF, KEY
from .lab import Lab
from .layout import LIMIT, NO_PAM, TOKEN, everywhere
from .mishaps import NEW_KEY, RELOAD, START, STOP, edit, starts_after
from .plan import DESK, Plan, four
from .polling import until

CHRONY = "/etc/chrony/chrony.conf"
NFTABLES = "/etc/nftables.conf"
_KEPT = "/root/kept"
_NODES = {"full": True, "pacemaker": True, "ssh": True, "chrony": True, "token": TOKEN}
KNET = _NODES | {"files": NO_PAM}
_MULTICAST_CONF = cluster_files.corosync_conf(Plan(transport="udp", token=TOKEN)).replace(
    "mcastaddr: 239.192.10.1", "bindnetaddr: 10.10.0.0"
)
MULTICAST = _NODES | {"transport": "udp", "desk": True, "files": NO_PAM | {CONF: _MULTICAST_CONF}}
"""corosync derives the multicast address from the name of the cluster."""
_NEIGHBOUR_CONF = cluster_files.corosync_conf(Plan(nodes=1, transport="udp", token=TOKEN))


class EverydayFault(NamedTuple):
    name: str
    make: Callable[[Cluster], object]
    is_repaired: Callable[[Cluster], bool]
    """This looks at the cause itself, which a cluster may survive for now."""
    node: str = "n2"
    """The user runs hadoctor here."""
    plan: Mapping[str, Any] = KNET
    changed_by_script: tuple[str, ...] = ()
    """`diagnose --fix --yes` changes these keys of the node's fingerprint, and no others."""
    why_no_undo: str = ""
    """This is a pattern for the true reason, if the undo must be refused."""
    tries_a_no: bool = False
    """The test first answers no to all questions. One fault for each way to repair is enough."""
    typical: bool = False
    """`make lab` runs it. The other kinds are repaired there on the production site."""


@contextmanager
def shared_cluster(lab: Lab, fault: EverydayFault) -> Iterator[Cluster]:
    """Yields a healthy cluster, and afterwards gives it its first files again."""
    cluster = lab.shared(**fault.plan)
    everywhere(cluster, f"mkdir -p {_KEPT}; cp -a /etc/corosync /etc/chrony {_KEPT}")
    yield cluster
    if fault is FAULTS[-1] or fault.plan != FAULTS[FAULTS.index(fault) + 1].plan:
        return
    same_files = _everywhere_true(f"diff -r {_KEPT}/corosync /etc/corosync")(cluster)
    must_restart = not same_files or cluster.sound()
    if must_restart:
        everywhere(cluster, STOP)
    everywhere(cluster, f"cp -a {_KEPT}/* /etc; systemctl restart chrony")
    everywhere(cluster, "systemctl disable --now nftables")
    if must_restart:
        everywhere(cluster, START)
    cluster.wait_sound(LIMIT)


def _everywhere_true(script: str) -> Callable[[Cluster], bool]:
    return lambda cluster: all(node.sh(script).code == 0 for node in cluster.nodes)


def _key_is_readable(cluster: Cluster) -> None:
    cluster["n2"].run("chmod", "644", KEY, check=True)


def _only_one_node_uses_the_new_key(cluster: Cluster) -> None:
    starts_after(f"{NEW_KEY}; scp -p {KEY} n1:{KEY}")(cluster, cluster["n2"])


def _both_nodes_have_the_new_key(cluster: Cluster) -> bool:
    keys = {node.sh(f"od -An -v -tx1 {KEY}", check=True).out for node in cluster.nodes}
    return len(keys) == 1 and bytes.fromhex(keys.pop()) != cluster_files.authkey()


def _port_is_open_for_tcp(cluster: Cluster) -> None:
    """A rule for all established connections would let corosync's packets in, as answers."""
    node = cluster["n2"]
    rules = firewalls.NFTABLES.replace("udp dport", "tcp dport").replace(
        "ct state established,related accept",
        "meta l4proto tcp ct state established accept\n\t\tudp sport 123 accept",
    )
    node.write(NFTABLES, rules, 0o755)
    starts_after("systemctl enable nftables; systemctl restart nftables")(cluster, node)


def _port_is_open_after_a_boot(cluster: Cluster) -> bool:
    """Loads the saved rules into an empty network namespace."""
    return (
        "udp dport"
        in cluster["n2"].sh(f"unshare -n sh -c 'nft -f {NFTABLES}; nft list ruleset'").out
    )


def _time_server_is_retired(cluster: Cluster) -> None:
    script = f"sed -i '/^server/d; /^driftfile/i server 10.10.0.250 iburst' {CHRONY}"
    node = cluster["n2"]
    node.sh(f"{script}; systemctl restart chrony", timeout=LIMIT, check=True)
    # A time service that has just started gets some time to reach its sources.
    until(lambda: node.hadoctor("diagnose").code, bool, LIMIT)


def two_node_is_missing_during_patching(cluster: Cluster) -> None:
    """A reload does not notice that the option is gone, so it is switched off first."""
    for change in ("s/two_node: 1/two_node: 0/", "/two_node/d"):
        everywhere(cluster, edit(change))
        cluster["n1"].sh(RELOAD, check=True)
    cluster["n2"].sh(STOP, timeout=LIMIT, check=True)


def _bindnetaddr_is_of_another_network(cluster: Cluster) -> None:
    """corosync 3 still works, as it cannot run without the addresses of a nodelist, and prefers those."""
    starts_after(edit("s/bindnetaddr: .*/bindnetaddr: 10.10.5.0/"))(cluster, cluster["n2"])


def _neighbour_has_the_same_name(cluster: Cluster) -> None:
    """The desk stands for a cluster of one node."""
    conf = _NEIGHBOUR_CONF.replace("        mcastaddr: 239.192.10.1\n", "")
    conf = conf.replace("n1\n", f"{DESK}\n").replace("nodeid: 1", "nodeid: 99")
    cluster.desk.write(CONF, conf.replace(four("n1", 0), four(DESK, 0)))
    cluster.desk.run("corosync", timeout=LIMIT, check=True)
    until(lambda: _multicast_groups(cluster), lambda groups: len(set(groups)) == 1)


def _multicast_groups(cluster: Cluster) -> list[str]:
    script = "ip -4 maddress show eth0 | grep -o '239[.].*'"
    return [machine.sh(script).out.strip() for machine in (*cluster.nodes, cluster.desk)]


def _multicast_address_is_not_shared(cluster: Cluster) -> bool:
    first, second, neighbour = _multicast_groups(cluster)
    return "" != first == second != neighbour != ""


FAULTS = (
    EverydayFault(
        "key-permissions",
        _key_is_readable,
        _everywhere_true(f"test $(stat -c %a {KEY}) = 400"),
        changed_by_script=(f"file {KEY}",),
        typical=True,
    ),
    EverydayFault(
        "time-source", _time_server_is_retired, _everywhere_true("chronyc waitsync 9 0 0 1")
    ),
    EverydayFault(
        "two-node",
        two_node_is_missing_during_patching,
        _everywhere_true(f"grep -q 'two_node: 1' {CONF} && corosync-quorumtool -s | grep -q 2Node"),
        node="n1",
        why_no_undo="had no quorum before",
    ),
    EverydayFault(
        "firewall-port",
        _port_is_open_for_tcp,
        _port_is_open_after_a_boot,
        why_no_undo="stop the cluster there first",
    ),
    EverydayFault(
        "new-key",
        _only_one_node_uses_the_new_key,
        _both_nodes_have_the_new_key,
        tries_a_no=True,
        typical=True,
    ),
    EverydayFault(
        "bindnetaddr",
        _bindnetaddr_is_of_another_network,
        _everywhere_true(f"! grep -q 10.10.5.0 {CONF}"),
        plan=MULTICAST,
    ),
    EverydayFault(
        "multicast-address",
        _neighbour_has_the_same_name,
        _multicast_address_is_not_shared,
        plan=MULTICAST,
        why_no_undo=r"could\s+freeze",
    ),
)
