"""The previews of repairs are the same with the scheduler of each stack."""

from hadoctor.drill.status import with_standby
from hadoctor.repair.planners.transition import outlook
from hadoctor.repair.step import Disruption
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.drill.test_preview import STAY, cluster
from tests.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.verdict.clusters import FENCED, GROUP, TWO, UNFENCED


def settled(text):
    with Scheduler(60.0) as scheduler:
        return settle(scheduler, cluster(text)[1]).cib


def test_moves_and_stops():
    cib = settled(TWO + GROUP + UNFENCED + STAY)
    assert outlook(cib, cib).lines == ()
    one = with_standby(cib, "alice")
    assert outlook(cib, one).lines == ("move ip from alice to bob", "move web from alice to bob")
    assert outlook(cib, with_standby(one, "bob")).lines == ("stop ip on alice", "stop web on alice")


def test_fencing():
    cib = settled(TWO + GROUP + FENCED)
    found = outlook(cib, cib.replace(b'in_ccm="true"', b'in_ccm="false"', 1))
    assert found.disruption is Disruption.FENCE_RISK
    assert [line for line in found.lines if "node" in line] == ["fence node 'alice'"]
