"""# FEN055 one-machine-for-two-nodes

Two different nodes are fenced by powering off the same machine.

## Why

A management board, such as IPMI or iLO, controls one machine. So does one plug of a power switch, or one
instance of a hypervisor or cloud. If two nodes have the same one, fencing one of them powers off the other
and reports success. The failed node keeps running while its resources start elsewhere.

Boards with different ports or targets on one address are different machines. So are equal plugs of
different switches.

## When to ignore it

If both nodes are virtual machines on the host with that board, and are meant to go down together.

## Bad

```crm
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=b
```

## Good

```crm
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b
```

## Sources
* the meta-data of fence-agents 4.12
* Pacemaker Explained, "Fencing"
"""

from hadoctor.finding import Finding, Note, Reach, Severity, guided
from hadoctor.model.pacemaker.identities import shared_machines
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Trait, rule
from hadoctor.thing import node, resources


@rule(
    "FEN055",
    severity=Severity.ERROR,
    since="0.4",
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.CONTRADICTION,
)
def one_machine_for_two_nodes(pacemaker: Pacemaker) -> Findings:
    reported = set()
    for what, first, second in shared_machines(pacemaker):
        if second.setting.at in reported:
            continue
        reported.add(second.setting.at)
        is_one_device = first.device is second.device
        subject = (
            f"'{first.device.id}' uses"
            if is_one_device
            else f"'{first.device.id}' and '{second.device.id}' use"
        )
        yield Finding(
            f"{subject} {what} for both '{first.node}' and '{second.node}'",
            second.setting.at,
            () if is_one_device else (Note(first.setting.at, f"for '{first.node}'"),),
            why="fencing one of the nodes will power off the other, and the failed node will keep running",
            fix=guided("give each node the address or plug of its own machine"),
            about=(*resources(second.device.id), node(second.node)),
        )
