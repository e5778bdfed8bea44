"""# SYS022 wait-online-disabled

No enabled service makes the boot wait for the interfaces of corosync.

## Why

network-online.target waits only if a service of the network manager is enabled for it. Without that service corosync
may start before its interface has an address, and fails, or the node does not rejoin the cluster.

## When to ignore it

If something else delays the start of corosync.

## Bad

```facts
{
  "Services": {"services": [{"name": "corosync", "enabled": true}]},
  "NetworkSetup": {"links": [{"interface": "ens4", "manager": "networkd"}], "waits": []}
}
```

## Good

```facts
{
  "Services": {"services": [{"name": "corosync", "enabled": true}]},
  "NetworkSetup": {
    "links": [{"interface": "ens4", "manager": "networkd"}],
    "waits": ["systemd-networkd-wait-online.service"]
  }
}
```

## Sources

* systemd-networkd-wait-online.service(8)
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts.node.network_setup import NetworkSetup
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule

from . import (
    WHY,
    corosync_at_boot,
    unawaited_links,
    waits_for_network,
)

WAIT_ONLINE_UNITS = {
    "networkd": "systemd-networkd-wait-online.service",
    "NetworkManager": "NetworkManager-wait-online.service",
}


@rule("SYS022", severity=Severity.WARNING, finds=Condition.CHANGES_AT_BOOT)
def wait_online_disabled(services: Services, network: NetworkSetup) -> Findings:
    if not waits_for_network(corosync_at_boot(services)) or not network.units_known:
        return
    unawaited = unawaited_links(network)  # SYS021 reports them.
    for manager, unit in WAIT_ONLINE_UNITS.items():
        names = [
            link.interface
            for link in network.links
            if link.manager == manager and link not in unawaited
        ]
        if names and unit not in network.wait_online_units:
            yield Finding(
                f"the boot process does not wait for {listed(names)}: {unit} is disabled",
                at=evidence(sh("systemctl is-enabled -- {}", unit), "disabled"),
                why=WHY,
                fix=guided(sh("systemctl enable -- {}", unit)),
                about=(thing.unit(unit),),
            )
