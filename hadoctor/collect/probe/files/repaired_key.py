"""Finds out whether one of hadoctor's repairs has installed the present key file."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.tasks.digests import KeySummary, key_summary
from hadoctor.collect.probe.world import FileStat, World
from hadoctor.facts import Unknown

REPAIRS_FOLDER = "/var/lib/hadoctor/repairs"
ROLLOUTS_FOLDER = "/var/lib/hadoctor/rollouts"
RECORDS_MAX = 10


def is_from_repair(world: World, digest: str, written: float) -> bool:
    """Returns whether the key with this digest and mtime is the result of a repair or rollout."""
    for folder in _records_since(world, REPAIRS_FOLDER, written):
        entry = world.read(f"{folder}/entry.json")
        if isinstance(entry, bytes) and f'"after":"{digest}'.encode() in entry.replace(b" ", b""):
            return True
    for folder in _records_since(world, ROLLOUTS_FOLDER, written):
        if any(_stands_for_key(world, path, digest) for path in _paths_in(world, folder)):
            return True
    return False


def _stands_for_key(world: World, path: str, digest: str) -> bool:
    if path.endswith(".digest"):
        stored = world.read(path)
        return isinstance(stored, bytes) and stored.startswith(digest.encode())
    if path.endswith(".after"):
        # Up to 0.5, a rollout kept the key itself.
        key = world.on_node(key_summary, path)
        return isinstance(key, KeySummary) and key.digest == digest
    return False


def _records_since(world: World, parent: str, time: float) -> Iterator[str]:
    """Yields the folders of the first repairs that had not ended at this time."""
    folders = _paths_in(world, parent)
    # A rollout saves the old file just before it writes the new one.
    later = [
        folder
        for folder, stat in zip(folders, world.stats(folders), strict=True)
        if isinstance(stat, FileStat) and stat.modified >= time - 5
    ]
    yield from later[:RECORDS_MAX]


def _paths_in(world: World, folder: str) -> list[str]:
    names = world.names(folder)
    return [] if isinstance(names, Unknown) else [f"{folder}/{name}" for name in sorted(names)]
