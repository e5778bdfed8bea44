"""# FEN040 fencing-replaced

A fence device uses an action for off or reboot that does not fence.

## Why

`pcmk_off_action` and `pcmk_reboot_action` tell the fencer which action of the agent to use. With `status` or
`monitor` the agent only looks at the node and reports success. The cluster then believes that the node is down,
and starts its resources a second time.

## When to ignore it

In tests.

## Bad

```crm
primitive fence stonith:fence_virsh params pcmk_reboot_action=status pcmk_host_map="a:vm-a;b:vm-b"
```

## Good

```crm
primitive fence stonith:fence_virsh params pcmk_reboot_action=off pcmk_host_map="a:vm-a;b:vm-b"
```

## Sources
* daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5
"""

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

NON_FENCING_ACTIONS = ("status", "monitor", "list", "metadata", "on", "none")


@rule("FEN040", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def fencing_replaced(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        for name in ("pcmk_off_action", "pcmk_reboot_action"):
            setting = device.param(name)
            if setting is not None and (setting.value or "").lower() in NON_FENCING_ACTIONS:
                yield Finding(
                    f"{name} of '{device.id}' is '{setting.value}', which does not fence",
                    setting.at,
                    why="a lost node will keep running, but the cluster will consider it fenced",
                )
