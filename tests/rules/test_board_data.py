"""What findings tell the board: their layer, and whether they are certain."""

import pytest

from hadoctor.diagnosis.urgency import layer_of
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.log import LinkDowns, Log, Symptom
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.running_corosync import RunningMap

from .test_runtime import RUNNING, WHOLE, found


@pytest.mark.parametrize(
    ("daemon", "layer"),
    [("corosync", "corosync"), ("pacemaker-based", "pacemaker"), ("sbd", "fencing")],
)
def test_a_suspended_daemon_is_in_its_own_layer(daemon, layer):
    processes = (Process(name, 7, state="T" if name == daemon else "S") for name in (*WHOLE, "sbd"))
    assert [layer_of(one) for one in found(Stack(tuple(processes)))] == [layer]


@pytest.mark.parametrize(("age", "early"), [(3, True), (60, False)])
def test_a_ring_needs_time_to_form(age, early):
    keys = {**RUNNING.keys, "runtime.config.totem.token": "3000"}
    del keys["runtime.members.2.status"]
    (missing,) = found(RunningMap(keys), Log(since=100, now=100 + age))
    assert ("not certain yet" in missing.finding.message) is early
    assert ("diagnose --all" in missing.finding.fix.title) is not early


@pytest.mark.parametrize(("link_down", "blamed"), [(100, True), (130, False)])
def test_a_key_that_was_corrected_is_not_blamed(link_down, blamed):
    running = RunningMap({**RUNNING.keys, "runtime.members.2.status": "left"})
    rejected = Symptom("key-differs", 9, "Unable to decrypt packet", "log", last=110)
    log = Log((rejected,), now=140, link_downs=(LinkDowns(2, 0, 1, "", "log", link_down),))
    assert ("RUN010" in {one.code for one in found(running, log)}) is blamed


@pytest.mark.parametrize(
    ("since", "link_down", "named"), [(0, 62, True), (0, 200, False), (100, 62, False)]
)
def test_fencing_explains_a_missing_node_unless_it_was_back_since(since, link_down, named):
    running = RunningMap({**RUNNING.keys, "runtime.members.2.status": "left"})
    event = FenceEvent(running.name(2), "off", "success", completed="1970-01-01 00:01:00Z")
    log = Log(since=since, now=300, link_downs=(LinkDowns(2, 0, 1, "", "log", link_down),))
    (missing,) = found(running, log, FenceHistory((event,)))
    assert ("has fenced" in missing.finding.why) is named


@pytest.mark.parametrize(("by", "why"), [("a human", "somebody confirmed"), ("a", "the cluster")])
def test_a_confirmation_is_not_called_a_fencing(by, why):
    running = RunningMap({**RUNNING.keys, "runtime.members.2.status": "left"})
    event = FenceEvent(running.name(2), "off", "success", by, completed="1970-01-01 00:01:00Z")
    (missing,) = found(running, Log(now=300), FenceHistory((event,)))
    assert missing.finding.why.startswith(why)
