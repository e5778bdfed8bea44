"""Adds the related commands from the other task files of an Ansible role.

The task files of a role are one script. Each file is checked on its own account, with those commands of
the other files that concern the same things, so its findings are the same whichever files a run has."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property, lru_cache
from glob import escape, glob
from itertools import islice
from typing import NamedTuple

from hadoctor.collect.inputs.embedded.ansible_tasks import (
    JINJA_TAG,
    Task,
    TaskCommand,
    equivalent_commands,
    file_tasks,
    with_loop_item,
    yaml_roots,
)
from hadoctor.collect.inputs.embedded.ansible_variables import variables_of
from hadoctor.collect.inputs.file_content import head_of
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.facts.script_commands import Guard, Guards
from hadoctor.source import Source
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
    path = os.path.abspath(source.name)
    folder = _folder_of(source.name)
    script = read_once(_RoleScript, folder)
    if not script.is_valid_for(path, own):
        script = _RoleScript(folder, path, own)
    return script.related_to(path, own)


class _TaskFolder(NamedTuple):
    """The `tasks` folder of a role. Outside a role, the folder of a file, of which only the included files
    are read."""

    path: str
    is_role: bool
    name_prefix: str | None
    """What comes before the relative path in the name of a file; None if names are absolute."""


def _folder_of(name: str) -> _TaskFolder:
    path = os.path.abspath(name)
    role = re.fullmatch(r"(.*/tasks)/(?:[^/]+/){0,2}[^/]+", path)
    prefix = "./" if name.startswith("./") else ""
    return _TaskFolder(
        role[1] if role else os.path.dirname(path),
        bool(role),
        None if os.path.isabs(name) else prefix,
    )


class _RoleScript:
    """All commands of a role in order, with an index of what they name. The files that no include names
    with certainty come last, but first among them `own_path`, whose commands are `own`."""

    def __init__(
        self, folder: _TaskFolder, own_path: str = "", own: Sequence[TaskCommand] = ()
    ) -> None:
        self._folder, self._own_path, self._own = folder, own_path, own
        self._commands: list[TaskCommand] = []
        """Their conditions include those of their files."""
        self._numbers_by_path: dict[str, list[int]] = {}
        self._conditions_by_path: dict[str, Guards] = {}
        self._paths_with_includes: set[str] = set()
        names = (
            glob(f"{escape(folder.path)}/*.y*ml") + glob(f"{escape(folder.path)}/*/*.y*ml")
            if folder.is_role
            else []
        )
        mains = [name for name in names if os.path.splitext(name)[0] == f"{folder.path}/main"]
        for path in filter(None, (*mains, own_path)):
            self._follow(path, ())
        self._ordered_count = len(self._commands)
        self._include_conditions = dict(self._conditions_by_path)
        for path in sorted(names):
            self._follow(path, (Guard(path),))

    def is_valid_for(self, path: str, own: Sequence[TaskCommand]) -> bool:
        """Returns whether a script with these as the `own` commands would differ only in their position.
        The text in an editor may not be that of the file."""
        stored = [self._commands[number].text for number in self._numbers_by_path.get(path, ())]
        return (
            (path in self._conditions_by_path or len(self._conditions_by_path) < MAX_ROLE_FILES)
            and path not in self._paths_with_includes
            and all(command.pieces for command in own)
            and stored == [command.text for command in own]
        )

    def related_to(self, path: str, own: Sequence[TaskCommand]) -> list[TaskCommand]:
        """Returns the `own` commands of the file at `path`, with the related ones."""
        own_commands = (command for command in own if command.pieces)
        own_by_number = dict(zip(self._numbers_by_path.get(path, ()), own_commands, strict=True))
        if len(own_by_number) == len(self._commands):
            return list(own_by_number.values())
        shared = self._include_conditions.get(path, ())

        def command_at(number: int) -> TaskCommand:
            if number in own_by_number:
                return own_by_number[number]
            pieces, text, task = self._commands[number]
            others = tuple(guard for guard in task.conditions if guard not in shared)
            return TaskCommand(pieces, text, task._replace(conditions=others))

        def position(number: int) -> tuple[bool, int]:
            return number >= self._ordered_count and number not in own_by_number, number

        numbers = self._index.related_to(
            own_by_number, lambda number: not command_at(number).task.conditions
        )
        return [command_at(number) for number in sorted(numbers, key=position)]

    @cached_property
    def _index(self) -> _CommandIndex:
        return _CommandIndex(command.text for command in self._commands)

    def _follow(self, path: str, conditions: Guards) -> None:
        """Adds the commands of a file and of those that it includes. A file is read only once."""
        is_own, visited = path == self._own_path, self._conditions_by_path
        if path in visited or (len(visited) >= MAX_ROLE_FILES and not is_own):
            return
        visited[path] = conditions
        commands = self._own if is_own else read_once(_commands_in, self._folder, path)
        for pieces, text, task in commands:
            inner = (*conditions, *task.conditions)
            if pieces:
                self._numbers_by_path.setdefault(path, []).append(len(self._commands))
                self._commands.append(TaskCommand(pieces, text, task._replace(conditions=inner)))
                continue
            self._paths_with_includes.add(path)
            # Ansible searches the folder of the including file, and then the role's.
            bases = os.path.dirname(path), self._folder.path
            for included in _included_names(task):
                places = (os.path.join(base, included) for base in bases)
                for place in islice(filter(os.path.isfile, places), 1):
                    self._follow(os.path.normpath(place), inner)


class _CommandIndex:
    """The names and settings in the commands of a role. A command is known by its number."""

    def __init__(self, commands: Iterable[str]) -> None:
        # Placeholders are compared without their blanks.
        self._texts = [
            re.sub(JINJA_TAG, lambda tag: "".join(tag[0].split()), text) for text in commands
        ]
        defined_names = {
            _base_id(match[1] or match[2])
            for text in self._texts
            for match in _DEFINED_NAME.finditer(text)
        }
        self._mentions = [
            {*map(_base_id, re.findall(rf"ip=\S+|{_NAME}", text))} & defined_names
            for text in self._texts
        ]
        self._numbers_by_name: dict[str, list[int]] = {}
        for number, names in enumerate(self._mentions):
            for name in names:
                self._numbers_by_name.setdefault(name, []).append(number)
        self._settings = {
            number: set(re.findall(r"[\w-]+=", text))
            for number, text in enumerate(self._texts)
            if _GLOBAL_SETTING.search(text)
        }

    def related_to(self, own: Collection[int], is_certain: Callable[[int], bool]) -> set[int]:
        """Returns the `own` commands, and those that concern the same things.

        A command that may not run with them could be an alternative to them. It is kept only if it may add
        what seems to be missing: a constraint, or another value for a setting, as when one file turns fencing
        off and the next turns it on."""
        chosen, todo = set(own), list(own)
        seen_names: set[str] = set()
        while todo:
            names = self._mentions[todo.pop()] - seen_names
            seen_names |= names
            for number in {number for name in names for number in self._numbers_by_name[name]}:
                if number not in chosen and (
                    is_certain(number) or _CONSTRAINT.search(self._texts[number])
                ):
                    chosen.add(number)
                    todo.append(number)
        own_settings = {name for number in own for name in self._settings.get(number, ())}
        return chosen | {
            number
            for number, names in self._settings.items()
            if names & own_settings or is_certain(number)
        }


def _base_id(name: str) -> str:
    return name.removesuffix("-clone").removesuffix("-master")


def _commands_in(folder: _TaskFolder, path: str) -> Sequence[TaskCommand]:
    """Returns the commands of a file; none if it is outside the folder or cannot be read."""
    if os.path.realpath(path).startswith(os.path.join(os.path.realpath(folder.path), "")):
        name = path if folder.name_prefix is None else folder.name_prefix + os.path.relpath(path)
        with suppress(OSError):
            tasks = _stored_tasks(name, head_of(path, _MAX_FILE_SIZE))
            if tasks:
                # The files of the variables may have changed since the tasks were stored.
                variables_of(tasks[0].at.source).forget()
            return equivalent_commands(tasks, _MAX_FILE_SIZE, fills_variables=True) or []
    return ()


@lru_cache(maxsize=MAX_ROLE_FILES)
def _stored_tasks(name: str, data: bytes) -> list[Task]:
    """Returns the tasks of a file. Cached, as an editor checks a role after each change."""
    is_relevant = re.search(rb"pcs|crm|pacemaker_|include|import_tasks", data)
    return file_tasks(yaml_roots(Source(name, data))) if is_relevant else []


def _included_names(task: Task) -> Iterator[str]:
    if isinstance(file := task.parameter("file") or task.value, Scalar):
        for item in task.items:
            name = re.sub(
                r"\A\{\{ *role_path *\}\}/tasks/", "", joined_text(with_loop_item(file, item))
            )
            yield from name.split()[:1]
