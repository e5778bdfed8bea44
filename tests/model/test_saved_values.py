"""Saved facts withhold free text, and still give the same findings and predictions."""

import json
import subprocess
from pathlib import Path

import pytest

import hadoctor
from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeText
from hadoctor.model.pacemaker.digests import parameter_digest
from hadoctor.model.public import parts_of
from hadoctor.model.public.parts import with_stars
from hadoctor.model.public.saved_cib import withheld_cib
from hadoctor.model.versions.drift import add_missing_digests, cib_with_saved_values
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.parts import config_objects
from hadoctor.syntax.xml_output import render
from tests.cli.conftest import cli
from tests.cli.test_withheld_values import FIXTURES, LOG, Planter, failed_cib
from tests.differential.scheduler import simulator
from tests.generated import rounds
from tests.scheduler.plan.test_drift import differences, model

__all__ = ["cli"]

SAVED = FIXTURES / "demo/before/n1.json"
CRM = """\
node 1: n1
node 2: n2
primitive vip IPaddr2 params ip=192.0.2.100 cidr_netmask=24 op monitor interval=10s timeout=25s
primitive app anything params binfile=/bin/app cmdline_options="-x MadeUp1 & more" op monitor interval=10s
primitive web Dummy params fake=a dsn=MadeUp2 op monitor interval=20s timeout=1min OCF_CHECK_LEVEL=10
primitive fs Filesystem params device="/dev/sdb" directory="/srv" fstype=ext4 options="ro,key=MadeUp3"
primitive db mysql params additional_parameters="--bind-address=192.0.2.100 --port=3307 --x=MadeUp4"
primitive fence stonith:fence_ipmilan params ip=192.0.2.9 pcmk_host_map="n1:1;n2:2" hexadecimal=MadeUp5
clone fs-clone fs
property stonith-enabled=false no-quorum-policy=ignore
"""


@pytest.fixture
def cib(cli):
    Path("cluster.crm").write_text(CRM)
    return cli("convert cluster.crm --to cib").out.encode()


def findings(text, name):
    report = hadoctor.check(text=text, name=name)
    return [
        (reported.code, reported.severity, reported.finding.about) for reported in report.findings
    ]


def test_the_values_that_rules_interpret_stay(cib):
    saved = withheld_cib(cib)
    assert b"MadeUp" not in saved
    for kept in (b'"n1:1;n2:2"', b'"ro,***', b"--bind-address=192.0.2.100 --port=3307 ***"):
        assert kept in saved
    assert findings(saved, "cib.xml") == findings(cib, "cib.xml")
    assert withheld_cib(saved) == saved


def test_the_digests_follow_the_values():
    pair = '<instance_attributes><nvpair name="dsn" value="MadeUp"/></instance_attributes>'
    cib = (
        f'<cib><configuration><resources><primitive id="a">{pair}</primitive></resources></configuration>'
        f'<status><lrm_rsc_op op-digest="{parameter_digest({"dsn": "MadeUp"})}"/></status></cib>'
    ).encode()
    saved = withheld_cib(cib)
    stand_in = saved.decode().partition('value="')[2].partition('"')[0]
    assert parameter_digest({"dsn": stand_in}).encode() in saved
    cluster, other = (model(data.decode(), "cib") for data in (saved, cib.replace(b"Up", b"Down")))
    assert cib_with_saved_values(cluster, model(cib.decode(), "cib")) == cib
    assert cib_with_saved_values(cluster, other) == saved


WITHHELD = [
    "alert mail /bin/mail to {}@example.org to second@example.org",
    'primitive p Dummy description="a {} & b"',
    'primitive p Dummy op monitor interval=5s description="{}"',
    'bundle b docker image=web options="--env A={}"',
    "primitive p Dummy params own={}",
]


def as_xml(statement, value):
    return render(model(statement.format(value)).configuration, 0)


@pytest.mark.parametrize("statement", WITHHELD)
def test_drift_and_prediction_agree_on_each_withheld_value(statement):
    same, changed = as_xml(statement, "MadeUp"), as_xml(statement, "Varied")
    saved = withheld_cib(same.encode())
    assert b"MadeUp" not in saved
    assert withheld_cib(saved) == saved
    cluster = model(saved.decode(), "cib")
    for text, is_same in ((same, True), (changed, False)):
        wanted = model(text, "cib")
        assert (not differences(cluster, wanted, is_unmasked=False)) is is_same
        restored = model(cib_with_saved_values(cluster, wanted).decode(), "cib")
        assert (not differences(restored, wanted)) is is_same


@pytest.mark.parametrize("statement", WITHHELD[:3])
def test_the_stars_of_an_earlier_version_are_no_difference(statement):
    text = as_xml(statement, "MadeUp").encode()
    cluster = model(with_stars(text, parts_of(text)).decode(), "cib")
    wanted, live = model(text.decode(), "cib"), model(withheld_cib(text).decode(), "cib")
    assert differences(cluster, wanted, is_unmasked=False) == []
    assert differences(model(cib_with_saved_values(cluster, wanted).decode(), "cib"), wanted) == []
    old, new = (config_objects(side.configuration) for side in (cluster, live))
    add_missing_digests(old, new)
    assert list(changed_parts(old, new)) == []


@pytest.mark.parametrize("seed", range(rounds(3)))
def test_saved_facts_have_no_secret(seed):
    planter, saved = Planter(seed), json.loads(SAVED.read_text())
    saved["texts"][CIB]["text"] = failed_cib(planter)
    saved["texts"][CONF]["text"] += planter.fill("# $V\nsite {\n    $P: $V\n}\n")
    saved["facts"]["Services"]["services"][0]["last_lines"] = [LOG.format(planter.secrets[0])]
    dumped = dump_facts(load_facts(json.dumps(saved).encode()))
    assert "login with ***" in dumped
    assert planter.leaks(dumped) == []


@pytest.mark.real
def test_the_predictions_stay_the_same(cli, cib):
    simulator()
    root = b'<cib validate-with="pacemaker-3.5" admin_epoch="0" epoch="1" num_updates="0">'
    Path("new.xml").write_bytes(root + cib + b"<status/></cib>")
    start = "crm_simulate -x new.xml -u n1 -u n2 --quorum=true -S -O running.xml"
    subprocess.run(start.split(), check=True, capture_output=True)
    node = load_facts(SAVED.read_bytes())._replace(facts={})
    running = NodeText("cib.xml", Path("running.xml").read_bytes())
    Path("n1.json").write_text(dump_facts(node._replace(texts={CIB: running})))
    Path("saved.xml").write_bytes(load_facts(Path("n1.json").read_bytes()).texts[CIB].data)
    assert b"MadeUp" not in Path("saved.xml").read_bytes()
    before, after = (
        subprocess.check_output(["crm_simulate", "-R", "-x", name])
        for name in ("running.xml", "saved.xml")
    )
    assert before == after
    Path("changed.crm").write_text(CRM.replace("MadeUp1", "MadeUp9"))
    for against in ("running.xml", "n1.json"):
        assert cli(f"plan cluster.crm --against {against}").code == 0
        done = cli(f"plan changed.crm --against {against}")
        assert (done.code, "cmdline_options changes" in done.out, "dsn" in done.out) == (
            1,
            True,
            False,
        )


def _demo_node():
    return json.loads((Path(__file__).parents[2] / "fixtures/demo/before/n1.json").read_text())


@pytest.mark.parametrize("name", ["sbd", "hosts", "default/corosync", "corosync.conf"])
@pytest.mark.parametrize(
    "line",
    ["# iSCSI login: sbd / Tf38xMadeUp", "  #OLD=Tf38xMadeUp", "192.0.2.9 bmc # Lp52vMadeUp"],
)
def test_saved_facts_have_no_comments(name, line):
    node = _demo_node()
    node["texts"][name]["text"] += f"{line}\n"
    assert "MadeUp" not in dump_facts(load_facts(json.dumps(node).encode()))


@pytest.mark.parametrize(
    ("name", "value", "is_kept"),
    [
        ("licence", "Qe83zMadeUp", False),
        ("gateway-seen", "31337", True),
        ("pgsql-status", "HS:potential", True),
        ("last-failure-db#start_0", "1767012345", True),
    ],
)
def test_saved_facts_keep_only_the_node_attributes_that_are_state(name, value, is_kept):
    node = _demo_node()
    pair = f'<nvpair id="status-1-a" name="{name}" value="{value}"/>'
    attributes = f'<transient_attributes id="1"><instance_attributes id="s">{pair}'
    closed = f"{attributes}</instance_attributes></transient_attributes></node_state>"
    node["texts"][CIB]["text"] = node["texts"][CIB]["text"].replace("</node_state>", closed, 1)
    node["facts"]["ClusterState"]["attributes"] = [{"node": "n1", "name": name, "value": value}]
    saved = dump_facts(load_facts(json.dumps(node).encode()))
    assert saved.count(value) == (2 if is_kept else 0)
