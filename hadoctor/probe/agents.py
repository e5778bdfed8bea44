"""The installed resource and fence agents, from the folders that Pacemaker searches."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.agents import BrokenAgent, InstalledAgents
from hadoctor.probe.gather import Probe
from hadoctor.probe.texts import CIB_PATH
from hadoctor.probe.units import PRIMITIVE
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World, absent

OCF = "/usr/lib/ocf/resource.d"
FENCE = "/usr/sbin"
_ATTRIBUTE = re.compile(r'\b(class|provider|type)="([^"]*)"')
_INTERPRETER = re.compile(rb"#![ \t]*(/[^ \t\n\0]{1,250})")


def agents(world: World) -> InstalledAgents | Unknown:
    providers, programs = world.names(OCF), world.names(FENCE)
    if isinstance(providers, Unknown):
        return providers
    if isinstance(programs, Unknown):
        return programs
    found = []
    for provider in providers:
        types = world.names(f"{OCF}/{provider}")
        found += [f"{provider}:{t}" for t in (() if isinstance(types, Unknown) else types)]
    installed = InstalledAgents(tuple(found), tuple(p for p in programs if p.startswith("fence_")))
    stored = optional(world).read(CIB_PATH)
    used = {} if isinstance(stored, Unknown) else dict(_used(stored, installed))
    broken = (_broken(optional(world), agent, path) for agent, path in used.items())
    return installed._replace(broken=tuple(one for one in broken if one))


def _used(stored: bytes, installed: InstalledAgents) -> Iterator[tuple[str, str]]:
    """Name and path of each installed agent that a stored CIB uses."""
    for element in PRIMITIVE.finditer(stored):
        given = dict(_ATTRIBUTE.findall(element[0].decode("utf-8", "replace")))
        class_, provider, type_ = (given.get(key, "") for key in ("class", "provider", "type"))
        if class_ == "ocf" and installed.has(class_, provider, type_):
            yield f"ocf:{provider}:{type_}", f"{OCF}/{provider}/{type_}"
        elif class_ == "stonith" and type_ in installed.fence:
            yield f"stonith:{type_}", f"{FENCE}/{type_}"


def _broken(world: World, agent: str, path: str) -> BrokenAgent | None:
    found = world.stat(world.real(path))
    if isinstance(found, Unknown) or found.kind != "file":
        return None
    # Agents run as root, for whom any of the three bits is enough.
    if not found.mode & 0o111:
        return BrokenAgent(agent, path, found.mode)
    script = world.read(path, 512)
    first = None if isinstance(script, Unknown) else _INTERPRETER.match(script)
    program = first[1].decode("utf-8", "replace") if first else ""
    if program and absent(world, world.real(program)):
        return BrokenAgent(agent, path, found.mode, program)
    return None


PROBES = (Probe(InstalledAgents, "agents", agents),)
