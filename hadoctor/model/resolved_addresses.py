"""All addresses in a file that corosync resolves, and the effect if it cannot."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link
from hadoctor.model.nodes import LINKS_MAX, Node


class Use(NamedTuple):
    """An address. `blocks` is the effect if corosync cannot use it; None if it silently ignores the
    address."""

    key: str
    entry: Entry
    node: Node | None
    blocks: Blocks | None


def uses(corosync: Corosync) -> Iterator[Use]:
    old = corosync.target.before("3.0")
    for node in corosync.nodes:
        for number, entry in node.addresses.items():
            if number < (2 if old else LINKS_MAX):  # higher ones are TOT012's
                yield Use(f"ring{number}_addr", entry, node, _of_node(corosync, node, number))
    by_nodes = set.intersection(*(set(n.addresses) for n in corosync.candidates or _NONE))
    broadcast = any(link.broadcast for link in corosync.links)
    # 2.x reads the multicast address only with udp.
    multicast = corosync.transport == "udp" and not broadcast if old else True
    for link in corosync.links if old or corosync.candidates else ():
        bind = link.keys.get("bindnetaddr")
        if bind and link.number not in by_nodes:
            yield Use("bindnetaddr", bind, None, _bind(corosync, link, broadcast))
        if link.mcastaddr and multicast:
            yield Use("mcastaddr", link.mcastaddr, None, Blocks.LOAD)


_NONE = (Node(0, {}),)


def _of_node(corosync: Corosync, node: Node, number: int) -> Blocks | None:
    local = node is corosync.local
    if corosync.target.since("3.0"):
        return Blocks.LOAD if corosync.nodelist_read or local else None
    if local:
        # The first ring is usable, otherwise this would not be the local node; all rings must have
        # the same family.
        return Blocks.LOAD if number else None
    # Without a usable address no node can identify itself; bindnetaddr can replace it.
    if number == 0 and not corosync.candidates and not corosync.links:
        return Blocks.LOAD
    return None


def _bind(corosync: Corosync, link: Link, broadcast: bool) -> Blocks | None:
    if corosync.target.since("3.0") or link.number > 0:
        return Blocks.LOAD
    if corosync.transport != "udp":
        return Blocks.START
    return None if broadcast else Blocks.LOAD
