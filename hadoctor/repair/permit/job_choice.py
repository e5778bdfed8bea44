"""Chooses one job for each finding, and puts first what ends an outage."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.engine import Report
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit.needs import repairs_outage
from hadoctor.repair.work.step import ClusterEvent, Repair, Run


def one_for_each_finding(jobs: Sequence[Job], approved: Sequence[Job] = ()) -> tuple[Job, ...]:
    """Leaves out each job that cures a finding of an earlier one, or of an `approved` one. If it also cures
    something else, the next plan has a job for that."""
    chosen: list[Job] = []
    for job in (*approved, *jobs):
        if not any(cure_the_same(job, other) for other in chosen):
            chosen.append(job)
    return tuple(job for job in jobs if job in chosen)


def cure_the_same(first: Job, second: Job) -> bool:
    if set(first.changed_nodes).isdisjoint(second.changed_nodes):
        return False
    return not set(first.cures).isdisjoint(second.cures)


def is_replaced(job: Job, others: Sequence[Job]) -> bool:
    """Returns whether the fallbacks among the `others` cure all that a job cures."""
    cured = {symptom.key for other in others if other.is_fallback for symptom in other.cures}
    return bool(job.cures) and all(symptom.key in cured for symptom in job.cures)


def outage_first(jobs: Sequence[Job], report: Report) -> tuple[Job, ...]:
    """Moves the repairs that cannot help to end an outage behind the jobs that do."""
    if not any(repairs_outage(job, report) for job in jobs):
        return tuple(jobs)
    return tuple(sorted(jobs, key=lambda job: can_follow(job, jobs, report)))


def can_follow(job: Job, jobs: Sequence[Job], report: Report) -> bool:
    """Returns whether a job neither ends an outage, nor prepares one of the `jobs` that does."""
    if not isinstance(job.work, Repair) or job.is_prerequisite:
        return False
    if _only_enables_units(job.work):
        return True
    joining = {
        node for item in jobs if ClusterEvent.JOIN in item.events for node in item.changed_nodes
    }
    # Before a node joins, its clock and files should be right, and so should all names and firewalls.
    prepares_join = job.node in joining or (bool(joining) and job.work.may_disconnect)
    return not (repairs_outage(job, report) or prepares_join)


def _only_enables_units(repair: Repair) -> bool:
    """Returns whether the repair has no effect before the next boot. sbd is an exception: once it is
    enabled, it starts with corosync."""
    for step in repair.steps:
        if not isinstance(step, Run) or step.do[:2] != ("systemctl", "enable"):
            return False
        if step.do[-1].removesuffix(".service") == "sbd":
            return False
    return True
