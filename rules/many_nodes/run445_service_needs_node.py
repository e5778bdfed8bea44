"""# RUN445 service-needs-node

A clustered service uses a server that only one particular node has.

## Why

The cluster can move the service, but not a server that it reaches at a node's own address: a cache, the only
backend of a proxy, or the server of an NFS mount or an iSCSI disk. When that node is lost or rebooted, the
service runs elsewhere and cannot answer.

hadoctor sees that in the open connections of the service, and in the servers that its configuration, unit and
scripts name.

## When to ignore it

If those requests may fail while the node is down, as for a status page of that node. Until you ignore the
finding in hadoctor.toml, `plan --stop` does not say yes to a stop of that node.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>",
         "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
         "Readiness": {"ports": [{"address": "*", "port": 9000}]}},
  "n2": {"Readiness": {"footprints": {"web": {"destinations": [
           {"host": "n1", "port": 9000, "address": "10.0.0.1", "place": "/etc/nginx/nginx.conf:12"}]}}}}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>",
         "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
         "Readiness": {"ports": [{"address": "*", "port": 9000}]}},
  "n2": {"Readiness": {"footprints": {"web": {"destinations": [
           {"host": "n1", "port": 9000, "address": "10.0.0.1", "place": "/etc/nginx/nginx.conf:12", "pool": "app"},
           {"host": "n2", "port": 9000, "address": "10.0.0.2", "place": "/etc/nginx/nginx.conf:13", "pool": "app"}]}}}}
}
```

## Sources

* nginx: ngx_http_upstream_module; Apache: mod_proxy; HAProxy's configuration manual
* ocf_heartbeat_Filesystem(7), ocf_heartbeat_iscsi(7)
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.defect import NeedsNode
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.footprint import Destination, Footprint
from hadoctor.facts.node.readiness import NeedKind, Readiness
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.agent_info import is_agent, is_passive
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.resource_paths import parameter_values
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule
from hadoctor.source import Span
from hadoctor.thing import resources

from ._sides import cib_names

SERVER_PARAMETERS = {"ocf:heartbeat:Filesystem": "device", "ocf:heartbeat:iscsi": "portal"}
"""The parameter in which each agent names a server, as HOST:PATH or HOST:PORT."""


class _Use(NamedTuple):
    """A server that a resource uses, and the place that shows it."""

    endpoint: str
    at: Span


@rule("RUN445", severity=Severity.WARNING, since="0.3", layer="resources")
def service_needs_node(peers: Peers) -> Findings:
    if peers.newest_cib is None:
        return
    cib_peer, configuration = peers.newest_cib
    is_banned = {peer: make_exclusion_test(configuration, peer.names) for peer in peers.members}
    floating = parameter_values(configuration, "ip", "ipv6addr")
    users_by_id: dict[str, list[Peer]] = {}
    for peer in peers.members:
        for id_ in _readiness(peer).footprints:
            users_by_id.setdefault(id_, []).append(peer)
    for resource in (service for service in configuration.services if not is_passive(service)):
        users = users_by_id.get(resource.id, [])
        for server in _possible_servers(resource, users, peers, floating):
            connected = [
                (peer, item)
                for peer in users
                for item in _served_by(resource, peer, server, floating)
                if not item.place
            ]
            uses = {
                peer: use
                for peer in peers.members
                if peer is not server and not is_banned[peer](resource)
                for use in (
                    *_measured_uses(resource, peer, server, connected, floating),
                    *(
                        _Use(text, cib_peer.place(resource.id_at))
                        for text in _storage_servers(resource, server, floating)
                    ),
                )[:1]
            }
            if uses:
                user, use = next(iter(uses.items()))
                yield Finding(
                    f"'{resource.id}' on {user.name} needs the server {use.endpoint},"
                    f" which runs only on {server.name}",
                    at=use.at,
                    why="the cluster does not move that server, so requests will fail without"
                    f" {server.name}",
                    fix=guided(
                        "run that server on several nodes and list them all, or let the cluster move it"
                        " with a virtual IP"
                    ),
                    about=resources(resource.id),
                    data=NeedsNode(resource.id, server.names, cib_names(uses)),
                )


def _readiness(peer: Peer) -> Readiness:
    readiness = peer.get(Readiness)
    return Readiness() if isinstance(readiness, Unknown) else readiness


def _ports(peer: Peer, resource: str = "") -> set[int]:
    """Returns the ports on which a resource listens on a node; by default, any resource."""
    return {
        int(need.name)
        for id_, needs in _readiness(peer).needs.items()
        for need in needs
        if need.kind is NeedKind.PORT and need.value and need.name.isdecimal()
        if resource in ("", id_)
    }


def _has_address(peer: Peer, address: str) -> bool:
    interfaces = peer.get(Interfaces)
    return not isinstance(interfaces, Unknown) and bool(interfaces.find_address(parse(address)))


def _listens(peer: Peer, port: int) -> bool:
    return any(bound.port == port for bound in _readiness(peer).ports)


def _possible_servers(
    resource: Resource, users: list[Peer], peers: Peers, floating: set[str]
) -> list[Peer]:
    """Returns the nodes that a resource names or connects to. Most resources have none."""
    addresses = {
        item.address
        for peer in users
        for item in _readiness(peer).footprints[resource.id].destinations
        if not item.pool
    }
    if not addresses and not any(is_agent(resource, agent) for agent in SERVER_PARAMETERS):
        return []
    return [
        server
        for server in peers.members
        if any(_has_address(server, address) for address in addresses)
        or list(_storage_servers(resource, server, floating))
    ]


def _served_by(
    resource: Resource, peer: Peer, server: Peer, floating: set[str]
) -> Iterator[Destination]:
    """Yields the destinations of a resource on `peer` that only `server` can serve."""
    is_clone = resource.outermost.kind == "clone"
    for item in _readiness(peer).footprints.get(resource.id, Footprint()).destinations:
        # Several nodes can have the same private address, such as that of a bridge.
        is_there = _has_address(server, item.address) and (
            peer is server or not _has_address(peer, item.address)
        )
        if not is_there or item.pool or item.address in floating:
            continue
        if not item.port:
            is_needed = not is_clone
        elif item.place:
            # The instances of a clone talk to each other, and expect that one of them may go.
            is_needed = not (is_clone and item.port in _ports(server, resource.id))
        else:
            # A client that has found a resource without being told its address can find it again.
            is_needed = item.port not in _ports(server)
        if is_needed and (not item.port or _listens(server, item.port)):
            yield item


def _measured_uses(
    resource: Resource,
    peer: Peer,
    server: Peer,
    connected: list[tuple[Peer, Destination]],
    floating: set[str],
) -> Iterator[_Use]:
    """Yields what shows that a resource on `peer` would use `server`: a line of its own files, or one of the
    `connected` instances."""
    for item in _served_by(resource, peer, server, floating):
        if item.place:
            yield _Use(item.endpoint, peer.evidence(item.place, item.endpoint))
    for client, item in connected:
        # A service that uses a server on its own node may do the same on any node that has one.
        if client is not server or not _listens(peer, item.port):
            text = f"a connection to port {item.port} of {item.address}"
            yield _Use(item.endpoint, client.evidence("ss -tnp", text))


def _storage_servers(resource: Resource, server: Peer, floating: set[str]) -> Iterator[str]:
    """Yields the host in each parameter that names `server` as the server of a resource's storage."""
    for agent, parameter in SERVER_PARAMETERS.items():
        if is_agent(resource, agent):
            host = setting_text(resource.param(parameter)).partition(":")[0]
            if host not in floating and (
                _has_address(server, host) or host.lower() in server.names
            ):
                yield host
