"""Finds the warnings about a resource that is in trouble. One of them may be the cause, although no rule
can prove that."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.urgency import is_current_problem, layer_of, may_be_deliberate, when_of
from hadoctor.finding import Reported
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import When
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.engine import Cause
    from hadoctor.source import Span


def is_resource_trouble(root: Reported) -> bool:
    """Returns whether a root cause is a current fault of a resource itself, and not of the cluster."""
    is_fault = when_of(root) is When.NOW and not may_be_deliberate(root)
    return is_fault and layer_of(root) == "resources" and bool(_resource_names(root))


def with_suspects_marked(causes: Sequence[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with `Cause.is_suspect` set."""
    roots = filter(is_resource_trouble, (cause.finding for cause in causes))
    names = {name for root in roots for name in _resource_names(root)}
    if not names:
        return list(causes)
    places: set[str] = set()
    view = best_member_view(snapshots)
    if view and isinstance(pacemaker := view.facts.get(Pacemaker), Pacemaker):
        troubled = [pacemaker.resources[name] for name in names if name in pacemaker.resources]
        troubled += [resource.clone for resource in troubled if resource.clone]
        names |= {resource.id for resource in troubled}
        elements = (element for resource in troubled for element in resource.element.walk())
        places = {_tag_at(element.span) for element in elements} - {""}

    def is_suspect(cause: Cause) -> bool:
        root = cause.finding
        if is_current_problem(cause.findings) or when_of(root) is When.PAST:
            return False
        return bool(names & _resource_names(root)) or _tag_at(root.finding.at) in places

    return [cause._replace(is_suspect=is_suspect(cause)) for cause in causes]


def _resource_names(reported: Reported) -> set[str]:
    return {thing.name for thing in reported.finding.about if thing.kind is ThingKind.RESOURCE}


def _tag_at(at: Span) -> str:
    """Returns the XML tag around a place, or nothing. Unlike an offset, it is the same in the CIB of each
    node, and its ID makes it unique."""
    start, end = at.source.data.rfind(b"<", 0, at.start + 1), at.source.data.find(b">", at.start)
    return at.source.span(start, end).text if 0 <= start < end else ""
