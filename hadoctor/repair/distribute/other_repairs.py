"""What `diagnose --fix` would do on a single node."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.diagnosis.run import diagnose
from hadoctor.diagnosis.snapshots import this_node
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.remote.connection import LostError
from hadoctor.remote.survey import Visit
from hadoctor.repair.elsewhere import plan_there
from hadoctor.repair.plan import Plan
from hadoctor.repair.urgency import by_urgency
from hadoctor.target import Targets


def plan_on(
    visit: Visit,
    targets: Targets,
    codes: Collection[str],
    rules: RuleSet,
    settings: Settings,
    *,
    selected: bool = False,
    future: Targets | None = None,
) -> Plan | None:
    """`codes`: the causes that the diagnosis of the cluster has found on this node. On its own, it
    would also plan for the consequences of faults elsewhere. `selected`: the user asked for these
    rules. `future`: the distribution to prepare for. None if the node no longer answers."""
    alone = diagnose(this_node(visit.node, targets), rules, settings)
    report = with_upgrade(alone.report, future, rules, settings) if future else alone.report
    try:
        found = plan_there(visit.route, report, alone.facts, targets, lambda one: one.code in codes)
    except LostError:
        return None
    return by_urgency(found, report, selected=selected)
