"""In each state, `diagnose --fix` makes one cluster or shows a way forward. It does no harm, even if it is
cut off after any step, and a second run has nothing to do."""

import pytest

from hadoctor.repair.work.actions import CONF
from tests.repair.fake_clock import fake_clock

from .command import on_a_terminal
from .model import Model
from .properties import assert_one_job_for_each_finding, assert_smallest_edit, texts_of
from .runs import Diagnoser, connect_to
from .state import STATES

__all__ = ["fake_clock"]
pytestmark = pytest.mark.parametrize("state", STATES, ids=str)


@pytest.mark.sweep(
    always=[
        "2 nodes, port on all, n1 runs, n2 runs",
        "2 nodes, port on all, n1 runs, n2 restarts",
        "2 nodes, new key on n2, n1 runs, n2 stops, newer CIB",
    ]
)
def test_with_ssh(state, monkeypatch):
    connect_to(model := Model(state), monkeypatch)
    before = texts_of(model)
    outcome = on_a_terminal(model, "n1", ssh=True)
    assert_one_job_for_each_finding(outcome)
    assert_smallest_edit(model.conf, before, texts_of(model))
    assert (outcome.failed, model.harms, model.is_one_cluster) == (False, set(), True)
    assert not any(node.is_empty for node in model.nodes.values())
    assert on_a_terminal(model, "n2", ssh=True).shown == ()
    for node in model.nodes.values():
        assert (b"two_node: 1" in node.loaded) is (state.size == 2)
        assert b"tokn" not in node.files[CONF]


@pytest.mark.sweep
def test_without_ssh(state, monkeypatch):
    connect_to(model := Model(state), monkeypatch)
    before = texts_of(model)
    outcomes = [on_a_terminal(model, name, ssh=False) for name in state.names]
    for outcome in outcomes:
        assert_one_job_for_each_finding(outcome)
    assert_smallest_edit(model.conf, before, texts_of(model))
    assert ([outcome.failed for outcome in outcomes], model.harms) == ([False] * state.size, set())
    again = [on_a_terminal(model, name, ssh=False) for name in state.names]
    assert [job.title for outcome in again for job in outcome.shown] == []
    if not model.is_one_cluster:
        plans = (plan for outcome in again for plan in outcome.last_plan.by_hand.values())
        procedures = [procedure for plan in plans for procedure in plan.procedures]
        assert all(procedure.lines for procedure in procedures)
        assert (
            procedures
            or Diagnoser(model, "n2", is_local=True).poll().report.causes[0].finding.finding.fix
        )
