"""# SYS002 network-not-ready

At boot, corosync may start before its network interface has an address.

With `udp` and `udpu` corosync then doesn't start, or uses the loopback interface. With knet it starts, but the
node is isolated: Pacemaker waits, or fences the other nodes. A manual start works, because the interface is up
by then.

corosync.service waits for network-online.target. That target waits only for the services that are enabled for it, and
these wait only for some interfaces.
"""

from hadoctor.facts.node.network_setup import LinkSetup, NetworkSetup
from hadoctor.facts.node.services import Service, Services

ONLINE_TARGET = "network-online.target"
WHY = "after a reboot, corosync may fail to start, or the node may not rejoin the cluster"


def corosync_at_boot(services: Services) -> Service | None:
    """Returns the service of corosync if systemd starts it at boot, either directly or because Pacemaker's
    unit requires it."""
    corosync, pacemaker = services.get("corosync"), services.get("pacemaker")
    if not services.systemd or corosync is None:
        return None
    return corosync if corosync.enabled or (pacemaker and pacemaker.enabled) else None


def waits_for_network(corosync: Service | None) -> bool:
    """Returns whether corosync starts at boot, but only after the network is up."""
    # If After= is empty, the order is unknown, and counts as waiting.
    return corosync is not None and (not corosync.after or ONLINE_TARGET in corosync.after)


def unawaited_links(network: NetworkSetup) -> list[LinkSetup]:
    """Returns the interfaces that the boot is configured not to wait for."""
    return (
        [link for link in network.links if link.hotplug or link.optional]
        if network.units_known
        else []
    )
