"""# CLD006 guest-agent-keeps-address

On Google Cloud, the guest agent treats the virtual IPs of ASCS and ERS as local on every node.

## Why

By default, the agent adds a local route for each address of a load balancer, on all its backends. A node's connections to
such an address then never leave that node. ASCS and ERS cannot reach each other, so the locks have no copy and are lost in
a takeover. The routes stay when the setting is changed.

## When to ignore it

If the metadata attribute `disable-address-manager` turns this off. hadoctor does not ask the metadata server.

## Bad

```crm
primitive ip IPaddr2 params ip=10.0.0.100 cidr_netmask=32
primitive probe systemd:haproxy@ascs
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers
```

```facts
{"GuestAgent": {"forwards": true}}
```

## Good

```crm
primitive ip IPaddr2 params ip=10.0.0.100 cidr_netmask=32
primitive probe systemd:haproxy@ascs
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers
```

```facts
{"GuestAgent": {"forwards": false}}
```

## Sources

* Google's guides to clusters for SAP NetWeaver: "Enable load balancer backend communication"
* GoogleCloudPlatform/guest-agent: addresses.go, cfg/cfg.go
"""

import re

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routing import GuestAgent
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.cloud_platforms import GUEST_AGENT_FILE, GUEST_AGENT_SETTINGS
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources

from ._instances import enqueue_pairs

LISTENERS = re.compile(r"haproxy|anything|gcp-ilb")
"""The resource agents that answer the health checks of a load balancer. A cluster without any of them uses
alias addresses instead. Those need the routes of Google's guest agent, so the rule skips such a cluster."""


@rule("CLD006", severity=Severity.WARNING, layer="network")
def guest_agent_keeps_address(
    pacemaker: Pacemaker, guest_agent: GuestAgent | Unknown, identity: Identity | Unknown
) -> Findings:
    enqueue_pair = next(enqueue_pairs(pacemaker), None)
    types = (service.agent.type for service in pacemaker.services if service.agent)
    if enqueue_pair is None or not any(map(LISTENERS.match, types)):
        return
    ascs, ers = enqueue_pair
    if isinstance(guest_agent, Unknown):
        if isinstance(identity, Identity) and identity.cloud == "gcp":
            yield Unchecked(guest_agent.why, ascs.id_at)
        return
    floating = {str(vip.literal) for vip in floating_addresses(pacemaker)}
    routes = [route for route in guest_agent.routes if route.network in floating]
    steps = []
    if guest_agent.forwards:
        steps.append(
            f"on all nodes, set {GUEST_AGENT_SETTINGS} of {GUEST_AGENT_FILE}, and restart the agent"
        )
    if routes:
        # The guest agent marks its routes with the protocol number 66.
        delete = (sh("ip route del table local {} dev {} proto 66", *route) for route in routes)
        steps.append(instruction(f"{'then ' if steps else ''}delete the routes", *delete))
    if steps:
        yield Finding(
            f"Google's guest agent has made {', '.join(route.network for route in routes)} local on this node"
            if routes
            else "Google's guest agent makes the addresses of load balancers local on this node",
            at=evidence(GUEST_AGENT_FILE, "ip_forwarding is not false")
            if guest_agent.forwards
            else evidence("ip route show table local", f"local {routes[0].network} proto 66"),
            why=f"'{ascs.id}' and '{ers.id}' cannot reach each other, so the locks are not replicated",
            fix=guided(*steps),
            about=resources(ascs.id, ers.id),
        )
