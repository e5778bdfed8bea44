"""Which calls --probe-fencing makes, and what follows from the answers."""

from types import SimpleNamespace

import pytest

from hadoctor.cli import main
from hadoctor.collect.probe.fencing.plugs import PlugSurvey
from hadoctor.collect.probe.world import CommandResult
from hadoctor.collect.remote.agent import plugs as agent
from hadoctor.facts.breaches.fencing import check_fencing
from hadoctor.facts.fence_verdicts import fence_verdicts
from hadoctor.facts.node.fencing import Coverage, FenceDevices
from hadoctor.facts.node.plugs import PlugAnswer, PlugState
from tests.rules.test_same_thing_twice import count
from tests.scheduler.plan.votes import cluster

from .test_stop_answer import FENCED, NO, UNKNOWN, YES, ask, configuration, facts_of

__all__ = ["ask"]
ON, OFF, FAILED, SKIPPED, NO_TEST = PlugState
STATE = cluster(3)._replace(fencing_enabled=True)
A = "primitive a stonith:fence_virsh params pcmk_host_list=n1"
BOTH = f"{A}\nprimitive b stonith:fence_virsh params pcmk_host_list=n1\n"
SHARED = 'primitive a stonith:fence_virsh params pcmk_host_map="n1:1,4;n2:2;n3:3"'


def survey(*arguments, **options):
    calls, facts = calls_and_facts(*arguments, **options)
    return calls, [verdict.state for verdict in fence_verdicts(facts)]


def calls_and_facts(crm, answers, examined=("n1", "n2", "n3"), coverage=()):
    """`answers` has those that are not "on", by device, asker or plug."""
    pacemaker, calls = (
        configuration(f"{crm}\nproperty stonith-enabled=true cluster-infrastructure=corosync"),
        [],
    )

    def call(asker, question):
        keys = question.device, asker, question.plug
        calls.append(" ".join(keys))
        state = next((answers[key] for key in keys if key in answers), ON)
        if state is None:
            raise ConnectionError("lost")
        return state, "why"

    fencer = FenceDevices(("a", "b"), coverage)
    plugs = PlugSurvey(pacemaker, STATE, dict.fromkeys(examined, fencer), call).run()
    return calls, facts_of([pacemaker, STATE, fencer._replace(plugs=plugs)])


@pytest.mark.parametrize(
    ("crm", "answers", "state"),
    [
        (BOTH, {"a": FAILED}, ON),
        (BOTH, {"b": OFF}, OFF),
        (BOTH, {"a": FAILED, "b": NO_TEST}, NO_TEST),
        (BOTH + "fencing_topology n1: a,b", {"b": FAILED}, FAILED),
        (BOTH + "fencing_topology n1: a b", {"a": FAILED}, ON),
        (BOTH + "fencing_topology n1: a", {"b": OFF}, ON),
        (BOTH + "fencing_topology attr:rack=1 a,b", {"b": FAILED}, SKIPPED),
        (A, {"n3": FAILED}, ON),
        (A + "\nlocation l a -inf: n2", {"n3": FAILED}, FAILED),
        (A + " port=own", {"own": OFF}, OFF),
        (SHARED, {"4": OFF}, OFF),
    ],
)
def test_levels_bans_and_plugs_count(crm, answers, state):
    assert survey(crm, answers)[1][0] is state


@pytest.mark.parametrize(
    ("crm", "state"),
    [
        ("primitive a stonith:external/sbd", NO_TEST),
        (A + " pcmk_host_argument=action", NO_TEST),
        (A + " params rule #uname eq n2 ip=x", NO_TEST),
        (A + " meta target-role=Stopped", FAILED),
        (A + " privlvl=user", FAILED),
        (SHARED + " plug=9", FAILED),
    ],
)
def test_these_devices_are_not_asked(crm, state):
    calls, states = survey(crm, {})
    assert (calls, states[0]) == ([], state)


@pytest.mark.parametrize(("answer", "state"), [(FAILED, FAILED), (None, SKIPPED)])
def test_the_first_failure_ends_the_test_on_all_nodes(answer, state):
    assert survey(SHARED, {"a": answer}) == (["a n2 1"], [state, SKIPPED, SKIPPED])


FIXED = "primitive b stonith:fence_virsh params port=n2"
ALL_LISTED = tuple(Coverage(name, ("a", "b")) for name in ("n1", "n2", "n3"))
ONE_LISTED = Coverage("n1", ("a",)), Coverage("n2", ("a", "b")), Coverage("n3", ("a",))


@pytest.mark.parametrize(
    ("crm", "coverage", "states"),
    [
        (FIXED, ALL_LISTED, [FAILED, ON, FAILED]),
        (FIXED, ONE_LISTED, [ON, ON, ON]),
        (FIXED.replace("virsh", "xvm"), ALL_LISTED, [FAILED, ON, FAILED]),
        (FIXED + " pcmk_host_list=n2", (), [ON, ON, ON]),
        (FIXED + "-vm pcmk_host_list=n1,n2", (), [FAILED, FAILED, ON]),
        (FIXED + "\nfencing_topology n1: a n2: b n3: a", ALL_LISTED, [ON, ON, ON]),
    ],
)
def test_no_sound_device_makes_up_for_a_fixed_plug_that_serves_two_nodes(crm, coverage, states):
    assert survey(f"{SHARED}\n{crm}", {}, coverage=coverage)[1] == states


def test_a_fixed_plug_is_not_trusted_if_the_fencer_gave_no_list():
    assert survey(FIXED, {})[1] == [SKIPPED, ON, SKIPPED]


def test_a_device_that_once_failed_is_not_tried(monkeypatch):
    monkeypatch.setattr("hadoctor.collect.probe.fencing.plugs.failed_resources", lambda _: {"a"})
    assert survey(SHARED, {}) == ([], [SKIPPED] * 3)


@pytest.mark.parametrize(
    ("answers", "text"),
    [
        ({"4": FAILED}, "n1 cannot be fenced: 'a' on n2: why (plug '4')"),
        ({"2": OFF, "3": OFF}, "n2 and n3 cannot be fenced: 'a' on n1: the plug '2' is off"),
    ],
)
def test_one_device_gives_one_error_that_names_the_plug(answers, text):
    (breach,) = check_fencing(calls_and_facts(SHARED, answers)[1])
    assert breach.text.startswith(text)


def test_only_the_proxies_of_the_fencer_are_passed_on():
    environ = b"https_proxy=http://p:3128\0NO_PROXY=a=b\0LD_PRELOAD=x\0"
    assert agent.proxy_variables(environ) == {"https_proxy": "http://p:3128", "NO_PROXY": "a=b"}


def test_a_node_does_not_ask_about_itself():
    assert survey(SHARED, {}, ["n1"]) == (["a n1 2", "a n1 3"], [SKIPPED, ON, ON])


@pytest.mark.parametrize(
    ("state", "answer"), [(ON, YES), (OFF, NO), (FAILED, NO), (SKIPPED, UNKNOWN), (NO_TEST, YES)]
)
def test_the_plug_decides_about_a_stop(ask, state, answer):
    known = configuration(FENCED), FenceDevices(plugs=(PlugAnswer("n1", "fence", "n2", state),))
    assert ask(STATE, "n1", *known).answer is answer
    assert ask(STATE._replace(fencing_enabled=False), "n1", *known).answer is YES


@pytest.mark.parametrize(
    ("other", "history", "answer"),
    [
        ("", "<r/>", (FAILED, "*** is wrong at http://***@proxy")),
        ('unclean="true"', "<r/>", (SKIPPED, "n3 is unclean")),
        ("", '<r><fence_event status="pending"/></r>', (SKIPPED, "a fencing is pending")),
        ("", "", (SKIPPED, "it is unknown whether a fencing is pending")),
    ],
)
def test_the_node_yields_to_fencing_and_keeps_its_password(monkeypatch, other, history, answer):
    outputs = {
        "cibadmin": '<cib><nvpair id="p" value="lrm://"/></cib>',
        "crm_mon": f'<r><nodes><node name="n1" online="true"/><node name="n3" {other}/></nodes></r>',
        "stonith_admin": history,
    }
    world = SimpleNamespace(
        run=lambda name, *_, limit: CommandResult(0, outputs[name], ""), read=lambda _: b"sesame\n"
    )
    result = CommandResult(
        2, "", "from pipes import quote\n12:00 ERROR: sesame is wrong at http://me:p@ss@proxy\n"
    )
    monkeypatch.setattr(agent, "call_agent", lambda *_: agent.read_answer(result))
    assert agent.plug_status(world, "a", "fence_virsh", {"passwd": "p"}, "n1", "1", 1) == answer


@pytest.mark.parametrize(
    "command",
    [
        "diagnose --fix",
        "diagnose --fix-cluster",
        "diagnose --wait 0",
        "diagnose --watch",
        "diagnose --format prometheus",
        "diagnose --output nagios=file",
        "diagnose file",
        "plan --stop n1 --against file",
        "plan file",
        "show config",
    ],
)
def test_files_and_loops_cause_no_call(command, capsys):
    with pytest.raises(SystemExit, match="2"):
        main([*command.split(), "--probe-fencing"])
    assert "--probe-fencing" in capsys.readouterr().err


@pytest.mark.parametrize(("level", "errors"), [("user", 1), ("CALLBACK", 1), ("operator", 0)])
def test_a_level_that_may_not_switch(level, errors):
    assert count("FEN008", f"primitive b stonith:fence_ipmilan params privlvl={level}\n") == errors
