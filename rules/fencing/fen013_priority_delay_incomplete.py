"""# FEN013 priority-delay-incomplete

`priority-fencing-delay` is set but has no effect.

## Why

It delays the fencing of the node whose resources have the higher priority, so that this node wins. All
priorities default to 0. Then both nodes are equal, and neither waits. Random delays of the devices are added:
if one is at least half of the priority delay, it can reverse the result.

## When to ignore it

Never. Set `priority` for the important resources, or remove the option.

## Bad

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y" op monitor interval=60s
primitive db Dummy
property stonith-enabled=true priority-fencing-delay=30s
```

## Good

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y" pcmk_delay_max=10s op monitor interval=60s
primitive db Dummy meta priority=10
property stonith-enabled=true priority-fencing-delay=30s
```

## Sources
* Pacemaker Explained, "Cluster Options": priority-fencing-delay
* lib/pengine/pe_actions.c of 2.1.5
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.fencing import fence_devices, priority_delay
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("FEN013", severity=Severity.WARNING)
def priority_delay_incomplete(pacemaker: Pacemaker) -> Findings:
    setting = priority_delay(pacemaker)
    if (
        setting is None
        or not pacemaker.is_complete
        or pacemaker.properties.depends_on_rule(setting.name)
    ):
        return
    if any(service.meta_depends_on_rule("priority") for service in pacemaker.services):
        return
    priorities = {
        values.score((priority.value if (priority := service.meta("priority")) else None) or "0")
        or 0
        for service in pacemaker.services
    }
    if pacemaker.services and priorities == {0}:
        yield Finding(
            f"priority-fencing-delay '{setting.value}' has no effect: no resource has a priority",
            setting.at,
            why="all nodes have the same priority, so fencing will not be delayed for any of them",
        )
        return
    delay_ms = values.interval(setting.value or "", pacemaker.target) or 0
    for device in fence_devices(pacemaker):
        delay = device.param("pcmk_delay_max")
        longest = (
            values.interval(delay.value or "", pacemaker.target) if delay is not None else None
        )
        if delay is not None and longest and 2 * longest > delay_ms:
            yield Finding(
                f"priority-fencing-delay '{setting.value}' is less than twice pcmk_delay_max"
                f" '{delay.value}' of '{device.id}'",
                setting.at,
                (Note(delay.at, "the random delay"),),
                why="the random delay can let the node with the lower priority win",
                severity=Severity.INFO,
            )
            return
