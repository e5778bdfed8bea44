"""# NET028 wrong-interface

Packets to another node leave this host through the wrong interface.

## Why

This happens if another network of the host, for example of containers or a VPN, overlaps the network of the link. The
packets don't reach the other node, or only on another link.

## When to ignore it

If the routes are intended.

## Bad

```facts
{"Routes": {"routes": [
  {"link": 0, "own": "172.17.0.11", "peer": "172.17.0.12", "interface": "docker0", "expected": "eth1"}
]}}
```

## Good

```facts
{"Routes": {"routes": [
  {"link": 0, "own": "172.17.0.11", "peer": "172.17.0.12", "interface": "eth1", "expected": "eth1"}
]}}
```

## Sources

* ip-route(8): get
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "NET028",
    severity=Severity.WARNING,
    finds=Condition.NO_ROUTE,
    when=When.NOW,
    may_cause=Condition.CUT_OFF,
)
def wrong_interface(
    routes: Routes, sysctls: Sysctls | Unknown, running: RunningMap | Unknown
) -> Findings:
    cmap = RunningMap({}) if isinstance(running, Unknown) else running
    for route in routes.routes:
        # NET027 reports a peer to which there is no route at all.
        if (
            route.why_unreachable
            or not route.expected_interface
            or route.interface == route.expected_interface
        ):
            continue
        strict = not isinstance(sysctls, Unknown) and sysctls.has_strict_rp_filter(
            route.expected_interface
        )
        peer = cmap.owner(route.peer_in_nodelist)
        lost = peer is not None and peer.nodeid not in cmap.member_ids
        yield Finding(
            f"packets from {route.source} to {route.peer} leave through {route.interface} instead of"
            f" {route.expected_interface}",
            at=evidence(
                sh("ip route get {} from {}", route.peer, route.source), f"dev {route.interface}"
            ),
            why=f"rp_filter of {route.expected_interface} is strict: the host drops the packets from that node"
            # rp_filter exists only for IPv4.
            if strict and ":" not in route.source
            else "the packets may be lost, or arrive on the wrong link",
            severity=Severity.ERROR if lost else None,
            fix=guided(
                f"give the network of {route.interface} other addresses, or remove its route to {route.peer}"
            ),
            about=links(route.link),
            data=route,
        )
