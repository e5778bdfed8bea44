"""# RUN055 fencing-in-progress

A node is being fenced at this moment.

## Why

Until that has succeeded, the cluster does not start the node's resources elsewhere. It takes as long as the fence
device needs, often less than a minute.

## When to ignore it

Never, but it is over soon. Run `hadoctor diagnose` again.

## Bad

```facts
{"FenceHistory": {"events": [{"target": "node2", "action": "reboot", "status": "pending"}]}}
```

## Good

```facts
{"FenceHistory": {"events": [
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:35:23Z"}
]}}
```

## Sources

* stonith_admin(8)
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from . import events_by_target, history_evidence


@rule(
    "RUN055",
    severity=Severity.WARNING,
    layer="fencing",
    when=When.NOW,
    shows=Condition.FENCING_PENDING,
    advice=in_order("wait until it has finished", sh("stonith_admin --history '*'")),
)
def fencing_in_progress(history: FenceHistory) -> Findings:
    for target, events in events_by_target(history).items():
        event = next((event for event in events if event.status == "pending"), None)
        if event is not None:
            by = f", requested by {event.client}" if event.client else ""
            yield Finding(
                f"node '{target}' is being fenced ({event.action}{by})",
                at=history_evidence(event),
                why="its resources will not start elsewhere until the fencing has succeeded",
                about=(node(target),),
            )
