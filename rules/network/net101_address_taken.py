"""# NET101 address-taken

Another host has the IPv6 address of this node.

## Why

The kernel asks the network before it uses an IPv6 address. If another host answers, `ip address` still lists the
address, but no program can use it. IPv4 has no such check.

## When to ignore it

Never. If the other host is gone, the address still has to be added again.

## Bad

```corosync two-nodes
nodelist {
    node {
        ring0_addr: fd00::1
    }
}
```
```file ip-addr.json
[{"ifname": "eth1", "addr_info": [{"local": "fd00::1", "prefixlen": 64, "dadfailed": true}]}]
```

## Good

```corosync two-nodes
nodelist {
    node {
        ring0_addr: fd00::1
    }
}
```
```file ip-addr.json
[{"ifname": "eth1", "addr_info": [{"local": "fd00::1", "prefixlen": 64}]}]
```

## Sources

* ip-address(8): dadfailed
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Finding, Severity
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "NET101",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF | Condition.COROSYNC_DOWN,
    explains=Condition.NO_ROUTE,
    advice="remove the address from the other host, then restart the interface here",
)
def address_taken(corosync: Corosync, interfaces: Interfaces) -> Findings:
    for node in corosync.nodes:
        for link, entry in node.addresses.items():
            local = interfaces.find_address(parse(entry.text))
            if local is not None and local.duplicate:
                yield Finding(
                    f"another host has the address {local.literal} of this node",
                    at=entry.span,
                    why="the kernel has detected the duplicate and does not use the address on"
                    f" {local.interface} (dadfailed)",
                    about=links(link),
                )
