"""Finds the processes of a service that its resource agent does not recognize.

An agent finds its service through a PID file or a systemd unit. If somebody has started the program in
another way, the agent's monitor reports the resource as stopped, and its stop leaves the process running."""

from __future__ import annotations

import posixpath
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.unit_arguments import EXEC_COMMAND
from hadoctor.collect.probe.world import ProcessInfo, World
from hadoctor.facts import Unknown
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of, service_units
from hadoctor.repair.observe.service_processes import (
    MainProcess,
    heartbeat_agent,
    main_processes,
    pid_files,
    recorded_pids,
)
from hadoctor.repair.work.step import Argv

_WEB_SERVER_AGENTS = ("nginx", "apache")
"""These agents also stop each process whose command line has their program and configuration file."""


class UntrackedProcess(NamedTuple):
    """The main process of a service, which the monitor of its resource does not find."""

    resource: str
    pid: int
    started: float
    """In seconds since the epoch; 0 if that is unknown."""
    stop_command: Argv
    unit: str = ""
    """The inactive unit of a systemd resource."""
    pid_file: str = ""
    """The file in which an OCF agent looks for the PID."""
    agent_can_stop: bool = False


def untracked_processes(world: World, pacemaker: Pacemaker) -> list[UntrackedProcess]:
    """Returns the untracked processes on a node. A process that belongs to any resource is not among them,
    and neither is one about which hadoctor cannot tell."""
    services = [service for service in pacemaker.services if service.outermost.kind != "bundle"]
    units = {
        service.id: service_units(service)[0]
        for service in services
        if service.agent and service.agent.class_ == "systemd"
        # systemctl would take another name for an option.
        if not service.agent.type.startswith("-")
    }
    paths = {service.id: pid_files(world, service) for service in services}
    pids = {id_: recorded_pids(world, files) for id_, files in paths.items() if files}
    tracked_pids = {pid for recorded in pids.values() for pid in recorded or ()}
    shown = show_units(world, units.values(), ("ActiveState", "ExecStart")) if units else {}
    untracked = []
    for service in services:
        if service.id in units and not isinstance(shown, Unknown):
            candidates = _outside_unit(world, service, shown.get(units[service.id], {}))
        elif (recorded := pids.get(service.id)) is not None:
            candidates = _outside_pid_file(world, service, recorded)
        else:
            continue
        untracked += [
            UntrackedProcess(
                service.id,
                process.info.pid,
                process.info.started or 0.0,
                _stop_command(service, process),
                unit=units.get(service.id, ""),
                pid_file=next(iter(paths[service.id]), ""),
                agent_can_stop=_matches_agent_pattern(service, process.info),
            )
            for process in candidates
            if process.info.pid not in tracked_pids and process.units.isdisjoint(units.values())
        ]
    return untracked


def _outside_unit(world: World, service: Resource, unit: Mapping[str, str]) -> list[MainProcess]:
    """Returns the processes that run the program of a unit, unless that unit is active."""
    if unit.get("ActiveState") not in ("inactive", "failed"):
        return []
    if programs := service_of(service).processes:
        # An instance such as postgresql@15-main is either part of the unit, or another service.
        template = service_units(service)[0].removesuffix(".service") + "@"
        return [
            process
            for process in main_processes(world, programs)
            if not any(name.startswith(template) for name in process.units)
        ]
    command = EXEC_COMMAND.match(unit.get("ExecStart", ""))
    if command is None:
        return []
    # The program may be an interpreter, so the arguments must match too.
    arguments = {word for word in command[2].split() if "$" not in word}
    return [
        process
        for process in main_processes(world, [posixpath.basename(command[1])])
        if arguments.issubset(" ".join(process.info.arguments).split())
    ]


def _outside_pid_file(world: World, service: Resource, recorded: set[int]) -> list[MainProcess]:
    """Returns the processes of a service's program, unless its PID file has one of them."""
    processes = main_processes(world, service_of(service).processes)
    return [] if any(process.info.pid in recorded for process in processes) else processes


def _matches_agent_pattern(service: Resource, process: ProcessInfo) -> bool:
    if heartbeat_agent(service) not in _WEB_SERVER_AGENTS:
        return False
    entry, command_line = service_of(service), " ".join(process.arguments)
    return any(
        config in command_line.partition(program)[2]
        for program in entry.binary
        for config in entry.config
    )


def _stop_command(service: Resource, process: MainProcess) -> Argv:
    """systemd would restart a killed process of the service's own unit. Any other unit, such as cron or
    ssh, only happens to contain the process."""
    if own_units := process.units.intersection(service_units(service)):
        return "systemctl", "stop", min(own_units)
    return "kill", str(process.info.pid)
