"""# RUN074 link-flapping

A link goes down again and again while the node behind it stays a member.

## Why

The link loses packets. Corosync repeats them or uses another link, but with a few more losses, members drop out. The
cause is usually an interface, a cable, a switch port, a duplex setting or an overloaded host.

Only knet keeps these statistics. With udp and udpu, corosync reports only broken links, and not slow or flapping ones.

## When to ignore it

While somebody works on the network.

## Bad

```facts two-nodes
{
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "downs": 16}]},
  "Log": {"now": 10000.0, "downs": [
    {"nodeid": 2, "link": 0, "times": 15, "origin": "journalctl", "last": 9990.0,
     "line": "corosync: [KNET  ] link: host: 2 link: 0 is down"}
  ]}
}
```

## Good

```facts two-nodes
{
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "downs": 1}]},
  "Log": {"now": 10000.0}
}
```

## Sources

* cmap_keys(7): stats.knet
* the daemon, with packets lost in a switch
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.interface_health import Carriers
from hadoctor.facts.node.links import KnetLinks, RingAddresses
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap, own_interfaces
from hadoctor.facts.node.unstable_links import PAUSE_ADVICE, PAUSE_REASON, flapping, was_paused_at
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from . import address_suffix


@rule(
    "RUN074",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    advice=in_order("check the cables and switch of that link; to see errors", sh("ip -s link")),
)
def link_flapping(
    running: RunningMap,
    knet: KnetLinks,
    log: Log,
    rings: RingAddresses | Unknown,
    interfaces: Interfaces | Unknown,
    carriers: Carriers | Unknown,
) -> Findings:
    for flap in flapping(running, knet, log):
        link, carrier_losses = flap.state.link, 0
        if not isinstance(interfaces, Unknown) and not isinstance(carriers, Unknown):
            interface = own_interfaces(running, interfaces).get(link)
            carrier = carriers.get(interface.name) if interface is not None else None
            carrier_losses = carrier.carrier_losses if carrier is not None else 0
        why, fix = flap.lost_pings_text or "the link loses packets", None
        if carrier_losses >= flap.times:
            why = f"the interface lost its carrier {carrier_losses} times"
        elif was_paused_at(log, flap.log.last):
            why, fix = PAUSE_REASON, guided(PAUSE_ADVICE)
        yield Finding(
            f"link {link}{address_suffix(rings, link)} to {flap.name} went down {flap.times} times,"
            f" the last time {ago(flap.seconds_ago)}; {flap.name} stayed a member",
            at=evidence(flap.log.origin, flap.log.line),
            why=why,
            fix=fix,
            about=(*links(link), node(flap.name)),
        )
