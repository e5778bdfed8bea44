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

from hadoctor.facts.logs.catalogue import explain_kind
from hadoctor.facts.logs.events import UNKNOWN_AGENT_ERROR, UNKNOWN_ERROR
from hadoctor.facts.node.log import Log
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._complaints import known_complaints, quote_complaint

DAEMON_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN | Condition.SBD_DOWN
EXIT_WINDOW_SECONDS = 10.0
"""A daemon logs why it gives up within this many seconds before it exits."""


@rule("RUN301", severity=Severity.WARNING, when=When.PAST)
def unknown_error_logged(log: Log) -> Findings:
    known = list(known_complaints(log))
    if any(meaning.causes for _, meaning in known):
        return
    # The finding for a failed action already quotes its agent.
    failed = {complaint.values.get("resource") for complaint, _ in known} - {None}
    for unknown_error in log.complaints:
        meaning = (
            explain_kind(unknown_error.kind, unknown_error.values)
            if unknown_error.kind in (UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR)
            else None
        )
        if meaning and unknown_error.values.get("resource") not in failed:
            # If a daemon went down right after the message, the message counts as the cause of that.
            conditions = (
                later.shows
                for complaint, later in known
                if 0 <= complaint.first - unknown_error.last <= EXIT_WINDOW_SECONDS
            )
            ended = next(
                filter(None, (shows & DAEMON_DOWN for shows in conditions)), Condition.NONE
            )
            yield Finding(
                meaning.says,
                at=quote_complaint(unknown_error),
                why="hadoctor does not know this message, so it may be harmless",
                fix=guided(meaning.do),
                layer="resources" if unknown_error.kind == UNKNOWN_AGENT_ERROR else "",
                causes=ended,
                shows=ended,
            )
