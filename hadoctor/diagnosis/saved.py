"""The causes in a report of `check`, which may be about several clusters and other files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.clusters import by_cluster
from hadoctor.diagnosis.run import explained, without_outdated
from hadoctor.diagnosis.snapshots import Member, Snapshots, saved_in
from hadoctor.engine.outcome import Report
from hadoctor.facts.subject import NODE, Subject
from hadoctor.finding import Reported, Severity


def with_causes(report: Report) -> Report:
    """The findings on saved nodes are diagnosed cluster by cluster; the others follow unchanged."""
    clusters = [_named(one) for one in by_cluster(list(_members(report))) if one]
    numbers = {one.subject.saved: n for n, cluster in enumerate(clusters) for one in cluster}
    found: dict[int | None, list[Reported]] = {}
    for one in report.findings:
        found.setdefault(numbers.get(saved_in(one.finding.at, numbers)), []).append(one)
    parts, skipped = [], report.skipped
    for number, members in enumerate(clusters):
        whole = report._replace(findings=tuple(found.get(number, ())), skipped=())
        part = without_outdated(whole, members)
        # The exit code of `check` counts every file that it was given.
        part = part if _worst(part) == _worst(whole) else whole
        parts.append(explained(part, Snapshots(members)))
        skipped += part.skipped
    causes = tuple(cause for part in parts for cause in part.causes)
    infos = (one for part in parts for one in part.findings if one.severity is Severity.INFO)
    findings = (*(one for cause in causes for one in cause.findings), *infos, *found.get(None, ()))
    return report._replace(findings=findings, causes=causes, skipped=skipped)


def _members(report: Report) -> Iterator[Member]:
    files: dict[str, list[Subject]] = {}
    for one in report.subjects:
        files.setdefault(one.saved, []).append(one)
    for *inputs, node in files.values():
        if node.saved and node.language == NODE:
            name = node.input.path.removeprefix(node.prefix).partition(".")[0]
            yield Member(name, (*inputs, node), node.targets or report.targets)


def _named(members: Sequence[Member]) -> tuple[Member, ...]:
    """Nodes with the same host name go by their files."""
    counts = Counter(one.name for one in members)
    return tuple(m if counts[m.name] == 1 else m._replace(name=m.subject.saved) for m in members)


def _worst(report: Report) -> Severity | None:
    return max((one.severity for one in report.findings), default=None)
