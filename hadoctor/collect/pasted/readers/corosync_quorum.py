"""Reads the state of quorum from the pasted output of corosync-quorumtool, pcs and pvecm."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import (
    PastedNodeData,
    PastedPart,
    Reader,
    printed_time,
    separate_outputs,
)
from hadoctor.collect.pasted.readers.corosync_errors import read_tool_errors
from hadoctor.collect.probe.corosync import read_quorum, read_voters
from hadoctor.facts.node.votequorum import QuorumState, Voters
from hadoctor.model.address import HostName, parse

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
_ONCE_IN_AN_OUTPUT = (
    r"Quorum information|Date:|Quorate:|Expected votes:|Membership information\nNodeid"
)
_LOCAL_MEMBER = re.compile(rf"(?m)^ ?{_MEMBER_ROW}(\S+) \(local\)")


def _read_quorumtool(part: PastedPart) -> Iterator[PastedNodeData]:
    """Reads the state of quorum, as corosync-quorumtool, pcs and pvecm print it."""
    yield from read_tool_errors(part)
    text = _normalize(part.text)
    for output in separate_outputs(text, _ONCE_IN_AN_OUTPUT):
        local = _LOCAL_MEMBER.search(output)
        name = local[1] if local and not part.node and isinstance(parse(local[1]), HostName) else ""
        voters = read_voters(output)
        ids = frozenset(voter.nodeid for voter in voters if voter.nodeid)
        view = PastedNodeData(name, member_ids=ids, printed_at=printed_time(output))
        if state := read_quorum(_implied_lines(output) + output):
            yield view._replace(facts={QuorumState: state})
        elif voters:
            yield view._replace(facts={Voters: Voters(voters)})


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


QUORUM_READERS = (
    Reader(
        "corosync-quorumtool",
        first_line_pattern=_QUORUM_FIRST_LINE,
        later_line_pattern=_QUORUM_FURTHER_LINE,
        read=_read_quorumtool,
        command_pattern=(
            r"(?:\S{0,40}/)?corosync-quorumtool\b|pcs (?:quorum status|status quorum|status corosync)"
        ),
    ),
    Reader(
        "pvecm status",
        first_line_pattern=r"\s{0,40}(?:Cluster information\s*$|Config Version:|Secure auth:)",
        later_line_pattern=f"{_QUORUM_FIRST_LINE}|{_QUORUM_FURTHER_LINE}",
        read=_read_quorumtool,
        command_pattern=r"pvecm (?:s|n)",
    ),
)
