"""Defines the facts about the contents of the SBD disks, from `sbd -d DISK dump` and `sbd -d DISK list`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import NOT_COMPARED, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as

SLOT_NAME_MAX = 63
"""The maximum length of a node's name in a slot, in bytes."""


class SbdSlot(NamedTuple):
    """The place on a disk where a node looks for messages."""

    node: str
    message: str
    """clear (none), test, reset, off, exit, crashdump …"""
    sender: str = ""


@compared("SBD disk {path}", slots=NOT_COMPARED, uuid="UUID")
@stored_as(why_unusable="trouble")
class SbdDisk(NamedTuple):
    """The header and the slots of an SBD disk. The timeouts are in seconds."""

    path: str
    why_unusable: str = ""
    """Why sbd cannot use it; everything else is then unknown."""
    uuid: str = ""
    """The UUID in the header. Two paths with the same UUID are the same disk."""
    watchdog: int = 0
    allocate: int = 0
    loop: int = 0
    msgwait: int = 0
    slots: tuple[SbdSlot, ...] | None = None
    """None if they cannot be read."""
    blank: bool = False
    """Whether it has no header: it was never initialized, or it was overwritten."""

    @property
    def timeouts(self) -> dict[str, int]:
        """Returns the timeouts by name. sbd expects the same ones on all disks."""
        return {
            "watchdog": self.watchdog,
            "allocate": self.allocate,
            "loop": self.loop,
            "msgwait": self.msgwait,
        }

    def slot(self, node: str) -> SbdSlot | None:
        """Returns the slot of a node. Like sbd, it ignores the case of the name."""
        wanted = node.lower()[:SLOT_NAME_MAX]
        return next((slot for slot in self.slots or () if slot.node.lower() == wanted), None)


@compared(topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES)
class SbdDisks(NamedTuple):
    """The disks in the order of the SBD settings; empty if there are none."""

    disks: tuple[SbdDisk, ...] = ()

    def merged(self, later: SbdDisks) -> SbdDisks:
        """Combines the disks of two pasted outputs. For a disk that is in both, the later one wins."""
        return SbdDisks(tuple({disk.path: disk for disk in (*self.disks, *later.disks)}.values()))

    @property
    def usable(self) -> tuple[SbdDisk, ...]:
        return tuple(disk for disk in self.disks if not disk.why_unusable)

    @property
    def first_readable(self) -> SbdDisk | None:
        """Returns the disk whose timeouts sbd uses: the first that it can read."""
        return next(iter(self.usable), None)

    @property
    def has_usable_majority(self) -> bool:
        """Returns whether a node can be fenced with the usable disks: this needs more than half of them."""
        return 2 * len(self.usable) > len(self.disks)


class SbdSlots(NamedTuple):
    """The usable SBD disks, for rules that need only their paths and slots."""

    disks: tuple[SbdDisk, ...]

    @staticmethod
    def derived(facts: Facts) -> SbdSlots | Unknown:
        disks = facts.get(SbdDisks)
        return disks if isinstance(disks, Unknown) else SbdSlots(disks.usable)


FENCING_MESSAGES = frozenset(("reset", "off", "crashdump"))
"""Messages that make a node go down within a second or two."""
CLEAN_STOP_MESSAGES = frozenset(("clear", "exit"))
"""The content of a node's slot after sbd has stopped normally."""
