"""The traffic of other parts of a cluster: the services that a configuration may use, with their
ports.

Ports according to IANA and the source code: pcsd 2224, corosync-qnetd 5403, pacemaker_remote 3121,
booth 9929, dlm 21064."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.address import IpLiteral
from hadoctor.model.c_numbers import strtol
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import (
    Host,
    PeerConnection,
    connection_to,
    link_connections,
    packet_pair,
)
from hadoctor.model.firewall.packets import EPHEMERAL, Direction, Packet, Ports, single_port


class NetworkService(NamedTuple):
    """A service other than corosync whose traffic a cluster's firewall may have to let through."""

    name: str
    protocol: str
    port: int
    incoming: bool
    """Whether peers connect to this node."""
    outgoing: bool
    """Whether this node connects to peers."""
    sends_from_port: bool = False
    """Whether the service also sends from `port`, so that replies arrive there."""


PCSD = NetworkService("pcsd", "tcp", 2224, True, True)
QNETD = NetworkService("qnetd", "tcp", 5403, False, True)
REMOTE = NetworkService("pacemaker_remote", "tcp", 3121, False, True)
"""pacemaker_remote as seen from a cluster node: the cluster connects to the remote node."""
REMOTE_NODE = NetworkService("pacemaker_remote", "tcp", 3121, True, False)
"""pacemaker_remote as seen from the remote node."""
BOOTH = NetworkService("booth", "udp", 9929, True, True, sends_from_port=True)
DLM = NetworkService("dlm", "tcp", 21064, True, True)
DLM_SCTP = NetworkService("dlm", "sctp", 21064, True, True)
"""dlm with more than one ring or link."""
SERVICES = (PCSD, QNETD, REMOTE, REMOTE_NODE, BOOTH, DLM, DLM_SCTP)
"""All these services; `firewalld_zones` uses their ports to recognise the cluster's entries in firewalld."""


def service_packets(
    service: NetworkService, connections: Iterable[PeerConnection]
) -> Iterator[Packet]:
    """Yields the packets that open a service's connections to these peers."""
    to_port = single_port(service.port)
    from_port: Ports = to_port if service.sends_from_port else EPHEMERAL
    for connection in connections:
        both_directions = packet_pair(
            connection,
            service.protocol,
            from_port,
            to_port,
            service.name,
            replies=service.sends_from_port,
        )
        for packet in both_directions:
            if service.incoming if packet.direction is Direction.IN else service.outgoing:
                yield packet


def first_link_connections(corosync: Corosync, host: Host) -> tuple[PeerConnection, ...]:
    """Returns the connection to each peer on the lowest link that the two nodes share. Services such as
    pcsd are assumed to use these addresses; that is wrong only if the node names resolve to others."""
    by_peer: dict[str, PeerConnection] = {}
    for link in corosync.links:
        for connection in link_connections(link, host):
            by_peer.setdefault(connection.label, connection)
    return tuple(by_peer.values())


def other_service_packets(
    corosync: Corosync, host: Host, *, pcsd: bool, dlm: bool
) -> Iterator[Packet]:
    """Yields the packets of qnetd, pcsd and dlm. `pcsd` and `dlm` say whether the cluster uses these
    services."""
    yield from qnetd_packets(corosync, host)
    peers = first_link_connections(corosync, host)
    if pcsd:
        yield from service_packets(PCSD, peers)
    if dlm:
        yield from service_packets(DLM if len(corosync.links) < 2 else DLM_SCTP, peers)


def qnetd_packets(corosync: Corosync, host: Host) -> tuple[Packet, ...]:
    """Returns the packets that connect to the qnetd server, from the local address that reaches it."""
    name = corosync.text("quorum.device.net.host")
    if corosync.text("quorum.device.model") != "net" or not name:
        return ()
    parsed = address.parse(name)
    peer = host.names.get(name) if isinstance(parsed, address.HostName) else parsed
    if peer is None:
        return ()
    number = strtol(corosync.text("quorum.device.net.port") or "") or QNETD.port
    local = _local_address(host, peer)
    if local is None or not 0 < number <= 65535:
        return ()
    connection = connection_to(host, local, peer, name)
    return tuple(service_packets(QNETD._replace(port=number), (connection,)))


def _local_address(host: Host, peer: IpLiteral) -> IpLiteral | None:
    """Returns the local address with a known route to the peer, or else the first one that may reach it."""
    for local, routed_peer in host.interfaces_to_peers:
        if routed_peer == peer:
            return local
    return next((local for local in host.interfaces if _may_reach(local, peer)), None)


def _may_reach(local: IpLiteral, peer: IpLiteral) -> bool:
    return local.family == peer.family and not local.loopback
