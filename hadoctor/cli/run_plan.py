"""Runs `hadoctor plan` with parsed options."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Sequence
from functools import cached_property
from typing import NoReturn

from hadoctor.cli.cluster_input import Cluster, read_cluster
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.output import colored
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import rule_set
from hadoctor.cli.target import for_files
from hadoctor.engine.run import run
from hadoctor.facts import Unknown
from hadoctor.facts.subject import COROSYNC, NODE, Input, Subject, with_parts
from hadoctor.facts.template import Template
from hadoctor.finding import Reported
from hadoctor.inputs.files import at_path, given
from hadoctor.inputs.language import SIZE_MAX, recognise
from hadoctor.inputs.reading import read_bytes, read_stdin, too_many_bytes
from hadoctor.model.corosync import Corosync
from hadoctor.plan import findings
from hadoctor.plan.corosync import predict as predict_corosync
from hadoctor.plan.corosync.commands import programs
from hadoctor.plan.forecast import Current, Forecast, Outcome, Part
from hadoctor.plan.pacemaker.change import Change, Text, read_change, text_of
from hadoctor.plan.pacemaker.predict import LIMIT, Old, predict
from hadoctor.plan.pacemaker.script import beyond_corosync
from hadoctor.plan.pacemaker.types import Mode, Prediction
from hadoctor.repair.distribute import rejection
from hadoctor.report import forecast as report
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.source import Source

CODES = {Outcome.HARMLESS: Exit.CLEAN, Outcome.DISRUPTIVE: Exit.FINDINGS}
Predicted = tuple[Part, findings.Difference]


def run_plan(
    options: Options, against: Sequence[str], on: Sequence[str] | None, mode: Mode | None
) -> NoReturn:
    """`on`: the values of --on, empty for --all."""
    forecast = _Planner(options, against, on).forecast(mode)
    if options.format == "human":
        color = colored(options.color)
        report.for_people(forecast, sys.stdout, color=color, verbose=options.verbose)
    else:
        (report.as_json if options.format == "json" else report.as_markdown)(forecast, sys.stdout)
    sys.exit(CODES.get(forecast.outcome, Exit.INPUT))


class _Planner:
    def __init__(self, options: Options, against: Sequence[str], on: Sequence[str] | None) -> None:
        self.options, self.against, self.on = options, against, on
        names = [options.stdin_name if path == "-" else path for path in against]
        self.name = ", ".join(names or on or ()) or "the live cluster"
        config, self.rules = rule_set(options)
        self.settings, self.targets = config.settings(), for_files(options.target, config.targets)

    def forecast(self, mode: Mode | None) -> Forecast:
        name = self.options.names[0]
        data, found = self._read(self.options.paths[0])
        subjects = _subjects(found)
        if any(one.language == NODE for one in subjects):
            fail(f"{name}: saved facts are not a change; pass them with --against", Exit.INPUT)
        scripts = [one for one in subjects if COROSYNC in programs(one)]
        confs = scripts or [one for one in subjects if one.language == COROSYNC]
        texts = [text for one in subjects if (text := text_of(one))]
        source = Source(name, recognise(name, data).restored or data)
        change = read_change(source, texts, corosync=bool(confs))
        if change is None and not confs:
            why = next((one.error for one in found if isinstance(one, Input)), "")
            fail(f"{name}: {why or 'it has no configuration that can be read'}", Exit.INPUT)
        if confs[1:] or (change and not change.commands and texts[1:]):
            fail(f"{name}: it has several configurations; pass one of them", Exit.INPUT)
        parts = {"corosync": self._corosync(confs[0])} if confs else {}
        # Commands that only change corosync.conf can be compared with that file alone.
        alone = bool(self._old) and all(one.language == COROSYNC for one in self._old)
        if change and not (alone and scripts and _only_for_corosync(scripts[0], source)):
            parts["pacemaker"] = self._pacemaker(change, mode, subjects)
        elif change and (notes := tuple(beyond_corosync(change.commands))):
            parts["pacemaker"] = Prediction(Mode.COMMANDS, unknown=notes), ([], [])
        differences = [difference for _, difference in parts.values()]
        return Forecast(
            name,
            self.name,
            {program: part for program, (part, _) in parts.items()},
            tuple(one for added, _ in differences for one in added),
            tuple(one for _, removed in differences for one in removed),
        )

    def _read(self, path: str) -> tuple[bytes, list[Subject | Input]]:
        data = read_stdin() if path == "-" else read_bytes(path)
        if isinstance(data, Input):
            return b"", [data]
        if len(data) > SIZE_MAX:
            return b"", [Input(path, "unknown", too_many_bytes(data))]
        name, read = (self.options.stdin_name, given) if path == "-" else (path, at_path)
        return data, list(read(name, data, self.targets))

    @cached_property
    def _old(self) -> tuple[Subject, ...]:
        """The configurations, if the inputs of --against are nothing else. A pipe can be read only
        once, so it may also have saved facts."""
        found = [one for path in self.against for one in self._read(path)[1]]
        errors = [f"{one.path}: {one.error}" for one in found if isinstance(one, Input)]
        stored = all(os.path.isfile(path) or os.path.isdir(path) for path in self.against)
        if errors and not stored:
            fail(errors, Exit.INPUT)
        subjects = _subjects(found)
        return () if errors or (stored and any(s.language == NODE for s in subjects)) else subjects

    def _check(self, subject: Subject | Input) -> Sequence[Reported]:
        return run([subject], self.rules, self.targets, self.settings).findings

    def _corosync(self, new: Subject) -> Predicted:
        current = Current(self.name, self._old)
        if not self._old:
            from hadoctor.cli.observe import Looker

            snapshots = Looker(self.options, self.on, self.against).look().snapshots
            inputs = (one for member in snapshots.members for one in member.inputs)
            current = Current(self.name, _subjects(inputs), snapshots)
        part = predict_corosync(new, current, rejection)
        for old in (one for one in current.subjects if one.language == COROSYNC):
            targets = old.targets or self.targets
            return part, findings.of_corosync(old.source, part.text, self._check, targets)
        return part, ([], [])

    def _pacemaker(self, change: Change, mode: Mode | None, new: Sequence[Subject]) -> Predicted:
        cluster = self._cluster()
        conf = next((one.facts for one in self._old if one.language == COROSYNC), cluster.facts)
        corosync, template = conf.get(Corosync), isinstance(cluster.facts.get(Template), Template)
        old = Old(
            Text(cluster.pacemaker, cluster.file, template),
            corosync if isinstance(corosync, Corosync) else None,
            cluster.taken,
            cluster.live,
            cluster.route,
        )
        try:
            with working("asking the scheduler"), cluster.scheduler(LIMIT) as scheduler:
                prediction, before, after = predict(scheduler, change, old, mode)
        except SchedulerError as error:
            fail(str(error), Exit.INPUT)
        remarks = [remark for one in new for remark in one.remarks]
        targets = cluster.file.targets
        return prediction, findings.of_pacemaker(before, after, remarks, self._check, targets)

    def _cluster(self) -> Cluster:
        for one in self._old:
            if text := text_of(one):
                return Cluster(text.pacemaker, text.file, one.facts)
        found = None if self._old else read_cluster(self.against, self.on, self.options.target)
        if found is None or isinstance(found, Unknown):
            why = found.why if found is not None else "it has no Pacemaker configuration"
            hint = "" if self.against or self.on else "; use --against FILE or --on NODE"
            fail(f"cannot compare with {self.name}: {why}{hint}", Exit.INPUT)
        return found


def _only_for_corosync(script: Subject, source: Source) -> bool:
    return programs(script) == {COROSYNC} and not re.search(r"\b(?:crm|cibadmin)", source.text)


def _subjects(found: Iterable[Subject | Input]) -> tuple[Subject, ...]:
    return tuple(one for one in with_parts(found) if isinstance(one, Subject))
