"""Runs the rules on the snapshots of a cluster's nodes, and finds the root causes among the findings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.condition import Condition
from hadoctor.defect import FailedFencing
from hadoctor.diagnosis.advice import (
    with_advice,
    with_fencing_way_out,
    with_likely_cause,
    with_quorum_wait_first,
)
from hadoctor.diagnosis.comparison.conf_lines import with_differing_lines
from hadoctor.diagnosis.comparison.healthy_nodes import with_differences
from hadoctor.diagnosis.coverage import coverage_of
from hadoctor.diagnosis.graph import causal_role, compares_nodes
from hadoctor.diagnosis.harm import outages_first, standby_first
from hadoctor.diagnosis.hints.changes import with_changes
from hadoctor.diagnosis.incident_causes import with_incidents
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.planned_states import planned_states
from hadoctor.diagnosis.proxmox import has_proxmox
from hadoctor.diagnosis.recent_incidents import find_history
from hadoctor.diagnosis.rejected_files import with_rejections_as_evidence
from hadoctor.diagnosis.related_incidents import related_incident
from hadoctor.diagnosis.root_causes.grouping import group_by_cause
from hadoctor.diagnosis.root_causes.located import finding_key
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.ssh_failures import with_ssh_hints
from hadoctor.diagnosis.troubled_resources import with_suspects_marked
from hadoctor.diagnosis.urgency import is_current_problem, layer_of_code
from hadoctor.engine import Report, Skipped
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import RuleSelection, rule_of
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.node.action_failures import FailedOn, ListedInStatus
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.peers import cib_version
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.thing import Thing, ThingKind

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History


OUTDATED_CIB = "this copy of the CIB is outdated, and will be replaced when the node joins"


class KnownRemedy(NamedTuple):
    """A repair, or a procedure for a human, that was planned for some findings."""

    title: str
    cures: frozenset[tuple[str, tuple[Thing, ...]]]
    """The code of each finding, and what it is about."""
    is_automatic: bool
    is_cleanup: bool = False
    """Whether it only clears failures, which helps only after their cause is gone."""

    def cures_any(self, findings: Sequence[Reported]) -> bool:
        return any((reported.code, reported.finding.about) in self.cures for reported in findings)


class Diagnosis(NamedTuple):
    """The result of diagnosing one cluster."""

    report: Report
    """The findings, with the tree of causes."""
    snapshots: Snapshots
    history: History | None = None
    """The incidents in bundles or pasted logs, if there are any."""
    remedies: tuple[KnownRemedy, ...] = ()
    """What `diagnose --fix` could do about the findings; empty unless that was looked for."""
    node_options: tuple[str, ...] = ()
    """The --all or --on with which the user has named the nodes."""
    has_looked_for_remedies: bool = False
    sudo_user: str = ""
    """The user who ran sudo, if root has no ssh keys."""
    skipped_requests: tuple[str, ...] = ()
    """For planned work: why requests in the nodes' own settings were not made."""

    def is_repairable(self, roots: Sequence[Reported], related: Sequence[Reported]) -> bool | None:
        """Returns whether `--fix` has a repair for a cause. That is not known (None) if a node that was not
        asked may show one, or if only `related` findings have one."""
        repairs = [remedy for remedy in self.remedies if remedy.is_automatic]
        if any(repair.cures_any(roots) for repair in repairs):
            return True
        has_asked_all = self.snapshots.ssh_results and not self.snapshots.unreachable
        may_help = any(repair.cures_any(related) for repair in repairs)
        return False if self.has_looked_for_remedies and has_asked_all and not may_help else None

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
    routes = {node.name: route for node in members if (route := snapshots.route_to(node.name))}
    options = rules, members[0].targets, settings
    report = run(inputs, *options, per_node=True, routes=routes)
    report = report._replace(findings=_without_repeated_failures(report.findings))
    report = explain_report(without_outdated_cibs(report, members), snapshots, history)
    snapshots = with_ssh_hints(snapshots, report.causes)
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


def source_arguments(snapshots: Snapshots) -> tuple[str, ...]:
    """Returns the command line arguments with which another hadoctor command examines the same cluster."""
    if snapshots.ssh_results:
        if snapshots.local_member_name:
            return ()
        first, *others = snapshots.ssh_results
        # The nodelist does not lead to a node that this computer knows by another name.
        aliased = [node for node in others if node.route.host != node.name and not node.route.jump]
        return "--on", ",".join(node.route.destination for node in (first, *aliased))
    return snapshots.cib_paths or tuple(
        dict.fromkeys(origin.path for origin in snapshots.bundle_origins if origin.used)
    )


def explain_report(report: Report, snapshots: Snapshots, history: History | None = None) -> Report:
    """Returns the report with its findings arranged as causes, including incidents, advice and hints."""
    roster = Roster(snapshots.members, [host.name for host in snapshots.unreachable])
    causes, infos = group_by_cause(report.findings, roster)
    causes = with_rejections_as_evidence(causes, snapshots)
    causes = [with_advice(cause, snapshots) for cause in causes]
    causes, account = with_incidents(causes, history or find_history(snapshots), snapshots, roster)
    causes = with_differences(with_changes(causes, snapshots), snapshots)
    causes = with_differing_lines(causes, snapshots)
    causes = [
        with_fencing_way_out(with_likely_cause(part, snapshots))
        for cause in causes
        for part in with_quorum_wait_first(cause)
    ]
    if causes[1:]:
        overview = service_overview(snapshots)
        causes = outages_first(causes, overview)
        if overview.outages and (view := best_member_view(snapshots)):
            causes = standby_first(causes, overview, view.state)
    causes = with_suspects_marked(causes, snapshots)
    if causes and has_proxmox(member.facts for member in snapshots.members):
        from hadoctor.diagnosis.proxmox.outages import with_ways_out

        causes = with_ways_out(causes, snapshots)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    coverage = coverage_of(snapshots, causes)
    return report._replace(
        findings=findings,
        causes=tuple(causes),
        account=account,
        coverage=coverage,
        related_incident=related_incident(account, causes, snapshots),
    )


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
