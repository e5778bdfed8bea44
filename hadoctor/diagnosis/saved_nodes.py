"""Finds the causes in a report of `check`, which may cover the saved facts of several clusters as well
as plain files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.node_subjects import find_node_subject
from hadoctor.collect.roster import saved_file_of
from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.diagnosis.cluster_members import absent_nodes, group_by_cluster
from hadoctor.diagnosis.run import explain_report, without_outdated_cibs
from hadoctor.engine import Coverage, Report
from hadoctor.facts.subject import NODE, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.host_name import short_name


def with_causes(report: Report) -> Report:
    """Returns the report with the findings about saved nodes arranged as causes, cluster by cluster. The
    other findings follow unchanged."""
    clusters = saved_clusters(report)
    cluster_number_by_file = {
        member.subject.saved_facts_path: n
        for n, cluster in enumerate(clusters)
        for member in cluster
    }
    findings_by_cluster: dict[int | None, list[Reported]] = {}
    for reported in report.findings:
        saved_file = saved_file_of(reported.finding.at, cluster_number_by_file)
        # The findings in other files are listed under None.
        findings_by_cluster.setdefault(cluster_number_by_file.get(saved_file), []).append(reported)
    cluster_reports, skipped = [], report.skipped
    for number, members in enumerate(clusters):
        unfiltered = report._replace(
            findings=tuple(findings_by_cluster.get(number, ())), skipped=()
        )
        cluster_report = without_outdated_cibs(unfiltered, members)
        # The exit code of `check` must reflect every file that it was given, even an outdated CIB.
        if _worst_severity(cluster_report) != _worst_severity(unfiltered):
            cluster_report = unfiltered
        snapshots = Snapshots(members, absent=absent_nodes(members))
        cluster_reports.append(explain_report(cluster_report, snapshots))
        skipped += cluster_report.skipped
    causes = tuple(cause for cluster_report in cluster_reports for cause in cluster_report.causes)
    infos = (
        reported
        for cluster_report in cluster_reports
        for reported in cluster_report.findings
        if reported.severity is Severity.INFO
    )
    findings = (
        *(reported for cause in causes for reported in cause.findings),
        *infos,
        *findings_by_cluster.get(None, ()),
    )
    account = cluster_reports[0].account if len(cluster_reports) == 1 else report.account
    return report._replace(
        findings=findings,
        causes=causes,
        skipped=skipped,
        account=account,
        coverage=_combined_coverage(cluster_reports),
    )


def saved_clusters(report: Report) -> list[tuple[Member, ...]]:
    """Returns the nodes whose saved facts the report covers, cluster by cluster."""
    clusters = group_by_cluster(list(_saved_members(report)))
    return [_with_unique_names(cluster) for cluster in clusters if cluster]


def _combined_coverage(reports: Sequence[Report]) -> Coverage | None:
    parts = [report.coverage for report in reports if report.coverage is not None]
    if not parts:
        return None
    return Coverage(
        tuple(node for part in parts for node in part.unexamined),
        tuple(caveat for part in parts for caveat in part.caveats),
        unproven=tuple(item for part in parts for item in part.unproven),
    )


def _saved_members(report: Report) -> Iterator[Member]:
    """Yields the nodes whose saved facts the report covers."""
    files: dict[str, list[Subject]] = {}
    for subject in report.subjects:
        files.setdefault(subject.saved_facts_path, []).append(subject)
    for subjects in files.values():
        node = find_node_subject(subjects)
        if node.saved_facts_path and node.scope == NODE:
            name = short_name(node.input.path.removeprefix(node.prefix))
            yield Member(name, tuple(subjects), node.targets or report.targets)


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
