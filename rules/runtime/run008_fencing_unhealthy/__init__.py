"""# RUN008 fencing-unhealthy

Fencing has failed, or would fail.

Before the cluster starts the resources of a lost node elsewhere, it has to be certain that the node is off. If
fencing does not work, those resources stay down until somebody helps.
"""

from collections.abc import Iterable

from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import Event
from hadoctor.facts.logs.quoting import error_lines, quote_best_line, strip_log_prefix
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note
from hadoctor.source import Span

MAX_LINES = 3
AGENT_MESSAGE = "fence-agent"
"""The kind of log line, in `facts/logs/messages/`, that fence agents print. The fencer passes their
output only to the log."""


def with_agent_message(finding: Finding, log: Log | Unknown, agents: Iterable[str]) -> Finding:
    """Returns the finding with a note that quotes what one of these agents, such as stonith:fence_ipmilan,
    logged."""
    names = {agent.rpartition(":")[2] for agent in agents}
    if isinstance(log, Unknown):
        return finding
    entries: list[Event | Symptom] = [*log.symptoms, *log.events_between(log.since)]
    messages = [
        entry
        for entry in entries
        if entry.kind == AGENT_MESSAGE and entry.values.get("agent") in names
    ]
    if not messages:
        return finding
    last = messages[-1]
    # To quote only the last run of the agent, its lines are selected by the word before "stderr", which has
    # the process ID.
    process = last.line.partition(" stderr: ")[0].split()[-1]
    lines = dict.fromkeys(
        strip_log_prefix(message.line) for message in messages if process in message.line
    )
    text = " | ".join(error_lines(lines)[-MAX_LINES:]) or strip_log_prefix(last.line)
    note = Note(evidence(last.origin, text), "the message of the fence agent")
    # An earlier failure of the device may have brought the same message into the finding.
    if (quote := quote_best_line(lines)) not in finding.message:
        finding = finding.quoting(last.values["agent"], quote)
    if any(other.at.source.data == note.at.source.data for other in finding.notes):
        return finding
    return finding._replace(notes=(*finding.notes, note))


def events_by_target(history: FenceHistory) -> dict[str, list[FenceEvent]]:
    """Returns the events of each node that was to be fenced, the newest first."""
    events: dict[str, list[FenceEvent]] = {}
    for event in history.events:
        events.setdefault(event.target, []).append(event)
    return events


def history_evidence(event: FenceEvent) -> Span:
    """Returns what stonith_admin prints for an event, as evidence."""
    line = f'action="{event.action}" target="{event.target}" status="{event.status}"'
    return evidence("stonith_admin --history '*' --verbose", line)


def list_devices(target: str) -> Command:
    """Returns the command that lists the fence devices for a node."""
    # Only the long option can take a name that begins with `-`.
    if target.startswith("-"):
        return sh("stonith_admin --list {}", target)
    return sh("stonith_admin -l {}", target)
