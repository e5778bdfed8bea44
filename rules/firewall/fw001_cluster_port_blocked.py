"""# FW001 cluster-port-blocked

The firewall of this node blocks corosync's packets.

## Why

The nodes can't reach each other: this node is isolated or loses quorum, and is fenced if fencing is on.

With knet it is enough that the firewall accepts replies, because both nodes send from and to the same port. This works
only while connection tracking remembers the connection, so it is reported as a warning. It doesn't help with `udp` and
`udpu`. These also send packets to their own node, over the loopback interface.

## When to ignore it

Never on a cluster node.

## Bad

```corosync two-nodes
totem {
    version: 2
    transport: udpu
}
```
```iptables
*filter
:INPUT DROP [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -i lo -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
totem {
    version: 2
    transport: udpu
}
```
```iptables
*filter
:INPUT DROP [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -i lo -j ACCEPT
-A INPUT -s 10.0.0.2/32 -p udp -j ACCEPT
COMMIT
```

## Sources

* corosync's sockets: exec/totemknet.c, totemudpu.c, totemudp.c
* rules of nftables, iptables, ufw and firewalld on running clusters
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.absent_nodes import absent_nodes
from hadoctor.facts.node.firewall_context import FirewallContext, unresolved_names
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.unstable_links import flapping
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import FirewallObstacle, obstacles
from hadoctor.model.firewall.packets import Direction
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from ._packets import (
    affected_things,
    obstacle_evidence,
    obstacle_manager,
    obstacle_message,
)

WHY = "this node and its peers cannot reach each other on this port"
WHY_STILL_UP = (
    "the link is still up, probably because the firewall still tracks the connection."
    " It will go down after a restart"
)
WHY_ONLY_REPLIES = "this works only while connection tracking remembers the connection"
WHY_DROPPED = "these packets arrive at the interface, but do not get through the firewall"
WHY_SOME_DROPPED = "the firewall dropped {0.dropped} of {0.arrived} such packets just now"


@rule(
    "FW001",
    severity=Severity.ERROR,
    finds=Condition.PORT_BLOCKED,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    advice="accept these packets before the rule that drops them",
)
def cluster_port_blocked(
    corosync: Corosync,
    firewall: FirewallContext,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
    log: Log | Unknown,
    packet_paths: PacketPaths | Unknown,
) -> Findings:
    host = firewall.host
    if isinstance(host, Unknown):
        yield Unchecked(
            f"whether the firewall blocks corosync: {host.why}", corosync.place("nodelist")
        )
        return
    rules = firewall.rules
    if rules.tables or rules.why_incomplete:
        for name in unresolved_names(corosync, host):
            why = f"whether the firewall blocks '{name}': its address is unknown"
            yield Unchecked(why, corosync.place("nodelist"))
    for obstacle in obstacles(rules, corosync, host):
        if obstacle.passage is Passage.UNKNOWN:
            yield _uncertain_rule(obstacle, rules, running, knet, log, packet_paths)
        elif obstacle.passage is Passage.ONLY_AS_REPLY:
            yield _finding(obstacle, rules, WHY_ONLY_REPLIES, Severity.WARNING)
        else:
            yield _finding(obstacle, rules, _why_blocked(obstacle, rules, running, knet))


def _finding(
    obstacle: FirewallObstacle, rules: RuleSet, why: str, severity: Severity | None = None
) -> Finding:
    """Returns the finding for packets whose fate is known."""
    return Finding(
        obstacle_message(obstacle),
        obstacle_evidence(obstacle, rules),
        why=why,
        severity=severity,
        about=affected_things(obstacle),
        data=obstacle,
    )


def _why_blocked(
    obstacle: FirewallObstacle,
    rules: RuleSet,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
) -> str:
    why = WHY_STILL_UP if _is_still_up(obstacle, running, knet) else WHY
    manager = obstacle_manager(obstacle, rules)
    if manager and manager.why_impossible:
        return f"{why}; {manager.why_impossible}"
    return why


def _uncertain_rule(
    obstacle: FirewallObstacle,
    rules: RuleSet,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
    log: Log | Unknown,
    packet_paths: PacketPaths | Unknown,
) -> Finding | Unchecked:
    """Judges a firewall rule whose effect on these packets is unknown. It is reported only if the cluster has
    an outage that it could explain."""
    at = obstacle_evidence(obstacle, rules)
    outage = "" if isinstance(running, Unknown) else _describe_outage(obstacle, running, knet, log)
    if not (obstacle.text and outage):
        return Unchecked(f"whether a rule blocks {obstacle.description}: {obstacle.why}", at)
    filtered_path = _filtered_path(obstacle, packet_paths)
    confirmed = filtered_path or _is_lost_one_way(obstacle, running, knet)
    verb = "probably blocks" if confirmed else "may block"
    return Finding(
        f"a rule {verb} {obstacle.description}: {obstacle.why}",
        at,
        why=f"{outage}: {_describe_drops(filtered_path)}",
        fix=guided("exempt these packets from the rule") if filtered_path else None,
        severity=Severity.ERROR if confirmed else Severity.WARNING,
        about=affected_things(obstacle),
        data=obstacle,
    )


def _describe_drops(filtered_path: PacketPath | None) -> str:
    if filtered_path is None:
        return "this may be the cause"
    if filtered_path.passed_firewall:
        return WHY_SOME_DROPPED.format(filtered_path)
    return WHY_DROPPED


def _is_still_up(
    obstacle: FirewallObstacle, running: RunningMap | Unknown, knet: KnetLinks | Unknown
) -> bool:
    """Returns whether all the links that need these packets are connected."""
    if isinstance(running, Unknown) or isinstance(knet, Unknown):
        return False
    connected = {
        (f"link {state.link}", running.name(state.nodeid))
        for state in knet.links
        if state.connected
    }
    return all((packet.service, packet.peer) in connected for packet in obstacle.packets)


def _is_lost_one_way(
    obstacle: FirewallObstacle, running: RunningMap | Unknown, knet: KnetLinks | Unknown
) -> bool:
    """Returns whether exactly these packets are lost: those to a node whose own packets still arrive."""
    if isinstance(running, Unknown) or isinstance(knet, Unknown):
        return False
    one_way_peers = {node.name for node in absent_nodes(running, knet) if node.one_way}
    return any(
        packet.direction is Direction.OUT and packet.peer in one_way_peers
        for packet in obstacle.packets
    )


def _filtered_path(
    obstacle: FirewallObstacle, packet_paths: PacketPaths | Unknown
) -> PacketPath | None:
    """Returns a path on which exactly these packets arrive at the interface, but the firewall drops all or
    many of them."""
    paths = () if isinstance(packet_paths, Unknown) else packet_paths.trails
    incoming = {
        (packet.peer, packet.destination_port.low)
        for packet in obstacle.packets
        if packet.direction is not Direction.OUT
    }
    return next(
        (path for path in paths if path.is_filtered and (path.name, path.port) in incoming), None
    )


def _describe_outage(
    obstacle: FirewallObstacle, running: RunningMap, knet: KnetLinks | Unknown, log: Log | Unknown
) -> str:
    """Returns a phrase about the missing nodes, or about a link that needs these packets and is down or
    keeps going down. It is empty if all is well."""
    missing = {node.name for node in absent_nodes(running, None)}
    if missing:
        return f"{listed(sorted(missing))} {'is' if len(missing) == 1 else 'are'} missing"
    if isinstance(knet, Unknown):
        return ""
    troubled = [(state, "is down") for state in knet.links if not state.connected]
    if isinstance(log, Log):
        troubled += [(flap.state, "keeps going down") for flap in flapping(running, knet, log)]
    needed = {(packet.service, packet.peer) for packet in obstacle.packets}
    for state, trouble in troubled:
        link, peer = f"link {state.link}", running.name(state.nodeid)
        if (link, peer) in needed:
            return f"{link} to {peer} {trouble}"
    return ""
