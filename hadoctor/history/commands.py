"""The commands that people ran with sudo."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.history.evidence import merged
from hadoctor.history.incident import Line, Step
from hadoctor.history.logged import NodeLog

_SHELLS = ("pcs", "crm")
_TOOLS = "cibadmin booth attrd_updater crm_resource crm_attribute crm_standby crm_ticket crm_shadow"
_CHANGING = (
    "move ban migrate relocate clear unmigrate unmove update set unset create delete remove add"
    " disable enable stop start restart standby unstandby online cleanup refresh edit load cib-push"
    " prefers avoids meta param promote demote manage ready maintenance unmaintenance grant revoke"
    " primitive group ungroup clone colocation order location property rsc_defaults"
)
_READING = "status list --help --version --query -Q -G --locate -W --list -L --why --wait"


class Typed(NamedTuple):
    """A command that a person typed."""

    time: float
    node: str
    user: str
    text: str
    """Without the folder of the program, and without passwords."""
    tool: str
    line: Line

    @property
    def words(self) -> list[str]:
        return self.text.replace("=", " ").split()

    def step(self) -> Step:
        text = f"{self.user} ran: {self.text}"
        return Step(self.time, self.node, "command", text, (self.line,), decisive=True)


def changes_cluster(command: str) -> bool:
    """Whether it may change the CIB or a node attribute."""
    tool, words = command.partition(" ")[0], set(command.replace("=", " ").split())
    if tool in _SHELLS:
        return bool(words & set(_CHANGING.split())) and not words & {"show", "config", "help"}
    return tool in _TOOLS.split() and not words & set(_READING.split())


def commands(logs: Sequence[NodeLog]) -> list[Typed]:
    """In order of time."""
    found = []
    for one in merged(logs, {"sudo"}):
        path, blank, arguments = one.get("command").partition(" ")
        tool = path.rpartition("/")[2]
        text = tool + blank + arguments
        found.append(Typed(one.time, one.node, one.get("user"), text, tool, one.line))
    return found
