"""Reads the fencing of a description: an agent, and the parameters of each node's device."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.generate.description import NONE, Fencing, NodeSpec
from hadoctor.generate.reading.values import TextFormat, Validator
from hadoctor.model.pacemaker.agents import agent

FENCE_AGENT = TextFormat(
    re.compile(r"fence_[A-Za-z0-9_]{1,40}").fullmatch,
    "a fence agent such as fence_ipmilan, or none",
)
_FENCING_PATH = ("fencing",)
_PASSED_BY_PACEMAKER = frozenset(("plug", "port", "action"))
"""The parameters that may be left out, because Pacemaker passes the node's name and the action to the
agent."""


def read_fencing(validator: Validator, value: object, nodes: Sequence[NodeSpec]) -> Fencing:
    if value is None:
        validator.report_key(
            _FENCING_PATH,
            'no fence agent given: set [fencing] agent = "fence_…", or "none" (a hung node can then corrupt'
            " shared data)",
        )
        return Fencing(NONE)
    earlier_problems = len(validator.problems)
    table = validator.table(value, _FENCING_PATH)
    validator.check_keys(table, _FENCING_PATH, ("agent", "parameters", "nodes"))
    if "agent" not in table:
        validator.report_key(
            _FENCING_PATH, 'the fencing needs an agent such as "fence_ipmilan", or "none"'
        )
    agent_name = validator.text(table, (*_FENCING_PATH, "agent"), FENCE_AGENT, NONE)
    common = validator.parameters(table.get("parameters", {}), (*_FENCING_PATH, "parameters"))
    node_tables = validator.table(table.get("nodes", {}), (*_FENCING_PATH, "nodes"))
    validator.check_keys(node_tables, (*_FENCING_PATH, "nodes"), tuple(node.name for node in nodes))
    by_node = tuple(
        (name, validator.parameters(node_table, (*_FENCING_PATH, "nodes", name)))
        for name, node_table in node_tables.items()
    )
    fencing = Fencing(agent_name, common, by_node)
    if table.get("agent") == NONE and (common or by_node):
        validator.report_value((*_FENCING_PATH, "agent"), "parameters without a fence agent")
    # An invalid parameter was reported and left out above. The check for missing parameters would report it
    # again, so it only runs if there was no error.
    if len(validator.problems) == earlier_problems:
        for node in nodes:
            _check_fence_device(validator, fencing, node.name)
    return fencing


def _check_fence_device(validator: Validator, fencing: Fencing, name: str) -> None:
    keys = {key for key, _ in fencing.parameters_for(name)}
    at = (*_FENCING_PATH, "nodes", name)
    if any(key.startswith("pcmk_host") for key in keys):
        validator.report_key(at, "remove pcmk_host_…: generate sets which node a device fences")
    missing = [
        aliases for aliases in _required_parameters(fencing.agent) if not keys.intersection(aliases)
    ]
    if missing:
        names = " and ".join(f"'{aliases[0]}'" for aliases in missing)
        validator.report_key(at, f"{fencing.agent} needs {names} for '{name}'")


def _required_parameters(agent_name: str) -> Iterator[tuple[str, ...]]:
    """Yields the required parameters according to the agent's metadata, each with its old name. `ip` counts
    as required: many agents do not mark it so, but fail without it."""
    metadata = agent("stonith", "", agent_name)
    if not metadata:
        return
    for parameter in metadata.parameters.values():
        needed = parameter.required or (parameter.name == "ip" and parameter.default is None)
        if (
            needed
            and not parameter.deprecated
            and parameter.name not in _PASSED_BY_PACEMAKER
            and not _is_obsolete(agent_name, parameter.name)
        ):
            yield (
                (parameter.name, parameter.obsoletes) if parameter.obsoletes else (parameter.name,)
            )


def _is_obsolete(agent_name: str, name: str) -> bool:
    """Returns whether `name` is the old name of another parameter of the agent."""
    metadata = agent("stonith", "", agent_name)
    return metadata is not None and any(
        parameter.obsoletes == name for parameter in metadata.parameters.values()
    )
