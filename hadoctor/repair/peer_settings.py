"""Reads from the packets of the other nodes which multicast address and ports their corosync uses."""

from __future__ import annotations

from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.traffic import Flow
from hadoctor.finding import Edit
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_link_key
from hadoctor.model.links import Link


def edits_to_match_peers(conf: Corosync, paths: PacketPaths) -> list[Edit]:
    """Returns the edits after which this node listens where the other nodes send to. There are none if
    these disagree, or if the packets may also come from another transport or another cluster."""
    if any(path.arrived for path in paths.trails):
        return []
    edits: list[Edit] = []
    for link in conf.links:
        seen = [
            _settings_of_sender(conf, link, path, path.misdirected)
            for path in paths.trails
            if path.route.link == link.number and path.misdirected
        ]
        if not seen:
            continue
        if seen[0] is None or any(settings != seen[0] for settings in seen):
            return []
        for key, value in seen[0].items():
            edits += set_link_key(conf, link.number, key, value)
    return edits


def _settings_of_sender(
    conf: Corosync, link: Link, path: PacketPath, flow: Flow
) -> dict[str, str] | None:
    """Returns the keys of a link in which the sender differs from the file; None if that is not certain."""
    settings = {} if flow.port == link.port else {"mcastport": str(flow.port)}
    if conf.transport == "knet":
        is_knet = flow.target == path.route.source and flow.source_port == flow.port
        return settings if is_knet else None
    group = parse(flow.target)
    # udpu sends from any port, so nothing tells its packets from those of another program.
    if conf.transport != "udp" or link.broadcast or flow.source_port != flow.port - 1:
        return None
    # A derived address differs if cluster_name does, and the sender may then be in another cluster.
    if not (isinstance(group, IpLiteral) and group.multicast and link.mcastaddr):
        return None
    is_same_group = group == parse(link.mcastaddr.text)
    return settings if is_same_group else {"mcastaddr": flow.target, **settings}
