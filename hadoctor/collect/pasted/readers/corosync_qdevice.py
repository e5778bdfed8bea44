"""Reads the state of the quorum device from the pasted output of corosync-qdevice-tool."""

from __future__ import annotations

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
)
