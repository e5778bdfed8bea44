"""What the power button of this host does: a fence device may press it instead of cutting the power."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, compared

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
