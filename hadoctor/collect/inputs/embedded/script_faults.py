"""Finds the mistakes in a script that hadoctor's parsers tolerate, but a shell that runs the file does
not."""

from __future__ import annotations

import re
import shlex
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.continuations import (
    lost_backslashes,
    program_continued_by,
    stray_backslashes,
)
from hadoctor.collect.inputs.embedded.script_text import (
    CLUSTER_COMMAND,
    LOGICAL_LINE,
    ascii_pieces,
    runs_as_is,
    shows_root_prompts,
)
from hadoctor.collect.inputs.embedded.shell_flow import Call, OtherLine, ShellFlow
from hadoctor.collect.inputs.notations import CRM, PCS, is_template
from hadoctor.collect.inputs.restore import BOM, Alteration
from hadoctor.finding import Edit, Finding, Fix, Occurrence, guided
from hadoctor.model.stray_characters import decode_utf8, look_alikes
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.shell import ToleratedErrorKind

_FAILS_WITH_CR = r"(?m)(?:\A#![^\r\n]*|(?:^|[; \t])(?:fi|done|esac)|^[ \t]*\})(\r+)$"
"""A line end with which the whole script fails: with the CR, the interpreter is not found, or a keyword such
as `fi` is not recognised."""
_SEMICOLON = "a semicolon without quotes ends the command"
_LOST_BACKSLASH = "the next words belong to this command, but the line is not continued"
_STRAY_BACKSLASH = "a backslash makes the next command a part of this one"
_COMMENT = "a comment after a backslash, so the line is not continued"
_SAFE_REPLACEMENTS = ("", " ", "-", "--", '"', "'")
"""The texts by which a fix may replace a look-alike character. Others could become shell syntax that nobody
meant."""


class Fault(NamedTuple):
    """A place in a script at which a shell does not do what was meant."""

    cause: str
    at: Span
    correction: str | None
    """The text that belongs there; None if a person has to decide."""
    calls: Sequence[Call] = ()
    """The cluster commands that it breaks."""
    program: str = ""
    """The program of the command that it breaks, if `calls` does not have that command."""


def continuation_faults(text: Source, *, has_hash_comments: bool) -> list[Fault]:
    """Returns the lost and stray backslashes in a text that is not a script, but whose commands are meant to
    be run."""
    lost = lost_backslashes(text, has_hash_comments=has_hash_comments)
    return [
        *(Fault(_LOST_BACKSLASH, original_span(at), None, program=name) for name, at in lost),
        *_stray_backslashes(text, has_hash_comments=has_hash_comments),
    ]


def _stray_backslashes(text: Source, *, has_hash_comments: bool) -> Iterator[Fault]:
    for name, at in stray_backslashes(text, has_hash_comments=has_hash_comments):
        yield Fault(_STRAY_BACKSLASH, original_span(at), None, program=name)


def faults(file: Source, flow: ShellFlow, steps: Sequence[Call | OtherLine]) -> list[Fault]:
    """Returns the faults of a script that affect its pcs and crm commands, in order. A text that no shell
    runs directly, such as a saved session, only has those of its backslashes."""
    if not runs_as_is(file):
        return continuation_faults(file, has_hash_comments=not shows_root_prompts(file))
    lines = list(LOGICAL_LINE.finditer(file.text))
    starts = [line.start() for line in lines]

    def line_of(offset: int) -> int:
        return bisect_right(starts, original_span(flow.source.span(offset, offset + 1)).start) - 1

    # The pcs and crm calls, by the index of a logical line.
    calls_on_line: dict[int, list[Call]] = {}
    calls_with_heredoc_end: dict[int, list[Call]] = {}
    for call in steps:
        if isinstance(call, Call) and call.program.name in (PCS, CRM):
            # The arguments are on another line than the command if a function passes them on.
            words = (word.written[0].start for word in call.program.arguments)
            for number in set(map(line_of, (call.text_with_prompt.start, *words))):
                calls_on_line.setdefault(number, []).append(call)
            if call.input and call.input.content.value:
                last_line = line_of(call.input.content.value[-1].end - 1)
                calls_with_heredoc_end.setdefault(last_line + 1, []).append(call)
    found = [
        fault for n in calls_on_line for fault in _look_alikes(file, lines[n], calls_on_line[n])
    ]
    found += (
        fault
        for n in calls_on_line
        for fault in _early_ends(file, flow, lines[n], calls_on_line[n])
    )
    found += _stray_backslashes(file, has_hash_comments=True)
    if calls_on_line and (unclosed := _unclosed_block(file)):
        found.append(unclosed)
    for error_kind, start, end in dict.fromkeys(flow.tolerated_errors):
        at = original_span(flow.source.span(start, end))
        calls = (
            calls_with_heredoc_end
            if error_kind is ToleratedErrorKind.BLANKS_AT_HEREDOC_END
            else calls_on_line
        ).get(line_of(start))
        if error_kind in (ToleratedErrorKind.QUOTE_TO_THE_END, ToleratedErrorKind.BRACE):
            # An open quote in a cluster command has a finding of its own.
            is_reported = calls and error_kind is ToleratedErrorKind.QUOTE_TO_THE_END
            if calls_on_line and not is_reported and _shell_parses(at):
                found.append(Fault(error_kind.value, at, None))
        elif calls and _breaks(error_kind, at, calls[-1]):
            found.append(Fault(error_kind.value, at, _correction(error_kind, at), calls))
    if fatal := b"\r" in file.data and re.search(_FAILS_WITH_CR, file.text):
        found.append(Fault(ToleratedErrorKind.CR.value, file.span(*fatal.span(1)), ""))
    if file.text.startswith(BOM) and (0 in calls_on_line or file.text.startswith(f"{BOM}#!")):
        mark = file.span(0, len(BOM))
        found.append(Fault(Alteration.BOM.value, mark, "", calls_on_line.get(0, ())))
    if is_template(file.name):
        # Jinja writes LF, whatever the line ends of the template are.
        found = [fault for fault in found if fault.cause != ToleratedErrorKind.CR.value]
    return sorted(found, key=lambda fault: fault.at.start)


def unclosed_quotes(
    text: Source,
    flow: ShellFlow,
    steps: Sequence[Call | OtherLine],
    tasks: Sequence[tuple[int, int]],
) -> Iterator[Fault]:
    """Yields the open quotes in the pcs commands of a playbook. `tasks` has the range of each task."""
    quotes = {start for kind, start, _ in flow.tolerated_errors if kind is ToleratedErrorKind.QUOTE}
    if not quotes:
        return
    calls = (step for step in steps if isinstance(step, Call) and step.program.name == PCS)
    for call in calls:
        starts = (piece.start for word in call.program.arguments for piece in word.written)
        for start in sorted(quotes.intersection(starts))[:1]:
            at = original_span(flow.source.span(start, start + 1))
            task = text.text[slice(*tasks[call.block_number])]
            # The faults in the other files of a role are reported when those are checked.
            if at.source.name == text.name and _always_has_open_quote(task):
                yield Fault(ToleratedErrorKind.QUOTE.value, at, None, [call])


def _always_has_open_quote(task: str) -> bool:
    """Returns whether a quote is still open after Jinja has filled in a task."""
    if "{%" in task:
        return False  # Each branch may have a quote of its own.
    try:
        shlex.split(re.sub(r"(?s)\{\{.{0,2000}?\}\}|\{#.{0,2000}?#\}", "x", task), comments=True)
    except ValueError:
        return True
    return False


def _early_ends(
    file: Source, flow: ShellFlow, line: re.Match[str], calls: Sequence[Call]
) -> Iterator[Fault]:
    """Yields a fault if the shell ends a command of this line before the words that belong to it."""
    # An assignment is valid on its own. It only counts if it is indented further than a command that begins
    # its line: after `then` or a pattern of `case`, the next command is usually indented too.
    start = re.match(r"([ \t]*)(?:sudo )?(?:pcs|crm) ", line[0])
    assignment = rf"{start[1]}[ \t]+[a-z][\w-]*=[^\s$`(]+[ \t\\]*$" if start else "(?!)"
    parameters = r"[ \t]*(?:[\w-]+=\S* +)*(?:(?:op|meta|params) +[a-z]|--[a-z])"
    following = LOGICAL_LINE.match(file.text, line.end())
    if following and program_continued_by(line[0], following[0]):
        parameters = ""  # The next line is already known to belong to the command.
    ends = {
        _SEMICOLON: r"(;)[\w.-]+:\S",
        _LOST_BACKSLASH: rf"(?m)[ \t]*(\\?)\r?\n(?:[ \t]*\r?\n)?(?:{parameters}|{assignment})",
    }
    for call in calls:
        words = [word.written for word in call.program.arguments]
        places = [original_span(flow.source.span(word[0].start, word[-1].end)) for word in words]
        places = [place for place in places if line.start() <= place.start < line.end()]
        for place in places:
            if match := re.compile(r"\\[ \t]+#").match(file.text, place.start):
                yield Fault(_COMMENT, file.span(*match.span()), None, [call])
                return
        if not places:
            continue
        for cause, pattern in ends.items():
            if match := re.compile(pattern).match(file.text, places[-1].end):
                yield Fault(cause, file.span(*match.span(1)), None, [call])


def _unclosed_block(file: Source) -> Fault | None:
    """Returns a fault for an `if`, a `case` or a loop whose closing keyword occurs nowhere after it."""
    condition = r"(?:if|for|while|until) [^\n#]{1,300}; *"
    openings = {
        "fi": f"{condition}(then)",
        "done": f"{condition}(do)",
        "esac": r"case \S{1,300} (in)",
    }
    for closing, opening in openings.items():
        last = max((match.end() for match in re.finditer(rf"\b{closing}\b", file.text)), default=0)
        head = re.compile(rf"(?m)^[ \t]*{opening}\r?$")
        # In a here-document, the line may be in another language.
        if (match := head.search(file.text, last)) and "<<" not in file.text[: match.start()]:
            cause = f"'{closing}' is missing, so the shell stops here"
            return Fault(cause, file.span(*match.span(1)), None)
    return None


def _shell_parses(at: Span) -> bool:
    """Returns whether a POSIX shell or bash reaches a place in a script, with the text as it is now."""
    text = at.source.text
    if re.match(r"#!(?!.*\b(?:ba|da|k|a)?sh\b)", text) or re.search(r"(?<!\$)\{[%#]|<%", text):
        return False
    # Anything may follow the end of a script, such as notes or an archive.
    return not re.search(r"(?m)^(?:exit|exec [^\d<>&])", text[: at.start])


def _breaks(error_kind: ToleratedErrorKind, at: Span, call: Call) -> bool:
    """Returns whether damage has to be reported for a line whose last cluster command is `call`."""
    text, is_pcs = at.source.text, call.program.name == PCS
    if error_kind is ToleratedErrorKind.CR and text[at.start - 1] != "\\":
        # The crm shell strips its last argument, and pcs does not get the end of a later command.
        last_words = text[max(0, at.start - 200) : at.start].rpartition("\n")[2].rpartition(PCS)[2]
        return is_pcs and not re.search(r";|\||&&|\)", last_words)
    # The reader of crm text reports an open quote itself.
    return is_pcs or error_kind is not ToleratedErrorKind.QUOTE


def _correction(error_kind: ToleratedErrorKind, at: Span) -> str | None:
    """Returns the text that belongs in the place of damage; None if that is not certain."""
    text = at.source.text
    written = text[at.start : at.end]
    if error_kind is ToleratedErrorKind.BLANKS_AT_HEREDOC_END:
        return written.strip()
    # If a command follows, the backslash may be the mistake.
    joins_commands = re.match(rf"\s*{CLUSTER_COMMAND}", text[at.end : at.end + 200])
    if error_kind is ToleratedErrorKind.CR or (
        error_kind is ToleratedErrorKind.BLANK_AFTER_BACKSLASH and not joins_commands
    ):
        return None if written.strip() else ""
    return None


def _look_alikes(file: Source, line: re.Match[str], calls: Sequence[Call]) -> Iterator[Fault]:
    """Yields a fault for each character of a line that was read as the ASCII character it resembles."""
    if line[0].isascii():
        return
    has_secret = any(file.secrets_within(*line.span()))
    for meant, start, end in ascii_pieces(line, is_run_by_shell=True):
        if (written := file.text[start:end]) != meant and (start, written) != (0, BOM):
            character = decode_utf8(written)
            # A soft hyphen may stand for a hyphen or for nothing, and any character may belong to a secret.
            is_safe = meant in _SAFE_REPLACEMENTS and character != "\u00ad" and not has_secret
            cause = f"{look_alikes()[character][1]} in a command"
            yield Fault(cause, file.span(start, end), meant if is_safe else None, calls)


def with_fault_findings(
    found: list[EmbeddedPart], all_faults: Sequence[Fault]
) -> list[EmbeddedPart]:
    """Returns the parts with one finding for each cause of faults. The finding is added to the first part of
    the program (pcs or crm) whose commands are broken."""
    if not found:
        return []
    by_cause: dict[str, list[Fault]] = {}
    for fault in all_faults:
        by_cause.setdefault(fault.cause, []).append(fault)
    found, kinds = list(found), [part.kind for part in found]
    for same_cause in by_cause.values():
        hit = (call.program.name for fault in same_cause for call in fault.calls[:1])
        names = (same_cause[0].program, *hit)
        number = next((kinds.index(name) for name in names if name in kinds), 0)
        found[number] = found[number]._replace(
            shell_syntax_findings=(*found[number].shell_syntax_findings, _finding(same_cause))
        )
    return found


def _finding(same_cause: Sequence[Fault]) -> Finding:
    """Returns the finding for all faults with the same cause."""
    first, file = same_cause[0], same_cause[0].at.source
    edits = tuple(
        Edit(fault.at, fault.correction) for fault in same_cause if fault.correction is not None
    )
    fix = Fix("restore the plain text", edits)
    if len(edits) < len(same_cause):
        fix = guided("correct it by hand")
    elif first.cause == ToleratedErrorKind.CR.value and re.match(r".*\r\n", file.text):
        ends = re.finditer(r"(?<!\r)\r+(?=\n)", file.text)
        fix = Fix("use LF as the line end", tuple(Edit(file.span(*cr.span()), "") for cr in ends))
    read_as_written = first.cause in (_SEMICOLON, _LOST_BACKSLASH, _STRAY_BACKSLASH, _COMMENT)
    lines = {fault.at.line: fault.at for fault in reversed(same_cause)}
    return Finding(
        first.cause,
        first.at,
        tuple(Occurrence(lines[line], "here too") for line in sorted(lines)[1:]),
        why="the command fails or does something else"
        + ("" if read_as_written else "; other findings are about what was meant"),
        fix=fix,
    )
