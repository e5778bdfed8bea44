"""Reads Pacemaker's pasted status: `pcs status`, `crm status` and `crm_mon`, as text and XML."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from hadoctor.collect.bundle.fence_history import read_plain_fence_history
from hadoctor.collect.pasted.crm_mon import (
    FIRST_LINE,
    FURTHER_LINE,
    parse_status,
    separate_statuses,
)
from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader, printed_time
from hadoctor.collect.pasted.readers.log import read_log_lines
from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.fencing.fencer import read_history
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.cluster import ClusterState, NoCluster
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.votequorum import Quorate
from hadoctor.source import Source

_STATUS_COMMANDS = (
    r"(?:[^\s<]*/)?(?:crm_mon\b|crm (?:status|resource (?:status|show|list)$)|pcs (?:cluster status"
    r"|status(?: (?:--full|nodes|resources|cluster|xml)\b| ?$| ?\|)"
    r"|(?:resource|stonith)(?: status\b| show$|$)|stonith history(?: show\b|$)))"
)
_NOT_RUNNING = (
    r"\s{0,8}(?:(?:Error|ERROR|error|crm_mon|status|crm_mon \(rc=\d+\)): ){0,4}"
    r"(?:[Cc]luster is not (?:currently running|available) on this node"
    r"|(?:Connection to cluster failed|Could not connect to (?:the CIB|pacemakerd|launcher|the cluster))"
    r": (?:Transport endpoint is not connected|Connection refused)"
    r"|(?:running cibadmin -\w+: )?Signon to CIB failed: Transport endpoint is not connected"
    r"|error running crm_mon, is pacemaker running)"
)
_BAD_CONF = r"\s{0,8}Error: (?=Unable to parse corosync config: )"
_XML = r'\s{0,40}<(?:crm_mon version=|pacemaker-result [^>]{0,80}request="\S{0,40}crm_mon)'
_XML_TROUBLE = r'<failure |\b(?:failed|unclean|blocked)="true"|status="failed"|\bonline="false"'


def _read_status(part: PastedPart) -> Iterator[PastedNodeData]:
    if start := re.search(f"(?m)^{_XML}", part.text):
        yield from _read_xml_status(part.text[start.start() :])
    elif refusal := re.search(f"(?m)^{_NOT_RUNNING}.*", part.text):
        # The status from another node may follow without a prompt.
        first, *others = _read_text_status(re.sub(f"(?m)^{_NOT_RUNNING}.*", "", part.text))
        yield first._replace(facts={NoCluster: NoCluster(refusal[0].strip()), **first.facts})
        yield from others
    elif complaint := re.search(f"(?m)^{_BAD_CONF}(.*)", part.text):
        yield from read_log_lines(part._replace(text=complaint[1]))
    else:
        yield from _read_text_status(part.text)


def _read_text_status(text: str) -> Iterator[PastedNodeData]:
    for entries in separate_statuses(text):
        lines = [entry.text for entry in entries]
        data = _status_data(parse_status(entries), read_plain_fence_history(lines))
        yield data._replace(printed_at=printed_time("\n".join(lines)))


def _read_xml_status(text: str) -> Iterator[PastedNodeData]:
    """Reads the XML of crm_mon up to the first damage, and quotes the failures that come after it."""
    from hadoctor.syntax.xml import parse

    data = text.encode("utf-8", "replace")
    root = parse(Source("crm_mon", data)).root
    if root is None:
        return
    last_read = max(element.head_end for element in root.walk())
    rest = data[last_read:].decode("utf-8", "replace").splitlines()
    quoted = tuple(shorten_and_mask(line.strip()) for line in rest if re.search(_XML_TROUBLE, line))
    if state := read_cluster(root):
        yield _status_data(
            state._replace(missing_parts=("configuration",), unparsed_failures=quoted),
            read_history(root),
        )
    elif quoted:
        yield _status_data(parse_status([])._replace(unparsed_failures=quoted), read_history(root))


def _status_data(state: ClusterState, history: FenceHistory) -> PastedNodeData:
    facts: dict[type, Any] = {FenceHistory: history} if history.events else {}
    # A state equal to that of an empty text shows nothing. It is still needed if a fencing failed before
    # another one succeeded, because only a pasted status gets a finding for that.
    outcomes = {event.status for event in history.events}
    if state != parse_status([]) or outcomes >= {"failed", "success"}:
        facts[ClusterState] = state
    if state.dc:
        facts[Quorate] = Quorate(state.quorate)
    return PastedNodeData(facts=facts)


STATUS_READERS = (
    Reader(
        "Pacemaker's status",
        first_line_pattern=f"{FIRST_LINE}|{_NOT_RUNNING}|{_BAD_CONF}",
        later_line_pattern=FURTHER_LINE,
        read=_read_status,
        command_pattern=_STATUS_COMMANDS,
    ),
    Reader(
        "Pacemaker's status as XML",
        first_line_pattern=_XML,
        later_line_pattern=r"\s{0,80}<",
        read=_read_status,
    ),
)
