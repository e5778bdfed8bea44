"""What `diagnose --fix` says and asks while it runs: what is wrong, and each change with its question and
its result."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import AbstractContextManager

from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.logins import LOGINS
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_report
from hadoctor.cli.progress import progress_paused, showing_progress
from hadoctor.cli.prompts import ask_cluster_name, ask_to_keep_repair, ask_yes_or_no
from hadoctor.collect.sudo_user import as_typed, sudo_account
from hadoctor.command import Command, prefixed, sh
from hadoctor.defect import DestructiveFix
from hadoctor.diagnosis.advice import fencing_after_fix
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.engine import Cause
from hadoctor.engine.withholding import values_of_report
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.journal import EntryState, JournalEntry
from hadoctor.repair.permit import events
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.permit.consent import Consent, intent_clause
from hadoctor.repair.permit.needs import Need
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.plan_consent import SKIPPED
from hadoctor.repair.permit.saved_plan import SavedChange
from hadoctor.repair.remainder import failed_nodes
from hadoctor.repair.run_end import Invocation
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.report import jobs
from hadoctor.report.change import Change, capitalized, change_lines, question
from hadoctor.report.diagnosis import ShortCause, short_causes
from hadoctor.report.job_change import change_of, job_name
from hadoctor.report.job_result import result_lines
from hadoctor.report.services import services_line
from hadoctor.report.text import Piece, indented_line, printable

_NEEDS = {
    Need.REPAIR: "The repair needs the other nodes.",
    Need.CAUSE: "The other nodes may be involved.",
    Need.JOIN: "hadoctor needs to check the other nodes before this one rejoins.",
    Need.START: "A service may already be running on another node.",
    Need.MAINTENANCE: "A service may have been moved manually.",
    Need.SERVICES: "A service on another node has not been checked.",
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
        self.asks = consent.dialogue_with(self) is not None
        self.is_verbose = options.verbose
        self.is_brief = self.asks and not self.is_verbose
        self._services: list[Piece] = []
        """The latest line about the services."""
        self._causes: set[tuple[str, str]] = set()
        """The codes and messages of the causes that have been shown."""
        self._advised: set[tuple[str, str]] = set()
        """The codes and fixes of those that were shown with their fix."""
        self._curable: set[str] = set()
        """The codes of the findings that a job of the latest plan repairs."""
        self._explained: set[str] = set()
        """The names of the things that those are about."""
        self._unreached: set[str] = set()
        self._cautions: Mapping[object, tuple[Caution, ...]] = {}
        self._unrelated: Collection[object] = ()
        self._has_said_unrelated = False
        self._identities: dict[tuple[str, str], str] = {}
        """For the node and ID of each result, the name by which `hadoctor undo` knows it. That depends on
        the scope in which the job ran."""
        self._changes: dict[tuple[str, str], Change] = {}
        """How each job was shown last, by its title and node. They are numbered in this order."""
        self._authors: dict[tuple[str, str], str] = {}
        self.accepted: set[int] = set()
        """The numbers of the changes that have got a yes."""
        self._is_batch = False
        """Whether the latest question has covered several changes."""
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

    def same_command(self, *words: str) -> Command:
        """Returns `diagnose` with these words, for the same nodes and rules as this run."""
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
        return sh("hadoctor diagnose {}", [*same, *words])

    @property
    def invocation(self) -> Invocation:
        return Invocation(self.consent, self.asks, self.same_command, self.diagnose_command)

    def diagnose_command(self, *words: str) -> Command:
        return as_typed(sh("hadoctor {}", ["diagnose", *self.node_options, *words]))

    @property
    def all_nodes_command(self) -> str:
        return self.diagnose_command(*(() if self.node_options else ("--all",)))

    def undo_command(self, identities: Sequence[str]) -> str:
        command = sh("hadoctor undo {}", [*self.node_options, *identities])
        return as_typed(command) if self.human else command

    def can_be_asked(self) -> bool:
        return sys.stdin.isatty() and sys.stdout.isatty()

    def confirm_connecting(
        self, diagnosis: Diagnosis, nodes: Sequence[str], need: Need, codes: Sequence[str]
    ) -> bool:
        # The other nodes know why a resource has failed there, so that cause is shown after the login.
        self.summarize(diagnosis, codes, with_failures=False)
        account = sudo_account()
        login = f", as root or as {account.pw_name}" if account else ""
        agrees = ask_yes_or_no(
            printable(f"{_NEEDS[need]} Connect to {listed(nodes)} with SSH{login}?")
        )
        if agrees:
            LOGINS.accept_own_account()
        return agrees

    def confirm_changes(self, jobs: Sequence[Job]) -> bool:
        self._is_batch = bool(jobs[1:])
        changes = self._show_jobs(jobs, is_asked=True)
        agrees = ask_yes_or_no(question(changes))
        self.accepted.update(change.number for change in changes if agrees)
        return agrees

    def tell_step(self, text: str) -> None:
        """A script's log has no progress line, so it gets each step."""
        if self.is_brief:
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
            case events.JobRefused(_, why) if self.asks and why == SKIPPED:
                pass  # The person has just said no.
            case events.JobRefused(job, why):
                self.accepted.discard(self.number(job))
                # The plan above has listed the risks.
                news = why.removesuffix(intent_clause(job)) if self.human else why
                self.say(f"- {self._job_name(job)}: {news}")
            case events.JobBlocked(job, prerequisite):
                first = self._job_name(prerequisite)
                self.say(f"- {self._job_name(job)}: not applied: this must come first: {first}")
            case events.JobStarted(job) if not self.asks:
                self.say(f"- {self._job_name(job)} …")
            case events.JobEnded(result):
                self._show_result(result)
            case events.JobNotTried(job) if not self.asks or self.number(job):
                self.say(f"- {self._job_name(job)}: skipped")
            case events.RepairRecovered(node, entry):
                self._say_recovered(node, entry)
            case events.ResourcesVanished(loss):
                self.say(f"FAILED after an earlier repair: {loss}")
                self.say("  if the loss is intended, delete that file")
            case events.HistoryUnread(node, why):
                self.say(f"not checked: whether a run was interrupted on {node} ({why})")
            case events.InterruptedRunFound(diagnosis, job, is_asked):
                self.summarize(diagnosis)
                self.say(
                    "an earlier run was interrupted, so hadoctor will continue where it stopped"
                )
                if not is_asked:
                    self._show_jobs([job], is_asked=False)
            case events.InterruptedRunLeft(run):
                self.say(
                    run.why_blocked
                    or "unless that run is still in progress, hadoctor will finish it first"
                )
                self._say_undo(run)
            case events.InterruptedRunRefused(job, run, why):
                self.say(f"- {job.title}: {why}")
                self._say_undo(run)

    def say_unreached(self, nodes: Sequence[Unreachable]) -> None:
        for node in nodes:
            if node.name in self._unreached:
                continue
            self._unreached.add(node.name)
            # A person has just been offered a login.
            is_needless = self.asks and node.kind is ConnectionFailure.LOGIN
            hint = f" ({node.hint})" if node.hint and not is_needless else ""
            self.say(f"no SSH connection to {node.name}: {node.why}{hint}")

    def show_diagnosis(self, diagnosis: Diagnosis) -> None:
        self.withheld = values_of_report(diagnosis.report)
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
        return bool(self._causes)

    def has_shown(self, reported: Reported) -> bool:
        """After a login, the same message begins with the name of its node."""
        code, message = _identity(reported)
        return any(code == known and message.endswith(text) for known, text in self._causes)

    def has_explained(self, resources: Collection[str]) -> bool:
        return self._explained.issuperset(resources)

    def number(self, job: Job | SavedChange) -> int:
        """Returns the number of a job, which stays the same in later plans; 0 if it was not shown."""
        change = self._changes.get((job.title, job.node))
        return change.number if change else 0

    def summarize(
        self,
        diagnosis: Diagnosis,
        to_repair: Sequence[str] = (),
        needs_fix: Callable[[Reported], bool] = lambda _: False,
        *,
        with_failures: bool = True,
    ) -> None:
        """Shows the services and the causes, as far as they have not been shown. `to_repair` has the codes
        of the findings that the run is about to repair."""
        if self.is_verbose:
            self.show_diagnosis(diagnosis)
            return
        self.withheld = values_of_report(diagnosis.report)
        services = services_line(service_overview(diagnosis.snapshots))
        if services != self._services:
            self.show(iter([services]))
        self._services = services
        causes = short_causes(diagnosis, to_repair)
        failed = {cause.finding.code: failed_nodes(cause) for cause in diagnosis.report.causes}
        if not with_failures and causes and failed.get(causes[0].reported.code):
            return
        if not with_failures:
            causes = [cause for cause in causes if not failed.get(cause.reported.code)]
        by_hand = {code for code, nodes in failed.items() if nodes} - self._curable
        self._show_causes(
            causes, lambda item: item.code in by_hand or needs_fix(item), with_why=not to_repair
        )

    def explain(self, diagnosis: Diagnosis, unrepaired: Cause) -> None:
        """Shows the reason for a cause that no repair will end, and what has changed before it, unless
        the output has that already. Its fix is left to the last line, unless a dangerous step comes first."""
        code, failed = unrepaired.finding.code, failed_nodes(unrepaired)
        cause = next((item for item in short_causes(diagnosis) if item.reported.code == code), None)
        if (
            not cause
            or self.has_advised_on(cause.reported)
            or (failed and self.has_explained(failed))
        ):
            return
        if reasons := list(cause.reason_lines()):
            fix = cause.fix_lines() if fencing_after_fix(unrepaired) else ()
            self.show(iter([cause.line, *reasons, *fix]))
            self._causes.add(_identity(cause.reported))

    def _show_causes(
        self,
        causes: Sequence[ShortCause],
        needs_fix: Callable[[Reported], bool],
        *,
        with_why: bool = False,
    ) -> None:
        # The other nodes often only confirm the cause that this node has found.
        known_codes = {code for code, _ in self._causes}
        for cause in causes:
            identity = _identity(cause.reported)
            is_new = not self.has_advised_on(cause.reported)
            # The ending only refers to steps that destroy data.
            is_destructive = isinstance(cause.reported.finding.data, DestructiveFix)
            has_advice = (needs_fix(cause.reported) or is_destructive) and is_new
            if has_advice or cause.reported.code not in known_codes:
                # A person is offered the cleanup, with its prediction.
                fix = cause.fix_lines(with_cleanup=not self.asks) if has_advice else ()
                reasons = cause.reason_lines(with_why=with_why) if has_advice else ()
                self.show(iter([cause.line, *reasons, *fix, *cause.elsewhere_lines()]))
                self._causes.add(identity)
            if has_advice:
                self._advised.add(_advice(cause.reported))
                self._explained.update(thing.name for thing in cause.reported.finding.about)

    def _show_plan(self, made: events.PlanMade) -> None:
        self._cautions, self._unrelated = made.cautions, made.unrelated
        cures = (job for job in made.plan.jobs if not job.clears_failures)
        self._curable = {cure.code for job in cures for cure in job.cures}
        if not made.new_jobs:
            return
        # A cleanup only lets the cluster try again, so the cure is left to the user.
        cleared = [cure for job in made.new_jobs if job.clears_failures for cure in job.cures]
        keys = {cure.key for cure in cleared}

        def needs_fix(reported: Reported) -> bool:
            is_failure = isinstance(reported.finding.data, FailedOn)
            return is_failure or (reported.code, reported.finding.about) in keys

        if made.is_first:
            codes = [symptom.code for job in made.new_jobs for symptom in job.cures]
            self.summarize(made.diagnosis, [*(cure.code for cure in cleared), *codes], needs_fix)
            chosen = (indented_line("plain", text, 0) for text in jobs.chosen_versions(made.plan))
            self.show(jobs.choice_lines(made.plan) if self.is_verbose else chosen)
        elif not self.is_verbose:
            causes = short_causes(made.diagnosis, [cure.code for cure in cleared])
            untold = [item for item in causes if not self.has_advised_on(item.reported)]
            self._show_causes([item for item in untold if needs_fix(item.reported)], needs_fix)
        if not made.is_asked:
            self._show_jobs(made.new_jobs, is_asked=False)

    def has_advised_on(self, reported: Reported) -> bool:
        """A message changes with each new failure, although its cause is the same. The fix then loses the
        condition with which it began."""
        code, fix = _advice(reported)
        return any(
            code == known and (fix == text or (fix and text.endswith(fix)))
            for known, text in self._advised
        )

    def _show_jobs(self, planned: Sequence[Job], *, is_asked: bool) -> list[Change]:
        """Shows the jobs, and of those that were shown before only what is new."""
        changes: list[Change] = []
        if planned and all(job.key in self._unrelated for job in planned):
            self._say_unrelated()
        for position, job in enumerate(planned):
            shown = self._changes.get((job.title, job.node))
            # That it was set a minute longer ago is no news.
            who = self._authors.setdefault((job.title, job.node), job.who)
            change = change_of(
                job._replace(who=who if job.who else ""),
                shown.number if shown else len(self._changes) + 1,
                self._cautions.get(job.key, ()),
                with_node=self.names_nodes,
                verbose=self.is_verbose,
                earlier=planned[:position],
            )
            self._changes[job.title, job.node] = change
            # One yes accepts a risk for all of these changes.
            told = {risk for other in changes for risk in other.risks} if is_asked else set()
            changes.append(change)
            change = change._replace(risks=tuple(r for r in change.risks if r not in told))
            gap: list[list[Piece]] = [] if position and not self.is_verbose else [[]]
            self.show(iter([*gap, *change_lines(change, shown, is_asked=is_asked)]))
        return changes

    def _say_unrelated(self) -> None:
        if self.human and not self._has_said_unrelated:
            self.say(
                "hadoctor cannot tell whether clients are served. What follows would not end an outage."
            )
        self._has_said_unrelated = True

    def _show_result(self, result: JobResult) -> None:
        self._step = ""
        self.undo_identity(result)  # The scope may change before the run ends.
        first, *more = result_lines(result, with_reason=not self.is_brief)
        if self.asks and not self._is_batch:
            first = capitalized(first) + ("." if result.succeeded or result.retry else "")
        else:
            first = f"{f'change {self.number(result.job)}:' if self.human else ' '} {first}"
        with progress_paused():
            self.say(first)
            for line in more:
                self.say(prefixed("  ", line))

    def _say_recovered(self, node: str, entry: JournalEntry) -> None:
        where = "" if self._scope.is_local else f" on {node}"
        if entry.state is EntryState.UNDONE:
            self.say(f"rolled back, because it was interrupted{where}: {entry.title}")
        else:
            self.say(f"interrupted{where}, but rollback failed: {entry.title} ({entry.why})")

    def _say_undo(self, run: RolloutRun) -> None:
        self.say("  to undo it:")
        self.say(f"    {self.undo_command([run.identity])}")

    def _job_name(self, job: Job) -> str:
        if self.asks and self.number(job):
            return f"change {self.number(job)}"
        return job_name(job, with_node=self.names_nodes)


def _identity(reported: Reported) -> tuple[str, str]:
    return reported.code, reported.finding.message


def _advice(reported: Reported) -> tuple[str, str]:
    fix = reported.finding.fix
    return reported.code, (fix.before_cleanup or fix.title) if fix else ""
