"""Cloud platforms, and the values in their guides. The pages in `rules/cloud` name the sources."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

GUEST_AGENT_FILE = "/etc/default/instance_configs.cfg"
"""The settings of Google's guest agent, which are in this folder on all distributions."""


GUEST_AGENT_SETTINGS = (
    "ip_forwarding = false in [NetworkInterfaces] and target_instance_ips = false in [IpForwarding]"
)
"""The settings that Google's guides prescribe for its guest agent behind a load balancer, as a phrase for
advice."""


class Platform(NamedTuple):
    """A cloud platform, with the values that its guides prescribe."""

    name: str
    """The key in `PLATFORMS`."""
    title: str
    """The name in messages."""
    fence_agents: tuple[str, ...]
    token: int
    """The token timeout in milliseconds."""
    fence_timeouts: tuple[int, ...]
    """The fencing timeout for a reboot in seconds; several values if the guides differ."""
    fence_delay: int = 0
    """The shortest fencing delay for two nodes in any guide, in seconds."""
    needs_prefix_32: bool = False
    """Whether floating addresses need the prefix length 32."""

    @property
    def fence_timeout(self) -> int:
        """Returns the fencing timeout that satisfies all guides."""
        return max(self.fence_timeouts)


PLATFORMS = {
    platform.name: platform
    for platform in (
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
            needs_prefix_32=True,
        ),
        Platform("powervs", "IBM PowerVS", ("fence_ibm_powervs",), 30_000, (600,)),
    )
}


def detect_platform(fence_agents: Collection[str]) -> Platform | None:
    """Returns the platform that these fence agents belong to, if there is exactly one."""
    matches = [
        platform
        for platform in PLATFORMS.values()
        if any(fence_agent in fence_agents for fence_agent in platform.fence_agents)
    ]
    return matches[0] if len(matches) == 1 else None
