"""# FEN043 board-without-node

The fence device for a management board (BMC) does not specify which node it controls.

## Why

A management board (IPMI, iLO, DRAC) controls one machine. It reports its own status, whichever node it is asked
about. So without `pcmk_host_list` or `pcmk_host_map` the fencer uses it for **every** node, and fences the wrong
one.

## When to ignore it

If a fencing topology names the devices of each node: it determines which board is used.

## Bad

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 op monitor interval=60s
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 op monitor interval=60s
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a op monitor interval=60s
primitive fence-b stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=b op monitor interval=60s
property stonith-enabled=true
```

## Sources
* daemons/fenced/fenced_commands.c of Pacemaker 2.1.5 and 3.0.2
* the meta-data of the agents, fence-agents 4.12
"""

from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("FEN043", severity=Severity.ERROR)
def board_without_node(pacemaker: Pacemaker) -> Findings:
    # A board (such as IPMI) controls one machine. If pcmk_host_check is `status` or `none`, the fencer does
    # not limit the board to one node.
    boards = [
        device
        for device in fence_devices(pacemaker)
        if device.is_management_board
        and device.host_check in ("status", "none")
        and not device.disabled
    ]
    if boards and not pacemaker.fencing_levels and len(pacemaker.members) > 1:
        yield Finding(
            f"'{boards[0].id}' controls only one machine but does not specify which node that is",
            boards[0].resource.id_at,
            tuple(Occurrence(board.resource.id_at, "this one, too") for board in boards[1:]),
            why="the fencer will use this device for every node, and can reset the wrong machine",
            fix=fix("add pcmk_host_list with the name of that node"),
        )
