"""# FEN039 fence-action-fixed

A fence device has a fixed action.

## Why

The fencer tells the agent what to do. A fixed `action` interferes: `reboot` is ignored, `off` is also used for
reboots, and any other value (`status`, `monitor`) replaces **off and reboot**. Fencing then reports success but
does nothing.

## When to ignore it

Never: remove the parameter. `action=off` is not reported for `fence_compute`, which only marks a compute node
of OpenStack as down.

## Bad

```crm
primitive fence stonith:fence_virsh params action=status pcmk_host_map="a:vm-a;b:vm-b"
```

## Good

```crm
primitive fence stonith:fence_virsh params pcmk_host_map="a:vm-a;b:vm-b"
```

## Sources
* daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5
"""

from hadoctor.finding import Applicability, Finding, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.fencing import FenceDevice, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule


@rule("FEN039", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def fence_action_fixed(pacemaker: Pacemaker) -> Findings:
    actions: dict[str, list[tuple[FenceDevice, Setting]]] = {}
    for device in fence_devices(pacemaker):
        action = device.param("action")
        if action is not None and not device.type.startswith("external/"):
            actions.setdefault(action.value or "", []).append((device, action))
    for value, uses in actions.items():
        if value != "off" or any(device.type != "fence_compute" for device, _ in uses):
            yield _action_finding(value, uses)


def _action_finding(value: str, uses: list[tuple[FenceDevice, Setting]]) -> Finding:
    """Returns one finding for all devices whose parameter `action` has this value."""
    places = [action.at for _, action in uses]
    ignored = value in ("", "reboot")
    if ignored:
        why, severity = "the fencer ignores it and chooses the action itself", Severity.INFO
    elif value == "off":
        why, severity = (
            "nodes will be powered off even when the cluster requests a reboot",
            Severity.WARNING,
        )
    else:
        why, severity = f"a node that must be fenced gets '{value}' instead", Severity.ERROR
    return Finding(
        f"{quoted([device.id for device, _ in uses])}: {'needless' if ignored else 'fixed'} action '{value}'",
        places[0],
        repetition_notes(places, "this one, too"),
        why=why,
        severity=severity,
        fix=fix(
            "remove action",
            *(remove_pair(action) for _, action in uses),
            applicability=Applicability.SAFE if ignored else Applicability.UNSAFE,
        ),
    )
