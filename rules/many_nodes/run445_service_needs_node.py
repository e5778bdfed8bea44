"""# RUN445 service-needs-node

A clustered service uses a server that only one particular node has.

## Why

The cluster can move the service, but not the server that its configuration names by a node's own address or
name: the only backend of a proxy, or the server of an NFS mount or an iSCSI disk. When that node is lost or
rebooted, the service runs elsewhere and cannot answer.

## When to ignore it

If those requests may fail while the node is down, as for a status page of that node. Until you ignore the
finding in hadoctor.toml, `plan --stop` does not say yes to a stop of that node.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>"},
  "n2": {"Readiness": {"settings": {"web": {"settings": [
           {"name": "server", "place": "/etc/nginx/nginx.conf:12", "nodes": ["n1"]}]}}}}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>"},
  "n2": {"Readiness": {"settings": {"web": {"settings": [
           {"name": "server", "place": "/etc/nginx/nginx.conf:12", "nodes": ["n1"]},
           {"name": "server", "place": "/etc/nginx/nginx.conf:13", "nodes": ["n2"]}]}}}}
}
```

## Sources

* nginx: ngx_http_upstream_module; Apache: mod_proxy; HAProxy's configuration manual
* ocf_heartbeat_Filesystem(7), ocf_heartbeat_iscsi(7)
"""

from collections.abc import Iterator
from fnmatch import fnmatchcase
from itertools import groupby

from hadoctor.defect import NeedsNode
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.readiness import ComparedSetting, Readiness, ServiceSettings
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.agent_info import is_agent, is_passive
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.resource_paths import parameter_values
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule
from hadoctor.source import Span
from hadoctor.thing import resources

from ._sides import cib_names

SERVER_PARAMETERS = {"ocf:heartbeat:Filesystem": "device", "ocf:heartbeat:iscsi": "portal"}
"""The parameter in which each agent names a server, as HOST:PATH or HOST:PORT."""


@rule("RUN445", severity=Severity.WARNING, since="0.3", layer="resources")
def service_needs_node(peers: Peers) -> Findings:
    if peers.newest_cib is None:
        return
    cib_peer, configuration = peers.newest_cib
    is_banned = {peer: make_exclusion_test(configuration, peer.names) for peer in peers.members}
    floating = parameter_values(configuration, "ip", "ipv6addr")
    for resource in (service for service in configuration.services if not is_passive(service)):
        for server in peers.members:
            places = {
                peer: place
                for peer in peers.members
                if peer is not server and not is_banned[peer](resource)
                for place in (
                    *_backend_places(resource, peer, server),
                    *map(cib_peer.place, _parameter_places(resource, server, floating)),
                )[:1]
            }
            if places:
                user, place = next(iter(places.items()))
                yield Finding(
                    f"'{resource.id}' on {user.name} needs a server that runs only on {server.name}",
                    at=place,
                    why=f"the cluster does not move that server, so requests fail without {server.name}",
                    fix=guided(
                        "run that server on several nodes and name them all, or let the cluster move it"
                        " with a floating address"
                    ),
                    about=resources(resource.id),
                    data=NeedsNode(resource.id, server.names, cib_names(places)),
                )


def _settings(resource: Resource, peer: Peer) -> ServiceSettings:
    readiness = peer.get(Readiness)
    known = {} if isinstance(readiness, Unknown) else readiness.settings
    return known.get(resource.id, ServiceSettings())


def _backend_places(resource: Resource, peer: Peer, server: Peer) -> Iterator[Span]:
    """Yields the first line of each list of backends on `peer` that has none but `server`."""
    own = _settings(resource, peer)
    # Both nodes have the loopback addresses.
    addresses = {*_settings(resource, server).own_addresses} - {*own.own_addresses}

    def names_server(setting: ComparedSetting) -> bool:
        if setting.addresses:
            return setting.addresses[0] in addresses
        return not server.names.isdisjoint(setting.nodes)

    patterns = service_of(resource).backends if own.settings else ()
    for name, group in groupby(own.settings, lambda setting: setting.name.lower()):
        lines = [*group]
        if any(fnmatchcase(name, pattern) for pattern in patterns) and all(
            map(names_server, lines)
        ):
            yield peer.evidence(lines[0].place, lines[0].name)


def _parameter_places(resource: Resource, server: Peer, floating: set[str]) -> Iterator[Span]:
    """Yields the place of the resource if a parameter names `server` as the server of its storage."""
    interfaces = server.get(Interfaces)
    for agent, parameter in SERVER_PARAMETERS.items():
        if is_agent(resource, agent):
            host = setting_text(resource.param(parameter)).partition(":")[0]
            has_address = not isinstance(interfaces, Unknown) and interfaces.find_address(
                parse(host)
            )
            if host not in floating and (has_address or host.lower() in server.names):
                yield resource.id_at
