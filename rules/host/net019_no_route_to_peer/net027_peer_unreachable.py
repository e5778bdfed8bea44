"""# NET027 peer-unreachable

This host has no route to another node.

## Why

It can't send anything to that node on this link. Usually the interface is down or has lost its address.

## When to ignore it

If the link is not in use yet.

## Bad

```facts
{"Routes": {"routes": [
  {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "why": "network is unreachable"}
]}}
```

## Good

```facts
{"Routes": {"routes": [
  {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1"}
]}}
```

## Sources

* ip-route(8): get
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.networks import ADDRESS_BITS
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "NET027",
    severity=Severity.ERROR,
    finds=Condition.NO_ROUTE,
    when=When.NOW,
    causes=Condition.CUT_OFF,
)
def peer_unreachable(routes: Routes, interfaces: Interfaces | Unknown) -> Findings:
    for route in routes.routes:
        if route.why_unreachable:
            local = (
                None
                if isinstance(interfaces, Unknown)
                else interfaces.find_address(parse(route.source))
            )
            # With a full-length netmask, the kernel adds no route for the address.
            host_mask = (
                local is not None and local.prefix_length == ADDRESS_BITS[local.literal.family]
            )
            mask = (
                f" ({route.source} has the netmask /{local.prefix_length})"
                if local and host_mask
                else ""
            )
            yield Finding(
                f"no route from {route.source} to {route.peer}: {route.why_unreachable}{mask}",
                at=evidence(
                    sh("ip route get {} from {}", route.peer, route.source), route.why_unreachable
                ),
                why=f"this node cannot send anything to that node on link {route.link}",
                fix=guided(
                    f"give {route.source} the netmask of its network, or add the route"
                    if host_mask
                    else "remove the route or rule that blocks it: see 'ip route' and 'ip rule'"
                    if route.forbidden
                    else "bring up the interface, or add the route"
                ),
                about=links(route.link),
                data=route,
            )
