"""Devices and history of the fencer: `stonith_admin`."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts.compared import varying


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
