"""The text of a Pacemaker configuration as a fact, next to its typed model."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import Dated
from hadoctor.finding import Blocks, Finding, Unchecked
from hadoctor.model.refusal import Refusal, Topic
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.model.pcs.cib import OldForm
    from hadoctor.model.pcs.copies import Undone


class PacemakerFile(NamedTuple):
    """The text of crm commands or a CIB, with every reason why the crm shell or the schema rejects
    it."""

    source: Source
    notation: str
    """Its row in `NOTATIONS`, such as `crm`, `cib` or `pcs`."""
    refusals: tuple[Refusal, ...]
    targets: Targets
    accepted: bool
    """Whether the crm shell accepts the text for an empty CIB, or the schema accepts the CIB."""
    session: Span | None = None
    """The first place which shows that crm text is a pasted session rather than a file to load."""
    commented: bool = False
    """Whether the shell would treat the whole session as comments."""
    variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    cib: Element | None = None
    """The `<cib>` element, if the XML has one."""
    batch: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    elsewhere: tuple[Span, ...] = ()
    """Names that a fragment uses but does not define: they may exist in the cluster."""
    altered: Finding | None = None
    """Why the file as it is cannot be loaded, if it is a template or `source` was restored from it."""
    not_understood: tuple[Unchecked, ...] = ()
    """Commands or lines that a tolerant reader has skipped."""
    confs: tuple[tuple[Source, bool], ...] = ()
    """Each corosync.conf that the commands write, and whether it is for corosync 2."""
    old_forms: tuple[OldForm, ...] = ()
    """What the chosen pcs no longer accepts; if none was chosen, what the assumed one would not."""
    undone: tuple[Undone, ...] = ()
    """Commands whose change a later `cib-push` overwrites."""
    excerpt: Source | None = None
    """What commands set in a corosync.conf that they do not write."""
    unchecked: tuple[Unchecked, ...] = ()
    """Commands that change something that the text does not show."""

    def findings(self, topic: Topic) -> Iterator[Finding]:
        """The rejections about a topic, as findings."""
        for refusal in self.refusals:
            if refusal.topic is topic:
                yield Finding(
                    refusal.text,
                    refusal.at,
                    refusal.notes,
                    blocks=Blocks.LOAD if refusal.refused else None,
                    data=Dated("pacemaker") if refusal.dated else None,
                )

    def refused(self) -> Callable[[Span], bool]:
        """Returns a function that tells whether something at a place is already rejected, so that
        rules need not report it again."""
        starts: list[int] = []
        ends: list[int] = []
        for start, end in sorted((r.at.start, r.at.end) for r in self.refusals if r.refused):
            starts.append(start)
            ends.append(max(end, start + 1, *ends[-1:]))

        # Ends increase with starts, so the last range that starts before a place reaches furthest.
        def within(at: Span) -> bool:
            number = bisect_left(starts, max(at.end, at.start + 1))
            return number > 0 and ends[number - 1] > at.start

        return within
