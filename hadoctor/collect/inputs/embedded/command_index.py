"""The lists of commands of all files in a run, with an index of their names, as there can be thousands."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cached_property

from hadoctor.facts.script_commands import CommandList, ScriptCommand
from hadoctor.facts.subject import PACEMAKER, Certainty, Subject
from hadoctor.source import Source

_LINE = re.compile(r"\S.*")
_MAX_NAME_LENGTH = 200


class CommandIndex:
    """Says which files may define or change a resource. Nothing is read until it is asked for."""

    def __init__(self, subjects: Iterable[Subject]) -> None:
        self.subjects = [subject for subject in subjects if subject.scope == PACEMAKER]
        self._lists: dict[Source | None, CommandList] = {}

    def commands_of(self, subject: Subject) -> CommandList:
        if (source := subject.source) not in self._lists:
            from hadoctor.collect.inputs.embedded.script_parts import statements_in

            statements = statements_in(source) if source and subject.scope == PACEMAKER else ()
            self._lists[source] = CommandList(subject.commands or tuple(statements))
        return self._lists[source]

    @cached_property
    def possible_commands(self) -> dict[str, CommandList]:
        """For each path, its commands and the lines that were not read as commands. Prose, a variable or an
        unknown module may provide what seems to be missing, but never proves a mistake."""
        parts_by_path: dict[str, list[Subject]] = {}
        for subject in self.subjects:
            parts_by_path.setdefault(subject.input.path, []).append(subject)
        lists = {}
        for path, parts in parts_by_path.items():
            read = {command for part in parts for command in self.commands_of(part).commands}
            own = [command for command in read if command.at.source.name == path]
            lists[path] = CommandList((*own, *_unread_lines(parts[0], own)))
        return lists

    def paths_naming(self, name: str) -> set[str]:
        """Returns the files with this name, or one derived from it, such as `db-clone` for `db`."""
        return self._paths_by_stem.get(name, set())

    def paths_declaring(self, name: str) -> set[str]:
        lists = self.possible_commands
        return {path for path in self.paths_naming(name) if name in lists[path].declared_names}

    @cached_property
    def _paths_by_stem(self) -> dict[str, set[str]]:
        paths: dict[str, set[str]] = {}
        for path, commands in self.possible_commands.items():
            for name in commands.names:
                ends = re.finditer(r"[_.-]", name[:_MAX_NAME_LENGTH])
                for stem in (name, *(name[: end.start()] for end in ends)):
                    paths.setdefault(stem, set()).add(path)
        return paths


def _unread_lines(subject: Subject, commands: Iterable[ScriptCommand]) -> Iterator[ScriptCommand]:
    if subject.source is None:
        return
    file, position = subject.source.file, 0
    ranges = sorted((command.at.start, command.at.end) for command in commands)
    for start, end in (*ranges, (len(file.data), 0)):
        for line in _LINE.finditer(file.text, position, start):
            # In a guide, `#` may be a root prompt.
            if subject.certainty is Certainty.EXAMPLE or not line[0].startswith("#"):
                yield ScriptCommand(file.span(*line.span()), " ".join(line[0].split()))
        position = max(position, end)
