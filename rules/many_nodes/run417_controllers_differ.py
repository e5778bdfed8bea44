"""# RUN417 controllers-differ

The nodes are in one corosync ring, but name different designated controllers (DC).

## Why

Pacemaker elects one controller for each ring. If the nodes name different ones, their Pacemaker daemons do not hear each other
or one of them hangs, and each side decides on its own.

## When to ignore it

For a few seconds after a split has healed, until the election is over.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.members.1.status": "joined", "runtime.members.2.status": "joined"}},
         "ClusterState": {"dc": "n1"}},
  "n2": {"RunningMap": {"keys": {"runtime.members.1.status": "joined", "runtime.members.2.status": "joined"}},
         "ClusterState": {"dc": "n2"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.members.1.status": "joined", "runtime.members.2.status": "joined"}},
         "ClusterState": {"dc": "n1"}},
  "n2": {"RunningMap": {"keys": {"runtime.members.1.status": "joined", "runtime.members.2.status": "joined"}},
         "ClusterState": {"dc": "n1"}}
}
```

## Sources

* Pacemaker Explained; crm_mon(8)
"""

from hadoctor.command import instruction, sh
from hadoctor.facts.invariants_across_nodes import conflicting_controllers
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN417",
    severity=Severity.ERROR,
    since="0.3",
    when=When.NOW,
    shows=Condition.NO_DC,
    advice=instruction(
        "read the log of each controller",
        sh("journalctl -u pacemaker -n 50"),
        condition="if it lasts",
    ),
)
def controllers_differ(peers: Peers) -> Findings:
    if conflict := conflicting_controllers(peers):
        yield Finding(
            conflict,
            peers.members[0].evidence("crm_mon -1", "Current DC"),
            why="each controller starts and stops resources without knowing about the other",
        )
