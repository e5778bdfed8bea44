"""Asks systemd which units stop with corosync or Pacemaker, and whether they have started again.

If systemd runs but does not answer, the result is Unknown."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.systemd.show import read_show
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.services import UNIT_CLASSES, service_units
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.on_node.fallback import START_UNIT
from hadoctor.repair.work.actions import UNITS
from hadoctor.repair.work.allowlist import is_unit_name

UnitsByNode = Mapping[str, tuple[str, ...]]
_STOPS_THESE = ("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo")
_STOPS_WITH = ("Requires", "Requisite", "BindsTo", "PartOf", "StopPropagatedFrom")
_STATE = ("Id", "ActiveState", "InvocationID", "RefuseManualStart", "DropInPaths")
_PROPERTIES = (*_STATE, *_STOPS_THESE, *_STOPS_WITH)
_STACK = frozenset(f"{unit}.service" for unit in UNITS)
_FALLBACK_ARGUMENTS = re.compile(r"argv\[\]=/bin/sh \S+ \d+ ([^;]*)")
_MANAGED = re.compile(r"/50-pacemaker\.conf(?: |$)")
"""The drop-in that Pacemaker adds to a unit while it runs that unit."""


def running_dependents(
    world: World, units: Iterable[str] = UNITS, *, managed: bool = False
) -> tuple[str, ...] | Unknown:
    """Returns the active units that stop with these daemons: those that Pacemaker does not run, or with
    `managed` those that it does. A unit such as sbd, which only starts with corosync, is left out."""
    reached: dict[str, dict[str, str]] = {}
    pending = {f"{unit}.service" for unit in units}
    while pending:
        shown = _show(world, pending)
        if isinstance(shown, Unknown):
            return shown
        reached |= shown
        stopped = (name for unit in shown.values() for name in _names(unit, _STOPS_THESE))
        pending = set(filter(is_unit_name, stopped)) - reached.keys()
    return tuple(
        name
        for name, unit in sorted(reached.items())
        if name not in _STACK
        and unit.get("ActiveState") == "active"
        and unit.get("RefuseManualStart") != "yes"
        and bool(_MANAGED.search(unit.get("DropInPaths", ""))) == managed
    )


def waiting_dependents(world: World) -> tuple[str, ...] | Unknown:
    """Returns the units that an earlier run has stopped, and has left to the fallback service to start."""
    shown = _show(world, [f"{START_UNIT}.service"], ("ActiveState", "ExecStart"))
    if isinstance(shown, Unknown):
        return shown
    for service in shown.values():
        arguments = _FALLBACK_ARGUMENTS.search(service.get("ExecStart", ""))
        if arguments and service.get("ActiveState") == "active":
            return tuple(
                unit for unit in arguments[1].split() if unit not in UNITS and is_unit_name(unit)
            )
    return ()


def confirmed_dependents(
    world: World, names: Collection[str], daemons: Iterable[str] = UNITS
) -> tuple[str, ...] | Unknown:
    """Returns those of the named units that stop with these daemons according to this node's systemd, whether
    they are active or not. The names may come from the record of a run, which another node could forge."""
    shown, confirmed = _show(world, names), {f"{daemon}.service" for daemon in daemons}
    if isinstance(shown, Unknown):
        return shown
    while more := {
        name
        for name, unit in shown.items()
        if name not in confirmed and not confirmed.isdisjoint(_names(unit, _STOPS_WITH))
    }:
        confirmed |= more
    return tuple(sorted(confirmed - _STACK))


def managed_units(state: ResourceHealth, node: str) -> dict[str, str]:
    """Returns the unit of each resource that Pacemaker runs through systemd on a node."""
    units = {}
    for resource in state.cluster.resources:
        service = state.pacemaker.resources.get(without_instance_number(resource.id))
        agent = service and service.agent
        if service and agent and agent.class_ in UNIT_CLASSES and node in resource.nodes:
            units[service.id] = service_units(service)[0]
    return {id_: unit for id_, unit in units.items() if is_unit_name(unit)}


def managed_dependents(
    world: World, names: Collection[str], daemons: Collection[str]
) -> list[str] | Unknown:
    """Returns the units of resources that stop with these daemons. `names` are those on the node.

    A printed procedure can only ask the node that prints it, where they may not be active."""
    if not names:
        return []
    active = running_dependents(world, daemons, managed=True)
    if isinstance(active, Unknown):
        return active
    confirmed = confirmed_dependents(world, names, daemons)
    return confirmed if isinstance(confirmed, Unknown) else sorted({*active, *confirmed} & {*names})


def invocations(world: World, names: Collection[str]) -> dict[str, str] | Unknown:
    """Returns systemd's ID of the last start of each unit that has one."""
    shown = _show(world, names)
    if isinstance(shown, Unknown):
        return shown
    ids = {name: unit.get("InvocationID", "") for name, unit in shown.items()}
    return {name: id_ for name, id_ in ids.items() if id_}


def stopped_units(world: World, names: Collection[str]) -> tuple[str, ...] | Unknown:
    shown = _show(world, names)
    if isinstance(shown, Unknown):
        return shown
    return tuple(name for name in names if shown.get(name, {}).get("ActiveState") != "active")


def _show(
    world: World, names: Collection[str], properties: Iterable[str] = _PROPERTIES
) -> dict[str, dict[str, str]] | Unknown:
    """Returns the properties of each unit; nothing on a host without systemd."""
    if not names or not runs_systemd(world):
        return {}
    units, wanted = sorted(names), f"--property={','.join(properties)}"
    result = run_checked(world, "systemctl", "show", "--no-pager", wanted, *units, limit=30.0)
    if isinstance(result, Unknown):
        return result
    blocks = read_show(result.out)
    if len(blocks) != len(units):
        return Unknown("unexpected output of 'systemctl show'")
    return dict(zip(units, blocks, strict=True))


def _names(unit: Mapping[str, str], properties: Iterable[str]) -> Iterator[str]:
    return (name for key in properties for name in unit.get(key, "").split())
