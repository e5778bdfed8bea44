r"""# RUN433 standby-port-blocked

The firewall of a standby blocks the port of a service that now runs on another node.

## Why

A failover to that node succeeds, and all monitors do. But no client can connect.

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

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall import Firewall, RunningServices, nodelist_addresses
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.firewall.obstacles import ClosedPort
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.placement import make_exclusion_test
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Source
from hadoctor.thing import node, resources


@rule(
    "RUN433",
    severity=Severity.WARNING,
    since="0.3",
    layer="firewall",
    finds=Condition.STANDBY_UNREACHABLE,
)
def standby_port_blocked(peers: Peers) -> Findings:
    if peers.configuration is None:
        return
    _, configuration = peers.configuration
    # The agent portblock opens and closes ports itself, so a closed port proves nothing.
    if any(is_agent(resource, "ocf:heartbeat:portblock") for resource in configuration.services):
        return
    for active, running in peers.with_fact(RunningServices):
        # RUN432 reports a port that is closed where the service runs.
        closed_there = _closed_ports(running, active) if running.services else {}
        for standby, _ in peers.with_fact(Firewall) if running.services else ():
            is_banned = make_exclusion_test(configuration, standby.names)
            for name, closed in (
                {} if standby is active else _closed_ports(running, standby).items()
            ):
                resource = configuration.resources.get(name)
                is_everywhere = resource and resource.clone and not resource.promotable
                if name in closed_there or not resource or is_everywhere or is_banned(resource):
                    continue
                yield Finding(
                    f"the firewall of {standby.name} blocks tcp/{closed.port}, the port of '{name}'",
                    at=standby.evidence(closed.rule.place, closed.rule.text),
                    why=f"after a failover from {active.name} to {standby.name}, clients get no answer",
                    fix=guided(f"on {standby.name}, accept tcp/{closed.port} as on {active.name}"),
                    about=(node(standby.name), *resources(name)),
                )


def _closed_ports(running: RunningServices, peer: Peer) -> dict[str, ClosedPort]:
    """Returns the services with a floating IP that the firewall of `peer` would block, by resource."""
    firewall, interfaces = peer.get(Firewall), peer.get(Interfaces)
    if isinstance(firewall, Unknown):
        return {}
    if isinstance(interfaces, Unknown):
        interfaces = Interfaces(Source(peer.file, b""), ())
    closed = running.closed_ports(firewall.rules(), interfaces, nodelist_addresses(peer.corosync))
    return {service.resource: port for service, port in closed if service.addresses}
