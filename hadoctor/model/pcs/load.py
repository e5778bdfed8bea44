"""Runs the pcs commands of a text on a model, and returns the configuration that they produce.

If an ID is created twice, the later definition is checked.
"""

from __future__ import annotations

import re
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Note, Unchecked
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.pcs.arguments import InvalidCommandError, NotUnderstoodError
from hadoctor.model.pcs.catalogue import is_ignored, run_command
from hadoctor.model.pcs.cib import Cib, OldForm, explain_later_definitions
from hadoctor.model.pcs.cib_copies import UndoneCommand, find_undone, pushes_of_unknown_files
from hadoctor.model.pcs.commands.properties import ensure_node
from hadoctor.model.pcs.corosync_conf import CorosyncConf
from hadoctor.model.pcs.releases import (
    match_releases,
    old_auth_forms,
    overruled_pcs,
    rejected_forms,
    targets_accepting,
)
from hadoctor.model.pcs.repeats import Repeat, find_repeats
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
    unread_commands: tuple[Span, ...]
    """The commands that were not run, as hadoctor or pcs does not understand them."""
    repeats: tuple[Repeat, ...]
    """The commands that pcs rejects, unless they are alternatives to an earlier one."""
    overruled_pcs: str = ""

    @property
    def is_fully_parsed(self) -> bool:
        """Returns whether all commands that change the configuration were run."""
        return not self.unread_commands


def load(
    source: Source, targets: Targets = DEFAULT_TARGETS, conf: CorosyncConf | None = None
) -> LoadedPcs:
    """Runs the pcs commands in `source`. `conf` is an existing corosync.conf for them to change.

    The result's `old_forms` holds the forms that the target release rejects. If `targets_accepting`
    finds an older release for them, the text is read again for that one."""
    invocations = tuple(
        command for command in parse_commands(source) if command.program.text == "pcs"
    )
    loaded = _run_commands(source, invocations, match_releases(targets), conf)
    forms = (*old_auth_forms(invocations, source), *loaded.old_forms)
    old_forms = rejected_forms(forms, loaded.targets.pcs)
    if conf is None and (older := targets_accepting(old_forms, targets, source)):
        loaded = _run_commands(source, invocations, older, None)
    else:
        loaded = loaded._replace(overruled_pcs=overruled_pcs(old_forms, targets, source))
    return loaded._replace(old_forms=old_forms)


def _run_commands(
    source: Source, invocations: tuple[Invocation, ...], targets: Targets, conf: CorosyncConf | None
) -> LoadedPcs:
    cib = Cib(source, targets)
    cib.corosync_confs.files += [conf] if conf else []
    overwritten = find_undone(invocations)
    left_out = {change.at for change in overwritten}
    skipped, unreadable, unread = [], [], []
    for command in invocations:
        try:
            if refusal := _check_cut_off_rule(command):
                unreadable.append(refusal)
                unread.append(command.at)
            elif command.at not in left_out:
                run_command(cib, command)
        except InvalidCommandError as error:
            unreadable.append(_refusal_of(error, command))
            meant = [
                error.suggestion if word.at == error.at else word.text for word in command.words
            ]
            if not is_ignored(meant):
                unread.append(command.at)
        except NotUnderstoodError as error:
            unread.append(command.at)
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
        commands=invocations,
        configuration=cib.configuration,
        refusals=tuple(refusals),
        old_forms=tuple(cib.notices.old_forms),
        undefined_names=tuple(cib.notices.undefined_names),
        not_understood=tuple(skipped),
        unchecked=(*cib.notices.unchecked, *pushes),
        corosync_confs=tuple(cib.corosync_confs.files),
        corosync_excerpt=cib.corosync_confs.excerpt,
        targets=targets,
        overwritten_commands=tuple(overwritten),
        unread_commands=tuple(unread),
        repeats=tuple(islice(find_repeats(cib, invocations), MAX_REFUSALS)),
    )


def _refusal_of(error: InvalidCommandError, command: Invocation) -> ConfigRefusal:
    is_early = error.is_valid_in_early_pcs
    effect = "later versions reject this" if is_early else "pcs rejects this command"
    is_misspelt = error.suggestion and not error.may_be_name
    return ConfigRefusal(
        RefusalStage.SYNTAX,
        error.why,
        error.at,
        error.expected,
        () if is_misspelt else (Note(command.at, effect),),
        suggestion=error.suggestion,
        is_valid_in_early_pcs=is_early,
        deciding_words=error.deciding_words or command.at,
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
