r"""# RUN433 standby-port-blocked

The firewall of a standby blocks the port of a service that now runs on another node.

## Why

A failover to that node succeeds, and all monitors do. But no client can connect, or only some of those that
the active node accepts.

## When to ignore it

If a resource opens the port when the service starts, or only programs on the same node use the service.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>",
         "Firewall": {},
         "RunningServices": {"services": [{"resource": "web", "is_server": true, "addresses": ["10.0.0.100"],
           "listeners": [{"protocol": "tcp", "address": "0.0.0.0", "port": 80}]}]}},
  "n2": {"Firewall": {"iptables": "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p tcp -m tcp --dport 80 -j DROP\nCOMMIT\n"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='web' class='systemd' type='nginx'/></resources><constraints/></configuration></cib>",
         "Firewall": {},
         "RunningServices": {"services": [{"resource": "web", "is_server": true, "addresses": ["10.0.0.100"],
           "listeners": [{"protocol": "tcp", "address": "0.0.0.0", "port": 80}]}]}},
  "n2": {"Firewall": {}}
}
```

## Sources

* nft(8), iptables(8)
"""

from collections.abc import Callable
from functools import cache

from hadoctor.defect import DifferingSettings
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.firewall_context import nodelist_addresses
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.firewall.closed_ports import ClosedPort, client_packet, client_sources
from hadoctor.model.firewall.evaluate import Allowed, Blocked, verdict
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Source
from hadoctor.thing import node, resources

from ._sides import cib_names

_RuleParser = Callable[[Firewall], RuleSet]


@rule(
    "RUN433",
    severity=Severity.WARNING,
    since="0.3",
    layer="firewall",
    finds=Condition.STANDBY_UNREACHABLE,
)
def standby_port_blocked(peers: Peers) -> Findings:
    if peers.newest_cib is None:
        return
    _, configuration = peers.newest_cib
    # The agent portblock opens and closes ports itself, so a closed port proves nothing.
    if any(is_agent(resource, "ocf:heartbeat:portblock") for resource in configuration.services):
        return
    # Parsing is slow, and is only needed if a service runs.
    rules_of = cache(Firewall.rules)
    for active, running in peers.with_fact(RunningServices):
        if not running.services:
            continue
        # RUN432 reports a port that is closed where the service runs.
        closed_there = _closed_ports(running, active, rules_of)
        for standby, _ in peers.with_fact(Firewall):
            if standby is active:
                continue
            is_banned = make_exclusion_test(configuration, standby.names)
            closed_here = _closed_ports(running, standby, rules_of)
            for service in running.services:
                name = service.resource
                resource = configuration.resources.get(name)
                is_everywhere = resource and resource.clone and not resource.promotable
                if name in closed_there or not resource or is_everywhere or is_banned(resource):
                    continue
                closed = closed_here.get(name) or _narrower_port(
                    service, active, standby, peers, rules_of
                )
                if closed is None:
                    continue
                finding = Finding(
                    f"the firewall on {standby.name} blocks tcp/{closed.port}, the port of '{name}'",
                    at=standby.evidence(closed.rule.place, closed.rule.text),
                    why=f"after a failover from {active.name} to {standby.name}, clients will get"
                    " no answer",
                    fix=guided(f"on {standby.name}, accept tcp/{closed.port} as on {active.name}"),
                    about=(node(standby.name), *resources(name)),
                )
                if name not in closed_here:
                    others = cib_names(peers.members) - standby.names
                    finding = finding._replace(
                        message=f"{finding.message}, for some sources that {active.name} accepts",
                        why=f"after a failover to {standby.name}, clients at those addresses will"
                        " get no answer",
                        data=DifferingSettings((name,), (others, standby.names)),
                    )
                yield finding


def _narrower_port(
    service: RunningService, active: Peer, standby: Peer, peers: Peers, rules_of: _RuleParser
) -> ClosedPort | None:
    """Returns the main port of a service if the standby blocks a client that the active node accepts."""
    if service.endpoint is None:
        return None
    address, port = service.endpoint
    # For both nodes, the rules and the interface on which clients arrive.
    firewalls = []
    for peer in (active, standby):
        firewall, interfaces = peer.get(Firewall), peer.get(Interfaces)
        if isinstance(firewall, Unknown):
            return None
        same_network = () if isinstance(interfaces, Unknown) else interfaces.in_network_of(address)
        firewalls.append((rules_of(firewall), next((own.interface for own in same_network), "")))
    # The rules for the nodes' own addresses are expected to differ.
    node_addresses = {
        own.literal for _, host in peers.with_fact(Interfaces) for own in host.addresses
    }
    node_addresses.update(nodelist_addresses(active.corosync))
    # Sources that only the standby names are not tried: it bans them on purpose, as fail2ban does.
    for source in client_sources(firewalls[0][0], address.family):
        on_active, on_standby = (
            verdict(rules, client_packet(source, address, port, name)) for rules, name in firewalls
        )
        is_client = not (source in node_addresses or source.loopback or source.multicast)
        if is_client and isinstance(on_active, Allowed) and isinstance(on_standby, Blocked):
            return ClosedPort(address, port, on_standby.rule, False, False)
    return None


def _closed_ports(
    running: RunningServices, peer: Peer, rules_of: _RuleParser
) -> dict[str, ClosedPort]:
    """Returns the services with a floating IP that the firewall of `peer` would block, by resource."""
    firewall, interfaces = peer.get(Firewall), peer.get(Interfaces)
    if isinstance(firewall, Unknown):
        return {}
    if isinstance(interfaces, Unknown):
        interfaces = Interfaces(Source(peer.file, b""), ())
    closed = running.closed_ports(rules_of(firewall), interfaces, nodelist_addresses(peer.corosync))
    return {service.resource: port for service, port in closed if service.addresses}
