"""Aligning the clocks, and finding the names of the nodes, in constructed logs."""

import pytest

from hadoctor.diagnosis.history.clocks import _NodeClock, _OffsetReading
from hadoctor.diagnosis.history.run import build_history
from hadoctor.facts.logs.events import NodeLog
from tests.diagnosis.history.constructed import START, ring, say, told
from tests.diagnosis.history.log_folder import read_log_folder
from tests.diagnosis.history.scenarios import ALONE, CASES, FENCED

CUT_OFF = FENCED + ALONE


def times(found):
    return [
        (step.kind, step.node, step.time - START) for one in found.incidents for step in one.steps
    ]


@pytest.fixture(scope="module")
def right(tmp_path_factory):
    return times(told(tmp_path_factory.mktemp("right"), CUT_OFF))


@pytest.mark.parametrize("node", ["ash", "oak"])
@pytest.mark.parametrize("seconds", [-47, 5, 3600, 400 * 86400])
def test_a_skew_is_reported_and_changes_nothing(tmp_path, right, node, seconds):
    found = told(tmp_path, CUT_OFF, ahead=lambda where, _: seconds * (where == node))
    assert [one[:2] for one in found.skews] == [(node, seconds)]
    assert found.clock_node != node
    assert times(found) == right


def test_a_boot_corrects_the_clock(tmp_path, right):
    found = told(tmp_path, CUT_OFF, ahead=lambda node, at: -200 * (node == "oak" and at < 60))
    assert [one[:2] for one in found.skews] == [("oak", -200)]
    assert times(found) == right


def test_the_time_service_steps_the_clock(tmp_path, right):
    stepped = say(-300, "oak", "chronyd[2]: System clock was stepped by 90.000000 seconds")
    found = told(tmp_path, CUT_OFF, stepped, ahead=lambda n, at: -90 * (n == "oak" and at < -300))
    assert times(found) == right


def test_a_zone_that_the_log_does_not_state_is_no_skew(tmp_path, right):
    told(tmp_path, CUT_OFF, ahead=lambda node, _: 19_800 * (node == "ash"))
    logs = [
        log._replace(zone=None) if log.node == "ash" else log for log in read_log_folder(tmp_path)
    ]
    found = build_history(logs)
    assert (found.skews, times(found)) == ((), right)


def test_a_late_ring_after_a_pause_is_no_skew(tmp_path):
    pause = say(
        30, "oak", "corosync[80]:   [MAIN  ] Corosync main process was not scheduled for 30000.1 ms"
    )
    late = [
        (at + 24, node, text) for at, node, text in ring(7, "oak", left="ash elm", quorate=False)
    ]
    found = told(tmp_path, [entry for entry in FENCED if entry[0] > -600], pause, late)
    assert not found.skews
    assert [one.trigger.value for one in found.incidents] == ["stood-still"]


def test_a_host_name_that_differs_from_the_node_name(tmp_path):
    told(tmp_path, CASES["interface down"])
    logs = [
        log._replace(node="vm-17") if log.node == "oak" else log
        for log in read_log_folder(tmp_path)
    ]
    named = {"1": "ash", "2": "elm", "3": "oak"}
    (incident,) = build_history([log._replace(names=named) for log in logs]).incidents
    assert (incident.trigger.value, incident.node) == ("cut-off", "oak")


@pytest.mark.parametrize(("offsets", "skews"), [((0, 900), []), ((0, 900, 900), [900])])
def test_a_skew_needs_most_of_the_readings(offsets, skews):
    readings = [_OffsetReading(START + at, offset) for at, offset in enumerate(offsets)]
    clock = _NodeClock(NodeLog("oak", ()), readings, zones_known=True)
    assert [skew.seconds for skew in clock.skews("oak")] == skews
