"""Says which jobs of a plan each command line may apply. `consent` then checks their effects."""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, Flag, auto
from typing import NamedTuple

from hadoctor.repair.choose.copies import Proposal
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import Disruption


class Scope(Enum):
    """The nodes and the kinds of work that a run is about."""

    NODE = auto()
    """`--fix`."""
    WITHOUT_SSH = auto()
    """`--fix` on a terminal, without ssh."""
    FILES = auto()
    """`--all --fix` in a script."""
    CLUSTER = auto()
    """`--fix-cluster`, or `--fix` on a terminal with ssh."""

    @property
    def is_local(self) -> bool:
        """Returns whether only this node is diagnosed and changed."""
        return self in (Scope.NODE, Scope.WITHOUT_SSH)


class WorkKind(Flag):
    NODE_REPAIR = auto()
    LOCAL_ROLLOUT = auto()
    COPY = auto()
    CLUSTER_CHANGE = auto()


class Permission(NamedTuple):
    """All that differs between the scopes while their jobs run."""

    kinds: WorkKind
    goes_on_after_failure: bool = False
    """Whether the jobs are independent, so that the next one is tried after a failure that did no harm."""
    needs_every_node: bool = True
    """Whether the run has failed if a node cannot be locked, or cannot roll back an interrupted repair."""

    def may_finish(self, interrupted: Rollout) -> bool:
        if WorkKind.CLUSTER_CHANGE in self.kinds:
            return True
        is_local_rollout = bool(interrupted.peers)
        return is_local_rollout and WorkKind.LOCAL_ROLLOUT in self.kinds

    def jobs(self, plan: RepairPlan) -> RepairPlan:
        """Returns the plan without the jobs of other kinds."""
        return plan._replace(jobs=tuple(job for job in plan.jobs if _kind(job, plan) in self.kinds))


PERMISSIONS = {
    Scope.NODE: Permission(WorkKind.NODE_REPAIR, goes_on_after_failure=True),
    Scope.WITHOUT_SSH: Permission(WorkKind.NODE_REPAIR | WorkKind.LOCAL_ROLLOUT),
    Scope.FILES: Permission(WorkKind.COPY),
    Scope.CLUSTER: Permission(~WorkKind.LOCAL_ROLLOUT, needs_every_node=False),
}


def without_fallbacks(plan: RepairPlan) -> RepairPlan:
    """Returns the plan for a person, who can approve a guess."""
    return plan._replace(jobs=tuple(job for job in plan.jobs if not job.is_fallback))


def without_guesses(plan: RepairPlan) -> RepairPlan:
    """Returns the plan for a script, which has the fallbacks in place of the guesses."""
    guessed_files = {file.file for file in plan.proposals if _is_guessed(file)}
    jobs = [job for job in plan.jobs if not (job.is_guess or _needs_file(job, guessed_files))]
    if any(job.is_prerequisite and job not in jobs for job in plan.jobs):
        # The gate has only postponed its objections to these jobs, until the prerequisite is done.
        jobs = [
            job for job in jobs if not any(gap.is_postponed for gap in job.prediction.not_predicted)
        ]
    left_out = [job.work for job in plan.jobs if job not in jobs]
    return plan._replace(
        proposals=tuple(file.without_guess() for file in plan.proposals),
        jobs=tuple(jobs),
        by_node={
            name: node._replace(
                repairs=tuple(item for item in node.repairs if item not in left_out)
            )
            for name, node in plan.by_node.items()
        },
    )


def _is_guessed(file: Proposal) -> bool:
    """Returns whether the plan rests on a guess between the versions of a file. A rollout chooses the key
    by its own evidence, so a guessed key only counts if a job would copy it."""
    return file.has_guess or (file.file == "corosync.conf" and file.undecided is not None)


def _needs_file(job: Job, files: Collection[str]) -> bool:
    """Returns whether a job was planned on the assumption that the chosen version of these files is right.
    Every repair reads corosync.conf, but only a daemon reads the key."""
    if not files or isinstance(job.work, Transfer):
        return False
    return "corosync.conf" in files or job.work.disruption is not Disruption.NONE


def _kind(job: Job, plan: RepairPlan) -> WorkKind:
    if isinstance(job.work, Transfer):
        return WorkKind.COPY
    if any(job.work in node.repairs for node in plan.by_node.values()):
        return WorkKind.NODE_REPAIR
    return WorkKind.LOCAL_ROLLOUT if job.is_local_rollout else WorkKind.CLUSTER_CHANGE
