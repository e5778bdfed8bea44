"""When `hadoctor diagnose` may call a cluster healthy, and what it shows first."""

from __future__ import annotations

import io
import json
from pathlib import Path
from typing import Any

import pytest

from hadoctor.cli import main
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeSnapshot, NodeText
from hadoctor.defect import DifferingSettings
from hadoctor.engine import Report, Skipped
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.report.board import COLUMNS
from hadoctor.report.cluster_state import describe_state, unused_layers
from hadoctor.report.json import document as machine
from hadoctor.report.terminal import write_terminal
from hadoctor.report.text import shortened, width
from hadoctor.report.wrap import wrapped
from hadoctor.rule import LAYERS
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.test_cluster_worlds import FOUND
from tests.collect.probe.test_cluster_worlds import report as recorded
from tests.diagnosis.recorded import board_of, with_causes

NO_FILE = Unknown("/etc/corosync/corosync.conf does not exist", Missing.NO_FILE)
DENIED = Unknown("corosync-cmapctl: Error CS_ERR_ACCESS", Missing.NO_PERMISSION)
HANGS = Unknown("crm_mon did not answer in 10 s", Missing.NO_ANSWER)
GONE = Unknown("crm_mon is not installed", Missing.NOT_INSTALLED)
CIB_TEXT = b"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"""
HEALTHY: dict[type, Any] = {
    Stack: Stack((Process("corosync", 10), Process("pacemakerd", 20))),
    RunningMap: RunningMap({"runtime.members.1.status": "joined"}),
    QuorumState: QuorumState(quorate=True),
    ClusterState: ClusterState("n1"),
    FenceHistory: FenceHistory(),
}


def node(conf: NodeText | Unknown | None = None) -> NodeSnapshot:
    found = NodeText("/etc/corosync/corosync.conf", b"totem {\n    version: 2\n}\n")
    return NodeSnapshot(
        "n1", 0.0, {CONF: conf or found, CIB: NodeText("cibadmin --query", CIB_TEXT)}, HEALTHY
    )


def without(*kinds: type, why: Unknown) -> NodeSnapshot:
    return node()._replace(facts={**HEALTHY, **dict.fromkeys(kinds, why)})


def judged(snapshot: NodeSnapshot) -> Report:
    """Based only on the observed state; no rule is run."""
    return run(node_subjects(snapshot, DEFAULT_TARGETS), select_rules(("SEC003",)), DEFAULT_TARGETS)


def diagnosed(report: Report) -> Report:
    found = with_causes(*report.findings)
    return report._replace(findings=found.findings, causes=found.causes)


def lines(report: Report, *, verbose: bool = False, **fields) -> list[str]:
    stream = io.StringIO()
    write_terminal(board_of(diagnosed(report), verbose, **fields), stream, color=False)
    return stream.getvalue().splitlines()


@pytest.mark.parametrize(
    ("current", "counted"),
    [
        (Severity.WARNING, "1 more warning: SEC003"),
        (Severity.ERROR, "3 more warnings: "),
    ],
)
def test_only_an_error_hides_that_a_standby_may_not_take_over(current, counted) -> None:
    def reported(code, severity=Severity.WARNING, data=None):
        at = Source(code, b"x").span(0, 1)
        return Reported(code, "", severity, Finding(f"what {code} found", at, data=data))

    findings = (
        reported("RUN443", current),
        reported("RUN433"),
        reported("CLU011", data=DifferingSettings(("web",), ())),
        reported("SEC003"),
    )
    text = "\n".join(lines(judged(node())._replace(findings=findings)))
    assert f"more: -v ({counted}" in text
    for code in ("RUN433", "CLU011"):
        assert (f"what {code} found" in text) is (current is Severity.WARNING)


def test_a_node_is_healthy_where_all_that_matters_was_seen() -> None:
    report = judged(node())
    assert report.unseen == ()
    assert lines(report)[-1] == "healthy"
    assert exit_code(report, Options()) == 0


@pytest.mark.parametrize(
    ("snapshot", "last"),
    [
        (
            node(NO_FILE)._replace(
                facts={Stack: Stack(has_corosync_conf=False, pacemaker_used=False)}
            ),
            "not a cluster node: no /etc/corosync/corosync.conf",
        ),
        (
            without(RunningMap, QuorumState, why=DENIED),
            "not checked: membership, quorum (permission denied; run as root)",
        ),
        (
            without(ClusterState, why=HANGS),
            "not checked: nodes and resources (crm_mon did not answer in 10 s)",
        ),
        (
            without(ClusterState, why=GONE),
            "not checked: nodes and resources (crm_mon is not installed)",
        ),
        (without(FenceHistory, why=HANGS), "not checked: fencing (crm_mon did not answer in 10 s)"),
        (
            node()._replace(facts={**HEALTHY, ClusterState: ClusterState("", starting=True)}),
            "not checked: nodes and resources (Pacemaker is still starting; try again in a minute)",
        ),
        (node(Unknown("/etc/corosync/corosync.conf needs root", Missing.NO_PERMISSION)), None),
        (node()._replace(texts={}), None),
        (node()._replace(facts={}), None),
    ],
    ids="no-file rights hanging tool fencing starting conf-rights no-texts no-facts".split(),
)
def test_no_all_clear_for_what_was_not_seen(snapshot: NodeSnapshot, last: str | None) -> None:
    for one in (snapshot, load_facts(dump_facts(snapshot).encode())):
        report = judged(one)
        *before, said = lines(report)
        assert said == last or (last is None and said.startswith("not checked: "))
        assert not any("healthy" in line for line in before)
        assert exit_code(report, Options()) == 3
        assert machine(report)["unseen"]
        json.dumps(machine(report))


def test_a_cluster_can_do_without_pacemaker() -> None:
    alone = {
        Stack: Stack((Process("corosync", 10),), pacemaker_used=False),
        RunningMap: HEALTHY[RunningMap],
        QuorumState: HEALTHY[QuorumState],
    }
    assert judged(node()._replace(facts=alone, texts={CONF: node().texts[CONF]})).unseen == ()


def test_a_remote_node_has_no_corosync() -> None:
    remote = {**HEALTHY, Stack: Stack(has_corosync_conf=False, pacemaker_used=False)}
    assert judged(node(NO_FILE)._replace(facts=remote)).unseen == ()


def test_selected_rules_say_nothing_about_the_rest() -> None:
    report = judged(without(QuorumState, why=DENIED))
    assert exit_code(report, Options(select=("SEC003",))) == 0
    said = "the selected rules found no problems"
    assert lines(judged(node())._replace(only_some_rules=True))[-1] == said
    assert f"{said}, but not everything could be checked" in lines(
        report._replace(only_some_rules=True)
    )


def test_a_layer_is_healthy_only_if_its_question_was_answered() -> None:
    def line(skipped: tuple[Skipped, ...], checked: frozenset[str], layer: str = "firewall") -> str:
        report = Report("0", DEFAULT_TARGETS, (), (), skipped, (), 1, 0, (), checked)
        row = next(text for text in lines(report, verbose=True) if layer in text).strip()
        assert (
            layer in lines(report)[1].partition("not checked:")[2].partition("✓")[0]
        ) == row.startswith("–")
        return row

    late = Skipped("TIM007", "clock-unsynchronised", "chrony was started 5 s ago", "n1")
    assert line((late,), frozenset(("TIM007",)), "time") == f"– time       not certain: {late.why}"
    hidden = Skipped("FW001", "cluster-port-blocked", "the rules are shown to root only", "n1")
    managers = frozenset(("FW010", "FW006"))
    assert line((), managers | {"FW001"}) == "✓ firewall"
    ports = Skipped("RUN432", "service-port-blocked", "crm_mon is not installed", "n1")
    assert line((ports,), managers | {"FW001"}) == "✓ firewall"
    assert line((ports, hidden), managers).endswith(f"not certain: {hidden.why}")


@pytest.mark.parametrize("name", FOUND)
def test_the_verbose_board_is_a_line_for_each_layer_at_any_width(name: str) -> None:
    report = recorded(name)
    report = diagnosed(report)
    for columns in (60, 80, COLUMNS):
        made = board_of(report, verbose=True, columns=columns)
        shown = ["".join(text for _, text in line) for line in wrapped(made, columns)]
        assert [line[4:].split()[0] for line in shown[1:11]] == [*LAYERS]
        assert all(width(line) <= columns for line in shown[1:11])


def test_what_is_wrong_now_comes_first() -> None:
    report = recorded("trouble")
    report = diagnosed(report)
    text = "\n".join(lines(report, verbose=True))
    titles = ["probable cause:", "also found:", "in the configuration:", "4 errors, 8 warnings"]
    assert sorted(titles, key=text.index) == titles
    assert text.index("RES022 'off'") < text.index("OPS001")
    text = "\n".join(lines(report))
    assert text.index("probable cause:") < text.index("also found:") < text.index("4 errors")
    assert not any(line.startswith("info ") or ": info " in line for line in text.splitlines())


def test_messages_are_cut_between_words() -> None:
    assert shortened("one two three", 13) == "one two three"
    assert shortened("one two three", 12) == "one two …"
    assert shortened("ocf:heartbeat:IPaddr2", 5) == "ocf:heartbeat:IPaddr2 …"


def test_the_state_of_a_healthy_cluster() -> None:
    facts = list(node_subjects(node(), DEFAULT_TARGETS))[-1].facts
    assert describe_state(facts) == "0 of 0 nodes online, quorate, no resources configured"
    assert unused_layers(facts) == ()


def test_formats_without_words_for_it_say_it_on_standard_error(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    saved = tmp_path / "n1.json"
    saved.write_text(dump_facts(without(QuorumState, why=DENIED)), encoding="utf-8")
    for name in ("brief", "github"):
        with pytest.raises(SystemExit):
            main(["check", "--format", name, str(saved)])
        said = f"hadoctor: {saved}:n1: not checked: quorum (permission denied; run as root)"
        assert capfd.readouterr().err.splitlines() == [said]


def test_a_harmless_mistake_is_named_on_the_board() -> None:
    text = b"totem {\nversion: 2\n}\nnodelist {\nnode {\nnodeid: 1\nring0_addr: 10.0.0.1\n}\n}\n"
    inputs = node_subjects(node(NodeText("/etc/corosync/corosync.conf", text)), DEFAULT_TARGETS)
    report = run(inputs, select_rules(("COR024",)), DEFAULT_TARGETS)
    said = lines(report, is_local_only=True)
    assert said[said.index("for information:") + 1].startswith("info COR024 ")
    assert any(
        line.startswith("  ✓ corosync   info COR024 ") for line in lines(report, verbose=True)
    )
    assert said[-2].endswith("--all (no other node was checked)")


def test_a_wrong_value_without_effect_is_named_once() -> None:
    text = (
        b"totem {\nversion: 2\ntransport: udpu\ninterface {\nbindnetaddr: 10.0.0.255\n}\n}\n"
        b"nodelist {\nnode {\nnodeid: 1\nring0_addr: 10.0.0.1\n}\n}\n"
    )
    inputs = node_subjects(node(NodeText("/etc/corosync/corosync.conf", text)), DEFAULT_TARGETS)
    report = run(inputs, select_rules(("NET001",)), DEFAULT_TARGETS)
    said = lines(report, is_local_only=True)
    assert "for information:" in said
    assert sum("NET001" in line for line in said) == 1
