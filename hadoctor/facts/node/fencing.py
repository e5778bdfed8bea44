"""Defines the facts about the devices and the history of Pacemaker's fencer, from `stonith_admin`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.plugs import PlugAnswer
from hadoctor.phrase import listed

FENCE_TEST = sh("hadoctor diagnose --all --probe-fencing")


class Coverage(NamedTuple):
    """The devices that the fencer of this node would use for a node."""

    node: str
    devices: tuple[str, ...]


@ignored_when_comparing_snapshots
class FenceDevices(NamedTuple):
    """The fence devices. `registered` lists those known to this node's fencer, even if they are not started
    here."""

    registered: tuple[str, ...] = ()
    coverage: tuple[Coverage, ...] = ()
    """The devices for each node that was asked about; empty if the fencer did not answer in time."""
    plugs: tuple[PlugAnswer, ...] | None = None
    """What the devices have answered on all examined nodes; None without --probe-fencing."""

    def has_none_for(self, node: str) -> bool:
        """Returns whether the fencer has answered that it has no device for a node."""
        return not self.registered or Coverage(node, ()) in self.coverage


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
    def is_confirmation(self) -> bool:
        """Returns whether a person has confirmed that the target is off, so that no device was used."""
        return self.delegate == "a human"

    @property
    def time(self) -> float | None:
        """Returns `completed`, such as 2026-11-25 04:33:23Z, in seconds since the epoch."""
        from datetime import datetime, timezone

        try:
            # Python 3.10 accepts neither a Z nor a blank before the offset, and only 3 or 6 decimals.
            iso_text = re.sub(r"\.\d+| (?=[+-])", "", self.completed.strip().replace("Z", "+00:00"))
            parsed = datetime.fromisoformat(iso_text)
        except ValueError:
            return None
        return (parsed if parsed.tzinfo else parsed.replace(tzinfo=timezone.utc)).timestamp()


@ignored_when_comparing_snapshots
class FenceHistory(NamedTuple):
    """The fencing events, newest first."""

    events: tuple[FenceEvent, ...] = ()

    @property
    def last_failures(self) -> dict[str, FenceEvent]:
        """Returns the latest finished attempt for each node for which it has failed."""
        ended = {event.target: event for event in self.events[::-1] if event.status != "pending"}
        return {target: event for target, event in ended.items() if event.status == "failed"}


def unfenced_nodes(cluster: ClusterState, history: FenceHistory | Unknown) -> list[str]:
    """Returns the nodes that the cluster must fence, and whose last fencing is known to have failed."""
    if isinstance(history, Unknown) or not cluster.fencing_enabled:
        return []
    failures = history.last_failures
    return [node.name for node in cluster.nodes if node.unclean and node.name in failures]


def blocked_recovery(nodes: Sequence[str]) -> str:
    """Returns what it means that these lost nodes cannot be fenced."""
    are = "are" if nodes[1:] else "is"
    until = f"until {listed(nodes)} {are} known to be off"
    return f"this blocks everything: no resource will be started or moved {until}"
