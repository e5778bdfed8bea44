"""The resource and fence agents that are installed on this node."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import MODE, VARYING, Field, Topic, compared


@compared("agent {agent}", path=VARYING, mode=MODE, interpreter="missing interpreter")
class BrokenAgent(NamedTuple):
    """An agent of a configured resource that the kernel cannot execute."""

    agent: str
    """As Pacemaker names it: ocf:heartbeat:Dummy, stonith:fence_ipmilan."""
    path: str
    mode: int
    interpreter: str = ""
    """The program in its first line, if that does not exist; otherwise the mode is the reason."""


@compared(ocf="agent {}", fence="fence agent {}", broken=Field("unusable", topic=Topic.RESOURCES))
class InstalledAgents(NamedTuple):
    """OCF agents as `heartbeat:IPaddr2`, the folder and file in /usr/lib/ocf/resource.d; fence
    agents as `fence_ipmilan`, the programs in /usr/sbin."""

    ocf: tuple[str, ...] = ()
    fence: tuple[str, ...] = ()
    broken: tuple[BrokenAgent, ...] = ()

    def has(self, class_: str, provider: str, type_: str) -> bool | None:
        """None if unknown: plugins of the old stonith are in other folders."""
        if class_ == "ocf":
            return f"{provider}:{type_}" in self.ocf
        return type_ in self.fence if type_.startswith("fence_") else None
