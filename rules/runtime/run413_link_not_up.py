"""# RUN413 link-not-up

A link of the nodelist is not up, and no other rule says why.

## Why

In a healthy cluster, every link to every node is up. Corosync lists only the links that it could set up, so a missing one
does not show as disconnected.

## When to ignore it

While you add or remove the link.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {"nodelist.node.0.ring1_addr": "10.0.1.1", "nodelist.node.1.ring1_addr": "10.0.1.2"}},
 "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true}]}}
```

## Good

```facts two-nodes
{"RunningMap": {"keys": {"nodelist.node.0.ring1_addr": "10.0.1.1", "nodelist.node.1.ring1_addr": "10.0.1.2"}},
 "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true}, {"nodeid": 2, "link": 1, "connected": true}]}}
```

## Sources

* corosync-cfgtool(8), cmap_keys(7)
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN413",
    severity=Severity.WARNING,
    since="0.3",
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    advice=in_order("look for errors about that link", sh("journalctl -u corosync | grep -i link")),
)
def link_not_up(health: Health) -> Findings:
    yield from health.findings(
        Invariant.LINKS, "the cluster will not survive the loss of its other links"
    )
