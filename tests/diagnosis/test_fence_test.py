"""Which calls --probe-fencing makes, and what follows from the answers."""

from types import SimpleNamespace

import pytest

from hadoctor.cli import main
from hadoctor.collect.probe.fencing.plugs import PlugSurvey
from hadoctor.collect.probe.world import CommandResult
from hadoctor.collect.remote.agent import plugs as agent
from hadoctor.facts.fence_verdicts import fence_verdicts
from hadoctor.facts.node.fencing import FenceDevices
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


def survey(crm, answers, examined=("n1", "n2", "n3")):
    """Returns the calls and the verdicts. `answers` has those that are not "on", by device, asker or plug."""
    pacemaker, calls = configuration(f"{crm}\nproperty stonith-enabled=true"), []

    def call(asker, question):
        keys = question.device, asker, question.plug
        calls.append(" ".join(keys))
        state = next((answers[key] for key in keys if key in answers), ON)
        if state is None:
            raise ConnectionError("lost")
        return state, "why"

    fencer = FenceDevices(("a", "b"))
    plugs = PlugSurvey(pacemaker, STATE, dict.fromkeys(examined, fencer), call).run()
    verdicts = fence_verdicts(facts_of([pacemaker, STATE, fencer._replace(plugs=plugs)]))
    return calls, [verdict.state for verdict in verdicts]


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
        ("", "<r/>", (FAILED, "*** is wrong")),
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
    result = CommandResult(2, "", "from pipes import quote\n12:00 ERROR: sesame is wrong\n")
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
