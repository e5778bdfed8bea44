"""The messages of `diagnose --fix` and `--fix-cluster` in a script, while the repairs run."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import AbstractContextManager

from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_report
from hadoctor.cli.progress import progress_paused, showing_progress
from hadoctor.cli.prompts import ask_cluster_name, ask_to_keep_repair, ask_yes_or_no
from hadoctor.command import Command, sh
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.choose.copies import ManualTransfer
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import EntryState, JournalEntry
from hadoctor.repair.permit import events
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.work.step import Repair
from hadoctor.report import jobs
from hadoctor.report.diagnosis import short_report_lines
from hadoctor.report.distribution import distribution_document, manual_lines
from hadoctor.report.job_result import result_lines
from hadoctor.report.repairs import plan_document
from hadoctor.report.text import printable


class RepairDialogue(Dialogue):
    """The operator of a run whose options decide what it does. `on` has the values of --on."""

    ask_cluster_name = staticmethod(ask_cluster_name)
    confirm_keeping = staticmethod(ask_to_keep_repair)

    def __init__(self, options: Options, scope: Scope, on: Sequence[str]) -> None:
        super().__init__(options)
        self._options, self._scope, self._on = options, scope, on
        self.with_all_steps = options.verbose or bool(options.select)
        """Whether a procedure is shown with its commands, although hadoctor could carry it out."""
        self._introduced = False
        """Whether the diagnosis or its summary has been shown."""

    @property
    def node_options(self) -> list[str]:
        """Returns the words that name the same nodes in the commands that hadoctor suggests."""
        if self._scope.is_local:
            return []
        return ["--on", ",".join(self._on)] if self._on else ["--all"]

    @property
    def report_options(self) -> Options:
        # With selected rules, all their findings are shown, also info findings.
        selected = bool(self._options.select) and self._scope is not Scope.FILES
        return self._options._replace(verbose=self._options.verbose or selected)

    def progress(self, activity: str) -> AbstractContextManager[None]:
        return showing_progress(activity)

    def undo_command(self, identities: Sequence[str]) -> Command:
        return sh("hadoctor undo {}", [*self.node_options, *identities])

    def can_be_asked(self) -> bool:
        return sys.stdin.isatty() and sys.stdout.isatty()

    def confirm_job(self, job: Job) -> bool:
        name = self._job_name(job)
        return ask_yes_or_no(printable(f"{name} ({job.intent})?" if job.intent else f"{name}?"))

    def tell_step(self, text: str) -> None:
        with progress_paused():
            self.say(f"  {text}")

    def tell(self, event: events.Event) -> None:
        match event:
            case events.ScopeEntered(scope):
                self._scope = scope
            case events.PlanMade():
                self._show_plan(event)
            case events.CautionsFound(cautions):
                self.show(jobs.caution_lines(cautions))
            case events.JobRefused(job, why):
                self.say(f"- {self._job_name(job)}: {why}")
            case events.JobBlocked(job, prerequisite):
                first = self._job_name(prerequisite)
                self.say(f"- {self._job_name(job)}: not applied: this must come first: {first}")
            case events.JobStarted(job):
                self.say(f"- {self._job_name(job)} …")
            case events.JobEnded(result):
                self._show_result(result)
            case events.JobNotTried(job):
                self.say(f"- {self._job_name(job)}: not tried")
            case events.RepairRecovered(node, entry):
                self._say_recovered(node, entry)
            case events.ResourcesVanished(loss):
                self.say(f"FAILED after an earlier repair: {loss}")
                self.say("  if it is intended, delete that file")
            case events.HistoryUnread(node, why):
                self.say(f"not checked: whether a run was interrupted on {node} ({why})")
            case events.InterruptedRunFound(diagnosis, job, number):
                self._introduce(diagnosis, has_jobs=True)
                self.show(jobs.jobs_document([job], number))
                self.say("these are all steps of that run; hadoctor continues where it stopped")
            case events.InterruptedRunLeft(run):
                self.say(
                    run.why_blocked or "unless that run is still at work, it is continued first"
                )
                self._say_undo(run)
            case events.InterruptedRunRefused(job, run, why):
                self.say(f"- {job.title}: {why}")
                self._say_undo(run)

    def show_diagnosis(self, diagnosis: Diagnosis) -> None:
        if self.human:
            write_report(diagnosis, self.report_options, sys.stdout, repairing=True)
            if not self._scope.is_local:
                self.say("")

    def identity(self, result: JobResult) -> str:
        """Returns the ID of a result for `hadoctor undo`. With several nodes it includes the node, as IDs
        of repairs are unique only on their node."""
        qualified = self._scope is Scope.CLUSTER and result.job.node and result.identity
        return f"{result.job.node}:{result.identity}" if qualified else result.identity

    def _introduce(self, diagnosis: Diagnosis, *, has_jobs: bool) -> None:
        """Shows the diagnosis or its summary, once."""
        if self._introduced:
            return
        self._introduced = True
        if has_jobs and self._scope is Scope.CLUSTER and not self._options.verbose:
            self.show(short_report_lines(diagnosis))
            self.say("")
        else:
            self.show_diagnosis(diagnosis)

    def _show_plan(self, made: events.PlanMade) -> None:
        """Shows the first plan in full, and of a later one what is new."""
        plan, new_jobs = made.plan, made.new_jobs
        self._introduce(made.diagnosis, has_jobs=bool(plan.jobs))
        if self._scope is Scope.NODE:
            (node_plan,) = plan.by_node.values()
            repairs = tuple(job.work for job in new_jobs if isinstance(job.work, Repair))
            to_show = node_plan._replace(repairs=repairs) if made.is_first else Plan(repairs, ())
            self.show(plan_document(to_show, is_local=True, with_all_steps=self.with_all_steps))
        elif self._scope is Scope.CLUSTER:
            self.show(jobs.choice_lines(plan if made.is_first else RepairPlan()))
            self.show(jobs.jobs_document(new_jobs, made.first_number))
        elif new_jobs or made.is_first:
            for proposal in plan.proposals:
                self.show(distribution_document(proposal))

    def _show_result(self, result: JobResult) -> None:
        if self._scope is Scope.FILES:
            undo = sh("on {}: hadoctor undo {}", result.job.node, result.identity)
        else:
            undo = self.undo_command([self.identity(result)])
        for line in result_lines(result, undo):
            self.say(f"  {line}")
        work = result.job.work
        if isinstance(work, Transfer) and result.verified and self._scope is Scope.FILES:
            copy = ("cp", result.backup) if result.backup else ("rm",)
            self.say("  " + sh("or without hadoctor: {} {}", copy, work.order.path))
        self._show_manual_copy(result)

    def _show_manual_copy(self, result: JobResult) -> None:
        """Tells how to copy the authkey, if the node could not fetch it."""
        work = result.job.work
        if isinstance(work, Transfer) and result.state is Status.NO_ROUTE:
            self.say("")
            self.show(manual_lines(ManualTransfer(work, "hadoctor does not carry the key")))

    def _say_recovered(self, node: str, entry: JournalEntry) -> None:
        where = "" if self._scope.is_local else f" on {node}"
        if entry.state is EntryState.UNDONE:
            self.say(f"rolled back, because it was interrupted{where}: {entry.title}")
        else:
            self.say(f"interrupted{where}, but rollback failed: {entry.title} ({entry.why})")

    def _say_undo(self, run: RolloutRun) -> None:
        self.say(f"  to undo it: {self.undo_command([run.identity])}")

    def _job_name(self, job: Job) -> str:
        return job.title if self._scope is Scope.NODE else jobs.job_title(job)
