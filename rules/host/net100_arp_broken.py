"""# NET100 arp-broken

Another node cannot be reached, and ARP does not work on the interface that leads to it.

## Why

The interface is up and has its address and route, but the nodes do not learn each other's hardware addresses. Either
ARP is disabled or filtered, often by settings meant for the virtual address of a load balancer, or the interface
became a port of a bridge or bond, which now gets the replies.

## When to ignore it

If all nodes have permanent neighbour entries, and the other node is off.

## Bad

```corosync two-nodes
```
```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "neighbour": "FAILED"}]}}
```
```file ip-addr.json
[{"ifname": "eth1", "flags": ["UP", "BROADCAST"], "master": "br0",
  "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Good

```corosync two-nodes
```
```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "neighbour": "FAILED"}]}}
```
```file ip-addr.json
[{"ifname": "eth1", "flags": ["UP", "BROADCAST"],
  "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Sources

* ip-link(8): arp, master
* the daemons, with each of these settings
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.firewall.ruleset import Action, Chain, Verb
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._dead_routes import dead_routes


@rule(
    "NET100",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.GATEWAY_SILENT,
)
def arp_broken(
    routes: Routes,
    running: RunningMap | Unknown,
    interfaces: Interfaces,
    knet: KnetLinks | Unknown,
    ring: Ring | Unknown,
    sysctls: Sysctls | Unknown,
    firewall: Firewall | Unknown,
) -> Findings:
    by_name = {interface.name: interface for interface in interfaces.interfaces}
    settings = Sysctls({}) if isinstance(sysctls, Unknown) else sysctls
    by_link = {route.link: route for route, _ in dead_routes(routes, running, knet, ring)}
    for link, route in by_link.items():
        local = interfaces.find_address(parse(route.source))
        # If the address is on another interface than the route uses, such as a dummy interface, ARP on the
        # interface with the address does not matter.
        if local is None or route.interface not in ("", local.interface):
            continue
        interface = by_name[local.interface]
        if defect := _find_interface_defect(
            route, interface, by_name.get(interface.master), settings
        ) or _find_arp_filter(route, firewall):
            message, advice = defect
            yield Finding(
                message,
                at=evidence(sh("ip address show {}", interface.name)),
                why=f"this node and {route.peer} cannot reach each other on link {link}",
                fix=guided(advice),
                about=links(link),
                data=interface,
            )


def _find_interface_defect(
    route: Route, interface: Interface, master: Interface | None, sysctls: Sysctls
) -> tuple[str, str] | None:
    """Returns the message and the advice if a setting of the interface breaks ARP."""
    name = interface.name
    if "BROADCAST" not in interface.flags:
        return None  # Tunnels need no ARP.
    if "NOARP" in interface.flags:
        return f"ARP is disabled on {name}", in_order(
            "enable it", sh("ip link set {} arp on", name)
        )
    # ARP is for IPv4 only. With arp_ignore=8 the kernel answers no request.
    if ":" not in route.source and sysctls.effective(name, "arp_ignore") == "8":
        settings = [f"net/ipv4/conf/{scope}/arp_ignore=0" for scope in ("all", name)]
        return f"{name} does not answer ARP requests: arp_ignore is 8", in_order(
            "reset it", sh("sysctl -- {}", settings)
        )
    # A port of a VRF keeps its addresses, unlike one of a bridge or bond. A VRF device has the flag NOARP.
    vrf = master is not None and "NOARP" in master.flags
    if interface.master and not vrf and route.neighbour_state != "REACHABLE":
        return (
            f"{name} has the address {route.source}, but is a port of {interface.master}",
            f"move the address from {name} to {interface.master}",
        )
    return None


def _find_arp_filter(route: Route, firewall: Firewall | Unknown) -> tuple[str, str] | None:
    """Returns the message and the advice if a table of nft's family arp drops the packets. arptables uses
    that family too."""
    if isinstance(firewall, Unknown) or ":" in route.source or route.neighbour_state == "PERMANENT":
        return None
    tables = (
        table for table in firewall.rules().tables if table.family == "arp" and not table.dormant
    )
    for table in tables:
        for chain in table.chains.values():
            if chain.hook and (cause := _find_dropping_rule(chain, route)):
                place = f"{table.label} {chain.name}"
                return (
                    f"the firewall drops ARP packets in {place}: {cause}",
                    in_order("correct that chain", sh("nft -a list chain {}", place.split(" ", 2))),
                )
    return None


def _find_dropping_rule(chain: Chain, route: Route) -> str:
    """Returns the rule or policy that drops all ARP packets, or those of one of the two hosts. The result
    is empty if an earlier rule may accept them."""
    for chain_rule in chain.rules:
        verb = chain_rule.action.verb if isinstance(chain_rule.action, Action) else Verb.UNKNOWN
        words = chain_rule.text.split()
        names_host = "!=" not in words and not {
            route.source,
            route.gateway or route.peer,
        }.isdisjoint(words)
        if verb is Verb.DROP and (names_host or not chain_rule.conditions):
            return chain_rule.text
        if verb not in (Verb.DROP, Verb.NEXT):
            return ""
    return "policy drop" if chain.policy is Verb.DROP else ""
