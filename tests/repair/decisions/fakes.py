"""A cluster, a planner and an operator for the code that decides, without any process.

The cluster has the nodes n1 and n2, and is called "web". Each `Fault` has a finding and the job that cures
it, and says how the cluster reacts to that job. `FakeCluster.orders` records what the nodes were told."""

from __future__ import annotations

import gc
import os
import sys
from collections.abc import Callable, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import cache
from io import StringIO
from subprocess import CompletedProcess
from types import SimpleNamespace
from typing import NamedTuple

import pytest

from hadoctor.cli import main, prompts
from hadoctor.collect.inputs.snapshot import CONF, NodeSnapshot, NodeText
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.command import sh
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Report
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair.apply.sessions import RepairHistory, Sessions
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.loop import RepairLoop
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.observe.run_record import RolloutRun, RunOutcome, RunState
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.install import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.on_node.journal import EntryState, JournalEntry
from hadoctor.repair.on_node.reversibility import Reversibility
from hadoctor.repair.on_node.rollback import EntryInfo
from hadoctor.repair.on_node.signals import StoppedError
from hadoctor.repair.operations import Operations
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work import actions
from hadoctor.repair.work.actions import Rollout, WhileStopped
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    CuredSymptom,
    Disruption,
    Repair,
    Run,
)
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

NODES = ("n1", "n2")
OUTAGE = LiveLoss(LossKind.OUTAGE, "db", "OUTAGE of db")
MOVE = LiveLoss(LossKind.MOVE, "db", "db moves to n2")
_CODES = {"a": "SEC003", "b": "PCM005", "c": "RUN002"}


def corosync_conf(cluster_name="web", token=3000):
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2)
    )
    name = f"cluster_name: {cluster_name}\n" if cluster_name else ""
    quorum = "quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\n"
    return (
        f"totem {{\nversion: 2\n{name}token: {token}\n}}\nnodelist {{\n{nodes}}}\n{quorum}".encode()
    )


RIGHT_CONF, WRONG_CONF = corosync_conf(), corosync_conf(token=9000)


def node_result(name, conf=RIGHT_CONF):
    snapshot = NodeSnapshot(name, 0.0, {CONF: NodeText(actions.CONF, conf)}, {})
    return NodeResult(name, snapshot, SshRoute(), (3, 11))


@cache
def member(name, conf=RIGHT_CONF):
    return make_member(name, node_result(name, conf).node, DEFAULT_TARGETS)


def finding(code, severity=Severity.ERROR):
    return Reported(code, code, severity, Finding(f"{code} is wrong", Source("x", b"x").whole))


def _cures(title, code=""):
    return (CuredSymptom(code or _CODES[title], "it is wrong"),)


def repair(
    title="a", disruption=Disruption.NONE, *, node="n1", code="", may_disconnect=False, **fields
):
    cures, steps = _cures(title, code), (Run(("do", title), NO_EVENT, ("undo", title)),)
    work = Repair(title, cures, steps, disruption, may_disconnect=may_disconnect)
    return Job(title, work, node, cures, **fields)


def rollout(title="a", disruption=Disruption.RELOAD, *, stops=("n1",), **fields):
    """Restarts corosync on the nodes `stops`, all at once."""
    work = Rollout(NODES, (WhileStopped(stops, (actions.COROSYNC,)),), disruption)
    return Job(title, work, "", _cures(title), **fields)


def transfer(title="copy", doubt=""):
    """Copies corosync.conf from n1 to n2."""
    size, origin = Fingerprint(len(RIGHT_CONF), ""), FileOrigin("n1", actions.CONF)
    order = InstallOrder(title, actions.CONF, size, size, origin, 0o644)
    return Job(title, Transfer("n2", order, doubt, WRONG_CONF, RIGHT_CONF), "n2")


def stored_run(state=RunState.RUNNING, identity="20250101T000000Z-all", job=None, **fields):
    """The run has edited corosync.conf before the job's restart."""
    work = (job or rollout()).work
    edit = actions.Install(NODES, actions.CONF, actions.TextEdit(WRONG_CONF, RIGHT_CONF))
    work = work._replace(actions=(edit, *work.actions))
    return RolloutRun(identity, identity, work, {}, state=state, **fields)


def journal_entry(identity, state=EntryState.KEPT, why=""):
    return JournalEntry(identity, f"repair {identity}", _cures("a"), state, why=why)


def listed_entry(identity, state=EntryState.KEPT, *, reversible=True, why=""):
    lasting = () if reversible else ("the daemon keeps running",)
    return EntryInfo(journal_entry(identity, state, why), Reversibility(lasting, reversible))


class Fault(NamedTuple):
    job: Job
    helps: bool = True
    """Whether the finding is gone while the job is applied."""
    answers: Mapping[str, Status | RunState] = {}
    """What the node answers to "apply", "keep" or "roll back", if that goes wrong."""
    losses: tuple[LiveLoss, ...] = ()
    """The losses while the job is applied, and in `scars` those after its rollback."""
    scars: tuple[LiveLoss, ...] = ()
    new_error: str = ""
    """The code of an error that is found while the job is applied."""
    after: str = ""
    """The title of a job before which this fault cannot be seen. It is then a warning."""
    meanwhile: Callable[[FakeCluster], object] = lambda _: None
    """What happens while the node applies the job."""


@dataclass
class FakeCluster:
    faults: list[Fault] = field(default_factory=list)
    silent: tuple[str, ...] = ()
    """The nodes that no diagnosis reaches."""
    unlockable: tuple[str, ...] = ()
    locked_by_another_run: bool = False
    recovered: Mapping[str, tuple[JournalEntry, ...]] = field(default_factory=dict)
    journals: Mapping[str, list | None] = field(default_factory=dict)
    """None stands for a connection that is lost when the journal is read."""
    runs: tuple[RolloutRun, ...] = ()
    prediction: Prediction = field(default_factory=Prediction)
    """What the gate says about a rollback, an undo, or the rest of an interrupted run."""
    lost_modes: Prediction = field(default_factory=Prediction)
    """What it says about the standbys that the restarts of a rollout would end."""
    answer: Status | RunState | None = None
    """How an undo or a resumed run ends, if it goes wrong. `why` is the reason."""
    why: str = ""
    losses: tuple[LiveLoss, ...] = ()
    """The losses that an undo or a resumed run causes."""
    status: ClusterStatus = field(default_factory=lambda: ClusterStatus({}, {}))
    undo_commands: tuple = ()
    is_reacting: bool = False
    cautions: tuple = ()
    earlier_losses: tuple[str, ...] = ()
    at_lock: Callable[[], object] = lambda: None
    """What happens when the nodes are locked."""

    def __post_init__(self):
        self.faults = [Fault(item) if isinstance(item, Job) else item for item in self.faults]
        self.access = NodeAccess(lambda name: name, dict.fromkeys(NODES), {})
        self.locked_access = NodeAccess(*self.access)
        self.orders, self.locks, self.reasons, self.approvals, self.judged = [], [], [], [], []
        self.saved_after = []
        """For each time that the CIBs were saved, the number of orders before it."""
        self.scopes = []
        """The scopes for which a command has diagnosed the nodes."""
        self.applied, self.rolled_back, self.damage = [], [], []

    @property
    def operations(self):
        return Operations(
            lock=lambda results, here: FakeSessions(self, results, here),
            poll=self._poll,
            is_reacting=self._is_reacting,
            gate=self._gate,
            baseline=self._baseline,
            read_journal=lambda connection: connection.read_journal(),
            read_history=lambda _: RepairHistory(
                {}, self.runs, dict.fromkeys(self.unlockable, "?")
            ),
            read_runs=lambda sessions: self.runs if sessions.is_open else (),
            run_rollout=self._run_rollout,
            resume_run=self._resume_run,
            predict_undo=self._predict_undo,
            undo_run=self._undo_run,
            read_local_runs=lambda: self.runs,
            find_cautions=lambda _job, _access: self.cautions,
            losses_after_waiting=lambda _: self.earlier_losses,
            relay_key=self.relay_key,
            force_new_connection=self.force_new_connection,
        )

    def open_jobs(self):
        titles = ["", *(fault.job.title for fault in self.applied)]
        return [
            fault.job
            for fault in self.faults
            if fault.after in titles and not (fault.helps and fault in self.applied)
        ]

    def diagnosis(self, scope):
        jobs = self.open_jobs()
        late = [fault.job for fault in self.faults if fault.after]
        findings = [
            finding(symptom.code, Severity.WARNING if job in late else Severity.ERROR)
            for job in jobs
            for symptom in job.cures
        ]
        findings += [finding(fault.new_error) for fault in self.applied if fault.new_error]
        report = Report("", DEFAULT_TARGETS, (), tuple(findings), (), (), 0, 0, ())
        if scope.is_local:
            return Diagnosis(report, Snapshots((member("n1"),)))
        differs = any(isinstance(job.work, Transfer) for job in jobs)
        confs = {"n1": RIGHT_CONF, "n2": WRONG_CONF if differs else RIGHT_CONF}
        nodes = [node for node in confs.items() if node[0] not in self.silent]
        members = tuple(member(*node) for node in nodes)
        results = [node_result(*node) for node in nodes]
        off = tuple(Unreachable(name, self.ssh_failure, "no answer") for name in self.silent)
        return Diagnosis(report, Snapshots(members, off, "n1", ssh_results=results))

    def order(self, verb, fault, usual):
        """Records an order, and returns the node's answer."""
        self.orders.append(f"{verb} {fault.job.title}")
        answer = fault.answers.get(verb, usual)
        if verb == "apply" and answer is usual:
            self.applied.append(fault)
            fault.meanwhile(self)
        elif verb == "roll back" and answer is usual:
            self.applied.remove(fault)
            self.damage += fault.scars
        return answer, "" if answer is usual else f"cannot {verb}"

    def _poll(self, access, names):
        assert access is self.locked_access
        assert tuple(names) == NODES
        return SimpleNamespace(in_transition=self.is_reacting)

    def _is_reacting(self, work, facts, world):
        (job,) = (fault.job for fault in self.faults if fault.job.work == work)
        assert world == job.node
        assert facts is not None
        return self.is_reacting

    def _predict_undo(self, run, sessions):
        assert run in self.runs
        assert sessions.is_open
        return self.prediction

    def _gate(self, access, names):
        assert access.routes.keys() >= {*names} != set()

        def judge(*arguments):
            self.judged.append(arguments)
            return self.prediction

        return SimpleNamespace(
            undo=judge,
            predict_remainder=judge,
            modes_lost_with=lambda _: self.lost_modes,
            status=self.status,
        )

    def _baseline(self, access, notify):
        assert access is self.locked_access
        assert callable(notify)

        def present():
            return [*self.damage, *(loss for fault in self.applied for loss in fault.losses)]

        def losses(accepted):
            return [loss for loss in present() if loss not in old and not accepted.covers(loss)]

        old = present()
        return SimpleNamespace(
            losses=losses, outages=(), save_cibs=lambda _: self.saved_after.append(len(self.orders))
        )

    def _run_rollout(self, title, work, sessions, accepted, notify, verify):
        (fault,) = (fault for fault in self.faults if fault.job[:2] == (title, work))
        assert sessions.is_open
        self.approvals.append(accepted)
        notify("restarting")
        state, why = self.order("apply", fault, RunState.DONE)
        if state is RunState.DONE:
            try:
                why = verify()
            except StoppedError as error:
                why = str(error)
            verb, usual = ("roll back", RunState.UNDONE) if why else ("keep", RunState.DONE)
            state, _ = self.order(verb, fault, usual)
        return RunOutcome(f"id-{title}", state, why)

    def _resume_run(self, run, sessions, accepted, notify):
        assert sessions.is_open
        notify("restarting")
        self.approvals.append(accepted)
        goal = RunState.UNDONE if run.state is RunState.UNDOING else RunState.DONE
        return RunOutcome(run.identity, *self.finish(f"resume {run.identity}", goal))

    def _undo_run(self, run, sessions, accepted, notify):
        assert sessions.is_open
        notify("restarting")
        self.approvals.append(accepted)
        return RunOutcome(run.identity, *self.finish(f"undo {run.identity}", RunState.UNDONE))

    def relay_key(self, transfer, _sessions, _nodes):
        if transfer.order.origin.node in self.silent:
            raise RefusedError("its origin cannot be reached")

    logouts = 0
    lock_out = ""
    ssh_failure = ConnectionFailure.OFF

    def force_new_connection(self, route):
        self.logouts += 1
        return self.lock_out

    def finish(self, order, usual):
        self.orders.append(order)
        self.damage += self.losses
        return self.answer or usual, self.why


class FakeSession:
    def __init__(self, cluster, name):
        self._cluster, self._name, self._waiting = cluster, name, None
        self.recovered = cluster.recovered.get(name, ())
        self.connection, self.lost = self, None

    def read_journal(self):
        journal = self._cluster.journals.get(self._name, [])
        if journal is None:
            self.lost = ConnectionLostError(ConnectionFailure.LOST, "the connection has ended")
            raise self.lost
        return journal

    def begin(self, work, prediction):
        (self._waiting,) = (fault for fault in self._cluster.faults if fault.job.work == work)
        assert self._waiting.job.node == self._name
        return self._order("apply", Status.WAITING)

    def decide(self, objection):
        self._cluster.reasons.append(objection)
        if objection == "":
            return self._order("keep", Status.KEPT)
        return self._order("roll back", Status.UNDONE)

    def withdraw(self, _why):
        return self.decide(None)

    def undo_commands(self, identity):
        if self._name in self._cluster.silent:
            raise ConnectionLostError(ConnectionFailure.LOST, "the connection has ended")
        return self._cluster.undo_commands or (("undo", identity),)

    def undo(self, identity):
        return Result(*self._cluster.finish(f"undo {self._name}:{identity}", Status.UNDONE))

    def _order(self, verb, usual):
        status, why = self._cluster.order(verb, self._waiting, usual)
        return Result(status, why, f"id-{self._waiting.job.title}", "/backup")


class FakeSessions(Sessions):
    def __init__(self, cluster, results=(), here=None):
        if cluster.locked_by_another_run:
            raise RefusedError("another repair is running")
        names = ["n1"] if here else [result.name for result in results]
        cluster.locks += names
        cluster.at_lock()
        self.access, self.is_open = cluster.locked_access, True
        self._failed = {name: "no answer" for name in names if name in cluster.unlockable}
        self._nodes = {
            name: FakeSession(cluster, name) for name in names if name not in self._failed
        }

    def __exit__(self, *_):
        self.is_open = False


class FakePlanner:
    """Like the real planner, it sees a change of the cluster only after a new diagnosis."""

    basis = ""

    def __init__(self, cluster, scope):
        self._cluster, self.scope, self.installed = cluster, scope, []
        self.accesses, self.reports = [], []
        self.diagnose_again()

    def diagnose_again(self):
        self.diagnosis, self._jobs = self._cluster.diagnosis(self.scope), self._cluster.open_jobs()

    def access(self):
        return nullcontext(self._cluster.access)

    def report_on(self, node):
        self.reports.append(node)
        return self.diagnosis.report

    def hosts(self):
        members = self.diagnosis.snapshots.members
        return [
            LiveHost(node.name, node.facts, DEFAULT_TARGETS.corosync, (3, 11)) for node in members
        ]

    def causes(self):
        return {}

    def why_not_reached(self, _job, _access):
        return ""

    def checks(self, _code):
        return True

    def plan(self, access):
        self.accesses.append(access)
        return RepairPlan((), tuple(self._jobs), {"n1": self.plan_here()})

    def find_unlisted_nodes(self, *, may_guess):
        self.may_guess = may_guess

    def plan_here(self, *_):
        works = (job.work for job in self._jobs if job.node == "n1")
        procedures = (
            Procedure(
                job.title, job.cures, "it needs all nodes", (sh("ssh n2"),), rollouts=(job.work,)
            )
            for job in self._jobs
            if isinstance(job.work, Rollout)
        )
        return Plan(tuple(work for work in works if isinstance(work, Repair)), tuple(procedures))


class FakeOperator:
    """Gives the answers in their order, and fails at any further question. An answer is True, False, a
    typed name, or a function that returns one of these."""

    fix_command = sh("hadoctor diagnose --fix")

    def __init__(self, *answers, present=True):
        self.answers, self._present = list(answers), present
        self.events, self.notes = [], []

    def undo_command(self, word):
        return sh("hadoctor undo {}", word)

    def can_be_asked(self):
        return self._present

    def _answer(self, *_):
        assert self.answers, "an unexpected question"
        answer = self.answers.pop(0)
        return answer() if callable(answer) else answer

    confirm_changes = confirm_connecting = confirm_keeping = _answer
    confirm_undo = confirm_standby = ask_cluster_name = _answer

    def _note(self, *what):
        self.notes.append(what)

    say = tell_step = _note
    tell_recovered = tell_unreachable = tell_irreversible = tell_planned = _note

    def progress(self, _activity):
        return nullcontext()

    def tell(self, event):
        self.events.append(event)

    def told(self, kind):
        return [event for event in self.events if isinstance(event, kind)]


ALLOW_ALL = Consent(yes=True, allowed=Disruption.FAILOVER)


def run_loop(cluster, scope, consent=ALLOW_ALL, operator=None, *, is_root=True):
    """Returns the outcome. Fails unless the operator was asked for all of its answers."""
    operator = operator or FakeOperator()
    planner = cluster.planner = FakePlanner(cluster, scope)
    loop = RepairLoop(planner, consent, operator, cluster.operations)
    outcome = loop.run(cluster.access, is_root=is_root)
    assert operator.answers == []
    return outcome


class _Stream(StringIO):
    is_terminal = False

    def isatty(self):
        return self.is_terminal


class _Keyboard(_Stream):
    """Shows what is typed, as a terminal does."""

    def readline(self):
        line = super().readline()
        sys.stdout.write(line)
        return line


def run_command(line, typed=None, *, terminals=("stdin", "stdout"), is_root=True, echo=False):
    """Runs a command line. Without a text that is `typed`, there is no terminal."""
    stdin = (_Keyboard if echo else _Stream)(typed or "")
    streams = {"stdin": stdin, "stdout": _Stream(), "stderr": _Stream()}
    threshold = gc.get_threshold()
    with pytest.MonkeyPatch.context() as patch:
        for name, stream in streams.items():
            stream.is_terminal = typed is not None and name in terminals
            patch.setattr(sys, name, stream)
        patch.setattr(os, "geteuid", lambda: 0 if is_root else 1000)
        patch.setattr(prompts, "select", SimpleNamespace(select=lambda *files: files[:3]))
        try:
            with pytest.raises(SystemExit) as ended:
                main(line.split())
        finally:
            gc.set_threshold(*threshold)
            gc.enable()
    out, err = streams["stdout"].getvalue(), streams["stderr"].getvalue()
    return CompletedProcess(line, ended.value.code or 0, out, err)
