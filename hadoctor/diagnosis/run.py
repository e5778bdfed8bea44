"""Runs the rules on the snapshots of a cluster's nodes, and finds the root causes among the findings."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.snapshots import Member, Roster, Snapshots, saved_file_of
from hadoctor.condition import Condition
from hadoctor.defect import FailedFencing
from hadoctor.diagnosis.account import find_history, with_incidents
from hadoctor.diagnosis.advice import (
    with_advice,
    with_likely_cause,
    with_quorum_wait_first,
    with_ssh_explained,
)
from hadoctor.diagnosis.causes import group_by_cause
from hadoctor.diagnosis.changes import planned_states, with_changes, with_differences
from hadoctor.diagnosis.graph import (
    causal_role,
    compares_nodes,
    finding_key,
    is_current_problem,
    layer_of_code,
)
from hadoctor.engine import Report, Skipped
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import RuleSelection, rule_of
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import ClusterState, FailedOn, ListedInStatus
from hadoctor.facts.peers import cib_version, group_peers
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.host_name import comparable_name, short_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_names import node_lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History

OUTDATED_CIB = "this copy of the CIB is outdated, and will be replaced when the node joins"


class Diagnosis(NamedTuple):
    """The result of diagnosing one cluster."""

    report: Report
    """The findings, with the tree of causes."""
    snapshots: Snapshots
    history: History | None = None
    """The incidents in bundles or pasted logs, if there are any."""

    @property
    def recent(self) -> str:
        """Returns a line about an incident of live nodes that no finding describes."""
        return self.report.account.recent

    @property
    def facts(self) -> Facts:
        """Returns the facts of the first node."""
        return self.snapshots.members[0].facts


def diagnose(
    snapshots: Snapshots, rules: RuleSelection, settings: Settings, history: History | None = None
) -> Diagnosis:
    """Returns the diagnosis of a cluster. An unreachable node is reported as an input that could not be
    read. `history` has the incidents, if they are not in the logs of the snapshots."""
    members = snapshots.members
    inputs = [source for node in members for source in node.inputs]
    unreachable = [Input(host.name, "node", host.why) for host in snapshots.unreachable]
    inputs += unreachable
    # No ssh routes are used if hadoctor ran on a member of the cluster.
    routes = (
        {}
        if snapshots.local_member_name
        else {result.name: result.route for result in snapshots.ssh_results}
    )
    options = rules, members[0].targets, settings
    report = run(
        inputs, *options, per_node=True, routes=routes, why_arguments=_source_arguments(snapshots)
    )
    report = report._replace(findings=_without_repeated_failures(report.findings))
    report = explain_report(without_outdated_cibs(report, members), snapshots, history)
    snapshots = with_ssh_explained(snapshots, report.causes)
    explained = {
        unexamined: unexamined._replace(error=host.why)
        for unexamined, host in zip(unreachable, snapshots.unreachable, strict=True)
    }
    planned = planned_states(report.causes, snapshots)
    stopped = (entry.node for entry in planned if entry.state == "stopped")
    report = report._replace(
        inputs=(*(explained.get(item, item) for item in report.inputs), *snapshots.unreadable),
        skipped=(*report.skipped, *_undecided_checks(report, members)),
        subjects=tuple(source for source in inputs if isinstance(source, Subject)),
        planned=planned,
        health=report.health and report.health.with_stopped(stopped),
    )
    return Diagnosis(report, snapshots)


def _without_repeated_failures(findings: Sequence[Reported]) -> tuple[Reported, ...]:
    """Returns the findings without duplicates of a failure. A finding that merely quotes a failure from a
    pasted status (`ListedInStatus`) is dropped if another warning or error reports that failure."""
    reported_items: set[object] = set()
    for reported in findings:
        data, about = reported.finding.data, reported.finding.about
        if reported.severity is Severity.INFO or isinstance(data, ListedInStatus):
            continue
        if isinstance(data, FailedOn):
            reported_items.update(data.actions)
        if isinstance(data, FailedFencing):
            reported_items.add(data.target)
        if causal_role(reported).shows & Condition.NODE_UNCLEAN:
            reported_items.update(about)
        if is_current_problem((reported,)):
            reported_items.update(thing for thing in about if thing.kind is ThingKind.RESOURCE)
    return tuple(
        reported
        for reported in findings
        if not isinstance(data := reported.finding.data, ListedInStatus)
        or reported_items.isdisjoint(
            # The failed action or the fencing target if the data names one, or else the finding's first
            # thing.
            (data.action or data.target,) if any(data) else reported.finding.about[:1]
        )
    )


def _source_arguments(snapshots: Snapshots) -> tuple[str, ...]:
    """Returns the command line arguments with which another hadoctor command examines the same cluster."""
    if snapshots.ssh_results:
        return (
            ()
            if snapshots.local_member_name
            else ("--on", snapshots.ssh_results[0].route.destination)
        )
    return snapshots.cib_paths or tuple(
        dict.fromkeys(origin.path for origin in snapshots.bundle_origins if origin.used)
    )


def explain_report(report: Report, snapshots: Snapshots, history: History | None = None) -> Report:
    """Returns the report with its findings arranged as causes, including incidents, advice and hints."""
    roster = Roster(snapshots.members, [host.name for host in snapshots.unreachable])
    causes, infos = group_by_cause(report.findings, roster)
    causes = [with_advice(cause, snapshots) for cause in causes]
    causes, account = with_incidents(causes, history or find_history(snapshots), snapshots, roster)
    causes = with_differences(with_changes(causes, snapshots), snapshots)
    causes = [
        with_likely_cause(part, snapshots)
        for cause in causes
        for part in with_quorum_wait_first(cause)
    ]
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    return report._replace(findings=findings, causes=tuple(causes), account=account)


def without_outdated_cibs(report: Report, members: Sequence[Member]) -> Report:
    """Returns the report with the findings about outdated CIBs moved to the skipped checks. The CIB of a
    stopped node may have defects that the cluster has since corrected."""
    versions = [
        (node, cib_version(file))
        for node in members
        if isinstance(file := node.facts.get(PacemakerFile), PacemakerFile)
    ]
    newest = max((version for _, version in versions), default=())
    paths = {
        source.input.path
        for node, version in versions
        # A node without a cluster state is not running Pacemaker.
        if version < newest and not isinstance(node.facts.get(ClusterState), ClusterState)
        for source in node.inputs
        if isinstance(source, Subject) and source.input.kind == "cib"
    }
    if not paths:
        return report
    # A finding stays if an up-to-date file has it too, or if it compares the nodes.
    valid = {
        finding_key(reported)
        for reported in report.findings
        if reported.finding.at.source.name not in paths or compares_nodes(reported.code)
    }
    skipped = (
        Skipped(
            reported.code,
            reported.name,
            OUTDATED_CIB,
            reported.finding.at.source.name,
            reported.finding.at,
        )
        for reported in report.findings
        if finding_key(reported) not in valid
    )
    kept = tuple(reported for reported in report.findings if finding_key(reported) in valid)
    return report._replace(findings=kept, skipped=(*report.skipped, *skipped))


def _undecided_checks(report: Report, members: Sequence[Member]) -> Iterator[Skipped]:
    """Yields a skipped check for each rule that found nothing, but had too little data on a node to be
    sure."""
    without_findings = sorted(report.checked - {reported.code for reported in report.findings})
    for member in members:
        if not member.undecided_rules:
            continue
        for code in without_findings:
            # The keys are codes of single rules, or layers: groups of rules by topic, such as "names".
            why = member.undecided_rules.get(layer_of_code(code)) or member.undecided_rules.get(
                code
            )
            if why and (rule := rule_of(code)):
                yield Skipped(code, rule.name, why, member.subject.input.path)


def with_causes(report: Report) -> Report:
    """Returns the report with the findings about saved nodes arranged as causes, cluster by cluster. The
    other findings follow unchanged."""
    clusters = [
        _with_unique_names(cluster)
        for cluster in group_by_cluster(list(_saved_members(report)))
        if cluster
    ]
    # The number of the cluster for each file of saved facts. Findings in other files get None.
    numbers = {
        member.subject.saved_facts_path: n
        for n, cluster in enumerate(clusters)
        for member in cluster
    }
    per_cluster: dict[int | None, list[Reported]] = {}
    for reported in report.findings:
        per_cluster.setdefault(numbers.get(saved_file_of(reported.finding.at, numbers)), []).append(
            reported
        )
    parts, skipped = [], report.skipped
    for number, members in enumerate(clusters):
        unfiltered = report._replace(findings=tuple(per_cluster.get(number, ())), skipped=())
        part = without_outdated_cibs(unfiltered, members)
        # The exit code of `check` must reflect every file that it was given, even an outdated CIB.
        part = part if _worst_severity(part) == _worst_severity(unfiltered) else unfiltered
        parts.append(explain_report(part, Snapshots(members)))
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
        *per_cluster.get(None, ()),
    )
    account = parts[0].account if len(parts) == 1 else report.account
    return report._replace(findings=findings, causes=causes, skipped=skipped, account=account)


def _saved_members(report: Report) -> Iterator[Member]:
    """Yields the nodes whose saved facts the report covers."""
    files: dict[str, list[Subject]] = {}
    for subject in report.subjects:
        files.setdefault(subject.saved_facts_path, []).append(subject)
    # The subjects of a saved file are its configurations, followed by the node itself.
    for *inputs, node in files.values():
        if node.saved_facts_path and node.scope == NODE:
            name = short_name(node.input.path.removeprefix(node.prefix))
            yield Member(name, (*inputs, node), node.targets or report.targets)


def _with_unique_names(members: Sequence[Member]) -> tuple[Member, ...]:
    """Returns the members with unique names. Nodes with the same host name are named after their files."""
    counts = Counter(member.name for member in members)
    return tuple(
        member
        if counts[member.name] == 1
        else member._replace(name=member.subject.saved_facts_path)
        for member in members
    )


def _worst_severity(report: Report) -> Severity | None:
    return max((reported.severity for reported in report.findings), default=None)


def find_unrelated_pair(members: Sequence[Member]) -> tuple[str, str] | None:
    """Returns the names of two nodes whose clusters have no node in common, or None."""
    # Each entry is a node's name with the names of all nodes in its cluster. The empty entry stands in if
    # no node lists any.
    first, *others = [
        (member.name, names) for member in members if (names := _cluster_short_names(member))
    ] or [("", set())]
    return next(((first[0], name) for name, names in others if names.isdisjoint(first[1])), None)


def group_by_cluster(members: Sequence[Member]) -> list[list[Member]]:
    """Returns the members grouped by cluster. A node whose corosync.conf differs too much from the others
    to be compared still joins its cluster, by the node names."""
    by_file = {member.subject.saved_facts_path: member for member in members}
    clusters = [
        [
            by_file.pop(peer.file)
            for peer in (*cluster.members, *cluster.unconfigured)
            if peer.file in by_file
        ]
        for cluster in group_peers(member.subject for member in members).clusters
    ]
    for member in by_file.values():
        candidates = (
            group
            for group in clusters
            if member.name not in (existing.name for existing in group)
            and not find_unrelated_pair([*group, member])
        )
        if cluster := next(candidates, None):
            cluster.append(member)
        else:
            clusters.append([member])
    return clusters


def absent_nodes(members: Sequence[Member]) -> tuple[str, ...]:
    """Returns the nodes that are configured in the cluster but are not among `members`."""
    configured = {name for member in members for name in _configured_nodes(member)}
    if len(configured) <= len(members):
        return ()
    known = set(map(comparable_name, Roster(members).aliases))
    return tuple(sorted(name for name in configured if comparable_name(name) not in known))


def _cluster_short_names(node: Member) -> set[str]:
    """Returns the short names of all nodes in a node's cluster, or an empty set if it lists no peers."""
    configured = _configured_nodes(node)
    return set(map(comparable_name, {node.name, *configured})) if len(configured) > 1 else set()


def _configured_nodes(node: Member) -> set[str]:
    """Returns the nodes of a node's cluster, according to the CIB or else corosync.conf."""
    cib, conf = node.facts.get(Pacemaker), node.facts.get(Corosync)
    if isinstance(cib, Pacemaker) and cib.members:
        compared = node_lists(conf, cib) if isinstance(conf, Corosync) else None
        removed = compared.only_in_cib if compared else []  # a rule reports them
        return {member.name for member in cib.members if member.name and member not in removed}
    return (
        {node.name.text for node in conf.nodes if node.name}
        if isinstance(conf, Corosync)
        else set()
    )
