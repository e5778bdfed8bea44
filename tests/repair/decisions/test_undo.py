"""What `hadoctor undo` chooses, when it refuses, and when it counts as a success."""

from __future__ import annotations

from contextlib import nullcontext

import pytest

from hadoctor.command import commands_in
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import EntryState, Unreadable
from hadoctor.repair.on_node.records import FileRecord
from hadoctor.repair.on_node.reversibility import Reversibility
from hadoctor.repair.permit.consent import StopConsent
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.undo import UndoRun, UndoState, must_ask
from hadoctor.repair.undo_items import UndoItem, undo_items
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.standby import drill_standby
from hadoctor.repair.work.step import Disruption
from tests.repair.tables import table

from .fakes import (
    MOVE,
    NODES,
    OUTAGE,
    FakeCluster,
    FakeOperator,
    FakeSessions,
    journal_entry,
    listed_entry,
    member,
    node_result,
    rollout,
    stored_run,
)

OLD, MIDDLE, NEW = (f"2025010{day}T000000Z-1" for day in (1, 2, 3))
KEPT_OLD, KEPT_NEW = listed_entry(OLD), listed_entry(NEW)
DONE_RUN = stored_run(RunState.DONE, MIDDLE)
OBJECTION = Prediction(("n2 is fenced",), objections=("n2 would be fenced",))
MOVES = Prediction(("db moves",), frozenset([MOVE]))
EACH_CHANGE = table(
    "change",
    {"a repair": {"journals": {"n2": [KEPT_OLD]}}, "a rollout": {"runs": (DONE_RUN,)}},
)


def undo(cluster, identity=None, *, answers=None, all_nodes=True, stop=None, unreachable=()):
    """Without `answers`, this is an undo with --yes."""
    results = [node_result(name) for name in NODES]
    sessions = FakeSessions(cluster, results, None if all_nodes else cluster.access)
    consent = StopConsent({name: member(name).facts for name in NODES}, stop) if all_nodes else None
    operator = cluster.operator = FakeOperator(*answers or ())
    run = UndoRun(sessions, consent, operator, cluster.operations, ask=answers is not None)
    outcome = run.undo(identity, unreachable)
    assert operator.answers == []
    return outcome


@table(
    "yes, has_terminal, asks",
    {
        "on a terminal": (False, True, True),
        "on a terminal with --yes": (True, True, False),
        "in a script with --yes": (True, False, False),
    },
)
def test_whether_the_user_is_asked(yes, has_terminal, asks):
    assert must_ask(FakeOperator(present=has_terminal), yes=yes) is asks


def test_a_script_needs_yes():
    with pytest.raises(UsageError, match="--yes"):
        must_ask(FakeOperator(present=False), yes=False)


@table(
    "journals, runs, identity, chosen",
    {
        "the latest": ({"n1": [KEPT_OLD, KEPT_NEW]}, (), None, f"n1:{NEW}"),
        "the latest of all nodes": ({"n1": [KEPT_NEW], "n2": [KEPT_OLD]}, (), None, f"n1:{NEW}"),
        "not one that is undone": (
            {"n1": [KEPT_OLD, listed_entry(NEW, EntryState.UNDONE)]},
            (),
            None,
            f"n1:{OLD}",
        ),
        "one that is stuck": (
            {"n1": [KEPT_OLD, listed_entry(NEW, EntryState.STUCK)]},
            (),
            None,
            f"n1:{NEW}",
        ),
        "a later rollout": ({"n1": [KEPT_OLD]}, (DONE_RUN,), None, MIDDLE),
        "a repair after a rollout": ({"n2": [KEPT_NEW]}, (DONE_RUN,), None, f"n2:{NEW}"),
        "not a rollout that is undone": (
            {"n1": [KEPT_OLD]},
            (stored_run(RunState.UNDONE, MIDDLE),),
            None,
            f"n1:{OLD}",
        ),
        "an unfinished rollout first": ({"n1": [KEPT_NEW]}, (stored_run(identity=OLD),), None, OLD),
        "an ID before an unfinished rollout": (
            {"n1": [KEPT_NEW]},
            (stored_run(identity=OLD),),
            NEW,
            f"n1:{NEW}",
        ),
        "an older ID": ({"n1": [KEPT_OLD, KEPT_NEW]}, (), OLD, f"n1:{OLD}"),
        "an older rollout": ({}, (DONE_RUN, stored_run(RunState.DONE, NEW)), MIDDLE, MIDDLE),
        "an ID with its node": ({"n1": [KEPT_OLD], "n2": [KEPT_OLD]}, (), f"n2:{OLD}", f"n2:{OLD}"),
        "an ID before an unreadable entry": (
            {"n1": [KEPT_OLD, Unreadable(NEW, "damaged")]},
            (),
            OLD,
            f"n1:{OLD}",
        ),
        "an ID although a journal is lost": ({"n1": [KEPT_OLD], "n2": None}, (), OLD, f"n1:{OLD}"),
    },
)
def test_what_is_undone(journals, runs, identity, chosen):
    cluster = FakeCluster(journals=journals, runs=runs)
    outcome = undo(cluster, identity)
    assert cluster.orders == [f"undo {chosen}"]
    assert (outcome.item.name, outcome.state, outcome.succeeded) == (chosen, UndoState.UNDONE, True)


@table(
    "state, arguments, error, why",
    {
        "no repairs": ({}, {}, UsageError, "no repair to undo$"),
        "none on this node": ({"runs": (DONE_RUN,)}, {"all_nodes": False}, UsageError, "--all"),
        "an unknown ID": (
            {"journals": {"n1": [KEPT_OLD]}},
            {"identity": NEW},
            UsageError,
            "--list",
        ),
        "an ID of two nodes": (
            {"journals": {"n1": [KEPT_OLD], "n2": [KEPT_OLD]}},
            {"identity": OLD},
            UsageError,
            f"n1:{OLD} or n2:{OLD}",
        ),
        "the latest is unreadable": (
            {"journals": {"n1": [KEPT_OLD, Unreadable(NEW, "damaged")]}},
            {},
            RefusedError,
            "damaged",
        ),
        "a node does not answer": (
            {"journals": {"n1": [KEPT_OLD]}},
            {"unreachable": ["n3"]},
            RefusedError,
            "may be on n3",
        ),
        "a node cannot be locked": (
            {"journals": {"n1": [KEPT_OLD]}, "unlockable": ("n2",)},
            {},
            RefusedError,
            "may be on n2",
        ),
        "a journal is lost": (
            {"journals": {"n1": [KEPT_OLD], "n2": None}},
            {},
            RefusedError,
            "may be on n2",
        ),
        "this node cannot be locked": (
            {"unlockable": ("n1",)},
            {"identity": OLD, "all_nodes": False},
            RefusedError,
            "no answer",
        ),
    },
)
def test_an_unclear_choice_undoes_nothing(state, arguments, error, why):
    cluster = FakeCluster(**state)
    with pytest.raises(error, match=why):
        undo(cluster, **arguments)
    assert cluster.orders == []


def test_a_standby_that_a_drill_has_held_is_the_latest_change_and_names_the_next_step():
    drill = listed_entry(NEW, EntryState.APPLIED)
    standby = drill_standby("n2", ("n1", "n2"), ("db",))
    drill = drill._replace(entry=drill.entry._replace(standby=standby))
    cluster = FakeCluster(journals={"n1": [KEPT_OLD, drill]}, answer=Status.HELD)
    with pytest.raises(RefusedError) as refusal:
        undo(cluster)
    assert cluster.orders == [f"undo n1:{NEW}"]
    assert commands_in(refusal.value.args[0]) == [
        f"hadoctor undo n1:{NEW}",
        "hadoctor diagnose --fix",
    ]


def test_a_node_that_is_lost_before_the_prediction_undoes_nothing():
    cluster = FakeCluster(journals={"n2": [KEPT_OLD]}, silent=("n2",))
    with pytest.raises(RefusedError, match="n2"):
        undo(cluster)
    assert cluster.orders == []


@table(
    "title, node, description",
    {
        "this node": ("start sbd", "", "start sbd"),
        "another node": ("start sbd", "n2", "start sbd on n2"),
        "a title with its node": ("install the key on n2", "n2", "install the key on n2"),
    },
)
def test_the_question_names_the_node(title, node, description):
    assert UndoItem(OLD, title, "kept", node).description == description


def test_the_order_of_a_journal_counts_within_one_second():
    journal = [listed_entry(f"20250101T000000Z-{number}") for number in (9, 10)]
    assert undo(FakeCluster(journals={"n1": journal})).item.identity == journal[-1].identity


def test_a_repair_is_undone_even_if_a_part_of_it_stays():
    entry = KEPT_OLD._replace(reversibility=Reversibility(("sbd keeps running",), True))
    cluster = FakeCluster(journals={"n1": [entry]})
    undo(cluster)
    assert cluster.orders == [f"undo n1:{OLD}"]


@pytest.mark.parametrize("is_copy", [True, False])
def test_the_undo_of_a_copied_file_warns_before_the_question(is_copy):
    file = FileRecord("/etc/corosync/authkey", None, "digest")
    entry = KEPT_OLD.entry._replace(records=(file,), cures=() if is_copy else KEPT_OLD.entry.cures)
    cluster = FakeCluster(journals={"n2": [KEPT_OLD._replace(entry=entry)]})
    assert undo(cluster, answers=[False]).state is UndoState.DECLINED
    ((planned, _),) = cluster.operator.notes
    assert (planned.node, planned.item.copied_file) == ("n2", file if is_copy else None)


def test_this_node_alone_undoes_only_its_own_repairs():
    journals = {"n1": [KEPT_OLD], "n2": [KEPT_NEW]}
    cluster = FakeCluster(journals=journals, runs=(stored_run(identity=MIDDLE),))
    assert undo(cluster, all_nodes=False).item.name == OLD
    assert cluster.orders == [f"undo n1:{OLD}"]


@table(
    "journal, identity, orders, state, succeeded",
    {
        "an older repair is undone instead": (
            [KEPT_OLD, listed_entry(NEW, reversible=False)],
            None,
            [f"undo n1:{OLD}"],
            UndoState.UNDONE,
            False,
        ),
        "it is named": (
            [KEPT_OLD, listed_entry(NEW, reversible=False)],
            NEW,
            [],
            UndoState.IRREVERSIBLE,
            False,
        ),
        "an older release has listed it as undone": (
            [listed_entry(NEW, EntryState.UNDONE, reversible=False)],
            NEW,
            [],
            UndoState.IRREVERSIBLE,
            False,
        ),
        "it is undone already": (
            [listed_entry(NEW, EntryState.UNDONE)],
            NEW,
            [],
            UndoState.ALREADY_UNDONE,
            True,
        ),
    },
)
def test_a_repair_that_cannot_be_undone(journal, identity, orders, state, succeeded):
    cluster = FakeCluster(journals={"n1": journal})
    outcome = undo(cluster, identity)
    assert (cluster.orders, outcome.state, outcome.succeeded) == (orders, state, succeeded)
    assert outcome.item.identity == (OLD if orders else NEW)
    skipped = [note[0].identity for note in cluster.operator.notes if isinstance(note[0], UndoItem)]
    assert skipped == ([] if succeeded else [NEW])


@EACH_CHANGE
@pytest.mark.parametrize("answer", [True, False])
def test_the_answer_decides(change, answer):
    cluster = FakeCluster(**change, prediction=MOVES)
    outcome = undo(cluster, answers=[answer])
    assert (bool(cluster.orders), outcome.succeeded) == (answer, answer)
    assert outcome.state is (UndoState.UNDONE if answer else UndoState.DECLINED)
    planned, is_asked = cluster.operator.notes[0]
    assert (planned.prediction, is_asked) == (MOVES, True)


@EACH_CHANGE
@pytest.mark.parametrize("answers", [None, []], ids=["--yes", "a terminal"])
def test_an_objection_of_the_gate_cannot_be_overridden(change, answers):
    cluster = FakeCluster(**change, prediction=OBJECTION)
    with pytest.raises(RefusedError, match="n2 would be fenced"):
        undo(cluster, answers=answers)
    assert cluster.orders == []


def test_a_script_accepts_a_jump_of_the_clock_only_by_naming_the_repair():
    cluster = FakeCluster(
        journals={"n2": [KEPT_OLD]}, prediction=Prediction(risks=(Risk("it may jump"),))
    )
    with pytest.raises(RefusedError, match=f"it may jump.*{OLD}"):
        undo(cluster)
    assert cluster.orders == []
    assert undo(cluster, OLD).succeeded


def test_the_gate_judges_a_repair_again_after_the_answer():
    cluster = FakeCluster(journals={"n2": [KEPT_OLD]})

    def answer_late():
        cluster.prediction = OBJECTION
        return True

    with pytest.raises(RefusedError):
        undo(cluster, answers=[answer_late])
    assert cluster.orders == []
    assert cluster.judged == [("n2", KEPT_OLD.entry.cures, (("undo", OLD),))] * 2


@table(
    "state, disruption, answers, allowed",
    {
        "with --yes": (RunState.DONE, Disruption.RESTART, None, False),
        "with a confirmation": (RunState.DONE, Disruption.RESTART, [True], True),
        "the rollout moved resources too": (RunState.DONE, Disruption.FAILOVER, None, True),
        "the rollout is unfinished": (RunState.RUNNING, Disruption.RESTART, None, True),
    },
)
def test_an_undo_that_moves_a_resource(state, disruption, answers, allowed):
    run = stored_run(state, job=rollout("a", disruption))
    cluster = FakeCluster(runs=(run,), prediction=MOVES, losses=(MOVE,))
    if allowed:
        assert undo(cluster, answers=answers).succeeded
    else:
        with pytest.raises(RefusedError, match="db moves"):
            undo(cluster, answers=answers)
    assert cluster.approvals == ([Approval(Disruption.FAILOVER, MOVES.losses)] if allowed else [])


@table(
    "answers, stop, allowed",
    {
        "--yes": (None, None, False),
        "--yes with the name": (None, "web", True),
        "the name is typed": ([True, "web"], None, True),
        "yes is typed instead": ([True, "y"], None, False),
    },
)
def test_an_undo_that_stops_all_nodes_needs_the_name_of_the_cluster(answers, stop, allowed):
    cluster = FakeCluster(runs=(stored_run(RunState.DONE, job=rollout(stops=NODES)),))
    if allowed:
        assert undo(cluster, answers=answers, stop=stop).succeeded
    else:
        with pytest.raises(RefusedError):
            undo(cluster, answers=answers, stop=stop)
    assert bool(cluster.orders) == allowed


@table(
    "answer, why, state",
    {
        "a part of a repair remains": (Status.UNDONE, "it keeps running", UndoState.PARTLY_UNDONE),
        "a repair is stuck": (Status.STUCK, "it has changed", UndoState.FAILED),
        "the node is lost": (Status.LOST, "no answer", UndoState.LOST),
        "a part of a rollout remains": (RunState.UNDONE, "it runs", UndoState.PARTLY_UNDONE),
        "a rollout is stuck": (RunState.STUCK, "it has changed", UndoState.FAILED),
        "a rollout is interrupted": (RunState.UNDOING, "a signal", UndoState.FAILED),
    },
)
def test_an_incomplete_undo_is_not_a_success(answer, why, state):
    cluster = FakeCluster(
        journals={"n1": [KEPT_OLD]}, runs=(DONE_RUN,), answer=answer, why=why, losses=(OUTAGE,)
    )
    outcome = undo(cluster, OLD if isinstance(answer, Status) else MIDDLE)
    assert outcome.state is state
    assert why in outcome.why
    assert outcome.regressions == (() if state is UndoState.LOST else (OUTAGE.text,))
    assert not outcome._replace(regressions=()).succeeded


@table(
    "identity, answer",
    {"a repair": (OLD, Status.UNCHANGED), "a rollout": (MIDDLE, RunState.REFUSED)},
)
def test_the_node_may_refuse(identity, answer):
    cluster = FakeCluster(journals={"n1": [KEPT_OLD]}, runs=(DONE_RUN,), answer=answer, why="newer")
    with pytest.raises(RefusedError, match="newer"):
        undo(cluster, identity)


@EACH_CHANGE
@table(
    "prediction, loss, succeeded",
    {
        "an unpredicted move": (Prediction(), MOVE, False),
        "an unpredicted outage": (MOVES, OUTAGE, False),
        "a move of another resource in a failover": (MOVES, MOVE._replace(subject="ip"), True),
        "a predicted outage": (Prediction(("",), frozenset([OUTAGE]), (OUTAGE,)), OUTAGE, True),
    },
)
def test_an_undo_that_does_unpredicted_harm_is_not_a_success(change, prediction, loss, succeeded):
    outcome = undo(FakeCluster(**change, prediction=prediction, losses=(loss,)), answers=[True])
    assert (outcome.state, outcome.succeeded) == (UndoState.UNDONE, succeeded)
    assert outcome.regressions == (() if succeeded else (loss.text,))


def test_an_outage_during_the_undo_of_a_rollout_must_end_with_it():
    prediction = Prediction(losses=frozenset([OUTAGE]))
    cluster = FakeCluster(runs=(DONE_RUN,), prediction=prediction, losses=(OUTAGE,))
    assert undo(cluster, answers=[True]).regressions == (OUTAGE.text,)


def test_the_user_learns_of_interrupted_repairs_and_of_lost_nodes():
    entry = journal_entry(NEW, EntryState.UNDONE)
    cluster = FakeCluster(
        journals={"n1": [KEPT_OLD]}, recovered={"n1": (entry,)}, unlockable=("n2",)
    )
    undo(cluster, OLD)
    assert cluster.operator.notes[:2] == [("n1", entry), ("n2", "no answer")]


@table(
    "record, words",
    {
        "kept": (KEPT_OLD, f"kept repair {OLD}"),
        "rolled back": (
            listed_entry(OLD, EntryState.UNDONE, why="no"),
            f"undone repair {OLD} (no)",
        ),
        "irreversible, whatever the journal says": (
            listed_entry(OLD, EntryState.UNDONE, reversible=False, why="no"),
            f"kept repair {OLD} (cannot be undone; no)",
        ),
        "still running": (
            listed_entry(OLD, EntryState.APPLYING, reversible=False),
            f"applying repair {OLD}",
        ),
        "damaged": (Unreadable(OLD, "damaged"), "unknown cannot be read: damaged"),
    },
)
def test_the_list_shows_the_state_of_a_repair(record, words):
    (item,) = undo_items({"n1": [record]}, ())
    assert str(item).split() == [f"n1:{OLD}", *words.split()]


@table(
    "run, words",
    {
        "done": (DONE_RUN, f"done {MIDDLE}"),
        "stuck": (stored_run(RunState.STUCK, MIDDLE, why="no"), f"stuck {MIDDLE} (no)"),
        "doubtful": (
            stored_run(identity=MIDDLE, why="no", why_blocked="?"),
            f"unfinished {MIDDLE} (?)",
        ),
    },
)
def test_the_list_shows_the_state_of_a_rollout(run, words):
    (item,) = undo_items({}, [run])
    assert str(item).split() == [MIDDLE, *words.split()]


def test_the_undo_of_a_rollout_with_an_outage_needs_its_id():
    run = stored_run(RunState.DONE, job=rollout("a", Disruption.FAILOVER))
    cluster = FakeCluster(runs=(run,), prediction=Prediction(losses=frozenset([OUTAGE])))
    with pytest.raises(RefusedError, match="specify the repair"):
        undo(cluster)
    assert undo(cluster, run.identity).succeeded


@table(
    "state, is_refused",
    {
        "a finished rollout": (RunState.DONE, True),
        "one that is half done": (RunState.RUNNING, False),
    },
)
def test_the_restarts_of_an_undo_end_no_standby(state, is_refused):
    cluster = FakeCluster(runs=(stored_run(state, MIDDLE),), lost_modes=OBJECTION)
    with pytest.raises(RefusedError) if is_refused else nullcontext():
        undo(cluster, MIDDLE)
    assert cluster.orders == ([] if is_refused else [f"undo {MIDDLE}"])
