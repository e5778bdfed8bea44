"""Adds the related commands from the other task files of an Ansible role.

The task files of a role are one script. Each file is checked on its own account, with those commands of
the other files that concern the same things, so its findings are the same whichever files a run has."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from glob import escape, glob
from itertools import islice

from hadoctor.collect.inputs.embedded.ansible_tasks import (
    JINJA_TAG,
    Task,
    TaskCommand,
    equivalent_commands,
    file_tasks,
    with_loop_item,
    yaml_roots,
)
from hadoctor.collect.inputs.file_content import head_of
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import joined_text
from hadoctor.syntax.yaml import Scalar

MAX_ROLE_FILES = 200
_MAX_FILE_SIZE = 128 * 1024
_NAME = r"(?:\{\{[^{}]*\}\}|[\w.-])+"
_DEFINED_NAME = re.compile(
    rf"(?<![\w-])(?:create|primitive|(?:mod)?group(?: add)?|--group|clone|ms|promotable)\s+({_NAME})"
    rf"(?<!\bmeta)|(?<!\S)(ip=\S+)"
)
"""What other commands may refer to, or clash with: a new id (group 1), or an address (group 2)."""
_GLOBAL_SETTING = re.compile(r"(?:\bproperty|defaults)\s(?:[^\n]*?\s)?[\w-]+=")
"""A command that sets a property or default whose name is known."""
_CONSTRAINT = re.compile(r"\b(?:constraint|configure +(?:colocation|order|location))\s")


def with_role_commands(source: Source, own: list[TaskCommand]) -> list[TaskCommand]:
    """Returns the commands of a file with the related ones from other task files, in the order in which
    they run. Those keep only the conditions that do not also apply to this file."""
    everything = list(_Role(source, own).commands())
    if all(command.task.at.source is source for command in everything):
        return everything
    # Placeholders are compared without their blanks.
    texts = [
        re.sub(JINJA_TAG, lambda tag: "".join(tag[0].split()), text) for _, text, _ in everything
    ]
    defined_names = {
        _base_id(found[1] or found[2]) for text in texts for found in _DEFINED_NAME.finditer(text)
    }
    mentions = [
        {*map(_base_id, re.findall(rf"ip=\S+|{_NAME}", text))} & defined_names for text in texts
    ]
    settings = [
        set(re.findall(r"[\w-]+=", text) if _GLOBAL_SETTING.search(text) else ()) for text in texts
    ]
    chosen = {number for number, (*_, task) in enumerate(everything) if task.at.source is source}
    certain = {number for number, (*_, task) in enumerate(everything) if not task.conditions}
    # A command that may not run with this file could be an alternative to it. It is kept only if it may
    # add what seems to be missing here: a constraint, or another value for a setting, as when one file
    # turns fencing off and the next turns it on.
    candidates = certain | {number for number, text in enumerate(texts) if _CONSTRAINT.search(text)}
    own_settings = {name for number in chosen for name in settings[number]}
    related = set(chosen)
    while related:
        names = {name for number in related for name in mentions[number]}
        related = {number for number in candidates - chosen if names & mentions[number]}
        chosen |= related
    return [
        command
        for number, command in enumerate(everything)
        if number in chosen
        or settings[number] & own_settings
        or (settings[number] and number in certain)
    ]


def _base_id(name: str) -> str:
    return name.removesuffix("-clone").removesuffix("-master")


class _Role:
    """The task files of the role of `source`. Outside a role, those that it includes from its folder."""

    def __init__(self, source: Source, own: list[TaskCommand]) -> None:
        self._source, self._own, self._path = source, own, os.path.abspath(source.name)
        folder = re.fullmatch(r"(.*/tasks)/(?:[^/]+/){0,2}[^/]+", self._path)
        self._is_role = bool(folder)
        self._folder = folder[1] if folder else os.path.dirname(self._path)
        self._visited: set[str] = set()
        self._include_conditions: set[str] = set()
        """The conditions under which `source` is included."""

    def commands(self) -> Iterator[TaskCommand]:
        """Yields all commands in order. The files that no include names with certainty come last."""
        names = (
            glob(f"{escape(self._folder)}/*.y*ml") + glob(f"{escape(self._folder)}/*/*.y*ml")
            if self._is_role
            else []
        )
        mains = [name for name in names if os.path.splitext(name)[0] == f"{self._folder}/main"]
        ordered = [step for path in (*mains, self._path) for step in self._follow(path, ())]
        for path in sorted(names):
            ordered += self._follow(path, (Source(path, os.fsencode(path)).whole,))
        for (pieces, text, task), outer in ordered:
            if task.at.source is not self._source:
                others = (
                    at
                    for at in (*outer, *task.conditions)
                    if _condition(at) not in self._include_conditions
                )
                task = task._replace(conditions=tuple(others))
            yield TaskCommand(pieces, text, task)

    def _follow(
        self, path: str, conditions: tuple[Span, ...]
    ) -> Iterator[tuple[TaskCommand, tuple[Span, ...]]]:
        """Yields the commands of a file and of those that it includes, each with the conditions of its
        file. A file is read only once."""
        if path in self._visited or (len(self._visited) >= MAX_ROLE_FILES and path != self._path):
            return
        self._visited.add(path)
        found: Sequence[TaskCommand] = ()
        name = self._source.name
        if path == self._path:
            found, self._include_conditions = self._own, set(map(_condition, conditions))
        elif os.path.realpath(path).startswith(os.path.join(os.path.realpath(self._folder), "")):
            prefix = "./" if name.startswith("./") else ""
            shown = path if os.path.isabs(name) else prefix + os.path.relpath(path)
            with suppress(OSError):
                found = _stored_commands(shown, head_of(path, _MAX_FILE_SIZE))
        for command in found:
            if command.pieces:
                yield command, conditions
                continue
            inner = (*conditions, *command.task.conditions)
            for included in _included_names(command.task):
                # Ansible searches the folder of the including file, and then the role's.
                places = (
                    os.path.join(base, included) for base in (os.path.dirname(path), self._folder)
                )
                for place in islice(filter(os.path.isfile, places), 1):
                    yield from self._follow(os.path.normpath(place), inner)


def _condition(at: Span) -> str:
    return " ".join(at.text.split())


@lru_cache(maxsize=MAX_ROLE_FILES)
def _stored_commands(name: str, data: bytes) -> list[TaskCommand]:
    """Returns the commands of a file. Cached, as each file of a role reads the others."""
    is_relevant = re.search(rb"pcs|crm|pacemaker_|include|import_tasks", data)
    tasks = file_tasks(yaml_roots(Source(name, data))) if is_relevant else []
    return equivalent_commands(tasks, _MAX_FILE_SIZE) or []


def _included_names(task: Task) -> Iterator[str]:
    if isinstance(file := task.parameter("file") or task.value, Scalar):
        for item in task.items:
            name = re.sub(
                r"\A\{\{ *role_path *\}\}/tasks/", "", joined_text(with_loop_item(file, item))
            )
            yield from name.split()[:1]
