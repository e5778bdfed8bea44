"""Who set maintenance, standby, a ban or a stop, and when: from the evidence to the diagnosis and repairs."""

import json
import os
import re
import shutil
from pathlib import Path

import pytest

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.probe.changes import cib, logged
from hadoctor.collect.probe.changes.origins import attribute_origins, stop_origins
from hadoctor.collect.probe.changes.search import find_setting_origins
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.trouble import has_hidden_setting
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts import Missing, Unknown, serialize
from hadoctor.facts.logs.events import read_events
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Service, Services
from hadoctor.hint import HintKind
from hadoctor.repair.plan.intents import intent_of_finding, intent_of_stop
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.recorded import alone

RECORDED = Path(__file__).parents[2] / "fixtures" / "nodes" / "cib-versions"
FILES = ("cib-5.raw", "cib-6.raw", "cib-7.raw", "cib-8.raw", "cib.xml")
"""From a real cluster. The later ones add maintenance mode, a ban, a standby and target-role=Stopped."""
CODES = ("PCM004", "CON002", "PCM005", "RES022")
NOW, DAY = 1_700_000_000, 86400
UNKNOWN = "it is not known who set it or when"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(cib, "CIB_FOLDER", f"{tmp_path}/cib")
    monkeypatch.setattr(cib, "SCHEDULER_INPUTS", f"{tmp_path}/pengine")
    return shutil.copytree(RECORDED, tmp_path / "cib")


def stored(folder, *ages, live=None):
    """A node whose files are so many seconds old; None for a missing file."""
    live = live or (folder / "cib.xml").read_bytes()
    for name, age in zip(FILES, ages, strict=True):
        if age is None:
            (folder / name).unlink()
        else:
            os.utime(folder / name, (NOW - age, NOW - age))
    node = NodeSnapshot("n1", NOW, {CIB: NodeText("cibadmin --query", live)}, {})
    return node._replace(facts={Changes: find_setting_origins(Machine(), node)})


def phrases(node, codes=CODES):
    looked = alone(node)
    by_code = {reported.code: reported for reported in looked.report.findings}
    return [intent_of_finding(by_code[code], looked.facts) for code in codes]


def shown(diagnosis, code):
    (cause,) = (cause for cause in diagnosis.report.causes if cause.finding.code == code)
    assert all(lead.kind is HintKind.ORIGIN for lead in cause.leads)
    return [re.sub(r"(\d+-\d+-\d+ )?\d\d:\d\d", "TIME", lead.text) for lead in cause.leads]


def test_each_setting_has_its_own_author_and_time(folder):
    node = stored(folder, 900, 600, 420, 300, 180)
    assert phrases(node) == [f"root set it on n1 {minutes} min ago" for minutes in (10, 7, 5, 3)]
    assert shown(alone(node), "PCM004") == [
        "in maintenance since TIME (10 min ago), set by root on n1"
    ]


def test_an_old_setting_may_be_permanent(folder):
    node = stored(folder, 9 * DAY, 8 * DAY, DAY + 60, DAY - 60, 180)
    assert all(phrases(node))
    assert shown(alone(node), "PCM004") == [
        "in maintenance since TIME (192 h ago) or earlier; it is not known who set it"
    ]


def test_a_cib_that_has_not_changed_for_long(folder):
    assert (
        phrases(stored(folder, None, None, None, None, 30 * DAY))
        == ["somebody set it 720 h ago or earlier"] * 4
    )


def test_a_restart_rewrites_the_cib_but_sets_nothing(folder):
    shutil.copy(folder / "cib.xml", folder / "cib-8.raw")
    assert (
        phrases(stored(folder, None, None, None, 2 * DAY, 60))
        == ["somebody set it 48 h ago or earlier"] * 4
    )


def test_a_missing_version_may_hide_an_end_and_a_new_beginning(folder):
    node = stored(folder, 2 * DAY + 9, 2 * DAY, None, 300, 180)
    assert phrases(node)[:2] == ["somebody set it 5 min ago or earlier"] * 2


def test_a_setting_that_was_ended_and_set_again_is_new(folder):
    middle = folder / "cib-8.raw"
    middle.write_text(middle.read_text().replace('mode" value="true"', 'mode" value="false"'))
    node = stored(folder, 2 * DAY + 9, 2 * DAY, 400, 300, 180)
    assert phrases(node)[0] == "root set it on n1 3 min ago"


def test_old_files_prove_nothing_about_a_much_newer_live_cib(folder):
    live = (folder / "cib.xml").read_bytes().replace(b' epoch="10"', b' epoch="14"')
    assert (
        phrases(stored(folder, None, None, None, None, 2 * DAY, live=live))
        == ["somebody set it less than a minute ago or earlier"] * 4
    )


def test_without_evidence_the_report_says_so(folder):
    node = stored(folder, *[None] * 5)
    assert phrases(node) == phrases(node._replace(facts={})) == [UNKNOWN] * 4
    assert shown(alone(node), "PCM005") == [f"'n1' in standby; {UNKNOWN}"]


def test_the_node_that_saw_the_change_is_quoted(folder):
    witness = stored(folder, 900, 600, 420, 300, 180)
    late = stored(folder, None, None, None, None, 60)
    members = make_member("n1", late, DEFAULT_TARGETS), make_member("n2", witness, DEFAULT_TARGETS)
    diagnosis = diagnose(Snapshots(members), select_rules(), Settings())
    assert shown(diagnosis, "RES022") == ["'web' stopped since TIME (3 min ago), set by root on n1"]


def test_a_fault_is_not_intent():
    failed = Services((Service("corosync", active_state="failed", result="signal"),))
    node = NodeSnapshot("n1", NOW, {}, {Stack: Stack(), Services: failed})
    assert phrases(node, ["RUN017"]) == [""]


def test_saved_changes_of_earlier_releases_load():
    assert serialize.load(Changes, json.loads('{"changes": [], "now": 5}')).origins == ()


def test_a_ban_without_an_end_is_dated_although_nothing_is_down():
    assert has_hidden_setting((RECORDED / "cib-7.raw").read_bytes())
    assert not has_hidden_setting((RECORDED / "cib-5.raw").read_bytes())
    rule = b'<rsc_location id="cli-ban-a-on-b" rsc="a">\n<rule><%s id="e"/></rule></rsc_location>'
    assert has_hidden_setting(rule % b"expression")
    assert not has_hidden_setting(rule % b"date_expression")


def from_log(lines, age):
    """The last line is so many seconds old."""
    records = [Record(NOW - age - len(lines) + n, line) for n, line in enumerate(lines, 1)]
    log = Log(events=tuple(read_events("journalctl", records, 0)))
    return logged.extract_events(records, NodeSnapshot("n1", NOW, {}, {Log: log}))


@pytest.mark.parametrize(
    ("values", "age", "expected"),
    [
        (["on"], 180, "somebody set it 3 min ago or earlier"),
        (["on", "(unset)"], 180, UNKNOWN),
        (["on"], 2 * DAY, UNKNOWN),
    ],
)
def test_a_transient_standby_is_only_dated_by_a_recent_line(values, age, expected):
    lines = [f"pacemaker-attrd:  notice: Setting standby[b]: x -> {value}" for value in values]
    changes = Changes(now=NOW, origins=tuple(attribute_origins(from_log(lines, age), NOW)))
    cluster = ClusterState("a", nodes=(NodeState("a", True), NodeState("b", True, standby=True)))
    node = NodeSnapshot("a", NOW, {}, {ClusterState: cluster, Changes: changes})
    assert phrases(node, ["RUN064"]) == [expected]


START = "systemd: Starting corosync.service - Corosync Cluster Engine..."
STOP = "systemd: Stopping corosync.service - Corosync Cluster Engine..."
BEGIN = "corosync:   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up"
RING = "corosync:   [QUORUM] Members[2]: 1 2"
EXIT = "corosync:   [MAIN  ] Corosync Cluster Engine exiting normally"
FAILED = "systemd: corosync.service: Failed with result 'signal'."
OUTDATED = "corosync:   [CMAP  ] Received config version (2) is different than my config version (1)! Exiting"
ORDERLY = "corosync was stopped in an orderly way 2 min ago"


def stopped(lines, *units, age=120, boot=0.0, processes=()):
    facts = {Stack: Stack(processes), Services: Services(units)}
    node = NodeSnapshot("n1", NOW, {}, facts)
    dated = tuple(stop_origins(node, from_log(lines, age), boot))
    return alone(node._replace(facts={**facts, Changes: Changes(now=NOW, origins=dated)}))


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([START, BEGIN, RING, STOP, EXIT], ORDERLY),
        ([STOP, RING], ORDERLY),
        ([BEGIN, RING, EXIT], ORDERLY),
        ([], ""),
        ([BEGIN, EXIT], ""),
        ([BEGIN, RING, BEGIN, EXIT], ""),
        ([RING, FAILED], ""),
        ([RING, STOP, FAILED], ""),
        ([RING, STOP, EXIT, START], ""),
        ([START, BEGIN, RING, OUTDATED, EXIT], ""),
    ],
)
def test_which_stops_are_orderly(lines, expected):
    looked = stopped(lines)
    assert intent_of_stop(looked.facts) == expected
    assert intent_of_finding(looked.report.causes[0].finding, looked.facts) == expected


def test_the_failed_stop_of_a_masked_unit_is_orderly():
    masked = Service("corosync", unit_file_state="masked", active_state="failed")
    assert intent_of_stop(stopped([RING, STOP, FAILED], masked).facts) == ORDERLY
    assert intent_of_stop(stopped([RING, FAILED], masked).facts) == ""


def test_a_stop_counts_until_a_boot_or_a_failure():
    assert intent_of_stop(stopped([STOP], age=DAY + 60).facts)
    assert not intent_of_stop(stopped([STOP], boot=NOW - 60).facts)
    assert not intent_of_stop(stopped([STOP], Service("pacemaker", active_state="failed")).facts)
    assert not intent_of_stop(
        stopped([STOP], Service("pacemaker", active_state="inactive", exit_status=100)).facts
    )
    assert not intent_of_stop(stopped([STOP], processes=(Process("corosync", 31),)).facts)


def test_sudo_shows_who_stopped_pacemaker():
    lines = [
        "sudo:    alice : TTY=pts/0 ; PWD=/root ; USER=root ; COMMAND=/usr/bin/systemctl stop pacemaker",
        "pacemakerd:  notice: Shutting down Pacemaker",
    ]
    looked = stopped(lines, processes=(Process("corosync", 31),))
    assert intent_of_stop(looked.facts) == "Pacemaker was stopped in an orderly way 2 min ago"
    assert shown(looked, "RUN018") == [
        "Pacemaker was stopped in an orderly way at TIME (2 min ago) by alice"
    ]


def test_a_stop_may_be_intended_if_the_logs_took_too_long():
    facts = {
        Services: Services((Service("pacemaker", active_state="inactive"),)),
        Changes: Unknown("no answer within 10 s", Missing.NO_ANSWER),
    }
    assert intent_of_stop(alone(NodeSnapshot("n1", NOW, {}, facts)).facts).startswith(
        "it is not known"
    )


def test_a_time_out_of_range_in_saved_facts():
    changes = Changes(now=NOW, origins=(Origin("corosync.service", 9e18),))
    looked = alone(NodeSnapshot("n1", NOW, {}, {Stack: Stack(), Changes: changes}))
    assert "an unknown time" in shown(looked, "RUN017")[0]
