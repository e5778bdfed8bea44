"""Reads the pasted output of corosync's tools: the cmap keys, the links and the quorum."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader, has_omissions
from hadoctor.collect.probe.corosync import (
    read_addresses,
    read_links,
    read_map,
    read_qdevice,
    read_quorum,
    read_voters,
)
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.daemon_status import Daemons, Unreachable
from hadoctor.facts.node.links import KnetLinks, LinkState, RingAddress, RingAddresses
from hadoctor.facts.node.membership import Members
from hadoctor.facts.node.votequorum import QdeviceState, Quorate, QuorumState, Voters
from hadoctor.model.address import HostName, parse

# Rows of the systemd unit that is down, the tool, and its message. Other errors of corosync's libraries are
# not listed: they mean that corosync is busy, or that the user may not ask.
_DAEMON_DOWN_ERRORS = (
    ("corosync", "corosync-quorumtool", r"Cannot initiali[sz]e (?:CMAP|QUORUM) service"),
    ("corosync", "corosync-cmapctl", r"Failed to initialize the cmap API\. Error CS_ERR_LIBRARY"),
    ("corosync", "corosync-objctl", r"Could not initialize objdb library\. Error 2\b"),
    (
        "corosync",
        "corosync-cfgtool",
        r"Could not initialize corosync configuration API error (?:2\b|CS_ERR_LIBRARY)",
    ),
    (
        "corosync-qdevice",
        "corosync-qdevice-tool",
        r"Can't connect to QDevice socket \(is QDevice running\?\)(?!: Permission)",
    ),
    ("pve-cluster", "pvecm status", r"ipcc_send_rec\[\d\] failed: Connection refused"),
)
_ERROR_PREFIX = r"\s{0,40}(?:Error: Unable to get [\w ]{1,30}: )?(?:corosync-qdevice-tool: )?"
_NO_QUORUM = r"\s{0,40}(?:TASK ERROR: )?cluster not ready - no quorum\?"


def read_tool_errors(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields facts for the error messages that show a stopped daemon or a lost quorum."""
    for line in part.text.splitlines():
        for unit, tool, pattern in _DAEMON_DOWN_ERRORS:
            if re.match(_ERROR_PREFIX + pattern, line):
                daemon = Unreachable(unit, tool, shorten_and_mask(line.strip()))
                yield PastedNodeData(facts={Daemons: Daemons(unreachable=(daemon,))})
        if match := re.match(_NO_QUORUM, line):
            yield PastedNodeData(facts={Quorate: Quorate(False, "Proxmox VE", match[0].strip())})


COROSYNC_ERROR_READERS = (
    Reader(
        "an error message of a tool",
        f"{_ERROR_PREFIX}(?:{'|'.join(pattern for _, _, pattern in _DAEMON_DOWN_ERRORS)})|{_NO_QUORUM}",
        r"\s{0,40}Unable to load access control list",
        read_tool_errors,
    ),
)


_TYPED_KEY = r"\s{0,40}[a-z_]{1,30}\.\S{1,255} \((?:str|[ui]\d\d?|flt|dbl|bin)\) ="
_UNTYPED_KEY = r"\s{0,40}(runtime\.\S{1,255}?) ?="
_FIRST_AND_LAST_KEYS = ("config.", "internal_configuration.", "logging."), ("totem.version",)
"""The prefixes of the first keys, and of the last key. The tool sorts its keys, so a text with both has its
beginning and its end."""


def _read_cmap(part: PastedPart) -> Iterator[PastedNodeData]:
    """Reads the output of `corosync-cmapctl`, or of `corosync-objctl` in corosync 1."""
    yield from read_tool_errors(part)
    lines = [" ".join(line.split()) for line in part.text.splitlines()]
    lines = [re.sub(f"^{_UNTYPED_KEY} ?", r"\1 (str) = ", line) for line in lines]
    text = "\n".join(lines)
    running = read_map(text)
    has_both_ends = all(any(line.startswith(end) for line in lines) for end in _FIRST_AND_LAST_KEYS)
    if has_both_ends and running.member_ids and "|" not in part.command and not has_omissions(part):
        yield PastedNodeData(outputs={"corosync-cmapctl": text})
    elif members := tuple(member for member in running.members if member.status):
        # The rules treat a key that the map lacks as not set, so an incomplete map only supplies the
        # members.
        yield PastedNodeData(facts={Members: Members(members)})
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
        f"{_TYPED_KEY}|{_UNTYPED_KEY}",
        _TYPED_KEY,
        _read_cmap,
        r"(?:\S{0,40}/)?corosync-(?:cmap|obj)ctl\b",
    ),
)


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
    lines = [" ".join(line.split()) for line in part.text.splitlines()]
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
        yield PastedNodeData(facts={KnetLinks: KnetLinks(tuple(sorted(links)))})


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
        r"\s{0,40}(?:Printing (?:ring|link) status|Local node ID \d|(?:LINK|RING) ID \d"
        r"|nodeid: \d{1,10} (?:un)?reachable)",
        r"\s{0,40}(?:(?:addr|id|status)\s{0,40}=|status:\s*$|node(?:id:?)?\s{0,40}\d{1,10}:|LINK: \d"
        r"|Could not initialize corosync)",
        _read_cfgtool,
        r"(?:\S{0,40}/)?corosync-cfgtool -[sn]",
    ),
)


_MEMBER_ROW = r"(?:0x[0-9a-f]{8}|\d{1,10})\s{1,40}\d{1,5}\s{1,40}(?:[AVMNWR,]{2,9}\s{1,40})?"
_QUORUM_FIRST_LINE = (
    r"\s{0,40}(?:(?:Quorum|Votequorum|Membership) information\s*$|Quorum provider:"
    r"|Quorate:\s{1,40}(?:Yes|No)|(?:Expected votes|Highest expected|Total votes):\s{1,40}\d"
    r"|Nodeid\s{1,40}Votes\s)"
)
_QUORUM_FURTHER_LINE = (
    r"\s{0,40}(?:-{5,40}\s*$|(?:Date|Nodes|Node ID|Ring ID|Quorum|Flags|Name|Config Version|Transport"
    rf"|Secure auth):|{_MEMBER_ROW}\S)"
)
_LOCAL_MEMBER = re.compile(rf"(?m)^ ?{_MEMBER_ROW}(\S+) \(local\)")


def _read_quorumtool(part: PastedPart) -> Iterator[PastedNodeData]:
    """Reads the state of quorum, as corosync-quorumtool, pcs and pvecm print it."""
    yield from read_tool_errors(part)
    text = _normalize(part.text)
    # The outputs of several nodes may follow each other.
    for output in re.split(r"(?m)^(?=Quorum information)", text):
        local = _LOCAL_MEMBER.search(output)
        name = local[1] if local and not part.node and isinstance(parse(local[1]), HostName) else ""
        if state := read_quorum(_implied_lines(output) + output):
            yield PastedNodeData(name, facts={QuorumState: state})
        elif voters := read_voters(output):
            yield PastedNodeData(name, facts={Voters: Voters(voters)})


def _normalize(text: str) -> str:
    """Returns the text with single blanks, and with decimal node IDs instead of pvecm's hexadecimal
    ones."""
    text = "\n".join(" ".join(line.split()) for line in text.splitlines())
    text = re.sub(r"\b0x([0-9a-f]{8})\b", lambda match: str(int(match[1], 16)), text)
    # `read_voters` looks for this heading, which an excerpt may lack.
    return re.sub(r"(?m)^(?=Nodeid Votes )", "Membership information\n", text)


def _implied_lines(text: str) -> str:
    """Returns the lines that an excerpt lacks but its other lines imply.

    They are put before the text. `read_quorum` keeps the last value of a field, so the text overrides
    them."""
    provider = "Quorum provider: corosync_votequorum\n"
    if re.search(r"(?m)^Quorum: \d+ Activity blocked", text):
        return f"{provider}Quorate: No\n"
    if flags := re.search(r"(?m)^Flags:(.*)", text):
        return f"{provider}Quorate: {'Yes' if 'Quorate' in flags[1].split() else 'No'}\n"
    return provider if "Expected votes:" in text or "Quorum information" not in text else ""


def _read_qdevice_tool(part: PastedPart) -> Iterator[PastedNodeData]:
    yield from read_tool_errors(part)
    state = read_qdevice(part.text)
    if state.state:
        yield PastedNodeData(facts={QdeviceState: state})


QUORUM_READERS = (
    Reader(
        "corosync-quorumtool",
        _QUORUM_FIRST_LINE,
        _QUORUM_FURTHER_LINE,
        _read_quorumtool,
        r"(?:\S{0,40}/)?corosync-quorumtool\b|pcs (?:quorum status|status quorum|status corosync)",
    ),
    Reader(
        "pvecm status",
        r"\s{0,40}(?:Cluster information\s*$|Config Version:|Secure auth:)",
        f"{_QUORUM_FIRST_LINE}|{_QUORUM_FURTHER_LINE}",
        _read_quorumtool,
        r"pvecm (?:s|n)",
    ),
    Reader(
        "corosync-qdevice-tool",
        r"\s{0,40}(?:Qdevice(?:-net)? information\s*$|QNetd host:)",
        r"\s{0,40}(?:-{5,40}\s*$|\d{1,5}\s{1,40}Node ID = |(?:Model|Node ID|(?:Sync )?HB interval"
        r"|(?:Configured|Membership|Quorum) node list|Heuristics(?: result)?|Ring ID|Quorate"
        r"|Expected votes|Last poll call|Cluster name|Connect timeout|VQ vote timer interval"
        r"|TLS(?: active)?|Algorithm|Tie-breaker|KAP Tie-breaker|Poll timer running|State"
        r"|Connected since|Echo reply received):)",
        _read_qdevice_tool,
        r"(?:\S{0,40}/)?corosync-qdevice-tool\b|pcs quorum device status",
    ),
)
