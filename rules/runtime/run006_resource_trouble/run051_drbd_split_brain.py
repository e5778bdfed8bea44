"""# RUN051 drbd-split-brain

A DRBD resource has given up the connection to its peer.

## Why

DRBD does so after a split brain, when both nodes have written different data, or if somebody has disconnected it.
It does not connect again by itself: an administrator has to choose whose data to keep. Until then the data on
one node gets older, and a failover to that node loses what was written.

## When to ignore it

If you have disconnected it yourself, for example before an upgrade.

## Bad

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "StandAlone"}]}
]}}
```

## Good

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "Connected"}]}
]}}
```

## Sources

* drbdsetup(8), DRBD 8.4 and 9 User's Guide
"""

from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN051",
    severity=Severity.ERROR,
    finds=Condition.DRBD_FAULTY,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice="look for a split brain before you reconnect: journalctl -k | grep -i drbd",
)
def drbd_split_brain(drbd: Drbd) -> Findings:
    for resource in drbd.resources:
        for peer in resource.peers:
            if peer.connection == "StandAlone":
                to = f" to {peer.name}" if peer.name else ""
                yield Finding(
                    f"DRBD resource '{resource.name}' has given up its connection{to} (StandAlone)",
                    at=evidence(drbd.command, "StandAlone"),
                    why="after a split brain an administrator has to choose whose data to keep",
                )
