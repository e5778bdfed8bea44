"""Finds the nodes in a bundle, and passes each to the reader for the tool that has collected it.

Bundles are recognised by the files in them, because people rename the archives."""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import split

from hadoctor.collect.bundle.collected_node import (
    CollectedNode,
)
from hadoctor.collect.bundle.crm_report import (
    CLUSTER_REPORT_FILES,
    CLUSTER_REPORT_LOGS,
    CLUSTER_REPORT_MARKERS,
    read_cluster_report,
)
from hadoctor.collect.bundle.sos_report import SOS_FILES, SOS_LOGS, read_sos
from hadoctor.collect.bundle.supportconfig import (
    SUPPORTCONFIG_FILES,
    SUPPORTCONFIG_LOGS,
    SUPPORTCONFIG_MARKER,
    read_supportconfig,
)
from hadoctor.collect.bundle.tree import FileTree
from hadoctor.collect.inputs.compression import UnpackError

FILE_PATTERNS = (*SOS_FILES, *CLUSTER_REPORT_FILES, *SUPPORTCONFIG_FILES)
LOG_PATTERNS = (*SOS_LOGS, *CLUSTER_REPORT_LOGS, *SUPPORTCONFIG_LOGS)
"""Patterns for the ends of the paths of the files and logs that are read from a bundle."""
NODES_MAX = 128
SAME_STATE_SECONDS = 900
"""Seconds within which two bundles are taken to show the same state."""


def find_nodes(tree: FileTree, path: str) -> Iterator[CollectedNode]:
    """Yields the data of each node in the tree. `path` is where the tree was read from."""
    sos_folders, supportconfig_folders, report_folders = set(), set(), set()
    for name in tree.paths:
        top, within_sos, _ = f"/{name}".partition("/sos_commands/")
        folder, base = split(name)
        if within_sos:
            sos_folders.add(top[1:])
        elif base == SUPPORTCONFIG_MARKER:
            supportconfig_folders.add(folder)
        elif base in CLUSTER_REPORT_MARKERS:
            report_folders.add(folder)
    if len(sos_folders) + len(supportconfig_folders) + len(report_folders) > NODES_MAX:
        raise UnpackError(f"contains more than {NODES_MAX} nodes")
    yield from (read_sos(tree.below(top), f"{split(path)[1]}/{top}") for top in sorted(sos_folders))
    supportconfigs = {
        top: read_supportconfig(tree.below(top)) for top in sorted(supportconfig_folders)
    }
    yield from supportconfigs.values()
    for top, name in map(split, sorted(report_folders)):
        node = read_cluster_report(tree.below(top), name)
        # supportconfig includes any crm report of the last 30 days, so the report is only used if both were
        # collected at about the same time.
        enclosing = supportconfigs.get(split(top)[0])
        if (
            enclosing is None
            or abs(enclosing.collected_at - node.collected_at) <= SAME_STATE_SECONDS
        ):
            yield node
