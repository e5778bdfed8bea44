"""The shortcut for large clusters gives the same verdict as crm_simulate alone."""

import pytest

from hadoctor.scheduler import preview
from hadoctor.scheduler.recording import record_transition
from hadoctor.scheduler.verdict import Placement, survive
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401
from tests.scheduler.verdict.clusters import DATABASE, FENCED, GROUP, TWO, corosync, judged, without

TIED = "colocation c inf: site dbs:Promoted\norder o Mandatory: dbs:promote site:start\n"


@pytest.mark.real
@pytest.mark.parametrize(
    ("more", "conf", "recorded"),
    [
        pytest.param(DATABASE + TIED, "", True, id="promotion"),
        pytest.param("", corosync(2), True, id="no quorum"),
        pytest.param('primitive a Dummy params fake="<\'é&>"\n', "", True, id="escapes"),
        pytest.param("primitive r ocf:pacemaker:remote\n", "", False, id="remote node"),
    ],
)
def test_same_verdict(more, conf, recorded, monkeypatch):
    text = TWO + GROUP + more + FENCED
    slow = judged(text, conf)
    used = []

    def record(cib, graph):
        found = record_transition(cib, graph)
        used.append(found is not None)
        return found

    monkeypatch.setattr(survive, "LARGE_CLUSTER_PRIMITIVES", 0)
    monkeypatch.setattr(preview, "record_transition", record)
    assert judged(text, conf) == slow
    assert used == [recorded] * 3


@pytest.mark.real
def test_the_scheduler_has_nothing_to_correct(monkeypatch):
    """A wrong digest would restart every resource: the verdict would be right, but slow."""
    monkeypatch.setattr(survive, "LARGE_CLUSTER_PRIMITIVES", 0)
    monkeypatch.setattr(preview, "MAX_TRANSITIONS", 2)
    verdict = judged(TWO + GROUP + FENCED + "location l site 50: bob\n")
    assert not without("bob", verdict).notes
    assert Placement("ip", ("bob",)) in verdict.placement
    assert Placement("ip", ("alice",)) in without("bob", verdict).placement


@pytest.mark.parametrize("awaited", ["1", "2"])
@pytest.mark.real
def test_actions_that_wait_forever_are_not_recorded(awaited):
    graph = f"""<transition_graph><synapse><action_set><pseudo_event id="1"/></action_set>
      <inputs><trigger><pseudo_event id="{awaited}"/></trigger></inputs></synapse></transition_graph>"""
    assert record_transition(b"<cib/>", graph.encode()) is None
