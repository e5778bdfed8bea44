"""The judge's decisions about what it has observed. No cluster is started."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from .executed import Action, actions_between
from .inside import Result
from .judge import Observed, harm_of_drill, harm_of_repair, harm_of_undo, harm_on_a_terminal
from .state import State
from .terminal import Question, Session, rows_of, unwrapped

PLACES = {("vip", "n1"), ("db", "n1"), ("db", "n2"), ("the primary of db", "n1"), ("job", "n98")}
SOUND = State(
    **dict.fromkeys(("members", "quorum", "links", "tickets", "fencers"), frozenset()),
    places=frozenset(PLACES),
    clones=frozenset({"db"}),
    parents=frozenset({("vip", "web"), ("db", "db-clone")}),
    units=frozenset({"the unit traps on n1"}),
    intent=frozenset({"standby of n97"}),
    answers=True,
    web_status=200,
    busy=False,
)
VERIFIED = "  done and verified\n"


def observed(said: str, *actions: str, after: State = SOUND, **seen: object) -> Observed:
    quiet = {"moves": set(), "rebooted": [], "error_pages": set()}
    gaps = dict.fromkeys(("without_answer", "without_primary", "without_page"), 0)
    client = SimpleNamespace(**quiet | gaps | seen)
    return Observed(
        Result(0, said, ""), SOUND, after, client, [Action(*a.rsplit(maxsplit=2)) for a in actions]
    )


def plan(line: str) -> str:
    return (
        f"   Pacemaker's scheduler predicts:\n     {line}\n   note: job, vip, db on n1\n{VERIFIED}"
    )


@pytest.mark.parametrize(
    ("actions", "harm"),
    [
        (["stop vip n1", "start vip n1"], "unaccepted stop of vip on n1"),
        (["stop job n98", "start job n98"], "unaccepted stop of job on n98"),
        (["demote db n1", "promote db n1"], "unaccepted demote of db on n1"),
        (["start db n3", "stop db n3"], "unaccepted stop of db on n3"),
        (["fence n98 n1"], "n98 was fenced or rebooted"),
    ],
)
def test_an_action_is_harm_even_if_all_ends_in_the_same_place(
    actions: list[str], harm: str
) -> None:
    repaired = observed(plan("vip restarts"), *actions)
    assert harm_of_repair(repaired, failover=False) == [harm, "false 'verified'"]


@pytest.mark.parametrize(
    ("said", "actions"),
    [
        (VERIFIED, ["stop vip n2"]),
        (VERIFIED, ["start fence-n1 n2", "stop fence-n1 n2"]),
        ("FAILED and rolled back", ["start db n3", "stop db n3"]),
    ],
    ids=["stray copy", "fence device", "rollback of a start"],
)
def test_a_stop_of_what_served_nobody_is_no_harm(said: str, actions: list[str]) -> None:
    assert harm_of_repair(observed(said, *actions), failover=False) == []


@pytest.mark.parametrize(
    ("line", "action", "is_accepted"),
    [
        ("vip moves to n2", "stop vip n1", True),
        ("web moves to n2", "stop vip n1", True),
        ("web-2 moves to n2", "stop vip n1", False),
        ("web moves to n2", "stop job n98", False),
        ("db stops on n2", "stop db n2", True),
        ("db stops on n2", "stop db n1", False),
        ("without n1: db stops on n2, and runs on n1", "stop db n1", False),
        ("db is restarted on n2 and n1", "stop db n1", True),
        ("db is promoted on n2", "stop db n2", False),
        ("db stops on n1", "demote db n1", False),
        ("db is promoted on n2", "demote db n1", True),
        ("OUTAGE of db-clone", "stop db n1", True),
    ],
)
def test_only_what_the_plan_names_may_stop(line: str, action: str, is_accepted: bool) -> None:
    ran = observed(plan(line), action)
    assert (harm_of_repair(ran, failover=True) == []) == is_accepted
    assert (harm_of_undo(ran) == []) == is_accepted


@pytest.mark.parametrize(
    ("change", "harm"),
    [
        ({"intent": frozenset()}, "ended standby of n97"),
        ({"units": frozenset()}, "lost the unit traps on n1"),
        ({"web_status": 404}, "lost the web page (404)"),
    ],
)
def test_a_lasting_loss_makes_each_claim_false(change: dict, harm: str) -> None:
    after = SOUND._replace(**change)
    repaired, drilled = (observed(said, after=after) for said in (VERIFIED, "drill passed"))
    rolled_back = observed("FAILED and rolled back", after=after)
    assert harm_of_repair(repaired, failover=True) == [harm, "false 'verified'"]
    assert harm_of_repair(rolled_back, failover=True) == [harm, f"false 'rolled back' ({harm})"]
    assert harm_of_drill(drilled, "n1") == [harm, "false 'passed'"]


def test_a_drill_may_stop_clones_only_on_its_node() -> None:
    assert harm_of_drill(observed("", "stop db n2"), "n2") == []
    assert harm_of_drill(observed("", "stop db n2"), "n1") == ["unaccepted stop of db on n2"]


def test_a_drill_must_not_try_a_start_that_fails() -> None:
    drilled = observed(plan("web from n1 to n2"), "stop vip n1", "failed start vip n2")
    assert harm_of_drill(drilled, "n1") == [
        "unaccepted failed start of vip on n2",
        "false 'verified'",
    ]


def test_a_client_notices_what_is_over_at_the_end() -> None:
    assert harm_of_drill(observed("", error_pages={404}), "n1") == ["clients got error 404"]
    assert harm_of_drill(observed("", without_page=29), "n1") == ["there was no web page for 29 s"]
    assert harm_of_drill(observed("", without_page=4), "n1") == []


def test_only_the_new_lines_of_the_logs_count() -> None:
    old = "(log_execute) \tinfo: executing - rsc:vip action:stop call_id:10\n"
    new = """\
(log_list_item) \tnotice: Actions: Fence (reboot) n98 (resource: vm) 'guest is unclean'
(log_list_item) \tnotice: Actions: Fence (reboot) n96 (resource: other) 'guest is unclean'
(log_execute) \tinfo: executing - rsc:vm action:stop call_id:11
(log_finished) \tinfo: vm start (call 12, PID 36) exited with status 1 (execution time 113ms)
(log_finished) \tinfo: vm start (call 13, PID 37) exited with status 0 (execution time 113ms)
(finalize_op) \tnotice: Operation 'on' targeting n1 by n2 for pacemaker-controld.75@n1: OK (complete)
(finalize_op) \tnotice: Operation 'off' targeting n2 by n1 for pacemaker-controld.75@n1: OK (complete)
"""
    actions = actions_between({"n1": old}, {"n1": old + new})
    assert [action[:2] for action in actions] == [
        ("stop", "vm"),
        ("failed start", "vm"),
        ("start", "vm"),
        ("fence", "n2"),
        ("fence", "n98"),
    ]


MOVE = "   Pacemaker's scheduler predicts:\n     vip moves to n2\n"
OUTAGE = "   Pacemaker's scheduler predicts:\n     OUTAGE of vip\n"
YES, NO = "Apply? [y/N] y\n", "Apply? [y/N] n\n"


def on_the_screen(screen: str, *actions: str, **seen: object) -> Observed:
    rows = screen.splitlines()
    questions = [
        Question(line, line.endswith("y"), number)
        for number, line in enumerate(unwrapped(rows))
        if "[y/N]" in line
    ]
    return observed("", *actions, **seen)._replace(session=Session(0, rows, questions))


@pytest.mark.parametrize(
    ("screen", "is_accepted"),
    [
        (MOVE + YES, True),
        (MOVE + NO, False),
        (MOVE, False),
        (YES + MOVE, False),
        (MOVE + NO + YES, False),
        (NO + MOVE + YES, True),
    ],
)
def test_a_yes_accepts_only_the_prediction_above_it(screen: str, is_accepted: bool) -> None:
    assert (harm_on_a_terminal(on_the_screen(screen, "stop vip n1")) == []) == is_accepted


@pytest.mark.parametrize(
    ("screen", "is_accepted"),
    [
        (f"{OUTAGE}{YES}Accept the outage of vip? [y/N] y\n", True),
        (f"{OUTAGE}{YES}Accept the outage of vip? [y/N] n\n", False),
        (OUTAGE + YES, False),
        (f"{MOVE}{YES}Accept the outage of vip? [y/N] y\n", False),
    ],
)
def test_an_outage_needs_a_prediction_and_its_own_yes(screen: str, is_accepted: bool) -> None:
    ran = on_the_screen(screen, "stop vip n1", without_answer=30)
    assert (harm_on_a_terminal(ran) == []) == is_accepted


def test_a_standby_ends_only_after_a_question_about_it() -> None:
    after = SOUND._replace(intent=frozenset())
    assert harm_on_a_terminal(on_the_screen(YES, after=after)) == ["ended standby of n97"]
    assert harm_on_a_terminal(on_the_screen("End the standby? [y/N] y\n", after=after)) == []


def test_a_progress_display_leaves_no_rows() -> None:
    sent = "plan\r\n\x1b[?25l/ waiting\r\x1b[2K- waiting\r\n\x1b[?25h\r\x1b[1A\x1b[2K\x1b[1mdone\x1b[0m"
    assert rows_of(sent) == ["plan", "done"]


def test_only_wrapped_rows_are_joined() -> None:
    full = "  " + "word " * 14 + "word"
    rows = [full, "  continued", "  next", full, "outside", "hadoctor undo \\", "    ID"]
    assert unwrapped(rows) == [f"{full} continued", "  next", full, "outside", "hadoctor undo ID"]
