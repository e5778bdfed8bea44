"""# NET013 node-name-vs-uname

The name of this host differs from its name in the nodelist.

## Why

That is allowed: corosync finds itself by its address, and Pacemaker uses the name from the nodelist. But
agents that ask for the host name, the port maps of fence devices, and people at three in the morning can
confuse the two names.

## When to ignore it

If the names differ on purpose, and you have checked everything that uses the host name.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alpha
        nodeid: 1
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "gamma"}, "Names": {"answers": []}}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alpha
        nodeid: 1
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "alpha.example.com"}, "Names": {"answers": []}}
```

## Sources

* Pacemaker Administration: where the name of a node comes from
* the daemon's search for itself
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Severity
from hadoctor.host_name import comparable_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Condition, Findings, rule


@rule("NET013", severity=Severity.INFO, finds=Condition.NAMES_CONFLICT, always_in_overview=True)
def node_name_vs_uname(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    corrections: NodelistCorrections,
) -> Findings:
    if corosync.target.before("3.0"):
        return
    node = LocalNodeFinder(interfaces, identity, names).node(corosync)
    if not isinstance(node, NodelistNode) or node.name is None:
        return
    hostname = identity.hostname
    if comparable_name(hostname) != comparable_name(node.name.text):
        yield Finding(
            f"node name is '{node.name.text}', but the host name is '{hostname}'",
            at=node.name.span,
            why="agents and fence devices that use the host name will get a name that does not match the node",
            fix=corrections.name_fix(node.name),
        )
