"""When the rules about bindnetaddr, mcastaddr, two_node, the authkey, the firewall and the time withhold
a fix, soften it, or lack a fact."""

import json

from hadoctor.rules.host.sec003_authkey_permissions import _in_files
from hadoctor.rules.many_nodes.clu024_multicast_lost import _unicast_fix

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.engine.apply_rule import apply_rule
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.host_setup import HostSetup, KeyStep
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.files import AUTHKEY, Authkey, ClusterFiles, FileState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.interface_health import SomeInterfaces
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service
from hadoctor.facts.node.traffic import Flow
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Severity, Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC
from hadoctor.thing import option
from tests.collect.probe.worlds import CONF
from tests.repair.holding_back.planners import UNKNOWN
from tests.repair.holding_back.test_firewall import (
    CLOSED,
    DROP,
    REPLIES,
    SOMETIMES,
    iptables,
    network,
)
from tests.repair.holding_back.test_time import LOST, clock, following, running, skipped, stopped
from tests.repair.tables import table

from .test_proposed_edits import ALPHA, BETA, GROUP, KNET, MULTICAST, ROUTE, nodelist, totem, udp

V2, V3 = (release._replace(origin="chosen") for release in (COROSYNC_2, DEFAULT_COROSYNC))
BARE, BY_NAME = CONF.partition("nodelist")[0], nodelist("alpha", "beta")


def facts_of(text, release=V3):
    return corosync_subject(Source("corosync.conf", text.encode()), release).facts


def answers(code, text, *known, release=V3, unknown=None):
    facts = facts_of(text, release).with_({type(fact): fact for fact in known} | (unknown or {}))
    return list(apply_rule(rule_of(code), facts))


def verdict(code, *arguments, **options):
    """Returns the severity of each finding, and how its fix may be applied."""
    return ", ".join(describe(code, answer) for answer in answers(code, *arguments, **options))


def describe(code, answer):
    if isinstance(answer, Unchecked | Unknown):
        return "unchecked"
    severity = rule_of(code).severity if answer.severity is None else answer.severity
    if answer.fix is None:
        return f"{severity.word} without a fix"
    return (
        f"{severity.word} {'proposed' if answer.fix.evidence else answer.fix.applicability.value}"
    )


def host(*addresses):
    parts = (address.split("/") for address in addresses)
    listed = [{"local": address, "prefixlen": int(length)} for address, length in parts]
    return read_interfaces(
        Source(
            "ip", json.dumps([{"ifname": "eth0", "flags": ["UP"], "addr_info": listed}]).encode()
        )
    )


def bind(address, text=BARE, link=0):
    return udp(f"ringnumber: {link}\nbindnetaddr: {address}", text)


OWN = host("10.0.0.1/24")


@table("text, release, interfaces, expected", {
    "the same address is chosen afterwards": (bind("10.0.0.255"), V2, OWN, "warning safe"),
    "another address would match too":
        (bind("10.0.0.255"), V2, host("10.0.0.9/25", "10.0.0.1/24"), "warning unsafe"),
    "the host has the network address":
        (bind("10.0.0.255"), V2, host("10.0.0.1/24", "10.0.0.0/24"), "warning unsafe"),
    "the interfaces are unknown": (bind("10.0.0.255"), V2, UNKNOWN, "warning guided"),
    "none is in that network": (bind("10.9.0.255"), V2, OWN, "warning guided"),
    "only the mask could tell": (bind("10.0.0.127"), V2, UNKNOWN, ""),
    "a node has that address": (bind("10.0.0.255", nodelist(ALPHA, "10.0.0.255")), V2, UNKNOWN, ""),
    "corosync 3 uses the nodelist": (bind("10.0.0.255", CONF), V3, OWN, "info safe"),
    "corosync 3 has none": (bind("10.0.0.255"), V3, OWN, "warning safe"),
    "corosync 2 may not use it": (bind("10.0.0.255", CONF), V2, OWN, "warning safe"),
})  # fmt: skip
def test_a_broadcast_address_as_bindnetaddr(text, release, interfaces, expected):
    assert verdict("NET001", text, interfaces, release=release) == expected


@table("release, new_text", {"corosync 2": (V2, "10.0.0.0"), "corosync 3": (V3, "")})
def test_only_corosync_3_loses_such_a_bindnetaddr(release, new_text):
    (finding,) = answers("NET001", bind("10.0.0.255", CONF), OWN, release=release)
    assert [edit.text for edit in finding.fix.edits] == [new_text]


SECOND_LINK = BY_NAME.replace("nodeid: 1", "nodeid: 1\nring1_addr: 10.1.0.1")


@table("text, release, expected", {
    "corosync 2 with addresses": (bind("10.0.0.0", CONF), V2, "info safe"),
    "corosync 2 may not find its name": (bind("10.0.0.0", BY_NAME), V2, "info unsafe"),
    "corosync 3 with names": (bind("10.0.0.0", BY_NAME), V3, "info safe"),
    "there is no nodelist": (bind("10.0.0.0"), V2, ""),
    "the first node has no address": (bind("10.0.0.0", CONF.replace(f"ring0_addr: {ALPHA}", "")), V2, ""),
    "no node can be this one": (bind("10.0.0.0", nodelist("fd00::1", "fd00::2")), V2, ""),
    "one node needs it for that link": (bind("10.1.0.0", SECOND_LINK, 1), V2, ""),
})  # fmt: skip
def test_the_removal_of_bindnetaddr(text, release, expected):
    assert verdict("NET002", text, release=release) == expected


PASTED = SomeInterfaces(OWN.interfaces)


@table("text, release, interfaces, expected", {
    "the host has one network":
        (bind("10.9.0.0"), V2, host("127.0.0.1/8", "fe80::1/64", "10.0.0.1/24"), "error proposed"),
    "it has two addresses there":
        (bind("10.9.0.0"), V2, host("10.0.0.1/24", "10.0.0.9/24"), "error proposed"),
    "it has two networks": (bind("10.9.0.0"), V2, host("10.0.0.1/24", "10.1.0.1/24"), "error guided"),
    "it has only IPv6": (bind("10.9.0.0"), V2, host("fd00::1/64"), "error guided"),
    "it has only loopback": (bind("10.9.0.0"), V2, host("127.0.0.1/8"), "error guided"),
    "the second link needs another network": (bind("10.9.0.0", CONF, 1), V2, OWN, "error guided"),
    "corosync 2 uses the nodelist": (bind("10.9.0.0", CONF), V2, OWN, "warning proposed"),
    "corosync 3 uses the nodelist": (bind("10.9.0.0", CONF), V3, OWN, "info proposed"),
    "corosync 3 has none": (bind("10.9.0.0"), V3, OWN, ""),
    "it means any address": (bind("0.0.0.0"), V2, OWN, ""),
    "the interfaces are unknown": (bind("10.9.0.0"), V2, UNKNOWN, "unchecked"),
    "only some are known": (bind("10.9.0.0"), V2, PASTED, "warning guided"),
    "one of those fits": (bind("10.0.0.0"), V2, PASTED, "unchecked"),
    "those say nothing for corosync 3": (bind("10.9.0.0"), V3, PASTED, ""),
    "only the nodelist speaks against it": (bind("192.168.0.0", CONF), V2, UNKNOWN, "warning without a fix"),
    "a wide mask would fit the nodelist": (bind("10.9.0.0", CONF), V2, UNKNOWN, ""),
    "the host's mask does not fit the nodelist":
        (bind("10.9.0.0", CONF), V2, host("10.9.0.7/24"), "warning without a fix"),
    "only the second link has one":
        (totem("interface {", "ringnumber: 0", "}", text=bind("10.9.0.0", CONF, 1)), V2, OWN, "error guided"),
    "the nodelist has names": (bind("192.168.0.0", BY_NAME), V3, UNKNOWN, ""),
    "the mask of IPv6 is unknown": (bind("fd09::", nodelist("fd00::1", "fd00::2")), V3, UNKNOWN, ""),
})  # fmt: skip
def test_a_foreign_bindnetaddr(text, release, interfaces, expected):
    assert verdict("NET006", text, interfaces, release=release) == expected


@table("text, interfaces, expected", {
    "the first link": (bind("10.9.0.0"), OWN, Condition.CUT_OFF),
    "the second link": (bind("10.9.0.0", CONF, 1), OWN, Condition.LINK_DOWN),
    "pasted interfaces": (bind("10.9.0.0"), PASTED, Condition.CUT_OFF),
})  # fmt: skip
def test_the_outage_that_a_foreign_bindnetaddr_explains(text, interfaces, expected):
    (finding,) = answers("NET006", text, interfaces, release=V2)
    assert finding.causes == expected


TWICE = host("10.0.0.1/24", "10.0.0.9/24")


@table("text, interfaces, expected", {
    "two addresses match": (bind("10.0.0.0"), TWICE, "warning guided"),
    "one matches": (bind("10.0.0.0"), OWN, ""),
    "it is one of the two": (bind("10.0.0.9"), TWICE, ""),
    "the nodelist may replace it": (bind("10.0.0.0", BY_NAME), TWICE, ""),
    "corosync does not use that family": (bind("fd00::"), host("fd00::1/64", "fd00::9/64"), ""),
    "the interfaces are unknown": (bind("10.0.0.0"), UNKNOWN, "unchecked"),
})  # fmt: skip
def test_an_ambiguous_bindnetaddr(text, interfaces, expected):
    assert verdict("NET007", text, interfaces, release=V2) == expected


def udpu(lines, text=CONF):
    return udp(lines, text).replace("udp", "udpu")


IPV6 = totem("ip_version: ipv6", text=nodelist("fd00::1", "fd00::2"))
TWO_LINKS = CONF.replace("nodeid: ", "ring1_addr: 10.1.0.1\nnodeid: ")
OWN_PORT = totem("interface {", "ringnumber: 1", "mcastport: 5415", "}", text=TWO_LINKS)
BROADCAST = "broadcast: yes\nmcastaddr: "


@table("code, text, release, expected", {
    "udpu ignores it": ("TOT002", udpu("mcastaddr: 239.1.1.1", TWO_LINKS), V2, "info safe"),
    "with IPv6, corosync 2 does not quite": ("TOT002", udpu("mcastaddr: ff15::1", IPV6), V2, "info unsafe"),
    "corosync 3 does": ("TOT002", udpu("mcastaddr: ff15::1", IPV6), V3, "info safe"),
    "broadcast on the only link": ("TOT002", udpu("broadcast: yes"), V2, "info safe"),
    "it decides the port of the second": ("TOT002", udpu("broadcast: yes", TWO_LINKS), V2, "info unsafe"),
    "that port is set": ("TOT002", udpu("broadcast: yes", OWN_PORT), V2, "info safe"),
    "an invalid one is used": ("TOT003", udp("mcastaddr: 10.0.0.9"), V3, "error proposed"),
    "an invalid one beside broadcast": ("TOT003", udp(BROADCAST + "10.0.0.9"), V3, "warning guided"),
    "an invalid one with udpu": ("TOT003", udpu("mcastaddr: 10.0.0.9"), V3, "info safe"),
    "an invalid one on an unused link":
        ("TOT003", udp("ringnumber: 1\nmcastaddr: 10.0.0.9"), V2, "warning guided"),
    "a name may be valid": ("TOT003", udp("mcastaddr: group"), V3, ""),
    "broadcast replaces it": ("TOT004", udp(BROADCAST + "239.1.1.1"), V2, "warning safe"),
    "broadcast, IPv6 and corosync 2": ("TOT004", udp(BROADCAST + "ff15::1", IPV6), V2, "warning unsafe"),
    "broadcast, IPv6 and corosync 3": ("TOT004", udp(BROADCAST + "ff15::1", IPV6), V3, "warning safe"),
    "udpu ignores both": ("TOT004", udpu(BROADCAST + "239.1.1.1"), V3, "info safe"),
    "broadcast is off": ("TOT004", udp("broadcast: no\nmcastaddr: 239.1.1.1"), V3, ""),
})  # fmt: skip
def test_the_change_of_mcastaddr(code, text, release, expected):
    assert verdict(code, text, release=release) == expected


@table("text, expected", {
    "knet has all it needs": (MULTICAST.replace("nodeid: 2", "nodeid: 65535"), ["knet"]),
    "an ID is too large for knet": (MULTICAST.replace("nodeid: 2", "nodeid: 65536"), ["udpu"]),
    "a node has no ID": (MULTICAST.replace("nodeid: 2", ""), ["udpu"]),
    "a node has no name": (MULTICAST.replace("name: beta", ""), ["udpu"]),
    "a node has no address": (MULTICAST.replace(f"ring0_addr: {BETA}", ""), []),
    "there is no nodelist": (bind("10.0.0.0"), []),
})  # fmt: skip
def test_which_transport_replaces_multicast(text, expected):
    fix = _unicast_fix(facts_of(text).get(Corosync))
    assert [edit.text for edit in fix.edits if edit.text] == expected


def ring(*members, text=MULTICAST):
    keys = {key: entry.text for key, entry in facts_of(text).get(Corosync).cmap.entries.items()}
    for number in members:
        keys[f"runtime.members.{number}.status"] = "joined"
        keys[f"runtime.members.{number}.ip"] = f"r(0) ip(10.0.0.{number})"
    return RunningMap(keys)


def from_beta(port=5405, **fields):
    return PacketPaths((PacketPath("beta", 2, ROUTE, port, **fields),))


@table("text, flow, unknown, expected", {
    "another group": (MULTICAST, GROUP, {}, "error proposed"),
    "the file is unknown": (MULTICAST, GROUP, {Corosync: UNKNOWN}, "error guided"),
    "the file has that group already": (udp("mcastaddr: 239.1.1.1"), GROUP, {}, "error guided"),
    "the file has broadcast": (udp(BROADCAST + "239.1.1.9"), GROUP, {}, "error guided"),
    "the file has udpu": (udpu("mcastaddr: 239.1.1.9"), GROUP, {}, "error guided"),
    "the peer sends broadcasts": (MULTICAST, GROUP._replace(target="10.0.0.255"), {}, "error guided"),
    "knet on another port": (CONF, KNET, {}, "error proposed"),
    "the source port is not knet's": (CONF, KNET._replace(source_port=40000), {}, "error guided"),
    "it goes to another address": (CONF, KNET._replace(target="10.0.0.9"), {}, "error guided"),
})  # fmt: skip
def test_whether_a_node_follows_the_packets_of_its_peer(text, flow, unknown, expected):
    assert (
        verdict("RUN350", text, ring(1), from_beta(misdirected=flow), unknown=unknown) == expected
    )


STRANGER = Flow("10.0.0.8", 5404, "239.1.1.9", 5405, 2)
DISRUPTED = Condition.CUT_OFF | Condition.RING_UNSTABLE


@table("members, flows, expected", {
    "the ring is complete": (ring(1, 2), [STRANGER], "warning guided"),
    "a node is missing": (ring(1), [STRANGER], "error guided"),
    "a stranger has joined": (ring(1, 2, 8), [], "error guided"),
    "it may be the node without an ID": (ring(1, 8, text=MULTICAST.replace("nodeid: 2", "")), [], ""),
    "there is no nodelist": (ring(1, 8, text=udp("mcastaddr: 239.1.1.9", BARE)), [], ""),
    "there is no multicast": (ring(1, 2, 8, text=CONF), [], ""),
    "two packets to this node": (ring(1), [STRANGER._replace(target=ALPHA)], "warning guided"),
    "a single one": (ring(1), [STRANGER._replace(target=ALPHA, packets=1)], ""),
})  # fmt: skip
def test_strangers_while_the_state_of_the_ring_is_unknown(members, flows, expected):
    assert (
        verdict("NET353", MULTICAST, members, PacketPaths(foreign_flows=tuple(flows))) == expected
    )


@table("state, severity, causes", {
    "the ring works": (Ring(), Severity.WARNING, Condition.NONE),
    "corosync suspects a firewall": (Ring(firewall_suspected=True), None, DISRUPTED),
    "the token is long overdue": (Ring(token_age=60_000), None, DISRUPTED),
})  # fmt: skip
def test_strangers_only_explain_an_outage_of_a_complete_ring_if_it_is_stuck(
    state, severity, causes
):
    members = ring(1, 2)
    members = RunningMap({**members.keys, "runtime.config.totem.token": "3000"})
    (finding,) = answers(
        "NET353", MULTICAST, members, PacketPaths(foreign_flows=(STRANGER,)), state
    )
    assert (finding.severity, finding.causes) == (severity, causes)


def apart(texts=(MULTICAST, MULTICAST), paths=UNKNOWN, *, simultaneous=True):
    """Returns two nodes that answer each other's pings, but have a ring each."""
    members = []
    for number, name, other, text in zip(
        (1, 2), ("alpha", "beta"), (BETA, ALPHA), texts, strict=True
    ):
        keys = ring(number, text=text).keys | {"runtime.votequorum.this_node_id": str(number)}
        known = Identity(name), RunningMap(keys), Pings((Ping(0, other, 1500, True),)), paths
        facts = facts_of(text).with_({type(fact): fact for fact in known})
        members.append(Peer(name, name, facts, facts.get(Corosync)))
    peers = Peers(members)
    peers.simultaneous = simultaneous
    return peers


@table("arguments, expected", {
    "the packets are unknown": ({}, "error proposed"),
    "no multicast arrives": ({"paths": from_beta()}, "error proposed"),
    "it does arrive": ({"paths": from_beta(multicast=True)}, ""),
    "a stranger sends too": ({"paths": PacketPaths(foreign_flows=(STRANGER,))}, ""),
    "the nodes use two groups": ({"texts": (MULTICAST, udp("mcastaddr: 239.1.1.1"))}, ""),
    "they use broadcast": ({"texts": [udp("broadcast: yes")] * 2}, ""),
    "they were seen at different times": ({"simultaneous": False}, "unchecked"),
})  # fmt: skip
def test_multicast_is_only_given_up_if_nothing_else_explains_two_rings(arguments, expected):
    assert verdict("CLU024", MULTICAST, apart(**arguments)) == expected


def quorum(*lines, nodes=2, provider="provider: corosync_votequorum"):
    listed = "".join(
        f"node {{\nring0_addr: 10.0.0.{n}\nnodeid: {n}\n}}\n" for n in range(1, nodes + 1)
    )
    return "\n".join(
        (BARE, f"nodelist {{\n{listed}}}" if nodes else "", "quorum {", provider, *lines, "}\n")
    )


ON, NO_WAIT, BREAKER = "two_node: 1", "wait_for_all: 0", "auto_tie_breaker: 1"
DEVICE = "device {\nmodel: net\nvotes: 1\n}"


@table("text, expected", {
    "it is missing": (quorum(), {"QUO001": "warning unsafe"}),
    "it is off": (quorum("two_node: 0"), {"QUO001": "warning unsafe"}),
    "missing, with wait_for_all": (quorum("wait_for_all: 1"), {"QUO001": "warning unsafe"}),
    "missing, and a node could start alone": (quorum(NO_WAIT), {"QUO001": "warning without a fix"}),
    "it is on a malformed line": (quorum("two_node = 1"), {}),
    "missing, with a quorum device": (quorum(DEVICE), {}),
    "missing, with a tie breaker": (quorum(BREAKER), {}),
    "missing, without votequorum": (quorum(provider=""), {}),
    "missing, with three nodes": (quorum(nodes=3), {}),
    "missing, and a node has two votes": (quorum().replace("nodeid: 1", "nodeid: 1\nquorum_votes: 2"), {}),
    "missing, and a third node has no vote":
        (quorum(nodes=3).replace("nodeid: 3", "nodeid: 3\nquorum_votes: 0"), {}),
    "missing, like the nodelist": (quorum("expected_votes: 2", nodes=0), {}),
    "it is on": (quorum(ON, "wait_for_all: 1"), {}),
    "with three nodes": (quorum(ON, nodes=3), {"QUO002": "error unsafe"}),
    "the other node is not listed": (quorum(ON, nodes=1), {"QUO002": "warning guided"}),
    "one vote is expected": (quorum(ON, "expected_votes: 1", nodes=0), {"QUO002": "warning unsafe"}),
    "the size is unknown": (quorum(ON, nodes=0), {}),
    "without wait_for_all": (quorum(ON, NO_WAIT), {"QUO004": "error unsafe"}),
    "a quorum device comes first": (quorum(ON, NO_WAIT, DEVICE, nodes=3), {"QUO003": "error unsafe"}),
    "also before a tie breaker": (quorum(ON, BREAKER, DEVICE), {"QUO003": "error unsafe"}),
    "a tie breaker turns it off": (quorum(ON, NO_WAIT, BREAKER, nodes=4), {"QUO007": "error unsafe"}),
    "the tie breaker is off": (quorum(ON, "auto_tie_breaker: 0"), {}),
    "off, with a quorum device": (quorum("two_node: 0", DEVICE), {}),
    "off, with a tie breaker": (quorum("two_node: 0", BREAKER), {}),
    "nothing counts the votes": (quorum(ON, NO_WAIT, nodes=3, provider=""), {}),
    "nothing uses the device": (quorum(ON, DEVICE, provider=""), {}),
    "nothing uses the tie breaker": (quorum(ON, BREAKER, provider=""), {}),
})  # fmt: skip
def test_the_change_of_two_node(text, expected):
    codes = ("QUO001", "QUO002", "QUO003", "QUO004", "QUO007")
    assert {code: said for code in codes if (said := verdict(code, text))} == expected


@table("text, known, expected", {
    "it is missing": (quorum(), (), "without two_node: 1"),
    "it is off": (quorum("two_node: 0"), (), "with two_node: 0"),
    "Proxmox VE": (quorum(), (Proxmox(present=True),), "without a quorum device"),
})  # fmt: skip
def test_what_a_pair_of_nodes_lacks(text, known, expected):
    (finding,) = answers("QUO001", text, *known)
    assert finding.message == f"two-node cluster {expected}"
    assert finding.about == (option("quorum.two_node"),)


def test_corosync_2_counts_the_nodes_of_a_nodelist():
    text = quorum("expected_votes: 2", nodes=1)
    assert verdict("QUO001", text, release=V2) == ""


def test_proxmox_does_not_get_two_node():
    assert verdict("QUO001", quorum(), Proxmox(present=True)) == "warning guided"


@table("nodes, removed", {"two nodes": (2, BREAKER), "four": (4, ON), "an unknown number": (0, ON)})
def test_only_two_nodes_lose_their_tie_breaker(nodes, removed):
    (finding,) = answers("QUO007", quorum(ON, BREAKER, nodes=nodes))
    assert [edit.span.text.strip() for edit in finding.fix.edits] == [removed]


def key(folder=None, **fields):
    return Authkey(
        FileState(AUTHKEY, "file", 0o400, "root", "root", 256)._replace(**fields), folder
    )


OPEN_FOLDER = FileState("/etc/corosync", "folder", 0o757, "root", "root")


@table("facts, expected", {
    "root may write it": ([key(mode=0o600)], "info guided"),
    "the group root may read it": ([key(mode=0o440)], "info guided"),
    "another group has no right": ([key(group="backup")], ""),
    "it may write": ([key(mode=0o420, group="backup")], "error guided"),
    "everybody may write": ([key(mode=0o402)], "error guided"),
    "an open folder, and the cluster's files are unknown": ([key(OPEN_FOLDER)], "error guided"),
    "it is not among them": ([key(OPEN_FOLDER), ClusterFiles()], "error guided"),
    "another rule reports it": ([key(OPEN_FOLDER), ClusterFiles((OPEN_FOLDER,))], ""),
    "a user owns the folder": ([key(OPEN_FOLDER._replace(mode=0o700, owner="admin"))], "error guided"),
})  # fmt: skip
def test_the_access_to_the_key(facts, expected):
    assert verdict("SEC003", CONF, *facts) == expected


@table("file, expected", {
    "an earlier step protects it": ("a.sh", "error guided"),
    "another script may do so later": ("b.sh", "warning guided"),
})  # fmt: skip
def test_a_script_that_opens_the_key(file, expected):
    opening = KeyStep(Source("a.sh", b"chmod 644").whole, 0o644)
    protecting = KeyStep(Source(file, b"chmod 400").whole, 0o400)
    (finding,) = _in_files(HostSetup([opening], [protecting, opening]))
    assert describe("SEC003", finding) == expected


def test_another_script_may_set_the_mode_of_a_new_key():
    copy = KeyStep(Source("a.sh", b"cp").whole, None)
    protecting = KeyStep(Source("b.sh", b"chmod 400").whole, 0o400)
    assert list(_in_files(HostSetup([copy], [copy])))
    assert not list(_in_files(HostSetup([copy], [copy, protecting])))


def test_a_key_that_exists_is_not_missing():
    assert verdict("SEC005", totem("secauth: on"), key()) == ""


ENCRYPTED = totem("secauth: on")


@table("text, release, why, expected", {
    "there is no file": (ENCRYPTED, V3, Missing.NO_FILE, "error guided"),
    "it is a folder": (ENCRYPTED, V3, Missing.NOT_A_FILE, "error guided"),
    "it may exist": (ENCRYPTED, V3, Missing.NO_PERMISSION, "unchecked"),
    "the keyfile may exist": (totem("secauth: on", "keyfile: /a"), V3, Missing.NO_PERMISSION, "unchecked"),
    "the usual key may exist instead":
        (totem("secauth: on", "keyfile: /a"), V3, Missing.NO_FILE, "error guided"),
    "the key is in corosync.conf": (totem("secauth: on", "key: " + "0f" * 128), V3, Missing.NO_FILE, ""),
    "encryption is off": (CONF, V3, Missing.NO_FILE, ""),
    "udpu cannot use it": (udpu("", ENCRYPTED), V3, Missing.NO_FILE, ""),
    "in corosync 2 it can": (udpu("", ENCRYPTED), V2, Missing.NO_FILE, "error guided"),
})  # fmt: skip
def test_a_key_that_was_not_found(text, release, why, expected):
    assert verdict("SEC005", text, release=release, unknown={Authkey: Unknown("", why)}) == expected


@table("text, size, unknown, expected", {
    "it is too short": (ENCRYPTED, 127, {}, [("error guided", True)]),
    "it may be in use": (CONF, 127, {Corosync: UNKNOWN}, [("error guided", False)]),
    "it is not in use": (CONF, 127, {}, [("info guided", False)]),
    "the shortest": (ENCRYPTED, 128, {}, []),
    "the longest": (ENCRYPTED, 4096, {}, []),
})  # fmt: skip
def test_whether_the_size_of_the_key_blocks_corosync(text, size, unknown, expected):
    found = answers("SEC006", text, key(size=size), unknown=unknown)
    assert [(describe("SEC006", item), bool(item.blocks)) for item in found] == expected


def link(number=0, *, connected=False, **fields):
    return KnetLinks((LinkState(2, number, connected, **fields),))


INCOMING, OUTGOING = (
    network(iptables(SOMETIMES.replace("INPUT", chain))) for chain in ("INPUT", "OUTPUT")
)
ALONE, TOGETHER = ring(1, text=CONF), ring(1, 2, text=CONF)
DROPPED = from_beta(arrived=9, passed_firewall=0)


@table("facts, expected", {
    "a rule drops them": ([network(CLOSED)], "error guided"),
    "it is unknown which node this is": ([network(CLOSED, UNKNOWN)], "unchecked"),
    "replies pass": ([network(iptables(REPLIES + DROP))], "warning guided"),
    "a rule may drop them, and the members are unknown": ([INCOMING, link(), DROPPED], "unchecked"),
    "the links are unknown": ([INCOMING, TOGETHER], "unchecked"),
    "the link is up, and the log is unknown": ([INCOMING, TOGETHER, link(connected=True)], "unchecked"),
    "another link is down": ([INCOMING, TOGETHER, link(1)], "unchecked"),
    "this link is down": ([INCOMING, TOGETHER, link()], "warning guided"),
    "a node is missing, and the packets are unknown": ([INCOMING, ALONE], "warning guided"),
    "they were dropped": ([INCOMING, ALONE, DROPPED], "error guided"),
    "they passed": ([INCOMING, ALONE, from_beta(arrived=9, passed_firewall=9)], "warning guided"),
    "those to another port were dropped":
        ([INCOMING, ALONE, from_beta(5406, arrived=9, passed_firewall=0)], "warning guided"),
    "the rule is for outgoing packets": ([OUTGOING, ALONE, link(), DROPPED], "warning guided"),
    "only those are lost": ([OUTGOING, ALONE, link(one_way=True)], "error guided"),
    "but the rule is for incoming ones": ([INCOMING, ALONE, link(one_way=True)], "warning guided"),
    "the rules are unreadable":
        ([network(Firewall(why_unreadable=("nft failed",))), ALONE], "unchecked, unchecked"),
})  # fmt: skip
def test_a_firewall_rule_is_an_error_only_with_evidence(facts, expected):
    assert verdict("FW001", CONF, *facts) == expected


@table("firewall, expected", {
    "there are rules": (CLOSED, "unchecked"),
    "there may be rules": (Firewall(why_unreadable=("nft failed",)), "unchecked"),
    "there are none": (Firewall(), ""),
})  # fmt: skip
def test_a_peer_whose_address_is_unknown(firewall, expected):
    assert verdict("FW001", nodelist(ALPHA, "beta"), network(firewall)) == expected


@table("facts, expected", {
    "it is connected": ([TOGETHER, link(connected=True)], True),
    "it is not": ([TOGETHER, link()], False),
    "the links are unknown": ([TOGETHER], False),
    "the members are unknown": ([link(connected=True)], False),
})  # fmt: skip
def test_whether_a_blocked_link_is_called_still_up(facts, expected):
    (finding,) = answers("FW001", CONF, network(CLOSED), *facts)
    assert ("still up" in finding.why) is expected


OWN_CLOCK = following(line="7F7F0101,,10", sources=0, reachable=0)
UNDECIDED = following(synchronized=False)


@table("code, facts, expected", {
    "a second service is enabled": ("TIM002", [clock(running(), stopped("ntp"))], "warning guided"),
    "it may be enabled": ("TIM002", [clock(running(), stopped("ntp", enabled=None))], ""),
    "it excludes the first":
        ("TIM002", [clock(running(), stopped("ntp", conflicts=("chrony.service",)))], ""),
    "another program may set the clock":
        ("TIM005", [clock(stopped(), other_setters=("ptp4l",))], "unchecked"),
    "timesyncd is masked": ("TIM005", [clock(masked_units=("systemd-timesyncd",))], "warning guided"),
    "the same in a container":
        ("TIM005", [clock(masked_units=("systemd-timesyncd",), container=True)], "unchecked"),
    "chronyd is masked there":
        ("TIM005", [clock(masked_units=("chrony",), container=True)], "warning guided"),
    "chronyd is stopped there": ("TIM005", [clock(stopped(), container=True)], "warning guided"),
    "another unit may start it":
        ("TIM006", [clock(running(enabled=False, runs_outside_unit=True))], "unchecked"),
    "the daemon does not answer": ("TIM007", [clock(running())], "unchecked"),
    "it serves its own clock to nobody": ("TIM007", [OWN_CLOCK, Sockets(())], "warning guided"),
    "the sockets are unknown": ("TIM007", [OWN_CLOCK], ""),
    "its age and the interfaces are unknown": ("TIM007", [LOST], "warning guided"),
    "a source may still answer": ("TIM007", [LOST._replace(daemon_age=9.0)], "unchecked"),
    "one should have answered": ("TIM007", [LOST._replace(daemon_age=10.0)], "warning guided"),
    "it may still select one": ("TIM007", [UNDECIDED._replace(daemon_age=19.0)], "unchecked"),
    "it should have selected one": ("TIM007", [UNDECIDED._replace(daemon_age=20.0)], "warning guided"),
    "it has none to wait for":
        ("TIM007", [following(synchronized=False, sources=0)._replace(daemon_age=1.0)], "warning guided"),
    "the state is unknown": ("TIM008", [clock(running())], ""),
    "the offset is unknown": ("TIM008", [following()], ""),
    "it is tolerated": ("TIM008", [following(offset=0.5)], ""),
    "it is small": ("TIM008", [following(offset=-5.0)], "warning guided"),
    "it is large": ("TIM008", [following(offset=-5.1)], "error guided"),
})  # fmt: skip
def test_what_is_known_about_the_time(code, facts, expected):
    assert verdict(code, CONF, *facts) == expected


@table("fact, first_step", {
    "it is stopped": (clock(stopped(service=Service("chrony"))), "systemctl enable"),
    "it is masked": (clock(masked_units=("chrony",)), "systemctl unmask"),
    "another is masked": (clock(stopped(), masked_units=("ntpsec",)), "systemctl enable"),
    "it has failed": (clock(stopped(failed=True, service=Service("chrony"))), "see why it has failed"),
    "systemd skips it": (clock(skipped("ConditionPathExists=/a")), "meet the condition"),
})  # fmt: skip
def test_what_comes_before_the_start_of_a_time_service(fact, first_step):
    (finding,) = answers("TIM005", CONF, fact)
    assert finding.fix.title.startswith(first_step)
