"""Builds Pacemaker's resources, constraints and settings from the user's description of a new cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.generate.description import (
    NONE,
    BanSpec,
    Description,
    ElementSpec,
    FloatingIp,
    GroupSpec,
    OpSpec,
    PrimitiveSpec,
    Settings,
    monitor,
    timeouts,
)
from hadoctor.generate.read_nodes import platform_of
from hadoctor.model.distributions import GUEST_AGENT_FILE, GUEST_AGENT_SETTINGS, PLATFORMS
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


_ADDRESS_OPERATIONS = (monitor(interval=10, timeout=20), *timeouts(start=20, stop=20))
_NOT_STICKY = {"resource-stickiness": "0"}
"""Meta attributes that turn off the stickiness of the resource that answers a load balancer's health probe.
The stickiness of a group is the sum over its members. As the group is colocated with the promoted instance of
a database, a high sum would outweigh the agent's promotion scores and prevent a takeover."""
_NODE_PREPARATIONS = {
    "aws": "On every instance, turn off the source/destination check, set up the AWS CLI for root,"
    " and allow it to describe and replace these routes.",
    "azure": "On every node, set `net.ipv4.tcp_timestamps = 0` in a file in /etc/sysctl.d, and in"
    " saptune if you use it: timestamps can make the health probes fail. Check after a reboot:"
    " `sysctl net.ipv4.tcp_timestamps` prints 0.",
    "gcp": f"On every node, set {GUEST_AGENT_SETTINGS} of {GUEST_AGENT_FILE}, and reboot. Otherwise"
    " the guest agent makes each floating address local on all nodes, and a node cannot reach a"
    " service on another one. Check: `ip route show table local proto 66` lists no floating address.",
}


def address_resources(cluster: Description, floating: FloatingIp) -> tuple[PrimitiveSpec, ...]:
    """Returns the resources of a floating IP, in the order in which they start."""
    parameters = {"ip": str(floating.address)}
    if floating.routing_table:
        parameters |= {"routing_table": floating.routing_table, "interface": floating.nic}
        operations = (monitor(interval=60, timeout=60), *timeouts(start=180, stop=180))
        return (
            PrimitiveSpec(floating.name, "ocf:heartbeat:aws-vpc-move-ip", parameters, operations),
        )
    if floating.prefix is not None:
        parameters["cidr_netmask"] = str(floating.prefix)
    if floating.nic:
        parameters["nic"] = floating.nic
    ip_resource = PrimitiveSpec(
        floating.name, "ocf:heartbeat:IPaddr2", parameters, _ADDRESS_OPERATIONS
    )
    return (
        (ip_resource, _probe_resource(cluster, floating)) if floating.probe_port else (ip_resource,)
    )


def _probe_resource(cluster: Description, floating: FloatingIp) -> PrimitiveSpec:
    """Returns the resource that answers the health probe of the load balancer."""
    name = f"{floating.name}-probe"
    if cluster.platform == "azure":
        port = {"port": str(floating.probe_port)}
        return PrimitiveSpec(name, "ocf:heartbeat:azure-lb", port, _ADDRESS_OPERATIONS, _NOT_STICKY)
    if cluster.distribution == "rhel":
        operations = (monitor(interval=10, timeout=100), *timeouts(start=100, stop=100))
        return PrimitiveSpec(name, f"systemd:haproxy@{floating.name}", {}, operations, _NOT_STICKY)
    socat = {
        "binfile": "/usr/bin/socat",
        "cmdline_options": f"-U TCP-LISTEN:{floating.probe_port},backlog=10,fork,reuseaddr /dev/null",
    }
    return PrimitiveSpec(name, "ocf:heartbeat:anything", socat, _ADDRESS_OPERATIONS, _NOT_STICKY)


def cloud_preparations(cluster: Description) -> Iterator[str]:
    """Yields the README steps that prepare the cloud platform for the floating IPs."""
    for floating in cluster.all_floating_ips:
        if floating.routing_table:
            yield (
                f"Add a route for {floating.address}/32 to one of the nodes in {floating.routing_table}. The"
                " address must be outside the ranges of the VPC."
            )
        elif floating.probe_port:
            yield (
                f"Create an internal load balancer with the frontend {floating.address}, all nodes as"
                f" backends, and a TCP health probe on port {floating.probe_port}."
                f" {_probe_instructions(cluster, floating)}"
            )
    if cluster.all_floating_ips and cluster.platform in _NODE_PREPARATIONS:
        yield _NODE_PREPARATIONS[cluster.platform]


def _probe_instructions(cluster: Description, floating: FloatingIp) -> str:
    if cluster.platform == "azure":
        return "Enable Floating IP in its rule. azure-lb needs nc or socat on every node."
    if cluster.distribution == "rhel":
        return (
            f"On every node, create the unit haproxy@{floating.name}, an HAProxy that listens on this"
            " port, and leave it disabled."
        )
    return "Install socat on every node."


class Choice(NamedTuple):
    """A deliberate choice in the description that rules would otherwise warn about."""

    setting: str
    """The setting in the description."""
    codes: frozenset[str]
    """The codes of the rules that the choice silences."""
    consequences: str
    """The consequences of the choice."""


def choices(cluster: Description) -> Iterator[Choice]:
    """Yields the deliberate choices that the description makes."""
    if not cluster.has_fencing:
        yield _choice(
            'fencing.agent = "none"',
            "FEN001 QUO005",
            "a lost node may still be running: services can run twice, and data that both write is"
            " corrupted",
        )
    if cluster.transport == "udpu" and not cluster.corosync_2:
        yield _choice(
            'cluster.transport = "udpu"',
            "TOT001 SEC001 TOT015",
            "anyone who can reach the nodes can join the cluster; there is only one link",
        )
    elif not cluster.encrypted:
        yield _choice(
            "cluster.encryption = false",
            "SEC001 SEC013",
            "anyone who can reach the nodes can join the cluster",
        )
    if cluster.link_count == 1:
        yield _choice(
            "one address per node",
            "TOT015",
            "if that one network fails, the nodes lose each other",
        )
    # With start-failure-is-fatal, one failed start bans a resource from its node, whatever the threshold.
    fatal = properties(cluster)["start-failure-is-fatal"] == "true"
    if fatal and "migration-threshold" in resource_defaults(cluster):
        yield _choice(
            "the vendor's migration-threshold",
            "OPS003",
            "it doesn't apply to starts: after one failed start, a resource leaves its node",
        )
    fencing_platform = platform_of(cluster.fencing)
    if cluster.platform == NONE and fencing_platform != NONE:
        yield _choice(
            f'cluster.platform is not "{fencing_platform}"',
            "CLD001 CLD002 CLD003 CLD004",
            "timeouts and addresses are not adapted to the provider: a pause of a machine can get it"
            " fenced, and a takeover can fail",
        )
    served = {address.group for address in cluster.floating_ips if address.services}
    unserved = [address.name for address in cluster.floating_ips if address.group not in served]
    if unserved:
        yield _choice(
            f"no services for {', '.join(unserved)}",
            "RES007",
            "the address moves when its node is lost, but not when the service behind it fails",
        )


def _choice(setting: str, codes: str, meaning: str) -> Choice:
    return Choice(setting, frozenset(codes.split()), meaning)
