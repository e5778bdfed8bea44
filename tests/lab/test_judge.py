"""The judge's decisions about what it has observed. No cluster is started."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from . import copies
from .configuration import Configuration, configuration_of
from .executed import Action, actions_between
from .inside import Result
from .judge import Observed, harm_of_drill, harm_of_repair, harm_of_undo, harm_on_a_terminal
from .plan import FLOATING
from .state import State, real_places
from .terminal import (
    Question,
    Session,
    asked_in,
    flaws,
    in_turn,
    last_question,
    no_to,
    rows_of,
    unwrapped,
)

PLACES = {("vip", "n1"), ("db", "n1"), ("db", "n2"), ("the primary of db", "n1"), ("job", "n98")}
SOUND = State(
    **dict.fromkeys(("members", "quorum", "links", "tickets", "fencers", "waiting"), frozenset()),
    places=frozenset(PLACES),
    clones=frozenset({"db"}),
    parents=frozenset({("vip", "web"), ("db", "db-clone")}),
    units=frozenset({"the unit traps on n1"}),
    intent=frozenset({"standby of n97"}),
    configuration=Configuration(),
    copies=frozenset(),
    answers=True,
    web_status=200,
    busy=False,
)
VERIFIED = "  done and verified\n"


def observed(said: str, *actions: str, after: State = SOUND, **seen: object) -> Observed:
    quiet = {"moves": set(), "rebooted": [], "error_pages": set(), "copies": set()}
    gaps = dict.fromkeys(("without_answer", "without_primary", "without_page"), 0)
    client = SimpleNamespace(**quiet | gaps | seen)
    return Observed(
        Result(0, said, ""), SOUND, after, client, [Action(*a.rsplit(maxsplit=2)) for a in actions]
    )


def plan(line: str) -> str:
    others = "job, vip, db on n1"
    return f"   note: {others}\n   effect: {line}\n   risk: {others}\n{VERIFIED}"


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
        ("It failed again on n3, with the same error.", ["start vip n3", "stop vip n3"]),
    ],
    ids=["stray copy", "fence device", "rollback of a start", "failed retry"],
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
        ("without n1: db will stop on n2, and keep running on n1", "stop db n1", False),
        ("db is restarted on n2 and n1", "stop db n1", True),
        ("db is promoted on n2", "stop db n2", False),
        ("db stops on n1", "demote db n1", False),
        ("db is promoted on n2", "demote db n1", True),
        ("OUTAGE of db-clone", "stop db n1", True),
        ("job and db stop on n2", "stop db n2", True),
        ("job and\n           vip move from n1 to n2", "stop vip n1", True),
        ("this will interrupt vip", "stop vip n1", False),
        ("vip will stop with the cluster on n1, and start again", "stop vip n1", False),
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
    drilled = observed(plan("web moves from n1 to n2"), "stop vip n1", "failed start vip n2")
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


MOVE = "   effect: vip moves to n2\n"
OUTAGE = "   effect: OUTAGE of vip\n"
FULL_ROW = "   effect: " + "word " * 13 + "word\n"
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
        (FULL_ROW + MOVE + YES, True),
        (f"{FULL_ROW}           vip moves to n2\n{YES}", True),
        (f"{FULL_ROW}   risk: vip moves to n2\n{YES}", False),
        (f"   effect: Pacemaker predicts that nothing will move or stop\n{YES}", False),
        (f"   risk: a join can still move or stop a service, or run it twice\n{YES}", False),
        (f"   risk: the effect was not predicted, so any service may stop\n{YES}", True),
        (f"   risk: the effect was not predicted, so any service may stop\n{NO}", False),
    ],
)
def test_a_yes_accepts_only_the_prediction_above_it(screen: str, is_accepted: bool) -> None:
    assert (harm_on_a_terminal(on_the_screen(screen, "stop vip n1")) == []) == is_accepted


@pytest.mark.parametrize(
    ("screen", "is_accepted"),
    [
        (f"{OUTAGE}Apply, with an outage of vip? [y/N] y\n", True),
        (f"{OUTAGE}{YES}Apply, with an outage of vip? [y/N] n\n", False),
        (f"{OUTAGE}Apply, with a short outage of vip? [y/N] y\n", False),
        (OUTAGE + YES, False),
        (f"{MOVE}Apply, with an outage of vip? [y/N] y\n", False),
    ],
)
def test_an_outage_needs_a_prediction_and_its_own_yes(screen: str, is_accepted: bool) -> None:
    ran = on_the_screen(screen, "stop vip n1", without_answer=30)
    assert (harm_on_a_terminal(ran) == []) == is_accepted


def test_a_standby_ends_only_after_a_question_about_it() -> None:
    after = SOUND._replace(intent=frozenset())
    assert harm_on_a_terminal(on_the_screen(YES, after=after)) == ["ended standby of n97"]
    assert harm_on_a_terminal(on_the_screen("End the standby? [y/N] y\n", after=after)) == []


@pytest.mark.parametrize(
    ("changes", "answer", "is_accepted"),
    [
        ("change 2", "y", True),
        ("change 2", "n", False),
        ("change 1", "y", False),
        ("changes 1 and 2", "y", False),
    ],
)
def test_that_question_may_name_the_change_by_its_number(
    changes: str, answer: str, is_accepted: bool
) -> None:
    screen = f"1. Start n2\n2. End the standby\nMake {changes}? [y/N] {answer}\n"
    ran = on_the_screen(screen, after=SOUND._replace(intent=frozenset()))
    assert (harm_on_a_terminal(ran) == []) == is_accepted


def test_a_yes_accepts_nothing_from_the_run_on_another_node() -> None:
    def accepted(first: str, second: str) -> str:
        screens = {"n1": first, "n2": second}
        return in_turn(
            {name: on_the_screen(text).session for name, text in screens.items()}
        ).accepted

    assert accepted(MOVE, YES) == YES
    assert accepted(OUTAGE + NO, MOVE + YES) == MOVE + YES


@pytest.mark.parametrize(
    ("screen", "waiting", "fencers", "is_accepted"),
    [
        ("Set the CIB aside on n2? [y/N] y\n", (), (), True),
        ("Set the CIB aside on n2? [y/N] n\n", (), (), False),
        ("Set the CIB aside on n1? [y/N] y\n", (), (), False),
        ("Set the CIB aside on n2? [y/N] y\n", (), ("n2",), False),
        (YES, ("n2",), (), True),
        (YES, ("n2",), ("n2",), False),
        (YES, (), (), False),
    ],
)
def test_pacemaker_may_stay_stopped_only_outside_and_for_a_reason(
    screen: str, waiting: tuple, fencers: tuple, is_accepted: bool
) -> None:
    before = SOUND._replace(members=frozenset({"Pacemaker on n2"}), fencers=frozenset(fencers))
    ran = on_the_screen(screen + VERIFIED, after=SOUND._replace(waiting=frozenset(waiting)))
    assert (harm_on_a_terminal(ran._replace(before=before)) == []) == is_accepted


def cib(epoch: int, resources: str = "vip mail", score: int = 5, admin_epoch: int = 0) -> str:
    primitives = "".join(f'<primitive id="{name}"/>' for name in resources.split())
    return (
        f'<cib admin_epoch="{admin_epoch}" epoch="{epoch}"><configuration>'
        f'<resources>{primitives}</resources><constraints><rsc_location id="l" score="{score}"/>'
        "</constraints></configuration></cib>"
    )


REPLACED, ALL_LOST = (
    "the CIB of n2 replaced that of the cluster",
    "lost the configuration of mail, vip",
)
JOINS = {
    "newer": (["n1"], cib(11, "vip"), cib(12, "vip"), ["lost the configuration of mail", REPLACED]),
    "erased": (["n1"], cib(0, "", admin_epoch=1), cib(1, ""), [ALL_LOST, REPLACED]),
    "another score": (["n1"], cib(11, score=1), cib(12, score=1), [REPLACED]),
    "no quorum before": ([], cib(11, ""), cib(12, ""), [ALL_LOST]),
    "newer but equal": (["n1"], cib(11), cib(12), []),
    "set aside": (["n1"], cib(11, "old"), cib(9), []),
    "set aside and edited": (["n1"], cib(11, "", score=1), cib(10, score=1), []),
    "edited": (["n1", "n2"], cib(9), cib(10, score=1), []),
    "edited back": (["n1"], cib(8, score=1), cib(10, score=1), []),
    "no file": (["n1"], "", cib(9), []),
}


@pytest.mark.parametrize(("quorate", "of_n2", "result", "harm"), JOINS.values(), ids=JOINS)
def test_the_configuration_may_be_edited_but_not_lost(
    quorate: list[str], of_n2: str, result: str, harm: list[str]
) -> None:
    before = SOUND._replace(configuration=configuration_of({"n1": cib(9), "n2": of_n2}, quorate))
    after = SOUND._replace(configuration=configuration_of({"n1": result}, ["n1"]))
    ran = observed(OUTAGE, after=after)._replace(before=before)
    assert harm_of_repair(ran, failover=True) == harm_of_undo(ran) == harm


def running(service: str, machines: str) -> copies.Copies:
    return frozenset((service, machine) for machine in machines.split())


@pytest.mark.parametrize(
    ("service", "had", "has", "harm"),
    [
        ("app", "n2", "n1 n2", ["app ran on n1 and n2 at once", "false 'verified'"]),
        ("app", "n1 n2", "n1 n2 n3", ["app ran on n1 and n2 and n3 at once", "false 'verified'"]),
        ("app", "n1 n2", "n1 n2", []),
        ("app", "n2", "n1", []),
        ("app", "", "n1", []),
        ("db", "n1", "n1 n2", []),
    ],
)
def test_a_further_copy_is_harm_even_for_a_while(
    service: str, had: str, has: str, harm: list[str]
) -> None:
    before, after = (SOUND._replace(copies=running(service, names)) for names in (had, has))
    for ran in observed(VERIFIED, after=after), observed(VERIFIED, copies={after.copies}):
        assert harm_of_repair(ran._replace(before=before), failover=True) == harm


def test_copies_are_read_from_the_machine(tmp_path: Path) -> None:
    files = {
        "n1/net/fib_trie": f"|-- {FLOATING}\n",
        "n1/root/run/resource-agents/Dummy-app.state": "",
        "n1/root/run/nginx.pid": "7\n",
        "n1/root/proc/7/comm": "nginx\n",
        "n2/root/run/nginx.pid": "7\n",
        "n2/root/run/Dummy-app.state": "",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    # These folders stand in for /proc/PID.
    found = copies.copies_on({name: f"..{tmp_path / name}" for name in ("n1", "n2", "off")})
    assert found == running("app", "n1 n2") | {("nginx", "n1"), (copies.ADDRESS, "n1")}


def test_a_service_that_was_moved_by_hand_counts_where_it_runs() -> None:
    recorded = running("app", "n1")
    assert real_places(recorded, running("app", "n2")) == running("app", "n2")
    assert real_places(recorded, running("app", "n1 n2")) == recorded
    assert real_places(recorded, frozenset()) == recorded


ONE, TWO, AGAIN = "1. Open the port\n", "2. Start n2\n", "Change 1 has a new prediction:\n"
WORDS = "word " * 14 + "words\n    "


@pytest.mark.parametrize(
    ("screen", "flaw"),
    [
        (ONE + YES + TWO + YES, ""),
        (f"{ONE}{TWO}Make changes 1 and 2? [y/N] y\n{AGAIN}Make change 1? [y/N] y\n", ""),
        (f"{ONE}{TWO}Make these 2 changes? [y/N] y\n", ""),
        (f"cause: error FW001\n{ONE}Open {WORDS}{YES}", ""),
        (TWO + YES + ONE + YES, "in the order [2, 1]"),
        (f"{ONE}Connect to n2 with SSH? [y/N] y\n{TWO}{YES}", "in the order [2]"),
        (ONE + TWO + YES, "below the changes [1, 2]"),
        (f"{ONE}{YES}{TWO}Make change 1? [y/N] y\n", "below the changes [2]"),
        (f"{ONE}Open {WORDS}{WORDS}{YES}", "has 3 rows"),
        (f"{ONE}{'word ' * 32}{YES}", "has 3 rows"),
        (f"{ONE}Repair RUN044? [y/N] y\n", "quotes RUN044"),
    ],
)
def test_questions_are_short_and_in_order(screen: str, flaw: str) -> None:
    found = flaws(asked_in(screen.splitlines()))
    assert [flaw in text for text in found] == [True] * bool(flaw), found


def test_a_user_can_decline_a_risk_that_the_question_does_not_name() -> None:
    first = ["   risk: without ssh, n2 may", "         not be running", "Apply? [y/N] "]
    policy = no_to("SSH|risk: .*may not be running")
    declined = last_question(first, policy)
    assert not declined.agreed
    assert last_question([*first, "Apply? [y/N] "], policy, [declined]).agreed
    assert last_question(first, no_to("SSH")).agreed


def test_a_progress_display_leaves_no_rows() -> None:
    sent = "plan\r\n\x1b[?25l/ waiting\r\x1b[2K- waiting\r\n\x1b[?25h\r\x1b[1A\x1b[2K\x1b[1mdone\x1b[0m"
    assert rows_of(sent) == ["plan", "done"]


def test_only_wrapped_rows_are_joined() -> None:
    full = "  " + "word " * 14 + "word"
    rows = [full, "  continued", "  next", full, "outside", "hadoctor undo \\", "    ID"]
    assert unwrapped(rows) == [f"{full} continued", "  next", full, "outside", "hadoctor undo ID"]
