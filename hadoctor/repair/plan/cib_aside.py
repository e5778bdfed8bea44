"""The repair that sets a node's CIB aside, so that the node takes that of the cluster when it joins.

It is a job of its own, so that it serves every kind of join. Without ssh, only an empty CIB is offered: a
yes on each node could otherwise remove every copy of the resources.
"""

from __future__ import annotations

from hadoctor.command import instruction, sh
from hadoctor.repair.on_node.saved_cibs import EMPTY_CIB, PACEMAKER_FOLDER, SAVED_FOLDER
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.step import NO_EVENT, ClusterEvent, Disruption, Repair, Run

SET_ASIDE_BY_HAND = instruction(
    "", sh("systemctl stop pacemaker && mv {} /root/cib-aside", PACEMAKER_FOLDER)
)
STOP_PACEMAKER = Run(("systemctl", "stop", PACEMAKER), (ClusterEvent.STOP,), limit=1800.0)
ASIDE_FOLDER = f"{SAVED_FOLDER}/aside"
_INSTALL = ("install", "-o", "hacluster", "-g", "haclient", "-m")
# The whole folder moves, as Pacemaker would load a backup in place of cib.xml.
_MOVE = Run(("mv", "--backup=numbered", "-T", PACEMAKER_FOLDER, ASIDE_FOLDER), NO_EVENT)


def aside_repair(node: str, *, is_running: bool) -> Repair:
    """Leaves Pacemaker stopped. The next plan starts it, so an interruption cannot let the wrong CIB join."""
    steps = (
        *([STOP_PACEMAKER] if is_running else []),
        _MOVE,
        Run((*_INSTALL, "750", "-d", PACEMAKER_FOLDER), NO_EVENT),
        Run((*_INSTALL, "600", EMPTY_CIB, f"{PACEMAKER_FOLDER}/cib.xml"), NO_EVENT),
    )
    return Repair(f"set the CIB aside on {node}", (), steps, Disruption.RESTART, is_proposed=True)


def sets_cib_aside(work: object) -> bool:
    return isinstance(work, Repair) and _MOVE in work.steps
