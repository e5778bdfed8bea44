"""Which findings and nodes get a plan, and which diagnosis a job is judged by."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from hadoctor.cli import repair as repair_command
from hadoctor.cli.options import Options
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Cause, Report
from hadoctor.finding import Severity
from hadoctor.repair import planning
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute import Proposal, Version, Winner
from hadoctor.repair.jobs import Scope
from hadoctor.repair.plan import Plan
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.status import NodeAccess
from hadoctor.repair.step import Disruption
from hadoctor.target import DEFAULTS
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import NODES, finding, member, node_result, repair, rollout, transfer

ACCESS = NodeAccess(lambda name: name, dict.fromkeys(NODES), {})
HARMLESS, RESTART = repair("a").work, repair("b", Disruption.RESTART).work
PROCEDURE = Procedure("c", rollout("c").cures, "", (), rollouts=(rollout("c").work,))
CODES = ("SEC003", "PCM005", "RUN002", "CLU001", "CLU002")


class Scene:
    """Stands in for the collectors, the planners of the nodes, and the gate. SEC003 is cured by HARMLESS,
    PCM005 by RESTART and RUN002 by PROCEDURE."""

    def __init__(self, monkeypatch):
        self.findings = [finding(code)._replace(on=("n2",)) for code in CODES[:3]]
        self.files, self.busy_polls, self.polls, self.objections = (), 0, 0, ()
        self.lost_at_planning = ()
        gate = SimpleNamespace(repair=self._predict, rollout=self._predict)
        gate.predict_printed = self._predict
        monkeypatch.setattr(repair_command, "Collector", self._collector)
        for name, fake in {
            "Gate": lambda *_: gate,
            "local_gate": lambda *_: gate,
            "poll": self._poll,
            "proposals": lambda *_, **__: self.files,
            "plan_remote_node": self._plan_remote_node,
            "plan_node": lambda report, *rest: self._plan(filter(rest[-1], report.findings)),
            "defer_failed_here": lambda plan, _journal: plan,
            "sort_by_urgency": lambda plan, *_, **__: plan,
            "diagnose": lambda snapshots, *_: SimpleNamespace(report=snapshots.members[0].name),
        }.items():
            monkeypatch.setattr(planning, name, fake)
        monkeypatch.setattr(planning.wanted, "cluster_procedures", lambda *_: ())

    def planner(self, scope, **fields):
        options = Options(**fields)
        return repair_command.make_planner(options, scope, (), RepairDialogue(options, scope, ()))

    def jobs(self, scope, **options):
        return [(job.title, job.node) for job in self.planner(scope, **options).plan(ACCESS).jobs]

    def _collector(self, options, on=None):
        codes = options.select or CODES

        def diagnose(snapshots):
            found = tuple(reported for reported in self.findings if reported.code in codes)
            causes = tuple(Cause(item) for item in found if item.severity > Severity.INFO)
            report = Report("", DEFAULTS, (), found, (), (), 0, 0, ())._replace(causes=causes)
            return Diagnosis(report, snapshots)

        def poll(*_, **__):
            self.polls += 1
            if on is None:
                return diagnose(Snapshots((member("n1"),)))
            results = [*map(node_result, NODES)]
            return diagnose(Snapshots(tuple(map(member, NODES)), node_results=results))

        rules = SimpleNamespace(names=lambda _: [(code, "") for code in codes], load=dict)
        return SimpleNamespace(
            rules=rules, settings=None, poll=poll, poll_again=poll, diagnose=diagnose
        )

    def _predict(self, *_):
        return Prediction(objections=self.objections)

    def _poll(self, *_):
        self.busy_polls -= 1
        return SimpleNamespace(in_transition=self.busy_polls >= 0)

    def _plan_remote_node(self, result, _targets, codes, *_, **__):
        return None if result.name in self.lost_at_planning else self._plan(map(finding, codes))

    def _plan(self, findings):
        codes = {reported.code for reported in findings}
        repairs = tuple(work for work in (HARMLESS, RESTART) if work.cures[0].code in codes)
        return Plan(repairs, (PROCEDURE,) if "RUN002" in codes else ())


@pytest.fixture
def scene(monkeypatch):
    return Scene(monkeypatch)


def wrong_on_n2(file, code):
    right, wrong = Version(("n1",)), Version(("n2",))
    return Proposal(file, code, (right, wrong), (), Winner(right, ""), (transfer().work,))


KEY, CONF = wrong_on_n2("authkey", "CLU002"), wrong_on_n2("corosync.conf", "CLU001")
ALL_JOBS = [("a", "n2"), ("b", "n2"), ("c", "")]


@table(
    "scope, files, expected",
    {
        "--fix leaves rollouts to a person": (Scope.NODE, (), [("a", "n1"), ("b", "n1")]),
        "--all --fix repairs no node": (Scope.FILES, (), []),
        "--all --fix copies files": (Scope.FILES, (KEY,), [("copy", "n2")]),
        "--fix-cluster does it all": (Scope.CLUSTER, (), ALL_JOBS),
        "a wrong key allows harmless repairs": (
            Scope.CLUSTER,
            (KEY,),
            [("copy", "n2"), ("a", "n2")],
        ),
        "a wrong corosync.conf allows none": (Scope.CLUSTER, (CONF,), [("copy", "n2")]),
    },
)
def test_the_jobs_of_a_scope(scene, scope, files, expected):
    scene.files = files
    assert scene.jobs(scope) == expected


@pytest.mark.parametrize("scope", [Scope.NODE, Scope.CLUSTER])
def test_a_repair_to_which_the_gate_objects_is_not_a_job(scene, scope):
    scene.objections = ("n2 would be fenced",)
    assert scene.jobs(scope) == []


@table(
    "scope, select, expected",
    {
        "one rule on this node": (Scope.NODE, "PCM005", [("b", "n1")]),
        "one rule in the cluster": (Scope.CLUSTER, "PCM005", [("b", "n2")]),
        "the rule of the file": (Scope.FILES, "CLU002", [("copy", "n2")]),
        "the rule of another file": (Scope.FILES, "CLU001", []),
    },
)
def test_only_selected_rules_are_repaired(scene, scope, select, expected):
    scene.files = (KEY,)
    assert scene.jobs(scope, select=(select,)) == expected


@pytest.mark.parametrize("scope", [Scope.NODE, Scope.CLUSTER])
@table(
    "options, is_repaired",
    {
        "by default": ({}, False),
        "with --verbose": ({"verbose": True}, True),
        "with --select": ({"select": ("SEC003",)}, True),
    },
)
def test_an_info_is_only_repaired_on_request(scene, scope, options, is_repaired):
    scene.findings = [finding("SEC003", Severity.INFO)]
    assert bool(scene.jobs(scope, **options)) == is_repaired


def test_a_cause_without_a_node_is_planned_on_all_nodes(scene):
    scene.findings = [finding("SEC003")]
    assert scene.jobs(Scope.CLUSTER) == [("a", "n1"), ("a", "n2")]
    scene.lost_at_planning = ("n1",)
    assert scene.jobs(Scope.CLUSTER) == [("a", "n2")]


@pytest.mark.parametrize("scope", [Scope.NODE, Scope.CLUSTER])
@pytest.mark.parametrize("busy_polls", [0, 2])
def test_a_busy_cluster_is_diagnosed_again_when_it_is_idle(scene, scope, busy_polls):
    planner = scene.planner(scope)
    scene.busy_polls, scene.findings = busy_polls, []
    assert bool(planner.plan(ACCESS).jobs) == (not busy_polls)
    assert (scene.busy_polls, scene.polls) == (-1, 2 if busy_polls else 1)


@table(
    "scope, node", {"a repair of this node": (Scope.NODE, "n1"), "a rollout": (Scope.CLUSTER, "")}
)
def test_a_job_is_judged_by_all_rules_and_by_the_latest_diagnosis(scene, scope, node):
    planner = scene.planner(scope, select=("SEC003",))
    assert planner.report_on(node).findings == tuple(scene.findings)
    scene.findings = [finding("RUN002")]
    planner.diagnose_again()
    assert planner.report_on(node).findings == tuple(scene.findings)
    assert planner.diagnosis.report.findings == ()


def test_a_repair_of_another_node_is_judged_by_that_node_alone(scene):
    planner = scene.planner(Scope.CLUSTER)
    assert [planner.report_on(name) for name in NODES] == list(NODES)
    with pytest.raises(RefusedError, match="n3"):
        planner.report_on("n3")


@table("files, does_more", {"other repairs": ((KEY,), True), "only the copy": ((CONF,), False)})
def test_whether_fix_cluster_would_do_more(scene, files, does_more):
    scene.files = files
    planner = scene.planner(Scope.FILES)
    assert planner.would_do_more(ACCESS, planner.plan(ACCESS).jobs) == does_more
