"""Defines the facts about the devices and the history of Pacemaker's fencer, from `stonith_admin`."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import NOT_COMPARED, STATE, SymptomTopic, compared, never_compared
from hadoctor.facts.stored_names import stored_as


class Coverage(NamedTuple):
    """The devices that the fencer of this node would use for a node."""

    node: str
    devices: tuple[str, ...]


@never_compared
class FenceDevices(NamedTuple):
    """The fence devices. `registered` lists those known to this node's fencer, even if they are not started
    here."""

    registered: tuple[str, ...] = ()
    coverage: tuple[Coverage, ...] = ()
    """The devices for each node that was asked about; empty if the fencer did not answer in time."""


class FenceEvent(NamedTuple):
    target: str
    action: str
    """reboot, off or on."""
    status: str
    """success, failed or pending."""
    delegate: str = ""
    """The node that executed it."""
    client: str = ""
    """The client that requested it, e.g. stonith_admin.1889."""
    completed: str = ""
    """The time of completion as stonith_admin prints it. The text sorts by time."""
    reason: str = ""
    """Why it failed."""

    @property
    def took_down(self) -> bool:
        """Returns whether the target was successfully rebooted or powered off."""
        return self.status == "success" and self.action in ("reboot", "off")

    @property
    def time(self) -> float | None:
        """Returns `completed`, such as 2026-11-25 04:33:23Z, in seconds since the epoch."""
        from datetime import datetime, timezone

        try:
            # Python 3.10 accepts neither a Z nor a blank before the offset, and only 3 or 6 decimals.
            iso_text = re.sub(
                r"\.\d+| (?=[+-])", "", self.completed.strip().replace("Z", "+00:00")
            )
            parsed = datetime.fromisoformat(iso_text)
        except ValueError:
            return None
        return (parsed if parsed.tzinfo else parsed.replace(tzinfo=timezone.utc)).timestamp()


@never_compared
class FenceHistory(NamedTuple):
    """The fencing events, newest first."""

    events: tuple[FenceEvent, ...] = ()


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


@compared("{name}", identity="driver", active=STATE, max_timeout=NOT_COMPARED)
@stored_as(max_timeout="longest")
class Watchdog(NamedTuple):
    """A device in /sys/class/watchdog. Times are in seconds; 0 if the driver does not report them."""

    name: str
    """watchdog0 …"""
    identity: str = ""
    active: bool | None = None
    """Whether it is armed; None if the driver does not report it."""
    timeout: int = 0
    max_timeout: int = 0
    """The longest timeout that it supports; 0 if there is no known limit."""

    @property
    def is_softdog(self) -> bool:
        """Returns whether it is softdog, the kernel's software timer."""
        return self.identity == "Software Watchdog"


@compared(topic=SymptomTopic.DAEMONS)
@stored_as(devices="found")
class Watchdogs(NamedTuple):
    """The watchdog devices; empty if the machine has none."""

    devices: tuple[Watchdog, ...] = ()


@compared("softdog", loaded_at_boot_by="loaded at boot by", denied_by="denied by")
@stored_as(denied_by="denied", loaded_at_boot_by="at_boot")
class Softdog(NamedTuple):
    """The kernel's software watchdog, and whether it will also be loaded after a reboot."""

    loaded: bool = False
    """Whether the module is loaded. A built-in driver is always available."""
    loaded_at_boot_by: str = ""
    """The file that loads it at boot; empty if there is none."""
    denied_by: str = ""
    """The file in modprobe.d that prevents loading it."""


DEFAULT_POWER_KEY_ACTION = "poweroff"
"""The default of HandlePowerKey, logind.conf(5)."""


@compared(
    "power key",
    origin=NOT_COMPARED,
    line=NOT_COMPARED,
    logind_active=NOT_COMPARED,
    running_action=NOT_COMPARED,
)
@stored_as(logind_active="active", running_action="running")
class PowerKey(NamedTuple):
    action: str = DEFAULT_POWER_KEY_ACTION
    """HandlePowerKey: poweroff, reboot, ignore …"""
    origin: str = ""
    """The file that sets it; empty if none does."""
    line: str = ""
    """The line of that file."""
    logind_active: bool = True
    """Whether systemd-logind, which handles the button, is running."""
    running_action: str = ""
    """The setting that systemd-logind currently uses; empty if unknown. It reads its files only at its
    start or on SIGHUP."""
