"""Which resources cannot work without another one on their node: its storage, or what `REQUIREMENTS` lists.

The table follows the source of the agents in resource-agents 4.12."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker.agent_info import is_address
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import storage_needs


class Party(NamedTuple):
    """The resources on one side of a requirement."""

    agents: str
    """Their agents, separated by blanks. A name without a class is an agent of ocf:heartbeat."""
    link: str = ""
    """A format with parameters, such as `{ip}`. Both sides must give the same text. A text with blanks is a
    list."""
    only_with: str = ""
    """A parameter and the value that it must have, as `NAME=VALUE`."""


class Requirement(NamedTuple):
    """The agent of `user` fails, or has no effect, unless `provider` runs on the same node."""

    user: Party
    provider: Party
    what: str
    """What the provider is to the user, as in "its target"."""
    needs_order: bool = True
    applies_to_clone: bool = True
    """Whether it also holds if the provider is a clone."""


_ADDRESS = Party("IPaddr IPaddr2", "{ip}")
_NFS_SERVER = Party(
    "nfsserver systemd:nfs-server systemd:nfs-kernel-server lsb:nfs-kernel-server lsb:nfsserver"
)
_DLM = Party("ocf:pacemaker:controld")
_NVME_SUBSYSTEM = Party("nvmet-subsystem", "{nqn}")
_INTERFACES = (
    Party("iface-vlan", "{vlan_name}"),
    Party("iface-bridge", "{bridge_name}"),
    Party("iface-macvlan", "{name}"),
)
_BLOCK_DEVICES = (
    Party("crypt", "/dev/mapper/{crypt_dev}"),
    Party("mdraid", "{md_dev}"),
    Party("Raid1", "{raiddev}"),
)

REQUIREMENTS = (
    Requirement(
        Party("iSCSILogicalUnit", "{target_iqn}"), Party("iSCSITarget", "{iqn}"), "iSCSI target"
    ),
    Requirement(Party("nvmet-namespace", "{nqn}"), _NVME_SUBSYSTEM, "subsystem"),
    Requirement(Party("nvmet-port", "{nqns}"), _NVME_SUBSYSTEM, "subsystem"),
    # The start of the server drops earlier exports. Vendors' guides leave a cloned server without an order.
    Requirement(Party("exportfs nfsnotify"), _NFS_SERVER, "NFS server", applies_to_clone=False),
    Requirement(Party("nfsnotify", "{source_host}"), _ADDRESS, "source address"),
    Requirement(Party("IPsrcaddr", "{ipaddress}"), _ADDRESS, "source address"),
    Requirement(Party("Route", "{source}"), _ADDRESS, "source address"),
    Requirement(Party("azure-lb"), Party("IPaddr IPaddr2"), "address", needs_order=False),
    *(
        Requirement(user, interface, "interface")
        for user in (Party("IPaddr IPaddr2 IPv6addr", "{nic}"), Party("Route", "{device}"))
        for interface in _INTERFACES
    ),
    Requirement(
        Party("portblock", "{ip}:{portno}", "action=unblock"),
        Party("portblock", "{ip}:{portno}", "action=block"),
        "port block",
    ),
    Requirement(Party("lvmlockd clvm ocf:lvm2:clvmd ocf:ocfs2:o2cb"), _DLM, "lock manager"),
    Requirement(Party("Filesystem", only_with="fstype=gfs2"), _DLM, "lock manager"),
    Requirement(Party("Filesystem", only_with="fstype=ocfs2"), _DLM, "lock manager"),
    Requirement(
        Party("LVM-activate", only_with="vg_access_mode=lvmlockd"), Party("lvmlockd"), "lock daemon"
    ),
    Requirement(
        Party("LVM-activate", only_with="vg_access_mode=clvmd"),
        Party("clvm ocf:lvm2:clvmd"),
        "lock daemon",
    ),
    *(Requirement(Party("Filesystem", "{device}"), device, "device") for device in _BLOCK_DEVICES),
)

STORAGE = "storage"
_LISTEN_PATTERN = r"(?i)bind|listen|statusurl|pghost|ldaps?://"
"""Matches the name or value of a parameter that holds the address on which the service listens."""


class Need(NamedTuple):
    """A primitive, and the primitive that it needs on its node."""

    user: Resource
    provider: Resource
    what: str
    """What the provider is to the user: STORAGE, or a word of `REQUIREMENTS`."""
    needs_order: bool = True
    path: str = ""
    """The path by which the user's parameters name its storage."""
    constraint: Constraint | None = None
    """A mandatory constraint between the user and its storage, if there is one."""

    @property
    def is_shown_by_settings(self) -> bool:
        """Returns whether the two resources show the need themselves, and not only a constraint does."""
        return self.what != STORAGE or bool(self.path)


def needs(pacemaker: Pacemaker) -> list[Need]:
    """Returns which active resources need which others. Call it through `pacemaker.cached`."""
    by_pair = {
        (user, storage): Need(user, storage, STORAGE, path=path, constraint=constraint)
        for user, storage, path, constraint in pacemaker.cached(storage_needs)
    }
    # With net.ipv4.ip_nonlocal_bind, a service can start before its address. The parameters of other
    # providers' agents may name the address of a server that they only connect to.
    listeners = (
        Need(service, address, "address", needs_order=False)
        for service, address in listening_services(pacemaker)
        if service.agent and service.agent.original_name.startswith("ocf:heartbeat:")
    )
    for need in (*_required(pacemaker), *listeners):
        is_active = not (need.user.is_left_inactive or need.provider.is_left_inactive)
        if is_active and (need.provider.clone or not need.user.clone):
            by_pair.setdefault((need.user, need.provider), need)
    return list(by_pair.values())


def _required(pacemaker: Pacemaker) -> Iterator[Need]:
    """Yields the needs of `REQUIREMENTS`. If several resources could be the provider, it is the only one
    of them in the user's group, or else unknown."""
    by_agent: dict[str, list[Resource]] = {}
    for service in pacemaker.services:
        if service.agent:
            name = service.agent.original_name.removeprefix("ocf:heartbeat:")
            by_agent.setdefault(name.removesuffix(".service"), []).append(service)
    for row in REQUIREMENTS:
        if by_agent.keys().isdisjoint(row.user.agents.split()):
            continue
        providers: dict[tuple[str, Resource | None], list[Resource]] = {}
        for provider, link in _members(row.provider, by_agent):
            for place in (provider.outermost, None):
                providers.setdefault((link, place), []).append(provider)
        for user, link in _members(row.user, by_agent):
            candidates = providers.get((link, user.outermost)) or providers.get((link, None), [])
            if len(candidates) == 1 and (row.applies_to_clone or not candidates[0].clone):
                yield Need(user, candidates[0], row.what, row.needs_order)


def _members(party: Party, by_agent: dict[str, list[Resource]]) -> Iterator[tuple[Resource, str]]:
    """Yields the resources of a party, each with every text that links it to the other party."""
    names = re.findall(r"\{(\w+)\}", party.link)
    condition, _, wanted = party.only_with.partition("=")
    for agent in party.agents.split():
        for resource in by_agent.get(agent, ()):
            texts = {name: setting_text(resource.param(name)) for name in names}
            if all(texts.values()) and setting_text(resource.param(condition)) == wanted:
                for link in party.link.format_map(texts).split() or [""]:
                    yield resource, link


def listening_services(pacemaker: Pacemaker) -> Iterator[tuple[Resource, Resource]]:
    """Yields each service with every IP address resource that its parameters say it listens on."""
    by_ip = {
        address.text: address.resource
        for address in floating_addresses(pacemaker)
        if not address.is_lvs_real_server
    }
    if not by_ip:
        return
    for service in pacemaker.services:
        if is_address(service):
            continue
        for setting in service.own_params.all:
            text = setting_text(setting)
            # An IPv4 address has three dots.
            if text.count(".") >= 3 and re.search(_LISTEN_PATTERN, f"{setting.name} {text}"):
                yield from (
                    (service, by_ip[word]) for word in re.findall(r"[0-9.]+", text) if word in by_ip
                )
