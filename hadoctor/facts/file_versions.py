"""Groups nodes by their versions of corosync.conf and of the authkey, for the diagnosis and the repair."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TypeVar

from hadoctor.facts.node.files import FileState
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.setting_differences import differences

Node = TypeVar("Node")
File = TypeVar("File")


def has_syntax_error(file: CorosyncFile) -> bool:
    return bool(file.document.problems)


def group_by_conf(
    files: Mapping[Node, CorosyncFile],
    is_defective: Callable[[CorosyncFile], object] = has_syntax_error,
) -> list[tuple[Node, ...]]:
    """Returns the nodes of each version, in the given order. Comments, order and logging do not make a new
    version, but config_version does. A defective file only equals its exact copies."""

    def is_same(file: CorosyncFile, other: CorosyncFile) -> bool:
        return file.source.data == other.source.data or (
            isinstance(file, Corosync)
            and isinstance(other, Corosync)
            and config_version(file) == config_version(other)
            and not any(differences(Cluster((file, other))))
            and not (is_defective(file) or is_defective(other))
        )

    return _group(files, is_same)


def group_by_key(keys: Mapping[Node, FileState]) -> list[tuple[Node, ...]]:
    """Returns the nodes of each key, in the given order. Keys without a digest only differ by their size."""
    return _group(keys, lambda key, other: (key.size, key.digest) == (other.size, other.digest))


def config_version(file: CorosyncFile) -> int:
    return file.number("totem.config_version") or 0


def _group(
    files: Mapping[Node, File], is_same: Callable[[File, File], bool]
) -> list[tuple[Node, ...]]:
    groups: dict[Node, list[Node]] = {}
    for node, file in files.items():
        first = next((other for other in groups if is_same(file, files[other])), node)
        groups.setdefault(first, []).append(node)
    return [tuple(nodes) for nodes in groups.values()]
