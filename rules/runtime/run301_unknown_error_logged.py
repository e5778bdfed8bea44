"""# RUN301 unknown-error-logged

Pasted text has lines that look like trouble and that hadoctor does not know, and none that gives a reason.

## Why

Such a text cannot be called normal. A line looks like trouble if its level is warning or above, or if it has a word of
failure, whichever program wrote it. The report lists such lines in the order of the text. The finding only quotes one
if it comes from a resource's agent, comes just before a known failure, or names a known fault.
There is a fix only if the line itself says what is wrong, such as a full disk.

## When to ignore it

If the cluster works. Many warnings, and some errors, are harmless.

## Bad

```facts
{"Log": {"pasted": true, "complaints": [
  {"kind": "unknown-error", "values": {"text": "Could not save the transition: No space left on device"},
   "line": "pacemaker-controld: error: Could not save the transition: No space left on device"}
]}}
```

## Good

```facts
{"Log": {"pasted": true}}
```

## Sources

* the log levels of corosync, Pacemaker, sbd and the resource agents
"""

from hadoctor.defect import UnexplainedLines
from hadoctor.facts import Unknown
from hadoctor.facts.logs.complaints import (
    UNKNOWN_AGENT_ERROR,
    is_unrecognised,
)
from hadoctor.facts.logs.explanations import NODE_PLACEHOLDER
from hadoctor.facts.logs.headline import is_general
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.logs.trouble import Trouble, is_from_cluster, trouble_in
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from ._complaints import known_complaints, origin_of, precedes

DAEMON_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN | Condition.SBD_DOWN
EXIT_WINDOW_SECONDS = 10.0
"""A daemon logs why it gives up within this many seconds before it exits."""


@rule("RUN301", severity=Severity.WARNING, when=When.PAST)
def unknown_error_logged(log: Log, cluster: ClusterState | Unknown) -> Findings:
    known = list(known_complaints(log))
    # A known message with `causes` or with a headline gives the reason, and RUN300 reports it.
    if any(meaning.causes or complaint.values.get("logged") for complaint, meaning in known):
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
        # systemd only repeats that the daemon has failed.
        and not (known and complaint.line.startswith("systemd") and is_general(complaint.line))
        and (
            complaint.kind == UNKNOWN_AGENT_ERROR
            or trouble_in(complaint.line) >= min_trouble
            or any(precedes(complaint, later) for later, _ in known)
        )
    ]
    if not unrecognised:
        return
    # An error that explains a general message is a better lead than any other.
    lead = min(unrecognised, key=lambda line: not any(precedes(line, later) for later, _ in known))
    text, resource = lead.values.get("text", ""), lead.values.get("resource", "")
    effects = Condition.NONE
    for complaint, later in known:
        # If a daemon went down right after the message, the message counts as the cause of that, unless it
        # comes from systemd, which only reports the same exit.
        is_before = 0 <= complaint.first - lead.last <= EXIT_WINDOW_SECONDS
        if precedes(lead, complaint):
            effects |= later.shows
        elif is_before and not lead.line.startswith("systemd"):
            effects |= later.shows & DAEMON_DOWN
    author = f"the agent of '{resource}' logged" if resource else "this looks like trouble"
    advice = advice_for_service_error(text, "", lead.values.get(NODE_PLACEHOLDER, ""))
    if not (resource or advice or effects):
        message = "some lines look like trouble, but show no known problem"
        yield Finding(message, evidence(origin_of(lead)), data=UnexplainedLines(lead.line))
        return
    yield Finding(
        f"{author}: {text}",
        at=evidence(origin_of(lead)),
        fix=guided(advice) if advice else None,
        data=lead,
        about=resources(resource) if resource else (),
        layer="resources" if resource else "",
        causes=effects,
        shows=effects,
    )
