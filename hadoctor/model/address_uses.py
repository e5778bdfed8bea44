"""The addresses in a corosync.conf that corosync resolves, and the effect if it cannot."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link
from hadoctor.model.nodelist import LINKS_MAX, NodelistNode


def is_bindnetaddr_overridden(corosync: Corosync, number: int) -> bool:
    """Returns whether the nodelist has the local address of link `number`, so that the link's bindnetaddr
    has no effect."""
    candidates = corosync.possible_local_nodes if corosync.reads_nodelist else ()
    return bool(candidates) and all(number in node.addresses for node in candidates)


class AddressUse(NamedTuple):
    """An address in the file. `blocks` is the stage at which corosync fails if it cannot use the address
    (loading the file, or starting); None if corosync then silently ignores it."""

    key: str
    """`ringN_addr`, `bindnetaddr` or `mcastaddr`."""
    entry: Entry
    node: NodelistNode | None
    """The node that a `ringN_addr` belongs to; None for the other keys."""
    blocks: Blocks | None


def address_uses(corosync: Corosync) -> Iterator[AddressUse]:
    """Yields the node, bind and multicast addresses that corosync resolves."""
    is_v2 = corosync.target.before("3.0")
    for node in corosync.nodes:
        for number, entry in node.addresses.items():
            if number < (2 if is_v2 else LINKS_MAX):  # rule TOT012 reports higher numbers
                yield AddressUse(
                    f"ring{number}_addr",
                    entry,
                    node,
                    _effect_of_bad_node_address(corosync, node, number),
                )
    # On these links, each node that can be the local one has an address, so bindnetaddr is not used.
    nodelist_links = set.intersection(
        *(set(node.addresses) for node in corosync.possible_local_nodes or _NODES_WITHOUT_ADDRESSES)
    )
    broadcast = any(link.broadcast for link in corosync.links)
    # 2.x reads the multicast address only with udp.
    reads_mcastaddr = corosync.transport == "udp" and not broadcast if is_v2 else True
    if not is_v2 and not corosync.possible_local_nodes:
        return
    for link in corosync.links:
        bind = link.keys.get("bindnetaddr")
        if bind and link.number not in nodelist_links:
            yield AddressUse(
                "bindnetaddr", bind, None, _effect_of_bad_bindnetaddr(corosync, link, broadcast)
            )
        if link.mcastaddr and reads_mcastaddr:
            yield AddressUse("mcastaddr", link.mcastaddr, None, Blocks.LOAD)


_NODES_WITHOUT_ADDRESSES = (NodelistNode(0, {}),)
"""A stand-in for an empty list of nodes, as `set.intersection` needs at least one set."""


def _effect_of_bad_node_address(
    corosync: Corosync, node: NodelistNode, number: int
) -> Blocks | None:
    """Returns the effect if corosync cannot use the address of `node` on link `number`."""
    is_local = node is corosync.assumed_local_node
    if corosync.target.since("3.0"):
        return Blocks.LOAD if corosync.reads_nodelist or is_local else None
    if is_local:
        # In 2.x, the assumed local node has a usable ring0_addr. So only the address of a further
        # ring can be bad. Corosync rejects that, as all rings must have the same family.
        return Blocks.LOAD if number else None
    # If no node has a usable ring0_addr, the host cannot find itself in the nodelist. Corosync then needs an
    # interface section with a bindnetaddr, and a file without any link has no such section.
    if number == 0 and not corosync.possible_local_nodes and not corosync.links:
        return Blocks.LOAD
    return None


def _effect_of_bad_bindnetaddr(corosync: Corosync, link: Link, broadcast: bool) -> Blocks | None:
    """Returns the effect if corosync cannot use the bindnetaddr of `link`."""
    if corosync.target.since("3.0") or link.number > 0:
        return Blocks.LOAD
    if corosync.transport != "udp":
        return Blocks.START
    return None if broadcast else Blocks.LOAD
