"""Plans a cleanup for a person as what it is: an experiment.

A node on which the cause is still in view gets none. During an outage, one node is tried at a time. The
others keep their failures, as a start on this one says nothing about them."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.gate.cib_effects import Cleanup, cleanups_of
from hadoctor.repair.observe.failures import cause_in_view, has_outage
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import cleanup_command, cleanup_title
from hadoctor.repair.work.step import Disruption, Repair, Run


def with_trials(plan: Plan, diagnosis: Diagnosis) -> Plan:
    snapshots = diagnosis.snapshots
    repairs: list[Repair] = []
    trials: list[Repair] = []
    # Many corrections leave no trace in the settings, such as a new folder or a server that answers again.
    failed_before = (item.failed_cleanup for item in plan.procedures if has_outage(snapshots))
    for repair in (*plan.repairs, *filter(None, failed_before)):
        cleanups = cleanups_of(repair)
        hopeful = [item for item in cleanups if not cause_in_view(*item, snapshots)]
        if not cleanups or (len(hopeful) == len(cleanups) and not has_outage(snapshots)):
            repairs.append(repair)
            continue
        trials += (_trial(repair, cleanup, cleanups) for cleanup in hopeful)
    return plan._replace(repairs=(*repairs, *trials), trials=tuple(trials))


def _trial(repair: Repair, cleanup: Cleanup, cleanups: Sequence[Cleanup]) -> Repair:
    """It has no step that waits. The verification diagnoses meanwhile, and so sees what a hanging agent
    waits for."""
    command = cleanup_command(*cleanup)
    steps = tuple(step for step in repair.steps if isinstance(step, Run) and step.do == command)
    trial = repair._replace(title=cleanup_title(cleanup.resource, [cleanup.node]), steps=steps)
    if not cleanups[1:]:
        return trial
    # The gate predicts it for this node alone.
    return trial._replace(preview=(), affected=(), disruption=Disruption.RESTART)
