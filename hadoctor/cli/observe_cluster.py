"""Diagnoses all nodes of a cluster: gathers their facts and applies the rules."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, TextIO

from hadoctor.cli.all_nodes import ask_all
from hadoctor.cli.output import colored, write
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import rule_set
from hadoctor.cli.target import parse
from hadoctor.diagnosis.diagnosis import Diagnosis, diagnose
from hadoctor.diagnosis.members import member
from hadoctor.engine.run import Report
from hadoctor.inputs.installed import installed
from hadoctor.remote.survey import Survey
from hadoctor.report import terminal
from hadoctor.report.board import COLUMNS
from hadoctor.report.cluster_board import document


class LookedAtAll(NamedTuple):
    survey: Survey
    diagnosis: Diagnosis

    @property
    def report(self) -> Report:
        """With causes before their consequences."""
        return self.diagnosis.report


class ClusterLooker:
    """Diagnoses the cluster repeatedly. `on`: the values of --on."""

    def __init__(self, options: Options, on: Sequence[str]) -> None:
        self.options = options
        self.on = on
        config, self.rules = rule_set(options)
        self.settings = config.settings()

    def look(self) -> LookedAtAll:
        found = ask_all(self.on, self.rules.load)
        members = [
            member(one.name, one.node, parse(self.options.target, installed(one.node)))
            for one in found.visits
        ]
        origin = next((one.name for one in found.visits if not one.route.destination), "")
        with working("comparing the nodes"):
            diagnosis = diagnose(members, found.unreachable, self.rules, self.settings, origin)
        return LookedAtAll(found, diagnosis)

    def show(self, looked: LookedAtAll, stream: TextIO) -> None:
        """The board, or another format."""
        options = self.options
        if options.format != "human":
            write(looked.report, options, stream)
            return
        columns = terminal.columns_of(stream) or COLUMNS
        lines = document(
            looked.diagnosis,
            f"checked in {looked.survey.seconds:.1f} s",
            columns,
            verbose=options.verbose,
            selected=bool(options.select),
        )
        terminal.write(lines, stream, color=colored(options.color))
        stream.flush()
