"""A join on Proxmox VE must not replace an /etc/pve that has changes of its own."""

from __future__ import annotations

from hadoctor.repair.gate.proxmox_join import lost_databases
from hadoctor.repair.observe.status import poll
from hadoctor.repair.work.step import Stake
from tests.repair.fake_cluster import TWO_NODE, Cluster, corosync_only, names
from tests.repair.tables import assert_objects, table


def proxmox(partitions: str, **settings) -> Cluster:
    digits = partitions.replace("|", "")
    return corosync_only(partitions, **settings).on(digits, files={"/usr/bin/pmxcfs": b""})


def concerns(cluster: Cluster, unread: str = ""):
    read = [name for name in cluster.nodes if name not in names(unread)]
    return list(lost_databases(cluster.access, poll(cluster.access, read), read[:1], names(unread)))


@table("cluster, unread, expected", {
    "one side has quorum": (proxmox("12|3"), "", ""),
    "no side has quorum": (proxmox("1|2"), "", ""),
    "both sides have quorum": (proxmox("1|2", quorum=TWO_NODE), "", "writable both on n1 and on n2"),
    "both have quorum without Proxmox": (corosync_only("1|2", quorum=TWO_NODE), "", ""),
    "a majority beside a node that was not read": (proxmox("12|3"), "3", ""),
    "quorum without a majority": (proxmox("1|2", quorum=TWO_NODE), "2", "also have been changed on n2"),
})  # fmt: skip
def test_a_join(cluster, unread, expected):
    assert_objects([concern.why for concern in concerns(cluster, unread)], expected)


def test_only_a_doubt_can_be_accepted():
    split = proxmox("1|2", quorum=TWO_NODE)
    [certain], [doubt] = concerns(split), concerns(split, unread="2")
    assert not certain.risk
    assert (bool(doubt.risk), doubt.stake) == (True, Stake.CONFIGURATION)
