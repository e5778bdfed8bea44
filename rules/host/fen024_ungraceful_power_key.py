"""# FEN024 ungraceful-power-key

This host shuts down cleanly if it is fenced, instead of powering off at once.

## Why

Many management boards (IPMI, iLO, DRAC) power a machine off by simulating a press of its power button.
systemd-logind then starts a normal shutdown, which can take minutes or hang. Meanwhile the cluster waits, or
considers the node fenced while it is still writing. With `HandlePowerKey=ignore` nothing happens until the
board cuts the power a few seconds later.

## When to ignore it

If the board is known to cut the power at once.

## Bad

```crm
primitive fence-a stonith:fence_ipmilan params pcmk_host_list=alice ip=10.0.0.8
```
```facts
{"PowerKey": {"action": "poweroff"}, "Identity": {"hostname": "alice"}}
```

## Good

```crm
primitive fence-a stonith:fence_ipmilan params pcmk_host_list=alice ip=10.0.0.8
```
```facts
{"PowerKey": {"action": "ignore"}, "Identity": {"hostname": "alice"}}
```

## Sources

* logind.conf(5); systemd-logind of 252, asked over D-Bus for its settings
* Red Hat, "Disabling ACPI for use with integrated fence devices"
"""

from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

IGNORE = "ignore"


@rule(
    "FEN024",
    severity=Severity.WARNING,
    advice="set HandlePowerKey=ignore in logind.conf, then reload systemd-logind",
)
def ungraceful_power_key(key: PowerKey, identity: Identity, pacemaker: Pacemaker) -> Findings:
    stale = key.action == IGNORE and key.running_action not in ("", IGNORE)
    harmless = key.action == IGNORE and not stale
    # A virtual machine has no management board.
    if not key.logind_active or harmless or identity.virtualization not in ("", "none"):
        return
    hostname = identity.hostname.lower()
    for device in fence_devices(pacemaker):
        if device.disabled or not device.is_management_board:
            continue
        if device.targets is not None and hostname not in device.targets:
            continue
        action = key.running_action if stale else key.action
        yield Finding(
            f"'{device.id}' may fence this node through its power button, but HandlePowerKey is '{action}'"
            + (": systemd-logind hasn't loaded the new setting" if stale else ""),
            at=evidence(
                key.origin or "/etc/systemd/logind.conf", key.line or "#HandlePowerKey=poweroff"
            ),
            why="the node will shut down instead of powering off, which can take minutes or hang",
        )
        return
