"""Finds the services that have an OCF agent, but are running in a systemd unit of their own.

Such a process has two supervisors. systemd may restart it as soon as the agent has stopped it, and a stop
that fails gets the node fenced. The unit often writes the agent's PID file, so only the process's control
group shows this."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.applications.agents import OCF_FOLDER
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.replication import POSTGRESQL_KINDS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of, service_units
from hadoctor.repair.observe.service_processes import (
    MainProcess,
    main_processes,
    pid_files,
    recorded_pids,
)

_PACEMAKER_UNITS = frozenset(("pacemaker.service", "pacemaker_remote.service"))
_SYSTEMCTL_CALL = re.compile(rb"(?m)^[^#\n]*\bsystemctl\b(.*)")
_STATE_CHANGE = re.compile(rb"\b(?:re)?start\b|\bstop\b|^ +\"?\$")
"""The arguments of a call of systemctl that may start or stop a unit."""


class SupervisedProcess(NamedTuple):
    """The main process of a service, which systemd has started instead of the agent."""

    resource: str
    pid: int
    started: float
    """In seconds since the epoch; 0 if that is unknown."""
    unit: str
    is_in_pid_file: bool
    """Whether its PID is in the agent's PID file, so that the agent treats this process as the resource.
    Otherwise it may be another instance of the program."""


def supervised_processes(world: World, pacemaker: Pacemaker) -> Iterator[SupervisedProcess]:
    """Yields such processes on a node. A process that belongs to another resource is not among them."""
    services = [service for service in pacemaker.services if service.outermost.kind != "bundle"]
    with_agent = [item for item in services if item.agent and item.agent.class_ == "ocf"]
    managed = [item for item in services if item not in with_agent]
    pids = {service.id: _pids_of_agent(world, service) for service in with_agent}
    tracked = {pid for recorded in pids.values() for pid in recorded or ()}
    for service in with_agent:
        recorded = pids[service.id]
        processes = main_processes(world, _programs(world, service))
        if own := [process for process in processes if process.info.pid in (recorded or ())]:
            processes = own
        elif recorded is None and _has_all_of_its_agent(service, with_agent, processes):
            continue  # Any other process is a separate instance.
        elif recorded is not None and service_of(service).replication in POSTGRESQL_KINDS:
            continue  # A server of this data directory would be in its postmaster.pid.
        else:
            processes = [process for process in processes if process.info.pid not in tracked]
        for process in processes:
            unit = _supervisor(world, service, process, is_in_pid_file=bool(own))
            if not unit or _agent_uses(world, service, unit):
                continue
            if own or not any(_is_unit_of(other, unit) for other in managed):
                info = process.info
                yield SupervisedProcess(service.id, info.pid, info.started or 0.0, unit, bool(own))


def _has_all_of_its_agent(
    service: Resource, services: Sequence[Resource], processes: Sequence[MainProcess]
) -> bool:
    """Returns whether Pacemaker has started a process for each resource that has this service's agent."""
    started = sum(bool(_PACEMAKER_UNITS & process.units) for process in processes)
    return started >= sum(item.agent == service.agent for item in services)


def _pids_of_agent(world: World, service: Resource) -> set[int] | None:
    """Returns the PIDs by which the agent finds its service; None if they are not known."""
    entry = service_of(service)
    if entry.replication in POSTGRESQL_KINDS:
        paths = tuple(posixpath.join(directory, "postmaster.pid") for directory in entry.data)
    else:
        paths = pid_files(world, service)
    return recorded_pids(world, paths) if paths else None


def _programs(world: World, service: Resource) -> list[str]:
    """Returns the names of a service's processes. If the catalogue has none, its units show them."""
    if programs := service_of(service).processes:
        return list(programs)
    pids = _main_pids(world, service_units(service)).values()
    names = (world.read(f"/proc/{pid}/comm") for pid in pids)
    return [name.decode(errors="replace").strip() for name in names if isinstance(name, bytes)]


def _main_pids(world: World, units: tuple[str, ...]) -> dict[str, int]:
    shown = show_units(world, units, ("MainPID",)) if units else {}
    if isinstance(shown, Unknown):
        return {}
    texts = {unit: values.get("MainPID", "") for unit, values in shown.items()}
    return {unit: int(text) for unit, text in texts.items() if text.isdigit() and int(text)}


def _supervisor(
    world: World, service: Resource, process: MainProcess, *, is_in_pid_file: bool
) -> str:
    """Returns the unit that runs a process as its service, if any. A unit such as pacemaker, cron or ssh
    only contains the process, and has another main process."""
    units = sorted(name for name in process.units if re.fullmatch(r"\w.*\.service", name))
    if own := [unit for unit in units if _is_unit_of(service, unit)]:
        return own[0]
    main_pids = _main_pids(world, tuple(units)) if is_in_pid_file else {}
    return next((unit for unit, pid in main_pids.items() if pid == process.info.pid), "")


def _is_unit_of(service: Resource, unit: str) -> bool:
    """An instance such as postgresql@15-main.service belongs to postgresql.service."""
    return not {unit, re.sub(r"@.*(?=\.service$)", "", unit)}.isdisjoint(service_units(service))


def _agent_uses(world: World, service: Resource, unit: str) -> bool:
    """Returns whether the agent's script may start a unit itself, as nfsserver does. The agent tomcat only
    starts instances such as tomcat@NAME."""
    agent = service.agent
    assert agent is not None
    script = world.read(f"{OCF_FOLDER}/{agent.provider}/{agent.type}")
    calls = _SYSTEMCTL_CALL.findall(script) if isinstance(script, bytes) else []
    return any(
        _STATE_CHANGE.search(call) and ("@" in unit or not re.search(rb"\w@", call))
        for call in calls
    )
