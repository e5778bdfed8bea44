"""# FW009 firewall-not-loaded

The service that loads the firewall rules has failed, so this host has no firewall.

## Why

If one line of the file is wrong, `nft -f` and `iptables-restore` load nothing. The host then accepts everything, and the
cluster works. Once the file is corrected, all its rules apply again, also those that block the cluster.

## When to ignore it

If the host has another firewall now. Then disable the old service.

## Bad

```facts
{"FirewallUnits": {"units": [{"name": "nftables", "active": false, "boots": true, "failed": true}]}}
```

## Good

```facts
{"FirewallUnits": {"units": [{"name": "nftables", "active": true, "boots": true}]}}
```

## Sources

* nft(8), `-f`: the whole file is one transaction
* iptables-restore(8)
* systemctl(1), is-failed
"""

from hadoctor.command import sh
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule


@rule("FW009", severity=Severity.WARNING, when=When.NOW)
def firewall_not_loaded(firewall: FirewallUnits) -> Findings:
    for unit in firewall.units:
        if unit.failed and unit.starts_at_boot:
            yield Finding(
                f"{unit.name} has failed: its firewall rules are not loaded",
                evidence(sh("systemctl is-active -- {}", unit.name), "failed"),
                why="this host accepts packets that the rules should block",
                fix=guided(
                    "find the error",
                    sh("journalctl -u {}", unit.name),
                    "correct the rules, then",
                    sh("systemctl restart -- {}", unit.name),
                ),
            )
