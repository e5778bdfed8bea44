"""Whole dialogues of `undo` and `drill`, with the real gate. `recorded/undo/` and `recorded/drill/` have
them."""

import re
from contextlib import AbstractContextManager
from pathlib import Path
from types import SimpleNamespace

import pytest

from hadoctor.cli import collector
from hadoctor.cli import undo as undo_command
from hadoctor.collect.probe import machine
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.facts.node.requests import Requests
from hadoctor.repair.drill import drill_permission, drill_start, drill_wait
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.verify import client_requests
from hadoctor.scheduler import simulate
from tests.repair.decisions.fakes import run_command
from tests.repair.drill.examined import DOCUMENTS, snapshots_of, with_findings
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import APP, TWO_NODE, Cluster
from tests.repair.gate.scripted_scheduler import react, script, without
from tests.repair.states import runs
from tests.repair.states.model import Model
from tests.repair.states.state import RESTARTS, RUNS, State
from tests.repair.tables import table

from .records import assert_recorded, record_name

__all__ = ["fake_clock"]
RECORDED = Path(__file__).with_name("recorded")


@pytest.fixture(autouse=True)
def terminal_without_scheduler(monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("NO_COLOR", "1")
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())


def screen(line, answers):
    """Without `answers`, this is the log of a script."""
    typed = answers and "".join(f"{word}\n" for word in answers.split())
    done = run_command(line, typed, echo=True)
    text = re.sub(r"\d{8}T\d{6}Z-all-\w+", "20270103T030000Z-all-5c1b", done.stdout + done.stderr)
    return f"$ hadoctor {line}\n{text}[exit code {done.returncode:d}]\n"


MISSPELT = State(2, ("misspelt key",), True, RUNS, RUNS)
OTHER_KEY = State(2, ("new key",), False, RUNS, RESTARTS)
UNDOS = {
    "a corrected file": (MISSPELT, "--all", "y"),
    "it is declined": (MISSPELT, "--all", "n"),
    "in a script": (MISSPELT, "--all --yes", None),
    "a script without yes": (MISSPELT, "--all", None),
    "a copied key": (OTHER_KEY, "--all", "n"),
}


@table("faults, options, answers", UNDOS)
def test_the_undo_of_a_repair(monkeypatch, request, faults, options, answers):
    runs.connect_to(model := Model(faults), monkeypatch)
    records = {name: {} for name in model.nodes}

    class Agents(runs.Agents):
        """Each run finds the records of the earlier ones."""

        def __init__(self, *arguments):
            super().__init__(*arguments)
            self.records = records

        def __getitem__(self, name):
            return SimpleNamespace(**vars(super().__getitem__(name)), connection=None)

    runs.fix(model, "n1", ssh=True, agents=Agents)
    assert model.is_one_cluster
    results = runs.Diagnoser(model, "n1", is_local=False).poll().snapshots.ssh_results
    survey = SimpleNamespace(node_results=results, unreachable=[])
    # The model keeps no journal of a node, and has no clients.
    unharmed = SimpleNamespace(losses=lambda _: [], outages=(), save_cibs=lambda _: None)
    operations = runs.operations_of(model, Agents, lambda *_: unharmed)
    operations = operations._replace(read_journal=lambda _: [])
    monkeypatch.setattr(undo_command, "poll_all_nodes", lambda *_, **__: survey)
    monkeypatch.setattr(undo_command, "REAL_OPERATIONS", operations)
    assert_recorded(RECORDED / "undo", request, screen(f"undo {options}", answers))


QUORUM_TOOL = "corosync-quorumtool -s -i"
ON_N2 = APP._replace(on="2")


class Pair(AbstractContextManager):
    """Two nodes with app on n1, and the session of the node that runs the drill. On standby, n1 hands app
    over to n2, where it stays."""

    recovered = ()

    def __init__(self, *, lacks_file=False):
        self.cluster = Cluster("12", quorum=TWO_NODE).running(APP)
        self.cluster.on("1", answers={"crm_node -n": "n1"})
        for node in self.cluster.nodes.values():
            votes = node.run(*QUORUM_TOOL.split()).out
            node.answers[QUORUM_TOOL] = f"Total votes: 2\n{votes}"
        if lacks_file:
            self.cluster.on("2", files={DOCUMENTS: None})

    def poll(self, **_):
        return with_findings(snapshots_of(self.cluster, "n1"))

    def begin(self, *_):
        self.cluster.on("1", attributes={"standby": "on"}).running(ON_N2)
        return Result(Status.WAITING)

    def decide(self, objection):
        if not objection:
            return Result(Status.KEPT)
        del self.cluster.nodes["n1"].attributes["standby"]
        return Result(Status.UNDONE)

    def end_drill(self, _result):
        pass

    def __exit__(self, *_):
        pass


DRILLS = {
    "it passes": ({}, "n1", "y"),
    "it is declined": ({}, "n1", "n"),
    "a dry run": ({}, "n1 --dry-run", "n"),
    "in a script": ({}, "n1 --yes", None),
    "the other node lacks a file": ({"lacks_file": True}, "n1", "y"),
    "the standby is kept": ({}, "--keep-standby", "y y"),
}


@table("changes, options, answers", DRILLS)
def test_a_drill(monkeypatch, request, changes, options, answers):
    pair = Pair(**changes)
    node = pair.cluster.nodes["n1"]
    script(monkeypatch, pair.cluster, react(without("n1"), ON_N2))
    monkeypatch.setattr(machine, "Machine", lambda: node)
    monkeypatch.setattr(collector, "Collector", lambda *_, **__: pair)
    monkeypatch.setattr(drill_start, "NodeSession", lambda *_, **__: pair)
    monkeypatch.setattr(drill_permission, "diagnose", lambda *_: pair.poll())
    monkeypatch.setattr(drill_wait, "require_idle", lambda *_: query_cluster(node))
    monkeypatch.setattr(client_requests, "send_requests", lambda *_: Requests())
    assert_recorded(RECORDED / "drill", request, screen(f"drill {options}", answers))


@table("folder, rows", {"undo": ("undo", UNDOS), "drill": ("drill", DRILLS)})
def test_each_record_has_its_dialogue(folder, rows):
    assert {path.stem for path in (RECORDED / folder).iterdir()} == set(map(record_name, rows))
