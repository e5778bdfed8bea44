"""Builds the command with which the holder of a floating address announces it to its clients."""

from __future__ import annotations

from hadoctor.facts.interfaces import HostAddress
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.resources import Resource

_OLD_AGENT = "ocf:heartbeat:IPaddr"
_AGENTS = ("ocf:heartbeat:IPaddr2", _OLD_AGENT)
_IPADDR2 = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"
_REFRESH = ("arp_count_refresh=2", "arp_bg=false")
"""With these parameters, a monitor of IPaddr2 announces its address."""
_SEND_UA = '. /usr/lib/ocf/lib/heartbeat/ocf-directories; $HA_BIN/send_ua "$@"'


def can_announce(resource: Resource) -> bool:
    return any(is_agent(resource, agent) for agent in _AGENTS)


def announce_command(address: FloatingAddress, copy: HostAddress) -> tuple[str, ...]:
    """Many nodes have no arping, so this uses the agent's own senders. They send nothing on a node that
    lacks the address."""
    if copy.literal.family == 6:
        where = (str(copy.literal), str(copy.prefix_length), copy.interface)
        return ("sh", "-c", _SEND_UA, "sh", *where)
    if is_agent(address.resource, _OLD_AGENT):
        parameters = (f"ip={copy.literal}", f"cidr_netmask={copy.prefix_length}", *_REFRESH)
        variables = (f"OCF_RESKEY_{parameter}" for parameter in parameters)
        return ("env", "OCF_ROOT=/usr/lib/ocf", *variables, _IPADDR2, "monitor")
    # --force-check would take a parameter right after it for its own optional value.
    return ("crm_resource", "--force-check", "-r", address.resource.id, *_REFRESH)
