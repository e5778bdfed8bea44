"""# SYS021 interface-not-awaited

The boot process doesn't wait for an interface that corosync uses.

## Why

With `allow-hotplug` in /etc/network/interfaces, or `optional: true` in netplan, the boot continues without the
interface. corosync may then start before it has an address, and fails, or the node does not rejoin the cluster.

## When to ignore it

If something else delays the start of corosync.

## Bad

```facts
{
  "Services": {"services": [{"name": "corosync", "enabled": true}]},
  "NetworkSetup": {"waits": ["networking.service"], "links": [
    {"interface": "ens4", "manager": "ifupdown", "hotplug": true,
     "origin": "/etc/network/interfaces", "line": "allow-hotplug ens4"}
  ]}
}
```

## Good

```facts
{
  "Services": {"services": [{"name": "corosync", "enabled": true}]},
  "NetworkSetup": {"waits": ["networking.service"], "links": [
    {"interface": "ens4", "manager": "ifupdown", "hotplug": false}
  ]}
}
```

## Sources

* interfaces(5), netplan(5): optional
"""

from hadoctor import thing
from hadoctor.facts.node.network_setup import NetworkSetup
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import (
    WHY,
    corosync_at_boot,
    unawaited_links,
    waits_for_network,
)


@rule("SYS021", severity=Severity.WARNING, finds=Condition.CHANGES_AT_BOOT)
def interface_not_awaited(services: Services, network: NetworkSetup) -> Findings:
    if not waits_for_network(corosync_at_boot(services)):
        return
    for link in unawaited_links(network):
        setting = "allow-hotplug" if link.hotplug else "optional"
        yield Finding(
            f"the boot process does not wait for {link.interface}, which corosync uses ({setting})",
            at=evidence(link.origin, link.line),
            why=WHY,
            fix=guided(f"auto {link.interface}" if link.hotplug else "remove `optional: true`"),
            about=(thing.interface(link.interface),),
        )
