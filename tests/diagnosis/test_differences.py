"""How a sick node differs from healthy ones, and a node from its saved facts."""

import json
from string import Formatter
from typing import NamedTuple

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts, saved_kinds
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.diagnosis.comparison.differences import _is_secret
from hadoctor.diagnosis.comparison.items import SnapshotItem, items_of_facts
from hadoctor.diagnosis.comparison.saved_facts import MismatchError, compare_with_saved
from hadoctor.facts.compared import COMPARISON_SPECS
from hadoctor.report.fold import fold
from hadoctor.util.masks import Masks

from .recorded import causes, diagnosed, recorded

FILTER = "net.ipv4.conf.eth0.arp_filter"
CIB = """<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes/><resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="a"><nvpair id="b" name="ip" value="10.10.0.100"/>
<nvpair id="c" name="passwd" value="{}"/><nvpair id="d" name="nic" value="{}"/></instance_attributes>
</primitive></resources><constraints/></configuration><status/></cib>"""


def with_inventory(name, part="network", **values):
    nodes = recorded(name)
    for node, value in values.items():
        nodes[node]["facts"]["Inventory"] = {part: value}
    return nodes


def leads(nodes, **options):
    return [lead.text for one in diagnosed(nodes, **options).report.causes for lead in one.leads]


def compared(now, then):
    saved = {f"{name}.json": load_facts(json.dumps(one).encode()) for name, one in then.items()}
    report, snapshots, *_ = diagnosed(now)
    return {one.node: one for one in compare_with_saved(snapshots.members, report.causes, saved)}


def texts(now, then):
    return [one.text for one in compared(now, then)["n1"].differences]


def test_declarations_name_real_fields():
    assert set(saved_kinds()) >= set(COMPARISON_SPECS)
    for kind, declared in COMPARISON_SPECS.items():
        named = {name for _, name, _, _ in Formatter().parse(declared.title) if name}
        named |= {name for name, field in declared.fields.items() if not field.convert}
        assert named <= set(kind._fields), kind


def test_a_fact_without_a_declaration_is_compared_without_its_numbers():
    class HugePages(NamedTuple):
        defrag_mode: str
        faults: int

    ((_, items),) = items_of_facts(NodeSnapshot("n1", 0, {}, {HugePages: HugePages("always", 7)}))
    assert [(one.label, one.value) for one in items] == [("huge pages, defrag mode", "always")]


@pytest.mark.parametrize(
    ("fault", "values", "expected"),
    [
        ("cut-off", "001", [f"sysctl {FILTER}: 1 on n3, but 0 on n1 and n2"]),
        ("cut-off", "012", []),
        ("cut-off", "100", []),
        ("healthy", "001", []),
    ],
)
def test_only_what_sets_the_sick_node_apart(fault, values, expected):
    given = {f"n{n}": {FILTER: value} for n, value in enumerate(values, 1)}
    assert leads(with_inventory(fault, **given)) == expected


def test_own_addresses_are_no_difference():
    routes = {f"n{n}": [f"route default via 10.10.0.254 src 10.10.0.{n}"] for n in (1, 2, 3)}
    routes["n3"].append("route blackhole 10.10.0.0/25")
    assert leads(with_inventory("cut-off", "routing", **routes)) == [
        "route blackhole 10.10.0.0/25: on n3, but not on n1 and n2"
    ]


@pytest.mark.parametrize(
    ("package", "shown"),
    [
        ("libknet1", True),
        ("nftables", True),
        ("hadoctor", False),
        ("perl", False),
        ("corosync-qnetd", False),
        ("resource-agents", False),
    ],
)
def test_only_packages_that_the_failing_part_uses(package, shown):
    old, new = ({package: version} for version in "12")
    found = leads(with_inventory("cut-off", "packages", n1=old, n2=old, n3=new))
    assert found == [f"package {package}: 2 on n3, but 1 on n1 and n2"] * shown


@pytest.mark.parametrize(("point", "shown"), [("/dev/shm", 1), ("/mnt/backup", 0)])
def test_only_mounts_that_the_failing_part_uses(point, shown):
    nodes = with_inventory("cut-off", "mounts", n1={}, n2={}, n3={point: "tmpfs, ro"})
    assert len(leads(nodes)) == shown


def test_a_node_against_its_saved_facts():
    then, now = (with_inventory("healthy", n1={FILTER: value}) for value in "01")
    now["n1"]["texts"]["hosts"]["text"] += "10.1.1.1 db # new\n# a comment\n"
    assert set(texts(now, then)) == {
        f"sysctl {FILTER}: 1 (was 0)",
        "/etc/hosts, line '10.1.1.1 db': new",
    }
    assert texts(then, then) == []


@pytest.mark.parametrize(("start", "count"), [("00", 1), ("52", 0)])
def test_a_hardware_address_counts_unless_it_may_be_random(start, count):
    now, then = recorded("healthy"), recorded("healthy")
    for nodes, end in ((now, "01"), (then, "02")):
        listed = [{"ifname": "eth0", "link_type": "ether", "address": f"{start}:11:22:33:44:{end}"}]
        nodes["n1"]["texts"]["ip-addr.json"]["text"] = json.dumps(listed)
    assert len(texts(now, then)) == count


def test_what_an_older_release_did_not_save_is_not_compared():
    now, then = with_inventory("healthy", n1={FILTER: "1"}), recorded("healthy")
    now["n1"]["facts"]["Identity"]["cloud"] = "aws"
    then["n1"]["facts"]["Identity"].pop("cloud", None)
    then["n1"]["facts"]["RunningMap"] = {"unknown": "no answer"}
    found = compared(now, then)["n1"]
    assert (found.differences, found.not_compared) == ((), ("corosync's map", "inventory"))
    then["n1"]["facts"]["Identity"]["cloud"] = ""
    assert texts(now, then) == ["cloud: aws (was empty)"]


def test_the_cib_without_secrets_and_without_what_moves():
    routes = ["route 10.2.0.0/16 via 10.10.0.254 src 10.10.0.100"]
    now, then = (with_inventory("healthy", "routing", n1=one) for one in (routes, []))
    for nodes, values in ((now, ("hunter2-x", "eth1")), (then, ("*********", "eth0"))):
        nodes["n1"]["texts"]["cib.xml"] = {"origin": "cibadmin", "text": CIB.format(*values)}
    now["n1"]["texts"]["hosts"]["text"] += "10.1.1.1 hunter2-x\n"
    assert texts(now, then) == ["CIB, 'vip': nic changes from 'eth0' to 'eth1'"]


@pytest.mark.parametrize(
    ("label", "value", "is_secret"),
    [
        pytest.param("unit passwd", "", True, id="its name"),
        pytest.param("options", "a ***", True, id="masked on its node"),
        pytest.param("map totem.key", "", True, id="the key"),
        pytest.param("options", "-v3 -l authPriv -a SHA -A summerrain", True, id="in its value"),
        pytest.param("options", "-v3 -l authPriv -a SHA", False, id="options without one"),
        pytest.param("mount cifs://a:summerrain@b/c", None, True, id="in its label"),
        pytest.param("export DB_PW=summerrain", None, True, id="a setting in its label"),
        pytest.param("note password: summer7rain", None, True, id="a phrase in its label"),
        pytest.param("options", "hunter2-x", True, id="a password of the CIB"),
        pytest.param("map totem.token", "3000", False, id="a timeout"),
    ],
)
def test_what_makes_an_item_secret(label, value, is_secret):
    masks = Masks([CIB.format("hunter2-x", "eth0").encode()])
    assert _is_secret(SnapshotItem(label, value), masks) is is_secret


def test_a_password_is_not_compared_but_the_token_timeout_is():
    now, then = recorded("healthy"), recorded("healthy")
    for nodes, number in ((now, 2000), (then, 1000)):
        own = nodes["n1"]["texts"]
        own["default/corosync"] = {"origin": "/etc/default/corosync", "text": f"PASSWORD={number}"}
        conf = own["corosync.conf"]
        conf["text"] = conf["text"].replace("token: 1000", f"token: {number}")
    assert texts(now, then) == ["corosync.conf, totem.token: 2000 (was 1000)"]


def test_the_facts_of_another_node_or_cluster():
    nodes = recorded("healthy")
    with pytest.raises(MismatchError, match="facts of n2, not of n1"):
        compared({"n1": nodes["n1"]}, {"n2": nodes["n2"]})
    other = json.loads(json.dumps(nodes["n1"]))
    conf = other["texts"]["corosync.conf"]
    conf["text"] = conf["text"].replace("10.10.", "10.20.")
    assert texts(nodes, {"n1": other})
    other["facts"]["Identity"]["machine"] = "0123"
    with pytest.raises(MismatchError, match="another cluster"):
        compared(nodes, {"n1": other})


def test_another_cluster_name_is_why_the_multicast_addresses_differ():
    nodes = recorded("no-multicast")
    for node in nodes.values():
        conf = node["texts"]["corosync.conf"]
        conf["text"] = conf["text"].replace("mcastaddr: 239.192.10.1", "")
        node["facts"]["RunningMap"]["keys"]["totem.interface.0.mcastaddr"] = "239.192.2.214"
    conf["text"] = conf["text"].replace(
        "cluster_name: lab", "token_coefficient: 9\ncluster_name: b"
    )
    nodes["n3"]["facts"]["RunningMap"]["keys"] |= {
        "totem.cluster_name": "b",
        "totem.token_coefficient": "9",
        "totem.interface.0.mcastaddr": "239.192.0.98",
    }
    found = diagnosed(nodes)
    assert causes(found)[0] == "CLU001 n3"
    (shown,) = fold(one for one in found.report.findings if one.code == "CLU001")
    message = shown.reported.finding.message
    assert message.startswith("totem.cluster_name is 'b'")
    assert message.endswith("multicast addresses differ too: 239.192.0.98 and 239.192.2.214")
    assert shown.reported.finding.why.endswith("also differ in token_coefficient")
    assert len(shown.covered) == 1
