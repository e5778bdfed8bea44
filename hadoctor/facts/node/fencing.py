"""Facts about fencing: devices, history, SBD disks, watchdogs and the power button."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import STATE, VARYING, Topic, compared, varying

# Devices and history of the fencer: `stonith_admin`.


class Coverage(NamedTuple):
    """The devices that the fencer of this node would use for a node."""

    node: str
    devices: tuple[str, ...]


@varying
class FenceDevices(NamedTuple):
    """`registered`: the devices known to this fencer, even if they are not started here."""

    registered: tuple[str, ...] = ()
    coverage: tuple[Coverage, ...] = ()
    """For every node in question; empty if the fencer did not answer in time."""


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
    """As stonith_admin prints it; the text sorts by time."""
    reason: str = ""

    @property
    def took_down(self) -> bool:
        return self.status == "success" and self.action in ("reboot", "off")

    @property
    def time(self) -> float | None:
        """`completed`, such as 2026-11-25 04:33:23Z, in seconds since the epoch."""
        from datetime import datetime, timezone

        try:
            # Python 3.10 accepts neither a Z nor a blank before the offset, and only 3 or 6 decimals.
            plain = re.sub(r"\.\d+| (?=[+-])", "", self.completed.strip().replace("Z", "+00:00"))
            found = datetime.fromisoformat(plain)
        except ValueError:
            return None
        return (found if found.tzinfo else found.replace(tzinfo=timezone.utc)).timestamp()


@varying
class FenceHistory(NamedTuple):
    """Newest first."""

    events: tuple[FenceEvent, ...] = ()


# The contents of the SBD disks: `sbd -d DISK dump` and `sbd -d DISK list`.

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
        return tuple(disk for disk in self.disks if not disk.trouble)

    @property
    def first(self) -> SbdDisk | None:
        """The disk whose times sbd uses: the first that it can read."""
        return next(iter(self.usable), None)

    @property
    def enough(self) -> bool:
        """Returns whether a node can be fenced with the usable disks: this needs more than half of them."""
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


# The watchdogs in /sys/class/watchdog. None is opened, as this would arm it.


@compared("{name}", identity="driver", active=STATE, longest=VARYING)
class Watchdog(NamedTuple):
    """A device in /sys/class/watchdog. Times are in seconds; 0 if the driver does not report them."""

    name: str
    """watchdog0 …"""
    identity: str = ""
    active: bool | None = None
    """Whether it is armed; None if the driver does not report it."""
    timeout: int = 0
    longest: int = 0
    """max_timeout; 0 if there is no known limit."""

    @property
    def soft(self) -> bool:
        """Returns whether it is softdog, the kernel's software timer."""
        return self.identity == "Software Watchdog"


@compared(topic=Topic.DAEMONS)
class Watchdogs(NamedTuple):
    """Empty if the machine has none."""

    found: tuple[Watchdog, ...] = ()


@compared("softdog", at_boot="loaded at boot by", denied="denied by")
class Softdog(NamedTuple):
    """The kernel's software watchdog, and whether it will also be loaded after a reboot."""

    loaded: bool = False
    """As a module; a built-in driver is always available."""
    at_boot: str = ""
    """The file that loads it at boot; empty if there is none."""
    denied: str = ""
    """The file in modprobe.d that prevents this."""


# What the power button of this host does: a fence device may press it instead of cutting the power.

DEFAULT = "poweroff"
"""The default of HandlePowerKey, logind.conf(5)."""


@compared("power key", origin=VARYING, line=VARYING, active=VARYING, running=VARYING)
class PowerKey(NamedTuple):
    action: str = DEFAULT
    """HandlePowerKey: poweroff, reboot, ignore …"""
    origin: str = ""
    """The file that sets it; empty if none does."""
    line: str = ""
    active: bool = True
    """Whether systemd-logind, which handles the button, is running."""
    running: str = ""
    """The setting that it currently uses; empty if unknown. It only reads the files at its start or
    on SIGHUP."""
