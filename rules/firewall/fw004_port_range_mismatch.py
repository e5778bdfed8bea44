"""# FW004 port-range-mismatch

The firewall opens ports for the cluster, but not all that it uses.

## Why

Each link of knet has its own port: 5405, 5406 and 5407 for three links. Many guides open only some of them. And if
`mcastport` changes, the new port must be opened.

Open ports that the cluster doesn't use are not reported.

In a script, a task, a guide or saved rules, a missing port is advice: a file does not show the whole firewall. Ports that
ufw or firewalld rejects, as in `ufw allow 5404, 5405, 5406`, are a mistake.

## When to ignore it

Never. If the open port belongs to another program, add the missing one.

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
-A INPUT -p udp -m udp --dport 5406 -j ACCEPT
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
-A INPUT -p udp -m udp --dport 5404:5406 -j ACCEPT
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
    for opening in setup.cluster_openings:
        if opening.rejection:
            yield Finding(
                opening.rejection,
                opening.at,
                why="the step fails, and opens no port",
                fix=guided(f"write {opening.correction}"),
            )
    for miss in setup.missed_ports():
        if not miss.has_wrong_protocol:
            link, protocol, port = miss.needed
            yield Finding(
                f"link {link} uses {protocol}/{port}, which this does not open",
                miss.opening.at,
                why="no other step that was read opens it",
                severity=Severity.WARNING,
                fix=guided(f"open {protocol}/{port}"),
            )


@rule(
    "FW004",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.PORT_BLOCKED,
    advice="accept the port that the cluster uses",
    in_files=_in_files,
)
def port_range_mismatch(corosync: Corosync, firewall: FirewallContext) -> Findings:
    host = firewall.host
    if isinstance(host, Unknown):
        return  # This node's addresses in the cluster are unknown, which FW001 reports.
    for miss in find_near_misses(firewall.rules, corosync, host):
        if miss.same_protocol:
            uses = f"uses {miss.cluster_port}"
            if miss.further_link:
                uses = f"also {uses} for {miss.further_link}"
            yield Finding(
                f"a rule accepts {miss.accepted_port}, but the cluster {uses}",
                evidence(miss.rule.place, miss.rule.text),
                why="no rule accepts packets from the other nodes",
                severity=None if miss.passage is Passage.BLOCKED else Severity.WARNING,
                about=near_miss_things(miss, corosync),
                data=miss,
            )
