"""# FEN018 sbd-msgwait

The timeouts in the headers of the SBD disks are wrong.

SBD uses the timeouts in the headers, not SBD_WATCHDOG_TIMEOUT. `sbd create` writes them and erases everything
else on the disk, so the cluster must be stopped on all nodes.
"""

from hadoctor.command import sh
from hadoctor.facts.node.sbd import SbdDisk
from hadoctor.facts.node.wording import evidence
from hadoctor.source import Span

WHY_RUNS_TWICE = (
    "a node may be considered fenced while it is still running, so its services could run twice"
)


def differing_timeouts(disk: SbdDisk, first: SbdDisk) -> list[str]:
    """Returns the names of the timeouts that differ between the two disks."""
    return [name for name, time in disk.timeouts.items() if time != first.timeouts[name]]


def timeout_evidence(disk: SbdDisk, name: str) -> Span:
    return evidence(sh("sbd -d {} dump", disk.path), f"Timeout ({name}) : {disk.timeouts[name]}")
