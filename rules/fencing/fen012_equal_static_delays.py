"""# FEN012 equal-static-delays

Both nodes of a two-node cluster wait equally long before they fence.

## Why

A fixed delay decides a race only if it differs between the two sides. If both devices have the same delay, or
one device fences both nodes, both nodes wait and then both fence. A fixed delay is `pcmk_delay_base`, the agent's own
`delay`, or the sum of both.

## When to ignore it

If a quorum device breaks the tie.

## Bad

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a pcmk_delay_base=10s op monitor interval=60s
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b pcmk_delay_base=10 op monitor interval=60s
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
* Pacemaker Explained, "Fencing": pcmk_delay_base, pcmk_delay_max
* fencing.py of fence-agents: delay
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.fence_parameters import parse_delay_base
from hadoctor.model.pacemaker.fencing import (
    DELAY_PARAMETERS,
    FenceDevice,
    has_two_nodes,
    priority_delay,
    racing_devices,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Trait, rule


@rule("FEN012", severity=Severity.WARNING, traits=Trait.CONTRADICTION)
def equal_static_delays(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    conf = corosync if isinstance(corosync, Corosync) else None
    if (
        not pacemaker.is_complete
        or pacemaker.is_fencing_enabled is not True
        or not has_two_nodes(pacemaker, conf)
    ):
        return
    if priority_delay(pacemaker) or (conf is not None and conf.votes.device):
        return
    devices = racing_devices(pacemaker)
    delays_ms = {_fixed_delay(device) for device in devices}
    if len(delays_ms) != 1 or not devices or len(devices) > 2:
        return
    delay_ms = delays_ms.pop()
    target_sets = {frozenset(device.targets or ()) for device in devices}
    if len(devices) == 1 and devices[0].targets is not None and len(devices[0].targets) < 2:
        return  # FEN009 reports that the other node cannot be fenced.
    # Two devices compete only if each of them fences exactly one node, and not the same one.
    if not delay_ms or (
        len(devices) == 2
        and (len(target_sets) != 2 or any(len(targets) != 1 for targets in target_sets))
    ):
        return
    settings = [device.delay for device in devices if device.delay is not None]
    if not settings:
        return  # A delay below one second counts as none, which FEN004 reports.
    yield Finding(
        "both fence devices have the same delay"
        if len(devices) == 2
        else f"'{devices[0].id}' has the same delay for both nodes",
        settings[0].at,
        tuple(Occurrence(setting.at, "the same delay") for setting in settings[1:]),
        why="after a network split, both nodes will wait equally long and then fence each other at the same time",
        fix=fix(
            "keep the delay only on the device that fences the more important node"
            if len(devices) == 2
            else "use a random delay instead: pcmk_delay_max"
        ),
    )


def _fixed_delay(device: FenceDevice) -> int | None:
    """Returns the delay of the device in milliseconds, or None unless it is fixed and the same for all
    nodes."""
    if any(map(device.depends_on_rule, DELAY_PARAMETERS)):
        return None
    if values.interval(device.text("pcmk_delay_max") or "0", device.target):
        return None
    times = parse_delay_base(device.text("pcmk_delay_base") or "0").times
    # A time without a node applies to all nodes.
    if len(times) != 1 or times[0][0]:
        return None
    fencer_ms = values.interval(times[0][1], device.target)
    agent_seconds = values.integer(device.text("delay") or "0", device.target)
    return None if fencer_ms is None or agent_seconds is None else fencer_ms + 1000 * agent_seconds
