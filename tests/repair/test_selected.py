"""`--select` chooses what to repair, but other findings can still prevent a repair."""

from __future__ import annotations

import pytest

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.cli.repair import make_planner
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.collect.inputs.snapshot import CONF, NodeSnapshot, NodeText
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from tests.diagnosis.recorded import alone

from .test_stack import ALONE, services


@pytest.mark.real
def test_an_error_of_another_rule_counts(monkeypatch) -> None:
    """A single node would fence the others as soon as it starts."""
    texts = {CONF: NodeText("/etc/corosync/corosync.conf", ALONE.encode())}
    node = NodeSnapshot("n1", 0.0, dict(texts), {Stack: Stack(), Services: services()})
    looker = Collector(Options(select=("RUN001",), no_config=True))
    looked = alone(node, looker.rules)
    assert [one.within(("RUN001",)) for one in looked.report.findings] == [True]
    monkeypatch.setattr(Collector, "poll", lambda *_, **__: looked)
    dialogue = RepairDialogue(looker.options, Scope.NODE, (), Consent(yes=True))
    planner = make_planner(looker.options, Scope.NODE, (), dialogue)
    with planner.access() as access:
        made = planner.plan_here(planner.full_diagnosis, access)
    assert made.repairs == ()
    (procedure,) = made.procedures
    assert procedure.why.startswith("QUO004")
