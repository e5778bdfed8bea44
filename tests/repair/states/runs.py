"""Runs hadoctor's own diagnosis, planner, gate and loop on the model. Only the probes of the host, the agents
and the scheduler are replaced."""

from __future__ import annotations

import shlex
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from hadoctor.collect.inputs import snapshot
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.corosync import quorum_state, running_map
from hadoctor.collect.probe.files.permissions import authkey
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.changes import Change, Changes, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import AUTHKEY, Authkey
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import NextBoot
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.phrase import LIVE_CIB
from hadoctor.repair import offer, planning, remote_plan
from hadoctor.repair.apply.sessions import RepairHistory
from hadoctor.repair.course import RepairCourse
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.gate.unseen_join import UnseenJoin
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.store import staged_path
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.actions import CONF, COROSYNC, PACEMAKER
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_sessions import FakeSessions

from .model import Model, ModelNode, is_rejected

REPAIR_ID = "20270103T030000Z-1"
RULES = """
    COR TOT QUO001 QUO002 QUO006 NET006 NET018 NET031 SEC001 SEC005 SEC006 CLU001 CLU002 CLU025 CLU029
    RUN001 RUN002 RUN003 RUN004 RUN010 FW001 PCM004 RUN006 RUN018 RUN044
""".split()


def probe(node: ModelNode) -> NodeSnapshot:
    processes = tuple(Process(item.name, 1) for item in node.processes((COROSYNC, "pacemakerd")))
    units = tuple(
        Service(unit, True, "enabled", "active" if node.runs(unit) else "inactive")
        for unit in (COROSYNC, PACEMAKER)
    )
    rejections = tuple(
        Symptom("key-differs", 9, "Digest does not match", "journalctl", last=node.now())
        for peer in node.cluster.nodes.values()
        if node.runs(COROSYNC) and peer.runs(COROSYNC)
        if peer.key != node.key and peer.side[1] == node.side[1]
    )
    changes = [Change(NodeChangeKind.SETTING, node.reloaded, "reloaded", COROSYNC)]
    changes += (Change(NodeChangeKind.FILE, time, "", path) for path, time in node.written.items())
    key = authkey(node)
    if node.copied and hasattr(key, "is_from_repair"):
        key = key._replace(is_from_repair=True)
    stopped = Unknown("it is not running", Missing.NOT_RUNNING)
    facts = {
        Identity: Identity(node.uname, stored_hostname=node.uname),
        Names: Names(()),
        NextBoot: NextBoot(),
        Stack: Stack(processes),
        Services: Services(units),
        Authkey: key,
        Log: Log(rejections[:1], ("journalctl",), now=node.now()),
        Changes: Changes(tuple(change for change in changes if change.time), now=node.now()),
        RunningMap: running_map(node) if node.runs(COROSYNC) else stopped,
        QuorumState: quorum_state(node) if node.runs(COROSYNC) else stopped,
        ClusterState: query_cluster(node) if node.runs(PACEMAKER) else stopped,
    }
    if node.rules:
        facts |= {Firewall: Firewall(iptables=node.iptables_save()), Routes: Routes(())}
    if node.runs(PACEMAKER) and not node.is_quorate:
        state = facts[ClusterState]
        stopped_resources = (item._replace(role="Stopped", nodes=()) for item in state.resources)
        facts[ClusterState] = state._replace(resources=tuple(stopped_resources), quorate=False)
    texts = {
        snapshot.CONF: NodeText(CONF, node.files[CONF]),
        snapshot.CIB: NodeText(
            LIVE_CIB if node.runs(PACEMAKER) else CIB_PATH, node.files[CIB_PATH]
        ),
        snapshot.ADDRESSES: NodeText("ip -j addr", node.run("ip", "-j").out.encode()),
    }
    return NodeSnapshot(node.uname, node.now(), texts, facts)


class Diagnoser:
    settings, on = Settings(), None
    rules = select_rules(RULES)

    def __init__(self, model: Model, here: str, *, is_local: bool) -> None:
        self._model, self._here, self._is_local, self._latest = model, here, is_local, (None, None)

    def poll(self, _earlier=None) -> Diagnosis:
        if self._latest[0] != self._model.time:
            self._latest = self._model.time, diagnose(self._snapshots(), self.rules, self.settings)
        return self._latest[1]

    poll_again = poll

    def _snapshots(self) -> Snapshots:
        if self._is_local:
            return local_snapshots(probe(self._model.nodes[self._here]), DEFAULT_TARGETS)
        results = [
            NodeResult(name, probe(node), SshRoute(name), (3, 11))
            for name, node in self._model.nodes.items()
            if node.reachable
        ]
        members = tuple(make_member(item.name, item.node, DEFAULT_TARGETS) for item in results)
        silent = tuple(
            Unreachable(name, ConnectionFailure.OFF, "no answer")
            for name, node in self._model.nodes.items()
            if not node.reachable
        )
        return Snapshots(members, silent, self._here, ssh_results=results)


class Agents(FakeSessions):
    def __init__(self, model: Model, here: NodeAccess | None) -> None:
        super().__init__(model)
        self.access, self._open = here or self.access, SimpleNamespace(close=model.leave_alone)
        self._nodes = {name: model.nodes[name] for name in self.access.routes}

    def __getitem__(self, name):
        node = self._nodes[name]
        return SimpleNamespace(
            recovered=(),
            begin=lambda work, *_: self._begin(node, work),
            decide=lambda objection: Result(Status.KEPT, "", REPAIR_ID),
        )

    def _begin(self, node, work):
        if order := getattr(work, "order", None):
            node.write(order.path, self._nodes[order.origin.node].files[order.path])
            node.copied = node.copied or work.is_key
        for step in getattr(work, "steps", ()):
            if step.awaited_members and not self.cluster.has_joined(node, step.awaited_members):
                node.fallback = (PACEMAKER,), step.awaited_members
            else:
                self._carry_out(node, "execute", step.do, 0)
        return Result(Status.WAITING, "", REPAIR_ID)

    def _carry_out(self, node, call, *arguments):
        model, before, answer = self.cluster, dict(node.files), None
        match call, *arguments:
            case "arm_start", units, members:
                node.fallback = units, members
            case "disarm", "hadoctor-start-again":
                node.fallback = ModelNode.fallback
            case "check", identity, number, *_ if is_rejected(
                node.files[staged_path(identity, number)]
            ):
                raise RefusedError("corosync rejects the file")
            case "execute", ("systemctl", "start", unit), _:
                model.start(node, unit)
            case "execute", ("corosync-cfgtool", "-R"), _:
                model.reload(node)
            case "execute", ("iptables-legacy", *words), _ if "-I" in words:
                rule = shlex.join(["-A", "INPUT", *words[words.index("-s") :]])
                # iptables-save prints double quotes.
                node.rules = (rule.replace("'", '"'), *node.rules)
            case "execute", ("mv", *_), _:
                node.epoch, node.is_empty = 0, True
            case _:
                answer = super()._carry_out(node, call, *arguments)
        for path in (CONF, AUTHKEY):
            if node.files[path] != before[path]:
                node.write(path, node.files[path])
        if call in ("execute", "put", "put_back"):
            model.tick()
            model.settle()
            model.note_harm_of_interruption()
        return answer


class Person:
    """Says yes to everything, except perhaps to ssh."""

    def __init__(self, *, allows_ssh: bool = True) -> None:
        self.confirm_connecting = lambda *_: allows_ssh

    def _yes(self, *_):
        return True

    can_be_asked = confirm_keeping = confirm_changes = _yes
    say = tell = tell_step = _yes

    def ask_cluster_name(self, name):
        return name

    def progress(self, _activity):
        return nullcontext()


def connect_to(model: Model, monkeypatch: pytest.MonkeyPatch, *, with_scheduler=False) -> None:
    def local_access(name, targets):
        return NodeAccess(lambda _: model.nodes[name], {name: None}, {name: targets})

    def connect(route, _agent):
        return nullcontext(SimpleNamespace(node=model.nodes[route.destination], lost=None))

    if not with_scheduler:
        monkeypatch.setattr(Simulation, "_live_state", None)
        monkeypatch.setattr(UnseenJoin, "_moves", lambda *_: Prediction())
    monkeypatch.setattr(planning, "local_access", local_access)
    monkeypatch.setattr(planning, "read_only_access", lambda _: nullcontext(model.access))
    monkeypatch.setattr(remote_plan, "connect_to_read", connect)
    monkeypatch.setattr(remote_plan, "RemoteWorld", lambda connection: connection.node)
    monkeypatch.setattr(offer, "defer_failed_here", lambda plan, _journal: plan)


def planner(model: Model, here: str, scope: Scope) -> planning.RepairPlanner:
    diagnoser = Diagnoser(model, here, is_local=scope.is_local)
    request = planning.PlanRequest(scope, DEFAULT_TARGETS)
    return planning.RepairPlanner(request, diagnoser.poll(), diagnoser, diagnoser, Person())


def operations_of(model: Model, agents: type[Agents] = Agents, baseline=lambda *_: None):
    return REAL_OPERATIONS._replace(
        lock=lambda _, access: agents(model, access),
        baseline=baseline,
        read_history=lambda _: RepairHistory({}, (), {}),
        read_local_runs=tuple,
        find_cautions=lambda *_: (),
        force_new_connection=lambda _: "",
    )


def fix(
    model: Model,
    here: str,
    *,
    ssh: bool,
    consent: Consent | None = None,
    agents: type[Agents] = Agents,
    baseline=lambda *_: None,
) -> RepairOutcome:
    """Runs `diagnose --fix` on a terminal; with ssh, it adds --all."""
    course = RepairCourse(
        lambda scope: planner(model, here, scope),
        consent or Consent(),
        Person(allows_ssh=ssh),
        operations_of(model, agents, baseline),
        is_root=True,
    )
    return course.run(Scope.CLUSTER if ssh else Scope.NODE)
