"""Looks for configurations that Pacemaker has discarded."""

from __future__ import annotations

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.discarded_cibs import CIB_FOLDER, DiscardedCib, DiscardedCibs
from hadoctor.source import Source

DISCARDED_PREFIX = "cib.auto."
"""The start of the names that Pacemaker gives to discarded files. Six random characters follow."""
DISCARDED_MAX = 4
"""Maximum number of files. Each discarded configuration has two, as its checksum is a separate file."""


def discarded_cibs(world: World) -> DiscardedCibs | Unknown:
    names = world.names(CIB_FOLDER)
    if isinstance(names, Unknown):
        return DiscardedCibs() if names.kind is Missing.NO_FILE else names
    dated = []
    for name in names:
        path = f"{CIB_FOLDER}/{name}"
        state = world.stat(path) if name.startswith(DISCARDED_PREFIX) else None
        if state is not None and not isinstance(state, Unknown) and state.kind == "file":
            dated.append((state.modified, path))
    files = []
    for modified, path in sorted(dated, reverse=True)[:DISCARDED_MAX]:
        data = world.read(path)
        if isinstance(data, Unknown):
            return data
        # Without resources, nothing was lost.
        if b"<primitive" in data:
            files.append(_read_discarded(path, modified, data))
    return DiscardedCibs(tuple(files))


def _read_discarded(path: str, modified: float, data: bytes) -> DiscardedCib:
    from hadoctor.syntax.xml import parse

    document = parse(Source(path, data))
    resources = (
        sum(element.tag == "primitive" for element in document.root.walk()) if document.root else 0
    )
    return DiscardedCib(path, modified, resources, document.complete)
