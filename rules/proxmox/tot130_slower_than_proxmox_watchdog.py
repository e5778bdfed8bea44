"""# TOT130 slower-than-proxmox-watchdog

Corosync takes too long to exclude a failed node for the watchdog of Proxmox VE.

## Why

After a node fails, the others need the token and consensus timeouts to form a new membership. Until then they
cannot renew their HA locks. The watchdog resets them 60 seconds after its last update, which can be 10 seconds old
when the node fails. So from 50 seconds on, one failure can reboot every node with HA guests. This rule warns from
45 seconds on, because the nodes also need time to synchronize.

The token timeout grows with each node, by `token_coefficient`. Its default of 650 ms is too much for about 30 nodes;
Proxmox VE now creates clusters with 125 ms.

## When to ignore it

If no guest is managed by HA.

## Bad

```corosync proxmox
totem {
  token: 30000
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  secauth: on
  version: 2
}
```

## Good

```corosync proxmox
totem {
  token: 3000
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  secauth: on
  version: 2
}
```

## Sources

* Proxmox VE Administration Guide: High Availability (fencing); Changing the Token Coefficient
* pve-ha-manager: watchdog-mux.c, LRM.pm
"""

from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.totem_timers import DEFAULT_TOKEN_COEFFICIENT
from hadoctor.rule import Condition, Findings, rule

WATCHDOG_MS = 60_000
UPDATE_MS = 10_000
"""The longest time between two updates of the watchdog, in milliseconds."""
MARGIN_MS = 5_000
"""The time that the nodes need to synchronize after they have formed a new membership."""
PROXMOX_COEFFICIENT = 125
"""The token_coefficient with which Proxmox VE creates clusters, in milliseconds."""


@rule("TOT130", severity=Severity.WARNING, covers=Condition.TOKEN_UNSUITABLE)
def slower_than_proxmox_watchdog(corosync: Corosync, proxmox: Proxmox) -> Findings:
    if not proxmox.present or len(corosync.nodes) < 2:
        return
    membership_ms, entry = (
        corosync.timers.token + corosync.timers.consensus,
        corosync.entry("totem.token"),
    )
    if membership_ms >= WATCHDOG_MS - UPDATE_MS - MARGIN_MS:
        yield Finding(
            f"a new membership takes {membership_ms // 1000} s, but the HA watchdog fires after"
            f" {(WATCHDOG_MS - UPDATE_MS) // 1000} to {WATCHDOG_MS // 1000} s",
            at=entry.span if entry else corosync.place("totem"),
            why="if one node fails, Proxmox VE"
            f" {'will reset' if membership_ms >= WATCHDOG_MS else 'may reset'}"
            " all nodes that have HA guests",
            fix=guided(_advice(corosync)),
        )


def _advice(corosync: Corosync) -> str:
    """Returns the advice to use the token_coefficient of Proxmox VE if that is enough, otherwise to lower
    the timers."""
    written = corosync.number("totem.token_coefficient")
    reduction = (DEFAULT_TOKEN_COEFFICIENT if written is None else written) - PROXMOX_COEFFICIENT
    # Corosync adds the coefficient to the token timeout for each node after the second. By default,
    # consensus is 1.2 times that timeout.
    token = corosync.timers.token - reduction * (len(corosync.nodes) - 2)
    consensus = corosync.number("totem.consensus") or 1.2 * token
    if token + consensus < WATCHDOG_MS - UPDATE_MS - MARGIN_MS:
        return f"set token_coefficient: {PROXMOX_COEFFICIENT}"
    return "lower token, token_coefficient or consensus"
