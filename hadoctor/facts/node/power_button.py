"""Defines the fact about what the power button of a host does: a fence device may press it instead of
cutting the power."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, compared
from hadoctor.facts.stored_names import stored_as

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
