"""# NET103 traffic-disturbed

Traffic control delays or drops packets on the interface of a cluster link.

## Why

`tc qdisc add … netem` simulates a bad network, and so does `tbf` with a rate below 1 Mbit/s. They are easily forgotten
after a failover test, and neither the firewall nor the routes show them. The finding is an error if that link is down or
measured as unusable, or if corosync hangs.

## When to ignore it

During such a test, or if filters keep the cluster's packets out of that queue.

## Bad

```facts two-nodes
{"Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1"}]},
 "Qdiscs": {"disturbing": [{"interface": "eth1", "parent": "root", "effect": "netem loss 30%"}]}}
```

## Good

```facts two-nodes
{"Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth1"}]},
 "Qdiscs": {"disturbing": [{"interface": "tap7", "parent": "root", "effect": "netem loss 30%"}]}}
```

## Sources

* tc of iproute2 6.1, on Linux 6.1
"""

from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.measured_paths import MeasuredPaths
from hadoctor.facts.node.packet_drops import Qdiscs
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._dead_routes import dead_routes


@rule(
    "NET103",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.CUT_OFF,
    explains=Condition.GATEWAY_SILENT | Condition.PATH_IMPAIRED,
)
def traffic_disturbed(
    qdiscs: Qdiscs,
    routes: Routes,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
    ring: Ring | Unknown,
    measured: MeasuredPaths | Unknown,
) -> Findings:
    dead = {route.interface for route, _ in dead_routes(routes, running, knet, ring)}
    if isinstance(running, Unknown) and running.kind is Missing.NO_ANSWER:
        # corosync does not answer queries while its packets are stuck in a full queue, so any route may be
        # the dead one.
        dead = {route.interface for route in routes.routes}
    if not isinstance(measured, Unknown):
        broken = {ping.peer for ping in measured.pings.pings if measured.broken(ping)}
        dead |= {route.interface for route in routes.routes if route.peer in broken}
    for qdisc in qdiscs.disturbing:
        if link_numbers := sorted(
            {route.link for route in routes.routes if route.interface == qdisc.interface}
        ):
            place = sh("dev {} {}", qdisc.interface, qdisc.parent.split())
            # Below a class, the qdisc has to be replaced instead of deleted.
            change = (
                sh("del {}", place) if qdisc.parent == "root" else sh("replace {} pfifo", place)
            )
            yield Finding(
                f"traffic control (tc) interferes with link {link_numbers[0]} on {qdisc.interface}:"
                f" {qdisc.effect}",
                at=evidence("tc qdisc show", f"dev {qdisc.interface} {qdisc.parent}"),
                why="packets to the other nodes arrive late or not at all",
                severity=Severity.ERROR if qdisc.interface in dead else None,
                fix=guided("remove it", sh("tc qdisc {}", change)),
                about=links(*link_numbers),
            )
