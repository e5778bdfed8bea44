"""Turns a verdict into the fact from which rules make findings, so that both have the same simulation."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from hadoctor.facts import Unknown
from hadoctor.facts.simulation import Outage, Simulation, Unsettled
from hadoctor.facts.subject import Certainty, Subject
from hadoctor.facts.understood import NOT_FULLY_PARSED
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.verdict import Verdict

_SIMULATED_CLASSES = frozenset(("ocf", "lsb", "service", "systemd", "stonith"))


def simulation_fact(
    verdict: Verdict, subject: Subject, pacemaker: Pacemaker
) -> Simulation | Unknown:
    """Returns the fact about a subject, or why its verdict does not justify a finding."""
    if verdict.unchecked:
        return Unknown(verdict.unchecked)
    if not pacemaker.is_fully_parsed:
        return NOT_FULLY_PARSED
    has_branches = any((subject.alternatives or {}).values())
    if subject.excerpt or has_branches or subject.certainty is Certainty.EXAMPLE:
        return Unknown("the cluster may get other statements than those that were simulated")
    classes = {primitive.agent.class_ for primitive in pacemaker.primitives if primitive.agent}
    if not verdict.settles and (others := classes - _SIMULATED_CLASSES):
        return Unknown(f"resources of the class '{min(others)}' cannot be simulated")
    return Simulation(
        verdict.never_started,
        tuple(_unsettled(verdict, pacemaker)),
        tuple(_outages(verdict)) if verdict.nodes[1:] else (),
        tuple(_single_instances(verdict, pacemaker)) if verdict.usable_nodes > 1 else (),
    )


def with_simulation(subject: Subject, facts: Mapping[int, Simulation | Unknown]) -> Subject:
    """Returns the subject with the fact about each configuration in its file. `facts` is keyed by their
    `id()`."""
    updated = subject._replace(parts=tuple(with_simulation(part, facts) for part in subject.parts))
    if id(subject) not in facts:
        return updated
    return updated._replace(
        facts=subject.facts.with_({Simulation: facts[id(subject)]}), has_verdict=True
    )


def _unsettled(verdict: Verdict, pacemaker: Pacemaker) -> Iterator[Unsettled]:
    if not verdict.settles:
        # Each loss starts from this state, so it would only repeat the result.
        yield _unsettled_at_start(verdict, pacemaker)
        return
    for loss in verdict.losses:
        if not loss.settles:
            affected = [down.resource for down in loss.down]
            affected += (move.resource for move in loss.moves)
            yield Unsettled(loss.node, affected[0] if affected else "")


def _unsettled_at_start(verdict: Verdict, pacemaker: Pacemaker) -> Unsettled:
    """An action can wait forever for a resource that is disabled, or only down in the simulation."""
    if certain := [entry.resource for entry in verdict.never_started if not entry.doubt]:
        return Unsettled("", certain[0])
    down = [
        primitive
        for entry in verdict.always_down
        for primitive in pacemaker.resources[entry.resource].primitives()
    ]
    suspects = [entry.resource for entry in verdict.never_started]
    suspects += (primitive.id for primitive in down if primitive.is_left_inactive)
    if suspects:
        return Unsettled("", suspects[0], f"that may only be because '{suspects[0]}' is down")
    return Unsettled("", down[0].id if down else "")


def _outages(verdict: Verdict) -> Iterator[Outage]:
    for loss in verdict.losses:
        by_reason: dict[str, list[str]] = {}
        for name, why in loss.down:
            by_reason.setdefault(why, []).append(name)
        yield from (Outage(loss.node, tuple(names), why) for why, names in by_reason.items())


def _single_instances(verdict: Verdict, pacemaker: Pacemaker) -> Iterator[tuple[str, str]]:
    nodes_by_clone: dict[str, set[str]] = {}
    for placed in verdict.placement:
        clone = pacemaker.resources[placed.resource].clone
        if clone and clone.kind != "bundle":
            nodes_by_clone.setdefault(clone.id, set()).update(placed.nodes)
    return ((name, min(nodes)) for name, nodes in nodes_by_clone.items() if len(nodes) == 1)
