"""The previews of repairs are the same with the scheduler of each stack."""

import pytest

from hadoctor.repair.plan.cib_prediction import predict_cib
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.cib_xml import with_standby
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.repair.drill.test_preview import STAY, cluster
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.scheduler.verdict.clusters import DATABASE, FENCED, GROUP, TWO, UNFENCED

pytestmark = pytest.mark.real


def settled(text):
    with Scheduler(60.0) as scheduler:
        return settle(scheduler, cluster(text)[1]).cib


def test_moves_and_stops():
    cib = settled(TWO + GROUP + UNFENCED + STAY)
    assert predict_cib(cib, cib).lines == ()
    one = with_standby(cib, "alice")
    assert predict_cib(cib, one).lines == (
        "move ip from alice to bob",
        "move web from alice to bob",
    )
    assert predict_cib(cib, with_standby(one, "bob")).lines == (
        "stop ip on alice",
        "stop web on alice",
    )


def test_only_starts_are_less_than_a_failover():
    cib = settled(TWO + GROUP + UNFENCED + STAY)
    moved = with_standby(cib, "alice")
    assert predict_cib(cib, cib).disruption is Disruption.NONE
    assert predict_cib(cib, moved).disruption is Disruption.FAILOVER
    assert predict_cib(cib, moved).touched == {"ip", "web"}
    assert predict_cib(moved, cib).endswith("pending action: move ip from alice to bob")
    cib = settled(
        TWO + DATABASE.replace("promotable=true", "promotable=true target-role=Stopped") + UNFENCED
    )
    assert (
        predict_cib(cib, cib.replace(b'"Stopped"', b'"Started"')).disruption is Disruption.RESTART
    )


def test_fencing():
    cib = settled(TWO + GROUP + FENCED)
    found = predict_cib(cib, cib.replace(b'in_ccm="true"', b'in_ccm="false"', 1))
    assert found.disruption is Disruption.FENCE_RISK
    assert [line for line in found.lines if "node" in line] == ["fence node 'alice'"]
