"""The short report as one value. The terminal prints it, and `json_summary` writes it for programs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.cures import Cure
from hadoctor.diagnosis.health import Operation, judge_operation
from hadoctor.diagnosis.next_command import NextCommand, next_command, step_for_a_person
from hadoctor.diagnosis.services import ServiceOverview, service_overview
from hadoctor.facts.fence_verdicts import FenceVerdict, fence_verdicts
from hadoctor.report.causes import FoldedCause, fold_causes, merge_repeats
from hadoctor.report.next_step import with_remedy
from hadoctor.report.node_messages import with_nodes

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Cause


class ShortReport(NamedTuple):
    operation: Operation
    services: ServiceOverview
    causes: Sequence[FoldedCause]
    """The likeliest cause comes first. Each has its most specific advice."""
    next_command: NextCommand | None
    plugs: Sequence[FenceVerdict] = ()
    last_line: NextCommand | Cure | None = None
    """What a person gets instead of `next_command`."""


def short_report(diagnosis: Diagnosis, *, verbose: bool = False) -> ShortReport:
    """With `verbose`, a defect is listed for each peer, and keeps its advice for a repair by hand."""
    report, snapshots = diagnosis.report, diagnosis.snapshots
    causes = fold_causes(causes_with_nodes(diagnosis, repeats=True))
    if not snapshots.pasted:
        causes = [with_remedy(diagnosis.remedies, cause, verbose=verbose) for cause in causes]
    services = service_overview(snapshots)
    return ShortReport(
        judge_operation(report, services),
        services,
        causes if verbose else merge_repeats(causes),
        next_command(diagnosis),
        max((fence_verdicts(member.facts) for member in snapshots.members), key=len),
        step_for_a_person(diagnosis),
    )


def causes_with_nodes(diagnosis: Diagnosis, *, repeats: bool) -> Sequence[Cause]:
    """Returns the causes with their nodes in the messages, unless only this node was examined."""
    snapshots = diagnosis.snapshots
    if snapshots.is_local_only:
        return diagnosis.report.causes
    names = [member.name for member in snapshots.members]
    names += (peer.name for peer in snapshots.unreachable)
    return [with_nodes(cause, names, repeats=repeats) for cause in diagnosis.report.causes]
