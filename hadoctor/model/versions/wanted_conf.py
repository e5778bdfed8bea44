"""Builds the corosync.conf that a cluster gets from a file, and says why hadoctor would not install it."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.corosync import Corosync
from hadoctor.model.mask import MASK
from hadoctor.model.reload import match_nodes
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.util.masks import replacement_key

INLINE_KEY = "totem.key"


def with_cluster_key(source: Source, actual: Corosync) -> Corosync:
    """Returns the file with the node's text for totem.key, if the file masks the key or has the same one.
    A node replaces its key with a digest before its file leaves it."""
    wanted = Corosync(parse(source, actual.target), actual.target)
    entry, present = wanted.entry(INLINE_KEY), actual.text(INLINE_KEY)
    if entry is None or not present or entry.text == present:
        return wanted
    stated = entry.text.encode()
    is_same = "*" not in present and replacement_key(stated) == present.encode()
    if entry.text != MASK and not is_same:
        return wanted
    start = entry.span.start
    data = source.data[:start] + source.data[start:].replace(stated, present.encode(), 1)
    return Corosync(parse(Source(source.name, data), actual.target), actual.target)


def conf_refusals(old: Corosync, new: Corosync) -> Iterator[FileRefusal]:
    """Yields why a change of corosync.conf is left to a person."""
    staying = {before.label: after.label for before, after in match_nodes(old, new).items()}
    same = {name for name in staying if staying[name] == name}
    joining, leaving = (
        [node.label for node in side.nodes if node.label not in same] for side in (new, old)
    )
    actual, stated = (side.text("totem.cluster_name") or "" for side in (old, new))
    if actual != stated:
        text = f"corosync.conf is for the cluster '{stated}', but this is '{actual}'"
        yield FileRefusal(Obstacle.OTHER_CLUSTER, text)
    elif joining and not same:
        present = listed(leaving) or "no nodelist"
        text = f"corosync.conf is for {listed(joining)}, but this cluster has {present}"
        yield FileRefusal(Obstacle.OTHER_CLUSTER, text)
    elif joining or leaving:
        events = [f"{listed(joining)} would join"] if joining else []
        events += [f"{listed(leaving)} would leave"] if leaving else []
        yield left_to_a_person(Obstacle.MEMBERSHIP, f"{' and '.join(events)} the cluster")
    elif old.entry(INLINE_KEY) or new.entry(INLINE_KEY):
        text = f"corosync.conf has its key in {INLINE_KEY}, and hadoctor does not copy such a file"
        yield left_to_a_person(Obstacle.UNSUPPORTED, text)


def left_to_a_person(obstacle: Obstacle, why: str) -> FileRefusal:
    way = "Follow the numbered steps for corosync.conf, which hadoctor plan shows too."
    return FileRefusal(obstacle, why, None, (way,), has_manual_steps=True)
