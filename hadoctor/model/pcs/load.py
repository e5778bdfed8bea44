"""Loads pcs commands: the configuration that they leave behind."""

from __future__ import annotations

import re
from bisect import bisect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from posixpath import basename
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.cib.load import newest, number_of
from hadoctor.model.cib.schema import validate
from hadoctor.model.pcs.arguments import Conf, NotUnderstoodError
from hadoctor.model.pcs.catalogue import MisspeltError, handler
from hadoctor.model.pcs.cib import (
    Cib,
    OldForm,
    as_written,
    paired,
    rejected,
    with_later_definitions,
)
from hadoctor.model.pcs.commands.cluster import node
from hadoctor.model.refusal import MOST_REFUSALS, Refusal, Stage
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, commands
from hadoctor.target import DEFAULTS, Targets

_NODE_ATTRIBUTE = re.compile(r"#(?:uname|id|kind|is_dc|site-name|cluster-name|health[\w-]*)(?!\S)")


class Loaded(NamedTuple):
    commands: tuple[Invocation, ...]
    configuration: Element
    refusals: tuple[Refusal, ...]
    old_forms: tuple[OldForm, ...]
    elsewhere: tuple[Span, ...]
    not_understood: tuple[Unchecked, ...]
    unchecked: tuple[Unchecked, ...]
    confs: tuple[Conf, ...]
    excerpt: Conf | None
    targets: Targets
    undone: tuple[Undone, ...]
    understood: bool
    """Whether all commands that change the configuration were run."""


def load(source: Source, targets: Targets = DEFAULTS, conf: Conf | None = None) -> Loaded:
    """`old_forms` has those that the target rejects. If nobody has chosen one, the text is then read
    for the release that it was written for. `conf`: the corosync.conf that exists; the commands
    change it."""
    given = tuple(one for one in commands(source) if one.program.text == "pcs")
    loaded = _load(source, given, paired(targets), conf)
    old_forms = rejected(loaded.old_forms, loaded.targets.pcs)
    if conf is None and (older := as_written(old_forms, targets)):
        loaded = _load(source, given, older, None)
    return loaded._replace(old_forms=old_forms)


def _load(
    source: Source, given: tuple[Invocation, ...], targets: Targets, conf: Conf | None
) -> Loaded:
    cib = Cib(source, targets)
    cib.confs.written += [conf] if conf else []
    lost = undone(given)
    left_out = {one.at for one in lost}
    skipped, unreadable = [], []
    for one in given:
        try:
            if refusal := _cut_off(one):
                unreadable.append(refusal)
            elif one.at not in left_out and (found := handler(one)):
                found[0](cib, found[1])
        except MisspeltError as error:
            unreadable.append(Refusal(Stage.SYNTAX, error.why, error.at, near=error.near))
        except NotUnderstoodError as error:
            skipped.append(Unchecked(f"a command was not understood: {error.why}", error.at))
    _add_nodes(cib)
    # The commands have noted their unknown names, in their own words.
    schema = number_of(newest(targets.pacemaker))
    invalid = (one for one in validate(cib.configuration, schema) if not one.missing)
    refusals = [
        *unreadable,
        *with_later_definitions(cib, cib.notices.refusals),
        *islice(invalid, MOST_REFUSALS),
    ]
    refusals.sort(key=lambda one: (one.at.start, one.at.end))
    pushes = (Unchecked("the content of the pushed file", at) for at in foreign_pushes(given))
    return Loaded(
        given,
        cib.configuration,
        tuple(refusals),
        tuple(cib.notices.old_forms),
        tuple(cib.notices.elsewhere),
        tuple(skipped),
        (*cib.notices.unchecked, *pushes),
        tuple(cib.confs.written),
        cib.confs.excerpt,
        targets,
        tuple(lost),
        not skipped and not unreadable,
    )


def _cut_off(command: Invocation) -> Refusal | None:
    """A rule whose `#uname` the shell takes for a comment."""
    comment = command.last_comment
    found = comment and _NODE_ATTRIBUTE.match(comment.text)
    if not comment or not found or not any(word.text == "rule" for word in command.words):
        return None
    at = comment._replace(end=comment.start + found.end())
    message = f"the shell takes '{found[0]}' for the start of a comment"
    return Refusal(Stage.SYNTAX, message, at, f"\\{found[0]}")


def _add_nodes(cib: Cib) -> None:
    """Pacemaker adds those of corosync. Of several ways to set up a cluster, none is certain."""
    if len(cib.confs.written) == 1:
        for section in cib.confs.written[0].nodelist.sections:
            if name := section.settings.get("name") or section.settings.get("ring0_addr"):
                node(cib, name.value)


# Copies of the CIB in files: `cluster cib FILE`, `-f FILE` and `cluster cib-push FILE`.
#
# A CIB is known by the commands that made it. Pushing a file undoes those that reached the cluster
# after the file was copied. All others count in the order of the text, even if their file is never
# pushed: another script may do that.

_IN_CIB = ("acl", "alert", "constraint", "node", "property", "resource", "stonith", "tag")


class Undone(NamedTuple):
    """A command whose change is lost, and the push that does it."""

    at: Span
    push: Span


@dataclass(eq=False, repr=False)
class _History:
    """The last command, after a history that copies share."""

    last: Span
    before: _History | None


@dataclass
class _File:
    copied: bool = False
    """Whether the text shows where all of its content comes from."""
    history: _History | None = None
    unpushed: list[Span] = field(default_factory=list)


def undone(commands: Sequence[Invocation]) -> list[Undone]:
    cluster: _History | None = None
    files: dict[str, _File] = {}
    arrived: dict[Span, int] = {}
    pushes: list[Span] = []
    for command in commands:
        words = [word.text for word in command.words]
        # Scripts change folders, so only the name of a file counts.
        named = next((basename(word) for word in words[2:] if "=" not in word), "")
        own = file_of(command)
        new: list[Span] = []
        if words[:2] == ["cluster", "cib"] and named:
            files[named] = _File(own is None and _is_whole(words), cluster)
        elif words[:2] == ["cluster", "cib"]:
            files.clear()  # The output may be redirected to any of them.
        elif words[:2] == ["cluster", "cib-push"] and (file := files.get(named)):
            new, file.unpushed = file.unpushed, []
            # Pushing an unchanged copy is a guide's way back: the steps before it are still checked.
            if new and file.copied and _is_whole(words):
                arrived.update(dict.fromkeys(new, command.at.end))
                cluster, new = file.history, []
                pushes.append(command.at)
        elif own is not None and _changes_cib(command):
            file = files.setdefault(own, _File())
            file.history = _History(command.at, file.history)
            file.unpushed.append(command.at)
        elif _changes_cib(command):
            new = [command.at]
        for at in new:
            cluster = _History(at, cluster)
            arrived[at] = command.at.end
    kept = set(_commands(cluster))
    ends = [push.end for push in pushes]
    return [
        Undone(at, pushes[bisect(ends, when)]) for at, when in arrived.items() if at not in kept
    ]


def foreign_pushes(commands: Sequence[Invocation]) -> list[Span]:
    """The pushes of a file that no command has changed."""
    changed = set(map(file_of, commands))
    return [
        command.at
        for command in commands
        if [word.text for word in command.words[:2]] == ["cluster", "cib-push"]
        and changed.isdisjoint(basename(word.text) for word in command.words[2:])
    ]


def _is_whole(words: Sequence[str]) -> bool:
    """A section or a difference is merged with the rest."""
    return all(word == "scope=configuration" for word in words if "=" in word)


def file_of(command: Invocation) -> str | None:
    for name, option in command.options.items():
        if name.startswith("-f"):
            return basename(option.value.text if option.value else name[2:])
    return None


def _changes_cib(command: Invocation) -> bool:
    try:
        found = handler(command)
    except NotUnderstoodError:
        return False
    words = [word.text for word in command.words]
    if found is None or not found[1].words or words[0] not in _IN_CIB or words[1] == "sbd":
        return False
    return words[1] not in ("attribute", "utilization") or "=" in words[-1]


def _commands(history: _History | None) -> Iterator[Span]:
    while history is not None:
        yield history.last
        history = history.before
