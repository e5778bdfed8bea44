"""What counts as a difference between a CIB and a file, and what the real shells make of both."""

import os
import random
import shlex
import subprocess
from pathlib import Path

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.public.saved_cib import withheld_cib
from hadoctor.model.versions.drift import compare_cib
from hadoctor.source import Source
from hadoctor.syntax.xml_output import render
from hadoctor.target import DEFAULT_TARGETS
from tests.pcs.oracle import Pcs, why_not
from tests.required import require, require_crm
from tests.stacks.stack import HOST

FIXTURES = Path(__file__).parents[3] / "fixtures"
SHOP = (FIXTURES / "pcs-config/shop.xml").read_text()
BASE = "node 1: n1\nnode 2: n2\nprimitive a Dummy\nprimitive b Dummy\nprimitive c Dummy\n"


def model(text, notation="crm"):
    subject = pacemaker_subject(Source("file", text.encode()), notation, DEFAULT_TARGETS)
    pacemaker = subject.facts.get(Pacemaker)
    assert pacemaker.is_fully_parsed, text
    return pacemaker


def differences(cluster, wanted, *, is_unmasked=True):
    return [
        change.text for change in compare_cib(cluster, wanted, is_unmasked=is_unmasked).differences
    ]


def pair(*statements):
    return [model(f"{BASE}{statement}\n") for statement in statements]


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (
            "property stonith-enabled=true stonith-timeout=1min",
            "property stonith-timeout=60 stonith-enabled=yes",
        ),
        ("property no-quorum-policy=Stop", "property other: no-quorum-policy=stop"),
        ("property dc-version=2.1.5 last-lrm-refresh=1 maintenance-mode=false", ""),
        ("property mysql_replication: db_REPL_INFO=n1", ""),
        (
            "primitive p Dummy op monitor interval=10 op start timeout=1m",
            "primitive p Dummy op start interval=0s timeout=60s op monitor interval=10s",
        ),
        (
            "primitive p Dummy op monitor interval=5s role=Master",
            "primitive p Dummy op monitor interval=5s role=Promoted",
        ),
        ("primitive p Dummy meta target-role=Started is-managed=true", "primitive p Dummy"),
        (
            "primitive p Dummy params $id=s state=/a\nprimitive q Dummy params $id-ref=s",
            "primitive q Dummy params state=/a\nprimitive p Dummy params state=/a",
        ),
        ("ms m a meta master-max=1", "clone m a meta promoted-max=1 promotable=true"),
        ("order one Mandatory: a:start b:start symmetrical=true", "order two a b"),
        ("colocation x inf: a:Started b", "colocation x +INFINITY: a b"),
        ("colocation x inf: ( a b ) c", "colocation x inf: ( b a ) c"),
        ("location l a rule 5: x eq 1 and y eq 2", "location l a rule 5: y eq 2 and x eq 1"),
        ("location drbd-fence-by-handler-r0-a a rule -inf: #uname ne n1", ""),
        ("fencing_topology n1: a n2: b", "fencing_topology n2: b n1: a"),
        ("node remote1:remote", ""),
        ("fencing_topology a b", "fencing_topology n2: a b n1: a b"),
        ("location l a -1000000: n2", "location l a -inf: n2"),
        ("location l a rule 2000000: x eq 1", "location l a rule inf: x eq 1"),
        ("colocation x 1000001: a b", "colocation x inf: a b"),
        ("rsc_defaults resource-stickiness=9999999", "rsc_defaults resource-stickiness=INFINITY"),
        ("clone m a meta clone-max=02 priority=+05", "clone m a meta clone-max=2 priority=5"),
        ("colocation x 5: a b node-attribute=#uname", "colocation x 5: a b"),
        ("clone m a meta promotable=true target-role=Promoted", "clone m a meta promotable=true"),
        ("ms m a meta target-role=Master", "ms m a meta target-role=Started"),
    ],
)
def test_the_form_is_not_drift(first, second):
    assert differences(*pair(first, second)) == []
    assert differences(*pair(second, first)) == []


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("property stonith-timeout=60s", "property stonith-timeout=60ms"),
        ("property maintenance-mode=true", ""),
        ("primitive p Dummy params fake=1", "primitive p Dummy params fake=true"),
        ("primitive p Dummy params fake=1", "primitive p Dummy meta fake=1"),
        ("primitive p Dummy params target-role=Started", "primitive p Dummy"),
        ("primitive p Dummy description=x", "primitive p Dummy"),
        (
            "primitive p Dummy op monitor interval=5s enabled=false",
            "primitive p Dummy op monitor interval=5s",
        ),
        (
            "primitive p Dummy meta target-role=Started\ngroup g p meta target-role=Stopped",
            "primitive p Dummy\ngroup g p meta target-role=Stopped",
        ),
        (
            "primitive p Dummy meta is-managed=true\nrsc_defaults is-managed=false",
            "primitive p Dummy\nrsc_defaults is-managed=false",
        ),
        (
            "primitive p Dummy params 1: fake=1 params 2: fake=2",
            "primitive p Dummy params 2: fake=1 params 1: fake=2",
        ),
        (
            "rsc_defaults one: priority=1\nrsc_defaults two: priority=2",
            "rsc_defaults one: priority=2\nrsc_defaults two: priority=1",
        ),
        ("group g a b", "group g b a"),
        ("ms m a", "clone m a"),
        ("order o a b c", "order o a c b"),
        ("order o Optional: a b", "order o a b"),
        ("order o a:promote b:start", "order o a:promote b"),
        ("location l a rule 5: x eq 1 and y eq 2", "location l a rule 5: x eq 1 or y eq 2"),
        ("location l a rule 5: x eq 1", "location l a rule 6: x eq 1"),
        ("location cli-prefer-a a role=Started inf: n1", ""),
        ("fencing_topology n1: a b", "fencing_topology n1: b a"),
        ("role x read xpath:/cib\nacl_target x x", "role x write xpath:/cib\nacl_target x x"),
        ("alert x /bin/x to a", "alert x /bin/x to b"),
        ("tag t a b", "tag t a"),
        ("node 3: n3", ""),
        ("fencing_topology a b", ""),
        ("fencing_topology a b", "fencing_topology n1: a b"),
        ("location l a 999999: n2", "location l a inf: n2"),
        ("location l a -1000000: n2", "location l a inf: n2"),
        ("rsc_defaults priority=+-5", "rsc_defaults priority=-5"),
        (
            "node 3: n3 attributes standby=on\nlocation l a rule 5: standby eq on",
            "node 3: n3 attributes standby=true\nlocation l a rule 5: standby eq on",
        ),
        (
            "node 3: n3 attributes maintenance=false\nlocation l a rule 5: defined maintenance",
            "node 3: n3\nlocation l a rule 5: defined maintenance",
        ),
        (
            "primitive p Dummy op monitor interval=5s enabled=true\nop_defaults enabled=false",
            "primitive p Dummy op monitor interval=5s\nop_defaults enabled=false",
        ),
        ("rsc_defaults priority=red", "rsc_defaults priority=0"),
        ("primitive p Dummy params fake=01", "primitive p Dummy params fake=1"),
        ("ms m a meta target-role=Unpromoted", "ms m a"),
        (
            "ms m a meta target-role=Promoted\nrsc_defaults target-role=Stopped",
            "ms m a\nrsc_defaults target-role=Stopped",
        ),
        ("ms m a meta master-max=1 promoted-max=2", "ms m a meta promoted-max=1 master-max=2"),
        (
            "alert x /bin/x attributes k=1 attributes k=2",
            "alert x /bin/x attributes k=2 attributes k=1",
        ),
        ("node remote1:remote attributes standby=on", ""),
    ],
)
def test_the_meaning_is_drift(first, second):
    assert differences(*pair(first, second))
    assert differences(*pair(second, first))


@pytest.mark.parametrize(
    ("attributes", "is_drift"),
    [
        ("standby=on", True),
        ("db-tier=gold", True),
        ("standby=off", False),
        ("db-data-status=LATEST", False),
    ],
)
def test_node_attributes_count_even_if_the_file_lists_no_nodes(attributes, is_drift):
    resources = "primitive db pgsql\n"
    cluster = model(f"node 1: n1 attributes {attributes}\nnode 2: n2\n{resources}")
    assert bool(differences(cluster, model(resources))) is is_drift


def test_each_difference_shows_both_sides():
    cluster, wanted = (
        model((FIXTURES / "drift" / name).read_text()) for name in ("live.crm", "cluster.crm")
    )
    assert sorted(differences(cluster, wanted)) == [
        "colocation 'together': with-rsc is 'fs' in the cluster, and 'vip' in file:9",
        "fs: the stop operation's timeout is 20s in the cluster, and 120s in file:4",
        "location 'connected': the rule's boolean-op is 'and' in the cluster, and 'or' in file:8",
        "vip: the monitor (interval 10s) is missing in the cluster, and defined in file:6",
        "web: target-role is 'Stopped' in the cluster, and not set in file:7",
    ]


@pytest.mark.parametrize(
    ("actual", "wanted", "text"),
    [
        ("location l a 5: n1", "", "Only the cluster has the location 'l'"),
        ("", "tag t a", "The tag 't' is missing in the cluster, and defined before"),
        (
            "property stonith-timeout=2min",
            "property stonith-timeout=3min",
            "cluster properties: stonith-timeout is 2min in the cluster, and 3min before",
        ),
        (
            "group g a meta target-role=Stopped",
            "group g a meta target-role=Started",
            "g: target-role is 'Stopped' in the cluster, and 'Started' before",
        ),
        (
            "group g a b",
            "group g b a",
            "g: the order of the members is 'a b' in the cluster, and 'b a' before",
        ),
        (
            "fencing_topology n1: a",
            "fencing_topology n1: b",
            "fencing levels: the device list of level 1 for 'n1' is 'a' in the cluster,"
            " and 'b' before",
        ),
        (
            "primitive p Dummy op monitor interval=5s timeout=1s op monitor interval=9s",
            "primitive p Dummy op monitor interval=9s op monitor interval=5s timeout=2s",
            "p: the 5s monitor's timeout is 1s in the cluster, and 2s before",
        ),
        (
            f"primitive p Dummy params state=/{'d' * 70}/a",
            f"primitive p Dummy params state=/{'d' * 70}/b",
            f"p: state is '…{'d' * 19}/a' in the cluster, and '…{'d' * 19}/b' before",
        ),
    ],
)
def test_the_caller_can_name_the_wanted_side(actual, wanted, text):
    comparison = compare_cib(*pair(actual, wanted), is_unmasked=True, wanted_side="before")
    assert [difference.text for difference in comparison.differences] == [text]


@pytest.mark.parametrize(
    "statement",
    [
        "primitive p Dummy params password=Plugh{}",
        "primitive p Dummy params own=Plugh{}",
        "primitive p Dummy description=Plugh{}",
        "primitive p IPaddr2 params ip=******0123456789abcdef0123456{}",
        "primitive p Dummy op monitor interval=5s password=Plugh{}",
        "primitive p Dummy params rule #uname eq n1 password=Plugh{}",
        "location l a rule 5: own eq Plugh{}",
        "alert x /bin/x to Plugh{}",
    ],
)
def test_a_difference_shows_no_hidden_value(statement):
    without = statement.rpartition(" ")[0].removesuffix(" params").removesuffix(" to")
    without = "location l a rule 5: defined x" if "location" in statement else without
    for other in (statement.format(2), without.replace(" params rule #uname eq n1", "")):
        for sides in ((statement.format(1), other), (other, statement.format(1))):
            texts = " ".join(differences(*pair(*sides)))
            assert texts
            assert "Plugh" not in texts
            assert "***" not in texts


def test_the_short_form_of_levels_gets_the_nodes_of_the_cluster():
    resources = BASE[BASE.index("primitive") :]
    wanted = model(f"{resources}fencing_topology a b\n")
    same, other = pair("fencing_topology n1: a b n2: a b", "fencing_topology n1: a b n2: b a")
    assert differences(same, wanted) == []
    assert differences(other, wanted)
    levels = with_cluster_levels(wanted, same).fencing_levels
    assert [level.get("target") for level in levels] == ["n1", "n1", "n2", "n2"]
    assert len({level.id for level in levels}) == 4


@pytest.mark.real
@pytest.mark.parametrize("lists_nodes", [True, False])
def test_the_real_shell_gives_the_short_form_the_same_nodes(lists_nodes, tmp_path):
    require_crm()
    path, file = tmp_path / "cib.xml", tmp_path / "cluster.crm"
    path.write_text(SHOP.replace('3.2"', '3.9" crm_feature_set="3.16.1"', 1))
    file.write_text("fencing_topology fence2 fence1\n")
    crm(path, "configure", "load", "update", str(file))
    cluster, shown = model(path.read_text(), "cib"), crm(path, "configure", "show")
    assert "fencing_topology fence2 fence1" in shown
    wanted = model(shown if lists_nodes else file.read_text())
    found = compare_cib(cluster, wanted, is_unmasked=True).differences
    assert "fencing-topology" not in {difference.part.key.section for difference in found}


def test_stars_only_hide_a_secret():
    plain, masked = pair(
        *(f"primitive p Dummy params password={text}" for text in ("x7", "******"))
    )
    assert compare_cib(plain, masked, is_unmasked=True) == ((), ("password of 'p'",), ())
    assert differences(masked, plain), "the stars were loaded into the cluster"
    assert not differences(masked, plain, is_unmasked=False)
    assert differences(
        *pair(*(f"primitive p IPaddr2 params ip={ip}" for ip in ("10.0.0.1", "***")))
    )
    assert differences(*pair("primitive p Dummy", "primitive p Dummy params password=******"))


def test_a_withheld_value_in_saved_facts_is_compared():
    first, second = pair(*(f"primitive p Dummy description=Text params own={n}x" for n in "ab"))
    saved = withheld_cib(render(first.configuration, 0).encode()).decode()
    assert "ax" not in saved
    assert differences(model(saved, "cib"), first, is_unmasked=False) == []
    assert differences(model(saved, "cib"), second, is_unmasked=False) != []


@pytest.mark.parametrize("version", ["0.9", "0.10", "0.11", "0.12"])
def test_a_cluster_matches_its_pcs_config(version):
    printed = model((FIXTURES / f"pcs-config/shop-{version}.txt").read_text(), "pcs-config")
    comparison = compare_cib(model(SHOP, "cib"), printed, is_unmasked=True)
    assert (comparison.differences, "ACLs" in comparison.hidden) == ((), True)
    assert differences(model(SHOP.replace('score="50"', 'score="51"'), "cib"), printed)


@pytest.mark.sweep
@pytest.mark.parametrize(
    "shown", sorted((FIXTURES / "corpus/crm").glob("*.show")), ids=lambda path: path.stem
)
def test_a_cluster_matches_its_recorded_crm_configure_show(shown):
    loaded, printed = model(shown.with_suffix(".crm").read_text()), model(shown.read_text())
    found = compare_cib(loaded, printed, is_unmasked=True).differences
    # The files were loaded into a CIB without nodes, in which the short form creates no fencing levels.
    expected = ["fencing-topology"] if shown.stem == "settings-032" else []
    assert [difference.part.key.section for difference in found] == expected


CHANGES = """\
crm configure property batch-limit={n}
crm configure property maintenance-mode=true
crm configure rsc_defaults migration-threshold={n}
crm configure op_defaults timeout={n}s
crm configure primitive new{n} Dummy
crm configure delete apart
crm configure modgroup shop remove web
crm configure location home report {n}: {node}
crm configure location away mail rule -{n}: site eq west
crm configure order later Optional: mail gateway-clone
crm configure tag more data vip
crm configure role admin write xpath:/cib
crm configure alert second /bin/alert{n}
crm resource param vip set cidr_netmask {n}
crm resource meta {resource} set priority {n}
crm resource utilization {resource} set memory {n}
crm node attribute {node} set rack {n}
crm node utilization {node} set cpu {n}
pcs property unset stonith-timeout
pcs resource defaults update resource-stickiness={n}
pcs resource op defaults update record-pending=false
pcs resource op add {resource} monitor interval={n}s OCF_CHECK_LEVEL=10 --force
pcs resource op remove data-stop-0s
pcs resource disable {resource}
pcs resource unmanage {resource}
pcs resource enable mail
pcs resource ban report {node}
pcs resource group add shop web --before data
pcs resource clone report
pcs resource bundle update front container replicas={n}
pcs stonith update fence1 password=other{n} --force
pcs stonith level add 2 {node} fence2 --force
pcs constraint order set report mail vip sequential=false
pcs constraint colocation add mail with gateway-clone {n}
pcs constraint rule add connected score={n} site eq east
pcs constraint ticket add west mail
pcs node standby {node}
pcs node maintenance {node}
pcs acl permission add watcher write id report
pcs acl user create guest watcher
pcs alert recipient add notify value=/var/log/{n}.log
pcs tag update extras add vip
""".splitlines()
SEEDS = 14


def crm(path, *words):
    environment = {**os.environ, "CIB_file": str(path), "HOME": str(path.parent)}
    command = ["crm", "--force", "--display=plain", *words]
    done = subprocess.run(
        command,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def pcs():
    with Pcs() as driver:
        yield driver


@pytest.mark.real
@pytest.mark.parametrize("seed", range(SEEDS))
def test_random_changes_with_the_real_shells(seed, tmp_path, request):
    """The seeds share all changes among them. After each change, the cluster differs from its earlier
    export, and matches the new ones."""
    require_crm()
    require(why_not(HOST))
    driver, chance, path = request.getfixturevalue("pcs"), random.Random(seed), tmp_path / "cib.xml"
    path.write_text(SHOP.replace('3.2"', '3.9" crm_feature_set="3.16.1"', 1))
    changes = CHANGES[seed::SEEDS]
    chance.shuffle(changes)
    export = model(SHOP, "cib")
    for change in changes:
        program, *words = shlex.split(
            change.format(
                n=chance.randrange(101, 999),
                node=chance.choice(("node1", "node2")),
                resource=chance.choice(("report", "vip", "gateway")),
            )
        )
        if program == "crm":
            crm(path, *words)
        else:
            ran = driver.run([words], path.read_text())
            assert ran.accepted, ran.errors
            path.write_text(ran.cib)
        cluster = model(path.read_text(), "cib")
        assert differences(cluster, export), words
        shown = model(crm(path, "configure", "show"))
        assert differences(cluster, shown) == [], words
        printed = model(driver.config(path.read_text()).stdout, "pcs-config")
        assert differences(cluster, printed) == [], words
        # The crm shell masks passwords.
        export = cluster if any("password" in line for line in changes) else shown
