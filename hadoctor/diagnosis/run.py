"""From the snapshots of the nodes to the diagnosis of their cluster."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.snapshots import Member, Roster, Snapshots, saved_in
from hadoctor.diagnosis.advice import advised, with_guess, with_ssh_explained
from hadoctor.diagnosis.causes import by_cause
from hadoctor.diagnosis.changes import with_changes, with_differences
from hadoctor.diagnosis.graph import compares, key, layer
from hadoctor.engine import Report, Skipped
from hadoctor.engine.registry import RuleSet, rule_of
from hadoctor.engine.run import run
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.peers import cib_version, gather
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_names import lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker

if TYPE_CHECKING:
    from hadoctor.diagnosis.history.incident import History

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
    routes = {} if snapshots.asked_from else {visit.name: visit.route for visit in snapshots.visits}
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
    return snapshots.paths or tuple(
        dict.fromkeys(origin.path for origin in snapshots.origins if origin.used)
    )


def explained(report: Report, snapshots: Snapshots) -> Report:
    """A report on these nodes, with its causes."""
    roster = Roster(snapshots.members, [one.name for one in snapshots.unreachable])
    causes, infos = by_cause(report.findings, roster)
    causes = [advised(cause, snapshots) for cause in causes]
    causes = with_differences(with_changes(causes, snapshots), snapshots)
    causes = [with_guess(cause, snapshots) for cause in causes]
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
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
        key(reported)
        for reported in report.findings
        if reported.finding.at.source.name not in paths or compares(reported.code)
    }
    skipped = (
        Skipped(
            reported.code,
            reported.name,
            OUTDATED,
            reported.finding.at.source.name,
            reported.finding.at,
        )
        for reported in report.findings
        if key(reported) not in valid
    )
    kept = tuple(reported for reported in report.findings if key(reported) in valid)
    return report._replace(findings=kept, skipped=(*report.skipped, *skipped))


def _undecided(report: Report, members: Sequence[Member]) -> Iterator[Skipped]:
    silent = sorted(report.checked - {reported.code for reported in report.findings})
    for member in members:
        for code in silent if member.undecided else ():
            why = member.undecided.get(layer(code)) or member.undecided.get(code)
            if why and (rule := rule_of(code)):
                yield Skipped(code, rule.name, why, member.subject.input.path)


# The causes in a report of `check`, which may be about several clusters and other files.


def with_causes(report: Report) -> Report:
    """The findings on saved nodes are diagnosed cluster by cluster; the others follow unchanged."""
    clusters = [_named(one) for one in by_cluster(list(_members(report))) if one]
    numbers = {one.subject.saved: n for n, cluster in enumerate(clusters) for one in cluster}
    found: dict[int | None, list[Reported]] = {}
    for reported in report.findings:
        found.setdefault(numbers.get(saved_in(reported.finding.at, numbers)), []).append(reported)
    parts, skipped = [], report.skipped
    for number, members in enumerate(clusters):
        whole = report._replace(findings=tuple(found.get(number, ())), skipped=())
        part = without_outdated(whole, members)
        # The exit code of `check` counts every file that it was given.
        part = part if _worst(part) == _worst(whole) else whole
        parts.append(explained(part, Snapshots(members)))
        skipped += part.skipped
    causes = tuple(cause for part in parts for cause in part.causes)
    infos = (
        reported
        for part in parts
        for reported in part.findings
        if reported.severity is Severity.INFO
    )
    findings = (
        *(reported for cause in causes for reported in cause.findings),
        *infos,
        *found.get(None, ()),
    )
    return report._replace(findings=findings, causes=causes, skipped=skipped)


def _members(report: Report) -> Iterator[Member]:
    files: dict[str, list[Subject]] = {}
    for subject in report.subjects:
        files.setdefault(subject.saved, []).append(subject)
    for *inputs, node in files.values():
        if node.saved and node.language == NODE:
            name = node.input.path.removeprefix(node.prefix).partition(".")[0]
            yield Member(name, (*inputs, node), node.targets or report.targets)


def _named(members: Sequence[Member]) -> tuple[Member, ...]:
    """Nodes with the same host name go by their files."""
    counts = Counter(member.name for member in members)
    return tuple(
        member if counts[member.name] == 1 else member._replace(name=member.subject.saved)
        for member in members
    )


def _worst(report: Report) -> Severity | None:
    return max((reported.severity for reported in report.findings), default=None)


# Which nodes belong to one cluster, and which of its nodes are missing.


def strangers(members: Sequence[Member]) -> tuple[str, str] | None:
    """Two nodes that know their clusters, if these have no node in common."""
    first, *others = [(member.name, names) for member in members if (names := _names(member))] or [
        ("", set())
    ]
    return next(((first[0], name) for name, names in others if names.isdisjoint(first[1])), None)


def by_cluster(members: Sequence[Member]) -> list[list[Member]]:
    """A node whose file has drifted too far for a comparison still belongs to its cluster."""
    by_file = {member.subject.saved: member for member in members}
    found = [
        [
            by_file.pop(peer.file)
            for peer in (*cluster.members, *cluster.unconfigured)
            if peer.file in by_file
        ]
        for cluster in gather(member.subject for member in members).clusters
    ]
    for one in by_file.values():
        fits = (
            c for c in found if one.name not in (m.name for m in c) and not strangers([*c, one])
        )
        if cluster := next(fits, None):
            cluster.append(one)
        else:
            found.append([one])
    return found


def absent(members: Sequence[Member]) -> tuple[str, ...]:
    """The nodes that the members list besides themselves."""
    listed = {name for member in members for name in _listed(member)}
    if len(listed) <= len(members):
        return ()
    known = set(map(_short, Roster(members).aliases))
    return tuple(sorted(name for name in listed if _short(name) not in known))


def _names(node: Member) -> set[str]:
    listed = _listed(node)
    return set(map(_short, {node.name, *listed})) if len(listed) > 1 else set()


def _listed(node: Member) -> set[str]:
    """The nodes of its cluster, as Pacemaker or else corosync names them."""
    cib, conf = node.facts.get(Pacemaker), node.facts.get(Corosync)
    if isinstance(cib, Pacemaker) and cib.members:
        both = lists(conf, cib) if isinstance(conf, Corosync) else None
        gone = both.forgotten if both else []  # a rule reports them
        return {member.name for member in cib.members if member.name and member not in gone}
    return (
        {node.name.text for node in conf.nodes if node.name}
        if isinstance(conf, Corosync)
        else set()
    )


def _short(name: str) -> str:
    return name.partition(".")[0].lower()
