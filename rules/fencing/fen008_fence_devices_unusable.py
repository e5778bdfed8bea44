"""# FEN008 fence-devices-unusable

A fence device cannot be used: it is disabled, banned from every node that could use it, or not allowed to
control power.

## Why

The fencer of a node uses a device only if the resource may run there. So a disabled device, or one that
constraints ban from every node, cannot fence. A node does not fence itself, so a device for a single node
that may run only on that node is useless too. It does not matter where the device runs, only where it is
banned.

With `privlvl=user` or `callback`, an IPMI BMC refuses power commands. Its monitor can still succeed.

## When to ignore it

While you replace a device.

On a node, `diagnose` shows who stopped a device and when. However old that change is, hadoctor only reverts it
if you select or confirm the repair.

## Bad

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:vm-a;b:vm-b" meta target-role=Stopped
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b
location fence-a-not-on-a fence-a -inf: a
location fence-b-not-on-b fence-b -inf: b
property stonith-enabled=true
```

## Sources
daemons/fenced/pacemaker-fenced.c and fenced_commands.c of Pacemaker 2.1.5
"""

from hadoctor.defect import Intent, KeptFromRunning
from hadoctor.facts import Unknown
from hadoctor.finding import Finding, FindingKind, Fix, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.fencing_coverage import unusable_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import node, resources


@rule(
    "FEN008",
    severity=Severity.ERROR,
    covers=Condition.SWITCHED_OFF,
    causes=Condition.FENCING_BROKEN,
    advice="let the device run on a node other than its target",
)
def fence_devices_unusable(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    for board in fence_devices(pacemaker):
        if (level := board.read_only_level) and pacemaker.is_fencing_enabled is not False:
            yield Finding(
                f"fence device '{board.id}' is not allowed to control power with privlvl={level.value}",
                level.at,
                why="fencing with this device will always fail, even if its monitor succeeds",
                fix=guided("set privlvl=operator, and give the BMC user that privilege level"),
                about=(*resources(board.id), *map(node, sorted(board.targets or ()))),
            )
    conf = corosync if isinstance(corosync, Corosync) else None
    for device, bans, only_allowed_node in unusable_devices(pacemaker, conf):
        role = device.resource.meta("target-role") if device.disabled else None
        if role is not None:
            reason = "it is stopped (target-role)"
        elif only_allowed_node:
            reason = f"it fences '{only_allowed_node}', the only node that may use it"
        else:
            reason = "it is banned from all nodes"
        yield Finding(
            f"fence device '{device.id}' cannot be used: {reason}",
            device.resource.id_at,
            (Note(role.at, "here"),) if role else tuple(Note(at, "a ban") for at in bans),
            why=f"no device can fence {', '.join(sorted(device.targets))}"
            if device.targets and len(device.targets) < 5
            else "it cannot fence any node",
            fix=_start_fix(device.resource, role) if role else None,
            about=(*resources(device.id), *map(node, device.targets or ())),
            # This data tells repairs that the resource is not broken, but only prevented from running.
            data=KeptFromRunning(),
            intents=(Intent(role.pair.id, f"'{device.id}' stopped"),) if role else (),
            kind=FindingKind.ADVICE if role else None,
        )


def _start_fix(device: Resource, role: Setting) -> Fix:
    """Returns a fix that starts the device.

    It does not remove a target-role that also applies to other resources, such as that of a group or of
    rsc_defaults, because those would start too."""
    owner = next(
        (holder for holder in device.self_and_ancestors if holder.own_meta.get(role.name) == role),
        None,
    )
    if owner is None or not all(primitive.is_fencing for primitive in owner.primitives()):
        return fix("start the device: set target-role=Started on it")
    return fix("start the device: remove target-role", remove_pair(role))
