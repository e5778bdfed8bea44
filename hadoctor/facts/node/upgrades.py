"""Automatic package upgrades on the host."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, compared


@compared("automatic upgrades", whole=VARYING, program="program", excluded="exception for {}")
class Upgrades(NamedTuple):
    program: str = ""
    """unattended-upgrades, dnf-automatic …; empty if there are none."""
    timer: str = ""
    """The timer or cron job that starts it."""
    origin: str = ""
    """The command or file that it comes from."""
    line: str = ""
    excluded: tuple[str, ...] = ()
    """The cluster packages that it leaves alone."""
    packages: tuple[str, ...] = ()
    """The installed packages of the cluster."""
