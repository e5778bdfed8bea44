"""# FW011 firewalld-not-permanent

A setting of firewalld for the cluster is active but not permanent, or permanent but not active.

## Why

`firewall-cmd` changes only the active rules, and they are lost when firewalld reloads or restarts. With `--permanent` it
changes only the stored rules, which take effect at the next reload or restart. So the cluster works until
someone reloads the firewall, or doesn't work until then.

Only settings for the cluster are compared.

## When to ignore it

If the setting is only there for a test.

hadoctor only makes a setting permanent without a prompt if the setting opens nothing but corosync's ports. You
must select or confirm the repair for any other setting. A wide port range always needs your confirmation.

## Bad

```facts
{"FirewallUnits": {
  "units": [{"name": "firewalld", "active": true, "boots": true}], "zones": ["public"],
  "runtime": [{"name": "public", "services": ["ssh", "high-availability"]}],
  "permanent": [{"name": "public", "services": ["ssh"]}]
}}
```

## Good

```facts
{"FirewallUnits": {
  "units": [{"name": "firewalld", "active": true, "boots": true}], "zones": ["public"],
  "runtime": [{"name": "public", "services": ["ssh", "high-availability"]}],
  "permanent": [{"name": "public", "services": ["ssh", "high-availability"]}]
}}
```

## Sources

* firewall-cmd(1): --permanent
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.firewalld_zones import link_ports, zone_differences
from hadoctor.rule import Condition, Findings, rule


@rule("FW011", severity=Severity.WARNING, finds=Condition.CHANGES_AT_BOOT)
def firewalld_not_permanent(firewall: FirewallUnits, corosync: Corosync | Unknown) -> Findings:
    # 5405 is corosync's default port.
    ports = {5405} if isinstance(corosync, Unknown) else link_ports(corosync)
    for entry in zone_differences(firewall.runtime, firewall.permanent, ports):
        state = (
            "active, but not permanent" if entry.is_only_at_runtime else "permanent, but not active"
        )
        scope = [] if entry.is_only_at_runtime else ["--permanent"]
        yield Finding(
            f"firewalld, zone '{entry.zone}': {entry.entry} is {state}",
            evidence(sh("firewall-cmd {}", [*scope, "--list-all-zones"]), entry.entry),
            why=f"the setting will {'be lost' if entry.is_only_at_runtime else 'only take effect'}"
            " when firewalld reloads or restarts",
            fix=guided(
                "repeat your firewalld command with --permanent"
                if entry.is_only_at_runtime
                else "repeat your firewalld command without --permanent"
            ),
            data=entry,
        )
