"""Builds the page of an agent, such as `ocf:heartbeat:IPaddr2`, `IPaddr2` or `fence_ipmilan`."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator

from hadoctor.model.pacemaker.agent_traits import AgentTraits, traits
from hadoctor.model.pacemaker.agents import (
    ALIASES,
    Agent,
    AgentAction,
    Parameter,
    agent,
    names,
    releases,
)
from hadoctor.phrase import either
from hadoctor.report.explain.agent_descriptions import description_of

_ACTIONS_FOR_TOOLS = ("meta-data", "metadata", "validate-all")
"""The actions that only tools call, which the page leaves out."""
_WIDTH = 92


def agent_pages(word: str) -> Iterator[str]:
    # A word with two colons is a full name already: `class:provider:type`.
    for name in [word] if word.count(":") == 2 else _matches(word):
        metadata = agent(*_split_name(name))
        if metadata is not None:
            yield "".join(line + "\n" for line in _agent_page(metadata))


def _matches(word: str) -> Iterator[str]:
    """Yields the full names of the matching agents. Aliases are left out, as the page of the original lists
    them."""
    for name in names():
        cls, _, type = _split_name(name)
        if word in (type, f"{cls}:{type}") and name not in ALIASES:
            yield name


def _split_name(name: str) -> tuple[str, str, str]:
    """Returns the class, provider and type of an agent name."""
    cls, *provider, type = name.split(":")
    return cls, "".join(provider), type


def agent_words() -> Iterator[str]:
    """Yields the agent names that have a page: types, then full names."""
    known = list(names())
    yield from dict.fromkeys(name.rpartition(":")[2] for name in known)
    yield from known


def _agent_page(metadata: Agent) -> Iterator[str]:
    original = metadata.copied_from or metadata.name
    description = description_of(original)
    yield metadata.name
    if description.summary:
        yield f"  {description.summary}"
    if metadata.is_presumed_copy:
        yield f"  unknown provider: this page describes {original}, and your agent might differ"
    elif metadata.copied_from:
        yield f"  the same agent as {original}"
    yield from (
        f"  also shipped as {alias}" for alias in ALIASES if ALIASES[alias] == metadata.name
    )
    yield from _requirements(traits(original))
    if metadata.promotable:
        yield "  can be promoted"
    if metadata.migratable:
        yield "  supports live migration (allow-migrate)"
    if metadata.unfencing:
        yield "  requires unfencing: a node must be unfenced before it can run resources"
    parameters = [
        parameter for parameter in metadata.parameters.values() if not parameter.deprecated
    ]
    if parameters:
        yield "  parameters:"
        width = max(len(parameter.name) for parameter in parameters)
        for parameter in parameters:
            yield f"    {parameter.name:{width}}  {summarize_parameter(parameter)}"
            if meaning := description.of(parameter.name):
                yield from (f"        {line}" for line in textwrap.wrap(meaning, _WIDTH))
    old = [parameter.name for parameter in metadata.parameters.values() if parameter.deprecated]
    if old:
        yield f"  deprecated parameters: {', '.join(old)}"
    actions = [action for action in metadata.actions if action.name not in _ACTIONS_FOR_TOOLS]
    if actions:
        yield "  actions, with the recommended intervals and timeouts:"
        yield from (f"    {_format_action(action)}" for action in actions)
    for release in releases(*_split_name(metadata.name)):
        file = f" ({' '.join(release.source.split())})" if release.source else ""
        yield f"  source: meta-data of {release.package}{file}"


def _requirements(agent_traits: AgentTraits) -> Iterator[str]:
    if agent_traits.required_clone_kind:
        yield f"  must run as a {agent_traits.required_clone_kind}"
    for need in agent_traits.clone_requirements:
        waived = (
            f" or the parameter {need.waiver_parameter} is set" if need.waiver_parameter else ""
        )
        effect = "does not work properly" if need.malfunction else "refuses to run"
        yield f"  {effect} unless the clone's {need.name} is {either(need.allowed_values)}{waived}"
    if agent_traits.monitor == "forbidden":
        yield "  must not have a recurring monitor"


def summarize_parameter(parameter: Parameter) -> str:
    parts = [parameter.type or "text"]
    if parameter.words:
        parts = [" | ".join(parameter.words)]
    if parameter.required:
        parts.append("required")
    if parameter.unique:
        parts.append("unique")
    if parameter.default:
        parts.append("default " + parameter.default.replace("\n", " "))
    if parameter.since:
        parts.append(f"added in {parameter.since}")
    if parameter.obsoletes:
        parts.append(f"replaces {parameter.obsoletes}")
    return ", ".join(parts)


def _format_action(action: AgentAction) -> str:
    parts = [action.name]
    for name in ("role", "interval", "timeout", "depth"):
        value = getattr(action, name)
        if value and not (name == "depth" and value == "0"):
            parts.append(f"{name} {value}")
    return " ".join(parts)
