"""Finds the node of a cluster that is also the server of its quorum device."""

from __future__ import annotations

from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode


def qnetd_node(conf: Corosync) -> tuple[NodelistNode, Entry] | None:
    """Returns the node that is also the server of the quorum device, with its name or address that shows
    it."""
    host = conf.text("quorum.device.net.host") if conf.votes.device == "net" else None
    if not host:
        return None
    server = address.parse(host)
    for node in conf.nodes:
        for entry in (*node.addresses.values(), *((node.name,) if node.name else ())):
            if entry.text.lower() == host.lower() or (
                server and address.parse(entry.text) == server
            ):
                return node, entry
    return None
