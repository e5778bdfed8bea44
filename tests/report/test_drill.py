"""The result of a drill has about one row for each service, and hides no failure."""

from hadoctor.collect.probe.outage.meter import DrillOutage
from hadoctor.collect.probe.outage.pollers import Silence
from hadoctor.command import commands_in, in_order, sh
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.repair.drill.drill_outcome import DrillOutcome, DrillPhase
from hadoctor.report.drill import drill_ending
from hadoctor.report.ending import ending_lines
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.stopped import DownResource
from tests.repair.tables import table

PHASE, STEADY = DrillPhase(2.0, {}, ()), Silence(0.05, 0.05)


def gap(resource, host, port, seconds, *, ended=True):
    away = Silence(seconds, 0.05, ended)
    return DrillOutage(resource, f"192.0.2.{host}", away, STEADY, "n3", port=port)


def rows(*fields):
    lines = drill_ending(DrillOutcome("n1", *fields)).details
    return ["".join(text for _, text in line).strip() for line in lines][1:]


def test_each_service_shows_its_longest_outage():
    gaps = gap("ip", 1, 0, 1), gap("web", 1, 80, 2), gap("web", 1, 443, 3), gap("vip", 2, 0, 1)
    assert rows(PHASE, PHASE, gaps) == [
        "192.0.2.1:443 (web): no answer for 3.00 s",
        "192.0.2.2 (vip): no answer for 1.00 s",
        "resolution 0.05 s; each address measured from n3",
        "n1 online again: settled after 2.0 s",
        "web and vip: no gap above 0.05 s",
        "resolution 0.05 s; each address measured from n3",
    ]


def test_no_silent_or_unmeasured_port_is_left_out():
    mute = DrillOutage("web", "192.0.2.1", why="closed", port=443)
    gaps = gap("ip", 1, 0, 9), gap("web", 1, 80, 2, ended=False), mute
    assert rows(PHASE, None, gaps)[:-1] == [
        "192.0.2.1 (web): no answer for 9.00 s",
        "192.0.2.1:80 (web): no answer for 2.00 s, and still no answer",
        "192.0.2.1:443 (web): not measured: closed",
    ]


def test_only_good_answers_are_not_repeated():
    good = RequestResult("web", Outcome.ANSWERED, address="192.0.2.1", port=80, status=200)
    bad = good._replace(resource="shop", status=404)
    phase = PHASE._replace(requests=Requests((good, bad)))
    assert rows(phase, phase)[-2:] == [bad.description, "the same health check results for web"]


MOVES = tuple(Move(name, ("n1",), ("n2",)) for name in ("site", "vip"))
DOWN = {"problems": ("x",), "still_down": (DownResource("db", "it failed"),), "bring_back": ("up",)}


@table("fields, ending", {
    "nothing has moved": ({}, ["the services are running on the same nodes as before"]),
    "they stay elsewhere": ({"elsewhere": MOVES},
        ["each of site and vip will stay on n2 (was on n1), because the cluster does not move it back"]),
    "a problem": ({"problems": ("x",)}, ["drill failed: x", "the drill has left no service stopped",
        "next: correct each problem above; then run the drill again"]),
    "a service is down":
        (DOWN, ["drill failed: x", "still down: db: it failed", "to restore the service:", "  $ up"]),
    "the standby remains": ({"back": None, "stuck": "x"},
        ["FAILED, and n1 may still be in standby: x", "next: make sure that n1 is no longer in standby"]),
})  # fmt: skip
def test_the_ending_speaks_of_the_services_and_then_of_what_to_do(fields, ending):
    outcome = DrillOutcome("n1", PHASE, PHASE)._replace(**fields)
    lines = ["".join(text for _, text in line) for line in ending_lines(drill_ending(outcome))]
    assert lines[-len(ending) :] == ending


def test_the_command_that_ends_a_remaining_standby_is_the_last_step():
    stuck = in_order("it has failed. To end the drill manually, run", sh("crm_attribute --delete"))
    (step,) = drill_ending(DrillOutcome("n1", PHASE, None, stuck=stuck)).steps
    assert commands_in(step.advice) == ["crm_attribute --delete"]
