"""A join on Proxmox VE must not replace an /etc/pve that has changes of its own."""

from __future__ import annotations

from hadoctor.collect.probe.files.proxmox import DATABASE_QUERY
from hadoctor.command import line_parts
from hadoctor.diagnosis.proxmox.joins import with_empty_database
from hadoctor.facts import Unknown
from hadoctor.facts.node.proxmox_ve import DATABASE, MEMBERS
from hadoctor.repair.gate.proxmox_join import lost_databases
from hadoctor.repair.observe.status import poll
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.step import Harm
from tests.repair.fake_cluster import QDEVICE, TWO_NODE, Cluster, corosync_only, names
from tests.repair.tables import assert_objects, table

from .test_joins import OPEN_FIREWALL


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
    "a majority with the quorum device": (proxmox("1|2", quorum=QDEVICE), "2", ""),
    "one with a node of two votes": (proxmox("1|2", votes="21"), "2", ""),
    "the votes are not known": (proxmox("12|3").on("2", unreadable=(CONF,)), "3", "changed on n3"),
})  # fmt: skip
def test_a_join(cluster, unread, expected):
    assert_objects([concern.why for concern in concerns(cluster, unread)], expected)


def test_a_node_with_an_etc_pve_of_its_own_does_not_join():
    without_cluster = {f"cat {MEMBERS}": '{"nodename": "n1", "version": 0}'}
    [refusal] = concerns(proxmox("1|23").on("1", answers=without_cluster))
    assert "n1 has an /etc/pve of its own" in refusal.why
    assert not refusal.risk


N1_DOWN = corosync_only("23", down="1").on("123", files={"/usr/bin/pmxcfs": b""})


def with_databases(cluster: Cluster, *versions: int, emptied: str = "") -> Cluster:
    for digit, version in enumerate(versions, 1):
        answer = {" ".join(DATABASE_QUERY): f"{version}|{0 if str(digit) in emptied else 3}"}
        cluster.on(str(digit), files={f"{DATABASE}-wal": b""}, answers=answer)
    return cluster


@table("cluster, expected", {
    "an older one": (with_databases(proxmox("1|23"), 80, 89, 89), ""),
    "the same one": (with_databases(proxmox("1|23"), 89, 89, 89), ""),
    "a newer one": (with_databases(proxmox("1|23"), 93, 89, 89), "newer on n1 than on n2"),
    "on the side that is let in": (with_databases(proxmox("12|3"), 89, 89, 93), "is newer on n3"),
    "on a node that is started": (with_databases(N1_DOWN, 93, 89, 89), "is newer on n1"),
    "on one that stays out": (with_databases(proxmox("12", down="3"), 89, 89, 93), ""),
    "the members have given up theirs": (with_databases(proxmox("1|23"), 93, 6, 6, emptied="23"), ""),
    "no side has guests": (with_databases(proxmox("1|23"), 93, 6, 6, emptied="123"), "is newer on n1"),
    "one of two writers has given up its own":
        (with_databases(proxmox("1|2", quorum=TWO_NODE), 93, 6, emptied="2"), ""),
    "the one without guests is newer":
        (with_databases(proxmox("1|2", quorum=TWO_NODE), 6, 93, emptied="2"), "writable both"),
    "while no node has quorum": (with_databases(proxmox("1|2"), 93, 89), ""),
    "that of the members is not known": (with_databases(proxmox("1|23"), 93), ""),
})  # fmt: skip
def test_whose_database_wins(cluster, expected):
    assert_objects([concern.why for concern in concerns(cluster) if not concern.risk], expected)


def test_a_minority_with_lowered_votes_may_have_missed_changes():
    split = proxmox("1|2|3")
    status = poll(split.access, list(split.nodes))
    lowered = status.nodes["n1"]._replace(quorum=status.nodes["n1"].quorum._replace(quorate=True))
    status = status._replace(nodes={**status.nodes, "n1": lowered})
    [doubt] = lost_databases(split.access, status, ["n1"], [])
    assert "also have been changed on n2 and n3" in doubt.risk
    assert not doubt.needs_ssh


def test_only_a_doubt_can_be_accepted():
    split = proxmox("1|2", quorum=TWO_NODE)
    [certain], [doubt] = concerns(split), concerns(split, unread="2")
    assert not certain.risk
    assert (bool(doubt.risk), doubt.harm) == (True, Harm.CONFIGURATION)


def test_no_database_is_set_aside_while_a_node_of_its_side_still_has_it():
    lines = list(line_parts(with_empty_database(["n1", "n2"], has_watchdog=True).steps))
    words = ("stop pve-ha-lrm", "ended everywhere", "stop pve-ha-crm", "stop pve-cluster")
    words += ("stopped everywhere", "config.db", "start pve-cluster", "--fix", "start pve-ha-crm")
    places = [next(n for n, line in enumerate(lines) if word in line) for word in words]
    assert places == sorted(set(places))


def test_a_corosync_that_does_not_answer_may_have_quorum():
    split = proxmox("1|2", quorum=TWO_NODE)
    status = poll(split.access, list(split.nodes))
    silent = status.nodes["n2"]._replace(quorum=Unknown("timed out"))
    status = status._replace(nodes={**status.nodes, "n2": silent})
    [doubt] = lost_databases(split.access, status, ["n1"], [])
    assert "also have been changed on n2" in doubt.why


@table("cluster, objection", {
    "both sides have quorum": (proxmox("1|2", quorum=TWO_NODE), "writable both"),
    "no side has": (proxmox("1|2"), ""),
})  # fmt: skip
def test_the_gate_asks_before_a_join(cluster, objection):
    assert_objects(cluster.gate.repair("n1", OPEN_FIREWALL).objections, objection)
