"""# RES014 vip-outside-subnets

The agent does not find an interface for this address on this node.

## Why

If `nic` is not set, `IPaddr2` looks for a network of the node that contains the address. With `cidr_netmask`
it accepts only a network of at least that size. If there is none, or if `nic` names an interface that the
node does not have, the agent does not start: `Unable to find nic or netmask`. On a node that has never had
the address, you only notice this at the first failover.

## When to ignore it

If another resource creates the interface or the route before the address starts.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: n1
        nodeid: 1
    }
}
```
```peers
{
  "n1": {
    "cib.xml": "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'><instance_attributes id='p'><nvpair id='p-ip' name='ip' value='10.9.0.100'/></instance_attributes></primitive></resources><constraints></constraints></configuration></cib>",
    "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
    "NetworkRoutes": {"routes": [{"network": "10.0.0.0/24", "interface": "eth0"}]}
  }
}
```

## Good

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: n1
        nodeid: 1
    }
}
```
```peers
{
  "n1": {
    "cib.xml": "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'><instance_attributes id='p'><nvpair id='p-ip' name='ip' value='10.0.0.100'/><nvpair id='p-cidr_netmask' name='cidr_netmask' value='32'/></instance_attributes></primitive></resources><constraints></constraints></configuration></cib>",
    "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
    "NetworkRoutes": {"routes": [{"network": "10.0.0.0/24", "interface": "eth0"}]}
  }
}
```

## Sources
* the agent ocf:heartbeat:IPaddr2 and its findif.sh, resource-agents 4.12
"""

from hadoctor.command import is_plain, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routing import NetworkRoute, NetworkRoutes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Fix, Note, Severity, Unchecked, guided
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress, floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources

from ._vip_network import find_vip_fault

FIX = guided("set nic and cidr_netmask, or use an address in a network of the nodes")


@rule(
    "RES014",
    severity=Severity.ERROR,
    finds=Condition.SUBNET_MISSING,
    causes=Condition.RESOURCE_DOWN,
)
def vip_outside_subnets(
    pacemaker: Pacemaker,
    interfaces: Interfaces,
    routes: NetworkRoutes | Unknown,
    identity: Identity,
    running: RunningMap | Unknown,
    cluster: ClusterState | Unknown,
) -> Findings:
    own_node = None if isinstance(running, Unknown) else running.local_node
    own_names = {identity.hostname.lower(), *(() if own_node is None else (own_node.name.lower(),))}
    is_banned_here = make_exclusion_test(pacemaker, own_names)
    agent_types = {
        service.agent.type for service in pacemaker.services if service.agent is not None
    }
    if any(type_.startswith(("iface-", "VLAN", "ethmonitor-")) for type_ in agent_types):
        return  # The cluster creates interfaces itself.
    # A failed first probe also keeps a resource off a node.
    failures = () if isinstance(cluster, Unknown) else (*cluster.failures, *cluster.failed_probes)
    failed_here = {
        without_instance_number(failure.resource)
        for failure in failures
        if failure.node.lower() in own_names
    }
    networks = _networks_of(interfaces) if isinstance(routes, Unknown) else routes
    origin = "ip addr" if isinstance(routes, Unknown) else "ip route"
    for vip in floating_addresses(pacemaker):
        problem = find_vip_fault(vip, interfaces, networks)
        if (
            problem is None
            or vip.is_lvs_real_server
            or vip.ip is None
            or vip.resource.param("table") is not None
        ):
            continue
        if is_banned_here(vip.resource):
            continue
        if isinstance(routes, Unknown) and vip.resource.id not in failed_here:
            # A route can lead to a network in which the node has no address.
            yield Unchecked(f"whether this node has a route to '{vip.resource.id}'", vip.ip.at)
            continue
        yield Finding(
            f"'{vip.resource.id}': {problem.message}",
            vip.ip.at if vip.nic is None else vip.nic.at,
            (Note(evidence(origin, problem.line), f"on {identity.hostname}"),),
            why="the agent cannot find an interface, so the virtual IP cannot start on this node",
            fix=_advice(vip, interfaces),
            about=resources(vip.resource.id),
        )


def _advice(vip: FloatingAddress, interfaces: Interfaces) -> Fix:
    neighbours = interfaces.in_network_of(vip.literal) if vip.nic and vip.literal else []
    if not neighbours or (vip.length is not None and vip.length < neighbours[0].prefix_length):
        return FIX
    advice = f"remove nic, so that the agent chooses {neighbours[0].interface} by its network"
    if not is_plain(vip.resource.id):
        return guided(advice)  # XML changes the white space in such an ID.
    remove = sh("crm_resource --resource={} --delete-parameter=nic", vip.resource.id)
    return guided(advice, "this will restart the virtual IP if it is running", remove)


def _networks_of(interfaces: Interfaces) -> NetworkRoutes:
    """Returns the routes that the kernel adds for the addresses, as most bundles have no routing table."""
    return NetworkRoutes(
        tuple(
            NetworkRoute(str(address.network), nic.name)
            for nic in interfaces.interfaces
            if nic.up and "LOOPBACK" not in nic.flags
            for address in nic.addresses
        )
    )
