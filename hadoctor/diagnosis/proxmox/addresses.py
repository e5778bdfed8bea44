"""Finds the new addresses of nodes that have moved, in the copies of corosync.conf that have them."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.proxmox.nodes import PveNode
from hadoctor.edit import apply, set_value
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode


def with_new_addresses(conf: Corosync, nodes: Sequence[PveNode]) -> bytes:
    """Returns a corosync.conf with the addresses that only the files of other nodes have right."""
    edits = []
    for listed in conf.nodes:
        host = next((node for node in nodes if node.name == listed.label), None)
        source = _checked_source(host, conf, nodes) if host else _likely_source(listed, conf, nodes)
        old, new = listed.addresses, source.nodelist[listed.label].addresses if source else {}
        edits += [set_value(old[link].pair, new[link].text) for link in old if link in new]
    return apply(conf.source.data, edits)


def _checked_source(host: PveNode, conf: Corosync, nodes: Sequence[PveNode]) -> PveNode | None:
    """Returns a node whose file has the address of an examined host, if `conf` lacks it."""
    if host.has_address_in(conf):
        return None
    return next((node for node in (host, *nodes) if host.has_address_in(node.conf)), None)


def _likely_source(
    listed: NodelistNode, conf: Corosync, nodes: Sequence[PveNode]
) -> PveNode | None:
    """Returns a node whose file is believed about a host that was not examined.

    That is a node that has moved, and has missed no edit. It may have been given several new addresses."""
    newest = max(node.pmxcfs.version for node in nodes)
    for node in nodes:
        has_moved = node.has_address_in(node.conf) and not node.has_address_in(conf)
        own = node.nodelist.get(listed.label)
        if has_moved and node.pmxcfs.version == newest and own and own.nodeid == listed.nodeid:
            return node
    return None
