"""The running units of clustered services, and whether systemd restarts them automatically."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import varying


class Restarting(NamedTuple):
    unit: str
    """Including `.service`."""
    restart: str
    """Restart=: always, on-failure …; never `no`."""
    path: str = ""
    """The unit's own file."""


@varying
class Restarts(NamedTuple):
    units: tuple[Restarting, ...] = ()
    """The running ones."""

    def get(self, unit: str) -> Restarting | None:
        return next((one for one in self.units if one.unit == unit), None)
