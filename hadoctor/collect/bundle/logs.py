"""Condenses and reads the logs in a bundle, which are text in several formats."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable, Iterator, Mapping

from hadoctor.collect.bundle.cib_status import CibStatus
from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.inputs.compression import MIB
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.restore_lines import restored_stream
from hadoctor.collect.probe.tasks.recent_logs import TAIL_BYTES
from hadoctor.facts.logs import events as log_events
from hadoctor.facts.logs.actions_in_text import masked_log, with_service
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.denials import AUDIT_LOG, DENIAL_CLUES, audit_records
from hadoctor.facts.logs.failed_actions import LogRecords
from hadoctor.facts.logs.failures import read_action
from hadoctor.facts.logs.records import LINE_MAX, Record, read_text_log
from hadoctor.facts.node.action_failures import failed_action, with_action_log
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.host_name import short_name

SEARCHED_MAX = 32 * MIB
"""Maximum number of bytes to search at the end of a log."""
OLDER_LINES_MAX = 2 * MIB
"""The last TAIL_BYTES of a log are kept in full. Of the part before them, selected lines are kept until they
add up to this many bytes."""
_DAEMONS = "corosync|pacemaker|sbd|crmd|pengine|stonith-ng|lrmd|chronyd|kernel|audit"
_RELEVANT = re.compile(_DAEMONS.encode())
_CLUSTER_LINE = re.compile(
    rf"{_DAEMONS}|[\w.-]+\([^ )]+\): |\S+: (?:corosync|pacemaker|sbd)\.service: |setroubleshoot: "
)
"""The lines of the daemons, of resource agents, of systemd about the daemons, and about SELinux."""


def condense_log(content: Iterable[bytes], alterations: set[Alteration]) -> Iterator[bytes]:
    """Restores a log, and yields its last TAIL_BYTES in full. Of the time before, it keeps only the lines
    that mention one of `_DAEMONS` and are not of the level `info`. What was undone is added to
    `alterations`.

    It also yields an empty piece for each chunk that it reads, so that the caller can pass that chunk on."""
    content, undone = restored_stream(content)
    alterations.update(undone)
    chunks: deque[bytes] = deque()
    size = 0
    for chunk in content:
        chunks.append(chunk)
        size += len(chunk)
        if size > SEARCHED_MAX:
            size -= len(chunks.popleft())
        yield b""
    data = b"".join(chunks)
    end = data.rfind(b"\n", 0, max(0, size - TAIL_BYTES)) + 1
    parts, size = [data[end:][-2 * TAIL_BYTES :]], 0
    while end and size < OLDER_LINES_MAX:
        start = data.rfind(b"\n", 0, max(0, end - MIB)) + 1
        lines = data[start:end].splitlines(keepends=True)
        kept = (line for line in lines if b"info: " not in line and len(line) < LINE_MAX)
        parts.append(b"".join(filter(_RELEVANT.search, kept)))
        end, size = start, size + len(parts[-1])
    yield from reversed(parts)


def logged_events(node: CollectedNode) -> list[log_events.Event]:
    """Returns the known events in all logs of a node. The logs are only searched for the messages that the
    diagnosis of a node uses, which the catalogue of log messages lists under "node"."""
    logs = [
        LogRecords(origin, list(cluster_records(node, text, clues("node"))))
        for origin, text in node.logs.items()
    ]
    return [
        event
        for origin, records in (*logs, _audit_log(node))
        for event in log_events.read_events(origin, records, node.zone)
    ]


def with_denials(status: CibStatus, node: CollectedNode) -> ClusterState:
    """Returns the status in a bundle with the denials of SELinux that made an action fail on its node. The
    other lines about an action are part of the bundle's history."""
    state = status.cluster(node.collected_at)
    if not state.failures:
        return state
    in_journal = list(cluster_records(node, node.journal, DENIAL_CLUES))
    logs, nothing = [_audit_log(node), LogRecords("journalctl", in_journal)], LogRecords("", ())
    agents = {without_instance_number(resource.id): resource.agent for resource in state.resources}

    def explained(failure: Failure) -> Failure:
        if short_name(failure.node) != short_name(node.name):
            return failure
        action = failed_action(failure)._replace(time=status.failure_time(failure))
        action = with_service(action, agents.get(action.resource, ""))
        return with_action_log(failure, masked_log(read_action(action, nothing, nothing, (), logs)))

    return state._replace(failures=tuple(map(explained, state.failures)))


def _audit_log(node: CollectedNode) -> LogRecords:
    """Returns the denials in audit.log, or else in the output of ausearch."""
    for text in (node.files.text(AUDIT_LOG[1:]), *node.all_outputs("ausearch_.*")):
        if records := audit_records(text, node.collected_at, node.zone):
            return LogRecords(AUDIT_LOG, records)
    return LogRecords(AUDIT_LOG, ())


def cluster_records(
    node: CollectedNode, log: str, search_texts: Mapping[str, int]
) -> Iterator[Record]:
    """Yields the lines of a log that contain a search text. In a log that all programs share, such as the
    journal, the lines of unrelated programs are left out, as they are on a live node.

    `search_texts` maps each text to the number of lines before a match that are yielded too."""
    all_records = read_text_log(log, search_texts, node.collected_at, node.zone)
    return (
        record
        for record in all_records
        if not record.is_from_shared_log or _CLUSTER_LINE.match(record.line)
    )
