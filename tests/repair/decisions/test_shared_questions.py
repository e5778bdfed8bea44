"""Harmless changes share one question, but a retry never shares it with other work."""

from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.plan_consent import PlanConsent
from hadoctor.repair.work.step import Repair
from tests.repair.dialogues.site import cleanup, starts
from tests.repair.tables import table

PORT_ON_N1, PORT_ON_N2 = (Job(name, Repair(name, (), ()), name) for name in ("n1", "n2"))
RETRY_ON_N1, RETRY_ON_N2 = (cleanup(name, starts(name)) for name in ("n1", "n2"))


class Person:
    """Knows that the service's error is still there, and so agrees to everything but a retry."""

    def __init__(self):
        self.questions = []

    def confirm_changes(self, jobs):
        self.questions.append(list(jobs))
        return not any(job.cleanups for job in jobs)


QUESTIONS = {
    "two ports": ([[PORT_ON_N1, PORT_ON_N2]],),
    "two retries": ([[RETRY_ON_N1, RETRY_ON_N2]],),
    "ports before a retry": ([[PORT_ON_N1, PORT_ON_N2], [RETRY_ON_N1]],),
    "a retry before a port": ([[RETRY_ON_N1], [PORT_ON_N1]],),
}


@table("questions,", QUESTIONS)
def test_a_person_can_decline_only_the_retries(questions):
    jobs = [job for question in questions for job in question]
    person = Person()
    consent = PlanConsent(Consent(), StopConsent({"n1": {}}, None), person)
    while undecided := [job for job in jobs if not consent.is_decided(job)]:
        consent.ask(undecided)
    assert person.questions == questions
    assert list(filter(consent.refusal, jobs)) == [job for job in jobs if job.cleanups]
    assert not consent.is_declined
