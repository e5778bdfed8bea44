"""Reads what agents and their parameters are for, in our own words, based on each agent's source.

Each entry of the files in `descriptions/` has the `names` of agents, and a `summary`, `parameters` or
both. Names of agents and parameters may be shell patterns, and later entries override earlier ones.
Patterns apply only to agents that have a summary: in others, a parameter of the same name may mean
something else."""

from __future__ import annotations

from collections.abc import Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from hadoctor.util.package_files import list_folder, read_text
from hadoctor.util.toml import tomllib


class AgentDescription(NamedTuple):
    summary: str
    parameters: Mapping[str, str]
    """The description of each parameter, by its name or a shell pattern."""

    def of(self, parameter: str) -> str:
        """Returns the description of a parameter, or an empty string."""
        texts = [text for name, text in self.parameters.items() if fnmatchcase(parameter, name)]
        return texts[-1] if texts else ""


def description_of(agent: str) -> AgentDescription:
    """Returns the description of the agent with this full name. It is empty if the agent has none."""
    summary, parameters = "", dict[str, str]()
    for entry in description_entries():
        if any(fnmatchcase(agent, name) for name in entry["names"]):
            summary = entry.get("summary", summary)
            parameters |= entry.get("parameters", {})
    return AgentDescription(summary, parameters if summary else {})


@cache
def description_entries() -> tuple[Mapping[str, Any], ...]:
    folder = Path(__file__).with_name("descriptions")
    texts = (read_text(str(folder / n)) for n in list_folder(str(folder)) if n.endswith(".toml"))
    return tuple(entry for text in texts for entry in tomllib.loads(text)["agents"])
