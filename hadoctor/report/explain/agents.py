"""The page of an agent: `ocf:heartbeat:IPaddr2`, `IPaddr2`, `fence_ipmilan`."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from hadoctor.model.pacemaker.agents import (
    ALIASES,
    Action,
    Agent,
    Parameter,
    Traits,
    agent,
    names,
    releases,
    traits,
)
from hadoctor.util.compat import tomllib
from hadoctor.util.package_data import list_folder, read_text

_ACTIONS_FOR_TOOLS = ("meta-data", "metadata", "validate-all")
_WIDTH = 92


def pages(word: str) -> Iterator[str]:
    for name in [word] if word.count(":") == 2 else _matches(word):
        found = agent(*_parts(name))
        if found is not None:
            yield "".join(line + "\n" for line in _page(found))


def _matches(word: str) -> Iterator[str]:
    """Without aliases: the page of the original names them."""
    for name in names():
        cls, _, type = _parts(name)
        if word in (type, f"{cls}:{type}") and name not in ALIASES:
            yield name


def _parts(name: str) -> tuple[str, str, str]:
    """Class, provider and type."""
    cls, *provider, type = name.split(":")
    return cls, "".join(provider), type


def words() -> Iterator[str]:
    """Everything that can be asked for: types, then whole names."""
    known = list(names())
    yield from dict.fromkeys(name.rpartition(":")[2] for name in known)
    yield from known


def _page(found: Agent) -> Iterator[str]:
    original = found.original or found.name
    description = described(original)
    yield found.name
    if description.summary:
        yield f"  {description.summary}"
    if found.presumed:
        yield f"  unknown provider: this page describes {original}, and a copy may differ"
    elif found.original:
        yield f"  the same agent as {original}"
    yield from (f"  also shipped as {alias}" for alias in ALIASES if ALIASES[alias] == found.name)
    yield from _requirements(traits(original))
    if found.promotable:
        yield "  can be promoted"
    if found.migratable:
        yield "  can move without a stop (allow-migrate)"
    if found.unfencing:
        yield "  turns nodes on before they may do anything (unfencing)"
    parameters = [p for p in found.parameters.values() if not p.deprecated]
    if parameters:
        yield "  parameters:"
        width = max(len(parameter.name) for parameter in parameters)
        for parameter in parameters:
            yield f"    {parameter.name:{width}}  {summary(parameter)}"
            if meaning := description.of(parameter.name):
                yield from (f"        {line}" for line in textwrap.wrap(meaning, _WIDTH))
    old = [p.name for p in found.parameters.values() if p.deprecated]
    if old:
        yield f"  deprecated parameters: {', '.join(old)}"
    actions = [action for action in found.actions if action.name not in _ACTIONS_FOR_TOOLS]
    if actions:
        yield "  actions, with the advised times:"
        yield from (f"    {_action(action)}" for action in actions)
    for release in releases(*_parts(found.name)):
        file = f" ({' '.join(release.source.split())})" if release.source else ""
        yield f"  source: meta-data of {release.package}{file}"


def _requirements(found: Traits) -> Iterator[str]:
    if found.runs_as:
        yield f"  must run as a {found.runs_as}"
    for need in found.needs:
        waived = f", or {need.waived_by} is set" if need.waived_by else ""
        yield f"  refuses to run unless the clone's {need.name} is {' or '.join(need.values)}{waived}"
    if found.monitor == "forbidden":
        yield "  must not have a recurring monitor"


def summary(found: Parameter) -> str:
    facts = [found.type or "text"]
    if found.words:
        facts = [" | ".join(found.words)]
    if found.required:
        facts.append("required")
    if found.unique:
        facts.append("unique")
    if found.default:
        facts.append("default " + found.default.replace("\n", " "))
    if found.since:
        facts.append(f"since {found.since}")
    if found.obsoletes:
        facts.append(f"once {found.obsoletes}")
    return ", ".join(facts)


def _action(found: Action) -> str:
    facts = [found.name]
    for name in ("role", "interval", "timeout", "depth"):
        value = getattr(found, name)
        if value and not (name == "depth" and value == "0"):
            facts.append(f"{name} {value}")
    return " ".join(facts)


# What agents and their parameters are for, in our own words, based on each agent's source.
#
# Each entry of the files in `descriptions/` has the `names` of agents, and a `summary`, `parameters` or both.
# Names of agents and parameters may be shell patterns, and later entries override earlier ones. Patterns
# apply only to agents that have a summary: in any other, a parameter of the same name may mean something else.


class AgentDescription(NamedTuple):
    summary: str
    parameters: Mapping[str, str]

    def of(self, parameter: str) -> str:
        """Empty if the parameter isn't described."""
        texts = [text for name, text in self.parameters.items() if fnmatchcase(parameter, name)]
        return texts[-1] if texts else ""


def described(agent: str) -> AgentDescription:
    """`agent`: the full name. The result is empty if the agent isn't described."""
    summary, parameters = "", dict[str, str]()
    for entry in entries():
        if any(fnmatchcase(agent, name) for name in entry["names"]):
            summary = entry.get("summary", summary)
            parameters |= entry.get("parameters", {})
    return AgentDescription(summary, parameters if summary else {})


@cache
def entries() -> tuple[Mapping[str, Any], ...]:
    folder = Path(__file__).with_name("descriptions")
    texts = (read_text(str(folder / n)) for n in list_folder(str(folder)) if n.endswith(".toml"))
    return tuple(one for text in texts for one in tomllib.loads(text)["agents"])
