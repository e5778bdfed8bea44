"""How a sick node differs from its healthy peers."""

from __future__ import annotations

from hadoctor.diagnosis.changes import intended
from hadoctor.diagnosis.located import compares, role
from hadoctor.diagnosis.ranking import current
from hadoctor.diagnosis.snapshots import Snapshots
from hadoctor.engine.outcome import Cause

MOST = 20
"""So many causes get leads."""


def with_differences(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Only for problems that exist now. A finding that compares nodes has named the difference."""
    if snapshots.pasted or len(snapshots.members) < 2:
        return causes
    problems = {n: one for n, one in enumerate(causes[:MOST]) if current(one.findings)}
    if not problems:
        return causes
    from hadoctor.diagnosis.compare.peers import Comparer

    comparer = Comparer(snapshots, list(problems.values()))
    return [
        one._replace(leads=(*one.leads, *comparer.leads(one)))
        if n in problems
        and not intended(one)
        and (role(one.finding).shows or not compares(one.finding.code))
        else one
        for n, one in enumerate(causes)
    ]
