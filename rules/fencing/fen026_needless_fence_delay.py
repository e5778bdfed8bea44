"""# FEN026 needless-fence-delay

Fence devices wait although quorum decides who may fence.

## Why

A delay decides a race between two equal halves. With three or more nodes, or with a quorum device, only the
partition with quorum fences. Then the delay only makes every recovery slower.

## When to ignore it

If quorum is ignored, and for four or more nodes that can split into halves.

## Bad

```crm
node a
node b
node c
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y;c:z" pcmk_delay_max=30s op monitor interval=60s
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y" pcmk_delay_max=30s op monitor interval=60s
property stonith-enabled=true
```

## Sources
Pacemaker Explained, "Fencing"; the crm shell removes the delay when a third node joins
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("FEN026", severity=Severity.INFO)
def needless_fence_delay(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    conf = corosync if isinstance(corosync, Corosync) else None
    policy = pacemaker.property("no-quorum-policy")
    ignored = policy is not None and (policy.value or "").lower() == "ignore"
    if (
        not pacemaker.is_complete
        or ignored
        or pacemaker.properties.depends_on_rule("no-quorum-policy")
    ):
        return
    nodes = NodeNames(pacemaker, conf)
    has_qdevice = conf is not None and conf.votes.uses_votequorum and conf.votes.device
    odd_count = len(nodes.members) >= 3 and len(nodes.members) % 2 == 1
    if not nodes.knows_all_nodes or not (odd_count or has_qdevice):
        return
    settings = [
        device.delay
        for device in fence_devices(pacemaker)
        if device.delay is not None and not device.disabled
    ]
    if settings:
        why = "a quorum device" if has_qdevice else f"{len(nodes.members)} nodes"
        yield Finding(
            f"unnecessary {settings[0].name} '{settings[0].value}': with {why}, quorum decides who fences",
            settings[0].at,
            tuple(Occurrence(setting.at, "this one, too") for setting in settings[1:]),
            why="the delay slows down fencing, and therefore recovery",
            fix=fix("remove the delay", *(remove_pair(setting) for setting in settings)),
        )
