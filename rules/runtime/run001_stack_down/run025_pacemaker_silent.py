"""# RUN025 pacemaker-silent

Pacemaker's daemons run, but do not answer.

## Why

crm_mon got no answer in time: a subdaemon hangs, or the host is overloaded. Nobody can tell what the cluster
does on this node.

## When to ignore it

In the first seconds after Pacemaker was started.

## Bad

```facts
{
  "Stack": {"processes": [
    {"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32},
    {"name": "pacemaker-based", "pid": 39}, {"name": "pacemaker-fence", "pid": 40},
    {"name": "pacemaker-execd", "pid": 41}, {"name": "pacemaker-attrd", "pid": 42},
    {"name": "pacemaker-sched", "pid": 43}, {"name": "pacemaker-contr", "pid": 44}
  ]},
  "ClusterState": {"unknown": "crm_mon did not answer in 10 s"}
}
```

## Good

```facts
{
  "Stack": {"processes": [{"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32}]},
  "ClusterState": {"dc": "alice", "nodes": [{"name": "alice", "id": "1", "online": true}]}
}
```

## Sources

* crm_mon(8)
* the subdaemons, suspended
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon


@rule(
    "RUN025",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.PACEMAKER_FAILING,
    advice=in_order("read their last messages", sh("journalctl -u pacemaker -n 50")),
)
def pacemaker_silent(
    stack: Stack, cluster: ClusterState | Unknown, services: Services | Unknown
) -> Findings:
    pacemakerd = stack.pacemaker
    if pacemakerd is None or stack.missing_daemons or stack.corosync is None:
        return
    unit = unit_of(services, "pacemaker")
    suspended = any(process.stopped for process in stack.processes) or (unit and unit.frozen)
    if isinstance(cluster, Unknown) and cluster.kind is Missing.NO_ANSWER and not suspended:
        finding = Finding(
            f"pacemakerd is running (process {pacemakerd.pid}), but its subdaemons do not answer",
            at=evidence("crm_mon -1 -r --output-as=xml", cluster.why),
            why="a subdaemon hangs, or the host is overloaded",
            about=(daemon("pacemaker"),),
        )
        yield with_last_lines(finding, unit)
