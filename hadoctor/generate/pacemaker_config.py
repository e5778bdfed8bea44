"""Builds Pacemaker's resources, constraints and settings from the user's description of a new cluster."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.generate.cib_specs import (
    BanSpec,
    ElementSpec,
    GroupSpec,
    OpSpec,
    PrimitiveSpec,
    Settings,
    monitor,
)
from hadoctor.generate.description import Description
from hadoctor.generate.floating_ips import address_resources
from hadoctor.model.cloud_platforms import PLATFORMS
from hadoctor.model.pacemaker.options import property_names
from hadoctor.model.pacemaker.timing import agent_recommendation, format_milliseconds

MONITOR_BY_CLASS = {
    "systemd": ("60s", 100),
    "ocf": ("20s", 30),
    "lsb": ("30s", 60),
    "service": ("60s", 100),
}
"""Monitor interval and minimum timeout in seconds, by class; systemd answers slowly under load."""
FENCING_DELAY = 5
"""The minimum delay in seconds before the first of two nodes is fenced. If the two lose contact, the first
node thus fences the second before it is fenced itself."""
RANDOM_DELAY, PRIORITY_DELAY = "15s", "30s"
"""The values of pcmk_delay_max and priority-fencing-delay. They replace FENCING_DELAY if the node with the
more important resources should survive (see `_uses_priority_fencing`)."""
_RESOURCE_DEFAULTS = {
    "resource-stickiness": "100",
    "migration-threshold": "3",
    "failure-timeout": "10min",
}
_CLOUD_FENCING = {
    "fence_azure_arm": (
        {"power_timeout": "240", "pcmk_monitor_timeout": "120", "pcmk_monitor_retries": "4"},
        monitor(interval=3600, timeout=120),
    ),
    "fence_aws": (
        {"power_timeout": "600", "pcmk_reboot_retries": "4"},
        monitor(interval=300, timeout=60),
    ),
    "fence_gce": ({"pcmk_monitor_retries": "4"}, monitor(interval=300, timeout=120)),
}
"""Parameters and monitor for the agents that call a provider's API, which is slow at times."""


def properties(cluster: Description) -> dict[str, str]:
    """Returns the cluster properties, named as the target release of Pacemaker expects."""
    settings = {
        "fencing-enabled": "true" if cluster.has_fencing else "false",
        # Pacemaker copies the name from corosync only while this property is unset, and so would keep the
        # name of a previous cluster.
        "cluster-name": cluster.name,
        "no-quorum-policy": "stop",
        "start-failure-is-fatal": "false",
        **(cluster.workload.properties if cluster.workload else {}),
    }
    if _uses_cloud_fencing(cluster):
        settings["fencing-timeout"] = f"{PLATFORMS[cluster.platform].fence_timeout}s"
    elif cluster.platform == "azure" and cluster.fencing.agent == "fence_sbd":
        settings["fencing-timeout"] = "210s"
    if _uses_priority_fencing(cluster):
        settings["priority-fencing-delay"] = PRIORITY_DELAY
    # Some properties were renamed, such as stonith-enabled. The first spelling is the one that the release
    # prefers.
    return {
        property_names(name, cluster.targets.pacemaker)[0]: value
        for name, value in settings.items()
    }


def resource_defaults(cluster: Description) -> Settings:
    """Returns the resource defaults (`rsc_defaults`)."""
    return cluster.workload.resource_defaults if cluster.workload else _RESOURCE_DEFAULTS


def operation_defaults(cluster: Description) -> Settings:
    return cluster.workload.operation_defaults if cluster.workload else {}


def elements(cluster: Description) -> Iterator[ElementSpec]:
    """Yields the resources and constraints, each after the elements that it refers to."""
    fenced_nodes = [node.name for node in cluster.nodes] if cluster.has_fencing else []
    yield from (_fence_device(cluster, node) for node in fenced_nodes)
    groups: dict[str, list[str]] = {}
    for address in cluster.floating_ips:
        resources = address_resources(cluster, address)
        groups.setdefault(address.group, []).extend(resource.id for resource in resources)
        yield from resources
        for name, agent, parameters in address.services:
            yield PrimitiveSpec(name, agent, dict(parameters), _operations(agent))
    for address in cluster.floating_ips:
        groups[address.group] += [service.name for service in address.services]
    yield from (
        GroupSpec(name, tuple(members)) for name, members in groups.items() if len(members) > 1
    )
    if cluster.workload:
        yield from cluster.workload.elements
    # Each fence device is banned from the node that it fences.
    yield from (BanSpec(f"fence-{node}-elsewhere", f"fence-{node}", node) for node in fenced_nodes)


def primitives(cluster: Description) -> list[PrimitiveSpec]:
    return [element for element in elements(cluster) if isinstance(element, PrimitiveSpec)]


def _fence_device(cluster: Description, node: str) -> PrimitiveSpec:
    """Returns the device that fences `node`. Parameters in the description take precedence over the
    timeouts and delays that are added here."""
    agent = cluster.fencing.agent
    added, monitor_operation = dict[str, str](), monitor(interval=60, timeout=60)
    if _uses_cloud_fencing(cluster):
        required, monitor_operation = _CLOUD_FENCING.get(agent, ({}, monitor_operation))
        added = {**required, "pcmk_reboot_timeout": str(PLATFORMS[cluster.platform].fence_timeout)}
    if _uses_priority_fencing(cluster):
        added["pcmk_delay_max"] = RANDOM_DELAY
    elif _can_fence_each_other(cluster) and node == cluster.nodes[0].name:
        platform_delay = (
            PLATFORMS[cluster.platform].fence_delay if _uses_cloud_fencing(cluster) else 0
        )
        added["pcmk_delay_base"] = f"{max(FENCING_DELAY, platform_delay)}s"
    parameters = {"pcmk_host_list": node, **dict(cluster.fencing.parameters_for(node))}
    parameters |= {name: value for name, value in added.items() if name not in parameters}
    return PrimitiveSpec(f"fence-{node}", f"stonith:{agent}", parameters, (monitor_operation,))


def _uses_cloud_fencing(cluster: Description) -> bool:
    """Returns whether the fence agent calls the API of the cluster's cloud platform."""
    platform = PLATFORMS.get(cluster.platform)
    return platform is not None and cluster.fencing.agent in platform.fence_agents


def _can_fence_each_other(cluster: Description) -> bool:
    """Returns whether both sides of a split would fence: two nodes without a quorum device both keep
    quorum."""
    return cluster.has_fencing and len(cluster.nodes) == 2 and cluster.quorum_device is None


def _uses_priority_fencing(cluster: Description) -> bool:
    """Returns whether to use priority-fencing-delay, which Pacemaker has since 2.0.4. It needs a resource
    with a priority, and is not used if the description sets its own fencing delays."""
    workload_elements = cluster.workload.elements if cluster.workload else ()
    parameter_names = (
        key for node in cluster.nodes for key, _ in cluster.fencing.parameters_for(node.name)
    )
    return (
        any(
            isinstance(element, PrimitiveSpec) and "priority" in element.meta
            for element in workload_elements
        )
        and _can_fence_each_other(cluster)
        and cluster.targets.pacemaker.since("2.0.4")
        and not any(key.startswith("pcmk_delay") for key in parameter_names)
    )


def _operations(agent: str) -> tuple[OpSpec, ...]:
    kind = agent.partition(":")[0]
    interval, timeout = MONITOR_BY_CLASS.get(kind, ("30s", 60))
    start_stop_timeout = 100 if kind in ("systemd", "service") else 60
    return (
        OpSpec("monitor", {"interval": interval, "timeout": _timeout(agent, "monitor", timeout)}),
        OpSpec(
            "start", {"interval": "0s", "timeout": _timeout(agent, "start", start_stop_timeout)}
        ),
        OpSpec("stop", {"interval": "0s", "timeout": _timeout(agent, "stop", start_stop_timeout)}),
    )


def _timeout(agent: str, action: str, minimum: int) -> str:
    """Returns the agent's recommended timeout for an action, but at least `minimum` seconds."""
    kind, _, name = agent.partition(":")
    provider, _, type_ = name.rpartition(":")
    return format_milliseconds(
        max(agent_recommendation(kind, provider, type_, action) or 0, minimum * 1000)
    )
