"""# FEN004 two-node-fence-race

Two nodes without a delay that decides which one may fence the other first.

## Why

When two nodes lose contact, both are quorate (`two_node`) and both fence. Without a delay on one side both
can succeed, and both nodes are powered off. With a third vote only one side has quorum, so there is no race.

## When to ignore it

If a quorum device breaks the tie (the rule sees it in corosync.conf), or if the fence device serves one request
at a time.

## Bad

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a op monitor interval=60s
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b op monitor interval=60s
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a pcmk_delay_base=10s op monitor interval=60s
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b op monitor interval=60s
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Fencing": pcmk_delay_base, pcmk_delay_max; priority-fencing-delay
* votequorum(5): two_node
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Fix, Occurrence, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.edits import add_pair, fix
from hadoctor.model.pacemaker.fencing import (
    FenceDevice,
    has_two_nodes,
    priority_delay,
    racing_devices,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule("FEN004", severity=Severity.WARNING, finds=Condition.FENCE_RACE)
def two_node_fence_race(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    conf = corosync if isinstance(corosync, Corosync) else None
    if (
        not pacemaker.is_complete
        or pacemaker.is_fencing_enabled is not True
        or not has_two_nodes(pacemaker, conf)
    ):
        return
    devices = racing_devices(pacemaker)
    if not devices or any(device.may_delay for device in devices) or priority_delay(pacemaker):
        return
    if conf is not None and conf.votes.device:
        return
    certain = conf is not None
    yield Finding(
        "two nodes, but no fence device has a delay",
        devices[0].resource.id_at,
        tuple(Occurrence(device.resource.id_at, "this one, too") for device in devices[1:]),
        why="after a network split, the nodes will fence each other and both can go down"
        + ("" if certain else ", unless a quorum device breaks the tie"),
        severity=None if certain else Severity.INFO,
        fix=_delay_fix(devices),
    )


def _delay_fix(devices: list[FenceDevice]) -> Fix:
    if len(devices) > 1:
        title = "add pcmk_delay_base=10s to the device that fences the more important node"
        return guided(title)
    sets = [
        param_set
        for param_set in devices[0].resource.own_params.sets
        if param_set.first("rule") is None
    ]
    return fix(
        "add pcmk_delay_max=15s, a random delay",
        add_pair(sets[-1], "pcmk_delay_max", "15s") if sets else None,
    )
