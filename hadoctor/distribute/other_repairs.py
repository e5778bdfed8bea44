"""What `diagnose --fix` would do on a single node. From here it is only shown."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.diagnosis.run import diagnose
from hadoctor.diagnosis.snapshots import this_node
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.remote.connection import LostError, connect
from hadoctor.remote.program import PROGRAM
from hadoctor.remote.survey import Visit
from hadoctor.remote.world import Remote
from hadoctor.repair.plan import Plan, plan
from hadoctor.repair.urgency import by_urgency
from hadoctor.target import Targets


def plan_on(
    visit: Visit, targets: Targets, codes: Collection[str], rules: RuleSet, settings: Settings
) -> Plan | None:
    """`codes`: the causes that the diagnosis of the cluster has found on this node. On its own, it
    would also plan for the consequences of faults elsewhere. None if it no longer answers."""
    alone = diagnose(this_node(visit.node, targets), rules, settings)
    try:
        with connect(visit.route, PROGRAM) as connection:
            world = Remote(connection)
            found = plan(alone.report, alone.facts, world, targets, lambda one: one.code in codes)
            return None if connection.lost else by_urgency(found, alone.report)
    except LostError:
        return None
