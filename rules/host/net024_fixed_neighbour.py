"""# NET024 fixed-neighbour

The hardware address of another node is set manually, and the node can't be reached.

## Why

The kernel never updates a permanent entry of its neighbour table. If the other node gets a new network card, is
cloned, or its bond changes, the packets go to an address that no longer exists. Interfaces, routes and firewall look
right, but nothing arrives.

## When to ignore it

If the other node is off.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Routes": {"routes": [
    {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1", "neighbour": "PERMANENT",
     "mac": "52:54:00:12:34:56"}
  ]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "joined"}},
  "Routes": {"routes": [
    {"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1", "neighbour": "PERMANENT",
     "mac": "52:54:00:12:34:56"}
  ]}
}
```

## Sources

* ip-neighbour(8)
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._dead_routes import dead_routes


@rule("NET024", severity=Severity.ERROR, when=When.NOW, causes=Condition.CUT_OFF)
def fixed_neighbour(
    routes: Routes, running: RunningMap, knet: KnetLinks | Unknown, ring: Ring | Unknown
) -> Findings:
    for route, name in dead_routes(routes, running, knet, ring):
        if "PERMANENT" in route.neighbour_state:
            hop = route.gateway or route.peer
            yield Finding(
                f"{name} cannot be reached, and the hardware address of {hop} is set manually to"
                f" {route.mac} on {route.interface}",
                at=evidence(
                    sh("ip neigh show {}", hop),
                    f"dev {route.interface} lladdr {route.mac} PERMANENT",
                ),
                why="the kernel never updates a static entry, so no packet will arrive if it is wrong",
                fix=guided(sh("ip neigh del {} dev {}", hop, route.interface)),
                about=links(route.link),
                data=route,
            )
