"""Says which events in the cluster each kind of step can cause. A step that is not listed has no answer,
and the gate refuses it.

The commands of rollouts and of an undo get their events from a table, as the stored formats have none.
"""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.collect.probe.clock.time_services import UNITS as TIME_UNITS
from hadoctor.repair.work.actions import (
    COROSYNC,
    DEVICE,
    UNITS,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
    flatten,
)
from hadoctor.repair.work.allowlist import command_events
from hadoctor.repair.work.step import (
    EDITS_CIB,
    JOINS,
    NO_EVENT,
    RELOADS,
    Argv,
    ClusterEvent,
    Commit,
    Events,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
)

_BY_TYPE: dict[type, Events] = {
    # A file only takes effect through a later event.
    **dict.fromkeys((WriteFile, SetAccess, MakeFolder, Install, Require, Expect), NO_EVENT),
    Reload: RELOADS,
    Commit: EDITS_CIB,
    SetProperty: EDITS_CIB,
    OnStandby: EDITS_CIB,
    InMaintenance: (*EDITS_CIB, ClusterEvent.END_OF_MAINTENANCE),
}
_UNDO_BY_PROGRAM: dict[str, Events] = {
    **dict.fromkeys(("cibadmin", "crm_attribute"), EDITS_CIB),
    **dict.fromkeys(("chronyc", "crm_resource", "hostname", "journalctl", "sysctl"), NO_EVENT),
    **dict.fromkeys(("stonith_admin", "timedatectl"), NO_EVENT),
    # These close a firewall again. The gate simulates the loss of the links.
    **dict.fromkeys(("firewall", "ip6tables", "iptables", "nft", "ufw"), NO_EVENT),
}


def step_events(step: Step | Action) -> Events | None:
    """Returns the events of a step itself, without those of the steps that it contains."""
    if isinstance(step, (Run, NftRule)):
        return step.events
    if isinstance(step, Execute):
        return command_events(step.do)
    if isinstance(step, Start):
        return start_events(step.units)
    if isinstance(step, WhileStopped):
        return ClusterEvent.STOP, *start_events(step.units)
    return _BY_TYPE.get(type(step))


def start_events(units: Collection[str]) -> Events:
    """Returns the events of a start of the cluster's daemons."""
    return (ClusterEvent.QUORUM_GAIN,) if {*units} == {DEVICE} else JOINS


def work_events(work: Repair | Rollout) -> frozenset[ClusterEvent]:
    steps = work.steps if isinstance(work, Repair) else flatten(work.actions)
    declared = (step_events(step) for step in steps)
    return frozenset(
        event for events in declared for event in (ClusterEvent if events is None else events)
    )


def undo_events(command: Argv) -> Events | None:
    """Returns the events of a command from the journal, which does not store them."""
    if command[0] != "systemctl":
        return _UNDO_BY_PROGRAM.get(command[0].partition("-")[0], command_events(command))
    verb, unit = command[1], command[-1].removesuffix(".service")
    if verb in ("start", "restart", "stop") and unit in UNITS:
        return None
    is_time_service = any(unit in units for units in TIME_UNITS.values())
    starts_it = is_time_service and verb in ("start", "restart")
    return (ClusterEvent.TIME_SOURCE,) if starts_it else NO_EVENT


def starts_corosync(work: object) -> bool:
    if isinstance(work, Rollout):
        starts = (action for action in work.actions if isinstance(action, (Start, WhileStopped)))
        return any(COROSYNC in start.units for start in starts)
    return isinstance(work, Repair) and COROSYNC in started_units(work)


def started_units(repair: Repair) -> tuple[str, ...]:
    commands = (step.do for step in repair.steps if isinstance(step, Run))
    return tuple(command[-1] for command in commands if command[:2] == ("systemctl", "start"))
