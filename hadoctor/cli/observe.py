"""Diagnoses this node: gathers its facts and applies the rules."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, TextIO

from hadoctor.cli.output import colored, write
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import Progress, working
from hadoctor.cli.run_check import rule_set
from hadoctor.finding import Severity

if TYPE_CHECKING:
    from hadoctor.engine.run import Report
    from hadoctor.facts import Facts
    from hadoctor.inputs.snapshot import NodeSnapshot
    from hadoctor.repair.plan import Plan
    from hadoctor.target import Targets


class Looked(NamedTuple):
    node: NodeSnapshot
    facts: Facts
    """All facts of the node, including its configurations."""
    report: Report
    targets: Targets
    seconds: float
    """How long the slowest probe took."""

    @property
    def told(self) -> Report:
        """The report in the order of all formats: causes before their consequences."""
        from hadoctor.diagnosis.root_cause import by_cause

        return self.report._replace(findings=tuple(by_cause(self.report.findings)))


class Looker:
    """Diagnoses the node repeatedly, always with the same rules."""

    def __init__(self, options: Options) -> None:
        self.options = options
        config, self.rules = rule_set(options)
        self.settings = config.settings()

    def look(self, *, progress: bool = False) -> Looked:
        """`progress`: show on the terminal how many probes have ended."""
        from hadoctor.cli.target import parse
        from hadoctor.engine.run import run
        from hadoctor.facts import Facts
        from hadoctor.facts.subject import Subject
        from hadoctor.inputs.installed import installed
        from hadoctor.inputs.snapshot import subjects
        from hadoctor.probe.machine import Machine
        from hadoctor.probe.node import ask, probes

        if progress:
            with Progress(len(tuple(probes()))) as shown:
                asked = ask(Machine(one_look=True), shown.ended, meanwhile=self.rules.load)
        else:
            with working("checking the node"):
                asked = ask(Machine(one_look=True), meanwhile=self.rules.load)
        targets = parse(self.options.target, installed(asked.node))
        inputs = list(subjects(asked.node, targets))
        last = inputs[-1]
        facts = last.facts if isinstance(last, Subject) else Facts({})
        with working("applying the rules"):
            report = run(inputs, self.rules, targets, self.settings)
        report = report._replace(subjects=tuple(i for i in inputs if isinstance(i, Subject)))
        seconds = max(asked.seconds.values(), default=0.0)
        return Looked(asked.node, facts, report, targets, seconds)

    def show(self, looked: Looked, stream: TextIO, *, repairs: bool = False) -> None:
        """The board, or another format. `repairs`: also say what --fix could do."""
        if self.options.format == "human":
            self._board(looked, stream, _planned(looked) if repairs else None)
        else:
            write(looked.told, self.options, stream)

    def _board(self, looked: Looked, stream: TextIO, plan: Plan | None) -> None:
        from hadoctor.report.board import Node, render
        from hadoctor.report.human import judged_for
        from hadoctor.report.state import state, unused

        report, name = looked.told, looked.node.name
        node = Node(
            f"{name}: {judged_for(report)} (checked in {looked.seconds:.1f} s)",
            state(looked.facts),
            unused(looked.facts),
            bool(self.options.select),
            plan,
            alone=True,
        )
        render(
            report, node, stream, color=colored(self.options.color), verbose=self.options.verbose
        )
        stream.flush()


def _planned(looked: Looked) -> Plan | None:
    """Not for warnings about choices alone, as planning takes time."""
    from hadoctor.diagnosis.root_cause import deliberate

    problems = [one for one in looked.report.findings if one.severity > Severity.INFO]
    if all(map(deliberate, problems)) and looked.report.count(Severity.ERROR) == 0:
        return None
    from hadoctor.probe.machine import Machine
    from hadoctor.repair.failed_before import without_failed
    from hadoctor.repair.journal import Journal
    from hadoctor.repair.plan import plan
    from hadoctor.repair.urgency import by_urgency

    told = looked.told
    with working("looking for repairs"):
        planned = without_failed(plan(told, looked.facts, Machine(), looked.targets), Journal())
    return by_urgency(planned, told.findings)
