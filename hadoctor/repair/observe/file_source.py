"""Compares a file between nodes, and finds the node from which a rollout copies it."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.collect.probe.tasks.digests import KeySummary, key_summary
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import COROSYNC, TEXT_FILES, Install


def file_version(world: World, path: str, copy: str = "") -> object:
    """Returns a value that is equal for equal files, or None. If given, `copy` is read instead of `path`."""
    if path in TEXT_FILES:
        text = world.read(copy or path)
        return None if isinstance(text, Unknown) else text
    key = world.on_node(key_summary, copy or path)
    return None if isinstance(key, Unknown) or key == KeySummary() else key


def find_source(
    action: Install, sources: Iterable[str], access: NodeAccess, polled: ClusterStatus
) -> str | None:
    """Returns the first source on which corosync runs, and whose file is different."""
    current = {file_version(access.world(name), action.path) for name in action.nodes}
    for name in (name for name in sources if name in polled.running(COROSYNC)):
        version = file_version(access.world(name), action.path)
        if version is not None and {version} != current:
            return name
    return None
