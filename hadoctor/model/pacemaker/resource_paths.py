"""The paths that a resource needs on the node where it runs."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import AgentSpec, Resource

ABSOLUTE_PATH = re.compile(r"(?<![\w:/.])(?:/[\w.@+-]+){2,12}|^/[\w.@+-]+(?=/?$)")
"""Matches an absolute path in a value or a command line."""
_OUTPUT_PARAMETER = re.compile(
    r"pid|log(?!in)|state|status|sock|(?<!b)lock|te?mp(?!l)|(?<!r)out|err(?!i)|link", re.I
)
"""Matches the names of parameters for files that a service writes itself. The exceptions keep `login`,
`block`, `template`, `route` and words with `erri` from matching."""
_CONFIG_PARAMETER = re.compile(r"(?!.*pass).*(?:conf|cfg|script|bin)")
"""Matches the names of parameters for configuration files and programs, but not `passwd_script`, which
prints a secret."""


def input_paths(resource: Resource) -> list[str]:
    """Returns the path of the resource's agent, and the paths in its parameters that the service does not
    write itself."""
    paths = (
        path for name, path in _parameter_paths(resource) if not _OUTPUT_PARAMETER.search(name)
    )
    return [*_agent_path(resource.agent), *paths]


def used_paths(resource: Resource) -> dict[str, bool]:
    """Returns the paths that a resource uses, each with whether its content should be the same on all
    nodes.

    They are the files of its agent or unit, the paths in its parameters, and their parent folders."""
    must_match = dict.fromkeys(
        (*_agent_path(resource.agent), *_system_service_paths(resource.agent)), True
    )
    for name, path in _parameter_paths(resource):
        if not _OUTPUT_PARAMETER.search(name):
            must_match[path] = bool(_CONFIG_PARAMETER.match(name))
        folder = path
        while (folder := posixpath.dirname(folder)) != "/":
            must_match.setdefault(folder, False)
    return must_match


def _parameter_paths(resource: Resource) -> Iterator[tuple[str, str]]:
    """Yields each path in the resource's parameters, after the name of the parameter. Secrets are
    skipped."""
    for setting in resource.own_params.all:
        paths = () if setting.secret else ABSOLUTE_PATH.findall(setting.value or "")
        yield from ((setting.name, posixpath.normpath(path)) for path in paths)


def _agent_path(agent: AgentSpec | None) -> Iterator[str]:
    """Yields the usual path of an OCF, fence or LSB agent. It yields nothing for other classes, and for a
    name with a slash, such as stonith:external/sbd."""
    if agent and "/" not in agent.name:
        ocf = f"/usr/lib/ocf/resource.d/{agent.provider}"
        folder = {"ocf": ocf, "stonith": "/usr/sbin", "lsb": "/etc/init.d"}.get(agent.class_)
        if folder:
            yield f"{folder}/{agent.type}"


def _system_service_paths(agent: AgentSpec | None) -> Iterator[str]:
    """Yields the paths at which the init script, the defaults and the unit files of a system service can
    be."""
    if agent and "/" not in agent.name and agent.class_ not in ("ocf", "stonith"):
        name = agent.type.removesuffix(".service")
        yield from (f"/etc/{folder}/{name}" for folder in ("init.d", "default", "sysconfig"))
        for unit in (f"{prefix}/systemd/system/{name}.service" for prefix in ("/etc", "/usr/lib")):
            yield from (unit, f"{unit}.d/override.conf")


def parameter_values(pacemaker: Pacemaker, *names: str) -> set[str]:
    """Returns the values that these parameters have in any primitive."""
    settings = (primitive.param(name) for primitive in pacemaker.primitives for name in names)
    return {setting.value for setting in settings if setting and setting.value}


def mount_points(pacemaker: Pacemaker) -> set[str]:
    """Returns the directories of all Filesystem resources."""
    filesystems = (
        primitive
        for primitive in pacemaker.primitives
        if primitive.agent and primitive.agent.type == "Filesystem"
    )
    directories = (filesystem.param("directory") for filesystem in filesystems)
    return {
        posixpath.normpath(setting.value) for setting in directories if setting and setting.value
    }
