"""Cloud platforms, and the values in their guides. The pages in `rules/cloud` name the sources."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

GUEST_AGENT_SETTINGS = (
    "ip_forwarding = false in [NetworkInterfaces] and target_instance_ips = false in [IpForwarding]"
)
"""What Google's guides set for its guest agent behind a load balancer."""


class Platform(NamedTuple):
    name: str
    title: str
    fence_agents: tuple[str, ...]
    token: int
    """In milliseconds."""
    fence_timeouts: tuple[int, ...]
    """The seconds allowed for a reboot; several if guides differ."""
    fence_delay: int = 0
    """The shortest delay for two nodes in any guide, in seconds."""
    host_netmask: bool = False
    """Whether floating addresses need the prefix length 32."""

    @property
    def fence_timeout(self) -> int:
        """The value that satisfies all guides."""
        return max(self.fence_timeouts)


PLATFORMS = {
    one.name: one
    for one in (
        Platform("azure", "Azure", ("fence_azure_arm",), 30_000, (900,), 15),
        Platform(
            "aws", "AWS", ("fence_aws", "fence_aws_vpc_net", "external/ec2"), 30_000, (300, 600), 15
        ),
        Platform(
            "gcp",
            "Google Cloud",
            ("fence_gce", "external/gcpstonith"),
            20_000,
            (300,),
            30,
            host_netmask=True,
        ),
        Platform("powervs", "IBM PowerVS", ("fence_ibm_powervs",), 30_000, (600,)),
    )
}


def detect(fence_agents: Collection[str]) -> Platform | None:
    """The platform of these agents, if there is exactly one."""
    found = [one for one in PLATFORMS.values() if any(a in fence_agents for a in one.fence_agents)]
    return found[0] if len(found) == 1 else None
