"""# NET030 bond-degraded

A bond of the cluster has lost an interface.

## Why

The link still works, so nobody notices. But if the remaining interface fails, the node is cut off.

## When to ignore it

While someone is working on the network.

## Bad

```facts
{"Carriers": {"bonds": [
  {"name": "bond0", "ports": [{"name": "eth1", "up": true}, {"name": "eth2", "up": false}]}
]}}
```

## Good

```facts
{"Carriers": {"bonds": [
  {"name": "bond0", "ports": [{"name": "eth1", "up": true}, {"name": "eth2", "up": true}]}
]}}
```

## Sources

* Documentation/networking/bonding.rst of the kernel
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.interface_health import Carriers
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "NET030",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.LINK_DOWN | Condition.PACKETS_LOST,
    advice=in_order(
        "check the cable and the switch port; for details", sh("grep -r . /proc/net/bonding")
    ),
)
def bond_degraded(carriers: Carriers) -> Findings:
    for bond in carriers.bonds:
        down = [port.name for port in bond.ports if not port.up]
        # If all are down, the bond is down, and other rules report that.
        if down and len(down) < len(bond.ports):
            yield Finding(
                f"{len(down)} of the {len(bond.ports)} interfaces of {bond.name}"
                f" {'is' if len(down) == 1 else 'are'} down: {listed(down)}",
                at=evidence(f"/proc/net/bonding/{bond.name}", f"Slave Interface: {down[0]}"),
                why="if the remaining interface fails, the link will go down"
                if len(bond.ports) - len(down) == 1
                else "the link has less redundancy",
            )
