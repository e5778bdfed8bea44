"""The wanted file and key: what the peers show, which daemon is out of date, and what is proposed."""

import json
import re

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.remote.nodelist import read_nodelist
from hadoctor.engine.apply_rule import apply_rule
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Facts
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.changes import Change, Changes, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.outdated_key import nodes_with_old_key
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.traffic import Flow
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.choose.lost_peers import lost_peers
from hadoctor.repair.choose.new_file import new_file
from hadoctor.repair.choose.wanted import choose
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import check_conf, parse_conf, why_rejected
from hadoctor.repair.plan.cluster import cluster_procedures
from hadoctor.repair.work.actions import (
    CONF,
    Execute,
    Install,
    Need,
    NewKey,
    Reload,
    Require,
    Start,
    WhileStopped,
    flatten,
)
from hadoctor.source import Source
from hadoctor.target import DEFAULT_COROSYNC, DEFAULT_TARGETS
from tests.collect.probe.worlds import world
from tests.lab.mishaps import SAMPLE as SAMPLE_TEXT

from .hosts import KEY, OTHER_KEY, conf, host
from .test_rollouts import actions, finding, procedures

SAMPLE = SAMPLE_TEXT.encode()
NO_TWO_NODE = conf((1, 2))
PAIR = NO_TWO_NODE.replace(b"quorum {", b"quorum {\n  two_node: 1")
UDP = PAIR.replace(b"secauth: on", b"transport: udp")
BOTH = ("n1", "n2")
WRITTEN, CHMOD = (500.0, 500.0), (0.0, 500.0)


def with_link(text, line):
    return text.replace(b"}", b"interface {\nlinknumber: 0\n%s\n}\n}" % line.encode(), 1)


PORT = with_link(PAIR, "mcastport: 5600")


def node(number, text=PAIR, *, runs=PAIR, members=(1, 2), quorate=None, times=(0, 0), **fields):
    """`times` are the mtime and ctime of its key, if they are later than the start of corosync."""
    also, cmap = fields.pop("also", ()), fields.pop("cmap", {})
    plain = host(number, text, runs=runs, members=members, **fields)
    address = {"family": "inet", "local": f"192.0.2.{number}", "prefixlen": 26}
    bridge = {"family": "inet", "local": "172.17.0.1", "prefixlen": 16}
    listed = [
        {"ifname": "docker0", "flags": ["UP"], "addr_info": [bridge]},
        {"ifname": "eth0", "flags": ["UP"], "addr_info": [address]},
    ]
    facts = [read_interfaces(Source("ip-addr.json", json.dumps(listed).encode())), *also]
    if isinstance(key := plain.facts.get(Authkey), Authkey):
        facts.append(key._replace(written_since_start=times[0], changed_since_start=times[1]))
    if runs:
        position = {"nodelist.local_node_pos": "0" if runs == SAMPLE else str(number - 1)}
        facts.append(RunningMap(plain.running.keys | position | cmap))
        facts.append(QuorumState(len(members) > 1 if quorate is None else quorate))
    return host(number, text, runs=runs, members=members, also=facts, **fields)


def alone(number, *arguments, **fields):
    return node(number, *arguments, members=(number,), **fields)


def reloaded(time):
    return Changes((Change(NodeChangeKind.SETTING, time, "corosync was reloaded", "corosync"),))


@pytest.mark.parametrize(
    ("first", "second", "outdated"),
    [
        ({"times": WRITTEN}, {}, ("n1",)),
        ({"times": CHMOD}, {}, ("n1",)),  # or copied with its old mtime
        ({"times": WRITTEN}, {"times": CHMOD}, ("n1",)),
        ({"times": WRITTEN}, {"times": WRITTEN, "also": [reloaded(499.5)]}, ("n1",)),
        ({"times": WRITTEN}, {"times": WRITTEN, "also": [reloaded(400.0)]}, ()),
        ({}, {}, ()),
        ({"times": WRITTEN}, {"key": OTHER_KEY}, ()),
    ],
)
def test_which_daemon_has_the_old_key(first, second, outdated):
    nodes = {"n1": alone(1, **first).facts, "n2": alone(2, **second).facts}
    assert nodes_with_old_key(nodes) == outdated


def test_one_unchanged_key_speaks_for_its_partition():
    three = conf()
    hosts = [node(1, three, runs=three, times=WRITTEN), node(2, three, runs=three)]
    hosts.append(alone(3, three, runs=three, times=WRITTEN))
    assert nodes_with_old_key({item.name: item.facts for item in hosts}) == ("n3",)


REJECTED = [finding("CLU029", *BOTH)]


def test_the_daemon_with_the_old_key_reloads_and_the_other_one_stays():
    planned = procedures(REJECTED, [alone(1, quorate=True, times=WRITTEN), alone(2)])
    assert actions(planned) == [(Require(Need.MEMBERS, ("n1",)), Reload("n1"))]
    assert planned[0].is_proposed


def test_it_restarts_if_a_reload_would_apply_another_edit():
    slow = PAIR.replace(b"totem {", b"totem {\n token: 9000")
    hosts = [alone(1, slow, quorate=True, times=WRITTEN), alone(2, slow, runs=slow)]
    ((_, restart),) = actions(procedures(REJECTED, hosts))
    assert (type(restart), restart.nodes) == (WhileStopped, ("n1",))


@pytest.mark.parametrize("has_quorum", [True, False])
def test_an_outsider_with_the_old_key_restarts(has_quorum):
    planned = procedures(REJECTED, [alone(1, quorate=has_quorum), alone(2, times=WRITTEN)])
    ((_, restart),) = actions(planned)
    assert (restart.nodes, planned[0].is_proposed) == (("n2",), False)


def test_a_touched_key_of_a_working_cluster_changes_nothing():
    assert procedures([], [node(1, times=WRITTEN), node(2, times=WRITTEN)]) == []


@pytest.mark.parametrize(("times", "asks"), [(WRITTEN, [True, True]), (CHMOD, [False])])
def test_members_read_a_newer_key_before_another_node_restarts(times, asks):
    hosts = [alone(1, runs=SAMPLE, quorate=True), alone(2, quorate=True, times=times)]
    planned = procedures([finding("RUN061", "n1")], hosts)
    assert [procedure.is_proposed for procedure in planned] == asks
    assert actions(planned)[-1][-1].nodes == ("n1",)


def test_a_reinstalled_node_is_not_taken_for_the_node_of_the_sample():
    cluster = ClusterContext.derived(alone(2, runs=SAMPLE, quorate=True).facts)
    assert (cluster.local, cluster.peers, cluster.all_are_members) == ("n2", ("n1",), False)


WRONG_BIND = with_link(PAIR, "bindnetaddr: 10.9.9.0")
ASKED = {
    "a new key on one member": ([node(1, key=OTHER_KEY, times=WRITTEN), node(2)], "n2>n1"),
    "two keys, one with quorum": ([alone(1, key=OTHER_KEY), alone(2, quorate=True)], "n2>n1"),
    "two keys, no quorum": ([alone(1), alone(2, key=OTHER_KEY)], "n1>n2"),
    "a key that is not random": ([node(1, key=bytes(256)), node(2)], "n2>n1"),
    "two_node in one file": ([node(1, NO_TWO_NODE, runs=NO_TWO_NODE), node(2)], "n2>n1"),
    "two ports, no quorum": (
        [
            alone(1, PORT, runs=PORT, also=[Changes((Change(NodeChangeKind.FILE, 9, "", CONF),))]),
            alone(2),
        ],
        "n2>n1",
    ),
    "a broken file with a higher version": (
        [node(1, conf((1, 2), config_version=2, version=3), runs=None), alone(2, quorate=True)],
        "n2>n1",
    ),
    "a foreign bindnetaddr": (
        [node(1, WRONG_BIND.replace(b"version: 2", b"version: 3"), runs=None), alone(2)],
        "n2>n1",
    ),
}


def moves(hosts, *, is_reviewed):
    files = [file if is_reviewed else file.without_guess() for file in proposals(hosts)]
    return " ".join(f"{copy.order.origin.node}>{copy.node}" for f in files for copy in f.transfers)


@pytest.mark.parametrize(("hosts", "expected"), ASKED.values(), ids=ASKED)
def test_only_a_person_gets_the_probable_version(hosts, expected):
    assert (moves(hosts, is_reviewed=True), moves(hosts, is_reviewed=False)) == (expected, "")


def test_nothing_is_proposed_for_a_change_under_way_or_without_all_nodes():
    slow = PAIR.replace(b"totem {", b"totem {\n token: 9000")
    assert moves([node(1), node(2, slow, runs=slow)], is_reviewed=True) == ""
    three = conf()
    unseen = [alone(1, three, runs=three), alone(2, three, runs=three, key=OTHER_KEY)]
    assert moves(unseen, is_reviewed=True) == ""


def test_members_reload_if_the_key_that_all_get_is_new_too():
    hosts = [node(1, times=WRITTEN), node(2, key=OTHER_KEY, times=WRITTEN)]
    (proposal,) = proposals(hosts)
    assert actions(cluster_procedures(proposal.transfers, hosts, (), ()))[0][-1] == Reload("n1")


@pytest.mark.parametrize("text", [None, b"", PAIR[:60], SAMPLE])
def test_a_node_without_a_usable_file_gets_that_of_its_peer(text):
    assert moves([alone(1, quorate=True), node(2, text, runs=None)], is_reviewed=False) == "n1>n2"


def hosts_file(*names):
    lines = (f"192.0.2.{number} {name}\n" for number, name in enumerate(names, 1))
    return Hosts(Source("hosts", "".join(lines).encode()))


@pytest.mark.parametrize(
    ("lost", "peers"),
    [
        (node(2, None), ("n1",)),
        (node(2, SAMPLE), ("n1",)),
        (alone(2, SAMPLE, runs=SAMPLE, also=[hosts_file("n1", "n2", "db1", "n3")]), ("n1", "n3")),
        (node(2, b"", runs=None, also=[hosts_file("n2", "backup")]), ()),
        (node(2, also=[hosts_file("n1", "n2", "n3")]), ()),
    ],
)
def test_the_peers_of_a_node_without_a_nodelist(lost, peers):
    assert lost_peers(lost.facts) == peers


def test_no_peers_without_a_host_name():
    assert lost_peers(Facts({Hosts: hosts_file("n1")})) == ()
    assert lost_peers(Facts({Hosts: hosts_file("n1"), Identity: Identity("n2")})) == ("n1",)


def proposed(findings, hosts):
    """Returns the steps of the only procedure, and the new file of each node that gets one."""
    (procedure,) = procedures(findings, hosts)
    assert procedure.is_proposed
    steps = list(flatten(actions([procedure])[0]))
    installs = [step for step in steps if isinstance(step, Install) and step.path == CONF]
    assert not any(why_rejected(step.content.after, DEFAULT_COROSYNC) for step in installs)
    return steps, {
        name: parse_conf(step.content.after, DEFAULT_TARGETS)
        for step in installs
        for name in step.nodes
    }


def kinds(steps):
    return [type(step) for step in steps]


def on_host(host, code):
    (found,) = apply_rule(rule_of(code), host.facts)
    return Reported(code, "", found.severity, found, on=(host.name,))


def in_file(text, code):
    return [item for item in check_conf(text, DEFAULT_COROSYNC) if item.code == code]


@pytest.mark.parametrize("text", [UDP, with_link(UDP, "mcastaddr: 239.192.2.214")])
def test_a_free_multicast_address(text):
    group = "239.192.2.214"
    paths = PacketPaths(foreign_flows=(Flow("192.0.2.50", 5404, group, 5405, 9),))
    cmap = {"totem.interface.0.mcastaddr": group}
    hosts = [node(number, text, runs=text, cmap=cmap, also=[paths]) for number in (1, 2)]
    steps, files = proposed([finding("NET353", *BOTH)], hosts)
    (address,) = {files[name].links[0].mcastaddr.text for name in BOTH}
    assert address.startswith("239.192.")
    assert address != group
    assert [step.nodes for step in steps if isinstance(step, WhileStopped)] == [BOTH]
    block, unblock = (step for step in steps if isinstance(step, Execute))
    assert "192.0.2.50" in block.do
    assert (block.undo, steps[-1]) == (unblock.do, unblock)
    # Only a ring that still works can be stopped without the filter.
    for severity, count in ((Severity.ERROR, 1), (Severity.WARNING, 2)):
        (procedure,) = procedures([finding("NET353")._replace(severity=severity)], hosts)
        assert len(procedure.rollouts) == count


def test_an_invalid_multicast_address_gives_way_to_the_running_one():
    wrong, good = (with_link(UDP, f"mcastaddr: {text}") for text in ("10.0.0.9", "239.1.1.1"))
    hosts = [alone(1, wrong, runs=good, quorate=True), node(2, wrong, runs=None)]
    steps, files = proposed(in_file(wrong, "TOT003"), hosts)
    assert files["n2"].links[0].mcastaddr.text == "239.1.1.1"
    assert kinds(steps) == [Require, Install, Start]


def test_a_comment_behind_the_addresses_goes_without_a_stop_of_the_running_node():
    wrong = re.sub(rb"ring0_addr: .*", rb"\g<0> # first network", PAIR)
    hosts = [alone(1, wrong, quorate=True), node(2, wrong, runs=None)]
    errors = [
        item for item in check_conf(wrong, DEFAULT_COROSYNC) if item.severity is Severity.ERROR
    ]
    steps, files = proposed(errors, hosts)
    assert [hosts[0].drift(files[name]) for name in BOTH] == [(), ()]
    assert kinds(steps) == [Require, Install, Start]


def test_the_members_stop_for_an_address_that_a_reload_has_refused():
    old = conf()
    new = old.replace(b"192.0.2.3", b"192.0.2.31")
    hosts = [node(1, new, runs=old), node(2, new, runs=old), alone(3, new, runs=new)]
    (steps,) = actions(procedures([finding("CLU025", "n1", "n2")], hosts))
    stops = [step.nodes for step in flatten(steps) if isinstance(step, WhileStopped)]
    assert stops == [("n1", "n2", "n3")]


def test_two_node_is_set_while_a_node_stays_down():
    def hosts(*, unclean):
        nodes = (NodeState("n1", True), NodeState("n2", False, unclean=unclean))
        state = ClusterState("n1", nodes=nodes, fencing_enabled=True)
        return [
            alone(1, NO_TWO_NODE, runs=NO_TWO_NODE, also=[state]),
            node(2, NO_TWO_NODE, runs=None),
        ]

    missing = in_file(NO_TWO_NODE, "QUO001")
    steps, files = proposed(missing, hosts(unclean=False))
    assert kinds(steps) == [Require, Install, Reload]
    assert [files[name].votes.two_node for name in BOTH] == [True, True]
    assert procedures(missing, hosts(unclean=True)) == []


def test_an_ignored_bindnetaddr_is_corrected_without_a_restart():
    wrong, good = (with_link(UDP, f"bindnetaddr: {text}") for text in ("192.0.2.64", "192.0.2.0"))
    hosts = [node(1, good, runs=good), node(2, wrong, runs=wrong)]
    steps, files = proposed([on_host(hosts[1], "NET006")], hosts)
    assert kinds(steps) == [Require, Install]
    assert {name: file.source.data for name, file in files.items()} == {"n2": good}


def test_ringnumber_needs_no_restart():
    text = PAIR.replace(b"}", b"interface {\nringnumber: 0\n}\n}", 1)
    assert node(1, text).drift(node(1, text).conf) == ()


NO_NODELIST = b"totem {\nversion: 2\ncluster_name: shop\n}\n"


@pytest.mark.parametrize(("key", "new_keys"), [(KEY, 0), (None, 1)])
def test_a_whole_new_file(key, new_keys):
    hosts = [node(1, b"", runs=None), node(2, None, runs=None, key=key)]
    steps, files = proposed([finding("COR008", "n1")], hosts)
    nodes = [(item.label, item.addresses[0].text) for item in files["n2"].nodes]
    assert nodes == [("n1", "192.0.2.1"), ("n2", "192.0.2.2")]
    assert (files["n1"].text("totem.cluster_name"), files["n1"].votes.two_node) == (
        "hacluster",
        True,
    )
    contents = [type(step.content) for step in steps if isinstance(step, Install)]
    assert (contents.count(NewKey), type(steps[-1])) == (new_keys, Start)


MULTICAST = b"""# ours
totem {
\tversion: 2
\ttoken: 9000
\tinterface {
\t\tringnumber: 0
\t\tbindnetaddr: 192.0.2.0
\t\tmcastaddr: 239.255.1.1
\t}
}
logging {
\tto_logfile: yes
\tlogfile: /var/log/corosync/own.log
}
quorum {
\tprovider: corosync_votequorum
\texpected_votes: 2
}"""


@pytest.mark.parametrize("second_has_it", [True, False])
@pytest.mark.parametrize("text", [NO_NODELIST, MULTICAST], ids=["bare", "multicast"])
def test_a_missing_nodelist_is_inserted(text, second_has_it):
    hosts = [node(1, text, runs=None), node(2, text if second_has_it else None, runs=None)]
    steps, files = proposed([finding("COR008", "n1")], hosts)
    for file in (files["n1"], files["n2"]):
        assert [item.addresses[0].text for item in file.nodes] == ["192.0.2.1", "192.0.2.2"]
        assert set(text.splitlines()) <= set(file.source.data.splitlines())
        assert (file.votes.two_node, file.crypto.is_enabled) == (True, False)
    assert isinstance(steps[-1], Start)


@pytest.mark.parametrize(("nodes", "is_written"), [("n1 n2", True), ("n1 n2 n3", False)])
def test_a_new_file_keeps_the_name_and_the_nodes_of_the_cib(nodes, is_written):
    lines = [f"node {number}: {name}" for number, name in enumerate(nodes.split(), 7)]
    text = "\n".join([*lines, "property cluster-name=gfs", ""]).encode()
    cib = from_bytes("cluster.crm", text, DEFAULT_TARGETS).facts.get(Pacemaker)
    written = new_file([node(number, None, runs=None, also=[cib]) for number in (1, 2)])
    assert bool(written) is is_written
    if written:
        assert all(line in written[0] for line in (b"cluster_name: gfs", b"nodeid: 8"))
        assert b"/var/log" not in written[0]


@pytest.mark.parametrize(
    ("nodes", "keeps_it"), [("node 1: n1", False), ("node 1: n1\nnode 2: n2", True)]
)
def test_only_a_real_cluster_keeps_the_name_of_the_sample(nodes, keeps_it):
    text = f"{nodes}\nproperty cluster-name=debian\n".encode()
    cib = from_bytes("cluster.crm", text, DEFAULT_TARGETS).facts.get(Pacemaker)
    written = new_file([node(number, None, runs=None, also=[cib]) for number in (1, 2)])
    assert (b"cluster_name: debian" in written[0]) is keeps_it


def test_the_member_with_the_old_cipher_reloads():
    new = PAIR.replace(b"secauth: on", b"crypto_cipher: aes128\ncrypto_hash: sha256")
    old = new.replace(b"aes128", b"aes256")
    hosts = [alone(1, new, runs=old, quorate=True), alone(2, new, runs=new)]
    assert actions(procedures(REJECTED, hosts)) == [(Require(Need.MEMBERS, ("n1",)), Reload("n1"))]


def test_nodes_that_all_run_with_a_dead_address_restart_together():
    steps, _ = proposed([finding("RUN016", *BOTH)], [alone(1), alone(2)])
    assert [(type(step), step.nodes) for step in steps] == [(WhileStopped, BOTH)]


@pytest.mark.parametrize(("line", "count"), [("", 1), ("mcastport: 5600", 0)])
def test_a_correction_that_can_wait_activates_no_other_edit(line, count):
    text = with_link(PAIR, line).replace(b"totem {", b"totem {\ntokn: 9000")
    hosts = [node(number, text, runs=with_link(PAIR, "mcastport: 5405")) for number in (1, 2)]
    assert len(procedures(in_file(text, "COR005"), hosts)) == count


@pytest.mark.parametrize(("reached", "is_chosen"), [((1, 2, 3), True), ((1, 2), False)])
def test_without_a_nodelist_the_members_show_whether_all_were_reached(reached, is_chosen):
    text = NO_NODELIST.replace(b"}", b"secauth: on\n}")
    hosts = [node(number, text, runs=text, members=(1, 2, 3), key=None) for number in reached]
    assert bool(choose(hosts, [finding("SEC005")], ["SEC005"])) is is_chosen


def test_a_running_cluster_gets_its_own_settings_back():
    hosts = [node(number, None, runs=PORT) for number in (1, 2)]
    steps, files = proposed([finding("RUN027", *BOTH)], hosts)
    assert kinds(steps) == [Require, Install]
    assert hosts[0].drift(files["n1"]) == ()


def test_a_new_key_only_if_no_node_has_one():
    missing = [finding("SEC005", "n1")]
    steps, _ = proposed(missing, [node(1, key=None), node(2, key=b"short")])
    assert (steps[1].content, steps[2]) == (NewKey("n1"), Reload("n1"))
    assert procedures(missing, [node(1, key=None), node(2)]) == []


@pytest.mark.parametrize(("error", "starts"), [("", 1), ("libknet.so.1 is missing", 0)])
def test_no_start_that_would_fail_as_before(error, starts):
    unit = Services((Service("corosync", loader_error=error),))
    hosts = [node(1, runs=None), node(2, runs=None, also=[unit])]
    assert len(procedures([finding("RUN017", *BOTH)], hosts)) == starts


@pytest.mark.parametrize(("text", "names"), [(SAMPLE, []), (PAIR, ["n1", "n2"])])
def test_the_sample_file_names_no_node(text, names):
    assert [entry.name for entry in read_nodelist(world({CONF: text}))] == names
