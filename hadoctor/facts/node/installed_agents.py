"""Defines the facts about the resource agents and fence agents that are installed on a node."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    MODE,
    NOT_COMPARED,
    Field,
    SymptomTopic,
    compared,
)


@compared("agent {agent}", path=NOT_COMPARED, mode=MODE, interpreter="missing interpreter")
class BrokenAgent(NamedTuple):
    """An agent of a configured resource that the kernel cannot execute."""

    agent: str
    """The agent as Pacemaker names it: ocf:heartbeat:Dummy, stonith:fence_ipmilan."""
    path: str
    mode: int
    interpreter: str = ""
    """The interpreter in the agent's `#!` line, if it does not exist. If this is empty, the file mode is
    the problem."""


@compared(
    ocf="agent {}", fence="fence agent {}", broken=Field("unusable", topic=SymptomTopic.RESOURCES)
)
class InstalledAgents(NamedTuple):
    """The agents on this node. OCF agents are named by their folder and file in /usr/lib/ocf/resource.d, as
    in `heartbeat:IPaddr2`. Fence agents are named by their program in /usr/sbin, as in `fence_ipmilan`."""

    ocf: tuple[str, ...] = ()
    fence: tuple[str, ...] = ()
    broken: tuple[BrokenAgent, ...] = ()

    def has(self, class_: str, provider: str, type_: str) -> bool | None:
        """Returns whether an agent is installed. The result is None for plugins of the old stonith, which
        are in other folders."""
        if class_ == "ocf":
            return f"{provider}:{type_}" in self.ocf
        return type_ in self.fence if type_.startswith("fence_") else None
