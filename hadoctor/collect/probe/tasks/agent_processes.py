"""Finds the processes and sockets of resources whose programs hadoctor does not know. This module also runs
under Python 3.6."""

from __future__ import annotations

from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.processes import ServiceProcesses, listening_sockets, summarized
from hadoctor.collect.probe.tasks.resource_processes import ResourceProcesses
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion, ServiceSources
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown


def agent_processes(world: World, resources: list[str]) -> tuple[ServiceProcesses, ...] | Unknown:
    """Returns for each resource the processes that its agent has left running, as far as they show that."""
    uptime = world.read("/proc/uptime", 100)
    if isinstance(uptime, Unknown):
        return uptime
    services = [ServiceQuestion(name, is_running=True) for name in resources]
    sources = {item.id: ServiceSources(world, LocalFiles([]), item, []) for item in services}
    owned, sockets = (
        ResourceProcesses(services, sources).by_resource,
        dict(listening_sockets(world)),
    )
    return tuple(summarized(owned[name], sockets, uptime, []) for name in resources)
