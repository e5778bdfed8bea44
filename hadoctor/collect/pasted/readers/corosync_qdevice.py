"""Reads the state of the quorum device from the pasted output of corosync-qdevice-tool and
corosync-qnetd-tool."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.pasted.readers.corosync_errors import read_tool_errors
from hadoctor.collect.probe.corosync import read_qdevice
from hadoctor.facts.node.votequorum import QdeviceState


def _read_qdevice_tool(part: PastedPart) -> Iterator[PastedNodeData]:
    yield from read_tool_errors(part)
    state = read_qdevice(part.text)
    if state.state:
        yield PastedNodeData(facts={QdeviceState: state})


def _read_qnetd_tool(part: PastedPart) -> Iterator[PastedNodeData]:
    """Accepts the status of the server only if all configured nodes are connected and have its vote. No rule
    judges any other state, which so remains not understood."""
    clusters = re.split(r'(?m)^ {0,40}Cluster "', part.text)[1:]
    if clusters and all(map(_votes_for_all_nodes, clusters)) and "Fail" not in part.text:
        yield PastedNodeData()


def _votes_for_all_nodes(cluster: str) -> bool:
    connected = re.findall(r"Node ID (\d+):", cluster)
    configured = " ".join(re.findall(r"Configured node list:(.*)", cluster))
    votes = re.findall(r"Vote:.{0,40}\bACK\b", cluster)
    is_complete = set(connected) == set(re.findall(r"\d+", configured))
    return is_complete and 0 < len(votes) == len(connected) and "NACK" not in cluster


QDEVICE_READERS = (
    Reader(
        "corosync-qdevice-tool",
        first_line_pattern=r"\s{0,40}(?:Qdevice(?:-net)? information\s*$|QNetd host:)",
        later_line_pattern=(
            r"\s{0,40}(?:-{5,40}\s*$|\d{1,5}\s{1,40}Node ID = |(?:Model|Node ID|(?:Sync )?HB interval"
            r"|(?:Configured|Membership|Quorum) node list|Heuristics(?: result)?|Ring ID|Quorate"
            r"|Expected votes|Last poll call|Cluster name|Connect timeout|VQ vote timer interval"
            r"|TLS(?: active)?|Algorithm|Tie-breaker|KAP Tie-breaker|Poll timer running|State"
            r"|Connected since|Echo reply received):)"
        ),
        read=_read_qdevice_tool,
        command_pattern=r"(?:\S{0,40}/)?corosync-qdevice-tool\b|pcs quorum device status",
    ),
    Reader(
        "corosync-qnetd-tool",
        first_line_pattern=r"\s{0,40}QNetd address:",
        later_line_pattern=(
            r'\s{0,40}(?:Cluster "|(?:TLS(?: active)?|Connected (?:clients|clusters)|Algorithm|Vote'
            r"|Maximum send/receive size|Tie-breaker|Node ID \d{1,10}|Client address|HB interval|Ring ID"
            r"|(?:Configured|Membership) node list|Heuristics):)"
        ),
        read=_read_qnetd_tool,
        command_pattern=r"(?:\S{0,40}/)?corosync-qnetd-tool\b|pcs qdevice status",
    ),
)
