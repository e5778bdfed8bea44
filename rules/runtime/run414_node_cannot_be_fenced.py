"""# RUN414 node-cannot-be-fenced

Fencing cannot work for a node, and no other rule says why.

## Why

In a healthy cluster, each node has a watchdog or a fence device that another node may use, that lists the node, and that has
not failed. Otherwise the resources of a lost node stay down. hadoctor does not fence a node to test this.

With `--probe-fencing`, the device must also say that the node's plug is on. If it says "off" for an online node, the plug
belongs to another machine. A fencing then reports success while the node keeps running. The same holds if a device
with a fixed `plug` or `port` serves several nodes.

## When to ignore it

While you set up fencing.

## Bad

```crm
node 1: node1
node 2: node2
primitive pdu stonith:fence_apc
primitive ipmi1 stonith:fence_ipmilan params pcmk_host_list=node1
location not-on-node1 ipmi1 -inf: node1
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": ["pdu"], "coverage": [{"node": "node2", "devices": []}]}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive pdu stonith:fence_apc
primitive ipmi1 stonith:fence_ipmilan params pcmk_host_list=node1
location not-on-node1 ipmi1 -inf: node1
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": ["pdu"], "coverage": [{"node": "node2", "devices": ["pdu"]}]}}
```

## Sources

* Pacemaker Explained, "Fencing"; stonith_admin(8)
"""

from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.facts.node.fencing import FENCE_TEST
from hadoctor.finding import Severity, guided
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN414",
    severity=Severity.ERROR,
    since="0.3",
    layer="fencing",
    when=When.NOW,
    shows=Condition.NO_FENCE_DEVICE,
    causes=Condition.FENCING_FAILED,
    advice="give the node a fence device that another node can use, and test it",
)
def node_cannot_be_fenced(health: Health) -> Findings:
    why = "if such a node is lost, its resources will not start elsewhere"
    for finding in health.findings(Invariant.FENCING, why):
        if isinstance(finding.data, Breach) and finding.data.command == FENCE_TEST:
            yield finding._replace(
                why="if it is lost, its resources will stay down; with a wrong plug, they may run twice",
                fix=guided("check the device's address, login and plug, and the network to it"),
            )
        else:
            yield finding
