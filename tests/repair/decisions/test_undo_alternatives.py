"""Each row is decided by one alternative of the guards that make a script name the repair to undo."""

from __future__ import annotations

import pytest

from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Disruption
from tests.repair.tables import table

from .fakes import NODES, FakeCluster, rollout, stored_run
from .test_undo import DONE_RUN, KEPT_OLD, MIDDLE, undo


def losing(kind):
    return Prediction(losses=frozenset([LiveLoss(kind, "db", "db suffers")]))


def with_failover(run):
    return {"runs": (run._replace(rollout=run.rollout._replace(disruption=Disruption.FAILOVER)),)}


REPAIR = {"journals": {"n2": [KEPT_OLD]}}
ROLLOUT = with_failover(DONE_RUN)
FULL_STOP = with_failover(stored_run(RunState.DONE, MIDDLE, rollout(stops=NODES)))


@table("change, prediction, needs_name", {
    "a repair, with a risk": (REPAIR, Prediction(risks=(Risk("db suffers"),)), True),
    "with an outage": (REPAIR, losing(LossKind.OUTAGE), True),
    "with a lost primary": (REPAIR, losing(LossKind.PRIMARY), True),
    "with a move": (REPAIR, losing(LossKind.MOVE), True),
    "with a restart": (REPAIR, losing(LossKind.INTERRUPTION), True),
    "with a fencing": (REPAIR, losing(LossKind.FENCED), True),
    "with a lost link": (REPAIR, losing(LossKind.LINK), False),
    "a rollout, with an outage": (ROLLOUT, losing(LossKind.OUTAGE), True),
    "a rollout, with a lost primary": (ROLLOUT, losing(LossKind.PRIMARY), True),
    "a rollout, with a move": (ROLLOUT, losing(LossKind.MOVE), False),
    "a stop of all nodes, accepted by name": (FULL_STOP, losing(LossKind.OUTAGE), False),
})  # fmt: skip
def test_when_a_script_must_name_the_repair(change, prediction, needs_name):
    cluster = FakeCluster(**change, prediction=prediction)
    if needs_name:
        with pytest.raises(RefusedError, match=r"db.*; to accept that, specify the repair"):
            undo(cluster, stop="web")
    else:
        assert undo(cluster, stop="web").succeeded
    assert bool(cluster.orders) is not needs_name
