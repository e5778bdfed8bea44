"""Adds hints to each current problem on what changed just before it, or on who set it on purpose."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.hints.origins import is_deliberate, with_origins
from hadoctor.diagnosis.urgency import count_urgent
from hadoctor.engine import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.gaps import timed_out
from hadoctor.hint import Hint, HintKind
from hadoctor.phrase import listed


def with_changes(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on what changed just before each current problem began, or who set it
    on purpose."""
    causes = [with_origins(cause, snapshots) for cause in causes] if snapshots.live else causes
    urgent_count = count_urgent([cause.findings for cause in causes])
    if not urgent_count:
        return causes
    from hadoctor.diagnosis.hints.suspects import SuspectFinder

    suspects = SuspectFinder(snapshots)
    first, *later_causes = (
        cause._replace(leads=(*suspects.hints_for(cause), *cause.leads))
        if number < urgent_count and not is_deliberate(cause)
        else cause
        for number, cause in enumerate(causes)
    )
    return [first._replace(leads=(*first.leads, *_unread_source_hints(snapshots))), *later_causes]


def _unread_source_hints(snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint for each source of changes that could not be read. Without it, the report would suggest
    that nothing has changed."""
    nodes: dict[str, list[str]] = {}
    for member in snapshots.members:
        fact = member.facts.get(Changes)
        if not isinstance(fact, Unknown):
            for part, why in fact.why_not_searched.items():
                nodes.setdefault(f"changes to {part} ({why.why})", []).append(member.name)
        elif timed_out(fact):
            nodes.setdefault(f"changes ({fact.why})", []).append(member.name)
    for text, names in nodes.items():
        where = "" if snapshots.is_local_only else f" on {listed(names, 3)}"
        yield Hint(HintKind.CHANGE, f"not checked{where}: {text}", is_related=False)
