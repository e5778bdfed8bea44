"""What `diagnose --fix` says and asks while it runs: a short diagnosis, one plan, and each result."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import AbstractContextManager

from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.logins import LOGINS
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_report
from hadoctor.cli.progress import progress_paused, showing_progress
from hadoctor.cli.prompts import ask_cluster_name, ask_to_keep_repair, ask_yes_or_no
from hadoctor.collect.sudo_user import as_typed, sudo_account
from hadoctor.command import Command, sh
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.facts.unreachable import Unreachable
from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.journal import EntryState, JournalEntry
from hadoctor.repair.permit import events
from hadoctor.repair.permit.consent import Consent, intent_clause
from hadoctor.repair.permit.needs import Need
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.report import jobs, short_plan
from hadoctor.report.diagnosis import short_causes
from hadoctor.report.job_result import result_lines
from hadoctor.report.joins import join_warning
from hadoctor.report.services import services_line
from hadoctor.report.text import Piece, plural, printable

_NEEDS = {
    Need.REPAIR: "The repair needs the other nodes.",
    Need.CAUSE: "The other nodes may be involved.",
    Need.JOIN: "Before a join, hadoctor should see the other nodes.",
    Need.START: "The disk may be mounted on another node.",
}


class RepairDialogue(Dialogue):
    """The operator of a run, on a terminal or in a script. With -v, it shows plans and steps in full.
    `on` has the values of --on."""

    ask_cluster_name = staticmethod(ask_cluster_name)
    confirm_keeping = staticmethod(ask_to_keep_repair)

    def __init__(self, options: Options, scope: Scope, on: Sequence[str], consent: Consent) -> None:
        super().__init__(options)
        self._options, self._scope, self._on = options, scope, on
        self.requested_scope, self.consent = scope, consent
        self._asks = consent.dialogue_with(self) is not None
        self.is_verbose = options.verbose
        self._services: list[Piece] = []
        """The latest line about the services."""
        self._known_codes: set[str] = set()
        """The codes of the causes that have been shown."""
        self._identities: dict[tuple[str, str], str] = {}
        """For the node and ID of each result, the name by which `hadoctor undo` knows it. That depends on
        the scope in which the job ran."""
        self._numbers: dict[tuple[str, str], int] = {}
        """The number that each job has in the plans, by its title and node."""
        self._step = ""
        """What the running job is doing."""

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
        return showing_progress(lambda: self._step or activity)

    def fix_command(self, *words: str) -> Command:
        """Returns `diagnose --fix` with these words, for the same nodes and rules as this run."""
        options = self._options
        values = {
            "--on": self._on,
            "--select": options.select,
            "--ignore": options.ignore,
            "--target": options.target,
            "--profile": [options.profile],
            "--platform": [options.platform],
            "--config": [options.config],
        }
        flags = {
            "--all": not (self.requested_scope.is_local or self._on),
            "--no-config": options.no_config,
            "-v": options.verbose,
        }
        same = [name for name, is_set in flags.items() if is_set]
        same += (
            word for name in values for value in values[name] if value for word in (name, value)
        )
        return sh("hadoctor diagnose {}", [*same, "--fix", *words])

    def undo_command(self, identities: Sequence[str]) -> str:
        command = sh("hadoctor undo {}", [*self.node_options, *identities])
        return as_typed(command) if self.human else command

    def can_be_asked(self) -> bool:
        return sys.stdin.isatty() and sys.stdout.isatty()

    def confirm_job(self, job: Job) -> bool:
        name = self._job_name(job)
        question = f"{name} ({job.intent})?" if job.intent else f"{name}?"
        return ask_yes_or_no(printable(f"{join_warning([job])} {question}".lstrip()))

    def confirm_connecting(
        self, diagnosis: Diagnosis, nodes: Sequence[str], need: Need, codes: Sequence[str]
    ) -> bool:
        self.summarize(diagnosis, codes)
        account = sudo_account()
        login = f", as root or else as {account.pw_name}" if account else ""
        question = f"{_NEEDS[need]} Connect to {listed(nodes)} with ssh{login}?"
        agrees = ask_yes_or_no(printable(question))
        if agrees and account:
            LOGINS.accept_own_account()
        return agrees

    def confirm_plan(self, planned: Sequence[Job]) -> bool:
        numbers = sorted(map(self.number, planned))
        if len(planned) < len(self._numbers):
            names = listed(map(str, numbers), len(numbers))
            question = f"Apply change{'s' if numbers[1:] else ''} {names}?"
        else:
            question = (
                f"Apply these {len(numbers)} changes?" if numbers[1:] else "Apply this change?"
            )
        return ask_yes_or_no(printable(f"{join_warning(planned)} {question}".lstrip()))

    def confirm_stakes(self, job: Job) -> bool:
        return ask_yes_or_no(printable(short_plan.question_about(job, self.number(job))))

    def tell_step(self, text: str) -> None:
        """A script's log has no progress line, so it gets each step."""
        if self._asks and not self.is_verbose:
            self._step = text
            return
        with progress_paused():
            self.say(f"  {text}")

    def tell(self, event: events.Event) -> None:
        match event:
            case events.ScopeEntered(scope):
                self._scope = scope
            case events.NoOtherNodeReached(nodes):
                self.say_unreached(nodes)
            case events.PlanMade():
                self._show_plan(event)
            case events.CautionsFound(cautions):
                self.show(jobs.caution_lines(cautions))
            case events.JobRefused(job, why):
                # The plan above has said what is at stake.
                news = why.removesuffix(intent_clause(job)) if self.human else why
                self.say(f"- {self._job_name(job)}: {news}")
            case events.JobBlocked(job, prerequisite):
                first = self._job_name(prerequisite)
                self.say(f"- {self._job_name(job)}: not applied: this must come first: {first}")
            case events.JobStarted(job) if not self._asks:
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
            case events.ProbesDidHarm(losses):
                self.say(f"FAILED while the unmanaged resources were probed: {'; '.join(losses)}")
            case events.HistoryUnread(node, why):
                self.say(f"not checked: whether a run was interrupted on {node} ({why})")
            case events.InterruptedRunFound(diagnosis, job):
                self.summarize(diagnosis)
                self._show_jobs([job])
                self.say("these are all steps of that run; hadoctor continues where it stopped")
            case events.InterruptedRunLeft(run):
                self.say(
                    run.why_blocked or "unless that run is still at work, it is continued first"
                )
                self._say_undo(run)
            case events.InterruptedRunRefused(job, run, why):
                self.say(f"- {job.title}: {why}")
                self._say_undo(run)

    def say_unreached(self, nodes: Sequence[Unreachable]) -> None:
        for node in nodes:
            hint = f" ({node.hint})" if node.hint else ""
            self.say(f"no ssh to {node.name}: {node.why}{hint}")

    def show_diagnosis(self, diagnosis: Diagnosis) -> None:
        if self.human:
            write_report(diagnosis, self.report_options, sys.stdout, repairing=True)
            if not self._scope.is_local:
                self.say("")

    def undo_identity(self, result: JobResult) -> str:
        """Returns the ID of a result for `hadoctor undo`. If the job ran over ssh, it includes the node, as
        IDs of repairs are unique only on their node."""
        key = result.job.node, result.identity
        name = ":".join(key) if self.names_nodes and all(key) else result.identity
        return self._identities.setdefault(key, name)

    def undo_of(self, results: Sequence[JobResult]) -> str:
        """Returns the one command that undoes these changes, the latest first; empty if there are none."""
        return self.undo_command([*map(self.undo_identity, results[::-1])]) if results else ""

    @property
    def names_nodes(self) -> bool:
        """Returns whether the run works on several nodes, so that each repair is shown with its node."""
        return not self._scope.is_local

    @property
    def has_shown_causes(self) -> bool:
        return bool(self._known_codes)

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
        cleared = [cure for job in made.new_jobs if job.clears_failures for cure in job.cures]
        if not self.is_verbose:
            if cleared:
                self.summarize(made.diagnosis, [cure.code for cure in cleared])
            self.show(short_plan.advice_before_cleanup(made.diagnosis, cleared))
        self._show_jobs(made.new_jobs)

    def _show_jobs(self, planned: Sequence[Job]) -> None:
        if not self.human:
            return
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
                if self.consent.dry_run or not self._asks:
                    self.show(short_plan.question_lines(job))

    def _show_result(self, result: JobResult) -> None:
        self._step = ""
        self.undo_identity(result)  # The scope may change before the run ends.
        first, *more = result_lines(result)
        with progress_paused():
            self.say(f"{f'change {self.number(result.job)}:' if self.human else ' '} {first}")
            for line in more:
                self.say(f"  {line}")

    def _say_recovered(self, node: str, entry: JournalEntry) -> None:
        where = "" if self._scope.is_local else f" on {node}"
        if entry.state is EntryState.UNDONE:
            self.say(f"rolled back, because it was interrupted{where}: {entry.title}")
        else:
            self.say(f"interrupted{where}, but rollback failed: {entry.title} ({entry.why})")

    def _say_undo(self, run: RolloutRun) -> None:
        self.say(f"  to undo it: {self.undo_command([run.identity])}")

    def _job_name(self, job: Job) -> str:
        if self._asks:
            return f"change {self.number(job)}"
        return jobs.job_title(job) if self.names_nodes else job.title
