"""Finds the instances of services that have a request, and the floating addresses at which clients reach
them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.model.address import IpLiteral
from hadoctor.model.pacemaker.floating_addresses import (
    FloatingAddress,
    floating_addresses_by_service,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.services import ServiceEntry, service_of, site_request


class RequestTarget:
    """An instance of a service that has a request, or such a service that cannot be asked."""

    def __init__(
        self,
        resource: Resource,
        node: str = "",
        floating: IpLiteral | None = None,
        *,
        is_standby: bool = False,
        why_not: str = "",
    ) -> None:
        self.resource, self.node, self.is_standby = resource, node, is_standby
        self.floating = floating
        """The address that clients use, if it floats. It does not lead to a standby."""
        self.why_not = why_not
        """Why no request can be made."""
        self.site_entry: ServiceEntry | None = site_request(resource)
        """The entry with the site's request. Without one, the request is a GET."""


def request_targets(pacemaker: Pacemaker, cluster: ClusterState) -> Iterator[RequestTarget]:
    """Yields at least one target for each service that has the site's request or may be a web server."""
    instances = {item.id: item for item in by_resource(cluster)}
    addresses = floating_addresses_by_service(pacemaker)
    for resource in pacemaker.services:
        if site_request(resource) or service_of(resource).web_server:
            own = _nearest_first(resource, addresses.get(resource.outermost.id, ()))
            yield from _targets(resource, own, instances)


def _nearest_first(
    resource: Resource, addresses: Sequence[FloatingAddress]
) -> list[FloatingAddress]:
    """Sorts the addresses of a service. If its group has several, the last one before it comes first."""
    members = list(resource.outermost.primitives())
    earlier = members[: members.index(resource)][::-1]
    return sorted(
        addresses,
        key=lambda ip: earlier.index(ip.resource) if ip.resource in earlier else len(earlier),
    )


def _targets(
    resource: Resource, addresses: Sequence[FloatingAddress], instances: Mapping[str, Instances]
) -> Iterator[RequestTarget]:
    own = instances.get(resource.id)
    if own is None or not own.nodes:
        yield RequestTarget(resource, why_not="it is not running")
        return
    promoted = [
        node for item in own.instances if item.role.lower() in PROMOTED_ROLES for node in item.nodes
    ]
    serving = promoted if resource.promotable else list(own.nodes)
    held = [
        (node, ip.literal)
        for ip in addresses
        if (state := instances.get(ip.resource.id))
        for node in state.nodes
    ]
    if not serving:
        yield RequestTarget(resource, why_not="it is not promoted on any node")
    elif addresses and not held:
        why = f"its virtual IP '{addresses[0].resource.id}' is not running"
        yield RequestTarget(resource, serving[0], why_not=why)
    elif held:
        # A further address, for clients that only read, may be with a replica.
        holder, floating = next((pair for pair in held if pair[0] in serving), held[0])
        node = holder if holder in own.nodes else serving[0]
        yield RequestTarget(resource, node, floating)
        for other in own.nodes:
            if other != node:
                yield RequestTarget(resource, other, floating, is_standby=True)
    else:
        for node in own.nodes:
            yield RequestTarget(resource, node, is_standby=node not in serving)
