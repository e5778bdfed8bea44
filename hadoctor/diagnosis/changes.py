"""Adds to each current problem what changed just before it began, or who set it on purpose."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.diagnosis.ranking import pressing
from hadoctor.diagnosis.snapshots import Snapshots
from hadoctor.engine.outcome import Cause
from hadoctor.facts import Unknown
from hadoctor.facts.node.gaps import timed_out
from hadoctor.lead import Kind, Lead
from hadoctor.phrase import listed


def with_changes(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    causes = [_with_origins(cause, snapshots) for cause in causes] if snapshots.live else causes
    count = pressing([one.findings for one in causes])
    if not count:
        return causes
    from hadoctor.diagnosis.suspects import Suspects

    suspects = Suspects(snapshots)
    first, *others = (
        one._replace(leads=(*suspects.leads(one), *one.leads))
        if number < count and not intended(one)
        else one
        for number, one in enumerate(causes)
    )
    return [first._replace(leads=(*first.leads, *_unread(snapshots))), *others]


def intended(cause: Cause) -> bool:
    """Whether a person has set the cause itself, so that no other change or difference explains it."""
    return bool(cause.finding.finding.intents) and any(
        lead.kind is Kind.ORIGIN for lead in cause.leads
    )


def _with_origins(cause: Cause, snapshots: Snapshots) -> Cause:
    if not any(reported.finding.intents for reported in cause.findings):
        return cause
    from hadoctor.diagnosis.origins import leads

    origins = (lead for reported in cause.findings for lead in leads(reported, snapshots))
    return cause._replace(leads=(*dict.fromkeys(origins), *cause.leads))


def _unread(snapshots: Snapshots) -> Iterator[Lead]:
    """Without these lines, it would seem that nothing has changed."""
    from hadoctor.facts.node.changes import Changes

    nodes: dict[str, list[str]] = {}
    for one in snapshots.members:
        fact = one.facts.get(Changes)
        if not isinstance(fact, Unknown):
            for part, why in fact.unread.items():
                nodes.setdefault(f"changes to {part} ({why.why})", []).append(one.name)
        elif timed_out(fact):
            nodes.setdefault(f"changes ({fact.why})", []).append(one.name)
    for text, names in nodes.items():
        where = "" if snapshots.alone else f" on {listed(names, 3)}"
        yield Lead(Kind.CHANGE, f"not checked{where}: {text}")
