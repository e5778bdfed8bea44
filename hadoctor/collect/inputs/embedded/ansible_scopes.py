"""Finds the plays and tasks that use a file of an Ansible project, and so the variables that it can see."""

from __future__ import annotations

import os
import re
from collections.abc import Hashable, Iterator
from typing import NamedTuple

from hadoctor.collect.inputs.embedded.ansible_project import Project
from hadoctor.source import Source
from hadoctor.syntax.yaml import (
    Node,
    YamlError,
    YamlMapping,
    items_at,
    node_at,
    parse_documents,
    text_at,
)

_IN_ROLE = re.compile(r"(.*)/(?:tasks|handlers|templates|files|defaults|vars|meta)/")
_OF_HOSTS = re.compile(r"(?:^|/)(?:group|host)_vars/")
_SECTIONS = "pre_tasks tasks post_tasks handlers block rescue always".split()
_NAMES_A_FILE = (
    "include include_tasks import_tasks import_playbook include_vars vars_files template".split()
)
_NAMES_A_ROLE = ("include_role", "import_role", "roles", "dependencies")


class Use(NamedTuple):
    """A place that includes a file or a role."""

    name: str
    """The file or role, as it is written."""
    is_role: bool
    path: str
    offset: int
    conditions: tuple[str, ...]


class Scopes:
    """The plays and roles of a project, and what they include."""

    def __init__(self, project: Project) -> None:
        self._project = project
        self._roots_by_path: dict[str, list[Node]] = {}
        self._uses_by_path: dict[str, list[Use]] = {}
        self._index_by_path: dict[str, dict[str, list[Use]]] = {}

    def roots(self, path: str) -> list[Node]:
        if path not in self._roots_by_path:
            try:
                roots = parse_documents(Source(path, self._project.texts.get(path, b"")))
            except YamlError:
                roots = []
            self._roots_by_path[path] = roots
        return self._roots_by_path[path]

    def can_see(self, path: str, offset: int, value: Node) -> bool:
        """Returns whether a place shares a play or a role with the definition of a value."""
        defining = value.at.source.name
        relative = self._project.relative(defining)
        if _OF_HOSTS.search(relative):
            return True
        if play := self._play_at(defining, value.at.start):
            return play in self._around(path, offset)
        # A file of variables that nothing names may be loaded under a computed name.
        if "/roles/" not in f"/{relative}" and not self.uses_of(defining):
            return True
        return not self._around(defining, 0).isdisjoint(self._around(path, offset))

    def uses_of(self, path: str) -> list[Use]:
        """Returns the places that include a file or its role."""
        if path not in self._uses_by_path:
            self._uses_by_path[path] = self._find_uses(path)
        return self._uses_by_path[path]

    def _find_uses(self, path: str) -> list[Use]:
        # The commands in the variables of hosts are those that the role `ha_cluster` runs.
        if _OF_HOSTS.search(self._project.relative(path)):
            return self._uses_of_role("ha_cluster")
        role = self._role_of(path)
        uses = [
            use
            for use in self._uses_mentioning(os.path.basename(path))
            if not use.is_role and use.path != path and self._is_named_by(path, use)
        ]
        return uses or (self._uses_of_role(os.path.basename(role)) if role else [])

    def _is_named_by(self, path: str, use: Use) -> bool:
        end = re.sub(r".*(?:\.|\}\})/", "", use.name)
        is_near = self._role_of(use.path) in ("", self._role_of(path)) or "/" in end
        return is_near and path.endswith(f"/{end}")

    def _uses_of_role(self, name: str) -> list[Use]:
        return [use for use in self._uses_mentioning(name) if use.is_role]

    def _uses_mentioning(self, name: str) -> Iterator[Use]:
        """Yields the uses of the files or roles with this name, in any directory or collection."""
        word = max(re.split(r"\W", os.path.splitext(name)[0], flags=re.ASCII), key=len)
        encoded, texts = os.fsencode(name), self._project.texts
        for path in [path for path in self._project.paths_with(word) if encoded in texts[path]]:
            yield from self._index_of(path).get(name, ())

    def _index_of(self, path: str) -> dict[str, list[Use]]:
        """Returns what a file includes, by the last part of each name."""
        if path not in self._index_by_path:
            index = self._index_by_path[path] = {}
            roots = self.roots(path) if path.endswith((".yml", ".yaml")) else []
            for use in (use for root in roots for use in _uses_in(root, path, ())):
                name = os.path.basename(use.name.rstrip("/"))
                for key in {name, name.rpartition(".")[2] if use.is_role else name}:
                    index.setdefault(key, []).append(use)
        return self._index_by_path[path]

    def _role_of(self, path: str) -> str:
        """Returns the directory of a file's role; empty if it has none."""
        role = _IN_ROLE.match(f"/{self._project.relative(path)}")
        return self._project.root + role[1] if role else ""

    def _play_at(self, path: str, offset: int) -> tuple[str, int] | None:
        if b"hosts:" not in self._project.texts.get(path, b""):
            return None
        for play in (play for root in self.roots(path) for play in items_at(root)):
            if play.at.start <= offset < play.at.end and node_at(play, "hosts"):
                return path, play.at.start
        return None

    def _around(self, path: str, offset: int) -> set[Hashable]:
        """Returns the plays and roles that a place runs in."""
        found: set[Hashable] = set()
        seen, todo = set(), [(path, offset)]
        while todo:
            path, offset = todo.pop()
            if play := self._play_at(path, offset):
                found.add(play)
            elif path not in seen:
                seen.add(path)
                found.add(self._role_of(path) or path)
                todo += ((use.path, use.offset) for use in self.uses_of(path))
        return found


def _uses_in(steps: Node, path: str, outer: tuple[str, ...]) -> Iterator[Use]:
    """Yields what a list of plays or tasks includes. `outer` has the conditions of the list."""
    for step in items_at(steps):
        if not isinstance(step, YamlMapping):
            continue
        conditions = (*outer, *map(text_at, items_at(step, "when")))
        for written, (_, value) in step.entries.items():
            key = written.rpartition(".")[2]
            if key in _SECTIONS:
                yield from _uses_in(value, path, conditions)
            elif key in (*_NAMES_A_FILE, *_NAMES_A_ROLE):
                for item in items_at(value):
                    own = (*conditions, *map(text_at, items_at(item, "when")))
                    yield Use(_name_in(item), key in _NAMES_A_ROLE, path, step.at.start, own)


def _name_in(arguments: Node) -> str:
    """Returns the file or role that the arguments of an include name."""
    if isinstance(arguments, YamlMapping):
        names = (text_at(arguments, key) for key in ("role", "file", "src", "name"))
        return next(filter(None, names), "")
    text = re.sub(r"\{\{.*?\}\}", "{{}}", text_at(arguments))
    named = re.search(r"\b(?:file|src|name)=(\S+)", text)
    return named[1].strip("'\"") if named else text.partition(" ")[0]
