"""Decides whether a mistake in a script, playbook, template or document holds although the text may be only a
part of a configuration. Other files, other branches or the existing cluster may provide the rest."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cached_property
from os.path import dirname

from hadoctor.engine.other_releases import logical_line
from hadoctor.engine.registry import has_trait
from hadoctor.facts.groups import Group
from hadoctor.facts.pacemaker_file import UndefinedName
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Certainty, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding, Reach, Reported, Severity
from hadoctor.rule import Trait
from hadoctor.source import Span
from hadoctor.thing import ThingKind

_SYNOPSIS = (
    r"[\[<|]|\.\.\.|\xe2\x80\xa6|\w_(?:id|name|type|options)\b(?!=)|\b(?!INFINITY\b)[A-Z]{4,}\b(?!=)"
    r"|\b(?:option|name|key|property)=value"
)
"""The signs of a command that only shows its syntax."""
DEFINITION = (
    r"(?:\b(?:create|primitive|group(?: add)?|clone|ms|master|promotable|tag|rsc_template)\s+"
    r"""|\b(?:id|name)(?:=|:\s+))["']?"""
)
"""What comes before the name of a new resource, in any notation."""
_CONFIGURES = (
    r"\b(?:create|primitive|constraint|colocation|order|location|property|defaults|update|meta|level"
    r"|clone|promotable|group|fencing_topology)\b|\b(?:pcs|pacemaker|ha_cluster)_\w"
)
"""A sign that a text changes the configuration, and does not merely operate the cluster."""
_FENCING_SWITCH = r"""\b(?:stonith|fencing)-enabled=["']?(\w+)"""
_DELETION = r"\b(?:configure|resource|stonith|constraint(?: \w+)?) (?:delete|remove|erase)\b"
_WORD = r"[^\W_]+"
_END_OF_BRANCH = r"(?m);;|^[ \t-]*(?:else|elif|fi|hosts:)(?!\S)"


def _is_local(reported: Reported, certainty: Certainty) -> bool:
    """Returns whether a finding holds whatever else is added to a fragment or left out of an example."""
    finding = reported.finding
    if finding.reach is Reach.FILE or has_trait(reported, Trait.UNDEFINED_ID):
        return False
    if len(paths_of(finding)) > 1:
        return False
    if certainty is Certainty.FRAGMENT:
        return finding.reach is Reach.WORD or not _spans_commands(finding)
    # An example may be abridged and have values to replace. That explains neither a wrong word with a known
    # correction, nor statements in one block that contradict each other.
    if finding.reach is Reach.WORD:
        return finding.fix is not None and not has_trait(reported, Trait.ALSO_IN_PROSE)
    is_conflict = finding.reach is Reach.REPORTED_STATEMENTS and bool(finding.notes)
    return is_conflict and not _spans_commands(finding)


class PartialTexts:
    """Judges the mistakes in one text by all the texts of a run."""

    def __init__(self, subjects: Iterable[Subject]) -> None:
        self._subjects = tuple(subjects)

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
        if _is_local(reported, certainty):
            return not (is_note and subject.scope == PACEMAKER and _is_reminder(finding))
        own_paths = _own_paths(subject)
        if not paths_of(finding) | {member.input.path for member in group.members} <= own_paths:
            return False  # Nothing says that these files are used together.
        if subject.scope == COROSYNC:
            return not is_example and _is_whole_conf(subject)
        if (is_example or is_note) and has_trait(reported, Trait.NEEDS_PROMOTION):
            return self._is_never_promotable(finding, subject)
        if is_example or is_note:
            return _is_in_real_command(reported)
        return not _may_be_alternatives(finding, subject)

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
            for part in self._pacemaker_texts
            if part.certainty is not Certainty.WHOLE
            and not _is_whole(part)
            and re.findall(_FENCING_SWITCH, part.source.text if part.source else "")[-1:]
            == ["true"]
        ]

    def _is_never_promotable(self, finding: Finding, subject: Subject) -> bool:
        """Returns whether a guide creates the resource in a finding's note once, with real values, and no
        text has a command that may make it promotable."""
        created_at = finding.notes[0].at
        name = rf"{re.escape(created_at.text)}(?![\w.-])"
        promotion = rf"\b(?:promotable|master|ms) +(?:\S+ +)?{name}|{name}.*\bpromotable\b"
        return (
            len(re.findall(DEFINITION + name, _text_of(subject))) == 1
            and _has_real_values(logical_line(created_at))
            and not any(re.search(promotion, _text_of(part)) for part in self._pacemaker_texts)
        )

    def _is_defined_nowhere(
        self, name: UndefinedName, subject: Subject, *, is_example: bool
    ) -> bool:
        if not is_example and _is_whole(subject) and not self._has_additions(subject):
            return True
        # pcs makes up the name of a clone from that of its resource.
        stem = re.sub(r"-(?:clone|master)$", "", name.text)
        own, other = (
            re.compile(rf"{DEFINITION}{re.escape(text)}(?![\w.-])") for text in (name.text, stem)
        )
        return name.is_misspelt and not any(
            (own if part.input.path == subject.input.path else other).search(_text_of(part))
            for part in self._pacemaker_index.candidates_for(stem)
        )

    def _may_be_completed(self, finding: Finding, subject: Subject) -> bool:
        """Returns whether another file may provide what a finding misses. If the finding is about resources,
        that file has to name one of them."""
        if subject.scope != PACEMAKER:
            return False
        if not (names := _resource_names(finding)):
            return self._has_additions(subject)
        mention = re.compile(rf"(?<![\w-])(?:{'|'.join(map(re.escape, names))})(?![^\W_])")
        own_paths = _own_paths(subject)
        return any(
            other.input.path not in own_paths and mention.search(_text_of(other))
            for name in names
            for other in self._additions_index.candidates_for(name)
        )

    def _has_additions(self, subject: Subject) -> bool:
        own_paths = _own_paths(subject)
        return any(other.input.path not in own_paths for other in self._additions)

    @cached_property
    def _additions_index(self) -> _WordIndex:
        return _WordIndex(self._additions)

    @cached_property
    def _pacemaker_index(self) -> _WordIndex:
        return _WordIndex(self._pacemaker_texts)

    @cached_property
    def _additions(self) -> list[Subject]:
        """The texts that add to some cluster. A whole configuration is that of another cluster, and a
        document usually repeats what the scripts do."""
        return [
            part
            for part in self._pacemaker_texts
            if part.certainty is not Certainty.EXAMPLE
            and not _is_whole(part)
            and re.search(_CONFIGURES, part.source.text if part.source else "")
        ]

    @cached_property
    def _pacemaker_texts(self) -> list[Subject]:
        return [
            part
            for part in with_parts(self._subjects)
            if isinstance(part, Subject) and part.scope == PACEMAKER
        ]


class _WordIndex:
    """An index of texts by their runs of letters and digits, as a folder can have thousands."""

    def __init__(self, subjects: list[Subject]) -> None:
        self._subjects = subjects
        self._by_word: dict[str, list[Subject]] = {}
        for subject in subjects:
            for word in set(re.findall(_WORD, _text_of(subject))):
                self._by_word.setdefault(word, []).append(subject)

    def candidates_for(self, name: str) -> list[Subject]:
        """Returns the texts that have the rarest word of a name. No other text has the whole name."""
        lists = (self._by_word.get(word, []) for word in re.findall(_WORD, name))
        return min(lists, key=len, default=self._subjects)


def paths_of(finding: Finding) -> set[str]:
    return {at.source.name for at in _places(finding)}


def _places(finding: Finding) -> tuple[Span, ...]:
    return finding.at, *(note.at for note in finding.notes)


def _text_of(subject: Subject) -> str:
    return subject.source.file.text if subject.source else ""


def _own_paths(subject: Subject) -> set[str]:
    """Returns the path of a file, and those of the task files that were read with it."""
    return {subject.input.path, *(step.source.name for step in subject.alternatives or ())}


def _resource_names(finding: Finding) -> list[str]:
    return [thing.name for thing in finding.about if thing.kind is ThingKind.RESOURCE]


def _is_about_placeholder(reported: Reported) -> bool:
    """Returns whether a finding says that a placeholder is not filled in. Some tool probably does that."""
    source, start, _ = reported.finding.at
    is_tag = source.data.startswith((b"{{", b"{%", b"<%"), start)
    return is_tag or has_trait(reported, Trait.PLACEHOLDER)


def _is_whole(subject: Subject) -> bool:
    """Returns whether a text is the complete Pacemaker configuration of a cluster."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    template = subject.facts.get(Template)
    if isinstance(template, Template) and template.readings:
        subject = template.readings[0].subject
    pacemaker = subject.facts.get(Pacemaker)
    return isinstance(pacemaker, Pacemaker) and not pacemaker.is_partial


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


def _is_in_real_command(reported: Reported) -> bool:
    """Returns whether a finding in a guide is about one command with real values, and not about a summary of
    the syntax, a sample value or the commands around it."""
    finding = reported.finding
    usual_in_guides = Trait.ALSO_IN_PROSE | Trait.SAMPLE_VALUE | Trait.MISSING_PARAMETER
    if has_trait(reported, usual_in_guides) or finding.reach is Reach.WORD:
        return False
    if finding.reach is Reach.FILE and not _resource_names(finding):
        return False
    command = logical_line(finding.at)
    if not all(command.start <= at.start <= command.end for at in _places(finding)):
        return False
    return _has_real_values(command)


def _has_real_values(command: Span) -> bool:
    # A prompt may have brackets.
    words = re.sub(r"\A.*?\b(?=pcs |crm[ (])", "", command.text)
    return re.search(r"=|\bINFINITY\b", words) is not None and not re.search(_SYNOPSIS, words)


def _is_reminder(finding: Finding) -> bool:
    """Returns whether a finding is about the mere beginning of a command, such as `pcs resource create`."""
    words = logical_line(finding.at).text.removeprefix("sudo ").split()
    return finding.reach is Reach.STATEMENT and len(words) <= 3


def _may_be_alternatives(finding: Finding, subject: Subject) -> bool:
    """Returns whether the statements of a finding may never be in force together: something is deleted
    between them, or they are in different branches."""
    conditions = {
        condition
        for step, condition in (subject.alternatives or {}).items()
        for at in _places(finding)
        if condition and step.source.name == at.source.name and step.start <= at.start < step.end
    }
    if len(conditions) > 1:
        return True
    places = [at for at in _places(finding) if at.source.name == finding.at.source.name]
    between = finding.at.source.text[
        min(at.start for at in places) : max(at.start for at in places)
    ]
    indented = sum(logical_line(at).text.startswith((" ", "\t")) for at in places)
    return bool(
        re.search(_DELETION, between) or (indented > 1 and re.search(_END_OF_BRANCH, between))
    )


def _spans_commands(finding: Finding) -> bool:
    """Returns whether another command or block begins between the places of a finding."""
    starts = [at.start for at in _places(finding)]
    # The text extends far enough to include a command at the last place. Its first character is skipped, so
    # that the command at the first place does not match.
    between = finding.at.source.text[min(starts) : max(starts) + len("pcs ")]
    return re.search(r"\b(?:pcs|crm)[ \t(]|```", between[1:]) is not None
