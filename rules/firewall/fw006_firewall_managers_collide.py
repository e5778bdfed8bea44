"""# FW006 firewall-managers-collide

Two services load firewall rules at boot, and their rules conflict.

## Why

ufw and firewalld have separate rules, and both must accept a packet: a port that is open in one may be closed in the
other. If nftables.conf begins with `flush ruleset`, nftables deletes the rules of a service that has started before it,
and the order can differ at every boot.

## When to ignore it

Never: keep one of them.

## Bad

```facts
{"FirewallUnits": {"units": [
  {"name": "ufw", "active": true, "boots": true},
  {"name": "firewalld", "active": true, "boots": true}
]}}
```

## Good

```facts
{"FirewallUnits": {"units": [
  {"name": "ufw", "active": false, "boots": false},
  {"name": "firewalld", "active": true, "boots": true}
]}}
```

## Sources

* the units of ufw, firewalld and nftables: all start before network-pre.target, in no fixed order
* nft(8): flush ruleset
"""

from itertools import combinations

from hadoctor.command import sh
from hadoctor.facts.node.firewall import FirewallUnit, FirewallUnits
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import listed
from hadoctor.rule import Findings, rule

KEEPERS = ("ufw", "firewalld")


@rule("FW006", severity=Severity.WARNING, advice="keep one of them, and disable the other")
def firewall_managers_collide(firewall: FirewallUnits) -> Findings:
    for one, other in combinations([unit for unit in firewall.units if unit.boots], 2):
        if f"{other.name}.service" in one.conflicts or f"{one.name}.service" in other.conflicts:
            continue
        why = _why(one, other)
        if why:
            names = (one.name, other.name)
            yield Finding(
                f"{listed(names)} both load firewall rules at boot",
                evidence(sh("systemctl is-enabled -- {}", names), "enabled"),
                why=why,
            )


def _why(one: FirewallUnit, other: FirewallUnit) -> str:
    names = {one.name, other.name}
    if names == set(KEEPERS):
        return "a packet passes only if both accept it"
    flusher = next((u for u in (one, other) if u.name == "nftables" and u.flushes), None)
    if flusher and names & set(KEEPERS):
        return "nftables deletes all other rules when it starts, and may start last"
    return ""
