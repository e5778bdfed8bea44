"""What a run of repairs has planned and done."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.left_out import MissedChange
from hadoctor.repair.observe.address_copies import Announcement
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.permit.saved_plan import SavedChange
from hadoctor.repair.verify.job_result import JobResult


class Reason(Enum):
    """Why a job did not run."""

    DECLINED = auto()
    """A person has said no, and the last plan still has it."""
    NOT_ALLOWED = auto()
    """The options or the approved plan do not cover it, or a person has said no in an earlier plan."""
    NEEDS_REVIEW = auto()
    """It rests on a guess, so only a terminal or a saved plan offers it."""
    OUT_OF_SCOPE = auto()
    """A script would need --fix-cluster for it."""
    POSTPONED = auto()
    """It only follows advice or cures an unrelated warning, while the run deals with an outage or a failed
    resource."""
    LEFT_ALONE = auto()
    """It would end a state that somebody may have set on purpose, such as a standby or a ban, and the service
    is back without it."""
    WITHHELD = auto()
    """It is a retry that would interrupt a service that runs."""
    SAME_ERROR = auto()
    """It is a retry that may lose writes, and an earlier one has failed with the same error."""


class NotRun(NamedTuple):
    job: Job
    kind: Reason
    refusal: str = ""
    """What the user was told, if the job has had its turn."""


def not_run(reason: Reason, jobs: Iterable[Job]) -> dict[object, NotRun]:
    """Returns the entries of these jobs for `RepairOutcome.not_run`."""
    return {job.key: NotRun(job, reason) for job in jobs}


class RepairOutcome(NamedTuple):
    """What one run of repairs has planned and done."""

    first_plan: RepairPlan | None = None
    """None if the run ended before it had planned."""
    last_plan: RepairPlan = RepairPlan()
    shown: tuple[Job, ...] = ()
    """All jobs that were shown to the user, also those of earlier plans."""
    results: tuple[JobResult, ...] = ()
    failed: bool = False
    why_no_changes: str = ""
    """Why the run was not allowed to change anything; empty if it was."""
    is_declined: bool = False
    """Whether the user has said no to a whole plan."""
    not_run: Mapping[object, NotRun] = {}
    """Each job that did not run for a reason of its own, by its key."""
    diagnoses_before: tuple[Diagnosis, ...] = ()
    """For each result, the diagnosis with which its job began."""
    silent_nodes: tuple[str, ...] = ()
    """The nodes that did not answer on the network when the run tried ssh."""
    ssh_failed: bool = False
    """Whether ssh was tried, and reached no other node."""
    ssh_denied: bool = False
    """Whether a node has denied the login when the run tried ssh."""
    is_worse: bool = False
    """Whether this run, or a start that an earlier one has left to a node, has made the cluster worse."""
    cautions: Mapping[object, tuple[Caution, ...]] = {}
    """What was shown beside each job, by its key."""
    missed: tuple[MissedChange, ...] = ()
    """The changes of an approved plan (--approve) that were not started although the run did not fail, and
    that are not known to be done. Each has the reason."""
    not_tried: tuple[MissedChange, ...] = ()
    """Like `missed`, but for a run that has failed, or that has no approved plan. Without such a plan,
    these are the changes that were shown."""
    no_longer_needed: tuple[SavedChange, ...] = ()
    """The planned changes whose findings have gone without them."""
    has_left_maintenance: bool = False
    """Whether an unfinished rollout keeps the cluster in maintenance mode."""

    @property
    def announcements(self) -> tuple[Announcement, ...]:
        """Returns the latest announcement of each address."""
        latest = {item.address: item for result in self.results for item in result.announcements}
        return tuple(latest.values())

    @property
    def open_jobs(self) -> tuple[Job, ...]:
        """Returns the jobs that are planned, but were not tried."""
        tried = {result.job.key for result in self.results}
        planned = (*self.last_plan.jobs, *self.jobs(Reason.NEEDS_REVIEW, Reason.OUT_OF_SCOPE))
        return tuple(job for job in planned if job.key not in tried)

    @property
    def is_interrupted(self) -> bool:
        """Returns whether a signal has ended the run, even if its last change was kept."""
        return any(result.interrupted for result in self.results)

    def jobs(self, *reasons: Reason) -> tuple[Job, ...]:
        """Returns the jobs that did not run for one of these reasons."""
        return tuple(item.job for item in self.not_run.values() if item.kind in reasons)

    def refusal(self, job: Job) -> str:
        """Returns why the user has not allowed a job when it had its turn; empty if that did not happen."""
        return self.not_run[job.key].refusal if job.key in self.not_run else ""
