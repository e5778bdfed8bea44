"""`--select` chooses what to repair, but other findings can still prevent a repair."""

from __future__ import annotations

from hadoctor.cli.observe import Looked, Looker
from hadoctor.cli.parsed import Options
from hadoctor.cli.run_repairs import Session, Wanted
from hadoctor.engine.run import run
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.stack import Stack
from hadoctor.facts.subject import Subject
from hadoctor.inputs.snapshot import CONF, NodeSnapshot, Text, subjects
from hadoctor.repair.step import Disruption
from hadoctor.target import Targets

from .test_stack import ALONE, services


def test_an_error_of_another_rule_counts() -> None:
    """A single node would fence the others as soon as it starts."""
    texts = {CONF: Text("/etc/corosync/corosync.conf", ALONE.encode())}
    node = NodeSnapshot("n1", 0.0, dict(texts), {Stack: Stack(), Services: services()})
    looker = Looker(Options(select=("RUN001",), no_config=True))
    found = [one for one in subjects(node, Targets()) if isinstance(one, Subject)]
    report = run(found, looker.rules)
    assert [one.within(("RUN001",)) for one in report.findings] == [True]
    session = Session(looker, Wanted(dry_run=True, yes=True, allowed=Disruption.FAILOVER))
    made = session.plan(Looked(node, found[-1].facts, report, Targets(), 0.0))
    assert made.repairs == ()
    (procedure,) = made.procedures
    assert procedure.why.startswith("QUO004")
