"""Finds the requests that the site has set, but that the settings in use lack. A node supplies no command,
so planned work cannot go on until the user names settings that have them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from hadoctor.collect.probe.tasks.request_entries import RequestEntry, request_entries
from hadoctor.engine.config import node_settings_path
from hadoctor.facts import Unknown
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import site_request_names
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.collect.probe.world import World
    from hadoctor.collect.snapshots import Snapshots

RequestEntries = tuple[RequestEntry, ...] | Unknown


def read_request_entries(world: World) -> RequestEntries:
    return world.on_node(request_entries, node_settings_path())


def skipped_requests(
    snapshots: Snapshots, on_nodes: Iterable[tuple[str, RequestEntries]], here: RequestEntries
) -> Iterator[str]:
    """Yields why requests would be skipped. `here` has those of the computer that runs hadoctor."""
    holders: dict[RequestEntry, list[str]] = {}
    for node, entries in sorted(on_nodes, key=lambda pair: pair[0]):
        if isinstance(entries, Unknown):
            yield f"the settings on {node} may define a health check: {entries.why}"
            continue
        for entry in entries:
            holders.setdefault(entry, []).append(node)
    if not isinstance(here, Unknown):
        for entry in here:
            holders.setdefault(entry, ["this computer"])
    for entry, nodes in holders.items():
        if entry.name not in site_request_names() and _may_apply(entry, snapshots):
            yield (
                f"{entry.path} on {listed(nodes)} defines the health check '{entry.name}', which"
                " is not in use. Pass settings on this computer that define it, with --config"
                " FILE"
            )


def _may_apply(entry: RequestEntry, snapshots: Snapshots) -> bool:
    """The clusters of a site may share one file, so an entry may be meant for another one."""
    facts = (member.facts.get(Pacemaker) for member in snapshots.members)
    cibs = [cib for cib in facts if isinstance(cib, Pacemaker)]
    if not (entry.resources and cibs):
        return True
    return any(id_ in cib.resources for cib in cibs for id_ in entry.resources)
