"""Shows what to do next: the advice below a cause, and the command with which a report ends."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.command import commands_in, in_order, instruction, prefixed, sh
from hadoctor.diagnosis.cures import Cure
from hadoctor.engine.registry import rule_of
from hadoctor.finding import Reported, guided
from hadoctor.phrase import FIX_COMMAND, after_probe
from hadoctor.report.command_rows import command_row, instruction_lines, titled_rows
from hadoctor.report.text import HANG, Lines, Piece, printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.next_command import NextCommand
    from hadoctor.diagnosis.run import KnownRemedy
    from hadoctor.report.causes import FoldedCause


def next_line(step: NextCommand | Cure) -> list[Piece]:
    """Returns the next step in one line. A command is never wrapped, so that it can be copied."""
    if isinstance(step, Cure):
        then = in_order("then", step.then) if step.then else ""
        return [
            HANG,
            ("plain", printable(in_order(prefixed(f"{step.label}: ", step.advice), then))),
        ]
    return [("plain", printable(f"{step.label}: ")), ("fixed", printable(step.command))]


def next_rows(step: NextCommand | Cure) -> list[list[Piece]]:
    """Returns the end of a diagnosis, where a command has a row of its own."""
    if isinstance(step, Cure) and step.steps:
        title = titled_rows(step.label, step.advice, is_continued=True)
        return [*title, *instruction_lines(step.steps, indent=2)]
    if isinstance(step, Cure):
        return [next_line(step)]
    label = [HANG, ("plain", printable(f"{step.label}:"))]
    return [label, command_row(step.command, has_condition=step.has_condition)]


def more_lines(options: Sequence[str], page: NextCommand | None) -> Lines:
    """Yields the options that show more, and the command for the page of a rule."""
    if page:
        others = f" {', '.join(options)}, or:" if options else ""
        yield [HANG, ("dim", f"more:{others}")]
        yield [("dim", f"  {page.command}")]
    elif options:
        yield [HANG, ("dim", f"more: {', '.join(options)}")]


def with_remedy(
    remedies: Sequence[KnownRemedy], cause: FoldedCause, *, verbose: bool
) -> FoldedCause:
    """Returns the cause with a next step; see `with_next_step`."""
    reported = with_next_step(remedies, cause.shown.reported, verbose=verbose)
    return cause._replace(shown=cause.shown._replace(reported=reported))


def with_next_step(
    remedies: Sequence[KnownRemedy], reported: Reported, *, verbose: bool = False
) -> Reported:
    """Returns the finding with the most specific advice available: its own fix, a repair or procedure, the
    advice of its rule, or the rule's page. Unless `verbose`, a repair replaces the advice to do the same by
    hand, but not advice that goes beyond it."""
    fix, rule = reported.finding.fix, rule_of(reported.code)
    remedy = next((remedy for remedy in remedies if remedy.cures_any([reported])), None)
    if fix and remedy and remedy.is_cleanup:
        # A cleanup only helps after a person has followed the advice.
        remedy = None
    keeps_fix = fix and (fix.edits or fix.alternatives[1:])
    if remedy and remedy.is_automatic and not (verbose or keeps_fix):
        needs_check = fix and FIX_COMMAND in commands_in(fix.title)
        title = instruction(f"{remedy.title} with", FIX_COMMAND) if needs_check else remedy.title
    elif fix and fix.edits and any(intent.unwatched for intent in reported.finding.intents):
        # The rule cannot say this, as its title also describes the edit of a file.
        fix = fix._replace(title=after_probe(f"{fix.title},"))
        return reported._replace(finding=reported.finding._replace(fix=fix))
    elif fix is not None and (rule is None or fix.title != rule.advice):
        # A fix whose title is the rule's general advice is not specific to this finding.
        return reported
    elif remedy:
        title = in_order(remedy.title, FIX_COMMAND)
        if not remedy.is_automatic:
            steps = sh("hadoctor diagnose --fix --select {}", reported.code)
            title = in_order(remedy.title, "to see the steps", steps)
    else:
        title = (
            fix.title if fix else instruction("read more", sh("hadoctor rule {}", reported.code))
        )
    return reported._replace(finding=reported.finding._replace(fix=guided(title)))
