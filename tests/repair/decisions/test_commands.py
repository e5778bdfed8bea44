"""The command lines of `diagnose --fix` and `undo`: what their options let through, and their exit codes."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest

from hadoctor.cli import undo as undo_command
from hadoctor.cli.exit import Exit
from hadoctor.collect.probe.node import probe_configurations
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.on_node.records import FileRecord, SavedFile
from hadoctor.repair.work.refusal import refuse_any
from hadoctor.repair.work.step import NO_EVENT, Disruption, Run
from hadoctor.source import Source
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    MOVE,
    NODES,
    OUTAGE,
    FakeCluster,
    FakePlanner,
    Fault,
    journal_entry,
    listed_entry,
    node_result,
    repair,
    rollout,
    run_command,
    stored_run,
    transfer,
)

APPLIED, ROLLED_BACK = ["apply a", "keep a"], ["apply a", "roll back a"]
RESTART, FAILOVER = repair("a", Disruption.RESTART), repair("a", Disruption.FAILOVER)
STOPS_ALL = rollout("a", Disruption.FAILOVER, stops=NODES)
DELIBERATE = repair(code="PCM005", who="root set it")
STOP = "--fix-cluster --allow failover"


@table(
    "fault, options, typed, orders, code",
    {
        "--yes": (repair(), "--fix --yes", None, APPLIED, Exit.CLEAN),
        "a script": (repair(), "--fix", None, [], Exit.FINDINGS),
        "a dry run": (repair(), "--fix --dry-run", "y\n", [], Exit.FINDINGS),
        "a dry run with --yes": (repair(), "--fix --dry-run --yes", None, [], Exit.FINDINGS),
        "the answer is y": (repair(), "--fix", "y\n", APPLIED, Exit.CLEAN),
        "the answer is YES": (repair(), "--fix", " YES\n", APPLIED, Exit.CLEAN),
        "the answer is n": (repair(), "--fix", "n\n", [], Exit.FINDINGS),
        "the answer is empty": (repair(), "--fix", "\n", [], Exit.FINDINGS),
        "the input ends": (repair(), "--fix", "", [], Exit.FINDINGS),
        "a reload": (repair("a", Disruption.RELOAD), "--fix --yes", None, [], Exit.FINDINGS),
        "too low a level": (RESTART, "--fix --yes --allow reload", None, [], Exit.FINDINGS),
        "the highest level": (
            RESTART,
            "--fix --yes --allow restart,reload",
            None,
            APPLIED,
            Exit.CLEAN,
        ),
        "a failover": (FAILOVER, "--fix", "y\n", APPLIED, Exit.CLEAN),
        "an allowed failover": (FAILOVER, "--fix --allow failover", "y\n", APPLIED, Exit.CLEAN),
        "--allow is not --yes": (RESTART, "--fix --allow failover", None, [], Exit.FINDINGS),
        "an unknown level": (repair(), "--fix --yes --allow none", None, [], Exit.USAGE),
        "a deliberate state": (DELIBERATE, "--fix --yes", None, [], Exit.FINDINGS),
        "it is selected": (DELIBERATE, "--fix --yes --select PCM005", None, APPLIED, Exit.CLEAN),
        "a stop of all nodes": (STOPS_ALL, f"{STOP} --yes", None, [], Exit.FINDINGS),
        "with its name": (STOPS_ALL, f"{STOP} --yes --stop-cluster web", None, APPLIED, Exit.CLEAN),
        "with another name": (STOPS_ALL, f"{STOP} --yes --stop-cluster db", None, [], Exit.USAGE),
        "its name is typed": (STOPS_ALL, STOP, "y\nweb\n", APPLIED, Exit.CLEAN),
        "its name is not typed": (STOPS_ALL, STOP, "y\ny\n", [], Exit.FINDINGS),
        "--stop-cluster with --fix": (
            repair(),
            "--fix --yes --stop-cluster web",
            None,
            [],
            Exit.USAGE,
        ),
        "a risky repair is kept": (
            repair(may_disconnect=True),
            "--fix",
            "y\ny\n",
            APPLIED,
            Exit.CLEAN,
        ),
        "it is not kept": (
            repair(may_disconnect=True),
            "--fix",
            "y\nn\n",
            ROLLED_BACK,
            Exit.CHANGE_FAILED,
        ),
        "no help": (
            Fault(repair(), helps=False),
            "--fix --yes",
            None,
            ROLLED_BACK,
            Exit.CHANGE_FAILED,
        ),
        "harm": (Fault(repair(), losses=(MOVE,)), "--fix --yes", None, APPLIED, Exit.CHANGE_FAILED),
        "--yes without --fix": (repair(), "--yes", None, [], Exit.USAGE),
        "a format without results": (repair(), "--fix --yes --format brief", None, [], Exit.USAGE),
    },
)
def test_a_repair(diagnose, fault, options, typed, orders, code):
    cluster = FakeCluster([fault])
    done = diagnose(cluster, options, typed)
    assert (cluster.orders, done.returncode) == (orders, code)
    assert ("done and verified" in done.stdout.lower()) == (code == Exit.CLEAN)


@table(
    "how",
    {
        "the input is a pipe": {"terminals": ("stdout",)},
        "the output is a pipe": {"terminals": ("stdin",)},
        "the user is not root": {"is_root": False},
    },
)
def test_an_answer_is_not_enough(diagnose, how):
    cluster = FakeCluster([repair()])
    assert "Nothing was changed" in diagnose(cluster, "--fix", "y\n", **how).stdout
    assert cluster.orders == []


@table(
    "options, titles, undo",
    {
        "this node": ("--fix", ["a"], "undo: hadoctor undo id-a"),
        "--all": ("--fix --all", ["copy"], "undo: hadoctor undo --all n2:id-copy"),
        "--on": ("--fix --on n1", ["copy"], "undo: hadoctor undo --on n1 n2:id-copy"),
        "the cluster": (
            "--fix-cluster",
            ["copy", "a", "b"],
            "hadoctor undo --all n1:id-a n2:id-copy",
        ),
        "the cluster with --on": (
            "--fix-cluster --on n1",
            ["copy", "a", "b"],
            "undo --on n1 n1:id-a",
        ),
    },
)
def test_the_options_choose_the_scope(diagnose, options, titles, undo):
    cluster = FakeCluster([transfer(), repair(), rollout("b")])
    done = diagnose(cluster, f"{options} --yes --allow failover")
    assert cluster.orders == [f"{verb} {title}" for title in titles for verb in ("apply", "keep")]
    assert undo in " ".join(done.stdout.split())
    assert ("skipped, because it needs --fix-cluster" in done.stdout) == (len(titles) < 3)


@table(
    "options, code",
    {
        "this node": ("--fix", Exit.INPUT),
        "files": ("--fix --all", Exit.CHANGE_FAILED),
        "the cluster": ("--fix-cluster", Exit.INPUT),
    },
)
def test_another_run_has_the_lock(diagnose, options, code):
    done = diagnose(
        FakeCluster([transfer(), repair()], locked_by_another_run=True), f"{options} --yes"
    )
    assert done.returncode == code
    assert "nothing was changed: another repair is running" in done.stderr


@table(
    "options, job, results, identity",
    {
        "this node": ("--fix", repair(), lambda data: data["repaired"], "id-a"),
        "files": (
            "--fix --all",
            transfer("a"),
            lambda data: data["distribution"]["results"],
            "id-a",
        ),
        "the cluster": (
            "--fix-cluster",
            repair(),
            lambda data: data["cluster_repair"]["results"],
            "n1:id-a",
        ),
    },
)
@pytest.mark.parametrize("helps", [True, False])
def test_json_has_the_results(diagnose, options, job, results, identity, helps):
    done = diagnose(FakeCluster([Fault(job, helps)]), f"{options} --yes --format json")
    (result,) = results(json.loads(done.stdout))
    assert (result.pop("why") is None) == helps
    state = "kept" if helps else "undone"
    assert result == {"title": "a", "node": job.node, "id": identity, "state": state, "worse": []}
    assert done.returncode == (Exit.CLEAN if helps else Exit.CHANGE_FAILED)


@table(
    "state, said, not_said",
    {
        "rolled back": (EntryState.UNDONE, "rolled back", "rollback failed"),
        "stuck": (EntryState.STUCK, "rollback failed", "rolled back"),
    },
)
def test_an_interrupted_repair_is_reported_as_it_is(diagnose, state, said, not_said):
    done = diagnose(FakeCluster(recovered={"n1": (journal_entry("x", state),)}), "--fix --yes")
    assert said in done.stdout
    assert not_said not in done.stdout
    assert done.returncode == (Exit.CLEAN if state is EntryState.UNDONE else Exit.CHANGE_FAILED)


@table(
    "options, orders, said, code",
    {
        "a dry run": ("--dry-run", [], "to undo it:\n    hadoctor undo --all old", Exit.CLEAN),
        "not allowed": ("--yes", [], "needs --allow reload", Exit.CHANGE_FAILED),
        "allowed": ("--yes --allow reload", ["resume old"], "interrupted: old …", Exit.CLEAN),
    },
)
def test_an_interrupted_rollout(diagnose, options, orders, said, code):
    cluster = FakeCluster(runs=(stored_run(identity="old"),))
    done = diagnose(cluster, f"--fix-cluster {options}")
    assert (cluster.orders, done.returncode) == (orders, code)
    assert "1. Finish what was interrupted: old" in done.stdout
    assert said in done.stdout


@pytest.mark.parametrize("undo", [("stop",), ()])
def test_an_undo_is_only_offered_if_it_is_possible(diagnose, undo):
    job = repair()._replace(work=repair().work._replace(steps=(Run(("start",), NO_EVENT, undo),)))
    said = diagnose(FakeCluster([job]), "--fix --yes").stdout
    assert ("hadoctor undo" in said, "cannot be undone" in said) == (bool(undo), not undo)


def test_a_refusal_after_a_repair_does_not_deny_the_repair(diagnose, monkeypatch):
    cluster, plan = FakeCluster([repair()]), FakePlanner.plan

    def plan_until_applied(planner, access):
        refuse_any("n2 no longer answers" for _ in cluster.applied)
        return plan(planner, access)

    monkeypatch.setattr(FakePlanner, "plan", plan_until_applied)
    done = diagnose(cluster, "--fix-cluster --yes")
    assert (cluster.orders, done.returncode) == (APPLIED, Exit.INPUT)
    assert "nothing more was changed" in done.stderr


@pytest.mark.parametrize("helps", [True, False])
def test_an_output_file_has_the_last_diagnosis(diagnose, tmp_path, helps):
    path = tmp_path / "after.json"
    diagnose(FakeCluster([Fault(repair(), helps)]), f"--fix --yes --output json={path}")
    assert bool(json.loads(path.read_text())["findings"]) == (not helps)


def test_the_question_comes_after_the_plan_and_names_the_intent(diagnose):
    done = diagnose(FakeCluster([DELIBERATE]), "--fix-cluster", "y\nn\n")
    assert (
        "     $ do a\n"
        "   risk: this may undo planned work: root set it\n"
        "This may disturb planned work. A, on n1? [y/N]"
    ) in done.stdout


OLD, NEW = "20250101T000000Z-1", "20250102T000000Z-1"
REPAIRS = {"journals": {"n1": [listed_entry(OLD), listed_entry(NEW)]}}
STOPPING_RUN = {"runs": (stored_run(RunState.DONE, NEW, STOPS_ALL),)}
UNDONE = [f"undo n1:{NEW}"]


@pytest.fixture
def undo(monkeypatch):
    def run(cluster, options, typed=None, **how):
        silent = [Unreachable(name, ConnectionFailure.OFF, "no answer") for name in cluster.silent]
        results = [node_result(name) for name in NODES if name not in cluster.silent]
        survey = SimpleNamespace(node_results=results, unreachable=silent)

        def poll_all_nodes(on, *, poll):
            assert (on, poll) == (["n1"] if "--on n1" in options else [], probe_configurations)
            return survey

        monkeypatch.setattr(undo_command, "poll_all_nodes", poll_all_nodes)
        monkeypatch.setattr(undo_command, "with_installed_releases", lambda targets: targets)
        monkeypatch.setattr(undo_command, "REAL_OPERATIONS", cluster.operations)
        return run_command(f"undo {options}", typed, **how)

    return run


def test_undo_repeats_no_withheld_value(undo, monkeypatch):
    conf = Source("corosync.conf", b"totem {\n  pin: Hn52qMadeUp\n}\n")
    monkeypatch.setattr(undo_command, "stored_configurations", lambda _: [conf])
    entry = listed_entry(NEW)
    entry = entry._replace(entry=entry.entry._replace(title="remove Hn52qMadeUp"))
    done = undo(FakeCluster([], journals={"n1": [entry]}), "", "y\n")
    assert "undone: remove ***********" in done.stdout
    assert "MadeUp" not in done.stdout + done.stderr


@table(
    "state, options, typed, orders, code",
    {
        "a script without --yes": (REPAIRS, "", None, [], Exit.USAGE),
        "a script with only an ID": (REPAIRS, OLD, None, [], Exit.USAGE),
        "a script on this node": (REPAIRS, "--yes", None, UNDONE, Exit.CLEAN),
        "an ID": (REPAIRS, f"--yes {OLD}", None, [f"undo n1:{OLD}"], Exit.CLEAN),
        "two IDs": (REPAIRS, f"--yes {NEW} {OLD}", None, [*UNDONE, f"undo n1:{OLD}"], Exit.CLEAN),
        "the first is declined": (REPAIRS, f"{NEW} {OLD}", "n\ny\n", [], Exit.FINDINGS),
        "the answer is y": (REPAIRS, "", "y\n", UNDONE, Exit.CLEAN),
        "the answer is n": (REPAIRS, "", "n\n", [], Exit.FINDINGS),
        "--yes on a terminal": (REPAIRS, "--yes", "n\n", UNDONE, Exit.CLEAN),
        "a script for all nodes": (REPAIRS, "--all", None, [], Exit.USAGE),
        "a script with --on": (REPAIRS, "--on n1", None, [], Exit.USAGE),
        "a script with --yes": (REPAIRS, "--all --yes", None, UNDONE, Exit.CLEAN),
        "all nodes, and the answer is n": (REPAIRS, "--all", "n\n", [], Exit.FINDINGS),
        "a node is off": (
            REPAIRS | {"silent": ("n2",)},
            "--all --yes",
            None,
            [],
            Exit.CHANGE_FAILED,
        ),
        "no repairs": ({}, "--yes", None, [], Exit.USAGE),
        "another run": (
            REPAIRS | {"locked_by_another_run": True},
            "--yes",
            None,
            [],
            Exit.CHANGE_FAILED,
        ),
        "an objection": (
            REPAIRS | {"prediction": Prediction(objections=("no",))},
            "--yes",
            None,
            [],
            Exit.CHANGE_FAILED,
        ),
        "stuck": (REPAIRS | {"answer": Status.STUCK}, "--yes", None, UNDONE, Exit.CHANGE_FAILED),
        "lost": (REPAIRS | {"answer": Status.LOST}, "--yes", None, UNDONE, Exit.CHANGE_FAILED),
        "partly undone": (
            REPAIRS | {"why": "it keeps running"},
            "--yes",
            None,
            UNDONE,
            Exit.CHANGE_FAILED,
        ),
        "a stop of all nodes": (STOPPING_RUN, "--all --yes", None, [], Exit.CHANGE_FAILED),
        "with its name": (
            STOPPING_RUN,
            "--all --yes --stop-cluster web",
            None,
            [f"undo {NEW}"],
            Exit.CLEAN,
        ),
        "with another name": (STOPPING_RUN, "--all --yes --stop-cluster db", None, [], Exit.USAGE),
        "its name is typed": (
            STOPPING_RUN,
            "--all",
            "y\nweb\n",
            [f"undo {NEW}"],
            Exit.CLEAN,
        ),
        "its name is not typed": (STOPPING_RUN, "--all", "y\ny\n", [], Exit.CHANGE_FAILED),
        "--stop-cluster for this node": (REPAIRS, "--stop-cluster web", None, [], Exit.USAGE),
    },
)
def test_an_undo(undo, state, options, typed, orders, code):
    cluster = FakeCluster(**state)
    done = undo(cluster, options, typed)
    assert (cluster.orders, done.returncode) == (orders, code)
    assert ("undone: " in done.stdout) == (code == Exit.CLEAN)


@pytest.mark.parametrize("terminal", ["stdin", "stdout"])
def test_an_undo_needs_a_terminal_for_both_the_prompt_and_the_answer(undo, terminal):
    cluster = FakeCluster(**REPAIRS)
    done = undo(cluster, "", "y\n", terminals=(terminal,))
    assert (cluster.orders, done.returncode) == ([], Exit.USAGE)


@pytest.mark.parametrize("nodes", ["--all", "--on n1"])
def test_an_unknown_id_leads_to_the_list_of_the_same_nodes(undo, nodes):
    assert f"hadoctor undo {nodes} --list" in undo(FakeCluster(), f"{nodes} --yes {OLD}").stderr


@table(
    "state, said",
    {
        "undone": (REPAIRS, f"undone: repair {NEW}"),
        "undone before": (
            {"journals": {"n1": [listed_entry(NEW, EntryState.UNDONE)]}},
            "already undone",
        ),
        "partly undone": (REPAIRS | {"why": "sbd runs"}, "not undone: sbd runs"),
        "stuck": (
            REPAIRS | {"answer": Status.STUCK, "why": "edited"},
            "could not be undone: edited",
        ),
        "lost": (REPAIRS | {"answer": Status.LOST, "why": "timeout"}, "n1: timeout"),
    },
)
def test_an_undo_says_how_it_has_ended(undo, state, said):
    done = undo(FakeCluster(**state), f"--yes {NEW}")
    assert said in done.stdout + done.stderr


@table(
    "before, effect",
    {
        "a new file": (None, "cannot start again"),
        "a replaced one": (SavedFile("old", 0o400, 0, 0, 0, {}, "0"), "may be cut off"),
    },
)
def test_the_undo_of_a_copy_says_what_it_means_for_the_next_start(undo, before, effect):
    listed = listed_entry(NEW)
    entry = listed.entry._replace(cures=(), records=(FileRecord("/key", before, "new"),))
    done = undo(FakeCluster(journals={"n1": [listed._replace(entry=entry)]}), "", "n\n")
    shown, _, answered = " ".join(done.stdout.split()).partition(" [y/N] ")
    assert effect in shown.partition("risk: ")[2]
    assert shown.endswith(f'Note the risk above. Undo the change "repair {NEW}"?')
    assert answered == "nothing was undone"


def test_an_undo_reports_the_harm_that_it_has_done(undo):
    done = undo(FakeCluster(**REPAIRS, losses=(OUTAGE,)), "--yes")
    assert done.returncode == Exit.CHANGE_FAILED
    assert OUTAGE.text in done.stderr


@table(
    "options, orders, code",
    {"this node": ("", [], Exit.INPUT), "all nodes": ("--all --yes", UNDONE, Exit.CLEAN)},
)
def test_an_undo_without_root(undo, options, orders, code):
    cluster = FakeCluster(**REPAIRS)
    assert (undo(cluster, options, is_root=False).returncode, cluster.orders) == (code, orders)


@table(
    "options, typed, orders",
    {
        "a person": ("--all", "y\n", [f"undo n1:{OLD}"]),
        "a script": ("--all --yes", None, [f"undo {NEW}"]),
    },
)
def test_only_for_a_person_an_undo_passes_over_a_mere_restart(undo, options, typed, orders):
    cluster = FakeCluster(
        journals={"n1": [listed_entry(OLD)]},
        runs=(stored_run(RunState.DONE, NEW)._replace(rollout=rollout().work),),
    )
    undo(cluster, options, typed)
    assert cluster.orders == orders


@pytest.mark.parametrize("peers", [(), ("n2",)])
def test_of_the_rollouts_a_plain_undo_takes_only_a_local_rollout(undo, peers):
    job = rollout()._replace(work=rollout().work._replace(peers=peers))
    cluster = FakeCluster(runs=(stored_run(RunState.DONE, NEW, job),))
    undo(cluster, f"--yes {NEW}")
    assert cluster.orders == ([f"undo {NEW}"] if peers else [])
