"""# TOT008 ttl-not-allowed

`ttl` is set with a transport that does not use multicast, or to 0, so that no packet leaves the host.

## Why

Only udp accepts a `ttl` other than 1: `Can only set ttl on multicast transport types`. With 0 the node
receives only its own packets.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        ttl: 2
    }
}
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): ttl
* the daemon, `corosync -t`
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import links


@rule("TOT008", severity=Severity.ERROR, causes=Condition.CUT_OFF)
def ttl_not_allowed(corosync: Corosync) -> Findings:
    for link in corosync.links:
        entry = link.keys.get("ttl")
        if entry and corosync.transport == "udp":
            if link.ttl == 0 and not link.broadcast and len(corosync.nodes) > 1:
                yield Finding(
                    "ttl is 0: multicast does not leave the host",
                    at=entry.span,
                    why="the nodes will never see each other",
                    about=links(link.number),
                    fix=Fix("remove ttl", remove_keys(corosync, entry.path), Applicability.UNSAFE),
                )
        elif entry and link.ttl != 1:
            yield Finding(
                f"ttl is {link.ttl}, but the transport is {corosync.transport}",
                at=entry.span,
                why="corosync rejects the whole file: only udp allows a ttl other than 1",
                blocks=Blocks.LOAD,
                fix=Fix("remove ttl", remove_keys(corosync, entry.path)),
            )
