"""# CLD003 netmask-wrong-for-platform

A virtual IP on Google Cloud has a netmask other than 32.

## Why

Machines there have single addresses and reach their neighbours through the gateway. A wider mask adds a
direct route to the subnet, which bypasses it.

## When to ignore it

If the image uses the real netmask of the subnet, or the address is on an overlay network.

## Bad

```crm
primitive fence stonith:fence_gce
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24 nic=eth0
```

## Good

```crm
primitive fence stonith:fence_gce
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=32 nic=eth0
```

## Sources

* the role pacemaker in GoogleCloudPlatform/sap-deployment-automation
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.cloud_platforms import Platform
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("CLD003", severity=Severity.WARNING, layer="resources")
def netmask_wrong_for_platform(pacemaker: Pacemaker, platform: Platform) -> Findings:
    if not platform.needs_prefix_32:
        return
    for address in floating_addresses(pacemaker):
        if (
            address.mask
            and address.literal
            and address.literal.family == 4
            and (address.length or 32) < 32
        ):
            title = f"set {address.mask.name}=32"
            yield Finding(
                f"'{address.resource.id}': {address.mask.name} is '{address.mask.value}', but {platform.title} needs 32",
                address.mask.at,
                why="the node with the address can lose its route to the other machines",
                fix=fix(title, set_value(address.mask.pair, "value", "32"))
                if address.nic
                else fix(f"{title}, and nic"),
            )
