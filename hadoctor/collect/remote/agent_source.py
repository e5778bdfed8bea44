"""Assembles the source code that is sent to a node: an agent with all modules that it imports."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from importlib.util import find_spec
from typing import Any

LOADER = "hadoctor.collect.remote.agent.loader"
SERVER = "hadoctor.collect.remote.agent.server"
PROBE_AGENT = "hadoctor.collect.remote.agent.questions"
"""The agent for the probes."""
_IMPORT = re.compile(r"^from (hadoctor\.[\w.]+) import (\([^)]*|.*)", re.MULTILINE)


@cache
def agent_source(program: str) -> bytes:
    """Returns an agent as one line of Python, which does not parse if it is cut off."""
    return _one_line_program(
        module_sources(program), f"sys.modules[{SERVER!a}].serve(sys.modules[{program!a}])"
    )


@cache
def standalone_script(module: str) -> bytes:
    """Returns a script that runs without hadoctor, and passes its arguments to the `main` of a module."""
    return _one_line_program(module_sources(module), f"sys.modules[{module!a}].main(*sys.argv[1:])")


def _one_line_program(sources: dict[str, str], start: str) -> bytes:
    """Returns one line of Python that runs the loader on `sources`, and then the statement `start`."""
    code = f"{module_source(LOADER)}\nmain({list(sources.items())!a})\n{start}"
    return f"exec({code!a})\n".encode("ascii")


def module_sources(program: str) -> dict[str, str]:
    """Returns the source of each needed module by its name, each after those that it imports at its top."""
    sources: dict[str, str] = {}

    def add(name: str) -> None:
        if name not in sources:
            for dependency in _imported_modules(name):
                add(dependency)
            sources[name] = module_source(name)

    add(SERVER)
    add(program)
    return sources


def _imported_modules(name: str) -> Iterator[str]:
    """Yields the modules of hadoctor that a module imports at its top level."""
    for module, names in _IMPORT.findall(module_source(name)):
        yield module
        # In `from package import name`, the name may be a module too.
        if getattr(find_spec(module), "submodule_search_locations", None):
            yield from filter(
                find_spec, (f"{module}.{member}" for member in re.findall(r"\w+", names))
            )


@cache
def module_source(name: str) -> str:
    spec: Any = find_spec(name)
    return str(spec.loader.get_source(name))
