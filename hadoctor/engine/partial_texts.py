"""Decides whether a mistake in a script, playbook, template or document holds although the text may be only a
part of a configuration. Other files, other branches or the existing cluster may provide the rest.

A mistake is only advice if:

* another file may provide what is missing, even one that is listed as not read. An unknown name is still a
  mistake if it misspells a name that this or another script defines, or if the text sets up the cluster and
  no other script may create it.
* the conflicting commands are alternatives: branches of one condition, plays for different hosts, or
  separate commands of a guide. So is a command whose ID another command defines too.
* a guide shortens the command, or has a sample value.
* another release accepts the text, and there is no `--target`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cached_property
from os.path import dirname

from hadoctor.collect.inputs.embedded.command_index import CommandIndex
from hadoctor.collect.inputs.embedded.samples import has_real_values
from hadoctor.engine.registry import has_trait
from hadoctor.facts.groups import Group
from hadoctor.facts.pacemaker_file import MisspeltWord, PacemakerFile, UndefinedName
from hadoctor.facts.script_commands import CommandList, exclude_each_other, without_clone_suffix
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Certainty, Subject
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding, Reach, Reported, Severity
from hadoctor.rule import Trait
from hadoctor.source import Source, Span
from hadoctor.thing import ThingKind


def _is_local(reported: Reported, certainty: Certainty, *, spans_commands: bool) -> bool:
    """Returns whether a finding holds whatever else is added to a fragment or left out of an example."""
    finding = reported.finding
    if finding.reach is Reach.FILE or has_trait(reported, Trait.UNDEFINED_ID):
        return False
    if len(paths_of(finding)) > 1:
        return False
    if certainty is Certainty.FRAGMENT:
        return finding.reach in (Reach.WORD, Reach.STATEMENT) or not spans_commands
    # An example may be abridged and have values to replace. That explains neither a wrong word with a known
    # correction, nor statements in one block that contradict each other.
    if finding.reach is Reach.WORD:
        return finding.fix is not None and not has_trait(reported, Trait.ALSO_IN_PROSE)
    is_conflict = finding.reach is Reach.REPORTED_STATEMENTS and bool(finding.notes)
    return is_conflict and not spans_commands


class PartialTexts:
    """Judges the mistakes in one text by all the texts of a run."""

    def __init__(self, subjects: Iterable[Subject], unread_additions: Sequence[Source]) -> None:
        self.index = CommandIndex(subjects)
        self._unread_additions = unread_additions

    def holds(self, reported: Reported, certainty: Certainty, group: Group) -> bool:
        """Returns whether a mistake is one whatever the rest of the configuration may be."""
        finding, subject = reported.finding, group.members[0]
        if _is_about_placeholder(reported):
            return False
        is_example = certainty is Certainty.EXAMPLE
        if isinstance(finding.data, UndefinedName):
            return self._is_defined_nowhere(finding.data, subject, is_example=is_example)
        # An error about the reported statements is a conflict between them. A warning may instead miss
        # another statement, such as the order for a colocation.
        may_miss_something = finding.reach is Reach.FILE or (
            finding.reach is Reach.REPORTED_STATEMENTS
            and reported.severity < Severity.ERROR
            and not has_trait(reported, Trait.WRONG_TARGET)
        )
        if may_miss_something and self._may_be_completed(finding, subject):
            return False
        is_note = subject.input.path.endswith(".txt") and not _is_whole(subject)
        commands, places = self.index.commands_of(subject), _places(finding)
        steps = dict(map(subject.step_at, places))
        spans_commands = len(steps) > 1 or commands.are_in_several_calls(places)
        if _is_local(reported, certainty, spans_commands=spans_commands):
            return not (is_note and subject.scope == PACEMAKER and _is_reminder(finding, commands))
        own_paths = _own_paths(subject)
        if not paths_of(finding) | {member.input.path for member in group.members} <= own_paths:
            return False  # Nothing says that these files are used together.
        if subject.scope == COROSYNC:
            return not is_example and _is_whole_conf(subject)
        if (is_example or is_note) and has_trait(reported, Trait.NEEDS_PROMOTION):
            return self._is_never_promotable(finding, subject)
        if is_example or is_note:
            return _is_in_real_command(reported, commands)
        return not (exclude_each_other(steps.values()) or commands.may_be_alternatives(places))

    def turns_fencing_on_elsewhere(self, reported: Reported, subject: Subject) -> bool:
        """Returns whether a guide turns fencing off, and another one in its folder turns it on. The reader of
        scripts and playbooks looks for their later steps itself."""
        if not has_trait(reported, Trait.FENCING_SWITCH):
            return False
        path = subject.input.path
        return subject.certainty is Certainty.EXAMPLE and any(
            other.input.path != path and dirname(other.input.path) == dirname(path)
            for other in self._steps_with_fencing_on
        )

    @cached_property
    def _steps_with_fencing_on(self) -> list[Subject]:
        return [
            part
            for part in self.index.subjects
            if part.certainty is not Certainty.WHOLE
            and not _is_whole(part)
            and self.index.commands_of(part).ends_with_fencing_on
        ]

    def _is_never_promotable(self, finding: Finding, subject: Subject) -> bool:
        """Returns whether a guide creates the resource in a finding's note once, with real values, and no
        text has a command that may make it promotable."""
        name, lists = finding.notes[0].at, self.index.possible_commands
        return (
            lists[subject.input.path].declared_names.count(name.text) == 1
            and has_real_values(self.index.commands_of(subject).span_at(name))
            and not any(commands.may_promote(name.text) for commands in lists.values())
        )

    def _is_defined_nowhere(
        self, name: UndefinedName, subject: Subject, *, is_example: bool
    ) -> bool:
        if name.text in self._unread_words:
            return False
        if not is_example and _is_whole(subject) and not self._has_additions(subject):
            return True
        if not is_example and _sets_up_cluster(subject) and not self._may_be_created(name, subject):
            return True
        stem = without_clone_suffix(name.text)
        index, own_path = self.index, subject.input.path
        return (
            name.is_misspelt
            and own_path not in index.paths_declaring(name.text)
            and index.paths_declaring(stem) <= {own_path}
        )

    def _may_be_created(self, name: UndefinedName, subject: Subject) -> bool:
        """Returns whether a script that adds to this cluster may define the name."""
        index = self.index
        declaring = index.paths_declaring(name.text)
        if subject.input.path in declaring:
            return True
        declaring |= index.paths_declaring(without_clone_suffix(name.text))
        others = self._additions - self._setups - _own_paths(subject)
        return any(
            path in declaring or index.possible_commands[path].may_create_any_name
            for path in others
        )

    @cached_property
    def _setups(self) -> set[str]:
        return {part.input.path for part in self.index.subjects if _sets_up_cluster(part)}

    def _may_be_completed(self, finding: Finding, subject: Subject) -> bool:
        """Returns whether another file may provide what a finding misses. If the finding is about resources,
        that file has to name one of them."""
        if subject.scope != PACEMAKER:
            return False
        if not (names := _resource_names(finding)):
            return self._has_additions(subject)
        if not self._unread_words.isdisjoint(names):
            return True
        paths = {path for name in names for path in self.index.paths_naming(name)}
        return not self._additions.isdisjoint(paths - _own_paths(subject))

    def _has_additions(self, subject: Subject) -> bool:
        return bool(self._unread_additions) or not self._additions <= _own_paths(subject)

    @cached_property
    def _unread_words(self) -> set[str]:
        """The words of the files that were not read. Each may be the name of a resource."""
        texts = (file.text for file in self._unread_additions)
        return {word for text in texts for word in re.findall(r"[\w.-]+", text)}

    @cached_property
    def _additions(self) -> set[str]:
        """The files that add to some cluster. A whole configuration is that of another cluster, and a
        document usually repeats what the scripts do."""
        return {
            part.input.path
            for part in self.index.subjects
            if part.certainty is not Certainty.EXAMPLE
            and not _is_whole(part)
            and self.index.commands_of(part).configures
        }


def paths_of(finding: Finding) -> set[str]:
    return {at.source.name for at in _places(finding)}


def _places(finding: Finding) -> tuple[Span, ...]:
    return finding.at, *(note.at for note in finding.notes)


def _own_paths(subject: Subject) -> set[str]:
    """Returns the path of a file, and those of the task files that were read with it."""
    return {subject.input.path, *(step.source.name for step in subject.alternatives or ())}


def _resource_names(finding: Finding) -> list[str]:
    return [thing.name for thing in finding.about if thing.kind is ThingKind.RESOURCE]


def _is_about_placeholder(reported: Reported) -> bool:
    """Returns whether a finding says that a placeholder is not filled in. Some tool probably does that."""
    if has_trait(reported, Trait.REPEATED_VALUE):
        return False  # Whatever fills it in gives both nodes the same value.
    at, data = reported.finding.value_at or reported.finding.at, reported.finding.data
    if isinstance(data, MisspeltWord) and data.is_literal_in(at.text):
        return False
    is_tag = at.source.data.startswith((b"{{", b"{%", b"<%"), at.start)
    return is_tag or has_trait(reported, Trait.PLACEHOLDER)


def _is_whole(subject: Subject) -> bool:
    """Returns whether a text is the complete Pacemaker configuration of a cluster."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    pacemaker = _as_read(subject).facts.get(Pacemaker)
    return isinstance(pacemaker, Pacemaker) and not pacemaker.is_partial


def _sets_up_cluster(subject: Subject) -> bool:
    """Returns whether commands make one new cluster, even if its nodes are variables."""
    file = _as_read(subject).facts.get(PacemakerFile)
    return isinstance(file, PacemakerFile) and len(file.written_confs) == 1


def _as_read(subject: Subject) -> Subject:
    template = subject.facts.get(Template)
    if isinstance(template, Template) and template.readings:
        return template.readings[0].subject
    return subject


def _is_whole_conf(subject: Subject) -> bool:
    """Returns whether a corosync.conf has all the main sections. A script may append the end of the last."""
    if subject.source is None or subject.excerpt:
        return False
    text = subject.source.text
    is_cut = subject.source.file is not subject.source and text.count("{") > text.count("}")
    return not is_cut and all(
        re.search(rf"(?m)^[ \t]*{section}[ \t]*\{{", text)
        for section in ("totem", "nodelist", "quorum")
    )


def _is_in_real_command(reported: Reported, commands: CommandList) -> bool:
    """Returns whether a finding in a guide is about one command with real values, and not about a summary of
    the syntax, a sample value or the commands around it."""
    finding = reported.finding
    usual_in_guides = Trait.ALSO_IN_PROSE | Trait.SAMPLE_VALUE | Trait.MISSING_PARAMETER
    if has_trait(reported, usual_in_guides) or finding.reach is Reach.WORD:
        return False
    if finding.reach is Reach.FILE and not _resource_names(finding):
        return False
    command = commands.span_at(finding.at)
    if not all(command.start <= at.end and at.start <= command.end for at in _places(finding)):
        return False
    return has_real_values(command)


def _is_reminder(finding: Finding, commands: CommandList) -> bool:
    """Returns whether a finding is about the mere beginning of a command, such as `pcs resource create`."""
    words = commands.span_at(finding.at).text.split()
    return finding.reach is Reach.STATEMENT and len(words) <= 3
