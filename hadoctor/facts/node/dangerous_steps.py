"""Writes the manual steps that can destroy data or reset a node if somebody runs them at the wrong time.

Each function returns the condition, the warning and the commands together, so that no report can show a
command without the rest. No other module may contain these commands."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import Instructions, instruction, sh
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
