"""# TOT023 token-too-high

The token timeout is above one minute.

## Why

When a node fails, the cluster waits for the token timeout and then for the consensus timeout (1.2 times the
token timeout by default). Only then does it fence the node and start its services elsewhere. With a token
timeout of 60 s that takes more than two minutes. With more than two nodes the effective token timeout is
longer than configured, by `token_coefficient` for each further node.

## When to ignore it

If the hosts can really pause for that long, and you can accept minutes of downtime. Cloud providers recommend
20 to 30 s because of the maintenance of virtual machines.

## Bad

```corosync
totem {
    version: 2
    token: 400000
}
```

## Good

```corosync
totem {
    version: 2
    token: 30000
}
```

## Sources

* corosync.conf(5): token, token_coefficient, consensus
* the daemon, which logs both times: "token timed out (3000ms), waiting 3600ms for consensus"
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

HIGH_TOKEN_MS = 60_000


@rule("TOT023", severity=Severity.INFO, finds=Condition.TOKEN_UNSUITABLE)
def token_too_high(corosync: Corosync) -> Findings:
    entry, timers = corosync.entry("totem.token"), corosync.timers
    if entry and entry.number and entry.number > HIGH_TOKEN_MS and len(corosync.nodes) != 1:
        wait = (timers.token + timers.consensus) // 1000
        yield Finding(
            f"token is {entry.number} ms: a failed node will be fenced after {wait} s at the earliest",
            at=entry.span,
            why=f"token ({timers.token} ms) and consensus ({timers.consensus} ms) must both expire first",
        )
