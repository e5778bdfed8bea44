"""Reads a proposed change, and decides whether its text replaces the configuration or is applied to it."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.notations import CIB, CRM
from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject
from hadoctor.facts.templates import Template
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.scheduler.plan.pacemaker import LoadMode
from hadoctor.scheduler.plan.pacemaker.commands import Commands, read_commands
from hadoctor.source import Source
from hadoctor.syntax.element import Element

if TYPE_CHECKING:
    from hadoctor.scheduler.plan.runs.completion import CompletedRun

_CRM_BATCH_COMMAND = (
    r"(?m)^[ \t]*(?:(?:resource|node) (?:start|stop|restart|move|ban|clear|cleanup|standby|online) \S"
    r"|(?:configure )?(?:delete|rename|modgroup|set) [\w.-]+(?: |$)|configure\b|commit$)"
)
"""Matches a line that shows a text to be commands for the crm shell, and not a configuration."""


class ConfigurationText(NamedTuple):
    """A Pacemaker configuration, as `hadoctor check` reads it."""

    pacemaker: Pacemaker
    file: PacemakerFile
    is_template: bool = False


class ProposedChange(NamedTuple):
    """The proposed change: a configuration, commands, or both."""

    text: ConfigurationText | None
    commands: Commands | Source | None
    """The commands of a script, a document or a playbook; or input for the crm shell."""
    corosync_predicted_separately: bool = False
    corosync: Corosync | None = None
    """The new corosync.conf, if the change also edits the votes or the nodes there."""
    conf_beside: Corosync | None = None
    """The corosync.conf among the same cluster's files, even if it is unchanged."""
    run: CompletedRun | None = None
    """The run that builds `text`, if the user makes the change with Ansible or a script."""


def read_change(
    source: Source, texts: Sequence[ConfigurationText], *, corosync_predicted_separately: bool
) -> ProposedChange | None:
    """Returns the change in a source, or None if it has nothing for Pacemaker.

    `texts` are the configurations in the source."""
    text = texts[0] if texts else None
    script: Commands | Source | None = read_commands(
        source, any_script=not (text or corosync_predicted_separately)
    )
    if script is None and (text is None or text.file.notation == CRM):
        is_batch = re.search(_CRM_BATCH_COMMAND, source.text) or (
            text and text.file.pasted_session_at
        )
        script = source if is_batch and (text or not corosync_predicted_separately) else None
    return ProposedChange(text, script, corosync_predicted_separately) if text or script else None


def configuration_text(subject: Subject) -> ConfigurationText | None:
    pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(pacemaker, Unknown) or isinstance(file, Unknown):
        return None
    return ConfigurationText(pacemaker, file, isinstance(subject.facts.get(Template), Template))


def choose_mode(change: ProposedChange, old: ConfigurationText) -> LoadMode:
    """Returns how to apply a change whose mode the user has not chosen.

    A text that lists most of the resources is taken for the whole configuration. In case of doubt the mode
    is REPLACE, the more cautious one, as it predicts more stops."""
    if change.commands or change.text is None:
        return LoadMode.COMMANDS
    new, file, _ = change.text
    if file.notation == CIB:
        return LoadMode.REPLACE if not is_generated_wrapper(new.configuration) else LoadMode.UPDATE
    # A text that may have further statements, or that refers to names it does not define, is only a part.
    if HiddenParts.STATEMENTS in new.hidden_parts or file.undefined_names:
        return LoadMode.UPDATE
    if file.notation != CRM or (new.is_complete and new.nodes and new.primitives):
        return LoadMode.REPLACE
    return LoadMode.REPLACE if is_new_version(change.text, old) else LoadMode.UPDATE


def is_new_version(text: ConfigurationText, old: ConfigurationText) -> bool:
    """Returns whether `text` seems to be a new version of `old`, and not an addition to it.

    It must be as complete as the old text. It must also have the same file name, or repeat at least half of
    the old primitives."""
    new, before = text.pacemaker, old.pacemaker
    repeated = sum(primitive.id in new.resources for primitive in before.primitives)
    names = {os.path.basename(file.source.name) for file in (text.file, old.file)}
    # A partial text is complete enough if it lists nodes, or if the old one is partial too and not a CIB.
    complete = not new.is_partial or bool(new.nodes) or (before.is_partial and old.file.cib is None)
    return complete and (len(names) == 1 or 0 < len(before.primitives) <= 2 * repeated)


def is_generated_wrapper(element: Element) -> bool:
    """Returns whether the XML reader has generated the element, to wrap a bare section or object."""
    return element.start == element.end
