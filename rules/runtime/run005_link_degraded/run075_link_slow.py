"""# RUN075 link-slow

A packet takes more than a tenth of the token timeout to a member and back.

## Why

The token visits each node in turn and waits for the slowest link. Under load the timeout expires, and members that
are alive drop out.

## When to ignore it

Never. Raise `totem.token`, or use a faster network.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.config.totem.token": "3000"}},
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "latency": 420000}]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.config.totem.token": "3000"}},
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "latency": 400}]}
}
```

## Sources

* cmap_keys(7): stats.knet
* the daemon, with packets delayed in a switch
"""

from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.unstable_links import slow_links
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from . import STATS


@rule(
    "RUN075",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    advice="move other traffic off that link, or raise the token timeout",
)
def link_slow(running: RunningMap, knet: KnetLinks) -> Findings:
    token = parse_unsigned(running.keys.get("runtime.config.totem.token"))
    for link in slow_links(running, knet):
        latency = max(link.latency, link.latency_now)
        name = running.name(link.nodeid)
        when = "now" if link.latency_now >= link.latency else "on average"
        yield Finding(
            f"the round trip to {name} on link {link.link} takes {latency / 1000:.0f} ms {when},"
            f" but the token timeout is only {token} ms",
            at=evidence(STATS, f"stats.knet.node{link.nodeid}.link{link.link}.latency_ave"),
            why="the round trip takes more than a tenth of the timeout, so nodes may drop out under load",
            about=(*links(link.link), node(name)),
        )
