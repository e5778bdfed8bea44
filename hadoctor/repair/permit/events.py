"""What the repair loop tells its operator. Events carry data, which the command line puts into words."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts.unreachable import Unreachable
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.journal import JournalEntry
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.verify.job_result import JobResult


class ScopeEntered(NamedTuple):
    """The run diagnoses and repairs in this scope from now on."""

    scope: Scope


class NoOtherNodeReached(NamedTuple):
    nodes: tuple[Unreachable, ...]


class PlanMade(NamedTuple):
    diagnosis: Diagnosis
    plan: RepairPlan
    new_jobs: tuple[Job, ...]
    """The jobs that no earlier plan of this run has had."""
    is_first: bool
    cautions: Mapping[object, tuple[Caution, ...]] = {}
    """What the user should know about each job, by its key."""
    is_asked: bool = False
    """Whether each job will be shown with its question, so that the plan need not show it."""
    unrelated: Collection[object] = ()
    """If it is not known whether clients are served: the keys of the jobs that would not end an outage."""


class JobRefused(NamedTuple):
    job: Job
    why: str


class JobBlocked(NamedTuple):
    """A job is not applied, as another one must come first."""

    job: Job
    prerequisite: Job


class JobStarted(NamedTuple):
    job: Job


class JobEnded(NamedTuple):
    result: JobResult


class JobNotTried(NamedTuple):
    """A job is left out, as an earlier failure has ended the run."""

    job: Job


class RepairRecovered(NamedTuple):
    """A node has tried to roll back an interrupted repair. The state of the entry says with what result."""

    node: str
    entry: JournalEntry


class ResourcesVanished(NamedTuple):
    """A node that waited for the others has lost resources when it joined them."""

    loss: str


class HistoryUnread(NamedTuple):
    """It is not known whether a rollout was interrupted on a node."""

    node: str
    why: str


class InterruptedRunFound(NamedTuple):
    diagnosis: Diagnosis
    job: Job
    """The job that finishes the run."""
    is_asked: bool = False


class InterruptedRunLeft(NamedTuple):
    """An interrupted rollout stays as it is, as this run may change nothing."""

    run: RolloutRun


class InterruptedRunRefused(NamedTuple):
    job: Job
    run: RolloutRun
    why: str


Event = (
    ScopeEntered
    | NoOtherNodeReached
    | PlanMade
    | JobRefused
    | JobBlocked
    | JobStarted
    | JobEnded
    | JobNotTried
    | RepairRecovered
    | ResourcesVanished
    | HistoryUnread
    | InterruptedRunFound
    | InterruptedRunLeft
    | InterruptedRunRefused
)
