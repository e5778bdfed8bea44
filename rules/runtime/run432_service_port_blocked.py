"""# RUN432 service-port-blocked

The firewall lets no client reach a service of the cluster.

## Why

Monitors ask on the node itself, where the firewall does not apply. So the cluster looks healthy, while nobody can
connect.

A port that is open to any source is not reported, and neither is a database behind a web server on the same virtual IP.

## When to ignore it

If only programs on the same node use the service.

## Bad

```corosync two-nodes
```
```facts
{"RunningServices": {"services": [{"resource": "web", "is_server": true, "addresses": ["10.0.0.100"],
  "listeners": [{"protocol": "tcp", "address": "0.0.0.0", "port": 80}]}]}}
```
```iptables
*filter
:INPUT DROP [0:0]
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
```
```facts
{"RunningServices": {"services": [{"resource": "web", "is_server": true, "addresses": ["10.0.0.100"],
  "listeners": [{"protocol": "tcp", "address": "0.0.0.0", "port": 80}]}]}}
```
```iptables
*filter
:INPUT DROP [0:0]
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
-A INPUT -s 192.168.7.0/24 -p tcp -m tcp --dport 80 -j ACCEPT
COMMIT
```

## Sources

* nft(8), iptables(8)
"""

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall_context import FirewallContext, nodelist_addresses
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.accept_rules import blocking_chains, open_port_commands
from hadoctor.model.firewall.closed_ports import ClosedPort, client_packet, client_sources
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import port, resources


@rule(
    "RUN432",
    severity=Severity.ERROR,
    since="0.3",
    layer="firewall",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    explains=Condition.REQUEST_REFUSED,
)
def service_port_blocked(
    running: RunningServices, firewall: FirewallContext, interfaces: Interfaces, corosync: Corosync
) -> Findings:
    peers = nodelist_addresses(
        corosync, {} if isinstance(firewall.host, Unknown) else firewall.host.names
    )
    for service, closed in running.closed_ports(firewall.rules, interfaces, peers):
        clients = "everyone but the other nodes" if closed.open_to_peers else "all clients"
        yield Finding(
            f"the firewall blocks tcp/{closed.port} of '{service.resource}' for {clients}",
            at=evidence(closed.rule.place, closed.rule.text),
            why=f"clients get no answer from {closed.address}, although the monitor succeeds",
            fix=guided(_advice(closed, firewall.rules, interfaces)),
            severity=Severity.WARNING if closed.open_to_peers else None,
            about=(*resources(service.resource), port("tcp", closed.port)),
        )


def _advice(closed: ClosedPort, rules: RuleSet, interfaces: Interfaces) -> str:
    words = f"accept tcp/{closed.port} from the clients, and do the same on the other nodes"
    if closed.rule_names_port:
        words = f"remove that rule, or add a rule before it that accepts tcp/{closed.port} from the clients"
    near = next(iter(interfaces.in_network_of(closed.address)), None)
    outsider = client_sources(rules, closed.address.family)[0]
    packet = client_packet(outsider, closed.address, closed.port, near.interface if near else "")
    places = dict.fromkeys(place for place, _ in blocking_chains(rules, packet))
    by_place = [open_port_commands(place, closed.port) for place in places]
    if not (by_place and all(by_place)):
        return words
    commands = (sh("{}", command) for commands in by_place for command in commands)
    is_saved = all(place.rule_manager.tool in ("ufw", "firewalld") for place in places)
    return in_order(
        words,
        instruction("", *commands, condition="if everybody may connect"),
        "" if is_saved else "also add that rule to the file that is loaded at boot",
    )
