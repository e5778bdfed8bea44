"""# NET102 gateway-silent

Packets to another node go through a gateway that does not answer.

## Why

The route exists, so sending does not fail, but nothing arrives. If the nodes are in the same network, they need no
gateway: then the netmask of this node is too long, or an old route is in the way.

## When to ignore it

While the router restarts.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Routes": {"routes": [
    {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1", "gateway": "10.0.0.254",
     "neighbour": "FAILED"}
  ]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Routes": {"routes": [
    {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1", "gateway": "10.0.0.254",
     "neighbour": "REACHABLE"}
  ]}
}
```

## Sources

* ip-route(8), ip-neighbour(8)
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from ._dead_routes import dead_routes


@rule(
    "NET102",
    severity=Severity.ERROR,
    finds=Condition.GATEWAY_SILENT,
    when=When.NOW,
    causes=Condition.CUT_OFF,
)
def gateway_silent(
    routes: Routes,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
    ring: Ring | Unknown,
    interfaces: Interfaces | Unknown,
) -> Findings:
    for route, peer in dead_routes(routes, running, knet, ring):
        if route.gateway and route.is_next_hop_unresolved:
            local = (
                None
                if isinstance(interfaces, Unknown)
                else interfaces.find_address(parse(route.source))
            )
            yield Finding(
                f"the route to {peer} uses the gateway {route.gateway}, which does not answer",
                at=evidence(
                    sh("ip route get {}", route.peer), f"via {route.gateway} dev {route.interface}"
                ),
                why=f"this node cannot send anything to {route.peer}",
                fix=guided(
                    f"remove that route: {route.peer} is in the network of {route.expected_interface}"
                    if route.expected_interface
                    else f"check the gateway, and the netmask of {local or route.source}"
                ),
                about=(*links(route.link), node(peer)),
            )
