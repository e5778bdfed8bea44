"""# CLD003 netmask-wrong-for-platform

A floating address on Google Cloud has a netmask other than 32.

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
from hadoctor.model.distributions import Platform
from hadoctor.model.pacemaker.agent_info import addresses
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("CLD003", severity=Severity.WARNING, layer="resources")
def netmask_wrong_for_platform(pacemaker: Pacemaker, platform: Platform) -> Findings:
    for one in addresses(pacemaker) if platform.host_netmask else ():
        if one.mask and one.literal and one.literal.family == 4 and (one.length or 32) < 32:
            title = f"set {one.mask.name}=32"
            yield Finding(
                f"'{one.resource.id}': {one.mask.name} is '{one.mask.value}', but {platform.title} needs 32",
                one.mask.at,
                why="the node with the address can lose its route to the other machines",
                fix=fix(title, set_value(one.mask.pair, "value", "32"))
                if one.nic
                else fix(f"{title}, and nic"),
            )
