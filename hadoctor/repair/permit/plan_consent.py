"""The consent of a person at a terminal: one answer for a whole plan, and one for each grave effect."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from hadoctor.repair.gate.gate import NOTHING_MOVES
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.operator import DialogueOperator
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.work.actions import TextEdit
from hadoctor.repair.work.step import Disruption, Repair, WriteFile

MAX_QUESTIONS_PER_JOB = 3
"""How often a job that keeps changing is offered."""
PLAN_CHANGED = "skipped because the cluster has changed since the plan"
_OUTAGES = (
    LossKind.OUTAGE,
    LossKind.PRIMARY,
    LossKind.MOVE,
    LossKind.INTERRUPTION,
    LossKind.FENCED,
)


class PlanConsent:
    """Remembers what the user has accepted. An answer covers the work and the effects that were shown, also
    in a later plan, and nothing more."""

    def __init__(
        self, consent: Consent, stop_consent: StopConsent, operator: DialogueOperator
    ) -> None:
        self._consent, self._stop_consent, self._operator = consent, stop_consent, operator
        self._accepted: list[Job] = []
        self._refused: list[tuple[Job, str]] = []
        self._times_asked: Counter[object] = Counter()
        self.is_declined = False
        """Whether the user has said no to a whole plan."""

    def is_decided(self, job: Job) -> bool:
        """Returns whether the job needs no further question."""
        return bool(self.refusal(job)) or any(covers(known, job) for known in self._accepted)

    def refusal(self, job: Job) -> str:
        """Returns why a job is not applied; empty if it is accepted, or not decided yet."""
        if job.disruption is Disruption.FENCE_RISK:
            return "not applied: a node could be fenced"
        reasons = (
            why for known, why in self._refused if known.key == job.key or _same_work(known, job)
        )
        return next(reasons, "")

    def ask(self, jobs: Sequence[Job]) -> None:
        """Asks about jobs that are not decided. Afterwards, each of them is."""
        self._times_asked.update(job.key for job in jobs)
        for job in jobs:
            if self._times_asked[job.key] > MAX_QUESTIONS_PER_JOB:
                self._refused.append((job, PLAN_CHANGED))
        jobs = [job for job in jobs if not self.refusal(job)]
        # If only an outage is new about accepted work, the question about that outage is enough.
        is_known = all(self._earlier(job) and self._new_outage(job) for job in jobs)
        if not is_known and not self._operator.confirm_plan(jobs):
            self._refused += ((job, "skipped") for job in jobs)
            self.is_declined = True
            return
        for job in jobs:
            if why := self._grave_refusal(job):
                self._refused.append((job, why))
            else:
                self._accepted.append(job)

    def use(self, job: Job) -> None:
        """Notes that a job starts. Doing the same again needs a new answer."""
        self._accepted = [known for known in self._accepted if not _same_work(known, job)]

    def _earlier(self, job: Job) -> list[Job]:
        return [known for known in self._accepted if _same_work(known, job)]

    def _new_outage(self, job: Job) -> list[str]:
        """Returns what the job interrupts, if that still needs an answer. The name of the cluster is the
        answer for a stop of all nodes, and --allow failover is one in advance."""
        if job.stops_cluster or self._consent.allowed >= Disruption.FAILOVER:
            return []
        services = interrupted_by(job)
        is_accepted = any(services <= interrupted_by(known) for known in self._earlier(job))
        return [] if is_accepted else sorted(services)

    def _grave_refusal(self, job: Job) -> str:
        """Asks about the effects that need an answer of their own. Returns why the job is not applied."""
        operator, earlier = self._operator, self._earlier(job)
        is_new_intent = job.intent and not any(_covers_intent(known, job) for known in earlier)
        if is_new_intent and not operator.confirm_intent(job):
            return "skipped"
        if (services := self._new_outage(job)) and not operator.confirm_outage(job, services):
            return "skipped"
        if job.stops_cluster and not earlier:
            why = self._stop_consent.refusal(operator, yes=False)
            return why and f"not applied: {why}"
        return ""


def interrupted_by(job: Job) -> frozenset[str]:
    """Returns the resources and nodes that clients lose through a job, if only for the time of a move. It
    is empty for the start or restart of a node that runs nothing."""
    lost = {loss.subject for loss in job.prediction.losses if loss.kind in _OUTAGES}
    if isinstance(job.work, Repair) and job.disruption >= Disruption.FAILOVER:
        return frozenset(lost or job.work.affected)
    return frozenset(lost)


def covers(accepted: Job, job: Job) -> bool:
    """Returns whether a job does no more than one that was accepted."""
    if not _same_work(accepted, job) or (job.intent and not _covers_intent(accepted, job)):
        return False
    if job.stops_cluster:
        # Whatever stops meanwhile is part of a stop of all nodes. What stays down is not.
        shown = accepted.prediction.approval(accepted.disruption)
        return all(map(shown.covers, job.prediction.lasting_losses))
    old, new = accepted.prediction, job.prediction
    lines = job.work.preview if isinstance(job.work, Repair) else ()
    return (
        job.disruption <= accepted.disruption
        and {loss[:2] for loss in new.losses} <= {loss[:2] for loss in old.losses}
        and new.affected <= old.affected
        and {*lines} <= {*accepted.preview, NOTHING_MOVES, NO_EFFECT}
    )


def _covers_intent(accepted: Job, job: Job) -> bool:
    return bool(accepted.intent) and job.prediction.risk in ("", accepted.prediction.risk)


def _same_work(first: Job, second: Job) -> bool:
    return first.node == second.node and _outline(first) == _outline(second)


def _outline(job: Job) -> object:
    return _changes(job.work.steps if isinstance(job.work, Repair) else job.work)


def _changes(part: object) -> object:
    """Returns a part of a job's work with the changed lines of each file in place of its texts, as an
    earlier job may have changed other lines."""
    if isinstance(part, WriteFile):
        return part.path, part.access, part.check, _changed_lines(part.before, part.after)
    if isinstance(part, TextEdit):
        return _changed_lines(part.before, part.after)
    return (type(part), *map(_changes, part)) if isinstance(part, tuple) else part


def _changed_lines(before: bytes | None, after: bytes | None) -> object:
    if before is None or after is None:
        return before, after
    old, new = Counter(before.splitlines()), Counter(after.splitlines())
    # If lines only change their places, nothing but the whole text identifies the change.
    return (before, after) if old == new and before != after else (old - new, new - old)
