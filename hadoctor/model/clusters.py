"""Groups corosync.conf files by cluster.

To stay fast with many files, it finds equal values by dictionary look-ups, and never compares every
pair of files."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cached_property

from hadoctor.model import address
from hadoctor.model.address_claims import multicast_groups, node_addresses
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode

EXAMPLE_CLUSTER_NAMES = ("debian", "hacluster", "cluster", "mycluster", "my_cluster", "ha_cluster")
"""The cluster names of Debian's package, of the crm shell and of the usual guides."""
_EXAMPLE_NODE_NAME = r"(?i)(?:ha-?)?(?:node|n|host|server|vm|pcmk|pve)[-_]?(?:\d+|[a-c])"
"""Matches the node names of guides, such as node1, n2, ha-host-a and pve1."""


class Cluster:
    """The files that belong to one cluster, in the order of the input."""

    def __init__(self, files: Iterable[Corosync]) -> None:
        self.files = tuple(files)

    @property
    def name(self) -> str | None:
        entry = self.files[0].entry("totem.cluster_name")
        return (entry.span.text or None) if entry else None

    @property
    def label(self) -> str:
        return f"cluster '{self.name}'" if self.name else f"the cluster of {self.paths[0]}"

    @property
    def paths(self) -> tuple[str, ...]:
        return tuple(file.source.name for file in self.files)

    @cached_property
    def hosts(self) -> frozenset[tuple[str, str]]:
        """Returns all pairs of a node name and one of its addresses."""
        return frozenset(
            (node.label, entry.text)
            for file in self.files
            for node in file.nodes
            for entry in node.addresses.values()
        )


def group_by_cluster(files: Iterable[Corosync], hosts: Sequence[str] = ()) -> tuple[Cluster, ...]:
    """Returns the clusters of these files. Files of one cluster have the same cluster_name, and a common
    address or the same nodes.

    Many clusters keep the cluster name or node names of a guide, so such names alone do not join files whose
    IP addresses differ. `hosts` has the host name for each file if the files come from hosts that are
    examined together. Then such names do join files, as a different address more likely means an outdated
    file."""
    all_files = tuple(files)
    # A union-find forest over the indexes of the files: files with the same root are one cluster.
    parents = list(range(len(all_files)))
    # A file without a nodelist has only its cluster name as a grouping key, and a file without IP addresses
    # may have only its `_membership_key`. A complete file does not always yield these two keys, as they would
    # join unrelated clusters. So that an incomplete file still finds a cluster, each such key is assigned in
    # advance to one file with a nodelist.
    file_by_key: dict[Hashable, int] = {
        key: number
        for number, file in enumerate(all_files)
        if file.nodes
        for key in (file.text("totem.cluster_name"), _membership_key(file))
    }
    nodelist_keys = _nodelist_keys(all_files, hosts)
    for number, file in enumerate(all_files):
        for key in (*_grouping_keys(file, bool(hosts)), *nodelist_keys.get(number, ())):
            other_root, root = (
                _find_root(parents, file_by_key.setdefault(key, number)),
                _find_root(parents, number),
            )
            parents[max(other_root, root)] = min(other_root, root)
    files_by_root: dict[int, list[Corosync]] = {}
    for number, file in enumerate(all_files):
        files_by_root.setdefault(_find_root(parents, number), []).append(file)
    return tuple(Cluster(group) for group in files_by_root.values())


def _nodelist_keys(files: Sequence[Corosync], hosts: Sequence[str]) -> dict[int, list[Hashable]]:
    """Returns an extra grouping key, by file index, for the files of different hosts with the same
    nodelist.

    Such hosts are one cluster, whatever their files call it. But a host name that occurs twice indicates
    two clusters in separate networks, such as a copy for tests."""
    if not hosts:
        return {}
    files_by_nodelist: dict[Hashable, list[int]] = {}
    for number, file in enumerate(files):
        if len(file.nodes) > 1:
            files_by_nodelist.setdefault(
                frozenset(map(_label_and_addresses, file.nodes)), []
            ).append(number)
    return {
        number: [nodes]
        for nodes, numbers in files_by_nodelist.items()
        if len({hosts[number] for number in numbers if hosts[number]}) == len(numbers)
        for number in numbers
    }


def _find_root(parents: list[int], number: int) -> int:
    """Returns the root of an element in a union-find forest, and shortens the path to it."""
    while parents[number] != number:
        parents[number] = parents[parents[number]]
        number = parents[number]
    return number


def _grouping_keys(file: Corosync, examined_together: bool) -> Iterator[Hashable]:
    """Yields the grouping keys of a file. Files with a common key belong to one cluster."""
    name = file.text("totem.cluster_name") or ""
    if not file.nodes:
        if name:
            yield name
            return
        # Without a name and nodes, only the multicast group identifies the cluster.
        for group in multicast_groups(file):
            yield name, group.address, group.ports
        return
    has_example_names = name in EXAMPLE_CLUSTER_NAMES or all(
        re.fullmatch(_EXAMPLE_NODE_NAME, _node_name(node)) for node in file.nodes
    )
    if examined_together or not has_example_names or not any(node_addresses(file)):
        yield _membership_key(file)
    for node in file.nodes:
        for entry in node.addresses.values():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.IpLiteral):
                if not (parsed.loopback or parsed.unspecified):
                    yield name, parsed
            elif name:
                yield name, entry.text


def _membership_key(file: Corosync) -> Hashable:
    """Returns a grouping key from the cluster name and the nodes."""
    name = file.text("totem.cluster_name") or ""
    # Without a cluster name, node names are not enough: many clusters have a node1.
    return name, frozenset(map(_node_name if name else _label_and_addresses, file.nodes))


def _node_name(node: NodelistNode) -> str:
    """Returns the name of a node, or else its first address, or else the value of its first key."""
    return (node.name or node.addresses.get(0) or next(iter(node.keys.values()))).text


def _label_and_addresses(node: NodelistNode) -> tuple[str, tuple[str, ...]]:
    return node.label, tuple(entry.text for entry in node.addresses.values())
