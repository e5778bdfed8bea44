"""# FEN044 host-list-conflict

`pcmk_host_check` does not match the node list of a fence device, or its agent.

## Why

`pcmk_host_check` defaults to `static-list` if there is a list or map, otherwise to what the agent supports.
`static-list` without a list cannot fence any node. `dynamic-list` ignores the configured list, and an agent
without the action `list` cannot provide one.

## When to ignore it

Never: usually it is best to remove `pcmk_host_check`.

## Bad

```crm
primitive fence stonith:fence_virsh params pcmk_host_check=static-list op monitor interval=60s
```

## Good

```crm
primitive fence stonith:fence_virsh params pcmk_host_list="a b" op monitor interval=60s
```

## Sources
* daemons/fenced/fenced_commands.c of Pacemaker 2.1.5 and 3.0.2
* the meta-data of the agents, fence-agents 4.12
"""

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.fencing import FenceDevice, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Reach, Trait, rule


@rule(
    "FEN044", severity=Severity.WARNING, depends_only_on=Reach.STATEMENT, traits=Trait.CONTRADICTION
)
def host_list_conflict(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        yield from _check_device(device)


def _check_device(device: FenceDevice) -> Findings:
    check = device.param("pcmk_host_check")
    listed = device.param("pcmk_host_list") or device.param("pcmk_host_map")
    mode = device.host_check
    if mode == "static-list" and check is not None and listed is None:
        yield Finding(
            f"'{device.id}': pcmk_host_check={check.value} requires pcmk_host_list or pcmk_host_map",
            check.at,
            why="without a list, the device cannot fence any node",
            severity=Severity.ERROR,
        )
    elif mode == "dynamic-list" and check is not None and device.param("pcmk_host_list"):
        yield Finding(
            f"'{device.id}': pcmk_host_list has no effect with pcmk_host_check={check.value}",
            check.at,
            why="the fencer asks the agent for the list instead",
        )
    elif mode == "dynamic-list" and check is not None:
        agent = agent_metadata(device.resource)
        if agent is not None and all(action.name != "list" for action in agent.actions):
            yield Finding(
                f"'{device.id}': pcmk_host_check={check.value} requires the action list, which"
                f" {device.type} does not have",
                check.at,
                why="the fencer cannot find out which nodes the device can fence",
                kind=FindingKind.MISTAKE,
            )
