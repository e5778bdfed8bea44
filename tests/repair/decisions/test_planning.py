"""Which findings and nodes get a plan, and which diagnosis a job is judged by."""

from __future__ import annotations

from functools import partial
from types import SimpleNamespace

import pytest

from hadoctor.cli import all_nodes
from hadoctor.cli import repair as repair_command
from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.targets import parse_targets
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Cause, Report
from hadoctor.engine.settings import Settings
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.subject import SCOPES
from hadoctor.finding import Severity, proposed
from hadoctor.repair import offer, planning, remote_plan
from hadoctor.repair.choose.copies import Proposal
from hadoctor.repair.choose.versions import ChosenVersion, FileVersion
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import PERMISSIONS, Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Disruption
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import NODES, finding, member, node_result, repair, rollout, transfer

ACCESS = NodeAccess(lambda name: name, dict.fromkeys(NODES), {})
HARMLESS, RESTART = repair("a").work, repair("b", Disruption.RESTART).work
OPENING = repair("open", code="FW001").work
PROCEDURE = Procedure("c", rollout("c").cures, "", (), rollouts=(rollout("c").work,))
CODES = ("SEC003", "PCM005", "RUN002", "CLU001", "CLU002", "FW001", "FEN008", "RES022")
SETTINGS = Settings()
UPGRADE = ("debian13",)


def live_hosts():
    return [LiveHost(name, member(name).facts, DEFAULT_TARGETS.corosync, (3, 11)) for name in NODES]


class Scene:
    """Stands in for the collectors, the planners of the nodes, and the gate. SEC003 is cured by HARMLESS,
    PCM005 and FEN008 by RESTART, FW001 by OPENING, and RUN002 by PROCEDURE."""

    def __init__(self, monkeypatch):
        self.findings = [finding(code)._replace(on=("n2",)) for code in CODES[:3]]
        self.files, self.objections, self.upgrade = (), (), None
        self.busy_polls, self.polls, self.lost_at_planning, self.running_nodes = 0, [], (), []
        self.asked = {}
        """The latest arguments that a test may want to see, by name."""
        monkeypatch.setattr(repair_command, "Collector", partial(FakeCollector, self))
        for name, fake in {
            "Gate": self._gate,
            "local_gate": lambda access, name, _running, found: self._gate(access, [name], found),
            "poll": self._poll,
            "running_nodes": lambda _results, _unreachable: self.running_nodes,
            "proposals": self._proposals,
            "diagnose": self._diagnose_alone,
            "with_upgrade": self._with_upgrade,
        }.items():
            monkeypatch.setattr(planning, name, fake)
        monkeypatch.setattr(remote_plan, "plan_remote_node", self._plan_remote_node)
        monkeypatch.setattr(offer, "plan_node", self._plan_node)
        monkeypatch.setattr(offer, "defer_failed_here", lambda plan, _journal: plan)
        monkeypatch.setattr(offer, "sort_by_urgency", self._sort_by_urgency)
        monkeypatch.setattr(planning, "cluster_procedures", self._cluster_procedures)

    def planner(self, scope, **fields):
        options = Options(**fields)
        return repair_command.make_planner(
            options, scope, (), RepairDialogue(options, scope, (), Consent(yes=True))
        )

    def jobs(self, scope, **options):
        plan = PERMISSIONS[scope].jobs(self.planner(scope, **options).plan(ACCESS))
        return [(job.title, job.node) for job in plan.jobs]

    def _gate(self, access, names, diagnosis):
        assert diagnosis.snapshots.members
        assert access is ACCESS
        assert "n1" in names

        def predict(*arguments):
            assert None not in arguments
            return Prediction(objections=self.objections)

        return SimpleNamespace(
            repair=predict,
            rollout=predict,
            predict_printed=predict,
            procedure=predict,
            members_before=lambda *_: 0,
        )

    def _poll(self, access, names):
        assert (access, tuple(names)) == (ACCESS, NODES)
        self.busy_polls -= 1
        return SimpleNamespace(in_transition=self.busy_polls >= 0)

    def _proposals(self, hosts):
        assert hosts == live_hosts()
        return self.files

    def _cluster_procedures(self, copies, hosts, findings, selected):
        assert hosts == live_hosts()
        assert set(selected) <= set(CODES)
        self.asked |= {"copies": copies, "findings": [reported.code for reported in findings]}
        return ()

    def _plan_remote_node(
        self, result, targets, codes, rules, settings, *, selected, upgrade_to, peers
    ):
        assert result.name not in [peer.name for peer in peers.peers]
        assert (targets, rules.codes, settings) == (DEFAULT_TARGETS, CODES, SETTINGS)
        self.asked |= {"selected": selected, "upgrade_to": upgrade_to}
        return None if result.name in self.lost_at_planning else self._plan(map(finding, codes))

    def _plan_node(self, report, facts, world, targets, is_shown, **_):
        assert (facts, world, targets) == (member("n1").facts, "n1", DEFAULT_TARGETS)
        return self._plan(filter(is_shown, report.findings))

    def _sort_by_urgency(self, plan, report, *, selected):
        assert isinstance(report, Report)
        self.asked["selected"] = selected
        return plan

    def _diagnose_alone(self, snapshots, rules, settings):
        assert (rules.codes, settings) == (CODES, SETTINGS)
        return SimpleNamespace(report=snapshots.members[0].name)

    def _with_upgrade(self, report, targets, rules, settings):
        assert (rules.codes, settings) == (CODES, SETTINGS)
        return report, targets

    def _plan(self, findings):
        cures = {"SEC003": HARMLESS, "PCM005": RESTART, "FEN008": RESTART, "FW001": OPENING}
        codes = {reported.code for reported in findings}
        repairs = tuple(work for code, work in cures.items() if code in codes)
        return Plan(repairs, (PROCEDURE,) if "RUN002" in codes else ())


class FakeCollector:
    settings = SETTINGS

    def __init__(self, scene, options, on=None, also_intrusive=()):
        self._scene, self.on, self.codes, self.rules = scene, on, options.select or CODES, self

    def names(self, kind):
        return [(code, "") for code in self.codes if kind in SCOPES]

    def load(self, *, peers):
        assert peers is False

    def poll(self, *, progress=False):
        return self._collect("first" if progress else "anew")

    def poll_again(self, earlier):
        assert earlier.snapshots.ssh_results
        return self._collect(f"by known routes from {self.on}")

    def _collect(self, how):
        self._scene.polls.append(how)
        if self.on is None:
            return self.diagnose(Snapshots((member("n1"),)))
        results = [*map(node_result, NODES)]
        return self.diagnose(Snapshots(tuple(map(member, NODES)), ssh_results=results))

    def diagnose(self, snapshots):
        found = tuple(reported for reported in self._scene.findings if reported.code in self.codes)
        causes = tuple(Cause(item) for item in found if item.severity > Severity.INFO)
        report = Report("", DEFAULT_TARGETS, (), found, (), (), 0, 0, ())
        return Diagnosis(report._replace(causes=causes, upgrade=self._scene.upgrade), snapshots)


@pytest.fixture
def scene(monkeypatch):
    return Scene(monkeypatch)


def test_a_script_gets_the_retries_and_the_joint_start(scene, monkeypatch):
    calls = []
    monkeypatch.setattr(planning, "with_retries", lambda plan, *_: calls.append("retries") or plan)
    monkeypatch.setattr(planning, "start_together", lambda *_: calls.append("start") or ())
    scene.jobs(Scope.CLUSTER)
    assert calls == ["retries", "start"]


def wrong_on_n2(file, code):
    right, wrong = FileVersion(("n1",)), FileVersion(("n2",))
    return Proposal(file, code, (right, wrong), (), ChosenVersion(right, ""), (transfer().work,))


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
    scene.files = (KEY,) if scope is Scope.FILES else ()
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


def test_a_need_of_one_node_holds_back_no_retry_on_another(scene):
    failure = finding("SEC003")
    data = FailedOn(("n1", "n2"), explained_nodes=("n2",))
    scene.findings = [failure._replace(finding=failure.finding._replace(data=data))]
    assert scene.planner(Scope.CLUSTER).causes()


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
    assert (scene.busy_polls, len(scene.polls)) == (-1, 2 if busy_polls else 1)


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


@table(
    "scope, running_nodes, polls",
    {
        "this node": (Scope.NODE, [], ["anew"]),
        "all nodes": (Scope.CLUSTER, [], ["by known routes from ()"]),
        "only corosync knows the nodes": (
            Scope.CLUSTER,
            ["n2"],
            ["by known routes from ['n2']"] * 2,
        ),
    },
)
def test_which_nodes_are_diagnosed_again(scene, scope, running_nodes, polls):
    scene.running_nodes = running_nodes
    planner = scene.planner(scope)
    if not scope.is_local:
        planner.find_unlisted_nodes(may_guess=False)
    planner.diagnose_again()
    assert scene.polls == ["first", *polls]


@pytest.mark.parametrize(
    ("is_reviewed", "polls"), [(True, ["by known routes from ['n2']"]), (False, [])]
)
def test_only_a_person_is_led_to_the_peers_of_a_sample_file(scene, monkeypatch, is_reviewed, polls):
    monkeypatch.setattr(planning, "lost_peers", lambda _: ("n2",))
    monkeypatch.setattr(planning, "has_sample_file", lambda _: True)
    scene.running_nodes = ["n1", "n2"]
    collector = FakeCollector(scene, Options(), ())
    first = collector.diagnose(Snapshots((member("n1"),), ssh_results=[node_result("n1")]))
    request = planning.PlanRequest(Scope.CLUSTER, DEFAULT_TARGETS)
    planner = planning.RepairPlanner(request, first, collector, collector, None)
    planner.find_unlisted_nodes(may_guess=is_reviewed)
    assert scene.polls == polls


@pytest.mark.parametrize("named", [[], ["admin@n1"]])
def test_guessed_peers_do_not_count_as_named_by_the_user(monkeypatch, named):
    def poll_all_nodes(on, *_, quiet, guessed):
        raise LookupError(on, guessed)

    monkeypatch.setattr(all_nodes, "poll_all_nodes", poll_all_nodes)
    collector = Collector(Options(), named)
    collector.on = [*named, "n2"]
    with pytest.raises(LookupError) as asked:
        collector.poll()
    assert asked.value.args == (named, ["n2"])


def test_the_procedures_of_the_cluster_know_the_files_of_this_run(scene):
    scene.files, earlier = (KEY,), transfer("earlier").work
    planner = scene.planner(Scope.CLUSTER)
    planner.installed.append(earlier)
    planner.plan(ACCESS)
    assert scene.asked["copies"] == [earlier, *KEY.transfers]


def test_a_blocked_link_gets_no_procedure_if_the_firewall_can_be_opened(scene):
    scene.findings = [finding("FW001"), finding("SEC003")]
    scene.jobs(Scope.CLUSTER)
    assert scene.asked["findings"] == ["SEC003"]


@pytest.mark.parametrize("scope", [Scope.NODE, Scope.CLUSTER])
@table(
    "code, edits, select, is_repaired",
    {
        "a fence device is started": ("FEN008", ("an edit",), ("FEN008",), False),
        "with the rule about stopped resources": (
            "FEN008",
            ("an edit",),
            ("FEN008", "RES022"),
            True,
        ),
        "a fence device needs no edit": ("FEN008", (), ("FEN008",), True),
        "another edit": ("SEC003", ("an edit",), ("SEC003",), True),
    },
)
def test_an_edit_may_need_a_second_rule(scene, scope, code, edits, select, is_repaired):
    found = finding(code)
    scene.findings = [
        found._replace(finding=found.finding._replace(fix=SimpleNamespace(edits=edits)))
    ]
    assert bool(scene.jobs(scope, select=select)) == is_repaired
    assert scene.asked.get("selected", True) is True


@table(
    "scope, preparations, is_prepared",
    {
        "--fix-cluster": (Scope.CLUSTER, ["SEC003"], True),
        "nothing to prepare": (Scope.CLUSTER, [], False),
    },
)
def test_a_run_with_ssh_prepares_an_upgrade(scene, scope, preparations, is_prepared):
    scene.findings = [finding("PCM005")]
    scene.upgrade = SimpleNamespace(preparations=[*map(finding, preparations)])
    plan = scene.planner(scope, target=UPGRADE).plan(ACCESS)
    assert (HARMLESS in plan.by_node["n2"].repairs) == is_prepared
    assert scene.asked["upgrade_to"] == (parse_targets(UPGRADE) if is_prepared else None)


def test_a_preparation_is_judged_by_the_future_release(scene):
    planner = scene.planner(Scope.CLUSTER, target=UPGRADE)
    assert planner.report_on("n2") == ("n2", parse_targets(UPGRADE))


def test_a_node_keeps_its_name_for_the_run_that_renames_it(scene):
    collector = FakeCollector(scene, Options(paths=()))
    before = collector.diagnose(Snapshots((member("other"),)))
    request = planning.PlanRequest(Scope.NODE, DEFAULT_TARGETS)
    planner = planning.RepairPlanner(request, before, collector, collector, None)
    planner.diagnose_again()
    assert [node.name for node in planner.diagnosis.snapshots.members] == ["other"]


@table("code, is_kept", {"from packets": ("NET353", True), "from the host": ("NET031", False)})
def test_a_proposal_outlasts_a_capture_that_misses_its_packets(scene, monkeypatch, code, is_kept):
    monkeypatch.setitem(globals(), "CODES", (*CODES, code))
    seen = finding(code)
    scene.findings = [seen._replace(finding=seen.finding._replace(fix=proposed("", (), "seen")))]
    planner = scene.planner(Scope.CLUSTER)
    planner.plan(ACCESS)
    scene.findings = []
    planner.diagnose_again()
    planner.plan(ACCESS)
    assert (code in scene.asked["findings"]) is is_kept
