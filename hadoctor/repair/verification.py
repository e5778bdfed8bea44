"""Verifies a job: diagnoses the whole cluster again, over new connections."""

from __future__ import annotations

from collections.abc import Callable, Collection
from functools import partial

from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.diagnosis.snapshots import this_node
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.run import Report
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.probe.world import World
from hadoctor.remote.connection import LostError
from hadoctor.repair.context import symptoms_of
from hadoctor.repair.elsewhere import reached
from hadoctor.repair.idle import in_transition, unsettled
from hadoctor.repair.jobs import Job
from hadoctor.repair.proof import proof
from hadoctor.repair.step import Repair
from hadoctor.target import Targets

SETTLE = 45.0
"""Seconds after a rollout within which its findings must be gone."""


class _GoneError(Exception):
    """A node that answered before no longer does."""


def busy(looked: Diagnosis) -> bool:
    """Whether the cluster is doing something that will end."""
    known = (
        one.name
        for one in looked.snapshots.members
        if isinstance(one.facts.get(ClusterState), ClusterState)
    )
    name = next(known, "")
    return bool(name) and _holds(looked, name, in_transition)


def why(
    job: Job,
    before: Diagnosis,
    look: Callable[[], Diagnosis],
    rules: RuleSet,
    settings: Settings,
    future: Targets,
) -> str:
    """Why a job must not stay; empty if it has helped. A repair is judged on its node, like a local one.
    `future`: the releases that the user has named."""
    work, seen = job.work, before
    repair = work if isinstance(work, Repair) else Repair(job.title, job.cures, (), settle=SETTLE)

    def report(looked: Diagnosis) -> Report:
        visits = {one.name: one for one in looked.snapshots.visits}
        for one in before.snapshots.visits:
            if one.name not in visits:
                raise _GoneError(f"{one.name} no longer answers")
        if not job.node:
            return looked.report
        targets = next(one.targets for one in looked.snapshots.members if one.name == job.node)
        alone = diagnose(this_node(visits[job.node].node, targets), rules, settings).report
        return with_upgrade(alone, future, rules, settings) if future.distribution else alone

    first = report(before)
    early = symptoms_of(first.upgrade.preparations) if first.upgrade else ()
    prepared = {one.key for one in job.cures if one in early}

    def ask() -> Report:
        nonlocal seen
        seen = look()
        return _for_target(report(seen), prepared)

    def reacting() -> bool:
        return _holds(seen, job.node, partial(unsettled, repair)) if job.node else busy(seen)

    try:
        return proof(repair, _for_target(first, prepared), ask, reacting)
    except _GoneError as error:
        return str(error)


def _for_target(report: Report, keys: Collection[object]) -> Report:
    """With the target's findings for the symptoms with these keys: today's release may not have them."""
    if not report.upgrade:
        return report
    future = (one.reported for one in report.upgrade.changes)
    findings = [one for one in report.findings if (one.code, one.finding.about) not in keys]
    findings += (one for one in future if (one.code, one.finding.about) in keys)
    return report._replace(findings=tuple(findings))


def _holds(looked: Diagnosis, name: str, question: Callable[[Facts, World], bool]) -> bool:
    route = next(one.route for one in looked.snapshots.visits if one.name == name)
    facts = next(one.facts for one in looked.snapshots.members if one.name == name)
    try:
        with reached(route) as world:
            return question(facts, world)
    except LostError:
        return True  # Nothing is known to be at rest; the next look names the node.
