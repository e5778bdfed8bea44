"""A problem is only left out of the report if a failed action explains it."""

from __future__ import annotations

from types import SimpleNamespace

from hadoctor.facts.node.requests import Requests
from hadoctor.repair.drill.drill_aftermath import consequences_of_failures
from hadoctor.repair.drill.drill_outcome import DrillOutcome, DrillPhase
from hadoctor.repair.observe.health import resource_health
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.stopped import DownResource
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import table

from .test_verdict import FAILED

DOWN = DrillPhase(1.0, {}, (DownResource("app", "why"),))
FAILS = DOWN._replace(failures=FAILED)
FAULTS = [Objection(Risk.TAKEOVER, name, f"{name} is unfit") for name in ("app", "db")]
DURING, AT_THE_END = (f"'app' is down {when}: why" for when in ("during the test", "at the end"))


@table("away, back, expected", {
    "no action has failed": (DOWN, DOWN, []),
    "one has failed during the test": (FAILS, None, [DURING, "app is unfit"]),
    "one has failed at the end": (None, FAILS, [AT_THE_END, "app is unfit"]),
    "the failure has taken nothing down": (FAILS._replace(down=()), None, []),
})  # fmt: skip
def test_which_problems_follow_from_a_failure(away, back, expected):
    cluster = Cluster("12").running(APP)
    plan = SimpleNamespace(
        pacemaker=resource_health(cluster.access, cluster.status).pacemaker,
        examination=SimpleNamespace(requests=Requests()),
    )
    assert list(consequences_of_failures(plan, DrillOutcome("n1", away, back), FAULTS)) == expected
