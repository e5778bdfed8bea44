"""What a run of repairs has planned and done."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.left_out import MissedChange
from hadoctor.repair.observe.address_copies import Announcement
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.permit.saved_plan import SavedChange
from hadoctor.repair.verify.job_result import JobResult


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
    postponed: tuple[Job, ...] = ()
    """The jobs that were left out of the last plan because they can wait: they only follow advice or cure
    an unrelated warning, while the run deals with an outage or a failed resource."""
    left_alone: tuple[Job, ...] = ()
    """The jobs that would end a state which somebody may have set on purpose, such as a standby or a ban.
    They were not offered, as the service is back without them."""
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
    refusals: Mapping[object, str] = {}
    """Why the user does not allow a job, by its key."""
    for_a_person: tuple[Job, ...] = ()
    """After the run of a script: the jobs that it was not shown, but that a terminal or a saved plan would
    offer."""
    missed: tuple[MissedChange, ...] = ()
    """The changes of an approved plan (--approve) that were not started although the run did not fail, and
    that are not known to be done. Each has the reason."""
    not_tried: tuple[MissedChange, ...] = ()
    """Like `missed`, but for a run that has failed, or that has no approved plan. Without such a plan,
    these are the changes that were shown."""
    no_longer_needed: tuple[SavedChange, ...] = ()
    """The planned changes whose findings have gone without them."""
    withheld: tuple[Job, ...] = ()
    """The retries that were not offered, as they would interrupt a service that runs."""
    declined_jobs: tuple[Job, ...] = ()
    """The jobs of the last plan to which a person has said no."""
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
        return tuple(
            job for job in (*self.last_plan.jobs, *self.for_a_person) if job.key not in tried
        )
