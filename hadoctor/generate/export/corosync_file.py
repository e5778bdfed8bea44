"""Writes a node's corosync.conf with a mask for each secret, or updates an existing file."""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterator
from functools import partial

from hadoctor.generate.export.layout import arranged, indent_at, line_end_of, matched
from hadoctor.model.corosync import Corosync
from hadoctor.model.mask import MASK
from hadoctor.model.reload import find_changes
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import Pair, Section
from hadoctor.target import Target
from hadoctor.util.masks import Masks
from hadoctor.util.secret_values import corosync_key_places
from hadoctor.util.secrets import secret_places

_IDENTIFYING_KEYS = ("name", "nodeid", "ring0_addr", "linknumber", "ringnumber", "subsys")
"""The keys that tell sections of the same name apart."""


def corosync_text(cluster: Corosync, previous: bytes | None) -> bytes:
    """Returns the text of the file. `cluster` is corosync.conf as a node sends it: with stars for its
    secrets, and a digest for its key."""
    secrets = list(_secret_places(cluster))
    whole = _masked(cluster.source.data, 0, len(cluster.source.data), secrets)
    if previous is None:
        return whole
    old = _as_a_node_sends_it(previous, cluster.target)
    if not old.document.has_balanced_braces:
        return whole
    if _is_same(cluster, old):
        return previous
    updated = _Update(previous, cluster.source.data, secrets).body(
        old.document.root, cluster.document.root, 0, len(previous)
    )
    # Only the text of the node has the order of its nodes, which matters without IDs.
    return updated if _is_same(cluster, _as_a_node_sends_it(updated, cluster.target)) else whole


def _as_a_node_sends_it(data: bytes, target: Target) -> Corosync:
    """Masking keeps each position."""
    return Corosync(parse(Source("corosync.conf", Masks(()).text(data)), target), target)


def _is_same(cluster: Corosync, file: Corosync) -> bool:
    if any(problem.rejects_file for problem in file.document.problems):
        return False
    return all(
        change.old and change.new and change.new.text == MASK
        for change in find_changes(cluster, file)
    )


def _secret_places(conf: Corosync) -> Iterator[tuple[int, int]]:
    """Yields each value that has a secret as a whole, and the keys outside values, such as in a comment."""
    data = conf.source.data
    keys = list(corosync_key_places(data))
    hidden = [*keys, *secret_places(data), *(run.span() for run in re.finditer(rb"\*{3,}", data))]
    places, sections = list(keys), [conf.document.root]
    for section in sections:
        sections += (child for child in section.children if isinstance(child, Section))
        places += (
            (pair.value_start, pair.value_end)
            for pair in section.children
            if isinstance(pair, Pair)
            and any(start < pair.value_end and end > pair.value_start for start, end in hidden)
        )
    position = 0
    for start, end in sorted(places, key=lambda place: (place[0], -place[1])):
        if position <= start < end:
            position = end
            yield start, end


def _masked(data: bytes, start: int, end: int, secrets: list[tuple[int, int]]) -> bytes:
    pieces = []
    for first, last in secrets:
        if first < end and last > start:
            pieces += [data[start:first], MASK.encode()]
            start = last
    return b"".join((*pieces, data[start:end]))


def _name(item: Pair | Section) -> Hashable:
    return (Pair, item.key) if isinstance(item, Pair) else (Section, item.name)


def _identity(key: str, item: Pair | Section) -> Hashable:
    if isinstance(item, Pair):
        return None
    pairs = (child for child in item.children if isinstance(child, Pair) and child.key == key)
    return next(((item.name, pair.value) for pair in pairs), None)


_IDENTITIES: tuple[Callable[[Pair | Section], Hashable], ...] = (
    *(partial(_identity, key) for key in _IDENTIFYING_KEYS),
    _name,
)


def _end(item: Pair | Section) -> int:
    return item.end if isinstance(item, Pair) else item.close_end


class _Update:
    """Gives a file the settings of the cluster, and keeps its other lines."""

    def __init__(self, file: bytes, cluster: bytes, secrets: list[tuple[int, int]]) -> None:
        self._file = file
        self._cluster = cluster
        self._secrets = secrets

    def body(self, old: Section, new: Section, start: int, end: int) -> bytes:
        """Returns the new text for the lines within a section, which go from `start` to `end`."""
        olds, news = (
            [child for child in section.children if isinstance(child, Pair | Section)]
            for section in (old, new)
        )
        pieces = []
        for old_index, new_index in arranged(
            matched(olds, news, _IDENTITIES), len(olds), len(news)
        ):
            if old_index is not None:
                item = olds[old_index]
                pieces.append(self._file[start : item.start])
                start = _end(item)
                if new_index is not None:
                    pieces.append(self._updated(item, news[new_index]))
            elif new_index is not None:
                pieces.append(self._added(news[new_index], olds))
        line_end = line_end_of(self._file)
        lines = (piece if piece.endswith(b"\n") else piece + line_end for piece in pieces if piece)
        return b"".join((*lines, self._file[start:end]))

    def _updated(self, old: Pair | Section, new: Pair | Section) -> bytes:
        file = self._file
        if isinstance(old, Section) and isinstance(new, Section):
            body = self.body(old, new, old.end, old.close_start)
            return file[old.start : old.end] + body + file[old.close_start : old.close_end]
        assert isinstance(old, Pair)
        assert isinstance(new, Pair)
        if old.value in (MASK, new.value):
            return file[old.start : old.end]
        value = _masked(self._cluster, new.value_start, new.value_end, self._secrets)
        return file[old.start : old.value_start] + value + file[old.value_end : old.end]

    def _added(self, new: Pair | Section, siblings: list[Pair | Section]) -> bytes:
        def indent(data: bytes, item: Pair | Section) -> bytes:
            return indent_at(data, item.key_start if isinstance(item, Pair) else item.name_start)

        own = indent(self._cluster, new)
        wanted = indent(self._file, siblings[0]) if siblings else own
        lines = _masked(self._cluster, new.start, _end(new), self._secrets).splitlines()
        return b"".join(
            (line and wanted + line.removeprefix(own)) + line_end_of(self._file) for line in lines
        )
