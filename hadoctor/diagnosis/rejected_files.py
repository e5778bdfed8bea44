"""Joins a log line which says that a file was rejected with the finding that shows why."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.snapshots import Snapshots
from hadoctor.engine import Cause
from hadoctor.facts.logs.complaints import RejectedFile
from hadoctor.facts.subject import Subject
from hadoctor.finding import Note


def with_rejections_as_evidence(causes: Sequence[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes in which a blocking finding in a file has replaced the message that the file was
    rejected. The message becomes its evidence, and hands its consequences over."""
    result = list(causes)
    for rejection in causes:
        rejected = rejection.finding.finding.data
        if not isinstance(rejected, RejectedFile):
            continue
        paths = {
            subject.source.name
            for member in snapshots.members
            for subject in member.inputs
            if isinstance(subject, Subject) and subject.source and subject.scope == rejected.scope
        }
        blockers = [
            cause
            for cause in result
            if cause.finding.finding.blocks and cause.finding.finding.at.source.name in paths
        ]
        # The file of the node that has logged the message is the likeliest.
        blockers.sort(key=lambda cause: set(cause.finding.on).isdisjoint(rejection.finding.on))
        if blockers:
            first, second = sorted((result.index(blockers[0]), result.index(rejection)))
            result[first] = _joined(blockers[0], rejection)
            del result[second]
    return result


def _joined(blocker: Cause, rejection: Cause) -> Cause:
    root = blocker.finding
    note = Note(rejection.finding.finding.at, "the file was rejected")
    adopted = (reported._replace(follows_from=root.code) for reported in rejection.consequences)
    return blocker._replace(
        finding=root._replace(finding=root.finding._replace(notes=(note, *root.finding.notes))),
        consequences=(*blocker.consequences, *adopted),
    )
