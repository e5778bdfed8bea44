"""Tells on the node which processes belong to which resource. This module also runs under Python 3.6.

The processes of a unit are in its control group. Those that an agent has started inherit the variable
OCF_RESOURCE_INSTANCE. Many servers overwrite their environment, and `su` clears it, so the name of a program
is the last resort."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from hadoctor.collect.probe.tasks.processes import (
    Process,
    all_processes,
    process_file,
    process_link,
    socket_inodes,
)
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion, ServiceSources

EXECUTORS = ("pacemaker-execd", "lrmd", "pacemaker-remot", "pacemakerd")
CLUSTER_UNITS = ("pacemaker.service", "pacemaker_remote.service")
_PROXIES = ("docker-proxy", "conmon", "rootlessport")
"""The programs that listen on behalf of a container, which an agent may start."""
_INSTANCE = re.compile(r"(?:^|\0)OCF_RESOURCE_INSTANCE=([^\0:]+)")


def unit_of(process: Process) -> str:
    """Returns the systemd service that a process is in, or an empty string."""
    match = re.search(r"(?m)/([^/\n]+\.service)(?:/[^.\n]*)?$", process.groups)
    return match[1] if match else ""


def arguments_of(process: Process) -> list[str]:
    return process_file(process.pid, "cmdline").split("\0")


def instance_of(process: Process) -> str:
    """Returns the resource whose agent has started a process, if its environment shows that."""
    match = _INSTANCE.search(process_file(process.pid, "environ"))
    return match[1] if match else ""


class ResourceProcesses:
    """The processes of this node, and the resources that they belong to."""

    def __init__(
        self, services: Sequence[ServiceQuestion], sources: Mapping[str, ServiceSources]
    ) -> None:
        running = [service for service in services if service.is_running]
        self._by_unit = {service.unit: service.id for service in running if service.unit}
        self._agents = {
            service.id: service for service in running if service.script or not service.unit
        }
        self._sources = sources
        self.all = all_processes()
        self.by_resource: dict[str, list[Process]] = {service.id: [] for service in running}
        """The processes of each running resource, the oldest first."""
        self._others: list[Process] = []
        self._foreign_sockets: dict[str, str] | None = None
        self._executor_groups = {item.groups for item in self.all if item.name in EXECUTORS}
        owners: dict[str, str] = {}
        # The children of the executor are running actions, such as monitors.
        actions = {item.pid for item in self.all if item.name in EXECUTORS}
        for process in self.all:
            if process.pid in actions or process.parent in actions:
                actions.add(process.pid)
            elif process.pid != "1":
                owners[process.pid] = self._owner(process, owners.get(process.parent, ""))
                self.by_resource.get(owners[process.pid], self._others).append(process)

    def _owner(self, process: Process, parent_owner: str) -> str:
        unit = unit_of(process)
        if unit and unit not in CLUSTER_UNITS:
            return self._by_unit.get(unit, "")
        if parent_owner in self._agents or not self._agents:
            return parent_owner if self._agents else ""
        instance = instance_of(process)
        if instance:
            return instance
        # A daemon has left the process that started it. A user's command has not.
        matches = [*self._by_name(process)] if process.parent == "1" else []
        if matches[1:]:
            line = " ".join(arguments_of(process))
            matches = [
                service
                for service in matches
                if any(_is_only_in(value, line, matches) for value in service.parameters)
            ]
        return matches[0].id if len(matches) == 1 else ""

    def _by_name(self, process: Process) -> Iterator[ServiceQuestion]:
        """Yields the resources whose service has such processes, or whose agent names the program."""
        arguments = arguments_of(process)
        scripts = [word for word in arguments[1:3] if word.startswith("/")]
        is_interpreter = re.match(r"python|perl|ruby|node|java|php|(?:ba|da)?sh$", process.name)
        programs = scripts if is_interpreter else [process_link(process.pid, "exe"), *arguments[:2]]
        for service in self._agents.values():
            sources = self._sources[service.id]
            is_named = any(path in sources.paths or path in sources.commands for path in programs)
            if process.name in service.process_names or (service.script and is_named):
                yield service

    def foreign_unit(self, inode: str) -> str | None:
        """Returns the unit that has a socket, or an empty string for a process without one. Returns None
        unless that process is certainly not the cluster's."""
        if self._foreign_sockets is None:
            self._foreign_sockets = {
                number: unit_of(process)
                for process in self._others
                if process.groups not in self._executor_groups and process.name not in _PROXIES
                for number in socket_inodes(process.pid)
            }
        return self._foreign_sockets.get(inode)


def _is_only_in(parameter: str, line: str, services: Sequence[ServiceQuestion]) -> bool:
    """Returns whether a command line has the value of a parameter that only one of the services has."""
    value = re.escape(parameter.partition("=")[2])
    is_unique = sum(parameter in service.parameters for service in services) == 1
    return is_unique and bool(re.search(rf"(?<![\w/]){value}(?![\w.-])", line))
