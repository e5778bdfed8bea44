"""Tracks the copies of the CIB in files: `cluster cib FILE`, `-f FILE` and `cluster cib-push FILE`.

Each CIB is represented by the commands that changed it. Pushing a file undoes the commands that
reached the cluster after the file was copied. All other commands apply in the order of the text, even
if their file is never pushed, because another script may push it."""

from __future__ import annotations

from bisect import bisect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from posixpath import basename
from typing import NamedTuple

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.catalogue import find_handler
from hadoctor.source import Span
from hadoctor.syntax.pcs import Invocation

_CIB_COMMANDS = ("acl", "alert", "constraint", "node", "property", "resource", "stonith", "tag")


class UndoneCommand(NamedTuple):
    """A command whose change is lost, and the `cib-push` that overwrites the change."""

    at: Span
    push: Span


@dataclass(eq=False, repr=False)
class _CibHistory:
    """The commands that changed a CIB, as a linked list with the latest first. Copies of a CIB share their
    earlier commands."""

    last: Span
    """The latest command."""
    before: _CibHistory | None
    """The commands before it."""


@dataclass
class _CibFile:
    """A copy of the CIB in a file."""

    copied: bool = False
    """Whether the file was copied from the cluster with the whole configuration, so that `history`
    describes all of its content."""
    history: _CibHistory | None = None
    unpushed: list[Span] = field(default_factory=list)
    """The commands that have changed the file since it was last pushed."""


def find_undone(commands: Sequence[Invocation]) -> list[UndoneCommand]:
    """Returns the commands whose changes a later `cib-push` overwrites."""
    cluster: _CibHistory | None = None
    files: dict[str, _CibFile] = {}
    # For each command, the offset in the text at which its change reached the cluster.
    arrived: dict[Span, int] = {}
    pushes: list[Span] = []
    for command in commands:
        words = [word.text for word in command.words]
        # Scripts change directories, so only the base name of a file is compared.
        file_name = next((basename(word) for word in words[2:] if "=" not in word), "")
        target_file = cib_file_name(command)
        applied: list[Span] = []
        if words[:2] == ["cluster", "cib"] and file_name:
            files[file_name] = _CibFile(target_file is None and _covers_whole_cib(words), cluster)
        elif words[:2] == ["cluster", "cib"]:
            files.clear()  # The output may be redirected to any of them.
        elif words[:2] == ["cluster", "cib-push"] and (file := files.get(file_name)):
            applied, file.unpushed = file.unpushed, []
            # Pushing a full copy replaces the history of the cluster. Guides also push an unchanged copy,
            # to show a rollback. That is ignored, so that the commands before it are still checked.
            if applied and file.copied and _covers_whole_cib(words):
                arrived.update(dict.fromkeys(applied, command.at.end))
                cluster, applied = file.history, []
                pushes.append(command.at)
        elif target_file is not None and _changes_cib(command):
            file = files.setdefault(target_file, _CibFile())
            file.history = _CibHistory(command.at, file.history)
            file.unpushed.append(command.at)
        elif _changes_cib(command):
            applied = [command.at]
        for at in applied:
            cluster = _CibHistory(at, cluster)
            arrived[at] = command.at.end
    kept = set(_walk_history(cluster))
    ends = [push.end for push in pushes]
    # A lost change was overwritten by the first push after it reached the cluster.
    return [
        UndoneCommand(at, pushes[bisect(ends, offset)])
        for at, offset in arrived.items()
        if at not in kept
    ]


def pushes_of_unknown_files(commands: Sequence[Invocation]) -> list[Span]:
    """Returns the `cib-push` commands for files that no command in the text has changed."""
    changed = set(map(cib_file_name, commands))
    return [
        command.at
        for command in commands
        if [word.text for word in command.words[:2]] == ["cluster", "cib-push"]
        and changed.isdisjoint(basename(word.text) for word in command.words[2:])
    ]


def _covers_whole_cib(words: Sequence[str]) -> bool:
    """Returns whether a `cib` or `cib-push` command covers the whole configuration. A single section or a
    diff is merged with the rest instead of replacing it."""
    return all(word == "scope=configuration" for word in words if "=" in word)


def cib_file_name(command: Invocation) -> str | None:
    """Returns the base name of the file in a command's `-f` option, or None."""
    for name, option in command.options.items():
        if name.startswith("-f"):
            return basename(option.value.text if option.value else name[2:])
    return None


def _changes_cib(command: Invocation) -> bool:
    try:
        handled = find_handler(command)
    except NotUnderstoodError:
        return False
    words = [word.text for word in command.words]
    # A command without arguments only shows something, and `stonith sbd` changes files instead of the CIB.
    if (
        handled is None
        or not handled[1].words
        or words[0] not in _CIB_COMMANDS
        or words[1] == "sbd"
    ):
        return False
    # These two subcommands only show the values unless they get `NAME=VALUE`.
    return words[1] not in ("attribute", "utilization") or "=" in words[-1]


def _walk_history(history: _CibHistory | None) -> Iterator[Span]:
    while history is not None:
        yield history.last
        history = history.before
