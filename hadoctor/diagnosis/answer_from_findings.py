"""Answers `hadoctor why` from the findings of a diagnosis, if the input has no CIB for the scheduler."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.command import prefixed
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.services import Service, ServiceState, service_overview
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.cluster import NodeState
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.scheduler.why.answer import WhyAnswer
from hadoctor.scheduler.why.without_scheduler import explain_node_without_scheduler
from hadoctor.thing import Thing, ThingKind, node, resources

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Cause

MAX_CAUSES = 3
NO_CIB = "the input has no CIB, so reasons may be missing; add the output of 'cibadmin --query'"
_STATE_WORDS = {
    ServiceState.DOWN: "stopped",
    ServiceState.STOPPED: "stopped",
    ServiceState.FAILED: "failed",
    ServiceState.UNPROMOTED: "unpromoted",
    ServiceState.RUNNING: "running",
    ServiceState.UNMANAGED: "unmanaged",
}


def known_names(diagnosis: Diagnosis) -> tuple[list[str], list[str]]:
    """Returns the names of the nodes and of the resources that the status or a finding mentions."""
    things = [thing for reported in diagnosis.report.findings for thing in reported.finding.about]
    services = service_overview(diagnosis.snapshots).services
    nodes = [state.name for state in _nodes(diagnosis)]
    nodes += (thing.name for thing in things if thing.kind is ThingKind.NODE)
    names = [name for service in services for name in (service.name, *service.parents)]
    names += (thing.name for thing in things if thing.kind is ThingKind.RESOURCE)
    return [*dict.fromkeys(nodes)], [*dict.fromkeys(names)]


def explain_node_by_findings(diagnosis: Diagnosis, name: str) -> WhyAnswer:
    """Returns the state of a node, and the findings about it."""
    causes = _causes_about(diagnosis, (node(name),))
    view = best_member_view(diagnosis.snapshots)
    answer = WhyAnswer(
        name, "node", "unknown", f"the input does not show the state of {name}", False
    )
    if view and any(state.name == name for state in view.state.nodes):
        answer = explain_node_without_scheduler(view.state, name, "")
    return _with_causes(answer, causes)


def explain_resource_by_findings(diagnosis: Diagnosis, name: str, not_on: str = "") -> WhyAnswer:
    """Returns the state of a resource, group or clone, and the findings about it. With `not_on`, those about
    that node count too."""
    services = [
        service
        for service in service_overview(diagnosis.snapshots).services
        if name in (service.name, *service.parents)
    ]
    things = resources(name, *(service.name for service in services))
    answer = WhyAnswer(
        name, "resource", "unknown", f"the input does not show the state of '{name}'", False
    )
    if services:
        # The overview has the worst state first.
        answer = _state_of(name, services[0], not_on)
    causes = _causes_about(diagnosis, (*things, node(not_on)) if not_on else things)
    return _with_causes(answer, causes)


def says_more(diagnosis: Diagnosis, by_findings: WhyAnswer, other: WhyAnswer | None) -> bool:
    """Returns whether the answer from the findings has the present state, and is better than the one from a
    configuration without the scheduler. That one knows the constraints, but not why an action failed."""
    resource = Thing(ThingKind.RESOURCE, by_findings.name)
    has_failed = any(
        isinstance(reported.finding.data, FailedOn) and resource in reported.finding.about
        for reported in diagnosis.report.findings
    )
    return by_findings.state != "unknown" and (other is None or has_failed)


def _state_of(name: str, service: Service, not_on: str) -> WhyAnswer:
    word = _STATE_WORDS.get(service.state, "unknown")
    place = f" on {listed(service.nodes)}" if service.nodes else ""
    text = f"'{name}' {'has failed' if word == 'failed' else f'is {word}'}{place}"
    if service.state is ServiceState.DUPLICATED:
        text = f"'{name}' runs{place} at once"
        if service.promoted_on:
            text = f"'{name}' is promoted on {listed(service.promoted_on)} at once"
    elif word == "unknown":
        text = f"it is not certain whether '{name}' runs{place}"
    elif word == "running" and not_on and not_on not in (service.promoted_on or service.nodes):
        word = "elsewhere"
    elif word == "running" and service.promoted_on:
        word, text = "promoted", f"{text}, and is promoted on {listed(service.promoted_on)}"
    return WhyAnswer(name, "resource", word, text, word in ("running", "promoted"))


def _nodes(diagnosis: Diagnosis) -> Sequence[NodeState]:
    view = best_member_view(diagnosis.snapshots)
    return view.state.nodes if view else ()


def _causes_about(diagnosis: Diagnosis, things: Sequence[Thing]) -> list[Cause]:
    """Returns the causes of which a finding is about one of these things, in the order of the diagnosis."""
    return [
        cause
        for cause in diagnosis.report.causes
        if any(not set(things).isdisjoint(reported.finding.about) for reported in cause.findings)
    ]


def _with_causes(answer: WhyAnswer, causes: Sequence[Cause]) -> WhyAnswer:
    """Returns an answer whose text is the likeliest cause, if something is wrong. Its state and the other
    causes are then among the notes."""
    if answer.well or not causes:
        others = (line for cause in causes[:MAX_CAUSES] for line in _also(cause.finding))
        return answer._replace(notes=(*others, NO_CIB))
    first, *later = (cause.finding for cause in causes[:MAX_CAUSES])
    text = first.finding.message
    if answer.state != "unknown" and not any(
        thing.name == answer.name for thing in first.finding.about
    ):
        text = f"{answer.text}, probably because of this: {text}"
    notes = (*_details(first), *(line for reported in later for line in _also(reported)), NO_CIB)
    return answer._replace(text=text, notes=notes)


def _also(reported: Reported) -> Iterator[str]:
    yield f"also found: {reported.finding.message}"
    yield from _details(reported)


def _details(reported: Reported) -> Iterator[str]:
    finding = reported.finding
    if finding.why:
        yield f"why: {finding.why}"
    if finding.fix:
        yield prefixed("fix: ", finding.fix.title)
