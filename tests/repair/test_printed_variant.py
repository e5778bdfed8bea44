"""A printed procedure has the steps of its job, also if the gate only allows them with standby."""

from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import InMaintenance
from tests.repair.changes import maintenance, restart
from tests.repair.fake_cluster import Cluster
from tests.repair.tables import table
from tests.repair.test_rollouts import SITE


@table("objections, promise, other", {
    "maintenance mode is safe": ((), "Services keep running", "standby"),
    "a guest would be fenced": (("a guest is fenced",), "Services move away first", "maintenance"),
})  # fmt: skip
def test_the_printed_steps_follow_the_gate(objections, promise, other):
    restarts = script(SITE, maintenance(restart("1"), restart("2"), restart("3")))
    procedure = Context((), (), None, None).procedure("restart", "", restarts)

    def predict(rollout):
        in_maintenance = isinstance(rollout.actions[-1], InMaintenance)
        return Prediction(objections=objections if in_maintenance else ())

    plan = repair_plan((), (), {"n2": Plan((), (procedure,))}, {}, Cluster().gate, predict)
    text = "\n".join(plan.by_node["n2"].procedures[0].lines)
    assert promise in text
    assert other not in text
