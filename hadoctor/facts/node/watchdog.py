"""Defines the facts about the watchdogs of a host."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, STATE, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as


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
