"""The watchdogs in /sys/class/watchdog. None is opened, as this would arm it."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import STATE, VARYING, Topic, compared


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
        """Whether it is softdog, the kernel's software timer."""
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
