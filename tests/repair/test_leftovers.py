"""The plan for a live CIB: recorded output with another CIB, in which the cluster has settled."""

from __future__ import annotations

import re

import pytest

from hadoctor.collect.probe import node, trouble
from hadoctor.collect.probe.changes import search
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.step import Disruption, Repair, Run
from hadoctor.report.repairs import repair_details
from tests.scheduler.verdict import available

from .fake_cluster import conf
from .planning import planned

pytestmark = pytest.mark.real

HERE = "<constraints/>"
STICK = (
    '<rsc_defaults><meta_attributes id="d"><nvpair id="d-s" name="resource-stickiness" value="100"/>'
    "</meta_attributes></rsc_defaults>"
)


@pytest.fixture(autouse=True)
def _program() -> None:
    available.require()


def constraint(text: str, *, stick: bool = True) -> Plan:
    more = STICK if stick else ""
    return planned(
        cib=lambda cib: cib.replace(HERE, f"<constraints>{text}</constraints>{more}").replace(
            "fence_alom", "fence_virt"
        )
    )


def of(made: Plan, code: str) -> list[Repair]:
    return [one for one in made.repairs if any(cure.code == code for cure in one.cures)]


def ban(node: str) -> str:
    return f'<rsc_location id="cli-ban-web-on-{node}" rsc="web" node="{node}" score="-INFINITY"/>'


def test_a_ban_that_nothing_comes_of() -> None:
    (repair,) = of(constraint(ban("n3")), "CON002")
    assert repair.disruption is Disruption.NONE
    assert repair.preview == ("nothing moves, starts or stops",)
    patch, wait = repair.steps
    assert isinstance(patch, Run)
    assert isinstance(wait, Run)
    assert patch.do[:2] == ("cibadmin", "--patch")
    assert 'operation="create"' in patch.undo[-1]
    assert wait.do[:2] == ("crm_resource", "--wait")


def test_where_it_moves_a_resource_it_costs_a_failover() -> None:
    prefers = '<rsc_location id="home" rsc="web" node="n1" score="500"/>'
    (repair,) = of(constraint(prefers + ban("n1")), "CON002")
    assert repair.disruption is Disruption.FAILOVER
    assert any(line.startswith("move vip from ") for line in repair.preview)


def test_what_somebody_may_have_meant_is_never_done_by_yes_alone() -> None:
    (repair,) = of(constraint(""), "RES022")
    assert repair.disruption is Disruption.RESTART
    assert any(line.startswith("start off on ") for line in repair.preview)
    assert repair.risk


def test_an_intended_setting_needs_permission_even_if_nothing_starts() -> None:
    maintenance = '<nvpair id="o9" name="maintenance-mode" value="true"/><nvpair id="o2"'
    made = planned(cib=lambda cib: cib.replace('<nvpair id="o2"', maintenance))
    (repair,) = of(made, "RES022")
    assert repair.preview == ("nothing moves, starts or stops",)
    assert repair.disruption is Disruption.RESTART


def test_a_change_of_the_cib_is_shown_as_elements() -> None:
    said = [
        "".join(text for _, text in line).strip()
        for repair in constraint(ban("n3")).repairs
        for line in repair_details(repair)
    ]
    assert any(line.startswith('-<rsc_location id="cli-ban-web-on-n3"') for line in said)
    assert not any(line.startswith("$ cibadmin --patch") for line in said)


def test_what_waits_for_a_stopped_resource_is_nothing_that_the_cluster_is_about_to_do() -> None:
    after = '<rsc_order id="o" first="off" then="web" kind="Mandatory"/>'
    (repair,) = of(constraint(after), "RES022")
    assert any(line.startswith("start vip on ") for line in repair.preview)


def test_that_it_stands_still_is_no_reason_to_leave_it() -> None:
    made = constraint("".join(map(ban, ("n1", "n2", "n3"))))
    for repair in of(made, "CON002"):
        assert any(line.startswith("start vip on ") for line in repair.preview)
    assert len(of(made, "CON002")) == 3


def test_a_busy_cluster_is_left_alone() -> None:
    said = {"crmadmin --status n1": "Controller on n1 in state S_TRANSITION_ENGINE: ok\n"}
    made = planned(
        cib=lambda cib: cib.replace(HERE, f"<constraints>{ban('n3')}</constraints>"), commands=said
    )
    assert of(made, "CON002") == []
    (procedure,) = [p for p in made.procedures if any(c.code == "CON002" for c in p.cures)]
    assert "S_TRANSITION_ENGINE" in procedure.why
    there, _, back = procedure.lines[-3:]
    assert there.startswith("  cibadmin --delete ")
    assert back.startswith("  "), "somebody who pastes all commands must not undo the change"


def test_what_is_about_to_happen_anyway_is_waited_for() -> None:
    """In the recorded CIB nothing has started yet."""
    (procedure,) = [p for p in planned().procedures if any(c.code == "RES022" for c in p.cures)]
    assert "already has a pending action" in procedure.why


def test_a_resource_with_an_error_is_not_started() -> None:
    off = '<primitive id="off" class="ocf" provider="pacemaker" type="Dummy">'
    wrong = (
        '<primitive id="off" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes'
        ' id="off-i"><nvpair id="off-a" name="ip" value="10.0.0.101/24"/></instance_attributes>'
    )
    made = planned(cib=lambda cib: cib.replace(off, wrong))
    assert of(made, "RES022") == []
    (procedure,) = [p for p in made.procedures if any(c.code == "RES022" for c in p.cures)]
    assert procedure.why.startswith("fix this first: RES005 ")


def test_other_changes_are_told_with_what_comes_of_them() -> None:
    made = planned(
        cib=lambda cib: cib.replace(
            '<nvpair id="o2"',
            '<nvpair id="o9" name="no-quorum-policy" value="ignore"/><nvpair id="o2"',
        )
    )
    assert of(made, "PCM010") == []
    (procedure,) = [p for p in made.procedures if any(c.code == "PCM010" for c in p.cures)]
    assert "Pacemaker's scheduler predicts:" in procedure.lines


def set_for(monkeypatch: pytest.MonkeyPatch, hours: float) -> None:
    """Gives the setting with the id o9 an age."""
    changes = Changes(now=hours * 3600, origins=(Origin("o9", 0.0),))
    for name in ("find_changes", "find_setting_origins"):
        monkeypatch.setattr(search, name, lambda *_: changes)
    for module in (node, trouble):
        monkeypatch.setattr(module, "shows_trouble", lambda _: True)


@pytest.mark.parametrize("hours", [23, 25])
@pytest.mark.parametrize(
    ("before", "pair", "title"),
    [
        ('<nvpair id="o2"', 'name="maintenance-mode" value="true"', "end maintenance mode"),
        ("</rsc_defaults>", 'name="is-managed" value="false"', "remove is-managed"),
    ],
)
def test_ending_maintenance_may_start_or_move_resources(
    monkeypatch: pytest.MonkeyPatch,
    hours: int,
    before: str,
    pair: str,
    title: str,
) -> None:
    set_for(monkeypatch, hours)
    setting = f'<nvpair id="o9" {pair}/>'
    if before == "</rsc_defaults>":
        setting = f'<meta_attributes id="m9">{setting}</meta_attributes>'
    made = planned(
        cib=lambda cib: cib.replace(HERE, HERE + STICK).replace(before, setting + before)
    )
    (repair,) = [repair for repair in made.repairs if repair.title == title]
    assert repair.disruption is Disruption.FAILOVER
    assert repair.preview[-1].startswith("resources may start or move")
    assert "nothing moves, starts or stops" not in repair.preview
    assert len(repair.cures) == 1


@pytest.mark.parametrize("is_down", [True, False])
def test_an_error_refuses_a_start_only_if_its_resource_is_not_down_already(is_down, monkeypatch):
    down = frozenset(["vip"] if is_down else [])
    monkeypatch.setattr("hadoctor.repair.plan.planners.cib.down_among", lambda *_: down)
    bans = f"<constraints>{''.join(map(ban, ('n1', 'n2', 'n3')))}</constraints>"
    made = planned(
        cib=lambda cib: re.sub(r'(name="ip" value="[\d.]+)', r"\1/24", cib.replace(HERE, bans))
    )
    offered = [
        (repair.is_proposed, "RES005" in repair.later_effect) for repair in of(made, "CON002")
    ]
    assert offered == ([(True, True)] * 3 if is_down else [])
    for repair in of(made, "CON002"):
        node = re.search(r"n\d", repair.title)[0]
        assert repair.later_sentence.endswith(f"also fails, {node} will be fenced")


@pytest.mark.parametrize(("quorum", "waits"), [("", True), ("wait_for_all: 0", False)])
def test_the_question_about_ignored_quorum_names_the_wait_after_a_lone_boot(quorum, waits) -> None:
    ignore = '<nvpair id="o9" name="no-quorum-policy" value="ignore"/><nvpair id="o2"'
    made = planned(
        conf=lambda _: conf(2, f"two_node: 1, {quorum}").decode(),
        cib=lambda cib: cib.replace('<nvpair id="o2"', ignore),
    )
    (procedure,) = [p for p in made.procedures if any(c.code == "PCM010" for c in p.cures)]
    assert ("no-quorum-policy=ignore" in procedure.repair.name) is waits
    assert ("After a power cut" in procedure.repair.later_sentence) is waits
