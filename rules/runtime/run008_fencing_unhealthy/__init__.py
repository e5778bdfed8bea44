"""# RUN008 fencing-unhealthy

Fencing has failed, or would fail.

Before the cluster starts the resources of a lost node elsewhere, it has to be certain that the node is off. If
fencing does not work, those resources stay down until somebody helps.
"""

from collections.abc import Iterable

from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import Event, bare, complaints_in, gist
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note
from hadoctor.source import Span

MOST = 3
LOGGED = "fence-agent"
"""What fence agents print, in `facts/logs/messages.txt`. The fencer passes it on to nobody but the log."""


def with_reason(found: Finding, log: Log | Unknown, agents: Iterable[str]) -> Finding:
    """Adds why one of these agents, such as stonith:fence_ipmilan, failed: its own words in the log."""
    names = {agent.rpartition(":")[2] for agent in agents}
    if isinstance(log, Unknown):
        return found
    every: list[Event | Symptom] = [*log.symptoms, *log.between(log.since)]
    said = [one for one in every if one.kind == LOGGED and one.values.get("agent") in names]
    if not said:
        return found
    last = said[-1]
    # All lines of a run have the agent's process ID before "stderr".
    run = last.line.partition(" stderr: ")[0].split()[-1]
    lines = dict.fromkeys(bare(one.line) for one in said if run in one.line)
    told = " | ".join(complaints_in(lines)[-MOST:]) or bare(last.line)
    note = Note(evidence(last.origin, told), "the message of the fence agent")
    return found.quoting(last.values["agent"], gist(lines))._replace(notes=(*found.notes, note))


def by_target(history: FenceHistory) -> dict[str, list[FenceEvent]]:
    """The events of each node that was to be fenced, the newest first."""
    found: dict[str, list[FenceEvent]] = {}
    for event in history.events:
        found.setdefault(event.target, []).append(event)
    return found


def shown(event: FenceEvent) -> Span:
    """What stonith_admin prints of an event."""
    line = f'action="{event.action}" target="{event.target}" status="{event.status}"'
    return evidence("stonith_admin --history '*' --verbose", line)
