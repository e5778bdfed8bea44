"""# RUN008 fencing-unhealthy

Fencing has failed, or would fail.

Before the cluster starts the resources of a lost node elsewhere, it has to be certain that the node is off. If
fencing does not work, those resources stay down until somebody helps.
"""

from collections.abc import Iterable

from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.place import evidence
from hadoctor.finding import Note
from hadoctor.source import Span

LOGGED = "fence-agent"
"""What fence agents print, in `logs/messages.txt`. The fencer passes it on to nobody but the log."""


def reason(log: Log | Unknown, agents: Iterable[str]) -> tuple[Note, ...]:
    """Why one of these agents, such as stonith:fence_ipmilan, failed: its own words in the log."""
    names = {agent.rpartition(":")[2] for agent in agents}
    return tuple(
        Note(evidence(one.origin, one.line), "the message of the fence agent")
        for one in (() if isinstance(log, Unknown) else log.symptoms)
        if one.kind == LOGGED and one.values.get("agent") in names
    )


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
