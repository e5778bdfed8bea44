"""The dialogue of `diagnose --fix` with a person at a terminal: a short diagnosis, one plan, a line for each
result, and the state of the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager

from hadoctor.cli.options import Options
from hadoctor.cli.progress import progress_paused, showing_progress
from hadoctor.cli.prompts import ask_yes_or_no
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit import events
from hadoctor.repair.permit.needs import Need
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.report import jobs, short_plan
from hadoctor.report.diagnosis import short_causes
from hadoctor.report.job_result import result_lines
from hadoctor.report.services import services_line
from hadoctor.report.text import Piece, indented_line, plural, printable

_NEEDS = {
    Need.REPAIR: "The repair needs the other nodes.",
    Need.CAUSE: "The other nodes may be involved.",
}


class TerminalDialogue(RepairDialogue):
    """The operator of a run in which a person decides. With -v, it shows plans and steps in full."""

    def __init__(self, options: Options, scope: Scope, on: Sequence[str]) -> None:
        super().__init__(options, scope, on)
        self.is_verbose = options.verbose
        self._services: list[Piece] = []
        """The latest line about the services."""
        self._known_codes: set[str] = set()
        """The codes of the causes that have been shown."""
        self.identities: dict[tuple[str, str], str] = {}
        """For the node and ID of each result, the name by which `hadoctor undo` knows it. That depends on
        the scope in which the job ran."""
        self._numbers: dict[tuple[str, str], int] = {}
        """The number that each job has in the plans, by its title and node."""
        self._step = ""
        """What the running job is doing."""

    def confirm_connecting(
        self, diagnosis: Diagnosis, nodes: Sequence[str], need: Need, codes: Sequence[str]
    ) -> bool:
        self.summarize(diagnosis, codes)
        return ask_yes_or_no(printable(f"{_NEEDS[need]} Connect to {listed(nodes)} with ssh?"))

    def confirm_plan(self, planned: Sequence[Job]) -> bool:
        numbers = sorted(map(self.number, planned))
        if len(planned) < len(self._numbers):
            names = listed(map(str, numbers), len(numbers))
            return ask_yes_or_no(f"Apply change{'s' if numbers[1:] else ''} {names}?")
        return ask_yes_or_no(
            f"Apply these {len(numbers)} changes?" if numbers[1:] else "Apply this change?"
        )

    def confirm_outage(self, job: Job, services: Sequence[str]) -> bool:
        effect = f"Change {self.number(job)} interrupts {listed(services)}."
        return ask_yes_or_no(printable(f"{effect} Accept this outage?"))

    def confirm_intent(self, job: Job) -> bool:
        is_risk = bool(job.prediction.risk)
        effect = "needs your judgement" if is_risk else "ends something that may be intentional"
        return ask_yes_or_no(printable(f"Change {self.number(job)} {effect}: {job.intent}. Go on?"))

    def progress(self, activity: str) -> AbstractContextManager[None]:
        return showing_progress(lambda: self._step or activity)

    def tell_step(self, text: str) -> None:
        if self.is_verbose:
            super().tell_step(text)
        else:
            self._step = text

    def tell(self, event: events.Event) -> None:
        match event:
            case events.NoOtherNodeReached(nodes):
                for node in nodes:
                    hint = f" ({node.hint})" if node.hint else ""
                    self.say(f"no ssh to {node.name}: {node.why}{hint}")
            case events.InterruptedRunFound(diagnosis, job, _):
                self.summarize(diagnosis)
                self._show_jobs([job])
                self.say("these are all steps of that run; hadoctor continues where it stopped")
            case events.JobStarted():
                pass  # The progress line shows it.
            case _:
                super().tell(event)

    @property
    def names_nodes(self) -> bool:
        """Returns whether the run works on several nodes, so that each repair is shown with its node."""
        return not self._scope.is_local

    def number(self, job: Job) -> int:
        """Returns the number of a job, which stays the same in later plans."""
        return self._numbers.setdefault((job.title, job.node), len(self._numbers) + 1)

    def summarize(self, diagnosis: Diagnosis, to_repair: Sequence[str] = ()) -> None:
        """Shows the services and the causes, as far as they have not been shown. `to_repair` has the codes
        of the findings that the run is about to repair."""
        if self.is_verbose:
            self.show_diagnosis(diagnosis)
            return
        services = services_line(service_overview(diagnosis.snapshots))
        lines = [] if services == self._services else [services]
        causes = short_causes(diagnosis, to_repair)
        # The other nodes often only confirm the cause that this node has found.
        lines += (cause.line for cause in causes if cause.code not in self._known_codes)
        self._services = services
        self._known_codes.update(cause.code for cause in causes)
        self.show(iter(lines))

    def _show_plan(self, made: events.PlanMade) -> None:
        if not made.new_jobs:
            return
        if made.is_first:
            codes = [symptom.code for job in made.new_jobs for symptom in job.cures]
            self.summarize(made.diagnosis, codes)
            choices = jobs.choice_lines if self.is_verbose else short_plan.choice_lines
            self.show(choices(made.plan))
        self._show_jobs(made.new_jobs)

    def _show_jobs(self, planned: Sequence[Job]) -> None:
        known = sum((job.title, job.node) in self._numbers for job in planned)
        if known == len(planned):
            self.say("the plan has changed:")
        else:
            kind = "more change" if self._numbers else "change"
            self.say("")
            self.say(f"plan: {plural(len(planned), kind)}")
        for position, job in enumerate(planned):
            if self.is_verbose:
                self.show(jobs.job_lines(job, self.number(job)))
            else:
                number, earlier = self.number(job), planned[:position]
                self.show(
                    short_plan.job_lines(job, number, with_node=self.names_nodes, earlier=earlier)
                )

    def _show_result(self, result: JobResult) -> None:
        self._step = ""
        self.identities[result.job.node, result.identity] = self.identity(result)
        first, *more = result_lines(result, None)
        with progress_paused():
            self.say(f"change {self.number(result.job)}: {first}")
            self.show(indented_line("plain", line, 2) for line in more)
            self._show_manual_copy(result)

    def _job_name(self, job: Job) -> str:
        return f"change {self.number(job)}"
