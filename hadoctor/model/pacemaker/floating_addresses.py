"""Floating IP addresses of the cluster: the parameters of ocf:heartbeat:IPaddr2 as the agent reads
them.

From the agent and its findif.sh of resource-agents 4.12."""

from __future__ import annotations

import re
from functools import cached_property
from itertools import product

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.constraint_graphs import constraint_pairs, make_name_resolver
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text

_PREFIX_LENGTH = re.compile(r"[0-9]{1,3}", re.ASCII)
DOTTED_MASK = re.compile(r"(?:[0-9]{1,3}\.){3}[0-9]{1,3}", re.ASCII)
"""A mask such as 255.255.255.0."""


class FloatingAddress:
    """A resource that manages an IP address, with its parameters as IPaddr2 reads them."""

    def __init__(self, resource: Resource) -> None:
        self.resource = resource

    @cached_property
    def ip(self) -> Setting | None:
        name = "ipv6addr" if is_agent(self.resource, "ocf:heartbeat:IPv6addr") else "ip"
        return self.resource.param(name)

    @cached_property
    def mask(self) -> Setting | None:
        return self.resource.param("cidr_netmask") or self.resource.param("netmask")

    @cached_property
    def nic(self) -> Setting | None:
        return self.resource.param("nic")

    @cached_property
    def label(self) -> Setting | None:
        """Returns the parameter `iflabel`."""
        return self.resource.param("iflabel")

    @property
    def depends_on_rule(self) -> bool:
        """Returns whether a `<rule>` of the configuration decides one of the parameters, so that its value
        is unknown."""
        return any(
            resource.own_params.depends_on_rule(name)
            for resource in self.resource.self_and_ancestors
            if resource.own_params.has_rules
            for name in ("ip", "cidr_netmask", "netmask", "nic", "iflabel")
        )

    @property
    def text(self) -> str:
        """Returns the parameter `ip` as written; empty if it is not set."""
        return setting_text(self.ip)

    @cached_property
    def literal(self) -> IpLiteral | None:
        """Returns the parsed address; None if it is invalid."""
        parsed = parse(self.text)
        return parsed if isinstance(parsed, IpLiteral) else None

    @cached_property
    def length(self) -> int | None:
        """Returns the prefix length; None if it is missing or invalid."""
        text = setting_text(self.mask)
        if DOTTED_MASK.fullmatch(text):
            return dotted_mask_length(text)
        return int(text) if _PREFIX_LENGTH.fullmatch(text) else None

    @property
    def is_lvs_real_server(self) -> bool:
        """Returns whether this is the address of a real server behind an LVS director: it has
        `lvs_support`, or is on the loopback interface. Several nodes have such an address at once."""
        support = setting_text(self.resource.param("lvs_support"))
        return values.boolean(support) is True or setting_text(self.nic).startswith("lo")


def floating_addresses(pacemaker: Pacemaker) -> tuple[FloatingAddress, ...]:
    """Returns the IPaddr2 resources of a configuration, except those whose parameters depend on rules."""
    return pacemaker.cached(_find_floating_addresses)


def _find_floating_addresses(pacemaker: Pacemaker) -> tuple[FloatingAddress, ...]:
    addresses = addresses_of_any_agent(pacemaker)
    return tuple(item for item in addresses if is_agent(item.resource, "ocf:heartbeat:IPaddr2"))


def addresses_of_any_agent(pacemaker: Pacemaker) -> list[FloatingAddress]:
    """Returns what `floating_addresses` does, and also the resources of IPaddr and IPv6addr."""
    candidates = map(FloatingAddress, filter(is_address, pacemaker.services))
    return [address for address in candidates if not address.depends_on_rule]


def dotted_mask_length(text: str) -> int | None:
    """Returns the prefix length of a mask such as 255.255.255.0; None if the mask is invalid."""
    parts = [int(part) for part in text.split(".")]
    if max(parts) > 255:
        return None
    value = sum(part << shift for part, shift in zip(parts, (24, 16, 8, 0), strict=True))
    length = value.bit_count()
    # A valid mask has all its 1 bits at the front.
    return length if value == (0xFFFFFFFF << 32 - length) & 0xFFFFFFFF else None


def floating_addresses_by_service(pacemaker: Pacemaker) -> dict[str, list[FloatingAddress]]:
    """Returns the floating IPs at which clients reach each top-level resource: those in its group, and those
    that are colocated with it."""
    by_top: dict[str, list[FloatingAddress]] = {}
    for address in addresses_of_any_agent(pacemaker):
        if address.literal and not (address.is_lvs_real_server or address.literal.loopback):
            by_top.setdefault(address.resource.outermost.id, []).append(address)
    addresses = {top: list(own) for top, own in by_top.items()}
    resolve = make_name_resolver(pacemaker)
    for colocation in pacemaker.colocations:
        if (colocation.score or 0) <= 0:
            continue
        for pair in constraint_pairs(colocation):
            first, second = (
                {part.outermost.id for part in resolve(member.name)} for member in pair
            )
            for top, other in (*product(first, second), *product(second, first)):
                # A group with an address of its own is reached there.
                if top not in by_top:
                    addresses.setdefault(top, []).extend(by_top.get(other, ()))
    return addresses
