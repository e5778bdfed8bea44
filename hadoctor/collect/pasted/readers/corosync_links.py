"""Reads the state of the links from the pasted output of corosync-cfgtool."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader, separate_outputs
from hadoctor.collect.pasted.readers.corosync_errors import read_tool_errors
from hadoctor.collect.probe.corosync import read_addresses
from hadoctor.facts.node.links import KnetLinks, LinkState, RingAddress, RingAddresses

_LOCAL_NODE_ID = re.compile(r"Local node ID (\d{1,10})")
_LINK = re.compile(r"LINK ID (\d{1,3})\b")
_PEER = re.compile(
    r"node(id:?)? ?(\d{1,10}): ?"
    r"(?:link enabled: ?([01]) link connected: ?([01])|(localhost|connected|disconnected))"
)
_NODE = re.compile(r"nodeid: (\d{1,10}) (?:un)?reachable")
_LINK_OF_NODE = re.compile(r"LINK: (\d{1,3}) (?:\w+ )?\((\S{1,64}?)->\S*\)(.*)")


def _read_cfgtool(part: PastedPart) -> Iterator[PastedNodeData]:
    yield from read_tool_errors(part)
    for output in separate_outputs(part.text, "Local node ID"):
        yield from _read_output(output)


def _read_output(output: str) -> Iterator[PastedNodeData]:
    lines = [" ".join(line.split()) for line in output.splitlines()]
    rings = read_addresses("\n".join(lines))
    links = list(_states_by_link(lines))
    if not rings.links:
        paths = list(_states_by_node(lines))
        links = [state for state, _ in paths]
        addresses = {state.link: RingAddress(state.link, address) for state, address in paths}
        rings = RingAddresses(tuple(addresses.values()))
    if rings.links:
        yield PastedNodeData(facts={RingAddresses: rings})
    if links:
        knet, local = KnetLinks(tuple(sorted(links))), _LOCAL_NODE_ID.search(output)
        ids = frozenset((int(local[1]), *knet.connected_nodeids) if local else ())
        yield PastedNodeData(facts={KnetLinks: knet}, member_ids=ids)


def _states_by_link(lines: list[str]) -> Iterator[LinkState]:
    """Yields the link states in the output of `corosync-cfgtool -s`."""
    local_id, link = 0, None
    for line in lines:
        if match := _LOCAL_NODE_ID.match(line):
            local_id = int(match[1])
        elif match := _LINK.match(line):
            link = int(match[1])
        elif link is not None and (match := _PEER.match(line)):
            id_suffix, number, enabled, connected, word = match.groups()
            # Before corosync 3.0.2, the tool prints `node 0` instead of `nodeid 1`: it counts from 0.
            nodeid = int(number) if id_suffix else int(number) + 1
            # The entry of the local node is skipped. corosync uses one link to reach itself, and shows the
            # other links to itself as connected but not enabled.
            if nodeid != local_id and word != "localhost" and (enabled, connected) != ("0", "1"):
                up = connected == "1" or word == "connected"
                yield LinkState(nodeid, link, up, enabled != "0")


def _states_by_node(lines: list[str]) -> Iterator[tuple[LinkState, str]]:
    """Yields the link states in the output of `corosync-cfgtool -n`, each with its local address."""
    nodeid = 0
    for line in lines:
        if match := _NODE.match(line):
            nodeid = int(match[1])
        elif nodeid and (match := _LINK_OF_NODE.match(line)) and "mtu:" in match[3]:
            words = match[3].split()
            yield (
                LinkState(nodeid, int(match[1]), "connected" in words, "enabled" in words),
                match[2],
            )


LINK_READERS = (
    Reader(
        "corosync-cfgtool",
        first_line_pattern=(
            r"\s{0,40}(?:Printing (?:ring|link) status|Local node ID \d|(?:LINK|RING) ID \d"
            r"|nodeid: \d{1,10} (?:un)?reachable)"
        ),
        later_line_pattern=(
            r"\s{0,40}(?:(?:addr|id|status)\s{0,40}=|status:\s*$|node(?:id:?)?\s{0,40}\d{1,10}:|LINK: \d"
            r"|Could not initialize corosync)"
        ),
        read=_read_cfgtool,
        command_pattern=r"(?:\S{0,40}/)?corosync-cfgtool -[sn]",
    ),
)
