"""A mistake cannot work as written; whatever may be meant is advice."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.engine.registry import find_rule
from hadoctor.finding import FindingKind, Reach
from tests.examples import check

MISTAKE, ADVICE = FindingKind.MISTAKE, FindingKind.ADVICE
FIXTURES = Path(__file__).parents[2] / "fixtures"

NODES = "node 1: alpha\nnode 2: bravo\n"
NO_FENCING = "property stonith-enabled=false\n"
WHOLE = NODES + NO_FENCING
APP = "primitive app ocf:pacemaker:Dummy"
BOARD = "primitive board stonith:fence_ipmilan params ip=10.0.0.9 pcmk_host_list=alpha"
DRBD = """primitive drbd ocf:linbit:drbd params drbd_resource=r0
clone disk drbd meta promotable=true notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=ext4
"""
ADDRESS = "primitive ip IPaddr2 params ip=10.0.0.5\n"
DATABASE = f"""primitive db ocf:heartbeat:pgsql
clone dbs db meta promotable=true notify=true
{ADDRESS}"""
VOLUME = """primitive vg LVM-activate params vgname=data vg_access_mode=system_id
primitive fs Filesystem params device=/dev/data/srv directory=/srv fstype=ext4
"""
FENCED_APP = f"{NO_FENCING}{APP} op monitor interval=10s on-fail=fence\n"


def findings_of(code, text):
    name = "corosync.conf" if text.startswith("totem") else "cluster.crm"
    report = check(f"{text}\n", name=name, rules=(find_rule(code),))
    assert not report.broken
    return [reported for reported in report.findings if reported.code == code]


@pytest.mark.parametrize(
    ("code", "mistake", "advice"),
    [
        ("COR005", "totem {\ntokn: 3000\n}", "totem {\nowner_team: red\n}"),
        ("COR005", "totem {\ntwo_node: 1\n}", "totem {\nowner_team: red\n}"),
        ("COR007", "totem {\nblock_unlisted_ips: false\n}", "totem {\nblock_unlisted_ips: true\n}"),
        ("COR014", "totem {\n}\nloging {\n}", "totem {\n}\ninventory {\n}"),
        ("COR015", "totem {\ntoken: 3000\ntoken: 5000\n}", "totem {\ntoken: 3000\ntoken: 3000\n}"),
        ("COR017", "totem {\n}\ntoken: 3000", "totem {\n}\nowner_team: red"),
        ("SEC009", "totem {\nsecauth: yes\n}", "totem {\nsecauth: no\n}"),
        ("PCM002", "property stonith-enabeld=false", f"{NO_FENCING[:-1]} owner-team=red"),
        (
            "CON003",
            f"{WHOLE}{APP}\nlocation l app 50: alpah",
            f"{WHOLE}{APP}\nlocation l app 50: charlie",
        ),
        (
            "CON007",
            f"{DRBD}colocation c inf: disk:Promoted fs\norder o disk:promote fs:start",
            f"{VOLUME}colocation c inf: vg fs\norder o vg fs",
        ),
        ("CON160", f"{DRBD}colocation c inf: fs disk", f"{DATABASE}colocation c inf: ip dbs"),
        (
            "CON161",
            f"{DRBD}colocation c inf: fs disk:Promoted\norder o disk fs",
            f"{DRBD}{ADDRESS}colocation c inf: ip disk:Promoted\norder o disk ip",
        ),
        (
            "CON161",
            f"{DATABASE}colocation c inf: ip dbs:Promoted\norder o dbs ip",
            f"{DRBD}{ADDRESS}colocation c inf: ip disk:Promoted\norder o disk ip",
        ),
        (
            "CON181",
            f"{WHOLE}{DATABASE}order o dbs:promote ip:start",
            f"{WHOLE}{DATABASE}colocation c inf: ip dbs:Unpromoted",
        ),
        (
            "CON181",
            f"{WHOLE}{DATABASE}colocation c inf: ip dbs:Unpromoted\norder o dbs:promote ip:start",
            f"{WHOLE}{DATABASE}colocation c inf: ip dbs:Unpromoted\norder o dbs ip",
        ),
        (
            "RES007",
            f"{WHOLE}{ADDRESS}primitive web nginx\norder o ip web",
            f"{WHOLE}{ADDRESS}primitive web nginx\nclone webs web\norder o webs ip",
        ),
        (
            "FEN008",
            f"{NODES}property stonith-enabled=true\n{BOARD}\nlocation l board -inf: bravo",
            f"{NODES}property stonith-enabled=true\n{BOARD} meta target-role=Stopped",
        ),
        (
            "OPS004",
            f"{APP} op start timeout=20s op start timeout=90s",
            f"{APP} op start timeout=20s op start timeout=20s",
        ),
        ("OPS007", f"{APP} op start interval=10s", f"{APP} op start timeout=20000"),
        (
            "RES004",
            f"{APP} meta notify=true\nclone apps app",
            f"{APP} meta notify=true\nclone apps app meta notify=true",
        ),
        ("RES004", f"{APP} meta target-rol=Stopped", f"{APP} meta owner=red"),
    ],
)
def test_a_mistake_and_the_nearest_advice(code, mistake, advice):
    assert [reported.kind for reported in findings_of(code, mistake)] == [MISTAKE]
    assert [reported.kind for reported in findings_of(code, advice)] == [ADVICE]


@pytest.mark.parametrize(
    "name", ["no-quorum-policy=ignore", "stonith-enabled=false", "startup-fencing=false"]
)
def test_a_risk_that_is_switched_on_is_advice(name):
    text = f"{NODES}node 3: charlie\nproperty {name}\n{VOLUME}group g vg fs\n"
    reported_here = [
        reported
        for reported in check(text, name="cluster.crm").findings
        if name.partition("=")[0] in reported.finding.message
    ]
    assert reported_here
    assert {reported.kind for reported in reported_here} == {ADVICE}


@pytest.mark.parametrize(
    ("code", "final", "curable"),
    [
        (
            "RES026",
            DRBD.replace("notify=true", "notify=true clone-node-max=2"),
            DRBD.replace(" notify=true", ""),
        ),
        ("OPS014", FENCED_APP, FENCED_APP + BOARD),
    ],
)
def test_a_mistake_holds_in_a_fragment_unless_a_later_step_may_cure_it(code, final, curable):
    (certain,), (uncertain,) = findings_of(code, final), findings_of(code, curable)
    assert (certain.kind, uncertain.kind) == (MISTAKE, MISTAKE)
    assert certain.finding.reach < Reach.FILE
    assert uncertain.finding.reach is Reach.FILE


@pytest.mark.parametrize(
    "path",
    [*sorted(FIXTURES.glob("good/*.conf")), *sorted(FIXTURES.glob("vendors/*.crm"))],
    ids=lambda path: path.name,
)
def test_working_configurations_have_no_mistake(path):
    report = check(path.read_bytes(), name=path.name)
    assert [str(reported) for reported in report.findings if reported.kind is MISTAKE] == []
