"""Asks Pacemaker's scheduler why the resources of a node's cluster are down, before the rules run.

Rules run no program, so they get the answers as a fact. If all resources run, the scheduler is not loaded."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from hadoctor.facts.input_facts import CollectionTime
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.instances import by_resource, can_start_resources, stopped_resources
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute
    from hadoctor.facts.reasons import Reasons, WhyDownQuestion
    from hadoctor.model.pacemaker.pacemaker import Pacemaker


SCHEDULER_TIMEOUT = 15.0
"""The timeout in seconds for all nodes together. The search for a reason runs crm_simulate repeatedly, and
usually reaches its limit of runs long before this one."""
LARGE_CIB_SIZE, LARGE_CIB_TIMEOUT = 200_000, 3.0
"""The size in bytes above which the runs on a CIB are slow, and the timeout in seconds for such a CIB."""


def with_reasons(
    subjects: Sequence[Subject], routes: Mapping[str, SshRoute]
) -> tuple[Subject, ...]:
    """Returns the subjects with the scheduler's reasons for their stopped resources.

    `routes` lead to the nodes whose own scheduler is to be used, by `Subject.saved_facts_path`."""
    finder = _ReasonFinder()
    return tuple(
        finder.with_reasons(subject, routes.get(subject.saved_facts_path)) for subject in subjects
    )


class _ReasonFinder:
    """Asks the scheduler within one overall timeout, and only once for nodes with the same CIB."""

    def __init__(self) -> None:
        self._deadline = time.monotonic() + SCHEDULER_TIMEOUT
        self._cache: dict[object, Reasons] = {}

    def with_reasons(self, subject: Subject, route: SshRoute | None) -> Subject:
        """Returns the subject with a `Reasons` fact, if resources are down and the scheduler can be asked
        why."""
        cluster = subject.facts.get(ClusterState)
        if not (isinstance(cluster, ClusterState) and can_start_resources(cluster)):
            return subject
        if not (
            stopped_resources(cluster)
            or any(resource.unpromoted for resource in by_resource(cluster))
        ):
            return subject
        from hadoctor.facts.reasons import Reasons
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
        if not (isinstance(pacemaker, Pacemaker) and isinstance(file, PacemakerFile)):
            return subject
        questions = tuple(dict.fromkeys(_questions(cluster, pacemaker)))
        if not questions:
            return subject
        from hadoctor.facts.node.identity import Identity
        from hadoctor.facts.node.shell import shell_of
        from hadoctor.scheduler.simulate import Scheduler
        from hadoctor.scheduler.situation import Situation, has_status
        from hadoctor.scheduler.why.down_reasons import find_reasons

        if not has_status(file):
            return subject
        cib, collected = file.source.data.lstrip(), subject.facts.get(CollectionTime)
        # Each node's copy of the CIB has its own counters in the `<cib>` tag, so the key begins after that
        # tag.
        key = cib.partition(b"<configuration")[2], cluster.quorate, questions
        if key not in self._cache:
            limit = LARGE_CIB_TIMEOUT if len(cib) > LARGE_CIB_SIZE else SCHEDULER_TIMEOUT
            remaining = round(max(0, self._deadline - time.monotonic()))
            situation = Situation(
                pacemaker,
                cib,
                collected_at=collected.seconds if isinstance(collected, CollectionTime) else 0,
                drbd=drbd if isinstance(drbd := subject.facts.get(Drbd), Drbd) else None,
            )
            shell = shell_of(subject.facts.get(Identity))
            with Scheduler(min(limit, remaining), route) as scheduler:
                self._cache[key] = find_reasons(scheduler, situation, questions, shell=shell)
        return subject._replace(facts=subject.facts.with_({Reasons: self._cache[key]}))


def _questions(cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[WhyDownQuestion]:
    """Yields the questions for the scheduler, the most urgent first.

    If stopped resources wait for each other, the reason lies with the one at the start of the chain, which
    `WaitFinder.root_blockers` finds. So only that one is asked about."""
    from hadoctor.facts.reasons import WhyDownQuestion
    from hadoctor.facts.waits import WaitFinder

    stopped = {
        id_: state
        for id_, state in stopped_resources(cluster).items()
        if id_ in pacemaker.resources
    }
    root_blockers = WaitFinder(pacemaker, cluster).root_blockers(stopped)
    idle = [id_ for id_, state in stopped.items() if state.should_run]
    for state in by_resource(cluster):
        if state.unpromoted and state.should_run and state.id in pacemaker.resources:
            yield WhyDownQuestion(state.id, promoted=True)
    # Resources without failures come first.
    independent = [id_ for id_ in idle if root_blockers[id_] == id_]
    yield from map(
        WhyDownQuestion, sorted(independent, key=lambda id_: bool(stopped[id_].failures))
    )
    # If the start of a chain is not meant to run, one of the resources that wait for it is asked about.
    waiting = {
        root_blockers[id_]: id_
        for id_ in reversed(idle)
        if not stopped[root_blockers[id_]].should_run
    }
    yield from map(WhyDownQuestion, waiting.values())
    # Finally, the resources that somebody has stopped and that a constraint may ban. A user who starts one
    # of them again should know that it is also banned.
    banning = (
        location for location in pacemaker.locations if location.rules or (location.score or 0) < 0
    )
    named = (resource for location in banning for resource in pacemaker.resources_in(location))
    banned = {descendant.id for resource in named for descendant in resource.walk()}
    yield from (
        WhyDownQuestion(id_) for id_, state in stopped.items() if state.stopped and id_ in banned
    )
