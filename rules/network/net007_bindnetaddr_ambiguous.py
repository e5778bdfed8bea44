"""# NET007 bindnetaddr-ambiguous

Several addresses of the host are in the network of `bindnetaddr`.

## Why

Corosync 2 uses the first of them in the order of the interfaces. That can be a virtual IP, which later
moves away with its resource and breaks the membership, or a bridge, and another address after a reboot.

## When to ignore it

If the addresses never change, and the first one is right on every node.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.255.1.1
        mcastport: 5405
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24},
  {"family": "inet", "local": "10.0.0.100", "prefixlen": 24}]}]
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.1
        mcastaddr: 239.255.1.1
        mcastport: 5405
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24},
  {"family": "inet", "local": "10.0.0.100", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): bindnetaddr
* the daemon 2.4: its search for an interface
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("NET007", severity=Severity.WARNING)
def bindnetaddr_ambiguous(corosync: Corosync, interfaces: Interfaces) -> Findings:
    for _, entry in sorted((interfaces.bindnetaddr_entries(corosync) or {}).items()):
        bind = parse(entry.text)
        if not isinstance(bind, IpLiteral) or bind.family not in corosync.families:
            continue
        same_network = interfaces.in_network_of(bind)
        if len(same_network) > 1 and all(local.literal != bind for local in same_network):
            shown = ", ".join(map(str, same_network[:3])) + (", …" if len(same_network) > 3 else "")
            yield Finding(
                f"bindnetaddr '{bind}' matches {len(same_network)} addresses of this host: {shown}",
                at=entry.span,
                why=f"corosync uses the first match, currently {same_network[0].literal}",
                fix=guided("use the exact address, or a nodelist"),
            )
