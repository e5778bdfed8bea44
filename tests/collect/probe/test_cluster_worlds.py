"""The output of nodes in real clusters, recorded by `Recorder`, and the resulting findings."""

from __future__ import annotations

import json
from itertools import count
from pathlib import Path

import pytest

from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.saved_facts import saved_kinds
from hadoctor.collect.probe import node
from hadoctor.collect.probe.pacemaker import CRM_MON
from hadoctor.engine import Report
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts.node.gaps import IN_TRANSITION
from hadoctor.facts.serialize import dump, load
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.frozen import Frozen

FOLDER = Path(__file__).parents[3] / "fixtures" / "nodes"
RULES = ("RUN001", "RUN002", "RUN003", "RUN004", "RUN005", "RUN006", "RUN007", "RUN008")
# By default: three nodes with two links, corosync 3.1.7 and Pacemaker 2.1.5.
FOUND = {
    "sound": set(),
    # A link down, a changed file, a missing agent, a resource banned from all nodes, a failed
    # fencing.
    "trouble": {"RUN003", "RUN005", "RUN006", "RUN008"},
    "unclean": {"RUN003", "RUN004", "RUN006", "RUN008"},
    "partition": {"RUN002", "RUN004", "RUN006", "RUN008"},
    # The address of another node's resource, added manually.
    "vip": {"RUN006", "RUN007", "RUN008"},
    "blocked": {"RUN003", "RUN004", "RUN006", "RUN008"},
    # corosync was killed.
    "killed": {"RUN001"},
    # Two nodes with udpu, one of them switched off.
    "waiting": {"RUN002", "RUN004"},
    # A quorum device whose server does not answer.
    "device": {"RUN004"},
    # udp, with a local address that is on no interface.
    "hanging": {"RUN001"},
}


def world(name: str) -> Frozen:
    return Frozen(json.loads((FOLDER / f"cluster-{name}.json").read_text(encoding="utf-8")))


def report(name: str) -> Report:
    asked = node.probe_node(world(name))
    return run(node_subjects(asked.node, DEFAULT_TARGETS), select_rules(), DEFAULT_TARGETS)


@pytest.mark.parametrize("name", FOUND)
def test_what_the_rules_say(name: str) -> None:
    found = report(name)
    assert not found.broken
    assert {r.group or r.code for r in found.findings if r.within(RULES)} == FOUND[name]


@pytest.mark.parametrize("name", FOUND)
def test_facts_survive_being_saved(name: str) -> None:
    facts = node.probe_node(world(name)).node.facts
    for kind in saved_kinds():
        if kind in facts:
            saved = json.loads(json.dumps(dump(facts[kind])))
            assert load(kind, saved) == facts[kind], kind


def named(name: str, code: str) -> list[tuple[str, set[str]]]:
    """The findings of a group or a rule, with the names of what they are about."""
    found = (r for r in report(name).findings if r.within((code,)))
    return [(r.code, {thing.name for thing in r.finding.about}) for r in found]


def test_the_cause_is_named() -> None:
    assert named("hanging", "RUN001") == [("RUN024", {"corosync"})]
    assert [code for code, _ in named("killed", "RUN001")] == ["RUN017"]
    assert named("partition", "RUN029") == [("RUN029", {"n1", "n3", "0", "1"})]
    assert named("waiting", "RUN029") == [("RUN029", {"n2", "0"})]
    assert named("trouble", "RUN005") == [("RUN073", {"n2", "n3", "1"})]


def test_a_difference_is_shown_where_it_is_written() -> None:
    (found,) = [r.finding for r in report("trouble").findings if r.code == "RUN061"]
    assert found.at.source.name == "/etc/corosync/corosync.conf"
    assert found.at.text == "9000"
    assert "'5000'" in found.message


@pytest.mark.parametrize("moment", [0, 2], ids=["before the probes", "after them"])
def test_an_address_that_is_moving_is_not_a_duplicate(moment: int, monkeypatch) -> None:
    """crm_mon and ip answer at different moments."""
    moving, calls = world("vip"), count()
    recorded = moving.run

    def answer(*command, **limit):
        differs = command == CRM_MON and next(calls) == moment
        return (world("sound").run if differs else recorded)(*command, **limit)

    monkeypatch.setattr(moving, "run", answer)
    found = run(
        node_subjects(node.probe_node(moving).node, DEFAULT_TARGETS),
        select_rules(),
        DEFAULT_TARGETS,
    )
    assert "RUN007" not in {one.code for one in found.findings}
    assert IN_TRANSITION in [one.why for one in found.unseen]
