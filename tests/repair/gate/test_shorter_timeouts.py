"""A change that shortens a timeout, and sets off that very action, needs a person."""

from hadoctor.repair.gate.shorter_timeouts import shorter_timeouts
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.transition import ClusterAction
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

TEXT = """\
primitive db ocf:pacemaker:Stateful op start timeout=50s op promote timeout=70s op migrate_to timeout=10min
clone db-clone db meta promotable=true
op_defaults timeout=60s
property stonith-enabled=true
"""
UNFENCED = "30s\nproperty stonith-enabled=false"


@table(
    "edit, task, harms",
    {
        "a restart": (("op_defaults timeout=60s", ""), "restart", [Harm.FENCING]),
        "a move": (("60s", "30s"), "move", [Harm.FENCING]),
        "a live migration": (("60s", "30s"), "migrate", [Harm.OUTAGE, Harm.FENCING]),
        "its own timeout is removed": (
            (" op migrate_to timeout=10min", ""),
            "migrate",
            [Harm.OUTAGE],
        ),
        "no fencing": (("60s\nproperty stonith-enabled=true", UNFENCED), "stop", [Harm.OUTAGE]),
        "a start": (("50s", "5s"), "start", [Harm.OUTAGE]),
        "a promotion": (("70s", "5s"), "promote", [Harm.OUTAGE]),
        "another action": (("60s", "30s"), "start", []),
        "a longer timeout": (("60s", "2min"), "restart", []),
    },
)
def test_which_actions_are_at_risk(edit, task, harms):
    action = ClusterAction(task, "db:0", "n1")
    risks = shorter_timeouts(model(TEXT), model(TEXT.replace(*edit)), [action, action])
    assert [(risk.harm, risk.needs_person) for risk in risks] == [(harm, True) for harm in harms]
