"""Finds what a file says outside its list of commands: in prose, variables, unknown modules and shortened
commands. Any of these may provide what seems to be missing."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.subject import Subject

_DEFINITION = (
    r"(?:\b(?:create|primitive|group(?: add)?|clone|ms|master|promotable|tag|rsc_template)\s+"
    r"""|\b(?:id|name)(?:=|:\s+))["']?"""
)
"""What comes before the name of a new resource, in any notation."""
_WORD = r"[^\W_]+"


def declared_names(text: str) -> list[str]:
    """Returns each word that may be the name of a new resource, as often as it occurs."""
    return re.findall(rf"(?={_DEFINITION}(\w[\w.-]*))", text)


def may_promote(subject: Subject, resource: str) -> bool:
    name = rf"{re.escape(resource)}(?![\w.-])"
    promotion = rf"\b(?:promotable|master|ms) +(?:\S+ +)?{name}|{name}.*\bpromotable\b"
    return re.search(promotion, file_text(subject)) is not None


def file_text(subject: Subject) -> str:
    return subject.source.file.text if subject.source else ""


class MentionIndex:
    """An index of files by their runs of letters and digits, as a folder can have thousands."""

    def __init__(self, subjects: list[Subject]) -> None:
        self._subjects = subjects
        self._by_word: dict[str, list[Subject]] = {}
        for subject in subjects:
            for word in set(re.findall(_WORD, file_text(subject))):
                self._by_word.setdefault(word, []).append(subject)

    def paths_naming(self, name: str) -> Iterator[str]:
        return self._paths_with(name, rf"(?<![\w-]){re.escape(name)}(?![^\W_])")

    def paths_declaring(self, name: str) -> Iterator[str]:
        return self._paths_with(name, rf"{_DEFINITION}{re.escape(name)}(?![\w.-])")

    def _paths_with(self, name: str, pattern: str) -> Iterator[str]:
        # Only the files with the rarest word of a name can have the whole name.
        lists = (self._by_word.get(word, []) for word in re.findall(_WORD, name))
        for subject in min(lists, key=len, default=self._subjects):
            if re.search(pattern, file_text(subject)):
                yield subject.input.path
