"""The firewall rules that the host will have after the next reboot."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Field, Nature, Topic, compared
from hadoctor.facts.node.firewall import Firewall


@compared("firewall at boot", Topic.NONE, files="file {}", firewall=Field(nature=Nature.OWN))
class BootFirewall(NamedTuple):
    """Unknown if this cannot be determined, e.g. because a tool generates its rules when it starts."""

    unit: str
    """The service that loads them: nftables, netfilter-persistent, iptables or ip6tables."""
    files: tuple[str, ...]
    """The files that it loads."""
    firewall: Firewall
    """What the tools would then show."""
