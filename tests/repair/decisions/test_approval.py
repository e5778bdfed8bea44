"""`--output plan=FILE` saves what a terminal offers, and `--approve` applies that and no more."""

import json
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from jsonschema import validate

from hadoctor.cli.exit import Exit
from hadoctor.defect import Intent
from hadoctor.facts import Facts
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.permit.accepted_work import work_digest
from hadoctor.repair.permit.cautions import ManagedFile
from hadoctor.repair.permit.saved_plan import (
    Approvals,
    SavedChange,
    SavedNode,
    SavedPlan,
    plan_fields,
    read_plan,
)
from hadoctor.repair.work.cib_patch import patch_steps
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    FakeCluster,
    FakePlanner,
    Fault,
    corosync_conf,
    finding,
    member,
    repair,
    stored_run,
    transfer,
)
from .test_dialogue import DELIBERATE, MOVES, RESTART, STOPS_ALL, A, B, applied, writing

ROOT = Path(__file__).parents[3]
PROPOSED = repair("b", is_proposed=True)
drawn = settings(
    max_examples=40, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture]
)


def schema(name):
    return json.loads((ROOT / f"hadoctor/report/{name}-v1.schema.json").read_bytes())


@pytest.fixture
def path(tmp_path):
    return tmp_path / "repair.json"


@pytest.fixture
def save(diagnose, path):
    def run(jobs, nodes="--all", **state):
        cluster = FakeCluster(jobs, **state)
        diagnose(cluster, f"{nodes} --fix --dry-run --output plan={path}")
        assert cluster.locks == []
        return json.loads(path.read_bytes())

    return run


@pytest.fixture
def approve(diagnose, path):
    def run(jobs, options="--all", typed=None, **state):
        cluster = FakeCluster(jobs, **state)
        done = diagnose(cluster, f"{options} --fix --approve {path}", typed)
        assert "[y/N]" not in done.stdout
        return applied(cluster), done

    return run


@table(
    "approved, present, expected, code",
    {
        "the same": ([transfer(), PROPOSED, STOPS_ALL], None, ["copy", "b", "c"], 0),
        "a standby and an outage": ([DELIBERATE, MOVES], None, ["b", "c"], 0),
        "done already": ([A, B], [], [], 0),
        "further work": ([A], [A, B], ["a"], 0),
        "work that appears": ([A], [A, Fault(B, after="a")], ["a"], 0),
        "an empty plan": ([], [A], [], 0),
        "less harm": ([MOVES], [RESTART], ["c"], 0),
        "more harm": ([A, RESTART], [A, MOVES], ["a"], 5),
        "other lines": ([writing(b"", b"a\n")], [writing(b"", b"b\n")], [], 5),
        "all nodes in place of one": ([MOVES], [STOPS_ALL], [], 5),
        "a new intent": ([B], [DELIBERATE], [], 5),
        "a new prerequisite": ([RESTART], [transfer(), RESTART], [], 5),
        "a risk of fencing": ([repair("a", Disruption.FENCE_RISK)], None, [], 0),
        "it does not help": ([A, B], [Fault(A, helps=False), B], ["a"], 5),
    },
)
def test_what_is_applied(save, approve, approved, present, expected, code):
    validate(save(approved), schema("repair-plan"))
    titles, done = approve(approved if present is None else present)
    assert (titles, done.returncode) == (expected, code)


PLANS = st.tuples(
    st.sampled_from([None, transfer(), transfer(doubt="perhaps")]),
    st.sampled_from([None, A, repair(node="n2"), writing(b"", b"a\n"), writing(b"", b"b\n")]),
    st.sampled_from([None, PROPOSED, DELIBERATE]),
    st.sampled_from([None, RESTART, MOVES, STOPS_ALL]),
).map(lambda jobs: [*filter(None, jobs)])


@drawn
@given(PLANS, PLANS)
def test_the_file_has_the_plan_of_a_terminal_and_permits_no_more(
    diagnose, save, approve, then, now
):
    screen = diagnose(FakeCluster(then), "--all --fix --dry-run", "").stdout
    changes = save(then)["changes"]
    titles = re.findall(r"(?m)^\d\. (\w+)", screen.lower())
    assert [change["title"] for change in changes] == titles
    commands = [line for change in changes for line in change["description"] if "$ " in line]
    assert all(line.strip() in screen for line in commands)
    milder = [less for more, less in ((MOVES, RESTART), (DELIBERATE, PROPOSED)) if more in then]
    assert {*approve(now)[0]} <= {job.title for job in now if job in (*then, *milder)}


@pytest.mark.parametrize("nodes", ["", "--on n1"])
def test_nobody_is_asked_even_on_a_terminal(save, approve, nodes):
    jobs = [repair(may_disconnect=True), PROPOSED, RESTART]
    save(jobs, nodes)
    titles, done = approve(jobs, nodes, "n\n")
    assert (titles, done.returncode) == (["a", "b", "c"] if nodes else ["a", "b"], 0)


@table(
    "damage, said",
    {
        "cut off": (lambda text: text[:99], "not valid JSON"),
        "nested": (lambda _: "[" * 100_000, "not valid JSON"),
        "another file": (lambda _: "[]", "not written by"),
        "newer": (lambda text: text.replace("plan-1", "plan-2"), "upgrade hadoctor"),
        "other words": (lambda text: text.replace("$ do a", "$ true"), "change 1"),
        "other nodes": (lambda text: text.replace('"web"', '""'), "edited or damaged"),
        "a lost field": (lambda text: text.replace("effects", "x"), "changes[0] lacks"),
    },
)
def test_a_damaged_file(save, approve, path, damage, said):
    path.write_text(damage(json.dumps(save([A]))))
    titles, done = approve([A])
    assert (titles, done.returncode, said in done.stderr) == ([], Exit.USAGE, True)


def test_a_reviewer_may_remove_a_change_and_save_the_file_with_any_editor(save, approve, path):
    plan = save([A, B])
    del plan["changes"][0]
    path.write_text(json.dumps(plan, sort_keys=True), encoding="utf-8-sig")
    titles, done = approve([A, B])
    assert (titles, done.returncode) == (["b"], 0)
    assert "a, on n1: not applied: it is not in the approved plan" in done.stdout


@table(
    "options, state",
    {
        "one node": ("", {}),
        "a silent node": ("--all", {"silent": ("n2",)}),
        "--yes": ("--all --yes", {}),
        "--dry-run": ("--all --dry-run", {}),
        "the plan as an output": ("--all --output json={}", {}),
    },
)
def test_a_run_that_does_not_fit_the_plan(save, approve, path, options, state):
    save([A])
    titles, done = approve([A], options.format(path), **state)
    assert (titles, done.returncode) == ([], Exit.USAGE)


def test_another_cluster():
    plan = SavedPlan((), False, (SavedNode.of(member("n1")),))
    assert not plan.why_not_for([member("n1")])
    assert "this is db" in plan.why_not_for([member("n1", corosync_conf("db"))])
    host = SavedNode("n1", "web", "1", ("a", "b"))
    assert host.is_same_host(host._replace(name="renamed", hardware_addresses=("a",)))
    assert not host.is_same_host(host._replace(hardware_addresses=("c",)))
    assert not host.is_same_host(host._replace(machine_id_hash="2"))


def test_a_fault_without_a_job_is_not_done(save, approve, monkeypatch):
    save([A])
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: RepairPlan())
    _, done = approve([A])
    assert (done.returncode, "SEC003 is still found" in done.stdout) == (5, True)


def test_a_fault_that_is_not_checked_is_not_done(save, approve, monkeypatch):
    save([A])
    monkeypatch.setattr(FakePlanner, "checks", lambda *_: False)
    assert approve([])[1].returncode == Exit.CHANGE_FAILED


@pytest.mark.parametrize(("state", "code"), [(RunState.RUNNING, 0), (RunState.UNDOING, 5)])
def test_finishing_a_run_is_not_undoing_it(save, approve, state, code):
    save([], runs=(stored_run(),))
    assert approve([], runs=(stored_run(state),))[1].returncode == code


def test_the_file_tells_nothing_about_a_secret(save):
    one, other = (writing(b"", b"password=Zq81x%d\n" % number) for number in (1, 2))
    assert "Zq81x" not in str(save([one]))
    assert work_digest(one) == work_digest(other)


def test_version_1_opens_complete():
    data = (ROOT / "fixtures/released/repair-plan.json").read_bytes()
    assert plan_fields(read_plan(data)) == json.loads(data)


@pytest.mark.parametrize("options", ["--fix", "--fix-cluster"])
def test_yes_names_what_it_leaves_out(diagnose, options, path):
    done = diagnose(FakeCluster([A, PROPOSED]), f"{options} --yes --output json-summary={path}")
    assert re.search(r"(?m)^skipped, .*: b(, on n1)?$", done.stdout)
    assert json.loads(path.read_bytes())["left_out"] == [
        {
            "title": "b",
            "node": "n1",
            "why": "it needs a terminal without --yes, or an approved plan",
        }
    ]


@pytest.mark.parametrize("jobs", [[A], []])
def test_all_documents_of_a_repair_agree(save, approve, tmp_path, jobs):
    save([A])
    full, short = tmp_path / "full", tmp_path / "short"
    _, done = approve(
        jobs, f"--all --format json --output json={full} --output json-summary={short}"
    )
    assert full.read_text() == done.stdout
    validate(json.loads(done.stdout), schema("report"))
    summary = json.loads(short.read_bytes())
    assert json.loads(done.stdout)["short_report"] == summary
    undo = "hadoctor undo --all n1:id-a" if jobs else None
    assert (summary["changed"], summary["undo"]) == (bool(jobs), undo)


def test_a_deletion_is_the_same_work_at_any_position():
    def digest(deleted, other):
        cib = b"<cib><configuration>%s</configuration></cib>"
        steps = patch_steps(cib % (other + deleted), cib % other)
        return work_digest(A._replace(work=A.work._replace(steps=steps)))

    ban = b'<rsc_location id="a" node="n1"/>'
    assert digest(ban, b"") == digest(ban, b'<rsc_location id="b"/>')
    assert digest(ban, b"") != digest(ban.replace(b"n1", b"n2"), b"")


@pytest.mark.parametrize(("set_at", "is_newer"), [(59, False), (61, True)])
def test_a_plan_does_not_cover_a_later_standby(set_at, is_newer):
    standby = finding("PCM005")
    standby = standby._replace(finding=standby.finding._replace(intents=(Intent("s", "standby"),)))
    facts = Facts({Changes: Changes(origins=(Origin("s", set_at, is_exact=True),))})
    diagnosis = SimpleNamespace(
        report=SimpleNamespace(findings=[standby]),
        snapshots=SimpleNamespace(members=[SimpleNamespace(name="n1", facts=facts)]),
    )
    node = SavedNode("n1", "", "", (), "1970-01-01T00:01:00Z")
    plan = SavedPlan((SavedChange.of(DELIBERATE, RepairPlan(), ()),), False, (node,))
    assert bool(Approvals(plan).refusal(DELIBERATE, diagnosis)) == is_newer


def test_the_reviewer_sees_the_warnings_of_a_terminal(save):
    (change,) = save([A], cautions=(ManagedFile("n1", "/etc/hosts", "Puppet"),))["changes"]
    assert "Puppet manages it" in change["description"][-1]
