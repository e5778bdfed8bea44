"""Chooses and orders the jobs for a person who is asked during an outage of services.

1. The repairs of the cause come first.
2. Then the failed resource is tried again.
3. Only while the service is still down, a standby or a ban is ended.

Once it is back, the run leaves alone what may be intentional, and keeps the failures that nothing would
retry. Warnings that have nothing to do with the outage wait. Scripts and saved plans do not come here."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Report
from hadoctor.repair.gate.cib_effects import Cleanup
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.failures import has_outage
from hadoctor.repair.permit.job_choice import can_follow
from hadoctor.repair.permit.needs import is_for_warning
from hadoctor.thing import ThingKind


class Choice(NamedTuple):
    jobs: tuple[Job, ...]
    left_alone: tuple[Job, ...] = ()
    postponed: tuple[Job, ...] = ()


class OutageOrder:
    """What one run remembers of its outage, also when it turns to the other nodes."""

    def __init__(self) -> None:
        self._had_outage = False
        self._tried: set[Cleanup] = set()
        self._preparations: set[object] = set()
        """The keys of the jobs that were offered to prepare another one."""

    def note_done(self, job: Job) -> None:
        self._tried.update(job.cleanups)

    def choose(self, jobs: Sequence[Job], diagnosis: Diagnosis, *, has_selection: bool) -> Choice:
        is_down = has_outage(diagnosis.snapshots)
        self._had_outage |= is_down
        jobs = [job for job in jobs if self._tried.isdisjoint(job.cleanups)]
        if has_selection or not self._had_outage:
            return Choice(tuple(jobs))
        useful = [job for job in jobs if job.retried_nodes or not job.cleanups]
        # A service may only start once the failures of several of its resources are cleared.
        down = down_services(diagnosis)
        jobs = useful or [job for job in jobs if job.cleanups[0].resource in down]
        if not is_down:
            # A start on the node where it failed would take the service down for a test.
            jobs = [job for job in jobs if not (job.cleanups and job.prediction.outages)]
        # After an outage of the cluster itself, a stopped node is part of the fault, and is still offered.
        needless = (job for job in jobs if job.who and (job.only_edits_cib or self._tried))
        left_alone = () if is_down else tuple(needless)
        postponed = tuple(
            job
            for job in jobs
            if job not in left_alone and self._can_wait(job, jobs, diagnosis.report)
        )
        due = tuple(job for job in jobs if job not in (*left_alone, *postponed))
        return Choice(due, left_alone, postponed)

    def _can_wait(self, job: Job, jobs: Sequence[Job], report: Report) -> bool:
        if job.cleanups or job.key in self._preparations or not is_for_warning(job, report):
            return False
        if can_follow(job, jobs, report) and not _helps_retry(job, jobs):
            return True
        self._preparations.add(job.key)
        return False

    def in_order(self, jobs: Sequence[Job], diagnosis: Diagnosis) -> tuple[Job, ...]:
        """Sorts jobs of which those that end an outage are first already."""
        if not has_outage(diagnosis.snapshots):
            return tuple(jobs)

        def rank(job: Job) -> int:
            if job.cleanups:
                return 1
            if job.who and job.only_edits_cib:
                return 2
            is_unrelated = can_follow(job, jobs, diagnosis.report) and not _helps_retry(job, jobs)
            return 3 if is_unrelated else 0

        return tuple(sorted(jobs, key=rank))


def _helps_retry(job: Job, jobs: Sequence[Job]) -> bool:
    """Returns whether a job changes a resource that is to be tried again, such as its timeout."""
    things = (thing for cure in job.cures for thing in cure.about)
    resources = {thing.name for thing in things if thing.kind is ThingKind.RESOURCE}
    return any(cleanup.resource in resources for other in jobs for cleanup in other.cleanups)
