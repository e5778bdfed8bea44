"""The incidents that a diagnosis mentions."""

import json
from types import SimpleNamespace

import pytest

from hadoctor.cli import main
from hadoctor.cli.collector import Collector
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.recent_incidents import describe_recent_incident, main_incident
from hadoctor.facts.logs.events import Event
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.recorded import recorded
from tests.report.accounts import DAY, NIGHT, account, fencing
from tests.report.html.pages import FIXTURES, html

FENCED = Event("fenced", NIGHT - 2400, "", "journalctl", {"target": "n2"})
FAILED = Event("failed", NIGHT - 60, "", "journalctl", {"resource": "db", "where": "n1"})
RESET = """\
Mar  3 04:10:03 pve3 corosync[1702]:   [KNET  ] link: host: 1 link: 0 is down
Mar  3 04:10:03 pve3 corosync[1702]:   [KNET  ] link: host: 2 link: 0 is down
Mar  3 04:10:10 pve3 corosync[1702]:   [TOTEM ] A new membership (3.a1) was formed. Members left: 1 2
Mar  3 04:10:10 pve3 pmxcfs[1580]: [status] notice: node lost quorum
Mar  3 04:10:19 pve3 pve-ha-lrm[1833]: status change active => lost_agent_lock
Mar  3 04:11:05 pve3 watchdog-mux[988]: client watchdog expired - disable watchdog updates
Mar  3 04:13:41 pve3 kernel: Linux version 6.8.12-9-pve
"""


def node(*events, fenced=()):
    facts = {Log: Log(events=events, now=NIGHT), FenceHistory: FenceHistory(fenced)}
    return SimpleNamespace(name="n1", facts=facts)


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ([node(FENCED._replace(kind="joined"))], ""),
        ([node(FAILED)], "'db' failed on n1 1 min ago"),
        (
            [node(FAILED), node(FENCED._replace(time=NIGHT - DAY), FENCED)],
            "n2 was fenced 40 min ago",
        ),
        (
            [
                node(
                    fenced=[FenceEvent("n1", "reboot", "success", completed="2026-12-23 21:00:00Z")]
                )
            ],
            "n1 was fenced 5 h ago",
        ),
        ([node(fenced=[FenceEvent("n1", "off", "success", completed="2026-11-23 21:00:00Z")])], ""),
    ],
)
def test_the_latest_sign_on_live_nodes(members, expected):
    assert describe_recent_incident(members) == expected


@pytest.mark.parametrize(
    ("state", "options"),
    [
        ("healthy", ""),
        ("healthy", " --all"),
        ("healthy", " --on n1,n2"),
        ("address-taken", " --all"),
    ],
)
def test_an_incident_that_is_over_needs_verbose(state, options, monkeypatch, capsys):
    def run(*events, more=()):
        nodes = {
            name: load_facts(json.dumps(one).encode()) for name, one in recorded(state).items()
        }
        nodes["n1"].facts[Log] = Log(events=events, now=NIGHT)
        found = Snapshots(tuple(make_member(*one, DEFAULT_TARGETS) for one in nodes.items()))
        monkeypatch.setattr(Collector, "_snapshot_all_nodes", lambda *_: found)
        monkeypatch.setattr(
            Collector,
            "_snapshot_this_node",
            lambda *_: local_snapshots(nodes["n1"], DEFAULT_TARGETS),
        )
        with pytest.raises(SystemExit) as ended:
            main(["diagnose", "--no-config", *options.split(), *more])
        return ended.value.code, capsys.readouterr().out

    (usual, without), (code, text) = run(more=["-v"]), run(FENCED, more=["-v"])
    line = f"n2 was fenced 40 min ago:\n  hadoctor history{options}\n"
    assert (code, line in text, line in without) == (usual, True, False)
    short = run(FENCED)[1]
    assert ("was fenced" in short, "past incidents" in short) == (False, True)
    assert "was fenced" not in run(FENCED, more=["--format=nagios"])[1]


@pytest.mark.parametrize(("days", "index"), [(1, 0), (4, 1)])
def test_a_recent_fencing_is_shown_rather_than_a_later_incident(days, index):
    found = account(fencing(), fencing(NIGHT + days * DAY)._replace(fenced=())).history
    assert main_incident(found) is found.incidents[index]


def test_pasted_lines_give_their_chain(tmp_path, capsys):
    (paste := tmp_path / "ticket.txt").write_text(RESET)
    with pytest.raises(SystemExit):
        main(["diagnose", str(paste), f"--output=json={tmp_path / 'report.json'}"])
    assert "  04:11:05  pve3  the watchdog expired\n" in capsys.readouterr().out
    (incident,) = json.loads((tmp_path / "report.json").read_text())["incidents"]
    assert incident["cause"].startswith("pve3 was reset by its watchdog")


@pytest.mark.parametrize(
    "line",
    [
        "pacemakerd[7]: notice: Shutting down Pacemaker",
        "corosync[7]: [TOTEM ] A processor failed, forming new configuration.",
    ],
)
def test_a_pasted_symptom_is_not_an_incident(line, tmp_path, capsys):
    (paste := tmp_path / "ticket.txt").write_text(f"Mar  3 04:10:03 n1 {line}\n")
    with pytest.raises(SystemExit):
        main(["diagnose", str(paste), "--format=json"])
    assert json.loads(capsys.readouterr().out)["incidents"] == []


@pytest.mark.real
@pytest.mark.parametrize("name", ["fenced-crmsh4", "differs-crmsh4"])
def test_pictures_come_before_info_findings(name, monkeypatch):
    monkeypatch.setattr("hadoctor.diagnosis.verdicts.verdicts", lambda files: ())
    page = html("diagnose", FIXTURES / "bundles" / f"{name}.tar.xz")
    pictures = page.index('class="lanes"'), page.index('id="pictures"')
    assert max(pictures) < page.index("For information")
