"""# FW010 firewall-not-at-boot

A firewall service is running, but doesn't start at boot.

## Why

After a reboot the host will have different firewall rules, or none.

## When to ignore it

If something else starts the service, such as a configuration management tool.

The stored rules may differ from those in effect, and shut out clients or SSH. So a repair enables the service
only if you select or confirm that repair.

## Bad

```facts
{"FirewallUnits": {"units": [{"name": "firewalld", "active": true, "boots": false}]}}
```

## Good

```facts
{"FirewallUnits": {"units": [{"name": "firewalld", "active": true, "boots": true}]}}
```

## Sources

* systemctl(1): enable
* ufw(8): ENABLED in /etc/ufw/ufw.conf
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule


@rule("FW010", severity=Severity.WARNING)
def firewall_not_at_boot(firewall: FirewallUnits) -> Findings:
    for unit in firewall.units:
        if unit.active and unit.starts_at_boot is False:
            yield Finding(
                f"{unit.name} is running, but does not start at boot",
                evidence(sh("systemctl is-enabled -- {}", unit.name), "disabled"),
                why="after a reboot, this host will have different firewall rules, or none",
                fix=guided(sh("systemctl enable -- {}", unit.name)),
                about=(thing.unit(unit.name),),
            )
