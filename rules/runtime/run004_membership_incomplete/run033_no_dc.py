"""# RUN033 no-dc

Pacemaker has no designated controller (DC).

## Why

The designated controller decides what runs where. Without it nothing will be started, moved or recovered.

## When to ignore it

In the first half minute after a start: Pacemaker waits for the other nodes (dc-deadtime, 20 s) before it
elects one. That is only a warning.

## Bad

```facts
{"ClusterState": {"dc": "", "nodes": [{"name": "alice", "id": "1", "online": true}]}}
```

## Good

```facts
{"ClusterState": {"dc": "alice", "nodes": [{"name": "alice", "id": "1", "online": true}]}}
```

## Sources

* Pacemaker Explained: dc-deadtime
* the daemons, started
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

from .._status_evidence import crm_mon_evidence

NO_DC_LINE = '<current_dc present="false"/>'


@rule(
    "RUN033",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.NO_DC,
    advice=instruction(
        "",
        sh("journalctl -u pacemaker -n 50"),
        condition="if the election takes more than a minute",
    ),
)
def no_dc(cluster: ClusterState, services: Services | Unknown) -> Findings:
    if cluster.starting:
        yield Finding(
            "Pacemaker has just started and has no designated controller (DC) yet",
            at=crm_mon_evidence(NO_DC_LINE),
            why="until a DC is elected, which takes up to dc-deadtime, nothing will run and no"
            " node will be shown as online",
            severity=Severity.WARNING,
        )
    elif not cluster.dc and "dc" not in cluster.missing_parts:
        finding = Finding(
            "Pacemaker has no designated controller (DC)",
            at=crm_mon_evidence(NO_DC_LINE),
            why="nothing will be started, moved or recovered",
        )
        yield with_last_lines(finding, unit_of(services, "pacemaker"))
