"""The gate allows a join, and a resource vanishes all the same. The real `JobRun` and `Baseline` must have
saved the CIB, and must name that copy."""

from pathlib import Path

import pytest

from hadoctor.command import commands_in
from hadoctor.repair.on_node import saved_cibs
from hadoctor.repair.verify.verification import Baseline
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import Repair
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import APP, Resource

from .model import Model
from .runs import Agents, connect_to, fix
from .state import CLOSED_PORT, RESTARTS, RUNS, STOPS, State

__all__ = ["fake_clock"]
SPARE = Resource("spare", on="")
"""It does not run, so only the comparison with the copy can miss it."""
JOINS = {
    "a firewall opens": (State(3, (CLOSED_PORT,), False, RUNS, RUNS), True, Repair),
    "a node starts itself": (State(3, (), False, RUNS, STOPS), False, Repair),
    "a node restarts over ssh": (State(3, ("port",), False, RUNS, RESTARTS), True, Rollout),
}


class SavingAgents(Agents):
    """They save the CIB with the code that runs on real nodes."""

    def _carry_out(self, node, call, *arguments):
        if call != "save_cib":
            return super()._carry_out(node, call, *arguments)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(saved_cibs, "System", lambda: node)
            return saved_cibs.save_cib()


class LosingModel(Model):
    def settle(self):
        super().settle()
        if self.is_one_cluster:
            self.running(APP)


@pytest.fixture(params=JOINS.values(), ids=JOINS)
def join(request, monkeypatch, tmp_path):
    state, ssh, kind_of_work = request.param
    monkeypatch.setattr(saved_cibs, "SAVED_FOLDER", str(tmp_path))
    monkeypatch.setattr("hadoctor.scheduler.simulate.PROGRAM_FOLDERS", ())
    # The nodes share one folder, so they save in turn.
    monkeypatch.setattr(
        "hadoctor.repair.apply.precautions.in_parallel",
        lambda ask, names: {name: ask(name) for name in names},
    )

    def run(kind_of_model):
        model = kind_of_model(state).running(APP, SPARE)
        model.settle()
        connect_to(model, monkeypatch)
        outcome = fix(model, "n2", ssh=ssh, agents=SavingAgents, baseline=Baseline)
        assert isinstance(outcome.results[-1].job.work, kind_of_work)
        return outcome

    return run


def test_a_vanished_resource_is_reported_with_its_copy(join):
    outcome = join(LosingModel)
    assert (outcome.failed, outcome.is_worse) == (True, True)
    (loss,) = outcome.results[-1].worse
    assert loss.startswith("spare vanished")
    copy = Path(loss.partition(f"{saved_cibs.RESTORE} ")[2])
    assert '<primitive id="spare"' in copy.read_text()
    assert commands_in(loss) == [f"{saved_cibs.RESTORE} {copy}"]
    assert copy.stat().st_mode & 0o777 == 0o600


def test_a_join_that_loses_nothing_is_verified(join):
    outcome = join(Model)
    assert (outcome.failed, outcome.results[-1].worse) == (False, ())
