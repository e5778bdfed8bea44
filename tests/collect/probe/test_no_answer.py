"""A question without an answer never leads to a silent pass or to a false finding."""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path

import pytest

from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from hadoctor.collect.probe import node
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.stored_unknown import dump_unknown
from hadoctor.report.gaps import unchecked_sentences
from hadoctor.report.layer_status import why_unverified
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.frozen import Frozen

SOUND = Path(__file__).parents[3] / "fixtures" / "worlds" / "healthy-with-firewalld.json"
LATE = Unknown("it did not answer in 5 s", Missing.NO_ANSWER)
DENIED = Unknown("it needs root to be read", Missing.NO_PERMISSION)
FAILURES = {"late": dump_unknown(LATE), "failed": [1, "", "an error"], "garbled": [0, "?", ""]}


@cache
def answers():
    return json.loads(SOUND.read_text())


def with_answer(question, about, answer):
    return Frozen({**answers(), question: {**answers()[question], about: answer}})


class Spy(Frozen):
    def __init__(self):
        super().__init__(answers())
        self.asked = set()

    def _answer(self, question, about):
        self.asked.add((question, about))
        return super()._answer(question, about)


def judged(snapshot):
    return run(node_subjects(snapshot, DEFAULT_TARGETS), select_rules(), DEFAULT_TARGETS)


def said(report):
    return {(one.code, one.finding.message) for one in report.findings}


@pytest.mark.parametrize("failure", [LATE, DENIED], ids=["late", "denied"])
@pytest.mark.parametrize("probe", tuple(node.all_probes()), ids=lambda one: one.name)
def test_a_fact_is_the_same_or_says_what_is_missing(probe, failure):
    spy = Spy()
    whole = probe.ask(spy)
    for question, about in sorted(spy.asked):
        world = with_answer(question, about, dump_unknown(failure))
        watched = FailureRecordingWorld(world)
        fact = watched.run_probe(probe.ask, world)
        # The resolver's silence is a finding of its own.
        if question != "resolve":
            assert fact in (whole, failure) or failure in watched.tolerated_failures, (
                question,
                about,
            )


@pytest.mark.sweep
@pytest.mark.parametrize("failure", FAILURES)
def test_a_command_without_an_answer_adds_no_finding(failure):
    whole = node.probe_node(Frozen(answers())).node
    expected = judged(whole)
    assert not expected.unseen
    for command in answers()["run"]:
        snapshot = node.probe_node(with_answer("run", command, FAILURES[failure])).node
        if snapshot != whole:
            report = judged(snapshot)
            # That corosync or Pacemaker does not answer is a finding of its own.
            new = {code for code, _ in said(report) - said(expected)}
            assert new <= ({"RUN024", "RUN025"} if failure == "late" else set()), command
            assert not report.broken, command
            assert report.unseen or failure != "late", command


@pytest.mark.parametrize("program", ["tc", "ss", "systemctl", "crm_node", "busctl", "firewall-cmd"])
@pytest.mark.parametrize("failure", ["failed", "garbled"])
def test_nonsense_is_not_an_empty_list(program, failure):
    def missing(world):
        facts = node.probe_node(world).node.facts
        unknown = {kind.__name__ for kind in facts if isinstance(facts[kind], Unknown)}
        return unknown | set(facts[Gaps].by_fact)

    usual = missing(Frozen(answers()))
    commands = [one for one in answers()["run"] if one.startswith(f"{program}\0")]
    assert commands
    for command in commands:
        assert missing(with_answer("run", command, FAILURES[failure])) > usual, command


def test_a_slow_firewall_cmd_gets_no_tick():
    world = with_answer("run", "firewall-cmd\0--list-all-zones", FAILURES["late"])
    snapshot = load_facts(dump_facts(node.probe_node(world).node).encode())
    assert snapshot.facts[Gaps] == Gaps({"FirewallUnits": LATE})
    report = judged(snapshot)
    assert why_unverified(report, "firewall") == f"not certain: {LATE.why}"
    assert why_unverified(report, "time") == ""
    assert list(unchecked_sentences(report.unseen)) == [
        f"not checked: parts of the host ({LATE.why})"
    ]


def test_a_command_runs_once_unless_a_probe_repeats_it():
    class Counting(Frozen):
        def run(self, *command, limit=0):
            ran.append(" ".join(command))
            return super().run(*command)

    ran = []
    node.probe_node(Counting(answers()))
    assert ran.count("ip -j addr") == 1
    assert ran.count("corosync-cmapctl -m stats stats.knet.node stats.srp.") == 2
