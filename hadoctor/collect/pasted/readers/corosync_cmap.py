"""Reads the pasted keys of corosync-cmapctl and corosync-objctl."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import (
    PastedNodeData,
    PastedPart,
    Reader,
    has_omissions,
    separate_outputs,
)
from hadoctor.collect.pasted.readers.corosync_errors import read_tool_errors
from hadoctor.collect.probe.corosync import read_links, read_map
from hadoctor.facts.node.links import KnetLinks, RingAddress, RingAddresses
from hadoctor.facts.node.membership import Members

_TYPED_KEY = r"\s{0,40}[a-z_]{1,30}\.\S{1,255} \((?:str|[ui]\d\d?|flt|dbl|bin)\) ="
_UNTYPED_KEY = r"\s{0,40}(runtime\.\S{1,255}?) ?="
_FIRST_AND_LAST_KEYS = ("config.", "internal_configuration.", "logging."), ("totem.version",)
"""The prefixes of the first keys, and of the last key. The tool sorts its keys, so a text with both has its
beginning and its end."""


def _read_cmap(part: PastedPart) -> Iterator[PastedNodeData]:
    """Reads the output of `corosync-cmapctl`, or of `corosync-objctl` in corosync 1."""
    yield from read_tool_errors(part)
    for output in separate_outputs(part.text, r"[a-z_]{1,30}\.\S{1,255} \("):
        yield from _read_output(part._replace(text=output))


def _read_output(part: PastedPart) -> Iterator[PastedNodeData]:
    lines = [" ".join(line.split()) for line in part.text.splitlines()]
    lines = [re.sub(f"^{_UNTYPED_KEY} ?", r"\1 (str) = ", line) for line in lines]
    text = "\n".join(lines)
    running = read_map(text)
    ids = frozenset(running.member_ids)
    has_both_ends = all(any(line.startswith(end) for line in lines) for end in _FIRST_AND_LAST_KEYS)
    if has_both_ends and running.member_ids and "|" not in part.command and not has_omissions(part):
        yield PastedNodeData(outputs={"corosync-cmapctl": text}, member_ids=ids)
    elif members := tuple(member for member in running.members if member.status):
        # The rules treat a key that the map lacks as not set, so an incomplete map only supplies the
        # members.
        yield PastedNodeData(facts={Members: Members(members)}, member_ids=ids)
        # No other node can have a loopback address, so such an address must be that of the local node.
        addresses = (RingAddress(*pair) for member in members for pair in member.addresses.items())
        if loopbacks := tuple(ring for ring in addresses if ring.address.startswith("127.")):
            yield PastedNodeData(facts={RingAddresses: RingAddresses(loopbacks)})
    # The addresses of the rings of corosync 2 are not known here.
    elif running.faulty_by_ring:
        rings = (RingAddress(ring, "", faulty) for ring, faulty in running.faulty_by_ring.items())
        yield PastedNodeData(facts={RingAddresses: RingAddresses(tuple(rings))})
    links = read_links(text) or KnetLinks(())
    keys = {line.partition(" ")[0] for line in lines}
    # Only a link whose `connected` key was pasted has a known state.
    shown = tuple(
        link
        for link in links.links
        if f"stats.knet.node{link.nodeid}.link{link.link}.connected" in keys
    )
    if shown:
        yield PastedNodeData(facts={KnetLinks: KnetLinks(shown)})


CMAP_READERS = (
    Reader(
        "corosync-cmapctl",
        first_line_pattern=f"{_TYPED_KEY}|{_UNTYPED_KEY}",
        later_line_pattern=_TYPED_KEY,
        read=_read_cmap,
        command_pattern=r"(?:\S{0,40}/)?corosync-(?:cmap|obj)ctl\b",
    ),
)
