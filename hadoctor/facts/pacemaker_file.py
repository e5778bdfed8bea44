"""Defines the text of a Pacemaker configuration as a fact, in addition to its parsed model."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.finding import Blocks, Finding, Severity, Unchecked
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.model.pcs.cib import OldForm
    from hadoctor.model.pcs.cib_copies import UndoneCommand


class UndefinedName(NamedTuple):
    """A name that a text uses but does not define: a value for `Finding.data`."""

    text: str
    is_misspelt: bool
    """Whether the text defines a name of which it is a misspelling."""


class MisspeltWord(NamedTuple):
    """A word that is rejected whatever the rest of its statement is: a value for `Finding.data`."""

    meant: str
    part: str = ""
    """The start or end that is wrong whatever the rest of the word is, such as `symetrical=` or `:strat`."""

    def is_literal_in(self, written: str) -> bool:
        """Returns whether a word with placeholders has the wrong part as it is."""
        word = written.strip("'\"")
        if self.part.startswith(":"):
            return word.endswith(self.part)
        return bool(self.part) and word.startswith(self.part)


class RejectedWords(NamedTuple):
    """The words for which a command is rejected, whatever its other words are: a value for `Finding.data`."""

    at: Span


class PacemakerFile(NamedTuple):
    """The text of crm commands or a CIB, with every reason why the crm shell or the schema rejects
    it."""

    source: Source
    notation: str
    """The key of its notation in `NOTATIONS`, such as `crm`, `cib` or `pcs`."""
    refusals: tuple[ConfigRefusal, ...]
    targets: Targets
    """The releases that the text was read for."""
    accepted: bool
    """Whether the crm shell accepts the text for an empty CIB, or the schema accepts the CIB."""
    pasted_session_at: Span | None = None
    """The first place which shows that crm text is a pasted session rather than a file to load."""
    cut_off_resource: Span | None = None
    """In the output of pcs: the line in `not_understood` that begins a resource whose end is missing."""
    is_commented_out: bool = False
    """Whether the crm shell would treat every line of the pasted session as a comment."""
    statements_with_variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    cib: Element | None = None
    """The `<cib>` element, if the XML has one."""
    is_batch_input: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    undefined_names: tuple[Span, ...] = ()
    """Names that a fragment uses but does not define: they may exist in the cluster."""
    copy_or_template_finding: Finding | None = None
    """Why the file cannot be loaded as it is: it is a template, or a damaged copy whose intended text
    hadoctor has restored as `source`."""
    not_understood: tuple[Unchecked, ...] = ()
    """Commands or lines that a tolerant reader has skipped."""
    written_confs: tuple[tuple[Source, bool], ...] = ()
    """Each corosync.conf that the commands write, and whether it is for corosync 2."""
    old_forms: tuple[OldForm, ...] = ()
    """Syntax that the target release of pcs no longer accepts, whether that release was chosen or assumed."""
    undone_commands: tuple[UndoneCommand, ...] = ()
    """Commands whose change a later `cib-push` overwrites."""
    conf_excerpt: Source | None = None
    """The settings that commands change in an existing corosync.conf, as a partial file."""
    unchecked: tuple[Unchecked, ...] = ()
    """Commands that change something that the text does not show."""
    shell_syntax_findings: tuple[Finding, ...] = ()
    """Why a shell does not run the commands of this script as they were read."""
    unread_statements: tuple[Span, ...] = ()
    """The statements that are missing from the model, each with the statement that it may continue."""
    overruled_pcs: str = ""
    """The older series of pcs that the commands fit, if they were read for the installed one instead."""

    def findings(self, topic: RefusalTopic) -> Iterator[Finding]:
        """Yields the rejections about a topic as findings."""
        for refusal in self.refusals:
            if refusal.topic is topic and refusal.is_valid_in_early_pcs:
                message = f"{refusal.text} (only early releases of pcs 0.9 ignore this word)"
                yield Finding(message, refusal.at, refusal.notes, severity=Severity.WARNING)
            elif refusal.topic is topic:
                yield Finding(
                    refusal.text,
                    refusal.at,
                    refusal.notes,
                    blocks=Blocks.LOAD if refusal.rejects_configuration else None,
                    data=None if refusal.may_be_abbreviation else _data_of(refusal),
                )

    def rejected_span_predicate(self) -> Callable[[Span], bool]:
        """Returns a function that tells whether something at a place is already rejected, so that
        rules need not report it again."""
        starts: list[int] = []
        furthest_ends: list[int] = []
        for start, end in sorted(
            (refusal.at.start, refusal.at.end)
            for refusal in self.refusals
            if refusal.rejects_configuration
        ):
            starts.append(start)
            # An empty place counts as one character.
            furthest_ends.append(max(end, start + 1, *furthest_ends[-1:]))

        # Only the ranges that start before the end of the place can overlap it. One of them does if the
        # furthest of their ends lies after the start of the place.
        def overlaps(at: Span) -> bool:
            earlier = bisect_left(starts, max(at.end, at.start + 1))
            return earlier > 0 and furthest_ends[earlier - 1] > at.start

        return overlaps


def _data_of(
    refusal: ConfigRefusal,
) -> ForOlderRelease | UndefinedName | MisspeltWord | RejectedWords | None:
    if refusal.is_valid_in_pacemaker_1:
        return ForOlderRelease("pacemaker")
    if refusal.is_undefined_name:
        return UndefinedName(refusal.at.text, is_misspelt=not refusal.may_exist_in_cluster)
    if refusal.stage is RefusalStage.SYNTAX and refusal.suggestion and not refusal.notes:
        return MisspeltWord(refusal.suggestion, refusal.misspelt_part)
    return RejectedWords(refusal.deciding_words) if refusal.deciding_words else None
