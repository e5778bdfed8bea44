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
from hadoctor.rule import Condition, Findings, rule

FIREWALL_MANAGERS = ("ufw", "firewalld")


@rule(
    "FW006",
    severity=Severity.WARNING,
    advice="keep one of them, and disable the other",
    finds=Condition.CHANGES_AT_BOOT,
)
def firewall_managers_collide(firewall: FirewallUnits) -> Findings:
    for first, second in combinations([unit for unit in firewall.units if unit.starts_at_boot], 2):
        # systemd never runs two units at once if one of them has the other in Conflicts=.
        if (
            f"{second.name}.service" in first.conflicts
            or f"{first.name}.service" in second.conflicts
        ):
            continue
        why = _describe_collision(first, second)
        if why:
            names = (first.name, second.name)
            yield Finding(
                f"{listed(names)} both load firewall rules at boot",
                evidence(sh("systemctl is-enabled -- {}", names), "enabled"),
                why=why,
            )


def _describe_collision(first: FirewallUnit, second: FirewallUnit) -> str:
    """Returns how the two units get in each other's way, or an empty string if they do not."""
    names = {first.name, second.name}
    if names == set(FIREWALL_MANAGERS):
        return "a packet only gets through if both firewalls accept it"
    flusher = next(
        (unit for unit in (first, second) if unit.name == "nftables" and unit.flushes_ruleset), None
    )
    if flusher and names & set(FIREWALL_MANAGERS):
        return "nftables deletes all other rules when it starts, and may start last"
    return ""
