"""Builds the resources of a floating IP, and lists what a cloud must provide for them.

Cloud networks ignore ARP, so a load balancer or a route has to follow the address there."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.generate.cib_specs import PrimitiveSpec, monitor, timeouts
from hadoctor.generate.description import Description, FloatingIp
from hadoctor.model.cloud_platforms import GUEST_AGENT_FILE, GUEST_AGENT_SETTINGS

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
