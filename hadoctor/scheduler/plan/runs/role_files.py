"""Decides which variables of the role `ha_cluster` belong to one cluster.

The inventory is never evaluated. If another file may add to the variables, the user has to name it."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.embedded.ansible_definitions import content_of
from hadoctor.collect.inputs.embedded.ansible_project import project_of, real_path
from hadoctor.collect.inputs.embedded.ansible_tasks import yaml_roots
from hadoctor.collect.inputs.embedded.ha_cluster import CIB_VARIABLES, ROLE_PREFIX
from hadoctor.scheduler.plan.runs import UnknownRunError
from hadoctor.source import Source
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, children_of

PRESENT, SHELL = f"{ROLE_PREFIX}cluster_present", f"{ROLE_PREFIX}pacemaker_shell"
_IDENTIFYING = {f"{ROLE_PREFIX}resource_primitives", f"{ROLE_PREFIX}cluster_name"}
"""Two files that both set one of these describe two clusters."""
_RELEVANT = {*CIB_VARIABLES, *_IDENTIFYING, PRESENT, SHELL}
_NOT_THE_USERS = re.compile(
    r"(?:^|/)(?:tests|molecule|examples?|meta)/|(?:^|[/.])ha_cluster/(?:defaults|tasks|vars)/"
)
"""The samples in a project, and the files of the role itself."""
_GROUP_FILE = re.compile(r"(.*/)group_vars/([^/]+?)(?:\.ya?ml|\.json|/.*)?")

Entries = dict[str, tuple[Scalar, Node]]


def role_mappings(source: Source) -> Iterator[YamlMapping]:
    """Yields the mappings of a file that set variables of the role."""
    if ROLE_PREFIX.encode() not in source.data or container_kind(source) != "playbook":
        return
    todo, seen = list(yaml_roots(source)), set()
    while todo:
        node = todo.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, YamlMapping) and not _RELEVANT.isdisjoint(node.entries):
            yield node
        else:
            todo += children_of(node)


def is_sample(path: str, folder: str) -> bool:
    """Returns whether a file in a directory is a sample, or belongs to the role itself."""
    return _NOT_THE_USERS.search(os.path.relpath(path, folder)) is not None


def merged_variables(files: Sequence[Source], *, are_named: bool) -> Entries:
    """Returns the variables in the files. Unless they `are_named` by the user, each group is a cluster.

    Raises UnknownRunError if they contradict each other, or if other files may have more."""
    groups = {_group_of(file.name) for file in files if not _is_shared(file.name)} - {None}
    if len(groups) > 1 and not are_named:
        why = "these are the variables of several groups; specify the files of one cluster"
        raise UnknownRunError(why, ", ".join(file.name for file in files))
    shared: Entries = {}
    own: Entries = {}
    for file in files:
        entries = shared if _is_shared(file.name) else own
        for mapping in role_mappings(file):
            for name in sorted(_RELEVANT.intersection(mapping.entries)):
                key, value = mapping.entries[name]
                first_key, first = entries.setdefault(name, (key, value))
                if content_of(first) != content_of(value):
                    other = f"{first_key.at.source.name}:{first_key.at.line}"
                    why = f"{name} has another value in {other}; specify the files of one cluster"
                    raise UnknownRunError(why, key.at)
    _refuse_further_files(files, shared | own)
    return shared | own


def _refuse_further_files(files: Sequence[Source], entries: Entries) -> None:
    if (project := project_of(files[0].name)) is None:
        return
    given = [real_path(file.name) for file in files]
    has_play = any(_has_hosts(file.data) for file in files)
    names_by_path: dict[str, set[str]] = {}
    for name in _RELEVANT:
        assignment = re.compile(rf"(?m)^[^#\n]*\b{name}[\"']? *(?::|=(?!=))".encode())
        for path in project.paths_with(name):
            if path not in given and assignment.search(project.texts[path]):
                names_by_path.setdefault(path, set()).add(name)
    for path, names in sorted(names_by_path.items()):
        if is_sample(path, project.root) or _is_in_other_inventory(path, given):
            continue
        # The variables of one playbook do not apply to another, and a loose copy applies to none.
        is_loaded = project.is_variables_file(path) or re.search(r"/tasks/|hosts|inventor", path)
        if not is_loaded and (has_play or not _has_hosts(project.texts[path])):
            continue
        is_same_group = _group_of(path) in set(map(_group_of, given)) - {None}
        if _is_shared(path):
            names = names - entries.keys()
        elif not is_same_group and names & _IDENTIFYING & entries.keys():
            continue
        for name in sorted(names & {*CIB_VARIABLES, PRESENT, SHELL}):
            why = f"this file sets {name}, and may belong to the same cluster; specify it too"
            raise UnknownRunError(why, os.path.relpath(path))


def _has_hosts(data: bytes) -> bool:
    return re.search(rb"(?m)^[ -]*hosts:", data) is not None


def _group_of(path: str) -> tuple[str, str] | None:
    """Returns the directory with `group_vars`, and the group for which a file has variables."""
    match = _GROUP_FILE.fullmatch(real_path(path))
    return (match[1], match[2]) if match else None


def _is_shared(path: str) -> bool:
    """Returns whether a file has values for all hosts, which any other file overrides."""
    group = _group_of(path)
    return group[1] == "all" if group else "/defaults/" in real_path(path)


def _is_in_other_inventory(path: str, given: Sequence[str]) -> bool:
    group = _group_of(path)
    folders = [own[0] for own in map(_group_of, given) if own]
    if group is None or not folders:
        return False
    return not any(group[0].startswith(own) or own.startswith(group[0]) for own in folders)
