"""# RUN057 fenced-repeatedly

A node was fenced three times or more within an hour.

## Why

The node comes back each time with the fault that it was fenced for: often a resource whose stop fails, or a network
that works in one direction only. Each round moves resources.

## When to ignore it

While you test fencing.

## Bad

```facts
{"FenceHistory": {"events": [
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:35:23Z"},
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:25:23Z"},
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:15:23Z"}
]}}
```

## Good

```facts
{"FenceHistory": {"events": [
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:35:23Z"},
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-24 04:25:23Z"},
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-23 04:15:23Z"}
]}}
```

## Sources

* stonith_admin(8)
"""

from collections.abc import Iterator

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from . import events_by_target, history_evidence

MIN_FENCINGS = 3
REASON_MESSAGES = ("fenced-because", "failed-stop")
"""The kinds of log line, in `facts/logs/messages/`, that say why a node is fenced."""
WINDOW_SECONDS = 3600


@rule("RUN057", severity=Severity.WARNING, layer="fencing", when=When.NOW, shows=Condition.FENCED)
def fenced_repeatedly(
    history: FenceHistory, cluster: ClusterState | Unknown, log: Log | Unknown
) -> Findings:
    nodes = (
        {} if isinstance(cluster, Unknown) else {member.name: member for member in cluster.nodes}
    )
    for target, events in events_by_target(history).items():
        fencings = [event for event in events if event.took_down]
        times = sorted(filter(None, (event.time for event in fencings)))
        if len(times) < MIN_FENCINGS or times[-1] - times[-MIN_FENCINGS] > WINDOW_SECONDS:
            continue
        age = 0.0 if isinstance(log, Unknown) else log.now - times[-1]
        # At its earlier rate, the node would have been fenced again by now, unless the loop has ended.
        is_ongoing = not isinstance(log, Unknown) and age <= times[-1] - times[-MIN_FENCINGS]
        state = nodes.get(target)
        is_absent = state is not None and (state.pending or state.unclean or not state.online)
        in_maintenance = state is not None and state.maintenance
        yield Finding(
            f"node '{target}' was fenced {MIN_FENCINGS} times or more within an hour",
            at=history_evidence(fencings[0]),
            notes=tuple(_reason_notes(log, target)),
            why="each time, the node came back with the same fault that caused the fencing",
            severity=Severity.ERROR
            if is_ongoing and is_absent
            else Severity.INFO
            if age > WINDOW_SECONDS
            else None,
            fix=guided(
                in_order(
                    "stop this until the fault is corrected",
                    sh("crm_attribute --node={} --name=maintenance --update=true", target),
                )
                if is_ongoing and not in_maintenance
                else instruction(
                    "",
                    sh("stonith_admin --cleanup --history={}", target),
                    condition="when the fault is corrected",
                )
            ),
            about=(node(target),),
        )


def _reason_notes(log: Log | Unknown, target: str) -> Iterator[Note]:
    """Yields notes on why Pacemaker decided to fence the node. Only the log of the node that decided it has
    them."""
    if isinstance(log, Unknown):
        return
    for symptom in log.symptoms:
        if symptom.kind in REASON_MESSAGES and symptom.values.get("target") == target:
            yield Note(evidence(symptom.origin, symptom.line), "the reason")
