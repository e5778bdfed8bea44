"""# FW100 ntp-blocked

The firewall of this node blocks all of its time sources.

## Why

The NTP service keeps running, and reports the clock as synchronised for a long time. Meanwhile the clock drifts
away from the other nodes' clocks.

## When to ignore it

If something else sets the clock, such as the hypervisor.

## Bad

```corosync two-nodes
```
```facts
{"Clock": {"state": {"command": "chronyc -n -c tracking", "servers": ["10.0.0.9"]}}}
```
```iptables
*filter
:OUTPUT DROP [0:0]
-A OUTPUT -p udp -m multiport --dports 5405 -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
```
```facts
{"Clock": {"state": {"command": "chronyc -n -c tracking", "servers": ["10.0.0.9"]}}}
```
```iptables
*filter
:OUTPUT DROP [0:0]
-A OUTPUT -p udp -m multiport --dports 123,5405 -j ACCEPT
COMMIT
```

## Sources

* RFC 5905: servers listen on UDP port 123
* chrony.conf(5), acquisitionport: requests come from a random port
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.time_sync import Clock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.evaluate import Blocked, verdict
from hadoctor.model.firewall.obstacles import FirewallObstacle, obstacles_for
from hadoctor.model.firewall.packets import (
    EPHEMERAL,
    ConnectionState,
    Direction,
    Packet,
    Ports,
    reverse,
    single_port,
)
from hadoctor.model.firewall.passage import Passage
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from ._packets import affected_things, obstacle_evidence

NTP_PORT = single_port(123)
WHY = "this node's clock will drift away from the other nodes' clocks"


@rule(
    "FW100",
    severity=Severity.WARNING,
    when=When.NOW,
    explains=Condition.CLOCK_UNSYNCHRONISED | Condition.CLOCK_WRONG,
    advice="accept outgoing UDP packets to port 123",
)
def ntp_blocked(clock: Clock, firewall: FirewallContext, interfaces: Interfaces) -> Findings:
    servers = clock.state.servers if clock.state else ()
    # ntpd sends its requests from port 123; other daemons use any free port.
    source_port = NTP_PORT if any(daemon.kind == "ntp" for daemon in clock.running) else EPHEMERAL
    by_server = [_ntp_requests(server, source_port, interfaces) for server in servers]
    if not by_server or not all(by_server):
        return  # A reference clock needs no network.
    requests = [packet for packets in by_server for packet in packets]
    blocked = [
        obstacle
        for obstacle in obstacles_for(firewall.rules, requests)
        if obstacle.passage is Passage.BLOCKED
    ]
    if sum(len(obstacle.packets) for obstacle in blocked) == len(requests):
        for obstacle in blocked:
            yield Finding(
                f"the firewall blocks {obstacle.description} (NTP)",
                obstacle_evidence(obstacle, firewall.rules),
                why=WHY,
                about=affected_things(obstacle),
                data=obstacle,
            )
        return
    answers = [reverse(request)._replace(state=ConnectionState.ESTABLISHED) for request in requests]
    replies = [verdict(firewall.rules, answer) for answer in answers]
    if all(isinstance(reply, Blocked) for reply in replies) and (decisive := replies[0].rule):
        yield Finding(
            f"the firewall blocks the replies from {listed(servers, 3)} (NTP)",
            evidence(decisive.place, decisive.text),
            why=WHY,
            fix=guided("accept UDP packets from port 123 of these servers"),
            data=FirewallObstacle(
                passage=Passage.BLOCKED,
                description="replies",
                place=decisive.place,
                text=decisive.text,
                why="",
                service="NTP",
                packets=tuple(answers),
                rule=decisive,
            ),
        )


def _ntp_requests(server: str, source_port: Ports, interfaces: Interfaces) -> list[Packet]:
    """Returns the packets with which this host may query the server. If the server is behind a router, any
    address of this host may be the sender."""
    peer = parse(server)
    if not isinstance(peer, IpLiteral) or peer.loopback:
        return []
    return [
        Packet(
            direction=Direction.OUT,
            protocol="udp",
            source=local.literal,
            destination=peer,
            source_port=source_port,
            destination_port=NTP_PORT,
            interface=local.interface,
            service="NTP",
        )
        for local in interfaces.in_network_of(peer)[:1] or interfaces.addresses
        if local.literal.family == peer.family
        and not local.literal.loopback
        and not local.secondary
    ]
