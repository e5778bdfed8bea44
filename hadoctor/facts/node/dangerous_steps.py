"""Writes the manual steps that can destroy data or reset a node if somebody runs them at the wrong time.

Each function returns the condition, the warning and the commands together, so that no report can show a
command without the rest. No other module may contain these commands."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import Instructions, in_order, instruction, one_of, sh
from hadoctor.phrase import listed

IF_FENCING_CANNOT_WORK = "if fencing cannot work"


def confirmation(nodes: Sequence[str], *, condition: str = "") -> Instructions:
    """Returns the step that tells the cluster that these nodes are off. The cluster does not check that.

    The nodes must always be powered off first. `condition` says when the step is needed at all."""
    warning = (
        f"power off {listed(nodes, len(nodes))} manually and verify the power state, because confirming"
        " a node that is still running can destroy shared data and lose the last writes of a primary"
    )
    commands = (sh("stonith_admin --confirm {}", node) for node in nodes)
    return instruction(f"{warning}; only then", *commands, condition=condition)


class HaPause(NamedTuple):
    """The steps around work that can take the quorum from nodes of Proxmox VE."""

    warning: str
    """Why the pause is needed. `begin` starts with it."""
    begin: Instructions
    end: Instructions


def ha_pause(where: str = "", *, is_several: bool = True, condition: str = "") -> HaPause:
    """Returns the steps that pause the HA manager of Proxmox VE, and those that resume it.

    `where` names the nodes, and `is_several` says that more than one takes part. Without `where`, the pause
    is for the whole cluster. Only then may HA be disarmed instead, because that affects all nodes.
    `condition` says when to begin, such as `Before corosync stops`."""
    nodes = where or "each node that has quorum"
    warning = "HA, or its watchdog resets a node that has no quorum"
    heading = f"{'pause' if condition else 'Pause'} {warning}."
    stops = in_order(
        sh("systemctl stop pve-ha-lrm"),
        instruction("", condition="When that has ended everywhere", node=nodes)
        if is_several
        else "",
        sh("systemctl stop pve-ha-crm"),
    )
    start = sh("systemctl start pve-ha-crm pve-ha-lrm")
    end = instruction("resume HA", start, condition="When the quorum is back", node=nodes)
    if where:
        begin = in_order(instruction(heading, condition=condition, node=where), stops)
        return HaPause(f"pause {warning}", begin, end)
    disarm = in_order(
        instruction(
            "disarm HA",
            sh("ha-manager crm-command disarm-ha freeze"),
            condition="if you have Proxmox VE 9.2 or later",
            node="one node",
        ),
        "Wait until the HA status shows that it is disarmed.",
    )
    arm = instruction(
        "arm it",
        sh("ha-manager crm-command arm-ha"),
        condition="If you have disarmed HA instead",
        node="one node",
    )
    ways = one_of(in_order(instruction("stop its services", node=nodes), stops), disarm)
    begin = in_order(instruction(heading, condition=condition), ways)
    return HaPause(f"pause {warning}", begin, in_order(end, arm))
