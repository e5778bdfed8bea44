"""Rules propose an edit of corosync.conf where the evidence points one way, and only there."""

import json
import re

import pytest

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.probe.files.permissions import cluster_files
from hadoctor.edit import apply
from hadoctor.engine.apply_rule import RuleCrash, apply_rule
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.files import AUTHKEY, Authkey
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.facts.node.next_boot import NextBoot, UnappliedAddress
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.routing import Route
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.traffic import Flow
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Applicability, Finding
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC, DEFAULT_TARGETS
from tests.collect.probe.worlds import CONF, world
from tests.diagnosis.recorded import diagnosed, recorded

ALPHA, BETA = "10.0.0.1", "10.0.0.2"
HOSTS = {"alpha": ALPHA, "beta": BETA}
ROUTE = Route(0, ALPHA, BETA)


def findings(code, text, *more, own=(ALPHA,), hosts=HOSTS, dynamic=False, target=DEFAULT_COROSYNC):
    """The findings on the host alpha, which has an interface for each item of `own`."""
    ethernet = {"flags": ["UP"], "link_type": "ether", "address": "02:00:00:00:00:01"}
    nics = [
        {
            "ifname": f"eth{n}",
            "addr_info": [{"local": ip, "prefixlen": 24, "dynamic": dynamic}],
            **ethernet,
        }
        for n, ip in enumerate(own)
    ]
    names = {*HOSTS, *re.findall(r"(?:name|_addr): ([a-z]+)", text)}
    known = (
        read_interfaces(Source("ip", json.dumps(nics).encode())),
        Identity("alpha", "alpha"),
        Names(tuple(Answer(name, tuple(hosts.get(name, "").split())) for name in names)),
        Hosts(Source("hosts", "".join(f"{ip} {name}\n" for name, ip in hosts.items()).encode())),
        NextBoot(),
        RunningMap({}),
        *more,
    )
    facts = corosync_subject(Source("corosync.conf", text.encode()), target).facts
    facts = facts.with_(
        {type(fact): fact for fact in known} | {Authkey: Unknown("", Missing.NO_FILE)}
    )
    answers = list(apply_rule(rule_of(code), facts))
    assert not [answer for answer in answers if isinstance(answer, RuleCrash)]
    return [answer for answer in answers if isinstance(answer, Finding)]


def result_of(fix):
    if not (fix and fix.evidence):
        return None
    assert fix.applicability is Applicability.GUIDED
    return apply(fix.edits[0].span.source.data, [*fix.edits]).decode()


def proposal(code, text, *more, **host):
    return result_of(findings(code, text, *more, **host)[0].fix)


def nodelist(alpha, beta):
    return re.sub(r"10\.0\.0\.\d", lambda match: alpha if match[0] == ALPHA else beta, CONF)


def totem(*lines, text=CONF):
    return text.replace("version: 2", "\n".join(("version: 2", *lines)))


def udp(line, text=CONF):
    return totem("transport: udp", "interface {", line, "}", text=text)


NO_NAMES = {"hosts": {}}


@pytest.mark.parametrize(("code", "alpha", "beta", "host"), [
    ("NET031", "10.0.0.77", BETA, NO_NAMES),
    ("NET031", "10.0.0.77", BETA, {"own": (ALPHA, "10.0.0.100")}),
    ("NET031", "10.9.0.1", BETA, {"own": ("10.5.0.1", ALPHA), **NO_NAMES}),
    ("NET031", "10.9.0.1", "10.9.0.2", {}),
    ("NET005", "10.9.0.1", "10.9.0.2", {"target": COROSYNC_2}),
    ("NET031", BETA, ALPHA, {}),
    ("NET021", BETA, ALPHA, {"hosts": {**HOSTS, "alpha": "127.0.1.1"}}),
    ("COR010", ALPHA, ALPHA, {}),
    ("COR010", BETA, BETA, NO_NAMES),
    ("NET003", "127.0.0.1", BETA, NO_NAMES),
    ("NET003", "127.0.0.1", "127.0.0.1", {}),
    ("NET004", ALPHA, "localhost", {"hosts": {**HOSTS, "localhost": "127.0.0.1"}}),
    ("NET009", ALPHA, "btea", {}),
    ("NET014", ALPHA, "10.0.0.255", {}),
    ("NET018", "10.0.0,1", BETA, {}),
])  # fmt: skip
def test_wrong_addresses_are_corrected(code, alpha, beta, host):
    assert proposal(code, nodelist(alpha, beta), **host) == CONF


@pytest.mark.parametrize(("code", "alpha", "beta", "host"), [
    ("NET031", "10.0.0.77", BETA, {"dynamic": True}),
    ("NET031", "10.0.0.77", BETA, {"own": (ALPHA, "10.0.0.100"), **NO_NAMES}),
    ("NET031", ALPHA, BETA, {"own": ("10.0.0.77",)}),
    ("NET031", "10.9.0.1", "10.9.0.2", {"own": (ALPHA, None)}),
    ("NET031", "10.9.0.1", "10.9.0.2", {"own": (ALPHA, "10.5.0.1"), **NO_NAMES}),
    ("NET031", BETA, ALPHA, NO_NAMES),
    ("NET021", ALPHA, BETA, {"own": (ALPHA, BETA)}),
    ("COR010", ALPHA, ALPHA, NO_NAMES),
    ("COR010", ALPHA, ALPHA, {"hosts": {"beta": "10.5.0.2"}}),
    ("NET004", "alpha", BETA, {"hosts": {"alpha": "127.0.1.1"}}),
    ("NET009", ALPHA, "beta", NO_NAMES),
])  # fmt: skip
def test_an_address_stays_if_the_host_may_be_wrong_or_cannot_tell(code, alpha, beta, host):
    assert proposal(code, nodelist(alpha, beta), **host) is None


def test_an_address_of_the_network_configuration_stays():
    boot = NextBoot(unapplied_addresses=(UnappliedAddress(BETA, "/etc/network/interfaces"),))
    assert proposal("COR010", nodelist(BETA, BETA), boot) is None


def test_a_stale_hosts_file_does_not_change_a_possible_address():
    assert proposal("NET031", nodelist("10.0.0.77", BETA), hosts={"beta": "10.0.0.9"}) == CONF


@pytest.mark.parametrize(
    ("sender", "is_member", "expected"),
    [(BETA, False, CONF), (BETA, True, None), ("10.0.0.9", False, None)],
)
def test_an_absent_node_sends_from_the_address_of_its_name(sender, is_member, expected):
    paths = PacketPaths(
        (PacketPath("beta", 2, ROUTE, 5405, is_member),), (Flow(sender, 5405, ALPHA, 5405, 9),)
    )
    assert proposal("NET353", nodelist(ALPHA, "10.0.0.20"), paths) == expected


def test_a_wrong_name():
    assert proposal("COR010", CONF.replace("alpha", "beta"), **NO_NAMES) == CONF
    text = CONF.replace("alpha", "alhpa")
    assert proposal("NET013", text) == CONF
    assert proposal("NET013", text, hosts={**HOSTS, "alhpa": ALPHA}) is None
    assert proposal("NET013", text, Identity("alpha", "alhpa")) is None


def test_bindnetaddr_gets_the_only_network_that_can_be_meant():
    wrong, right, bare = (
        "bindnetaddr: 10.9.0.0",
        "bindnetaddr: 10.0.0.0",
        CONF.partition("nodelist")[0],
    )
    both = ("10.5.0.1", ALPHA)
    assert proposal("NET006", udp(wrong), own=both) == udp(right)
    assert proposal("NET006", udp(wrong, bare), target=COROSYNC_2) == udp(right, bare)
    assert proposal("NET006", udp(wrong, bare), target=COROSYNC_2, own=both) is None


GROUP, OTHER_GROUP = (Flow(BETA, 5404, f"239.1.1.{n}", 5405, 3) for n in (1, 2))
KNET, MULTICAST = Flow(BETA, 5415, ALPHA, 5415, 3), udp("mcastaddr: 239.1.1.9")


@pytest.mark.parametrize(("text", "flows", "line"), [
    (MULTICAST, [GROUP, GROUP], "mcastaddr: 239.1.1.1"),
    (CONF, [KNET], "mcastport: 5415"),
    (MULTICAST, [GROUP, OTHER_GROUP], ""),
    (MULTICAST, [GROUP, None], ""),
    (MULTICAST, [KNET], ""),
    (MULTICAST, [GROUP._replace(source_port=40000)], ""),
    (totem("transport: udp"), [GROUP], ""),
    (CONF, [GROUP], ""),
])  # fmt: skip
def test_a_node_listens_where_all_others_send(text, flows, line):
    paths = (
        PacketPath(f"n{n}", n, ROUTE, 5405, arrived=0 if flow else 3, misdirected=flow)
        for n, flow in enumerate(flows, 2)
    )
    new = proposal("RUN350", text, PacketPaths(tuple(paths)))
    assert line in new if line else new is None


@pytest.mark.parametrize(("code", "value"), [("TOT003", "10.0.0.9"), ("NET018", "239.1.1,1")])
def test_an_invalid_mcastaddr_is_replaced_alike_on_all_nodes(code, value):
    text = udp(f"mcastaddr: {value}")
    assert "mcastaddr: 239.192." in proposal(code, text) == proposal(code, text, own=(BETA,))
    assert proposal(code, text.replace("udp", "knet")) is None


@pytest.mark.parametrize(
    ("release", "transport"), [(DEFAULT_COROSYNC, "knet"), (COROSYNC_2, "udpu")]
)
def test_a_network_without_multicast_gets_a_unicast_transport(release, transport, monkeypatch):
    nodes = recorded("no-multicast")
    monkeypatch.setattr(
        "tests.diagnosis.recorded.DEFAULT_TARGETS", DEFAULT_TARGETS._replace(corosync=release)
    )
    (fix,) = (one.finding.fix for one in diagnosed(nodes).report.findings if one.code == "CLU024")
    assert f"transport: {transport}\n" in result_of(fix)
    assert "mcastaddr" not in result_of(fix)


@pytest.mark.parametrize("transport", ["udp", "knet"])
def test_a_node_that_waits_for_all_mentions_multicast(transport):
    running = RunningMap({"totem.transport": transport, "totem.interface.0.mcastaddr": "239.1.1.1"})
    quorum = QuorumState(quorate=False, expected=2, total=1, quorum=1, flags=("WaitForAll",))
    (finding,) = findings("RUN002", CONF, running, quorum)
    assert ("multicast" in finding.data.way_out) == (transport == "udp")


@pytest.mark.parametrize(("old", "new"), [(1, 2), (2, 1), (1, 0), (2, 70000)])
def test_a_bad_nodeid_gets_the_free_one(old, new):
    assert proposal("COR023", CONF.replace(f"nodeid: {old}", f"nodeid: {new}")) == CONF


def test_a_generated_nodeid_has_no_edit():
    text = re.sub(r"nodeid: \d", "", totem("transport: udpu", text=nodelist(ALPHA, ALPHA)))
    assert proposal("COR023", text) is None


def test_a_missing_keyfile_gives_way_to_the_usual_key():
    text, right = totem("secauth: on", "keyfile: /etc/corosync/autkey"), totem("secauth: on")
    conf = {"/etc/corosync/corosync.conf": text}
    assert proposal("SEC005", text, cluster_files(world(conf))) is None
    files = cluster_files(world({**conf, AUTHKEY: bytes(range(256))}))
    assert proposal("SEC005", text, files) == right
    assert not findings("SEC005", right, files)


@pytest.mark.parametrize(("code", "text", "expected"), [
    ("COR001", CONF.replace("}\n", "", 1), CONF),
    ("COR001", CONF + "quorum {\n", CONF + "quorum {\n}\n"),
    ("COR013", CONF + "}\n", CONF),
    ("COR013", CONF.replace("    node {\n", "", 1), None),
    ("COR013", CONF.replace("totem {\n", ""), None),
    ("COR018", totem("transport: kent"), totem("transport: knet")),
    ("COR018", totem("transport: carrier"), None),
])  # fmt: skip
def test_braces_and_misspelt_values(code, text, expected):
    assert proposal(code, text) == expected


def test_a_floating_address_is_not_proposed_for_the_ring():
    text = b"primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.100\n"
    cib = from_bytes("cluster.crm", text, DEFAULT_TARGETS).facts.get(Pacemaker)
    assert proposal("NET031", CONF, own=("10.0.0.100",), hosts={})
    assert proposal("NET031", CONF, cib, own=("10.0.0.100",), hosts={}) is None
