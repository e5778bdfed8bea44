"""Whether the agent IPaddr2 finds a network and an interface for its address on this node. Follows
its findif.sh (resource-agents 4.12, tested with `ip route list match`)."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.network import NetworkRoutes
from hadoctor.model.address import Literal, parse
from hadoctor.model.addresses import BITS, Network, network
from hadoctor.model.pacemaker.agent_info import Address, plain


class Fault(NamedTuple):
    message: str
    line: str
    """The output that shows it."""


def fault(vip: Address, interfaces: Interfaces, routes: NetworkRoutes) -> Fault | None:
    """What prevents the agent from starting here; None also if unknown."""
    literal, nic = vip.literal, plain(vip.nic).partition(":")[0]
    # An address that is already here has an interface.
    if literal is None or literal.loopback or interfaces.own(literal) is not None:
        return None
    names: dict[str, str] = {}
    if nic:
        names = {interface.name: interface.name for interface in interfaces.interfaces}
        names |= {
            other: interface.name
            for interface in interfaces.interfaces
            for other in interface.others
        }
    if nic and nic not in names:
        return Fault(f"this node has no interface '{nic}'", ", ".join(names.values()))
    written = plain(vip.mask) != ""
    if (nic and written) or (written and vip.length is None):
        return None
    longest = vip.length if vip.length is not None else BITS[literal.family]
    here = _networks(routes, literal.family)
    for one, device in here:
        if one.length <= longest and one.holds(literal) and (not nic or device == names[nic]):
            return None
    shown = f"{literal}/{vip.length}" if vip.length is not None else str(literal)
    on = f" on '{nic}'" if nic else ""
    line = ", ".join(f"{n} ({device})" for n, device in here) or "none"
    return Fault(f"this node has no network{on} that contains {shown}", line)


@lru_cache(maxsize=64)
def _networks(routes: NetworkRoutes, family: int) -> tuple[tuple[Network, str], ...]:
    found = []
    for route in routes.routes:
        text, _, length = route.network.partition("/")
        literal = parse(text)
        size = int(length) if length.isdecimal() and len(length) < 4 else None
        if not isinstance(literal, Literal) or literal.family != family:
            continue
        if size is not None and size <= BITS[family]:
            found.append((network(literal, size), route.interface))
    return tuple(found)
