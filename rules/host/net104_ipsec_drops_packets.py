"""# NET104 ipsec-drops-packets

An IPsec policy drops the packets between this node and one that it cannot reach.

## Why

A policy either blocks packets, or requires that they are protected. If the tunnel is down or the other node has none,
the kernel drops them. Neither the firewall nor the routes show that.

## When to ignore it

If the other node is off: its tunnel is then down, too.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2"}]},
 "Ipsec": {"dropping": [{"direction": "out", "source": "10.0.0.0/24", "destination": "10.0.0.0/24"}]}}
```

## Good

```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2"}]},
 "Ipsec": {"dropping": [{"direction": "out", "source": "10.0.0.0/24", "destination": "10.8.0.0/16"}]}}
```

## Sources

* ip of iproute2 6.1, and the daemons with such policies
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.packet_drops import Ipsec, Policy
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.value_notation import parse_cidr
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._dead_routes import dead_routes


@rule("NET104", severity=Severity.ERROR, when=When.NOW, causes=Condition.CUT_OFF)
def ipsec_drops_packets(
    ipsec: Ipsec,
    routes: Routes,
    running: RunningMap,
    knet: KnetLinks | Unknown,
    ring: Ring | Unknown,
) -> Findings:
    for route, _ in dead_routes(routes, running, knet, ring):
        # A policy that requires a tunnel is not reported if the next hop does not answer: the peer is
        # probably off, and the missing tunnel is only a consequence.
        policies = [
            policy
            for policy in ipsec.dropping
            if _applies(policy, route) and (policy.blocks or not route.is_next_hop_unresolved)
        ]
        for policy in policies[:1]:
            packets = f"packets {'to' if policy.direction == 'out' else 'from'} {route.peer}"
            yield Finding(
                f"an IPsec policy blocks {packets}"
                if policy.blocks
                else f"a policy requires IPsec for {packets}, but there is no tunnel",
                at=evidence(
                    "ip xfrm policy",
                    f"src {policy.source} dst {policy.destination} dir {policy.direction}",
                ),
                why=f"the kernel drops these packets, so link {route.link} does not work",
                fix=guided(
                    "remove the policy, in the service that has added it: see 'ip xfrm policy'"
                    if policy.blocks
                    else "start the tunnel on both nodes; 'ip xfrm state count' must be above 0"
                ),
                about=links(route.link),
            )


def _applies(policy: Policy, route: Route) -> bool:
    ends = (route.source, route.peer) if policy.direction == "out" else (route.peer, route.source)
    return all(map(_is_in_network, ends, (policy.source, policy.destination)))


def _is_in_network(address: str, network: str) -> bool:
    literal = parse(address)
    if not isinstance(literal, IpLiteral):
        return False
    bounds = parse_cidr(network, literal.family)
    return bounds is not None and bounds[0] <= literal.value <= bounds[1]
