"""Files that must be the same on all nodes of a cluster. No repair writes them: a node with a
different version can lose the others at its next start. The change becomes a procedure instead."""

from __future__ import annotations

import os

from hadoctor.facts import Facts
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import SAME_FILE
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import Repair, Run, Step, WriteFile
from hadoctor.repair.written_out import written_out

KEYS = ("/etc/corosync/authkey", "/etc/pacemaker/authkey")
PROXMOX = "/etc/pve/"
"""The file system that Proxmox VE shares between its nodes."""


def shared(facts: Facts) -> frozenset[str]:
    corosync = facts.get(Corosync)
    key = corosync.text("totem.keyfile") if isinstance(corosync, Corosync) else None
    return frozenset((CONF, *KEYS, *([os.path.normpath(key)] if key else ())))


def by_hand(repair: Repair, files: frozenset[str]) -> Procedure | None:
    """The procedure instead of a repair that writes one of the files; None if it writes none."""
    written = [path for step in repair.steps for path in _written(step)]
    if not any(path in files or path.startswith(PROXMOX) for path in written):
        return None
    lines = (
        "On one node:",
        *written_out(repair),
        "Compare the file with those on the other nodes. Then copy it to all of them.",
    )
    return Procedure(repair.title, repair.cures, SAME_FILE, lines)


def _written(step: Step) -> tuple[str, ...]:
    if isinstance(step, Run):
        return step.touches
    return (os.path.normpath(step.path),) if isinstance(step, WriteFile) else ()
