"""The settings in quorum.device, as corosync-qdevice reads them."""

from __future__ import annotations

from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode

DEFAULT_QDEVICE_ALGORITHM = "ffsplit"
"""The default of net.algorithm."""
_OFF_WORDS = ("off", "no", "0")


def is_qdevice_switch_off(text: str) -> bool:
    """Returns whether a switch of corosync-qdevice is off."""
    return text.lower() in _OFF_WORDS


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
