"""Takes snapshots of this node, of all nodes or from files, diagnoses them, and shows the result."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING, NoReturn

from hadoctor.cli.check import exit_code, outputs, rule_set
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options, for_node, parse
from hadoctor.cli.output import say_unseen, write, write_outputs
from hadoctor.cli.terminal import counting_progress, working
from hadoctor.collect.inputs import snapshot
from hadoctor.collect.inputs.language import read_bytes, reason
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.diagnosis.good_day import MismatchError, compare
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input
from hadoctor.finding import Severity

if TYPE_CHECKING:
    from hadoctor.collect.remote.survey import Visit
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.engine import Report
    from hadoctor.repair.plan import Plan


class Looker:
    """Diagnoses repeatedly, always with the same rules. `on`: the values of --on, empty for --all.
    Without it and without bundles, it looks at this node."""

    def __init__(
        self, options: Options, on: Sequence[str] | None = None, bundles: Sequence[str] = ()
    ) -> None:
        self.options, self.on, self.bundles = options, on, bundles
        config, self.rules = rule_set(options)
        self.settings = config.settings()

    def look(self, *, progress: bool = False, thorough: bool = False) -> Diagnosis:
        """`progress`: show on the terminal how many probes of this node have ended. `thorough`:
        with the inventory of each node."""
        if self.bundles:
            found = self._from_files()
        elif self.on is None:
            found = self._diagnosed(self._this_node(progress, thorough))
        else:
            found = self._diagnosed(self._all_nodes(self.on, thorough))
        return self._with_upgrade(found)

    def _with_upgrade(self, found: Diagnosis) -> Diagnosis:
        targets = parse(self.options.target)
        if not targets.distribution:
            return found
        from hadoctor.engine.upgrade import with_upgrade

        absent = [f"{name} is in no bundle" for name in found.snapshots.absent]
        report = with_upgrade(found.report, targets, self.rules, self.settings, absent)
        return found._replace(report=report)

    def again(self, earlier: Diagnosis) -> Diagnosis:
        """All nodes, by the routes that have worked."""
        return self.diagnose(self._all_nodes(self.on or (), False, earlier.snapshots.visits))

    def diagnose(self, snapshots: Snapshots) -> Diagnosis:
        return self._with_upgrade(self._diagnosed(snapshots))

    def _diagnosed(self, snapshots: Snapshots) -> Diagnosis:
        with working("applying the rules"):
            from hadoctor.diagnosis.run import diagnose

            return diagnose(snapshots, self.rules, self.settings)

    def _prepare(self) -> None:
        """Loads what comes after the probes, while they wait."""
        self.rules.load(peers=self.on is not None)
        for module in ("diagnosis.run", "collect.inputs.snapshot", "report.diagnosis"):
            import_module(f"hadoctor.{module}")

    def _this_node(self, progress: bool, thorough: bool) -> Snapshots:
        from hadoctor.collect.probe.machine import Machine
        from hadoctor.collect.probe.node import ask

        world = Machine(one_look=True)
        ask_here = partial(ask, world, sending=self.options.probe, meanwhile=self._prepare)
        if progress:
            with counting_progress() as advance:
                asked = ask_here(advance)
        else:
            with working("checking the node"):
                asked = ask_here()
        if thorough:
            from hadoctor.collect.probe.inventory import with_inventory

            asked = asked._replace(node=with_inventory(world, asked.node))
        from hadoctor.collect.inputs.snapshot import installed
        from hadoctor.collect.snapshots import this_node

        targets = for_node(self.options.target, installed(asked.node))
        return this_node(asked.node, targets, max(asked.seconds.values(), default=0.0))

    def _all_nodes(
        self, on: Sequence[str], thorough: bool, earlier: Sequence[Visit] = ()
    ) -> Snapshots:
        from hadoctor.cli.terminal import ask_all
        from hadoctor.collect.remote.survey import all_probes

        found = ask_all(on, self._prepare, partial(all_probes, thorough=thorough), earlier)
        from hadoctor.collect.inputs.snapshot import installed
        from hadoctor.collect.snapshots import Snapshots, member

        members = tuple(
            member(visit.name, visit.node, for_node(self.options.target, installed(visit.node)))
            for visit in found.visits
        )
        origin = next((visit.name for visit in found.visits if not visit.route.destination), "")
        return Snapshots(members, tuple(found.unreachable), origin, found.seconds, found.visits)

    def _from_files(self) -> Diagnosis:
        from hadoctor.collect.inputs.language import read_stdin
        from hadoctor.diagnosis.bundles import UnrelatedError, snapshots
        from hadoctor.diagnosis.changes import in_bundles
        from hadoctor.diagnosis.pasted_nodes import read

        if "-" in self.bundles and sys.stdin.isatty():
            say("paste, then Ctrl-D")
        typed = read_stdin() if "-" in self.bundles else b""
        targets = partial(for_node, self.options.target)
        with working("reading the input"):
            given = read(list(dict.fromkeys(self.bundles)), typed)
        if not given.captures and not given.parts:
            fail([f"{one.path}: {one.error}" for one in given.unreadable], Exit.INPUT)
        if not given.captures:
            from hadoctor.diagnosis.pasted import diagnose

            with working("applying the rules"):
                return diagnose(given.parts, given.unreadable, targets, self.rules, self.settings)
        try:
            with working("reading the bundles"):
                found = snapshots(given.captures, given.unreadable, targets)
                history = in_bundles(found)
        except UnrelatedError as error:
            fail(str(error), Exit.USAGE)
        return self._diagnosed(found)._replace(history=history)


def run_diagnose(
    options: Options,
    on: Sequence[str] | None = None,
    bundles: Sequence[str] = (),
    compare: str | None = None,
) -> NoReturn:
    also = outputs(options)
    looker = Looker(options, on, bundles)
    if compare is None:
        found = looker.look(progress=True)
    else:
        good = read_saved(compare)
        found = with_comparisons(looker.look(progress=True, thorough=True), compare, good)
    if not bundles:
        found = found._replace(recent=_recent(found, on))
    for_people = "human" in (options.format, *(one[0] for one in also))
    plan = possible_repairs(found) if for_people and not bundles and found.snapshots.alone else None
    write(found, options, sys.stdout, plan)
    if bundles and options.format != "human":
        from hadoctor.report.cluster_board import caveats

        for line in caveats(found):
            say(line)
    say_unseen(found.report, options)
    write_outputs(found, options, also, plan)
    sys.exit(exit_code(_as_collected(found.report) if bundles else found.report, options))


def _recent(found: Diagnosis, on: Sequence[str] | None) -> str:
    """Empty if something is wrong now, as that comes first."""
    from hadoctor.command import sh
    from hadoctor.diagnosis.changes import recent
    from hadoctor.diagnosis.graph import current

    if any(current(cause.findings) for cause in found.report.causes):
        return ""
    what = recent(found.snapshots.members)
    nodes = ["--on", ",".join(on)] if on else [] if on is None else ["--all"]
    return what and f"{what}: " + sh("hadoctor history {}", nodes).strip()


def _as_collected(report: Report) -> Report:
    """Some tools never collect these parts, so their absence does not change the exit code."""
    from hadoctor.collect.bundle.tree import NOT_COLLECTED
    from hadoctor.facts.node.gaps import Part

    optional = Part.MEMBERSHIP, Part.QUORUM, Part.FENCING
    unseen = (u for u in report.unseen if u.part not in optional or NOT_COLLECTED not in u)
    return report._replace(unseen=tuple(unseen))


def possible_repairs(found: Diagnosis) -> Plan | None:
    """What --fix could do on this node. Not for warnings about choices alone, as planning takes time."""
    from hadoctor.diagnosis.graph import deliberate

    report = found.report
    problems = [reported for reported in report.findings if reported.severity > Severity.INFO]
    if all(map(deliberate, problems)) and report.count(Severity.ERROR) == 0:
        return None
    from hadoctor.collect.probe.machine import Machine
    from hadoctor.repair.journal import Journal
    from hadoctor.repair.plan import by_urgency, plan_node, without_failed

    (node,) = found.snapshots.members
    with working("looking for repairs"):
        planned = without_failed(plan_node(report, node.facts, Machine(), node.targets), Journal())
    return by_urgency(planned, report)


# `diagnose --compare`: reads the facts of a good day, and adds the differences to a diagnosis.

HOW = "--compare takes a file from 'hadoctor show facts', or a folder of such files"


def read_saved(path: str) -> dict[str, NodeSnapshot]:
    """By path. Ends the program if a file cannot be read."""
    try:
        names = sorted(os.listdir(path)) if os.path.isdir(path) else None
    except OSError as error:
        fail(f"{path}: {reason(error)}", Exit.INPUT)
    paths = (
        [path]
        if names is None
        else [os.path.join(path, name) for name in names if name.endswith(".json")]
    )
    if not paths:
        fail(f"{path}: no .json files; {HOW}", Exit.INPUT)
    return {path: _load(path) for path in paths}


def _load(path: str) -> NodeSnapshot:
    data = read_bytes(path)
    if isinstance(data, Input):
        fail(f"{path}: {data.error}", Exit.INPUT)
    try:
        return snapshot.load(data)
    except LoadError as error:
        fail([f"{path}: {error}", HOW], Exit.INPUT)


def with_comparisons(found: Diagnosis, path: str, good: Mapping[str, NodeSnapshot]) -> Diagnosis:
    snapshots = found.snapshots
    nodes = (member.facts.get(NodeSnapshot) for member in snapshots.members)
    if not snapshots.live and not all(
        isinstance(node, NodeSnapshot) and node.written for node in nodes
    ):
        fail("--compare needs live nodes or saved facts, not bundles or pasted text", Exit.USAGE)
    try:
        return found._replace(report=found.report._replace(comparisons=compare(found, good)))
    except MismatchError as error:
        fail(f"{path}: {error}", Exit.USAGE)
