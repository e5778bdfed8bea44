"""What the rules claim about the scheduler, shown with crm_simulate. Most tests compare the finding with
the outcome, for a mistake and for its correction."""

import pytest

from tests.differential.scheduler import simulator
from tests.vendors.clusters import Simulation, problems, variant

pytestmark = pytest.mark.real

both = pytest.mark.parametrize("wrong", [True, False])
PLAIN = "node 1: a\nnode 2: b\nproperty stonith-enabled=false\n"
X = "primitive x Dummy op monitor interval=10"
VIP = "primitive vip IPaddr2 params ip=10.0.0.9\n"


@pytest.fixture
def simulate(each_stack, tmp_path):
    """Returns the simulation of a text, and hadoctor's codes for that release of Pacemaker."""
    simulator()
    release = each_stack.run("crm_simulate", "--version").stdout.split()[1]
    return lambda text: (
        Simulation(text, tmp_path, each_stack),
        problems(text, target={"pacemaker": release}),
    )


@pytest.fixture
def mistake(simulate, wrong):
    """Simulates a text with or without a change, which must cause the code."""

    def make(code, text, old, new):
        assert old in text
        cluster, codes = simulate(text.replace(old, new) if wrong else text)
        assert (code in codes) == wrong
        return cluster

    return make


@pytest.mark.parametrize(
    ("score", "address", "probe"),
    [
        ("47000", 1000, 0),
        ("48000", 1000, 0),
        ("inf", 1000, 0),
        ("inf", 47, 0),
        ("2000", 1000, 1000),
        ("2000", 1000, 40),
        ("2000", 0, 1000),
    ],
)
def test_takeover(simulate, score, address, probe):
    text = variant(
        "azure-hana",
        ("4000:", f"{score}:"),
        ("meta resource-stickiness=0", f"meta resource-stickiness={probe}"),
        ("netmask=24", f"netmask=24 meta resource-stickiness={address}"),
    )
    cluster, codes = simulate(text)
    cluster.set("master-database", 150, 100).run()
    actions = cluster.set("master-database", 5, 100).run()
    assert ("database promote on oslo2" not in actions) == ("SAP001" in codes)
    cluster.run("--node-fail", "oslo1")
    assert cluster.node_of("address") == "oslo2"


def test_takeover_is_only_delayed(simulate):
    cluster, codes = simulate(variant("hana-classic", ("2000:", "inf:")))
    cluster.set("master-database", 150, 100).run()
    failure = ("--op-inject", "database_monitor_60000@kiel1=9")
    assert "database promote on kiel1" in cluster.set("master-database", 5, 100).run(*failure)
    assert "database promote on kiel2" in cluster.set("master-database", -9000, 100).run()
    assert codes == ["SAP001"]


@both
@pytest.mark.parametrize("order", ["address:start", "address:stop"])
def test_one_of_two_orders_is_symmetrical(mistake, wrong, order):
    text = PLAIN + (
        "primitive address Dummy\nprimitive db ocf:pacemaker:Stateful\nclone dbs db meta promotable=true\n"
        "colocation c inf: address dbs:Promoted\n"
        "order up Mandatory: dbs:promote address:start symmetrical=false\n"
        "order down Mandatory: dbs:demote address:stop symmetrical=false\n"
    )
    cluster = mistake("CON005", text, f"{order} symmetrical=false", order)
    cluster.set("master-db", 10, 5).run()
    assert ("address start on b" not in cluster.set("master-db", 5, 10).run()) == wrong


@both
def test_group_as_sticky_as_its_colocation(mistake, wrong):
    text = variant("azure-hana", ("stickiness=0", "stickiness=1000"))
    cluster = mistake("CON162", text, "4000:", "2000:")
    cluster.set("master-database", 150, 100).run()
    assert "database promote on oslo2" in cluster.set("master-database", -9000, 100).run()
    assert (cluster.node_of("address") == "oslo1") == wrong


@both
@pytest.mark.parametrize(
    "change",
    [
        ("CON160", "all:Promoted", "all"),
        ("CON160", "all:Promoted", "all:Started"),
        ("CON013", "inf: listener", "inf: listener:Promoted"),
        ("CON162", "inf: listener", "50: listener"),
        ("CON181", "all:Promoted", "all:Unpromoted"),
        ("CON181", "colocation ", "# "),
    ],
)
def test_address_stays_on_a_secondary(mistake, wrong, change):
    cluster = mistake(change[0], variant("sqlserver-ag"), *change[1:])
    cluster.set("master-orders", 1000, 1, 1).run()
    new = "jena3" if cluster.node_of("listener") == "jena2" else "jena2"
    scores = (1000 if node == new else 1 for node in ("jena1", "jena2", "jena3"))
    assert f"orders promote on {new}" in cluster.set("master-orders", *scores).run()
    assert (cluster.node_of("listener") != new) == wrong


@both
def test_mount_before_promotion(mistake, wrong):
    cluster = mistake("CON161", variant("drbd-postgresql"), "all:promote", "all:start")
    actions = cluster.set("master-disk", 1000, 10).run()
    assert (actions.index("files start on graz1") < actions.index("disk promote on graz1")) == wrong


STORAGE = PLAIN + (
    "primitive vg LVM-activate params vgname=vg1 vg_access_mode=system_id\n"
    "primitive fs Filesystem params device=/dev/mapper/vg1-data directory=/var/lib/mysql fstype=xfs\n"
    "primitive db mysql\nprimitive step Dummy\n"
)
"""The tests add the groups and constraints."""


@both
@pytest.mark.parametrize(
    ("text", "old", "new"),
    [
        ("group g vg fs db", "vg fs", "fs vg"),
        ("group g vg fs db", "fs db", "db fs"),
        ("group g vg fs\norder o g step db\ncolocation c inf: db g", "g step db", "db step g"),
    ],
)
def test_start_before_the_storage(mistake, wrong, text, old, new):
    actions = mistake("CON180", STORAGE + text, old, new).run()
    started = [action.split()[0] for action in actions if not action.startswith("step")]
    assert (started != ["vg", "fs", "db"]) == wrong


@both
def test_no_chain_of_orders_to_the_storage(mistake, wrong):
    text = "group g vg fs\ncolocation c inf: db g\norder o1 g step\norder o2 step db\n"
    actions = [
        action.split()[0] for action in mistake("CON006", STORAGE + text, "order o2", "#").run()
    ]
    assert (actions.index("db") < actions.index("fs")) == wrong


@both
def test_no_chain_of_colocations_to_the_storage(mistake, wrong):
    text = "group g vg fs\norder o g db\ncolocation c1 inf: db step\ncolocation c2 inf: step g\n"
    cluster = mistake("CON006", STORAGE + text, "colocation c2", "#")
    cluster.run()
    assert (cluster.node_of("db") != cluster.node_of("fs")) == wrong


@both
def test_file_system_follows_its_database(mistake, wrong):
    text = "group g vg fs\norder o g db\ncolocation c inf: db g\n"
    text += "location l1 db -inf: a\nlocation l2 db -inf: b"
    cluster = mistake("CON007", STORAGE + text, "inf: db g", "inf: g db")
    cluster.run()
    assert (cluster.node_of("fs") is None) == wrong


@both
def test_file_system_follows_only_an_address(mistake, wrong):
    text = variant(
        "drbd-postgresql",
        ("service files address postgres", "service files postgres"),
        ("inf: service disk-all", "inf: service address\ncolocation on-disk inf: address disk-all"),
    )
    cluster = mistake("RES037", text, "colocation on-disk", "#")
    cluster.set("master-disk", 1000, 10).run()
    old = cluster.node_of("files")
    cluster.set("master-disk", *((-1, 1000) if old == "graz1" else (1000, -1))).run()
    assert (cluster.node_of("files") == old) == wrong


@both
def test_chain_of_colocations_against_a_ban(mistake, wrong):
    text = PLAIN + "".join(f"primitive {name} Dummy\n" for name in "xyz")
    text += "colocation c1 inf: x y\ncolocation c2 100: y z\ncolocation c3 -inf: x z\n"
    text += "location l y 500: a\nlocation m z 900: b"
    cluster = mistake("CON005", text, "100:", "inf:")
    cluster.run()
    assert (cluster.node_of("x") is None) == wrong


@both
def test_ordinary_clone_is_not_promoted(mistake, wrong):
    cluster = mistake("RES161", variant("hana-classic"), "promotable=true ", "")
    assert any("promote" in action for action in cluster.run()) != wrong


@both
def test_clone_max_counts_a_third_node(mistake, wrong):
    cluster = mistake("RES160", "node 3: kiel3\n" + variant("hana-classic"), " clone-max=2", "")
    assert sum("database start" in action for action in cluster.run()) == 2 + wrong


def central(cluster):
    """Starts ASCS and ERS, and returns their nodes."""
    cluster.run()
    return cluster.node_of("ascs"), cluster.node_of("ers")


@both
def test_ascs_stays_down(mistake, wrong):
    cluster = mistake("SAP004", variant("s4-ascs-ers"), "-5000", "-inf")
    old, new = central(cluster)
    assert (f"ascs start on {new}" in cluster.run("--node-fail", old)) != wrong


@pytest.mark.parametrize(
    ("code", "change"),
    [
        (None, ("ers-service ers", "ers-service ers meta resource-stickiness=1600")),
        ("CON162", ("ers-service ers", "ers-service ers meta resource-stickiness=1700")),
        (None, ("-5000", "-3")),
        ("SAP004", ("colocation apart", "#")),
        ("SAP004", ("-5000", "5000")),
        (
            "SAP004",
            (
                "-5000: replicator",
                f"inf: replicator x\n{X}\ncolocation c inf: x",
            ),
        ),
    ],
)
def test_ascs_and_ers_stay_together(simulate, code, change):
    cluster, codes = simulate(variant("s4-ascs-ers", change))
    old, _ = central(cluster)
    cluster.run("--node-fail", old)
    cluster.run("--node-up", old)
    assert codes == ([code] if code else [])
    assert (cluster.node_of("ascs") == cluster.node_of("ers")) == bool(code)


@pytest.mark.parametrize(
    ("codes", "change", "expected"),
    [
        ([], ("Optional", "Mandatory"), ["ascs start", "ers stop"]),
        ([], ("ascs:start ers", "central:start replicator"), ["ascs start", "ers stop"]),
        (["SAP005"], ("ers:stop", "ers:start"), ["ers stop", "ascs start"]),
        (["SAP005"], ("order central-first", "#"), ["ers stop", "ascs start"]),
        (["SAP005"], (" symmetrical=false", ""), []),
    ],
)
def test_ascs_moves_to_the_ers(simulate, codes, change, expected):
    cluster, found = simulate(variant("s4-ascs-ers", change, ("threshold=3", "threshold=1")))
    old, new = central(cluster)
    actions = cluster.run("--op-inject", f"ascs_start_0@{old}=1")
    there = [action.removesuffix(f" on {new}") for action in actions]
    assert [one for one in there if one in ("ascs start", "ers stop")] == expected
    assert found == codes


def test_ascs_avoids_the_ers(simulate):
    cluster, codes = simulate(variant("s4-ascs-ers", ("replicator central", "central replicator")))
    old, new = central(cluster)
    actions = cluster.run("--op-inject", f"ascs_start_0@{old}=1")
    assert (f"ascs start on {new}" not in actions) == ("SAP004" in codes)


def test_monitor_of_sapstartsrv_restarts_the_instance(simulate):
    cluster, codes = simulate(
        variant("s4-ascs-ers", ("bnnascs \\", "bnnascs op monitor interval=60 \\"))
    )
    node, _ = central(cluster)
    assert f"ascs stop on {node}" in cluster.run(
        "--op-inject", f"ascs-service_monitor_60000@{node}=7"
    )
    assert codes == ["OPS161"]


def test_missing_health_value(simulate):
    cluster, codes = simulate(variant("azure-hana", ('$oslo1-health:"#health-azure"', "rack")))
    assert ("database start on oslo1" not in cluster.run()) == ("CON163" in codes)


@both
def test_service_before_address(mistake, wrong):
    text = 'primitive db mysql params additional_parameters="--bind-address=10.0.0.9"\ngroup g vip db\n'
    cluster = mistake("CON164", PLAIN + VIP + text, "vip db", "db vip")
    assert cluster.run()[0].startswith("db start") == wrong


def test_address_that_waits_for_its_own_ping(simulate):
    ping = "primitive p ocf:pacemaker:ping params host_list=10.0.0.9\nclone c p\n"
    cluster, codes = simulate(PLAIN + VIP + ping + "location l vip rule -inf: pingd lte 0\n")
    assert cluster.set("pingd", 0, 0).run() == ["p start on a", "p start on b"]
    assert "CON165" in codes


@both
def test_attribute_that_nothing_sets(mistake, wrong):
    text = (
        PLAIN.replace(": b", ": b attributes site=1")
        + VIP
        + "location l vip rule -inf: site ne 1\n"
    )
    assert mistake("CON166", text, "site ne", "side ne").run() == (
        [] if wrong else ["vip start on b"]
    )


@both
def test_misspelt_timeout(mistake, wrong):
    text = PLAIN + "primitive app Dummy op monitor interval=10 timeout=40\n"
    cluster = mistake("OPS160", text, "timeout", "timout")
    cluster.run()
    assert ('CRM_meta_timeout="40000"' in cluster.graph.read_text()) != wrong


@both
def test_a_clone_without_interleave_restarts_everywhere(mistake, wrong):
    text = PLAIN + (
        "primitive base Dummy op monitor interval=10s\n"
        "primitive top Dummy op monitor interval=10s\n"
        "clone bases base\n"
        "clone tops top meta interleave=true\n"
        "order first Mandatory: bases tops\n"
    )
    cluster = mistake("RES032", text, "interleave=true", "interleave=false")
    cluster.run()
    actions = cluster.run("--op-inject", "base_monitor_10000@a=7")
    assert "top stop on a" in actions
    assert ("top stop on b" in actions) == wrong
