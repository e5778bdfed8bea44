"""# FW002 cluster-port-open-to-world

A firewall rule accepts corosync's unauthenticated packets from any address.

## Why

Without encryption, anyone who can reach this port can impersonate a cluster node. With encryption, corosync
discards such packets. Then the rules that the usual guides give are fine, and not reported: firewalld's service
`high-availability`, `ufw allow 5405/udp`, or the same with iptables or nft.

## When to ignore it

If the network contains only cluster nodes.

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
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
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
-A INPUT -s 10.0.0.2/32 -p udp -m udp --dport 5405 -j ACCEPT
COMMIT
```

## Sources

* corosync's sockets: exec/totemknet.c, totemudpu.c, totemudp.c
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.exposed_ports import exposed_ports
from hadoctor.model.firewall.obstacles import obstacles
from hadoctor.rule import Findings, rule


@rule(
    "FW002",
    severity=Severity.WARNING,
    advice="accept this port only from the other nodes",
    is_often_intentional=True,
)
def cluster_port_open_to_world(corosync: Corosync, firewall: FirewallContext) -> Findings:
    host = firewall.host
    if isinstance(host, Unknown):
        return  # This node's addresses in the cluster are unknown, which FW001 reports.
    if corosync.crypto.is_enabled:
        return
    for opening in exposed_ports(firewall.rules, corosync, host):
        blocks_nodes = any(obstacles(firewall.rules, corosync, host))
        senders = "addresses outside the cluster" if blocks_nodes else "any address"
        yield Finding(
            f"the firewall accepts {opening.description} from {senders}",
            evidence(opening.rule.place, opening.rule.text),
            why="encryption is off, so anyone who can reach this port can impersonate a node",
            data=opening,
        )
