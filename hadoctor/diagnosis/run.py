"""From the snapshots of the nodes to the diagnosis of their cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.advice import advised
from hadoctor.diagnosis.causes import by_cause
from hadoctor.diagnosis.changes import with_changes
from hadoctor.diagnosis.differences import with_differences
from hadoctor.diagnosis.guesses import with_guess
from hadoctor.diagnosis.located import compares, key
from hadoctor.diagnosis.ranking import layer
from hadoctor.diagnosis.snapshots import Member, Roster, Snapshots
from hadoctor.diagnosis.unreachable import with_ssh_explained
from hadoctor.engine.outcome import Report, Skipped
from hadoctor.engine.registry import RuleSet, rule_of
from hadoctor.engine.run import run
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.facts.peers import cib_version
from hadoctor.facts.subject import Input, Subject

if TYPE_CHECKING:
    from hadoctor.history.incident import History

OUTDATED = "this copy of the CIB is outdated, and will be replaced when the node joins"


class Diagnosis(NamedTuple):
    report: Report
    """With the tree of causes."""
    snapshots: Snapshots
    history: History | None = None
    """Of bundles and pasted logs, if they show an incident."""
    recent: str = ""
    """For live nodes: a line about their latest incident."""

    @property
    def facts(self) -> Facts:
        """Those of the first node."""
        return self.snapshots.members[0].facts


def diagnose(snapshots: Snapshots, rules: RuleSet, settings: Settings) -> Diagnosis:
    """An unreachable node is an input that could not be read."""
    members = snapshots.members
    inputs = [one for node in members for one in node.inputs]
    inputs += (Input(one.name, "node", one.why) for one in snapshots.unreachable)
    routes = {} if snapshots.asked_from else {one.name: one.route for one in snapshots.visits}
    how = rules, members[0].targets, settings
    report = run(inputs, *how, per_node=True, routes=routes, source=_source(snapshots))
    report = explained(without_outdated(report, members), snapshots)
    report = report._replace(
        inputs=(*report.inputs, *snapshots.unreadable),
        skipped=(*report.skipped, *_undecided(report, members)),
        subjects=tuple(one for one in inputs if isinstance(one, Subject)),
    )
    return Diagnosis(report, with_ssh_explained(snapshots, report.causes))


def _source(snapshots: Snapshots) -> tuple[str, ...]:
    """The arguments with which another command looks at the same cluster."""
    if snapshots.visits:
        return () if snapshots.asked_from else ("--on", snapshots.visits[0].route.destination)
    return snapshots.paths or tuple(dict.fromkeys(o.path for o in snapshots.origins if o.used))


def explained(report: Report, snapshots: Snapshots) -> Report:
    """A report on these nodes, with its causes."""
    roster = Roster(snapshots.members, [one.name for one in snapshots.unreachable])
    causes, infos = by_cause(report.findings, roster)
    causes = [advised(one, snapshots) for one in causes]
    causes = with_differences(with_changes(causes, snapshots), snapshots)
    causes = [with_guess(one, snapshots) for one in causes]
    findings = (*(one for cause in causes for one in cause.findings), *infos)
    return report._replace(findings=findings, causes=tuple(causes))


def without_outdated(report: Report, members: Sequence[Member]) -> Report:
    """A stopped node's CIB may have defects that the cluster has corrected since."""
    versions = [
        (node, cib_version(file))
        for node in members
        if isinstance(file := node.facts.get(PacemakerFile), PacemakerFile)
    ]
    newest = max((version for _, version in versions), default=())
    paths = {
        one.input.path
        for node, version in versions
        if version < newest and not isinstance(node.facts.get(ClusterState), ClusterState)
        for one in node.inputs
        if isinstance(one, Subject) and one.input.kind == "cib"
    }
    if not paths:
        return report
    valid = {
        key(r) for r in report.findings if r.finding.at.source.name not in paths or compares(r.code)
    }
    skipped = (
        Skipped(r.code, r.name, OUTDATED, r.finding.at.source.name, r.finding.at)
        for r in report.findings
        if key(r) not in valid
    )
    kept = tuple(r for r in report.findings if key(r) in valid)
    return report._replace(findings=kept, skipped=(*report.skipped, *skipped))


def _undecided(report: Report, members: Sequence[Member]) -> Iterator[Skipped]:
    silent = sorted(report.checked - {one.code for one in report.findings})
    for one in members:
        for code in silent if one.undecided else ():
            why = one.undecided.get(layer(code)) or one.undecided.get(code)
            if why and (rule := rule_of(code)):
                yield Skipped(code, rule.name, why, one.subject.input.path)
