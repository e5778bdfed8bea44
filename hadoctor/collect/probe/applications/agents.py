"""Finds the installed resource agents and fence agents, in the folders that Pacemaker searches."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.systemd.resource_units import PRIMITIVE_TAG
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.installed_agents import BrokenAgent, InstalledAgents

OCF_FOLDER = "/usr/lib/ocf/resource.d"
FENCE_AGENT_FOLDER = "/usr/sbin"
_ATTRIBUTE = re.compile(r'\b(class|provider|type)="([^"]*)"')
_INTERPRETER = re.compile(rb"#![ \t]*(/[^ \t\n\0]{1,250})")


def installed_agents(world: World) -> InstalledAgents | Unknown:
    providers, programs = world.names(OCF_FOLDER), world.names(FENCE_AGENT_FOLDER)
    if isinstance(providers, Unknown):
        return providers
    if isinstance(programs, Unknown):
        return programs
    ocf_agents = []
    for provider in providers:
        types = world.names(f"{OCF_FOLDER}/{provider}")
        if not isinstance(types, Unknown):
            ocf_agents += [f"{provider}:{type_}" for type_ in types]
    installed = InstalledAgents(
        tuple(ocf_agents), tuple(program for program in programs if program.startswith("fence_"))
    )
    stored = best_effort(world).read(CIB_PATH)
    used = {} if isinstance(stored, Unknown) else dict(_used_agents(stored, installed))
    broken = (_find_agent_defect(best_effort(world), agent, path) for agent, path in used.items())
    return installed._replace(broken=tuple(agent for agent in broken if agent))


def _used_agents(stored: bytes, installed: InstalledAgents) -> Iterator[tuple[str, str]]:
    """Yields the name and path of each installed agent that a stored CIB uses."""
    for element in PRIMITIVE_TAG.finditer(stored):
        attributes = dict(_ATTRIBUTE.findall(element[0].decode("utf-8", "replace")))
        class_, provider, type_ = (attributes.get(key, "") for key in ("class", "provider", "type"))
        if class_ == "ocf" and installed.has(class_, provider, type_):
            yield f"ocf:{provider}:{type_}", f"{OCF_FOLDER}/{provider}/{type_}"
        elif class_ == "stonith" and type_ in installed.fence:
            yield f"stonith:{type_}", f"{FENCE_AGENT_FOLDER}/{type_}"


def _find_agent_defect(world: World, agent: str, path: str) -> BrokenAgent | None:
    """Returns why an agent cannot run: it is not executable, or its interpreter is missing. Returns None
    otherwise."""
    file_stat = world.stat(world.real(path))
    if isinstance(file_stat, Unknown) or file_stat.kind != "file":
        return None
    # Agents run as root, for whom any of the three bits is enough.
    if not file_stat.mode & 0o111:
        return BrokenAgent(agent, path, file_stat.mode)
    script = world.read(path, 512)
    shebang = None if isinstance(script, Unknown) else _INTERPRETER.match(script)
    program = shebang[1].decode("utf-8", "replace") if shebang else ""
    if program and is_absent(world, world.real(program)):
        return BrokenAgent(agent, path, file_stat.mode, program)
    return None
