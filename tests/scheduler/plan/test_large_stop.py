"""The shortcut for large clusters predicts the same stop as crm_simulate alone."""

import pytest

from hadoctor.cli.cluster_input import read_cluster
from hadoctor.scheduler import preview
from hadoctor.scheduler.plan import stop
from hadoctor.scheduler.situation import build_situation
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401
from tests.scheduler.verdict.clusters import DATABASE, FENCED, GROUP, TWO

PREFERRED = "location l site 50: alice\n"
PROMOTED = "location p dbs rule role=Promoted 1000: #uname eq alice\n"
MONITORED = """\
primitive a Dummy params fake=1 op monitor interval=10s timeout=30s
primitive b Dummy op monitor interval=10s op monitor interval=60s OCF_CHECK_LEVEL=10
primitive c Dummy op monitor interval=10s
clone everywhere c
order first Mandatory: a b
location la a 50: alice
location lb b 50: bob
"""


@pytest.mark.real
@pytest.mark.parametrize(
    ("more", "quorate", "needs_full_run"),
    [
        pytest.param(MONITORED, True, False, id="monitors and a restart"),
        pytest.param(MONITORED, False, False, id="no quorum"),
        pytest.param("location never site -inf: bob\n", True, False, id="nowhere to go"),
        pytest.param(DATABASE + PROMOTED, True, True, id="promotion, which cancels a monitor"),
        pytest.param("primitive r ocf:pacemaker:remote\n", True, True, id="remote node"),
    ],
)
def test_same_handover(more, quorate, needs_full_run, monkeypatch, tmp_path):
    file = tmp_path / "cluster.crm"
    file.write_text(TWO + GROUP + PREFERRED + more + FENCED)
    given, full_runs = read_cluster([str(file)]), []
    with given.scheduler(120) as scheduler:
        situation = build_situation(scheduler, given.pacemaker, given.file, given.facts)
        state = scheduler.run(situation.cib).state

        def predict():
            return stop.predict_handover(scheduler, situation, state, ["alice"], quorate=quorate)

        def settle(*arguments):
            full_runs.append(arguments)
            return stop.settle(*arguments)

        slow = predict()
        monkeypatch.setattr(stop, "LARGE_CLUSTER_PRIMITIVES", 0)
        monkeypatch.setattr(preview, "settle", settle)
        assert predict() == slow
    assert slow.before != slow.after
    assert bool(full_runs) == needs_full_run
