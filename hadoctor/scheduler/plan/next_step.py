"""Says how to make the change that `plan` has predicted for a cluster's files."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import Command, Instruction, sh
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.scheduler.plan.runs import RunKind

UPGRADE_SCHEMA = sh("cibadmin --upgrade --force")
_WAYS = {
    Obstacle.MEMBERSHIP: "Add or remove a node manually, as docs/nodes.md describes. Afterwards,"
    " hadoctor show files writes that change into your files.",
    Obstacle.OTHER_CLUSTER: "Check the files and the nodes that you have specified. Renaming a cluster is a"
    " manual change.",
}


def way_forward(refusal: FileRefusal) -> tuple[Instruction, ...]:
    """Returns what a user does about a refusal, unless the refusal has its own steps."""
    if refusal.obstacle is Obstacle.SCHEMA:
        condition = "If all nodes have the same version of Pacemaker"
        return (Instruction("upgrade the schema first", (UPGRADE_SCHEMA,), condition, "one node"),)
    return (Instruction(_WAYS[refusal.obstacle]),) if refusal.obstacle in _WAYS else ()


def run_steps(kind: RunKind) -> tuple[Instruction, ...]:
    """Returns how to make a change that `apply` does not take. hadoctor does not know the command."""
    what = "script" if kind is RunKind.SCRIPT else "playbook"
    return (Instruction(f"To make the change, run the {what}."),)


def apply_steps(
    command: Command | None, refusals: Sequence[FileRefusal]
) -> tuple[Instruction, ...]:
    """Returns the one command that applies the files, or else why hadoctor would not."""
    for refusal in refusals:
        text = " ".join(
            (f"hadoctor apply would refuse these files: {refusal.text}.", *refusal.way_forward)
        )
        return Instruction(text), *way_forward(refusal)
    return (Instruction("To apply the change", (command,)),) if command else ()
