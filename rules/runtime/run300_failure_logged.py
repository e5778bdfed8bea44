"""# RUN300 failure-logged

In pasted log lines, a daemon or an agent says what went wrong.

## Why

The programs of a cluster usually log why they give up, but between hundreds of other lines. hadoctor knows these
messages, what they mean and what they lead to. One that gives a reason is an error; one that only reports a symptom
is a warning.

For a failed action, the finding quotes the first specific error of the agent or the service, even an unknown one. General
messages, such as "could not be stopped", are its consequences. The fix follows from the quoted line, or there is none.
A message that a file was rejected becomes the evidence of the blocking finding, if that file was pasted too.

On nodes and in bundles, the state decides what is wrong. There, these messages only explain why a daemon is down or an
action has failed.

## When to ignore it

If the lines are old, and the cause is gone.

## Bad

```facts
{"Log": {"pasted": true, "complaints": [
  {"kind": "watchdog-timeout-short", "values": {"value": "20", "ms": "40000"},
   "line": "emerg: Shutting down: stonith-watchdog-timeout (20) too short (must be >40000ms)"}
]}}
```

## Good

```facts
{"Log": {"pasted": true}}
```

## Sources

* the sources of corosync, libknet, corosync-qdevice, Pacemaker, sbd, Proxmox VE, and the resource and fence agents
"""

from hadoctor.facts import Unknown
from hadoctor.facts.logs.explanations import reports_loss_of_quorum, with_system_error
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.votequorum import Quorate
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule

from ._complaints import complaint_finding, known_complaints, with_headline


@rule("RUN300", severity=Severity.ERROR, when=When.NOW)
def failure_logged(
    log: Log, quorate: Quorate | Unknown, cluster: ClusterState | Unknown
) -> Findings:
    has_quorum = isinstance(quorate, Quorate) and quorate.value
    failures = cluster.failures if isinstance(cluster, ClusterState) else ()
    in_status = {without_instance_number(failure.resource) for failure in failures}
    for complaint, meaning in known_complaints(log):
        # The rules in the group RUN009 report the messages that have `has_own_rule`. The output of a status
        # command is newer than the log.
        if meaning.has_own_rule or (has_quorum and reports_loss_of_quorum(complaint.kind)):
            continue
        if complaint.values.get("logged"):
            is_in_status = complaint.values["resource"] in in_status
            explained = with_headline(meaning, complaint.values, is_in_status=is_in_status)
        else:
            explained = with_system_error(meaning, complaint.kind, complaint.line)
        yield complaint_finding(complaint, explained, log)
