"""Adds the quorum device to each planned start of corosync. No finding names its daemon while corosync is
down, and nothing else starts it."""

from __future__ import annotations

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.processes import Stack, lacks_certificates
from hadoctor.facts.node.services import Service, Services
from hadoctor.model.corosync import Corosync
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.systemd import UnitState, reset_failed
from hadoctor.repair.work.actions import COROSYNC, DEVICE, UNITS, Action, Start
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    Repair,
    Run,
    Step,
)
from hadoctor.repair.work.step_events import start_events


def with_device_start(plan: Plan, facts: Facts) -> Plan:
    """Returns the plan of a node with these starts. They are more than a script has agreed to."""
    unit, local = _startable_device(facts), ClusterContext.derived(facts).local
    if unit is None:
        return plan
    return plan._replace(
        repairs=tuple(_extended_repair(repair, unit) for repair in plan.repairs),
        procedures=tuple(_extended_procedure(procedure, local) for procedure in plan.procedures),
    )


def _startable_device(facts: Facts) -> Service | None:
    """Returns the unit of the quorum device, unless its start would fail and so keep Pacemaker down."""
    conf, stack, services = facts.get(Corosync), facts.get(Stack), facts.get(Services)
    if isinstance(conf, Unknown) or isinstance(stack, Unknown) or isinstance(services, Unknown):
        return None
    unit = services.get(DEVICE)
    if unit is None or not conf.votes.device or lacks_certificates(stack, conf):
        return None
    is_broken = unit.unit_file_state.startswith("masked") or unit.has_bad_setting
    return None if is_broken or unit.lasting_failure else unit


def _extended_repair(repair: Repair, unit: Service) -> Repair:
    if any(_starts(step, DEVICE) for step in repair.steps):
        return repair
    steps: list[Step] = []
    for step in repair.steps:
        steps.append(step)
        if _starts(step, COROSYNC):
            state = UnitState(unit.unit_file_state, unit.active_state, unit.result)
            steps += (
                *reset_failed(DEVICE, state),
                Run(("systemctl", "start", DEVICE), start_events([DEVICE]), limit=60.0),
            )
    return repair._replace(steps=tuple(steps))


def _starts(step: Step, unit: str) -> bool:
    return isinstance(step, Run) and step.do == ("systemctl", "start", unit)


def _extended_procedure(procedure: Procedure, node: str) -> Procedure:
    def extended(action: Action) -> Action:
        if not (isinstance(action, Start) and action.nodes == (node,) and COROSYNC in action.units):
            return action
        return action._replace(
            units=tuple(unit for unit in UNITS if unit in (*action.units, DEVICE))
        )

    rollouts = (
        rollout._replace(actions=tuple(map(extended, rollout.actions)))
        for rollout in procedure.rollouts
    )
    return procedure._replace(rollouts=tuple(rollouts))
