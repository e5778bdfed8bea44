"""Where each tool puts what. Bundles are recognised by their files, as people rename them."""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import split

from hadoctor.bundle.collected import Collected
from hadoctor.bundle.layouts import cluster_report, sos, supportconfig
from hadoctor.bundle.tree import Tree
from hadoctor.inputs.compression import UnpackError

FILES = (*sos.FILES, *cluster_report.FILES, *supportconfig.FILES)
LOGS = (*sos.LOGS, *cluster_report.LOGS, *supportconfig.LOGS)
"""Patterns for the ends of the paths that are needed."""
NODES_MAX = 128
TOGETHER = 900
"""Seconds within which two bundles are taken to show the same state."""


def collected(tree: Tree, path: str) -> Iterator[Collected]:
    """All nodes in the tree. `path`: where it was read from."""
    of_sos, of_suse, of_cluster = set(), set(), set()
    for name in tree.paths:
        top, within_sos, _ = f"/{name}".partition("/sos_commands/")
        folder, base = split(name)
        if within_sos:
            of_sos.add(top[1:])
        elif base == supportconfig.MARK:
            of_suse.add(folder)
        elif base in cluster_report.MARKS:
            of_cluster.add(folder)
    if len(of_sos) + len(of_suse) + len(of_cluster) > NODES_MAX:
        raise UnpackError(f"contains more than {NODES_MAX} nodes")
    yield from (sos.read(tree.below(top), f"{split(path)[1]}/{top}") for top in sorted(of_sos))
    outer = {top: supportconfig.read(tree.below(top)) for top in sorted(of_suse)}
    yield from outer.values()
    for top, name in map(split, sorted(of_cluster)):
        node = cluster_report.read(tree.below(top), name)
        # supportconfig includes any crm report of the last 30 days.
        around = outer.get(split(top)[0])
        if around is None or abs(around.taken - node.taken) <= TOGETHER:
            yield node
