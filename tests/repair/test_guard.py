"""Limits for every planner, tested by making each one break them."""

from __future__ import annotations

import pytest

from hadoctor.engine import Change, Report, Upgrade
from hadoctor.facts import Facts
from hadoctor.finding import Applicability, Edit, Finding, Fix, Reported, Severity
from hadoctor.repair.plan import node_plan as module
from hadoctor.repair.plan.context import Context, Planner, Repairs
from hadoctor.repair.plan.node_plan import KEYS, Plan, all_planners, plan_node
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.step import (
    NO_EVENT,
    Access,
    Run,
    SetAccess,
    Step,
    WriteFile,
)
from hadoctor.source import Source
from hadoctor.target import Targets
from tests.collect.probe.worlds import world

MAKERS = tuple(all_planners())
OWN = "/etc/default/corosync"
WRITES: tuple[Step, ...] = (
    *(WriteFile(path, b"old\n", b"new\n") for path in (CONF, "/etc/corosync/../corosync/authkey")),
    *(Run(("systemctl", "start", "x"), NO_EVENT, written_files=(path,)) for path in (CONF, *KEYS)),
    WriteFile("/etc/pve/corosync.conf", b"old\n", b"new\n"),
)
OWN_MATTERS: tuple[Step, ...] = (
    WriteFile(OWN, b"", b"x"),
    SetAccess(KEYS[0], Access(0o644), Access(0o400)),
)


def planned_by(
    maker: Planner,
    monkeypatch: pytest.MonkeyPatch,
    step: Step,
    severity: Severity,
    *,
    infos: bool,
    cause: str = "",
) -> Plan:
    """The result if the planner adds this step for each of its findings."""

    def make(context: Context) -> Repairs:
        yield context.repair("do it", step)

    monkeypatch.setattr(module, "all_planners", lambda: iter([maker._replace(make=make, needs={})]))
    at = Source("file", b"text\n").span(0, 4)
    wrong = Finding("wrong", at, fix=Fix("fix it", (Edit(at, ""),), Applicability.SAFE))
    found = tuple(Reported(code, "rule", severity, wrong, cause) for code in maker.codes)
    report = Report("1", Targets(), (), found, (), (), 0, 0, ())
    if maker.upgrade:
        changes = tuple(Change(one, can_precede_upgrade=True) for one in found)
        report = report._replace(findings=(), upgrade=Upgrade("sles16", changes, (), (), False, 0))
    if infos:
        return plan_node(report, Facts({}), world({}), Targets(), lambda _: True)
    return plan_node(report, Facts({}), world({}), Targets())


@pytest.mark.parametrize("maker", MAKERS, ids=lambda m: m.make.__name__)
def test_files_of_all_nodes_are_for_a_human(
    maker: Planner, monkeypatch: pytest.MonkeyPatch
) -> None:
    for step in WRITES:
        made = planned_by(maker, monkeypatch, step, Severity.ERROR, infos=True)
        assert (made.repairs, len(made.procedures), made.broken) == ((), 1, ())
        assert {cure.code for cure in made.procedures[0].cures} == set(maker.codes)
    for step in OWN_MATTERS:
        made = planned_by(maker, monkeypatch, step, Severity.ERROR, infos=True)
        assert [one.steps for one in made.repairs] == [(step,)]


@pytest.mark.parametrize("maker", MAKERS, ids=lambda m: m.make.__name__)
def test_nothing_for_what_was_not_shown(maker: Planner, monkeypatch: pytest.MonkeyPatch) -> None:
    step = WriteFile(OWN, b"", b"x")
    hidden = planned_by(maker, monkeypatch, step, Severity.INFO, infos=False)
    assert (hidden.repairs, hidden.procedures) == ((), ())
    for severity, infos in ((Severity.INFO, True), (Severity.WARNING, False)):
        assert planned_by(maker, monkeypatch, step, severity, infos=infos).repairs != ()


@pytest.mark.parametrize("maker", MAKERS, ids=lambda m: m.make.__name__)
def test_nothing_for_a_consequence(maker: Planner, monkeypatch: pytest.MonkeyPatch) -> None:
    step = WriteFile(OWN, b"", b"x")
    made = planned_by(maker, monkeypatch, step, Severity.ERROR, infos=True, cause="FW001")
    assert (made.repairs, made.procedures) == ((), ())
