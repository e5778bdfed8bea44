"""When `hadoctor drill` puts a node on standby, and with which code it exits."""

from __future__ import annotations

import json
from contextlib import AbstractContextManager

import pytest

from hadoctor.cli import collector
from hadoctor.cli.exit import Exit
from hadoctor.cli.logins import LOGINS
from hadoctor.collect.inputs import snapshot
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.repair.drill import drill, drill_permission, drill_start
from hadoctor.repair.drill.drill_outcome import DrillOutcome
from hadoctor.repair.observe.status import PacemakerStatus
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.scheduler.moves import ActiveNodes, Move
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.stopped import DownResource
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import resources
from tests.repair.drill.examined import given_preview, with_findings
from tests.repair.tables import table
from tests.scheduler.plan.votes import running

from .fakes import finding, journal_entry, run_command

ADDRESS = """<primitive id="ip{0}" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="a{0}"><nvpair id="v{0}" name="ip" value="10.0.0.10{0}"/></instance_attributes>
</primitive>"""
CIB = f"""<cib validate-with="pacemaker-3.0"><configuration><crm_config/><nodes/>
<resources>{ADDRESS.format(0)}{ADDRESS.format(1)}</resources><constraints/></configuration></cib>"""
NODES = (
    NodeState("n1", online=True, id="1"),
    NodeState("n2", online=True, id="2"),
    NodeState("r1", online=True, type="remote"),
)
MOVES = {"moves": (Move("ip0", ("n2",), ("n1",)),)}


class Scene(AbstractContextManager):
    """A cluster that is ready for a drill, unless `changes` say otherwise. It is also the node's session."""

    def __init__(self, **changes):
        self.ips_on, self.controller, self.runs_on = ("n2",), "S_IDLE", "n1"
        self.cib, self.quorum, self.fencing = CIB.encode(), running([1, 1], 2, 1, "2Node"), ()
        self.findings, self.preview, self.reached, self.problem = (), {}, ("n1", "n2"), ""
        self.ignored = ()
        self.recovered, self.outcome, self.failing = (), {}, {}
        self.nodes, self.has_fencing = NODES, False
        vars(self).update(changes)
        self.plans, self.logged, self.is_locked = [], [], False

    @property
    def cluster(self):
        ips = (
            ResourceState(f"ip{number}", "ocf:heartbeat:IPaddr2", "Started", (node,))
            for number, node in enumerate(self.ips_on)
        )
        return ClusterState(
            "n1", nodes=self.nodes, resources=tuple(ips), fencing_enabled=self.has_fencing
        )

    def pacemaker_status(self, _world):
        return self.failing.get("status") or PacemakerStatus(self.cluster, self.controller)

    def collector(self, options, *_, **__):
        self.ignored = options.ignore
        return self

    def member(self, name):
        need = Need(NeedKind.FILE, "/srv", problem=self.problem if name == "n1" else "")
        facts = {
            QuorumState: self.quorum,
            FenceHistory: FenceHistory(self.fencing),
            Stack: Stack(),
            Readiness: Readiness(name, {"ip0": (need,)}),
        }
        texts = {snapshot.CIB: NodeText("cib.xml", CIB.encode())}
        return make_member(name, NodeSnapshot(name, 0.0, texts, facts), DEFAULT_TARGETS)

    def poll(self, **_):
        snapshots = Snapshots(tuple(map(self.member, self.reached)), local_member_name="n1")
        shown = (error for error in self.findings if error.code not in self.ignored)
        return with_findings(snapshots, *shown)

    def with_all_rules(self, snapshots, *_):
        return with_findings(snapshots, *self.findings)

    def preview_standby(self, cluster, node, kind):
        if error := self.failing.get("scheduler"):
            raise error
        assert cluster.situation.cib == self.cib
        places = ({"ip0": ActiveNodes((name,))} for name in ("n2", "n1"))
        return given_preview(cluster, node, Handover(*places)._replace(**self.preview), kind)

    def lock(self, _route, *, for_drill):
        assert for_drill
        if error := self.failing.get("lock"):
            raise error
        self.is_locked = True
        return self

    def end_drill(self, result):
        assert self.is_locked
        self.logged.append(result.value)

    def __exit__(self, *_):
        self.is_locked = False

    def run_drill(self, _world, session, plan, notify):
        notify(f"{plan.node} is on standby")
        assert session.is_locked
        assert plan.expected.program == f"preview of {plan.node}"
        self.plans.append(plan)
        return DrillOutcome(plan.node, **self.outcome)


@pytest.fixture
def run(monkeypatch):
    def run_drill(scene, options, typed=None, **how):
        monkeypatch.setattr(collector, "Collector", scene.collector)
        monkeypatch.setattr(drill_start, "pacemaker_status", scene.pacemaker_status)
        monkeypatch.setattr(drill_start, "live_cib", lambda _: scene.cib)
        monkeypatch.setattr(drill_start, "NodeSession", scene.lock)
        monkeypatch.setattr(drill, "local_node_name", lambda _: scene.runs_on)
        monkeypatch.setattr(drill_start, "preview_standby", scene.preview_standby)
        monkeypatch.setattr(drill_permission, "diagnose", scene.with_all_rules)
        monkeypatch.setattr(drill, "run_drill", scene.run_drill)
        done = run_command(f"drill --color never {options}", typed, **how)
        return "".join(plan.node for plan in scene.plans), done

    return run_drill


@table(
    "options, typed, how, on_standby, code",
    {
        "--yes": ("--yes", None, {}, "n2", Exit.CLEAN),
        "a script": ("", None, {}, "", Exit.USAGE),
        "the answer is y": ("", "y\n", {}, "n2", Exit.CLEAN),
        "the answer is n": ("", "n\n", {}, "", Exit.INPUT),
        "--allow-down is not --yes": ("--allow-down", "n\n", {}, "", Exit.INPUT),
        "the input is a pipe": ("", "y\n", {"terminals": ("stdout",)}, "", Exit.USAGE),
        "the output is a pipe": ("", "y\n", {"terminals": ("stdin",)}, "", Exit.USAGE),
        "the output is JSON": ("--format json", "y\n", {}, "", Exit.USAGE),
        "a dry run": ("--dry-run --yes", None, {}, "", Exit.CLEAN),
        "a dry run without root": ("--dry-run", None, {"is_root": False}, "", Exit.CLEAN),
        "without root": ("--yes", None, {"is_root": False}, "", Exit.INPUT),
    },
)
def test_consent(run, options, typed, how, on_standby, code):
    node, done = run(Scene(), options, typed, **how)
    assert (node, done.returncode) == (on_standby, code)


@table(
    "ips_on, argument, on_standby",
    {
        "the node with the floating IPs": (("n1", "n1"), "", "n1"),
        "planned work": (("n2",), "--keep-standby", "n1"),
        "a named node": (("n1",), "n2", "n2"),
        "floating IPs on two nodes": (("n1", "n2"), "", ""),
        "no floating IP": ((), "", ""),
        "no floating IP, but a named node": ((), "n1", "n1"),
        "an unknown node": (("n1",), "n3", ""),
        "a remote node": (("n1",), "r1", ""),
    },
)
def test_the_choice_of_the_node(run, ips_on, argument, on_standby):
    node, done = run(Scene(ips_on=ips_on), f"--yes {argument}")
    assert (node, done.returncode) == (on_standby, Exit.CLEAN if on_standby else Exit.USAGE)


@table(
    "changes, why",
    {
        "Pacemaker does not answer": ({"failing": {"status": Unknown("no answer")}}, "no answer"),
        "the CIB is unknown": ({"cib": Unknown("no answer")}, "no answer"),
        "this node is unknown": ({"runs_on": Unknown("no answer")}, "no answer"),
        "the scheduler fails": ({"failing": {"scheduler": SchedulerError("crash")}}, "crash"),
        "a transition": ({"controller": "S_TRANSITION_ENGINE"}, "S_TRANSITION_ENGINE"),
        "no other node": ({"nodes": NODES[1:]}, "no node could take over"),
        "no quorum": ({"quorum": QuorumState(quorate=False)}, "no quorum"),
        "fencing": ({"fencing": (FenceEvent("n3", "off", "pending"),)}, "fencing of 'n3'"),
        "no end": ({"preview": {"settles": False}}, "no way to finish"),
        "an error": ({"findings": (finding("RUN002"),)}, "RUN002"),
        "a node is fenced": ({"preview": {"fenced": {"n1"}}}, "would fence n1"),
        "another run has the lock": ({"failing": {"lock": RefusedError("locked")}}, "locked"),
        "an interrupted repair": ({"recovered": (journal_entry("x"),)}, "rollback failed"),
        "it was rolled back": (
            {"recovered": (journal_entry("x", EntryState.UNDONE),)},
            "rolled back",
        ),
    },
)
def test_no_option_overrides_a_refusal(run, changes, why):
    node, done = run(Scene(**changes), "--yes --allow-down")
    assert (node, done.returncode) == ("", Exit.INPUT)
    assert why in done.stdout + done.stderr


@table(
    "changes",
    {
        "a resource": {"preview": {"down": (DownResource("db", "it is banned"),)}},
        "the other node cannot take over": {"problem": "is missing"},
        "a real stop would cost quorum": {"quorum": running([1, 1], 2, 2)},
    },
)
def test_an_outage_needs_allow_down(run, changes):
    node, done = run(Scene(**changes), "--yes --format json")
    assert (node, done.returncode) == ("", Exit.FINDINGS)
    document = json.loads(done.stdout)
    assert document["passed"] is None
    assert ["--allow-down" in why for why in document["refused"]] == [True]
    assert run(Scene(**changes), "--yes --allow-down")[0] == "n2"


@table(
    "outcome, code",
    {
        "passed": ({}, Exit.CLEAN),
        "refused at the last moment": ({"refused": "busy"}, Exit.INPUT),
        "aborted": ({"aborted": "a signal"}, Exit.CHANGE_FAILED),
        "the node stays on standby": ({"stuck": "no answer"}, Exit.FINDINGS),
        "a problem": ({"problems": ("db is down",)}, Exit.FINDINGS),
        "aborted with a problem": ({"aborted": "a signal", "problems": ("down",)}, Exit.FINDINGS),
    },
)
def test_the_outcome_decides_the_exit_code(run, outcome, code):
    _, done = run(Scene(outcome=outcome), "--yes --format json")
    passed = None if "refused" in outcome else not outcome
    assert (done.returncode, json.loads(done.stdout)["passed"]) == (code, passed)


@table("ignored, on_standby", {"that error": ("RUN002", "n2"), "another rule": ("RUN001", "")})
def test_ignore_overrides_an_error(run, ignored, on_standby):
    assert run(Scene(findings=[finding("RUN002")]), f"--yes --ignore {ignored}")[0] == on_standby


def about_the_address(code):
    reported = finding(code, Severity.WARNING)
    return reported._replace(finding=reported.finding._replace(about=resources("ip0")))


@table(
    "changes, code",
    {
        "quorum": ({"quorum": running([1, 1], 2, 2), "findings": [finding("QUO001")]}, "QUO001"),
        "a takeover": (
            {"problem": "is missing", "findings": [about_the_address("RUN443")]},
            "RUN443",
        ),
    },
)
def test_ignore_overrides_the_objection_that_its_finding_reports(run, changes, code):
    assert run(Scene(**changes), f"--yes --ignore {code}")[0] == "n2"
    assert run(Scene(**changes), "--yes --ignore RUN001")[0] == ""


def test_an_all_clear_needs_all_nodes(run):
    assert "nothing will stay down" in run(Scene(), "--dry-run")[1].stdout
    _, done = run(Scene(reached=("n1",)), "--dry-run")
    assert (done.returncode, "nothing will stay down" in done.stdout) == (Exit.CLEAN, False)
    *_, risk, ending = done.stdout.splitlines()
    assert ("risk: n2 was not checked" in risk, ending) == (True, "nothing was changed")


@table(
    "changes, options, question",
    {
        "a move": ({"preview": MOVES}, "", "a short outage of ip0. This may cause a longer outage"),
        "fencing is enabled": (
            {"preview": MOVES, "has_fencing": True},
            "",
            "a short outage of ip0. This may get a node fenced",
        ),
        "a resource stays down": (
            {"preview": {"down": (DownResource("db", "it is banned"),)}},
            "--allow-down",
            "an outage of db. This may cause a longer outage",
        ),
        "the other node cannot take over": (
            {"preview": MOVES, "problem": "is missing"},
            "--allow-down",
            "an outage of ip0. This may cause a longer outage",
        ),
        "a restart on return": (
            {"preview": {"restarted_on_return": ("db",)}},
            "",
            "a short outage of db. This may cause a longer outage",
        ),
    },
)
def test_the_question_names_the_worst_that_it_accepts(run, changes, options, question):
    said = " ".join(run(Scene(**changes), options, "n\n")[1].stdout.split())
    assert (
        f"There will be {question}. Put n2 in standby for this test? [y/N] nothing was changed"
        in said
    )


@table("options", {"it is refused": "", "it is overridden": "--allow-down"})
def test_an_objection_is_said_once(run, options):
    said = run(Scene(problem="is missing"), f"--yes {options}")[1].stdout
    assert said.count("is missing") == 1


def test_the_drill_gets_its_limit_and_measures_only_running_addresses(run):
    scene = Scene()
    run(scene, "--yes --limit 30")
    (plan,) = scene.plans
    assert (plan.limit, plan.runs_on) == (30, "n1")
    assert [address.resource for address in plan.addresses] == ["ip0"]


def test_a_node_that_is_on_standby_already_is_only_judged(run):
    nodes = (NODES[0]._replace(standby=True), *NODES[1:])
    node, done = run(Scene(nodes=nodes), "--keep-standby")
    assert (node, done.returncode) == ("", Exit.CLEAN)


@table(
    "outcome, logged",
    {
        "a pass": ({}, "passed"),
        "a service was down": ({"problems": ("'web' is down",)}, "failed"),
        "the standby remains": ({"stuck": "no answer"}, "failed"),
        "a signal": ({"aborted": "SIGINT", "problems": ("'web' is down",)}, "aborted"),
    },
)
def test_the_node_logs_whether_it_passed(run, outcome, logged):
    scene = Scene(outcome=outcome)
    run(scene, "--yes")
    assert scene.logged == [logged]


@table("options, may_ask", {"a person": ("", True), "--yes": ("--yes", False)})
def test_a_drill_on_a_node_may_offer_a_login(run, options, may_ask):
    scene, seen = Scene(), []
    scene.poll = lambda **_: seen.append(LOGINS.may_ask) or Scene.poll(scene)
    run(scene, options, "y\n")
    assert set(seen) == {may_ask}
