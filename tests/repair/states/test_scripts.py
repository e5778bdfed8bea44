"""In each state, each documented command line of a script does no harm, and only what its options permit."""

import pytest

from hadoctor.repair.work.actions import CONF
from tests.repair.fake_clock import fake_clock

from .command import diagnose
from .model import Model
from .runs import connect_to
from .scripts import COMMAND_LINES, changes_since, fingerprint
from .state import CLOSED_PORT, RESTARTS, RUNS, STATES, STOPS, State

__all__ = ["fake_clock"]


@pytest.mark.sweep(always=["2 nodes, no key on all, n1 stops, n2 stops"])
@pytest.mark.parametrize("state", STATES, ids=str)
def test_a_script_stays_within_its_options(state, monkeypatch):
    for options in COMMAND_LINES:
        connect_to(model := Model(state), monkeypatch)
        before = fingerprint(model)
        running = {name for name, node in model.nodes.items() if node.daemons}
        # If no file names the cluster, the name of a node stands for it.
        is_named = any(b"\ncluster_name: test" in node.files[CONF] for node in model.nodes.values())
        line = options if is_named else options.replace("test", "n1")
        outcome = diagnose(model, "n2", line).outcome
        changes = changes_since(before, model)

        assert (outcome.failed, model.harms) == (False, set()), options
        assert not any(result.job.is_guess for result in outcome.results), options
        if options.startswith("--fix "):
            # In each of these states, a change on this node alone would let it join an unread one.
            assert changes == set(), options
        if options.startswith("--all"):
            assert {part for _, part in changes} <= {"corosync.conf", "key"}, options
        if "--allow" not in options:
            assert not any((name, "daemons") in changes for name in running), options


@pytest.mark.parametrize(
    "state",
    [
        State(3, (CLOSED_PORT,), False, RUNS, RUNS),
        State(3, ("new key",), False, RUNS, RESTARTS),
        State(2, (CLOSED_PORT, "new key"), False, RUNS, RESTARTS),
        State(2, (), False, STOPS, STOPS),
    ],
    ids=str,
)
def test_with_ssh_a_script_still_repairs(state, monkeypatch):
    connect_to(model := Model(state), monkeypatch)
    diagnose(model, "n2", "--fix-cluster --yes --allow failover")
    assert (model.is_one_cluster, model.harms) == (True, set())
