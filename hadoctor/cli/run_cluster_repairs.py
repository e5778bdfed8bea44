"""`hadoctor diagnose --fix-cluster`: the plan, the questions, and the results."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import Any, NoReturn

from hadoctor.cli.cluster_console import ClusterConsole
from hadoctor.cli.console import print_json
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.observe import Looker
from hadoctor.cli.output import write_outputs
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import exit_code, outputs
from hadoctor.cli.run_repairs import REST, Wanted, check_format
from hadoctor.cli.stop_cluster import StopConsent
from hadoctor.cli.target import parse
from hadoctor.command import sh
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.finding import Reported, Severity
from hadoctor.remote.running_nodes import running_nodes
from hadoctor.repair import verification
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute import between_nodes
from hadoctor.repair.distribute.afterwards import follow_ups
from hadoctor.repair.distribute.plan import unverified
from hadoctor.repair.distribute.send import send
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.jobs import Agenda, Job, agenda
from hadoctor.repair.proof import PAUSE
from hadoctor.repair.result import Status
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.preview import predict_rest, preview, stops_cluster
from hadoctor.repair.rollout.record import Run, State
from hadoctor.repair.rollout.run import carry_out, resume, runs
from hadoctor.repair.rollout.stored import stored
from hadoctor.repair.step import Repair
from hadoctor.repair.way_back import of_repair
from hadoctor.report import agenda as agenda_report
from hadoctor.report import distribution
from hadoctor.report.json import document
from hadoctor.report.plan import machine

_FAILED = {
    State.REFUSED: "not started",
    State.UNDONE: distribution.failure(Status.UNDONE),
    State.STUCK: distribution.failure(Status.STUCK),
}
_OPEN = "INTERRUPTED; run this again to finish it, or 'hadoctor undo' with --all or --on"


def run_cluster_repairs(
    options: Options, on: Sequence[str], wanted: Wanted, may_stop: str | None
) -> NoReturn:
    """`may_stop`: the name of the cluster, if it may be stopped on all nodes at once."""
    also = outputs(options)
    check_format(options)
    # With selected rules, show and repair all their findings, also info findings.
    looker = Looker(options._replace(verbose=options.verbose or bool(options.select)), on)
    session = _Session(looker, wanted, may_stop)
    session.show_board()
    try:
        # The program on the nodes runs as root, even if this one does not.
        if why_not := wanted.why_not(root=True):
            session.only_show()
            if session.shown:
                session.say(f"nothing was changed: {why_not}")
        else:
            with Crew(session.looked.snapshots.visits) as crew:
                session.work(crew)
    except RefusedError as error:
        what = "nothing more" if session.results else "nothing"
        fail(f"{what} was changed: {error}", Exit.INPUT)
    session.conclude()
    if also:
        write_outputs(session.looked, options, also)
    sys.exit(Exit.UNDONE if session.failed else exit_code(session.looked.report, options))


class _Session(ClusterConsole):
    """What was planned, asked and done in one run."""

    def __init__(self, looker: Looker, wanted: Wanted, may_stop: str | None) -> None:
        super().__init__(looker)
        self.options = ["--on", ",".join(looker.on)] if looker.on else ["--all"]
        if more := running_nodes(self.looked.snapshots.visits, self.looked.snapshots.unreachable):
            looker.on = more
            self._look()
        self.wanted = wanted
        self.consent = StopConsent({one.name: one.facts for one in self.hosts()}, may_stop)
        self.agenda = Agenda((), (), {})
        self.shown: list[Job] = []
        self.installed: list[Transfer] = []
        self.results: list[dict[str, Any]] = []
        self.failed = False

    @property
    def preparations(self) -> tuple[Reported, ...]:
        upgrade = self.looked.report.upgrade
        return upgrade.preparations if upgrade else ()

    def only_show(self) -> None:
        """An unfinished run comes first, and what else is needed is only clear after it."""
        _, found, failures = stored(self.looked.snapshots.visits)
        for name, why in failures.items():
            self.say(f"not checked: whether a run was interrupted on {name} ({why})")
        unfinished = [one for one in found if one.open]
        for run in unfinished:
            self._show_rest(run)
            self.say(run.doubt or "unless that run is still at work, it is continued first")
            self._say_undo(run)
        if not unfinished:
            self.plan()

    def plan(self) -> Agenda:
        """Plans for the cluster as it is now, and shows what is new."""
        self._wait_for_rest()
        proposals = self.proposals(everywhere=True)
        waiting = [one for proposal in proposals for one in proposal.transfers]
        doubtful = {name for one in proposals for name in one.doubtful}
        plans = self.node_plans(doubtful)
        after = follow_ups([*self.installed, *waiting], self.hosts())
        after += between_nodes.procedures(self.looked.report.findings, self.hosts())
        with working("asking what would happen"):
            visits = self.looked.snapshots.visits
            self.agenda = agenda(proposals, after, plans, cache(lambda one: preview(one, visits)))
        if not self.shown:
            self.show(agenda_report.choices(self.agenda))
        new = [job for job in self.agenda.jobs if not any(map(job.like, self.shown))]
        self.show(agenda_report.document(new, len(self.shown) + 1))
        self.shown += new
        return self.agenda

    def _wait_for_rest(self) -> None:
        deadline = time.monotonic() + REST
        with working("waiting for the cluster to settle"):
            while time.monotonic() < deadline and verification.busy(self.looked):
                time.sleep(PAUSE)  # Pacemaker does not announce the end of a transition.
                self._look()

    def _look(self) -> Diagnosis:
        self.looked = self.looker.again(self.looked)
        return self.looked

    def work(self, crew: Crew) -> None:
        """Plans again after each job, as it may reveal more. The first failure ends the run."""
        if not self._recover(crew):
            return
        tried: set[object] = set()
        self.plan()
        while job := next((one for one in self.agenda.jobs if one.key not in tried), None):
            tried.add(job.key)
            if refusal := self._refusal(job, crew):
                self.say(f"- {job.name}: {refusal}")
                continue
            self.say(f"- {job.name} …")
            self._do(job, crew)
            if self.failed:
                self._look()
                return
            self.plan()

    def _recover(self, crew: Crew) -> bool:
        """Deals with what an interrupted run has left. False if that is not over."""
        left = [(name, entry) for name, node in crew.items() for entry in node.recovered]
        for name, entry in left:
            self.say(f"interrupted on {name}, now {entry.state.value}: {entry.title}")
        unfinished = [one for one in runs(crew) if one.open]
        if not all(self._resume(one, crew) for one in unfinished):
            self.failed = True
        if left or unfinished:
            self._look()
        return not self.failed

    def _show_rest(self, run: Run) -> Job:
        verb = "undo" if run.state is State.UNDOING else "finish"
        with working("asking what would happen"):
            lines = () if run.doubt else predict_rest(run, self.looked.snapshots.visits)
        title = f"{verb} what was interrupted: {run.title}"
        job = Job(title, run.rollout, preview=lines, stops_cluster=stops_cluster(run.rollout))
        self.shown.append(job)
        self.show(agenda_report.document([job], len(self.shown)))
        self.say("these are all steps of that run; hadoctor continues where it stopped")
        return job

    def _say_undo(self, run: Run) -> None:
        self.say(sh("  to undo it: hadoctor undo {} {}", self.options, run.identity))

    def _resume(self, run: Run, crew: Crew) -> bool:
        job = self._show_rest(run)
        if refusal := run.doubt or self._unwanted(job):
            self.say(f"- {job.title}: {refusal}")
            self._say_undo(run)
            return False
        self.say(f"- {job.title} …")
        outcome = resume(run, crew, self._tell)
        if outcome.state is (State.UNDONE if run.state is State.UNDOING else State.DONE):
            # Not "verified": the record does not say which findings it was for.
            self._note(job, *outcome)
            self.say(f"  {outcome.state.value}")
        else:
            self._told(job, *outcome)
        return not self.failed

    def _refusal(self, job: Job, crew: Crew) -> str:
        if job.node and not crew.reached([job.node]):
            return f"not applied: {job.node} could not be locked"
        if any(isinstance(one.work, Transfer) for one in self.agenda.jobs) and not job.node:
            return "not applied: the nodes do not have the same files yet"
        if refusal := self._unwanted(job):
            return refusal
        if not self.wanted.yes:
            # The answer may have taken any time.
            self._look()
            if not any(map(job.like, self.plan().jobs)):
                return "skipped because the cluster has changed since the plan"
        return ""

    def _unwanted(self, job: Job) -> str:
        if refusal := self.wanted.refusal(job.name, job.disruption):
            return refusal
        refusal = self.consent.refusal(yes=self.wanted.yes) if job.stops_cluster else ""
        return f"not applied: {refusal}" if refusal else ""

    def _do(self, job: Job, crew: Crew) -> None:
        work, before = job.work, self.looked
        if isinstance(work, Transfer):
            with working("  installing and verifying"):
                result = send(crew[job.node], work, partial(self._arrived, work))
            self.installed += [work] * (result.status is Status.KEPT)
        elif isinstance(work, Repair):
            with working("  applying and verifying"):
                result = crew[job.node].apply(work, self._proof(job, before))
        else:
            self._told(job, *carry_out(job.title, work, crew, self._tell, self._proof(job, before)))
            return
        identity = result.entry and f"{job.node}:{result.entry}"
        self._told(job, identity, result.status, result.why)

    def _arrived(self, transfer: Transfer) -> str:
        self._look()
        return unverified(transfer, self.hosts())

    def _proof(self, job: Job, before: Diagnosis) -> Callable[[], str]:
        how = self.looker.rules, self.looker.settings, parse(self.looker.options.target)
        return lambda: verification.why(job, before, self._look, *how)

    def _tell(self, text: str) -> None:
        self.say(f"  {text}")

    def _told(self, job: Job, identity: str, state: Status | State, why: str) -> None:
        self._note(job, identity, state, why)
        final = isinstance(job.work, Repair) and not of_repair(job.work).open
        if state in (Status.KEPT, State.DONE):
            undo = sh("undo: hadoctor undo {} {}", self.options, identity)
            self.say(f"  done and verified; {'cannot be undone' if final else undo}")
            return
        self.failed = True
        if isinstance(state, State):
            words = _FAILED.get(state, _OPEN)
        elif final and state is Status.STUCK:
            words = "FAILED and cannot be undone"
        else:
            words = distribution.failure(state)
        self.say(f"  {words}: {why}")

    def _note(self, job: Job, identity: str, state: Status | State, why: str) -> None:
        about = {"title": job.title, "node": job.node or None, "id": identity or None}
        self.results.append({**about, "state": state.value, "why": why or None})

    def conclude(self) -> None:
        if self.results:
            self.say("")
            self.show_board()
        left = {} if self.failed else self.agenda.by_hand
        self.show(distribution.elsewhere(left))
        problems = any(one.severity > Severity.INFO for one in self.looked.report.findings)
        advice = self.shown or self.agenda.proposals or any(one.procedures for one in left.values())
        if problems and not advice:
            self.say(agenda_report.nothing_planned(self.agenda))
        if not self.human:
            found = {
                "files": [distribution.machine(one) for one in self.agenda.proposals],
                "steps": [agenda_report.machine(one) for one in self.shown],
                "results": self.results,
                "by_hand": {name: machine(one)["protocols"] for name, one in left.items()},
            }
            print_json({**document(self.looked.report), "cluster_repair": found})
