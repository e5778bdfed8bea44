"""The links of corosync: `corosync-cfgtool -s` and `-n`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.links import KnetLinks, LinkState, RingAddress, RingAddresses
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.pasted.readers.daemon_down import complaints
from hadoctor.probe.corosync import read_addresses

_OWN = re.compile(r"Local node ID (\d{1,10})")
_LINK = re.compile(r"LINK ID (\d{1,3})\b")
_PEER = re.compile(
    r"node(id:?)? ?(\d{1,10}): ?"
    r"(?:link enabled: ?([01]) link connected: ?([01])|(localhost|connected|disconnected))"
)
_NODE = re.compile(r"nodeid: (\d{1,10}) (?:un)?reachable")
_PATH = re.compile(r"LINK: (\d{1,3}) (?:\w+ )?\((\S{1,64}?)->\S*\)(.*)")


def _cfgtool(part: Part) -> Iterator[Answers]:
    yield from complaints(part)
    lines = [" ".join(line.split()) for line in part.text.splitlines()]
    rings = read_addresses("\n".join(lines))
    links = list(_by_link(lines))
    if not rings.links:
        paths = list(_by_node(lines))
        links = [state for state, _ in paths]
        own = {state.link: RingAddress(state.link, address) for state, address in paths}
        rings = RingAddresses(tuple(own.values()))
    if rings.links:
        yield Answers(facts={RingAddresses: rings})
    if links:
        yield Answers(facts={KnetLinks: KnetLinks(tuple(sorted(links)))})


def _by_link(lines: list[str]) -> Iterator[LinkState]:
    own, link = 0, None
    for line in lines:
        if found := _OWN.match(line):
            own = int(found[1])
        elif found := _LINK.match(line):
            link = int(found[1])
        elif link is not None and (found := _PEER.match(line)):
            has_id, number, enabled, connected, word = found.groups()
            # Before 3.0.2, the nodes are counted from 0.
            nodeid = int(number) + (not has_id)
            # A node talks to itself over one link, and shows the others as connected but not enabled.
            if nodeid != own and word != "localhost" and (enabled, connected) != ("0", "1"):
                up = connected == "1" or word == "connected"
                yield LinkState(nodeid, link, up, enabled != "0")


def _by_node(lines: list[str]) -> Iterator[tuple[LinkState, str]]:
    """Each with the local address."""
    nodeid = 0
    for line in lines:
        if found := _NODE.match(line):
            nodeid = int(found[1])
        elif nodeid and (found := _PATH.match(line)) and "mtu:" in found[3]:
            words = found[3].split()
            yield (
                LinkState(nodeid, int(found[1]), "connected" in words, "enabled" in words),
                found[2],
            )


READERS = (
    Reader(
        "corosync-cfgtool",
        r"\s{0,40}(?:Printing (?:ring|link) status|Local node ID \d|(?:LINK|RING) ID \d"
        r"|nodeid: \d{1,10} (?:un)?reachable)",
        r"\s{0,40}(?:(?:addr|id|status)\s{0,40}=|status:\s*$|node(?:id:?)?\s{0,40}\d{1,10}:|LINK: \d"
        r"|Could not initialize corosync)",
        _cfgtool,
        r"(?:\S{0,40}/)?corosync-cfgtool -[sn]",
    ),
)
