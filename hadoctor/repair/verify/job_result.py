"""The result of one job, and when it counts as verified."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.address_copies import Announcement
from hadoctor.repair.observe.health import LiveLoss
from hadoctor.repair.observe.run_record import RunOutcome, RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.verify.new_starts import MonitorResult, NewStart
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.verify.retries import RetryResult


class JobResult(NamedTuple):
    """The outcome of one job."""

    job: Job
    identity: str
    """The ID of the repair or rollout, for `hadoctor undo`."""
    state: Status | RunState
    why: str = ""
    """Why the job was not verified."""
    worse: tuple[str, ...] = ()
    """How the cluster differs from before, beyond what the user has accepted."""
    backup: str = ""
    """The path of the journal's copy of the first file that was replaced, if any."""
    interrupted: bool = False
    """Whether a signal has interrupted the job."""
    resumed: bool = False
    """Whether the job has continued an interrupted run, and has reached its end."""
    awaited: tuple[str, ...] = ()
    """The nodes that this node waits for after its start, because they are not repaired yet."""
    can_start_without: bool = False
    """Whether it has quorum without them, so that a person could start Pacemaker."""
    outages: tuple[Outage, ...] = ()
    """What ran before the job and does not serve after it, even if the user has accepted that."""
    announcements: tuple[Announcement, ...] = ()
    """One for each address whose second copy has gone. Those that are not sent are left to the user."""
    restorable: tuple[LiveLoss, ...] = ()
    """The losses in `worse` that have a way back."""
    retry: RetryResult | None = None
    """What a cleanup has shown."""
    holds_maintenance: bool = False
    """Whether an unfinished rollout has left the cluster in maintenance mode."""
    starts: tuple[NewStart, ...] = ()
    """The resources that have started, with the results of their next monitors."""

    @classmethod
    def of_run(cls, job: Job, run: RunOutcome) -> JobResult:
        return cls(job, run.identity, run.state, run.why, holds_maintenance=run.holds_maintenance)

    @property
    def succeeded(self) -> bool:
        """Returns whether the job is kept and has cured its findings. It may still have done harm."""
        return self.state in (Status.KEPT, RunState.DONE) and not self.why

    @property
    def verified(self) -> bool:
        return (self.succeeded or self.resumed) and not self.worse

    @property
    def has_failed_start(self) -> bool:
        """Returns whether a resource has failed soon after the job has let it start."""
        return any(start.monitor is MonitorResult.FAILED for start in self.starts)

    @property
    def has_changed(self) -> bool:
        """Returns whether the job has touched a node, even if it was then rolled back."""
        return self.state not in (Status.UNCHANGED, RunState.REFUSED)
