"""Chooses and orders the jobs during an outage of services.

1. The repairs of the cause come first.
2. Then the failed resource is tried again, once. Each replica has its own turn. But after a retry that
   fails with the same error, none follows that may promote old data: the cause is still there.
3. Only while the service is still down, a standby or a ban is ended.
4. Whichever of these two may promote old data comes last, as the other may bring back the newest.

While clients are not served, nothing is offered that cannot change that. Once the service is back, the
run leaves alone what may be intentional, and keeps each failure whose cause is not seen to be gone. Unrelated
warnings wait, also if the service has only moved."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.cures import likely_suspects
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.proxmox import has_proxmox
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.service_faults import shows_unserved_clients
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.diagnosis.troubled_resources import is_resource_trouble
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.finding import Severity
from hadoctor.repair.gate.cib_effects import Cleanup
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.failures import cause_in_view, has_outage, instances_of, is_cause_gone
from hadoctor.repair.observe.last_primary import has_replicas
from hadoctor.repair.permit.job_choice import can_follow
from hadoctor.repair.permit.needs import is_for_warning, repairs_outage
from hadoctor.repair.plan.retry_offer import RetryOffer, retry_offer
from hadoctor.repair.verify.retries import RetryResult
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import ClusterEvent, Harm
from hadoctor.thing import ThingKind

_NOT_LISTENING = "RUN431"
_STARTED = {ServiceState.RUNNING, ServiceState.REFUSING}


class Turn(IntEnum):
    """When a job runs during an outage. A pause is a standby, ban or stop. A risk is that of lost writes."""

    CAUSE = auto()
    RETRY = auto()
    END_OF_PAUSE = auto()
    RISKY_RETRY = auto()
    RISKY_END_OF_PAUSE = auto()
    UNRELATED = auto()


class Choice(NamedTuple):
    jobs: tuple[Job, ...]
    left_alone: tuple[Job, ...] = ()
    postponed: tuple[Job, ...] = ()
    withheld: tuple[Job, ...] = ()
    """The retries that would interrupt a service for a test."""
    after_same_error: tuple[Job, ...] = ()
    """The retries that may lose writes, after another one has failed with the same error."""


class OutageOrder:
    """What one run remembers of its outage, also when it turns to the other nodes."""

    def __init__(self) -> None:
        self._had_outage = False
        self._had_failure = False
        self._tried: set[Cleanup] = set()
        self._failed_as_before: set[str] = set()
        """The resources of which a retry has failed with the same error."""
        self._preparations: set[object] = set()
        """The keys of the jobs that were offered to prepare another one."""

    @property
    def has_seen_outage(self) -> bool:
        return self._had_outage

    def note_done(self, job: Job, retry: RetryResult | None = None) -> None:
        self._tried.update(job.cleanups)
        if retry and retry.has_failed_as_before:
            self._failed_as_before.add(retry.resource)

    def choose(self, jobs: Sequence[Job], diagnosis: Diagnosis, *, has_selection: bool) -> Choice:
        snapshots = diagnosis.snapshots
        is_down = has_outage(snapshots)
        self._had_outage |= is_down
        is_unserved = _has_unserved_clients(diagnosis)
        self._had_failure |= is_unserved or any(
            is_resource_trouble(cause.finding) for cause in diagnosis.report.causes
        )
        # On Proxmox VE, a missing node takes its guests with it.
        self._had_failure |= has_proxmox([diagnosis.facts]) and any(
            is_current_problem(cause.findings) for cause in diagnosis.report.causes
        )
        jobs = [job for job in jobs if not self._has_tried(job, snapshots)]
        if has_selection or not (self._had_outage or self._had_failure):
            return Choice(tuple(jobs))
        after_same_error = tuple(filter(self._risks_writes_in_vain, jobs))
        jobs = [job for job in jobs if job not in after_same_error]
        down = down_services(diagnosis)
        withheld = tuple(job for job in jobs if _needs_select(job, down, snapshots))
        jobs = [job for job in jobs if job not in withheld and not _cannot_help(job, snapshots)]
        if self._had_outage:
            useful = [job for job in jobs if not job.cleanups or _is_due(job, snapshots)]
            # A service may only start once the failures of several of its resources are cleared.
            jobs = useful or [job for job in jobs if job.cleanups[0].resource in down]
        # After an outage of the cluster itself, a stopped node is part of the fault, and is still offered.
        needless = (job for job in jobs if job.who and (job.only_edits_cib or self._tried))
        left_alone = tuple(needless) if self._had_outage and not is_down else ()
        postponed = tuple(
            job
            for job in jobs
            if job not in left_alone
            and self._can_wait(job, jobs, diagnosis, is_urgent=is_down or is_unserved)
        )
        due = tuple(job for job in jobs if job not in (*left_alone, *postponed))
        return Choice(due, left_alone, postponed, withheld, after_same_error)

    def _risks_writes_in_vain(self, job: Job) -> bool:
        """Returns whether a retry may promote old data, although the cause of the outage is still there."""
        resources = {cleanup.resource for cleanup in job.cleanups}
        return Harm.WRITES in job.prediction.harms and bool(resources & self._failed_as_before)

    def _has_tried(self, job: Job, snapshots: Snapshots) -> bool:
        """Returns whether this run has had the retry that a job would repeat."""
        if job.cleanups and not has_replicas(job.cleanups[0].resource, snapshots):
            return any(cleanup.resource == job.cleanups[0].resource for cleanup in self._tried)
        return not self._tried.isdisjoint(job.cleanups)

    def _can_wait(
        self, job: Job, jobs: Sequence[Job], diagnosis: Diagnosis, *, is_urgent: bool
    ) -> bool:
        """While clients are not served (`is_urgent`), even the repair of an error can wait."""
        if job.cleanups or job.key in self._preparations:
            return False
        if is_urgent and _cannot_end_outage(job, jobs, diagnosis):
            return True
        report = diagnosis.report
        # Proxmox VE leaves an error on each node that joins, the mode of its key.
        if not (is_for_warning(job, report) or has_proxmox([diagnosis.facts])):
            return False
        is_useful = _helps_retry(job, jobs, diagnosis) or _restores_service(job, diagnosis)
        if can_follow(job, jobs, report) and not is_useful:
            return True
        self._preparations.add(job.key)
        return False

    def in_order(self, jobs: Sequence[Job], diagnosis: Diagnosis) -> tuple[Job, ...]:
        """Sorts jobs of which those that end an outage are first already."""
        if not has_outage(diagnosis.snapshots):
            return tuple(jobs)

        def turn(job: Job) -> Turn:
            is_risky = Harm.WRITES in job.prediction.harms
            if job.cleanups:
                return Turn.RISKY_RETRY if is_risky else Turn.RETRY
            if job.who and job.only_edits_cib:
                return Turn.RISKY_END_OF_PAUSE if is_risky else Turn.END_OF_PAUSE
            is_unrelated = can_follow(job, jobs, diagnosis.report) and not _helps_retry(
                job, jobs, diagnosis
            )
            return Turn.UNRELATED if is_unrelated else Turn.CAUSE

        return tuple(sorted(jobs, key=turn))


def are_clients_waiting(diagnosis: Diagnosis) -> bool:
    """Returns whether clients are not served, so that only the repairs which can change that are offered."""
    return has_outage(diagnosis.snapshots) or _has_unserved_clients(diagnosis)


def _has_unserved_clients(diagnosis: Diagnosis) -> bool:
    """Of the warnings, only a missing socket counts. A port that is closed to some may be intended."""
    findings = filter(shows_unserved_clients, diagnosis.report.findings)
    return any(item.severity is Severity.ERROR or item.code == _NOT_LISTENING for item in findings)


def _cannot_end_outage(job: Job, jobs: Sequence[Job], diagnosis: Diagnosis) -> bool:
    overview, report = service_overview(diagnosis.snapshots), diagnosis.report
    down = {name for item in overview.outages for name in (item.name, *item.parents)}
    # Several obstacles may have to go before the scheduler starts anything.
    if _resources(job) & down or _restores_service(job, diagnosis):
        return False
    if job.who and job.only_edits_cib:
        # If everything is running, the end of a standby or ban can only help through a move.
        states = {
            service.state
            for service in overview.services
            if service.state is not ServiceState.STOPPED
        }
        return bool(states) and states <= _STARTED and not job.prediction.reactions
    if isinstance(job.work, Rollout):
        # A node that is about to start or join should do so with the corrected file.
        may_join = any(ClusterEvent.JOIN in other.events for other in jobs if other is not job)
        return not (may_join or overview.is_stack_down or repairs_outage(job, report))
    return can_follow(job, jobs, report) and not _helps_retry(job, jobs, diagnosis)


def _restores_service(job: Job, diagnosis: Diagnosis) -> bool:
    """Returns whether a service that is down will start after a job, whatever the job's finding is about."""
    starts = (item for item in job.prediction.reactions if item.task in ("start", "promote"))
    started = {without_instance_number(action.resource) for action in starts}
    return any(item.name in started for item in service_overview(diagnosis.snapshots).outages)


def _is_due(job: Job, snapshots: Snapshots) -> bool:
    """Returns whether a cleanup does more than erase the evidence of a cause that may remain."""
    view = best_member_view(snapshots)
    # With on-fail=standby, the failure itself keeps its node out.
    kept_out = {node.name for node in view.state.nodes if node.standby_on_fail} if view else set()
    frees_node = any(cleanup.node in kept_out for cleanup in job.cleanups)
    are_causes_gone = all(is_cause_gone(*cleanup, snapshots) for cleanup in job.cleanups)
    return bool(job.retried_nodes) or frees_node or are_causes_gone


def _needs_select(job: Job, down: Collection[str], snapshots: Snapshots) -> bool:
    if not job.cleanups:
        return False
    resource = job.cleanups[0].resource
    interrupts = bool(job.prediction.outages) and resource not in down
    return retry_offer(resource, snapshots, interrupts=interrupts) is RetryOffer.ONLY_WITH_SELECT


def _cannot_help(job: Job, snapshots: Snapshots) -> bool:
    """Returns whether the end of a standby, ban or stop can only lead to a start that must fail, or to none,
    as the resource has failed to stop."""
    if not (job.who and job.only_edits_cib):
        return False
    named = filter(None, (instances_of(name, snapshots) for name in _resources(job)))
    if any(failure.task == "stop" for resource in named for failure in resource.failures):
        return True
    starts = [action for action in job.prediction.reactions if action.task == "start"]
    return bool(starts) and all(
        cause_in_view(without_instance_number(start.resource), start.node, snapshots)
        for start in starts
    )


def _helps_retry(job: Job, jobs: Sequence[Job], diagnosis: Diagnosis) -> bool:
    """Returns whether a job changes what may have let a resource fail that is to be tried again."""
    suspects = {suspect.code for suspect in likely_suspects(diagnosis)}
    retried = {cleanup.resource for other in jobs for cleanup in other.cleanups}
    is_suspect = any(cure.code in suspects for cure in job.cures)
    return is_suspect and not retried.isdisjoint(_resources(job))


def _resources(job: Job) -> set[str]:
    things = (thing for cure in job.cures for thing in cure.about)
    return {thing.name for thing in things if thing.kind is ThingKind.RESOURCE}
