"""# RUN011 sbd-disk-unhealthy

SBD cannot fence a node over one of its shared disks, or does not start because of it.

SBD fences a node by writing a message into the node's slot on more than half of the disks. The node reads the slots of
the disks that it watches. When sbd starts, it creates the slot of its node on each of them.
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import SbdDisk, SbdSlot
from hadoctor.facts.node.wording import evidence
from hadoctor.source import Span


def own_slot_name(settings: SbdFile | Unknown, identity: Identity) -> str:
    """Returns the name of this node's slot."""
    if isinstance(settings, Unknown):
        return identity.hostname.lower()
    return settings.sbd.slot(identity.hostname)


def is_sbd_watching(stack: Stack) -> bool:
    """Returns whether sbd runs and has had time to read its disks. Pacemaker only starts after that."""
    return stack.sbd is not None and stack.pacemaker is not None


def sbd_list_evidence(disk: SbdDisk, slot: SbdSlot | None = None) -> Span:
    """Returns what sbd lists for a disk or a slot, as evidence."""
    line = f"{slot.node} {slot.message} {slot.sender}" if slot else ""
    return evidence(sh("sbd -d {} list", disk.path), line)
