"""The contents of the SBD disks: `sbd -d DISK dump` and `sbd -d DISK list`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import VARYING, Topic, compared

NAME_MAX = 63
"""The maximum length of a node's name in a slot, in bytes."""


class SbdSlot(NamedTuple):
    """The place on a disk where a node looks for messages."""

    node: str
    message: str
    """clear (none), test, reset, off, exit, crashdump …"""
    sender: str = ""


@compared("SBD disk {path}", slots=VARYING, uuid="UUID")
class SbdDisk(NamedTuple):
    """Times are in seconds, as in the header."""

    path: str
    trouble: str = ""
    """Why sbd cannot use it; everything else is then unknown."""
    uuid: str = ""
    """From the header: two paths with the same UUID are one disk."""
    watchdog: int = 0
    allocate: int = 0
    loop: int = 0
    msgwait: int = 0
    slots: tuple[SbdSlot, ...] | None = None
    """None if they cannot be read."""
    blank: bool = False
    """Whether it has no header: it was never initialized, or it was overwritten."""

    @property
    def times(self) -> dict[str, int]:
        """sbd expects the same times on all disks."""
        return {
            "watchdog": self.watchdog,
            "allocate": self.allocate,
            "loop": self.loop,
            "msgwait": self.msgwait,
        }

    def slot(self, node: str) -> SbdSlot | None:
        """sbd compares names without regard to upper and lower case."""
        wanted = node.lower()[:NAME_MAX]
        return next((one for one in self.slots or () if one.node.lower() == wanted), None)


@compared(topic=Topic.DAEMONS | Topic.RESOURCES)
class SbdDisks(NamedTuple):
    """The disks in the order of the SBD settings; empty if there are none."""

    disks: tuple[SbdDisk, ...] = ()

    def merged(self, later: SbdDisks) -> SbdDisks:
        return SbdDisks(tuple({one.path: one for one in (*self.disks, *later.disks)}.values()))

    @property
    def usable(self) -> tuple[SbdDisk, ...]:
        return tuple(one for one in self.disks if not one.trouble)

    @property
    def first(self) -> SbdDisk | None:
        """The disk whose times sbd uses: the first that it can read."""
        return next(iter(self.usable), None)

    @property
    def enough(self) -> bool:
        """Whether a node can be fenced with the usable disks: this needs more than half of them."""
        return 2 * len(self.usable) > len(self.disks)


class SbdSlots(NamedTuple):
    """Disks of which only the paths and slots need to be known."""

    disks: tuple[SbdDisk, ...]

    @staticmethod
    def derived(facts: Facts) -> SbdSlots | Unknown:
        found = facts.get(SbdDisks)
        return found if isinstance(found, Unknown) else SbdSlots(found.usable)


TO_FENCE = frozenset(("reset", "off", "crashdump"))
"""Messages that make a node go down within a second or two."""
LEFT = frozenset(("clear", "exit"))
"""The content of a node's slot after sbd has stopped normally."""
