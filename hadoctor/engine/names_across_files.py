"""Finds the names that a script or playbook misspells, if another text of the run defines them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cached_property

from hadoctor.collect.inputs.embedded.command_index import CommandIndex
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Certainty, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.target import Targets

_MIN_LENGTH = 5
"""Shorter names of unrelated clusters often differ by one letter."""
_MAX_SEARCHES = 100
"""Each search for a similar name takes time."""


class NamesAcrossFiles:
    """Compares the names that fragments leave undefined with those that the texts of a run define."""

    def __init__(self, items: Iterable[Subject | Input]) -> None:
        self._index = CommandIndex(part for part in with_parts(items) if isinstance(part, Subject))
        self._paths = {subject.input.path for subject in self._index.subjects}
        self._suggestions: dict[str, str] = {}

    def with_misspellings(self, item: Subject | Input) -> Subject | Input:
        """Returns the input, with an error instead of each undefined name that is misspelt."""
        if isinstance(item, Input) or item.certainty is not Certainty.FRAGMENT:
            return item
        return self._corrected(item) if len(self._paths) > 1 else item

    def _corrected(self, subject: Subject) -> Subject:
        facts, reread = subject.facts, subject.reread
        if isinstance(template := facts.get(Template), Template):
            readings = tuple(
                reading._replace(subject=self._corrected(reading.subject))
                for reading in template.readings
            )
            facts = facts.with_({Template: template._replace(readings=readings)})
        elif isinstance(file := facts.get(PacemakerFile), PacemakerFile) and (
            errors := {error.at: error for error in self._errors(file.undefined_names)}
        ):
            file = file._replace(
                refusals=(*file.refusals, *errors.values()),
                undefined_names=tuple(at for at in file.undefined_names if at not in errors),
                accepted=False,
            )
            facts = facts.with_({PacemakerFile: file})

        def read_again(targets: Targets) -> Subject | Input:
            again = reread(targets) if reread else subject
            return self._corrected(again) if isinstance(again, Subject) else again

        return subject._replace(
            facts=facts,
            parts=tuple(map(self._corrected, subject.parts)),
            reread=read_again if reread else None,
        )

    def _errors(self, undefined_names: Iterable[Span]) -> Iterator[ConfigRefusal]:
        for at in undefined_names:
            error = ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"unknown resource '{at.text}'",
                at,
                about=RefusalTopic.CONSTRAINT,
                suggestion=self._suggestion(at.text),
                is_undefined_name=True,
            )
            if not error.may_exist_in_cluster:
                yield error

    def _suggestion(self, name: str) -> str:
        """Returns the defined name that resembles one which no other text uses; empty if there is none."""
        if name not in self._suggestions and len(self._suggestions) < _MAX_SEARCHES:
            index = self._index
            users = (
                name in index.possible_commands[path].names for path in index.paths_naming(name)
            )
            if len(name) < _MIN_LENGTH or sum(users) != 1 or index.paths_declaring(name):
                return ""
            self._suggestions[name] = suggest(name, self._defined) or ""
        return self._suggestions.get(name, "")

    @cached_property
    def _defined(self) -> list[str]:
        scripts = (part for part in self._index.subjects if part.certainty is not Certainty.EXAMPLE)
        lists = map(self._index.commands_of, scripts)
        return sorted({name for commands in lists for name in commands.declared_names})
