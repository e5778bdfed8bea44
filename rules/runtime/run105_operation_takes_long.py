"""# RUN105 operation-takes-long

A resource has been starting, stopping or changing its role for more than 20 seconds.

## Why

Until the agent returns or its timeout has passed, Pacemaker reports no failure and plans nothing new: other
resources wait too, and so does a shutdown. If a stop times out, the node is fenced by default. That also happens if
you kill the agent. On its node, the finding names the command that the agent or unit has been waiting for. An agent
that tries again and again has no such command.

## When to ignore it

If the service always needs that long, as large databases and virtual machines do.

## Bad

```facts two-nodes
{"ClusterState": {"at_work": true,
  "operations": [{"resource": "db", "task": "stop", "node": "node1", "seconds": 240}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"at_work": true,
  "operations": [{"resource": "db", "task": "stop", "node": "node1", "seconds": 3}]}}
```

## Sources

* crm_mon of 2.1.5, with the agent Delay
"""

from hadoctor.command import instruction, sh
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import resources

from ._status_evidence import crm_mon_evidence

LONG_SECONDS = 20
"""Pacemaker's default operation timeout."""


@rule("RUN105", severity=Severity.WARNING, layer="resources", when=When.NOW)
def operation_takes_long(cluster: ClusterState) -> Findings:
    if not cluster.in_transition:
        return
    for operation in cluster.pending_operations:
        # The operations of a lost node stay pending until it is fenced.
        if operation.seconds > LONG_SECONDS and operation.node in cluster.online_names:
            name = without_instance_number(operation.resource)
            step: str = instruction(
                "see what it is waiting for",
                sh("ps axf"),
                sh("systemctl list-jobs"),
                node=operation.node,
            )
            unfinished = f"the {operation.task} of '{name}' on {operation.node} has not finished"
            message, notes = f"{unfinished} after {operation.seconds} s", []
            if operation.awaited:
                message += f"; it waits for {operation.awaited}"
                step = f"on {operation.node}, check the server, lock or disk that this needs"
                notes.append(Note(evidence("ps axf", operation.awaited), f"on {operation.node}"))
            for seen in operation.observed[:1]:
                message, step = f"{message}; {seen.text}", seen.advice
                notes.append(Note(evidence(operation.node, seen.text), "now"))
            if operation.logged:
                message += f"; it logged {quote_line(operation.logged[0])}"
                # The empty string stands for how the service ended, which does not apply here.
                step = advice_for_service_error(operation.logged[0], "", operation.node) or step
                at = evidence(operation.log, " | ".join(operation.logged))
                notes.append(Note(at, f"logged on {operation.node} since then"))
            yield Finding(
                message,
                notes=tuple(notes),
                at=crm_mon_evidence(f'id="{name}" task="{operation.task}" rc="193"'),
                why="the cluster will wait until the operation finishes or times out"
                + ("; a failed stop can get the node fenced" if operation.task == "stop" else ""),
                fix=guided(step),
                about=resources(name),
                data=FailedOn((operation.node,)),
                common=unfinished,
            )
