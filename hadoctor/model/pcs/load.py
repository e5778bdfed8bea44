"""Runs the pcs commands of a text on a model, and returns the configuration that they produce."""

from __future__ import annotations

import re
from bisect import bisect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from posixpath import basename
from typing import NamedTuple

from hadoctor.finding import Note, Unchecked
from hadoctor.model.cib.load import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.pcs.arguments import CorosyncConf, InvalidCommandError, NotUnderstoodError
from hadoctor.model.pcs.catalogue import find_handler, run_command
from hadoctor.model.pcs.cib import (
    Cib,
    OldForm,
    explain_later_definitions,
    match_releases,
    rejected_forms,
    targets_accepting,
)
from hadoctor.model.pcs.commands.cluster import ensure_node
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, parse_commands
from hadoctor.target import DEFAULT_TARGETS, Targets

_NODE_ATTRIBUTE = re.compile(r"#(?:uname|id|kind|is_dc|site-name|cluster-name|health[\w-]*)(?!\S)")
"""A built-in node attribute of Pacemaker's rules."""


class LoadedPcs(NamedTuple):
    """The result of running the pcs commands of a text.

    `refusals` are the errors for which pcs would reject a command, and `old_forms` the syntax that newer
    releases reject. `undefined_names` are names that a command changes but the text does not define.
    `unchecked` lists the commands whose effect the text does not show. `corosync_confs` holds the file of
    each `cluster setup`, and `corosync_excerpt` the options that are set without such a command.
    `overwritten_commands` lists the commands that a later `cib-push` overwrites."""

    commands: tuple[Invocation, ...]
    configuration: Element
    refusals: tuple[ConfigRefusal, ...]
    old_forms: tuple[OldForm, ...]
    undefined_names: tuple[Span, ...]
    not_understood: tuple[Unchecked, ...]
    """The commands that were skipped because hadoctor does not understand them."""
    unchecked: tuple[Unchecked, ...]
    corosync_confs: tuple[CorosyncConf, ...]
    corosync_excerpt: CorosyncConf | None
    targets: Targets
    """The releases that the commands were read for."""
    overwritten_commands: tuple[UndoneCommand, ...]
    is_fully_parsed: bool
    """Whether all commands that change the configuration were run."""


def load(
    source: Source, targets: Targets = DEFAULT_TARGETS, conf: CorosyncConf | None = None
) -> LoadedPcs:
    """Runs the pcs commands in `source`. `conf` is an existing corosync.conf for them to change.

    The result's `old_forms` holds the forms that the target release rejects. If there are any and the user
    has not chosen a release, the text is read again for the release that it was written for."""
    invocations = tuple(
        command for command in parse_commands(source) if command.program.text == "pcs"
    )
    loaded = _run_commands(source, invocations, match_releases(targets), conf)
    old_forms = rejected_forms(loaded.old_forms, loaded.targets.pcs)
    if conf is None and (older := targets_accepting(old_forms, targets)):
        loaded = _run_commands(source, invocations, older, None)
    return loaded._replace(old_forms=old_forms)


def _run_commands(
    source: Source, invocations: tuple[Invocation, ...], targets: Targets, conf: CorosyncConf | None
) -> LoadedPcs:
    cib = Cib(source, targets)
    cib.corosync_confs.files += [conf] if conf else []
    overwritten = find_undone(invocations)
    left_out = {change.at for change in overwritten}
    skipped, unreadable = [], []
    for command in invocations:
        try:
            if refusal := _check_cut_off_rule(command):
                unreadable.append(refusal)
            elif command.at not in left_out:
                run_command(cib, command)
        except InvalidCommandError as error:
            # Unless a word is misspelt, the error depends on the whole command. The note says so, and keeps
            # it from being reported if the command has a placeholder.
            is_early = error.is_valid_in_early_pcs
            effect = "later releases reject this" if is_early else "this command has no effect"
            notes = () if error.suggestion else (Note(command.at, effect),)
            refusal = ConfigRefusal(RefusalStage.SYNTAX, error.why, error.at, error.expected, notes)
            unreadable.append(
                refusal._replace(suggestion=error.suggestion, is_valid_in_early_pcs=is_early)
            )
        except NotUnderstoodError as error:
            skipped.append(Unchecked(f"a command was not understood: {error.why}", error.at))
    _add_nodes(cib)
    # The handlers have already reported unknown names, with messages of their own.
    schema = schema_version_text(newest_schema(targets.pacemaker))
    invalid = (
        error for error in validate(cib.configuration, schema) if not error.is_undefined_name
    )
    refusals = [
        *unreadable,
        *explain_later_definitions(cib, cib.notices.refusals),
        *islice(invalid, MAX_REFUSALS),
    ]
    refusals.sort(key=lambda error: (error.at.start, error.at.end))
    pushes = (
        Unchecked("the content of the pushed file", at)
        for at in pushes_of_unknown_files(invocations)
    )
    return LoadedPcs(
        invocations,
        cib.configuration,
        tuple(refusals),
        tuple(cib.notices.old_forms),
        tuple(cib.notices.undefined_names),
        tuple(skipped),
        (*cib.notices.unchecked, *pushes),
        tuple(cib.corosync_confs.files),
        cib.corosync_confs.excerpt,
        targets,
        tuple(overwritten),
        not skipped and not unreadable,
    )


def _check_cut_off_rule(command: Invocation) -> ConfigRefusal | None:
    """Returns an error if a POSIX shell cuts off a rule because it reads an attribute such as `#uname` as a
    comment."""
    comment = command.last_comment
    match = comment and _NODE_ATTRIBUTE.match(comment.text)
    if not comment or not match or not any(word.text == "rule" for word in command.words):
        return None
    at = comment._replace(end=comment.start + match.end())
    message = f"the shell takes '{match[0]}' for the start of a comment"
    return ConfigRefusal(RefusalStage.SYNTAX, message, at, f"\\{match[0]}")


def _add_nodes(cib: Cib) -> None:
    """Adds the nodes of corosync.conf to the CIB, as Pacemaker does. If the text shows several ways to set
    up a cluster, the nodes are uncertain and none are added."""
    if len(cib.corosync_confs.files) == 1:
        for section in cib.corosync_confs.files[0].nodelist.sections:
            if name := section.settings.get("name") or section.settings.get("ring0_addr"):
                ensure_node(cib, name.value)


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
