"""What a resource is for, judged by its agent: an IP address, data or a guest."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cached_property

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting

ADDRESS_AGENTS = frozenset({"IPaddr", "IPaddr2", "IPv6addr"})
"""Agents of ocf:heartbeat that manage an IP address."""
DATA_AGENTS = frozenset(
    "Filesystem LVM LVM-activate ZFS mdraid Raid1 drbd pgsql pgsqlms mysql mariadb galera oracle db2"
    " SAPHana SAPHanaController SAPDatabase SAPInstance sybaseASE redis exportfs iSCSILogicalUnit"
    " VirtualDomain Xen lxc slapd".split()
)
"""Agents whose resource loses data if it runs on two nodes at once."""
GUEST_AGENTS = frozenset({"VirtualDomain", "Xen", "lxc", "docker", "podman"})
"""Agents that run a virtual machine or a container."""


def agent_metadata(resource: Resource) -> Agent | None:
    """Returns the meta-data of the resource's agent; None if the agent is unknown."""
    return resource.agent_metadata


def is_agent(resource: Resource, *names: str) -> bool:
    """Returns whether the resource uses one of these agents or a copy of it, e.g. ocf:heartbeat:IPaddr2."""
    return resource.agent is not None and resource.agent.original_name in names


def is_address(resource: Resource) -> bool:
    """Returns whether the resource manages a floating IP address."""
    agent = resource.agent
    return (
        agent is not None and agent.type in ADDRESS_AGENTS and ":heartbeat:" in agent.original_name
    )


def loses_data_if_run_twice(resource: Resource) -> bool:
    """Returns whether the resource loses data if it runs on two nodes at once."""
    return resource.agent is not None and resource.agent.type in DATA_AGENTS


def configured_parameters(resources: Iterable[Resource]) -> Iterator[tuple[Resource, Setting]]:
    """Yields all configured parameters, each with the first resource that has it. The parameters of a
    template are yielded only once."""
    yield from _unique_parameters(
        (resource, setting) for resource in resources for setting in resource.own_params.all
    )


def _unique_parameters(
    parameters: Iterable[tuple[Resource, Setting]],
) -> Iterator[tuple[Resource, Setting]]:
    seen: set[int] = set()
    for resource, setting in parameters:
        if id(setting.pair) not in seen:
            seen.add(id(setting.pair))
            yield resource, setting


def setting_text(setting: Setting | None) -> str:
    """Returns the value of a setting; empty if it is not set."""
    return (setting.value if setting is not None else None) or ""


def is_passive(resource: Resource) -> bool:
    """Returns whether the cluster intentionally does not run the resource: it is disabled, unmanaged or in
    maintenance."""
    return resource.is_left_inactive


def has_dangling_reference(resource: Resource) -> bool:
    """Returns whether the resource refers to a template or a set of parameters that does not exist."""
    sets = list(resource.element.all("instance_attributes"))
    if resource.template is not None:
        sets += resource.template.all("instance_attributes")
    elif resource.element.get("template"):
        return True
    # `own_params.sets` leaves out each set whose `id-ref` cannot be resolved.
    return len(sets) != len(resource.own_params.sets)


HANA_AGENTS = ("ocf:suse:SAPHana", "ocf:suse:SAPHanaController")


def hana_databases(pacemaker: Pacemaker) -> dict[str, Resource]:
    """Returns the HANA databases that have a valid SID, by that SID in upper case."""
    resources = (service for service in pacemaker.services if is_agent(service, *HANA_AGENTS))
    by_sid = {setting_text(resource.param("SID")).upper(): resource for resource in resources}
    return {
        sid: resource for sid, resource in by_sid.items() if re.fullmatch(r"[A-Z][A-Z0-9]{2}", sid)
    }


def hana_sites(pacemaker: Pacemaker, sid: str) -> list[str]:
    """Returns the names of the replication sites, which SAPHanaTopology stores in node attributes once it
    has run."""
    names = {
        setting_text(node.attributes.get(f"hana_{sid.lower()}_site")) for node in pacemaker.nodes
    }
    return sorted(name for name in names if re.fullmatch(r"[\w.-]{1,64}", name))


_PREFIX_LENGTH = re.compile(r"[0-9]{1,3}", re.ASCII)
DOTTED_MASK = re.compile(r"(?:[0-9]{1,3}\.){3}[0-9]{1,3}", re.ASCII)
"""A mask such as 255.255.255.0."""


class FloatingAddress:
    """A resource of the agent IPaddr2 and its parameters."""

    def __init__(self, resource: Resource) -> None:
        self.resource = resource

    @cached_property
    def ip(self) -> Setting | None:
        return self.resource.param("ip")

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
    """Returns the floating IP addresses of a configuration, except those whose parameters depend on
    rules."""
    return pacemaker.cached(_find_floating_addresses)


def _find_floating_addresses(pacemaker: Pacemaker) -> tuple[FloatingAddress, ...]:
    candidates = (
        FloatingAddress(service)
        for service in pacemaker.services
        if is_agent(service, "ocf:heartbeat:IPaddr2")
    )
    return tuple(address for address in candidates if not address.depends_on_rule)


def dotted_mask_length(text: str) -> int | None:
    """Returns the prefix length of a mask such as 255.255.255.0; None if the mask is invalid."""
    parts = [int(part) for part in text.split(".")]
    if max(parts) > 255:
        return None
    value = sum(part << shift for part, shift in zip(parts, (24, 16, 8, 0), strict=True))
    length = value.bit_count()
    # A valid mask has all its 1 bits at the front.
    return length if value == (0xFFFFFFFF << 32 - length) & 0xFFFFFFFF else None
