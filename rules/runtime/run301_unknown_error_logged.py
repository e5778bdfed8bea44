"""# RUN301 unknown-error-logged

Pasted log lines have an error that hadoctor does not know, and none that gives a reason.

## Why

It is the best lead. Of a daemon, the first error is shown, as later ones tend to follow from it. Of an agent, it is the
last one.

## When to ignore it

If the cluster works. Some errors are harmless.

## Bad

```facts
{"Log": {"pasted": true, "complaints": [
  {"kind": "unknown-error", "values": {"text": "Could not frob the transition"},
   "line": "pacemaker-controld: error: Could not frob the transition"}
]}}
```

## Good

```facts
{"Log": {"pasted": true}}
```

## Sources

* the log levels of corosync, Pacemaker, sbd and the resource agents
"""

from hadoctor.facts.logs.catalogue import explanation
from hadoctor.facts.logs.events import AGENT_LEAD, LEAD
from hadoctor.facts.node.log import Log
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._complaints import quoted, understood

DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN | Condition.SBD_DOWN
LAST_MOMENT = 10.0
"""Seconds before its end in which a daemon logs why it gives up."""


@rule("RUN301", severity=Severity.WARNING, when=When.PAST)
def unknown_error_logged(log: Log) -> Findings:
    known = list(understood(log))
    if any(meant.causes for _, meant in known):
        return
    # The finding for a failed action already quotes its agent.
    failed = {one.values.get("resource") for one, _ in known} - {None}
    for lead in log.complaints:
        meant = explanation(lead.kind, lead.values) if lead.kind in (LEAD, AGENT_LEAD) else None
        if meant and lead.values.get("resource") not in failed:
            after = (m.shows for one, m in known if 0 <= one.first - lead.last <= LAST_MOMENT)
            ended = next(filter(None, (shows & DOWN for shows in after)), Condition.NONE)
            yield Finding(
                meant.says,
                at=quoted(lead),
                why="hadoctor does not know this message, so it may be harmless",
                fix=guided(meant.do),
                layer="resources" if lead.kind == AGENT_LEAD else "",
                causes=ended,
                shows=ended,
            )
