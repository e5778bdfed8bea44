"""Members and quorum during and after a change. The expected counts follow votequorum(5)."""

from __future__ import annotations

from hadoctor.collect.probe.corosync import read_map
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.gate.gate import Gate, local_gate
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.on_node.store import backup_of
from hadoctor.repair.work.actions import CONF, COROSYNC, DEVICE, Reload
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.thing import links, port
from tests.repair.changes import (
    RUN_ID,
    copy,
    edit,
    execute,
    new_key,
    restart,
    restart_corosync,
    rollout,
    start,
    tasks,
)
from tests.repair.fake_cluster import (
    ENCRYPTED,
    KEY,
    OTHER_KEY,
    POWER,
    QDEVICE,
    TWO_NODE,
    Cluster,
    conf,
    corosync_only,
    names,
)
from tests.repair.tables import assert_objects, table

ONE_OF_TWO = "without n1, n2 would lose quorum: 1 of 2 required votes"
WAIT_FOR_ALL = "wait_for_all: 1"
TIE_BREAKER = "auto_tie_breaker: 1"
SERVED_BY_N1 = QDEVICE.replace("10.0.9.9", "10.0.0.1")
RELOAD = Reload("n1")


def pair(quorum: str = TWO_NODE) -> Cluster:
    return corosync_only("12", quorum=quorum)


def alone_with_device() -> Cluster:
    return corosync_only("1", down="2", quorum=QDEVICE)


@table("cluster, stopped, expected", {
    "one of three": (corosync_only(), "1", ""),
    "two of three": (corosync_only(), "12", "without n1 and n2, n3 would lose quorum: 1 of 2"),
    "all three": (corosync_only(), "123", ""),
    "one of three while another is down": (corosync_only("12", down="3"), "1", ONE_OF_TWO),
    "the node that is already down": (corosync_only("12", down="3"), "3", ""),
    "one of four": (corosync_only("1234"), "1", ""),
    "half of four": (corosync_only("1234"), "12", "2 of 3"),
    "two of five": (corosync_only("12345"), "12", ""),
    "two of five while another is down": (corosync_only("1234", down="5"), "12", "2 of 3"),
    "a node with one of four votes": (corosync_only(votes="211"), "2", ""),
    "a node with two of four votes": (corosync_only(votes="211"), "1", "2 of 3"),
    "all but the node with most votes": (corosync_only(votes="311"), "23", ""),
    "one of two": (pair(""), "1", ONE_OF_TWO),
    "both of two": (pair(""), "12", ""),
    "one of two with two_node": (pair(), "1", ""),
    "last_man_standing is not relied on": (pair("last_man_standing: 1"), "1", ONE_OF_TWO),
    "the tie breaker stops": (pair(TIE_BREAKER), "1", ONE_OF_TWO),
    "the tie breaker stays": (pair(TIE_BREAKER), "2", ""),
    "the highest id breaks the tie": (pair(f"{TIE_BREAKER}, auto_tie_breaker_node: highest"), "1", ""),
    "the tie breaker hangs": (pair(TIE_BREAKER).on("1", hangs="corosync-quorumtool"), "1", ONE_OF_TWO),
    "the tie breaker is unknown":
        (pair(TIE_BREAKER).on("1", files={CONF: None}), "2", "cannot check quorum on n1"),
    "the device's server stops": (pair(SERVED_BY_N1), "1", ONE_OF_TWO),
    "the device's server stays": (pair(SERVED_BY_N1), "2", ""),
    "the device votes": (pair(QDEVICE), "1", ""),
    "the device does not vote": (pair(QDEVICE).on("2", device="A,NV,NMW"), "1", ONE_OF_TWO),
    "the device is not alive": (pair(QDEVICE).on("2", device="NA,V,NMW"), "1", ONE_OF_TWO),
    "only the stopped node lacks the device": (pair(QDEVICE).on("1", device="NR"), "1", ""),
    "two of four with a device": (corosync_only("1234", quorum=QDEVICE), "12", ""),
    "three of four with a device": (corosync_only("1234", quorum=QDEVICE), "123", "2 of 3"),
    "the minority of a split": (corosync_only("1|23"), "1", ""),
    "a node of the majority": (corosync_only("12|3"), "1", ONE_OF_TWO),
    "there was no quorum before": (corosync_only("12", down="345"), "1", ""),
    "both halves lack quorum": (corosync_only("1|2"), "1", ""),
    "a member that hangs still has its vote":
        (pair("").on("1", hangs="corosync-quorumtool"), "1", ONE_OF_TWO),
    "the survivor hangs": (pair().on("2", hangs="corosync-quorumtool"), "1", "cannot check quorum on n2"),
    "only the stopped node hangs": (pair().on("1", hangs="corosync-quorumtool"), "1", ""),
    "an unreachable member is not counted": (corosync_only().on("3", reachable=False), "1", ONE_OF_TWO),
    "two_node with diskless SBD":
        (pair().on("12", also="sbd"), "1", "the watchdog would reset n2 once it is alone"),
    "two_node with an SBD disk":
        (pair().on("12", also="sbd", disks="/dev/a", answers={"sbd -d /dev/a dump": ""}), "1", ""),
    "diskless SBD on the stopped node only": (pair().on("1", also="sbd"), "1", ""),
    "diskless SBD with a device": (pair(QDEVICE).on("12", also="sbd"), "1", ""),
    "diskless SBD on three nodes": (corosync_only().on("123", also="sbd"), "1", ""),
})  # fmt: skip
def test_a_stop_of_corosync(cluster, stopped, expected):
    assert_objects(cluster.gate.stop_of_corosync(names(stopped)), expected)


@table("cluster, action, expected", {
    "corosync, with votes to spare": (corosync_only(), restart_corosync("1"), ""),
    "corosync, with the deciding vote": (corosync_only("12", down="3"), restart_corosync("1"), ONE_OF_TWO),
    "the device, while the nodes have quorum": (pair(QDEVICE), restart("1", units=(DEVICE,)), ""),
    "the device, with the deciding vote":
        (alone_with_device(), restart("1", units=(DEVICE,)),
         "without the quorum device, n1 would lose quorum"),
    "the device, without quorum before":
        (alone_with_device().on("1", device="NR"), restart("1", units=(DEVICE,)), ""),
    "only Pacemaker, while the device decides":
        (alone_with_device(), restart("1", units=("pacemaker",)), "Pacemaker would fence n2"),
    "a second node while the first is stopped":
        (corosync_only(), restart_corosync("1", restart_corosync("2")), "n3 would lose quorum"),
    "the last node with two_node waits for the other":
        (corosync_only("1", down="2", quorum=TWO_NODE), restart_corosync("1"), "n1 has no quorum"),
    "the last node without wait_for_all":
        (corosync_only("1", down="2", quorum=f"{TWO_NODE}, wait_for_all: 0"), restart_corosync("1"), ""),
    "one node with two_node": (pair(), restart_corosync("1"), ""),
    "both nodes with two_node": (pair(), restart_corosync("12"), ""),
    "all that run, with wait_for_all":
        (corosync_only("12", down="3", quorum=WAIT_FOR_ALL), restart_corosync("12"), "n1 has no quorum"),
    "all that run, without wait_for_all": (corosync_only("12", down="3"), restart_corosync("12"), ""),
    "wait_for_all ends on joining a quorum":
        (corosync_only("1234", down="5", quorum=WAIT_FOR_ALL), restart_corosync("1"), ""),
    "the last node, with the device's vote": (alone_with_device(), restart_corosync("1"), ""),
    "the last node, with most votes": (corosync_only("1", down="23", votes="311"), restart_corosync("1"), ""),
})  # fmt: skip
def test_a_restart(cluster, action, expected):
    assert_objects(cluster.gate.tasks(tasks(action)).objections, expected)


ALONE = "n1 would not join the other nodes"
TOKEN = conf(totem=f"{ENCRYPTED}, token: 5000")
OTHER_CIPHER = conf(totem="crypto_cipher: aes128, crypto_hash: sha256")
REJECTED = conf(totem=f"{ENCRYPTED}, token: soon")
KEYFILE = f"{ENCRYPTED}, keyfile: /etc/corosync/new.key"


def moved(text: bytes, link: int = 0) -> bytes:
    """Returns the file with another network for a link."""
    return text.replace(f"10.0.{link}.".encode(), b"10.7.7.")


def with_file(text: bytes | None, nodes: str = "1", **settings) -> Cluster:
    """Returns three nodes, of which `nodes` have a file that their corosync has not read yet."""
    return corosync_only(**settings).on(nodes, files={CONF: text})


@table("cluster, expected", {
    "another token timeout": (with_file(TOKEN), ""),
    "another cipher": (with_file(OTHER_CIPHER), ALONE),
    "another transport": (with_file(conf(totem="transport: udpu"), totem=""), ALONE),
    "another key": (corosync_only().on("1", files={AUTHKEY: OTHER_KEY}), ALONE),
    "another key that is not used": (corosync_only(totem="").on("1", files={AUTHKEY: OTHER_KEY}), ""),
    "another key in totem.keyfile":
        (corosync_only(totem=KEYFILE).on("123", files={"/etc/corosync/new.key": KEY})
          .on("1", files={"/etc/corosync/new.key": OTHER_KEY}), ALONE),
    "another authkey, but the same totem.keyfile":
        (corosync_only(totem=KEYFILE).on("123", files={"/etc/corosync/new.key": KEY})
          .on("1", files={AUTHKEY: OTHER_KEY}), ""),
    "other addresses on the only link": (with_file(moved(conf())), ALONE),
    "a host name in place of an address": (with_file(conf().replace(b"10.0.0.3", b"n3.example")), ""),
    "other addresses on one of two links": (with_file(moved(conf(links=2)), links=2), ""),
    "other addresses on the only link that works":
        (with_file(moved(conf(links=2)), links=2).on("1", dead_links=(1,)), ALONE),
    "other addresses on the link that is dead":
        (with_file(moved(conf(links=2)), links=2).on("1", dead_links=(0,)), ""),
    "a further node in the list": (with_file(conf(4)), ""),
    "the others do not have it in their list":
        (corosync_only("23", down="1").on("23", loaded=conf().replace(b"n1", b"n9")
          .replace(b"nodeid: 1", b"nodeid: 9").replace(b"0.0.1", b"0.0.9")), ALONE),
    "the settings of the others are unknown":
        (corosync_only().on("23", hangs="corosync-cmapctl"), "cannot check whether n1 would join"),
    "the settings of one other node are known": (corosync_only().on("2", hangs="corosync-cmapctl"), ""),
    "a file that corosync rejects": (with_file(REJECTED), f"corosync on n1 would reject {CONF}"),
    "a rejected file on another node": (with_file(REJECTED, "2"), ""),
    "no file": (with_file(None), f"{CONF} cannot be read on n1"),
    "it was down": (corosync_only("23", down="1"), ""),
    "it was cut off without quorum": (corosync_only("1|23"), ""),
    "it had its own quorum, and nothing changes": (corosync_only("1|2", quorum=TWO_NODE), ALONE),
    "it had its own quorum, and only a timeout changes":
        (corosync_only("1|2", quorum=TWO_NODE)
          .on("1", loaded=conf(2, TWO_NODE, totem=f"{ENCRYPTED}, token: 5000")), ALONE),
    "it had its own quorum because of an old transport":
        (corosync_only("1|2", quorum=TWO_NODE, totem="")
          .on("1", loaded=conf(2, TWO_NODE, totem="transport: udpu")), ""),
    "it had its own quorum, and its settings are unknown":
        (corosync_only("1|2", quorum=TWO_NODE).on("1", hangs="corosync-cmapctl"), ALONE),
    "it joins the majority, but not a third side":
        (corosync_only("1234|5").on("5", files={AUTHKEY: OTHER_KEY}), ""),
    "it joins one node, which is enough for quorum":
        (corosync_only("12|3", votes="131").on("3", files={AUTHKEY: OTHER_KEY}), ""),
    "it has quorum alone, but another key":
        (corosync_only(votes="311").on("1", files={AUTHKEY: OTHER_KEY}), ALONE),
    "it joins only a minority": (corosync_only("12|345").on("12", files={AUTHKEY: OTHER_KEY}), ALONE),
})  # fmt: skip
def test_whether_a_restarted_node_joins(cluster, expected):
    prediction = cluster.gate.tasks(tasks(restart_corosync("1")))
    assert_objects(prediction.objections, expected)
    assert prediction.isolated_nodes == ({"n1"} if expected else set())


def in_turn(nodes: str = "123"):
    return [restart_corosync(digit) for digit in nodes]


@table("cluster, actions, expected", {
    "a new cipher, in a full stop":
        (corosync_only(), [restart_corosync("123", edit("123", OTHER_CIPHER))], ""),
    "a new cipher, node by node": (corosync_only(), [edit("123", OTHER_CIPHER), *in_turn()], ALONE),
    "a new cipher, node by node after a reload":
        (corosync_only(), [edit("123", OTHER_CIPHER), RELOAD, *in_turn()], ""),
    "a new cipher for two of three, in a full stop":
        (corosync_only(), [restart_corosync("123", edit("12", OTHER_CIPHER))], "n1 sees only 2 of 3 members"),
    "a new transport, in a full stop":
        (corosync_only(totem=""), [restart_corosync("123", edit("123", conf(totem="transport: udpu")))], ""),
    "a new transport for the first two, in a full stop":
        (corosync_only(totem=""), [restart_corosync("123", edit("12", conf(totem="transport: udpu")))],
         "n3 would not join"),
    "a new key, in a full stop": (corosync_only(), [restart_corosync("123", new_key("123"))], ""),
    "a new key for one node": (corosync_only(), [restart_corosync("1", new_key("1"))], ALONE),
    "a new network for one of two links, node by node":
        (corosync_only(links=2), [edit("123", moved(conf(links=2))), *in_turn()], ""),
    "a new network for one of two links, on one node":
        (corosync_only(links=2), [edit("1", moved(conf(links=2))), *in_turn("1")], "link 0 goes down"),
    "a new network for a link that was dead":
        (corosync_only(links=2).on("1", dead_links=(0,)), [edit("1", moved(conf(links=2))), *in_turn("1")],
         ""),
    "a start with the wrong key":
        (corosync_only("23", down="1").on("1", files={AUTHKEY: OTHER_KEY}), [start("1", (COROSYNC,))], ALONE),
    "a start with the key of a peer":
        (corosync_only("23", down="1").on("1", files={AUTHKEY: OTHER_KEY}),
         [copy("1", "23"), start("1", (COROSYNC,))], ""),
    "a start with the file of a peer":
        (corosync_only("23", down="1").on("1", files={CONF: OTHER_CIPHER}),
         [copy("1", "23", CONF), start("1", (COROSYNC,))], ""),
    "a start of a node that runs reads no file": (with_file(REJECTED), [start("1", (COROSYNC,))], ""),
    "a start of the first node": (corosync_only("", down="123"), [start("1", (COROSYNC,))], ""),
    "a reload with five nodes": (corosync_only(), [edit("123", conf(5)), RELOAD], ""),
    "a reload with six nodes": (corosync_only(), [edit("123", conf(6)), RELOAD], "n1 has no quorum"),
    "a reload without a member":
        (corosync_only(), [edit("123", conf(2)), RELOAD], "does not list all members"),
    "a reload with a list of one node": (pair(), [edit("12", conf(1)), RELOAD], "does not list all members"),
    "a reload without a node that is down":
        (corosync_only("12", down="3"), [edit("12", conf(2)), RELOAD], ""),
    "a reload of a rejected file changes nothing":
        (corosync_only(), [edit("123", conf(6, totem="token: soon")), RELOAD], ""),
    "a reload does not begin to wait for all":
        (corosync_only("12", down="3"), [edit("12", conf(3, WAIT_FOR_ALL)), RELOAD], ""),
    "a reload without two_node, on both nodes": (pair(), [edit("12", conf(2)), RELOAD], ""),
    "a reload without two_node, on the last node":
        (corosync_only("1", down="2", quorum=TWO_NODE), [edit("1", conf(2)), RELOAD], "n1 has no quorum"),
    "a reload does not add a tie breaker":
        (pair(""), [edit("12", conf(2, TIE_BREAKER)), RELOAD, *in_turn("2")], "n1 would lose quorum"),
    "a reload does not remove it": (pair(TIE_BREAKER), [edit("12", conf(2)), RELOAD, *in_turn("2")], ""),
    "a reload to three nodes disables it":
        (pair(TIE_BREAKER), [edit("12", conf(3, TIE_BREAKER)), RELOAD, *in_turn("2")],
         "n1 would lose quorum"),
    "too few expected votes rise with the members":
        (pair(), [edit("12", conf(2, "expected_votes: 1")), RELOAD, *in_turn("1")], ONE_OF_TWO),
    "a reload that keeps the deciding device": (alone_with_device(), [RELOAD], ""),
    "a reload without the deciding device":
        (alone_with_device(), [edit("1", conf(2)), RELOAD], "n1 has no quorum"),
    "a new device does not vote at once":
        (corosync_only("12", down="3"), [edit("12", conf(4, QDEVICE)), RELOAD], "n1 has no quorum"),
    "a reload that takes votes from the survivor":
        (corosync_only("1", down="23", votes="311"), [edit("1", conf(votes="113")), RELOAD],
         "n1 has no quorum"),
    "a node that the list does not name has one vote":
        (corosync_only("1", down="23", votes="311"), [edit("1", conf().replace(b"n1", b"other")), RELOAD],
         "n1 has no quorum"),
    "five expected votes for three nodes": (corosync_only(), [execute("1", "corosync-quorumtool -e 5")], ""),
    "six expected votes for three nodes":
        (corosync_only(), [execute("1", "corosync-quorumtool -e 6")], "n3 has no quorum"),
    "a stop after four votes are expected":
        (corosync_only(), [execute("1", "corosync-quorumtool -e 4"), *in_turn("1")], "2 of 3"),
    "a stop after three votes are expected":
        (corosync_only(), [execute("1", "corosync-quorumtool -e 3"), *in_turn("1")], ""),
    "a command that does not concern the cluster":
        (corosync_only(), [execute("1", "systemctl daemon-reload")], ""),
    "an ip command that repairs a link":
        (corosync_only(), [execute("1", "ip link set dev eth0 up", "ip link set dev eth0 down")], ""),
})  # fmt: skip
def test_a_rollout(cluster, actions, expected):
    assert_objects(cluster.gate.whole_run(tasks(*actions)).objections, expected)


@table("cluster, actions, quorate", {
    "a reload does not wait": (corosync_only("1", down="2"), [RELOAD], True),
    "a restart does": (corosync_only("1", down="2"), in_turn("1"), False),
    "a node that waits already goes on waiting":
        (corosync_only("1", down="2", quorum=WAIT_FOR_ALL), [RELOAD], False),
})  # fmt: skip
def test_whether_two_node_gives_quorum_to_a_node_that_is_alone(cluster, actions, quorate):
    simulation = Simulation(cluster.access, cluster.status, None, "", None, lambda *_: None)
    simulation.tasks(tasks(edit("1", conf(2, TWO_NODE)), *actions))
    assert simulation.membership.nodes["n1"].quorate is quorate


@table("quorum_of_n2, undoing, expected", {
    "the other side has quorum": (TWO_NODE, "", "n1 would get quorum apart from n2"),
    "in an undo": (TWO_NODE, RUN_ID, "n1 would get quorum apart from n2"),
    "the other side has none": ("", "", ""),
})  # fmt: skip
def test_a_reload_does_not_give_quorum_to_a_second_partition(quorum_of_n2, undoing, expected):
    cluster = corosync_only("1|2").on("2", loaded=conf(2, quorum_of_n2))
    texts = (conf(2), conf(2, TWO_NODE)) if undoing else (conf(2, TWO_NODE), conf(2))
    change = tasks(edit("1", *texts), RELOAD)
    assert_objects(cluster.gate.whole_run(change, undoing).objections, expected)


def test_the_nodes_that_gain_members_are_named():
    prediction = corosync_only("12", down="34").gate.tasks(tasks(start("3", (COROSYNC,))))
    assert prediction.joining == {"n1", "n2", "n3"}


def test_a_link_that_stays_down_is_shown_and_can_be_approved():
    change = tasks(edit("1", moved(conf(links=2))), restart_corosync("1"))
    prediction = corosync_only(links=2).gate.tasks(change)
    assert {loss[:2] for loss in prediction.losses} == {(LossKind.LINK, "0")}
    assert prediction.lines == ("afterwards: link 0 goes down",)


CUT_OFF = "n1 sees only 1 of 3 members"


def undone_by(command: str):
    return [execute("1", "ip link set dev eth0 up", command)]


@table("cluster, actions, expected", {
    "the only link goes down": (corosync_only(), undone_by("ip link set dev eth0 down"), CUT_OFF),
    "one of two links goes down": (corosync_only(links=2), undone_by("ip link set dev eth0 down"), ""),
    "the link that works goes down":
        (corosync_only(links=2).on("1", dead_links=(1,)), undone_by("ip link set dev eth0 down"), CUT_OFF),
    "the dead link goes down":
        (corosync_only(links=2).on("1", dead_links=(1,)), undone_by("ip link set dev eth1 down"), ""),
    "the address of one of two links is deleted":
        (corosync_only(links=2), undone_by("ip address del 10.0.1.1/24 dev other"), ""),
    "an address counts before its interface":
        (corosync_only(links=2).on("1", dead_links=(1,)), undone_by("ip route del 10.0.0.2 dev eth1"),
         CUT_OFF),
    "an unknown interface may carry any link":
        (corosync_only(links=2), undone_by("ip link set dev bond0 down"), CUT_OFF),
    "the interfaces are unknown":
        (corosync_only(links=2).on("1", hangs="ip"), undone_by("ip link set dev eth0 down"), CUT_OFF),
    "corosync.conf is missing": (with_file(None, links=2), undone_by("ip link set dev eth0 down"), CUT_OFF),
    "a command other than ip": (corosync_only(), undone_by("systemctl mask corosync"), ""),
    "too many votes are expected again":
        (corosync_only(), undone_by("corosync-quorumtool -e 6"), "n1 has no quorum"),
    "the earlier file had another cipher":
        (corosync_only(), [edit("1", conf(), before=OTHER_CIPHER), *in_turn("1")], CUT_OFF),
    "the earlier file had another timeout":
        (corosync_only(), [edit("1", OTHER_CIPHER, before=TOKEN), *in_turn("1")], ""),
    "the earlier key was different":
        (corosync_only().on("1", files={backup_of(RUN_ID, 0): OTHER_KEY}), [copy("1", "2"), *in_turn("1")],
         CUT_OFF),
    "the earlier key was the same":
        (corosync_only().on("1", files={backup_of(RUN_ID, 0): KEY}), [new_key("1"), *in_turn("1")], ""),
    "the earlier file is in the backup":
        (corosync_only().on("1", files={backup_of(RUN_ID, 0): OTHER_CIPHER}),
         [copy("1", "2", CONF), *in_turn("1")], CUT_OFF),
    "a node that is alone may stay alone":
        (corosync_only("1|23").on("1", files={AUTHKEY: OTHER_KEY}), in_turn("1"), ""),
})  # fmt: skip
def test_the_undo_of_a_rollout(cluster, actions, expected):
    assert_objects(cluster.gate.whole_run(tasks(*actions), RUN_ID).objections, expected)


def blocked(*numbers: int, code: str = "FW001") -> CuredSymptom:
    return CuredSymptom(code, "", (port("udp", 5405), *links(*numbers)))


BLOCKED_DEVICE = CuredSymptom("FW002", "", (port("tcp", 5403, out=True),))
WOULD_CUT = "it would cut n1 off from the other nodes; stop"


@table("cluster, cures, expected", {
    "the only link is blocked again": (corosync_only(), [blocked(0)], WOULD_CUT),
    "by FW003": (corosync_only(), [blocked(0, code="FW003")], WOULD_CUT),
    "by FW004": (corosync_only(), [blocked(0, code="FW004")], WOULD_CUT),
    "another finding about the link": (corosync_only(), [blocked(0, code="NET001")], ""),
    "with fencing": (Cluster().running(POWER), [blocked(0)], "and a node would be fenced"),
    "without fencing": (Cluster(), [blocked(0)], WOULD_CUT),
    "one of two links": (corosync_only(links=2), [blocked(0)], ""),
    "both links in one finding": (corosync_only(links=2), [blocked(0, 1)], WOULD_CUT),
    "both links in two findings": (corosync_only(links=2), [blocked(0), blocked(1)], WOULD_CUT),
    "a finding without a link": (corosync_only(links=2), [blocked(0), blocked()], WOULD_CUT),
    "the link that works": (corosync_only(links=2).on("1", dead_links=(1,)), [blocked(0)], WOULD_CUT),
    "a transport without links": (corosync_only(totem="transport: udpu"), [blocked(0)], WOULD_CUT),
    "corosync is stopped there": (corosync_only("23", down="1"), [blocked(0)], ""),
    "the node is alone anyway": (corosync_only("1|23"), [blocked(0)], ""),
    "the device has the deciding vote": (alone_with_device(), [BLOCKED_DEVICE], "n1 has no quorum"),
    "the nodes have quorum without the device": (pair(QDEVICE), [BLOCKED_DEVICE], ""),
    "the votes of a member are unknown": (pair(QDEVICE).on("2", reachable=False), [BLOCKED_DEVICE], ""),
    "another finding while the device decides": (alone_with_device(), [CuredSymptom("SEC003", "")], ""),
    "the device of a stopped node": (corosync_only("2", down="1", quorum=QDEVICE), [BLOCKED_DEVICE], ""),
    "the node cannot be reached": (corosync_only().on("1", reachable=False), [], "n1 cannot be reached"),
    "another node cannot be reached": (corosync_only().on("2", reachable=False), [], ""),
})  # fmt: skip
def test_the_undo_of_a_repair(cluster, cures, expected):
    assert_objects(cluster.gate.undo("n1", cures, ()).objections, expected)


@table("votes, expected", {"five": ("5", ""), "six": ("6", "n1 has no quorum")})
def test_the_commands_of_an_undo_are_simulated(votes, expected):
    commands = [("corosync-quorumtool", "-e", votes)]
    assert_objects(corosync_only().gate.undo("n1", (), commands).objections, expected)


def test_an_undo_on_a_node_that_was_not_asked():
    gate = Gate(corosync_only().access, ["n2"])
    assert_objects(gate.undo("n1", (), ()).objections, "n1 does not answer")


def test_a_cut_takes_a_member_from_every_node():
    prediction = corosync_only("123", down="4").gate.undo("n1", [blocked()], ())
    assert {loss.text for loss in prediction.lasting_losses} == {
        CUT_OFF,
        "n2 sees only 2 of 3 members",
        "n3 sees only 2 of 3 members",
    }


@table("cluster, known, nodes, expected", {
    "the members are assumed to be like it": (corosync_only(), True, "123", "n1 has no quorum"),
    "a node that is no member is not": (corosync_only("12", down="3"), True, "123", ""),
    "the members alone are judged": (corosync_only("12", down="3"), True, "12", "n2 has no quorum"),
    "its nodelist is unknown": (corosync_only(), False, "123", ""),
    "its quorum is unknown": (corosync_only().on("1", hangs="corosync-quorumtool"), True, "1", ""),
    "it cannot be asked": (corosync_only().on("1", reachable=False), True, "1", ""),
})  # fmt: skip
def test_a_gate_that_asks_only_the_local_node(cluster, known, nodes, expected):
    running = read_map(cluster.nodes["n1"].run("corosync-cmapctl").out)
    gate = local_gate(cluster.access, "n1", running if known else Unknown("no answer"))
    change = rollout(edit(nodes, conf(6)), RELOAD, nodes=nodes)
    assert_objects(gate.predict_printed(change).objections, expected)
