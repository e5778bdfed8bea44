"""Says whether the user allows a job, whichever of the three ways the run has to find that out."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.plan_consent import PlanConsent
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.work.step import Disruption


class JobConsent:
    """The consent comes from an approved plan, from the answers in a dialogue, or else from the options.
    Raises UsageError if --stop-cluster names another cluster."""

    def __init__(
        self,
        consent: Consent,
        operator: RepairOperator,
        diagnosis: Diagnosis,
        approvals: Approvals | None,
    ) -> None:
        self._options = consent
        self._operator = operator
        self._approvals = approvals
        self._is_local = not diagnosis.snapshots.ssh_results
        nodes = {node.name: node.facts for node in diagnosis.snapshots.members}
        self._stop_consent = StopConsent(nodes, consent.stop_cluster)
        self._answers: PlanConsent | None = None
        if person := consent.dialogue_with(operator):
            self._answers = PlanConsent(consent, self._stop_consent, person)

    @property
    def is_dialogue(self) -> bool:
        """Returns whether a person at a terminal is asked about whole plans."""
        return self._answers is not None

    @property
    def is_declined(self) -> bool:
        """Returns whether the person has said no to a whole plan."""
        return self._answers is not None and self._answers.is_declined

    def has_declined(self, job: Job) -> bool:
        return self._answers is not None and bool(self._answers.refusal(job))

    def ask(self, jobs: Sequence[Job]) -> Sequence[Job]:
        """Asks about the first of these jobs, and returns those that the answer covers."""
        assert self._answers is not None
        return self._answers.ask(jobs)

    def is_decided(self, job: Job, diagnosis: Diagnosis) -> bool:
        """Returns whether an approval or an earlier answer covers the job, with its present effects."""
        if self._approvals:
            return not self._approvals.refusal(job, diagnosis)
        if self._answers:
            return self._answers.is_decided(job)
        return False

    def refusal(self, job: Job, diagnosis: Diagnosis) -> str:
        """Returns why the user does not allow a job; empty if it is allowed. It asks if necessary."""
        if job.disruption is Disruption.FENCE_RISK:
            return "not applied: a node could be fenced"
        if self._approvals:
            return self._approvals.refusal(job, diagnosis)
        if self._answers:
            if not self._answers.is_decided(job):
                self._answers.ask([job])
            return self._answers.refusal(job)
        return self._refusal_by_options(job)

    def use(self, job: Job) -> None:
        """Notes that a job starts. Each answer or approval permits one job, once."""
        if self._answers:
            self._answers.use(job)
        elif self._approvals:
            self._approvals.use(job)

    def _refusal_by_options(self, job: Job) -> str:
        if why := self._options.refusal(job, ssh_may_help=self._is_local):
            return why
        if not job.stops_cluster:
            return ""
        if why := self._stop_consent.refusal(self._operator, yes=True):
            return f"not applied: {why}"
        return ""
