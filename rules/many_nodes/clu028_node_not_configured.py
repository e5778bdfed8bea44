"""# CLU028 node-not-configured

A host is in the nodelist of the others, but has no corosync.conf.

## Why

Seen alone, such a host is simply not a cluster node. The others count its vote and wait for it. This happens after
a reinstallation, or when a new node was only added to the files of the existing ones.

## When to ignore it

While the node is being set up.

## Bad

```peers n1-n2
{
  "n1": {},
  "n2": {"ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}],
         "corosync.conf": null}
}
```

## Good

```peers n1-n2
{
  "n1": {},
  "n2": {"ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Sources

* corosync.conf(5): nodelist
"""

from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._paths import list_names
from ._sides import node_things


@rule(
    "CLU028",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.NODE_ABSENT | Condition.NODE_UNCLEAN | Condition.NO_QUORUM,
    explains=Condition.CONF_MISSING,
)
def node_not_configured(peers: Peers) -> Findings:
    for peer in peers.unconfigured:
        stack = peer.get(Stack)
        if isinstance(stack, Stack) and stack.corosync is not None:
            continue  # RUN027 reports this.
        fix = f"copy corosync.conf and the authkey to {peer.name}, or remove the node from the nodelist"
        yield Finding(
            f"{peer.name} has no corosync.conf, but is in the nodelist of {list_names(peers.members)}",
            peer.evidence(COROSYNC_CONF, "does not exist"),
            why="the node cannot join, and its vote is missing",
            fix=guided(fix),
            about=node_things((peer,)),
        )
