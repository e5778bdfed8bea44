"""# FW003 tcp-instead-of-udp

A firewall rule opens the cluster's port for the wrong protocol.

## Why

corosync uses UDP (SCTP only with `knet_transport: sctp`). In a list of open ports, a rule for TCP looks right, but it
doesn't accept corosync's packets.

In a script, a task, a guide or saved rules, this is advice: a file does not show the whole firewall.

## When to ignore it

Never. Keep the rule if another program needs it, and add the missing one.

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
-A INPUT -p tcp -m tcp --dport 5405 -j ACCEPT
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
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
COMMIT
```

## Sources

* corosync's sockets: exec/totemknet.c, totemudpu.c, totemudp.c
* corosync.conf(5): mcastport
"""

from hadoctor.facts import Unknown
from hadoctor.facts.host_setup import HostSetup
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.passage import Passage
from hadoctor.rule import Condition, Findings, When, rule

from ._near_misses import find_near_misses
from ._packets import near_miss_things


def _in_files(setup: HostSetup) -> Findings:
    for miss in setup.missed_ports():
        if miss.has_wrong_protocol:
            _, protocol, port = miss.needed
            yield Finding(
                f"this opens {miss.opening.protocol}/{port}, but corosync uses {protocol}/{port}",
                miss.opening.at,
                why="no step that was read opens the port for that protocol",
                severity=Severity.WARNING,
                fix=guided(f"open {protocol}/{port}"),
            )


@rule(
    "FW003",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.PORT_BLOCKED,
    advice="accept udp instead of tcp",
    in_files=_in_files,
)
def tcp_instead_of_udp(corosync: Corosync, firewall: FirewallContext) -> Findings:
    host = firewall.host
    if isinstance(host, Unknown):
        return  # This node's addresses in the cluster are unknown, which FW001 reports.
    for miss in find_near_misses(firewall.rules, corosync, host):
        if not miss.same_protocol:
            yield Finding(
                f"a rule accepts {miss.accepted_port}, but the cluster uses {miss.cluster_port}",
                evidence(miss.rule.place, miss.rule.text),
                why="no rule accepts packets from the other nodes",
                severity=None if miss.passage is Passage.BLOCKED else Severity.WARNING,
                about=near_miss_things(miss, corosync),
                data=miss,
            )
