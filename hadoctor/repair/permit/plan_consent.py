"""The consent of a person at a terminal. A change with a risk or an outage has its own prompt, and harmless
changes in a row share one. Each prompt appears when its changes are due."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import takewhile

from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit.accepted_work import (
    AcceptedEffects,
    covers,
    interrupted_by,
    is_same_work,
)
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.operator import DialogueOperator
from hadoctor.repair.work.step import Disruption

MAX_QUESTIONS_PER_JOB = 3
"""How often a job that keeps changing is offered."""
SKIPPED = "skipped"
PLAN_CHANGED = "skipped because the cluster has changed since the plan"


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
        """Whether the user has said no to harmless changes, which ends the run."""

    def is_decided(self, job: Job) -> bool:
        """Returns whether the job needs no further question."""
        return bool(self.refusal(job)) or any(covers(known, job) for known in self._accepted)

    def refusal(self, job: Job) -> str:
        """Returns why a job is not applied; empty if it is accepted, or not decided yet."""
        if job.disruption is Disruption.FENCE_RISK:
            return "not applied: a node could be fenced"
        reasons = (
            why for known, why in self._refused if known.key == job.key or is_same_work(known, job)
        )
        return next(reasons, "")

    def ask(self, jobs: Sequence[Job]) -> Sequence[Job]:
        """Asks about the first of these undecided jobs. If it is harmless, so are the next that the question
        covers. Returns the jobs that are now decided.

        Only the person may know that a retry must fail. So it shares no question with other work."""
        is_retry = bool(jobs[0].retried_nodes)
        alike = takewhile(lambda job: bool(job.retried_nodes) == is_retry, jobs)
        due = list(takewhile(lambda job: not self._needs_own_prompt(job), alike))
        has_own_prompt = not due
        due = due or [jobs[0]]
        self._times_asked.update(job.key for job in due)
        for job in due:
            if self._times_asked[job.key] > MAX_QUESTIONS_PER_JOB:
                self._refused.append((job, PLAN_CHANGED))
        asked = [job for job in due if not self.refusal(job)]
        if asked and not self._operator.confirm_changes(asked):
            # Whoever knows that a retry would fail may still want another way out of the outage.
            self.is_declined = not (has_own_prompt or is_retry)
            self._refused += ((job, SKIPPED) for job in (jobs if self.is_declined else asked))
            return due
        for job in asked:
            if why := self._why_no_stop(job):
                self._refused.append((job, f"not applied: {why}"))
            else:
                self._accepted.append(job)
        return due

    def use(self, job: Job) -> None:
        """Notes that a job starts. Doing the same again needs a new answer."""
        self._accepted = [known for known in self._accepted if not is_same_work(known, job)]

    def _earlier(self, job: Job) -> list[Job]:
        return [known for known in self._accepted if is_same_work(known, job)]

    def _new_outage(self, job: Job) -> list[str]:
        """Returns what the job interrupts, if that still needs an answer."""
        if self._is_outage_allowed(job):
            return []
        services = interrupted_by(job)
        is_accepted = any(services <= interrupted_by(known) for known in self._earlier(job))
        return [] if is_accepted else sorted(services)

    def _has_new_unknown_effect(self, job: Job) -> bool:
        if self._is_outage_allowed(job):
            return False
        accepted = {why for known in self._earlier(job) for why in known.prediction.unknown_effects}
        return not accepted.issuperset(job.prediction.unknown_effects)

    def _is_outage_allowed(self, job: Job) -> bool:
        """The name of the cluster is the answer for a stop of all nodes, and --allow failover is one in
        advance."""
        return job.stops_cluster or self._consent.allowed >= Disruption.FAILOVER

    def _needs_own_prompt(self, job: Job) -> bool:
        """Returns whether a job has a risk or an outage that no earlier answer covers."""
        earlier = map(AcceptedEffects.of, self._earlier(job))
        has_risk = job.who or job.prediction.all_risks
        has_new_risk = has_risk and not any(known.cover_risks(job) for known in earlier)
        return job.is_separate or bool(
            has_new_risk or self._has_new_unknown_effect(job) or self._new_outage(job)
        )

    def _why_no_stop(self, job: Job) -> str:
        if job.stops_cluster and not self._earlier(job):
            return self._stop_consent.refusal(self._operator, yes=False)
        return ""
