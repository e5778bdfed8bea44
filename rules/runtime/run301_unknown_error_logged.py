"""# RUN301 unknown-error-logged

Pasted text has lines that look like trouble and that hadoctor does not know, and none that gives a reason.

## Why

Such a text cannot be called normal. A line looks like trouble if its level is warning or above, or if it has a word of
failure, whichever program wrote it. The best lead is the earliest of the most severe lines, as later ones tend to follow
from it. For a resource's agent, the best lead is its exit reason, or else its first error.

## When to ignore it

If the cluster works. Many warnings, and some errors, are harmless.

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

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.complaints import (
    MAX_UNRECOGNISED_LINES,
    UNKNOWN_AGENT_ERROR,
    is_unrecognised,
)
from hadoctor.facts.logs.trouble import Trouble, is_from_cluster, trouble_in
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._complaints import known_complaints, quote_complaint

DAEMON_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN | Condition.SBD_DOWN
EXIT_WINDOW_SECONDS = 10.0
"""A daemon logs why it gives up within this many seconds before it exits."""


@rule("RUN301", severity=Severity.WARNING, when=When.PAST)
def unknown_error_logged(log: Log, cluster: ClusterState | Unknown) -> Findings:
    known = list(known_complaints(log))
    # A known message with `causes` gives the reason, and RUN300 reports it.
    if any(meaning.causes for _, meaning in known):
        return
    # The finding for a failed action already quotes its agent.
    failed = {complaint.values.get("resource") for complaint, _ in known} - {None}
    # Next to a known problem, mere warnings are most likely its consequences.
    min_trouble = Trouble.FAILURE if known else Trouble.NONE
    # The finding for a failure in the status quotes the first error of the service, and the others follow
    # from that.
    is_explained = isinstance(cluster, ClusterState) and any(
        failure.by_service for failure in cluster.failures
    )
    unrecognised = [
        complaint
        for complaint in log.complaints
        if is_unrecognised(complaint)
        and not (is_explained and not is_from_cluster(complaint.line))
        and complaint.values.get("resource") not in failed
        and (complaint.kind == UNKNOWN_AGENT_ERROR or trouble_in(complaint.line) >= min_trouble)
    ]
    if not unrecognised:
        return
    lead, *others = unrecognised[:MAX_UNRECOGNISED_LINES]
    text, resource = lead.values.get("text", ""), lead.values.get("resource", "")
    # If a daemon went down right after the message, the message counts as the cause of that, unless it
    # comes from systemd, which only reports the same exit.
    conditions = (
        later.shows
        for complaint, later in known
        if 0 <= complaint.first - lead.last <= EXIT_WINDOW_SECONDS
        and not lead.line.startswith("systemd")
    )
    daemon_down = next(filter(None, (shows & DAEMON_DOWN for shows in conditions)), Condition.NONE)
    if resource:
        what = f"an error of the agent of '{resource}'"
        command = sh("crm_resource --resource={} --force-check -V", resource)
        advice = f"run the action by hand to see more: {command}"
    else:
        what = "this error" if trouble_in(lead.line) >= Trouble.ERROR else "this line"
        advice = "read the lines before and after it, and search for the message"
    yield Finding(
        f"the best lead is {what}: {text}",
        at=quote_complaint(lead),
        notes=tuple(Note(quote_complaint(other), "also not understood") for other in others),
        # `hadoctor history` may know one of the lines, as an event without a reason.
        why="the text does not show whether this was intended, or what led to it"
        if not resource
        and any(any(match_line(quoted.line, "history")) for quoted in (lead, *others))
        else "hadoctor does not know this message, so it may be harmless",
        fix=guided(advice),
        layer="resources" if resource else "",
        causes=daemon_down,
        shows=daemon_down,
    )
