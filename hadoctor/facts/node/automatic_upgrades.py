"""Defines the fact about automatic package upgrades on a host."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, compared


@compared(
    "automatic upgrades", other_fields=NOT_COMPARED, program="program", excluded="exception for {}"
)
class Upgrades(NamedTuple):
    program: str = ""
    """unattended-upgrades, dnf-automatic …; empty if there are none."""
    timer: str = ""
    """The timer or cron job that starts it."""
    origin: str = ""
    """The command or file that this information comes from."""
    line: str = ""
    """The line in `origin` that enables the upgrades."""
    excluded: tuple[str, ...] = ()
    """The cluster packages that are excluded from the upgrades."""
    packages: tuple[str, ...] = ()
    """The installed packages of the cluster."""
