"""# RES039 remote-node-inside

A connection to a remote node is in a group, clone or bundle.

## Why

`ocf:pacemaker:remote` is not a service: Pacemaker creates a node from it, and the scheduler does not expect it
inside another resource (2.1.5 aborts with an assertion).

## When to ignore it

Never.

## Bad

```crm
primitive far ocf:pacemaker:remote params server=10.0.0.7
primitive web apache
group g far web
```

## Good

```crm
primitive far ocf:pacemaker:remote params server=10.0.0.7
primitive web apache
```

## Sources
* crm_simulate of Pacemaker 2.1.5; crmsh 5.1.0 rejects a remote resource in a group
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("RES039", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def remote_node_inside(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    # A line that the real tool already rejects gets no second finding.
    rejected_lines = {refusal.at.line for refusal in file.refusals}
    for resource in pacemaker.primitives:
        parent = resource.parent
        if parent is None or not is_agent(resource, "ocf:pacemaker:remote"):
            continue
        if not rejected_lines & {parent.id_at.line, resource.id_at.line}:
            yield Finding(
                f"remote node connection '{resource.id}' cannot be in a {parent.kind} ('{parent.id}')",
                resource.id_at,
                why="the scheduler cannot place the connection, so the remote node will never join the cluster",
            )
