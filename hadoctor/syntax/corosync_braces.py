"""Finds the missing and surplus braces of a corosync.conf by its indentation.

The daemon only counts braces and reports an error at the end of the file. But people indent: after a
section without a closing brace, the next line is indented no deeper than the head of that section.
Missing braces are added here, so that the grammar nests the sections as the author intended. The result
is used for hints and further parsing, never to decide what the daemon does."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.source import Source, Span
from hadoctor.syntax import make_token
from hadoctor.syntax.corosync_lines import BLANKS
from hadoctor.syntax.corosync_tree import Problem, Section, SyntaxProblemKind

if TYPE_CHECKING:
    from lark import Token


TOP_LEVEL_SECTIONS = frozenset(
    ("totem", "nodelist", "quorum", "logging", "system", "uidgid", "nozzle", "resources", "service")
)
"""The sections that belong at the top level. A line that opens one suggests that the previous section has
ended."""
SUBSECTIONS = {
    "totem": ("interface",),
    "nodelist": ("node",),
    "quorum": ("device",),
    "logging": ("logger_subsys", "logging_daemon"),
}
"""The subsections that belong in each section."""


def close_by_indentation(
    source: Source, lines: list[Token], sections: list[Section], brace_problems: list[Problem]
) -> tuple[list[Token], list[Problem]]:
    """Returns the lines with an empty CLOSE token for each missing brace, and the problems, placed at their
    causes.

    `sections` are the sections of these lines, in order."""
    inserter = _BraceInserter(
        any(problem.kind is SyntaxProblemKind.UNCLOSED for problem in brace_problems)
    )
    heads = iter(sections)
    for line in lines:
        if line.type == "OPEN":
            inserter.open(line, next(heads))
        elif line.type == "PAIR":
            inserter.pair(line, source)
        elif line.type == "CLOSE":
            inserter.close(line, source)
        inserter.lines.append(line)
    for open_section in inserter.stack:
        inserter.report_unclosed(open_section)
    return inserter.lines, inserter.problems


class _OpenSection:
    """A section that is still open."""

    def __init__(self, section: Section) -> None:
        self.section = section
        self.indent = section.indent
        self.has_indented_content: bool | None = None
        """Whether its content is indented deeper than its head; None if it has no content yet."""


class _BraceInserter:
    """Follows the indentation line by line, and inserts the missing closing braces."""

    def __init__(self, has_unclosed: bool) -> None:
        self.has_unclosed = has_unclosed
        """Whether a brace is missing. If there are only surplus braces, all sections end where corosync
        ends them."""
        self.lines: list[Token] = []
        self.problems: list[Problem] = []
        self.stack: list[_OpenSection] = []
        self.closed_too_early: Section | None = None
        """The first section whose closing brace is not indented like its head."""

    def open(self, line: Token, section: Section) -> None:
        self.end_outdented_sections(line, section.indent, section.head_span)
        # A top-level section that is not indented deeper also ends the open sections, even if their content
        # is not indented.
        while (
            self.has_unclosed
            and self.stack
            and section.indent <= self.stack[-1].indent
            and section.name in TOP_LEVEL_SECTIONS
            and section.name not in SUBSECTIONS.get(self.stack[-1].section.name, ())
        ):
            self.insert_brace(line, section.head_span)
        self.note_content_indent(section.indent)
        self.stack.append(_OpenSection(section))

    def pair(self, line: Token, source: Source) -> None:
        start, indent = line.start_pos or 0, _indent(line)
        self.end_outdented_sections(
            line, indent, Span(source, start + indent, start + len(line.rstrip()))
        )
        self.note_content_indent(indent)

    def note_content_indent(self, indent: int) -> None:
        """Records whether the first line inside the innermost section is indented deeper than its head."""
        if self.stack and self.stack[-1].has_indented_content is None:
            self.stack[-1].has_indented_content = indent > self.stack[-1].indent

    def end_outdented_sections(self, line: Token, indent: int, at: Span) -> None:
        """Ends the sections that a line with this indentation cannot be inside."""
        while self.is_open_deeper_than(indent - 1):
            self.insert_brace(line, at)

    def is_open_deeper_than(self, indent: int) -> bool:
        """Returns whether the head of the innermost section is indented deeper than `indent`. Returns False
        if no brace is missing, or if the content of that section is not indented, as its indentation then
        says nothing."""
        if not self.has_unclosed or not self.stack:
            return False
        innermost = self.stack[-1]
        return innermost.indent > indent and bool(innermost.has_indented_content)

    def close(self, line: Token, source: Source) -> None:
        start, indent = line.start_pos or 0, _indent(line)
        while len(self.stack) > 1 and self.is_open_deeper_than(indent):
            self.insert_brace(line, Span(source, start, start + len(line.removesuffix("\n"))))
        if self.stack:
            ended = self.stack.pop()
            if ended.indent != indent and self.closed_too_early is None:
                self.closed_too_early = ended.section
            return
        # No section is open, so this brace is surplus. The likely cause is an earlier brace that ended its
        # section too soon.
        brace = Span(source, start + indent, start + indent + 1)
        if not self.problems or self.problems[-1].at != brace:
            cause = self.closed_too_early.head_span if self.closed_too_early else None
            self.problems.append(Problem(SyntaxProblemKind.STRAY_CLOSE, brace, True, cause))

    def insert_brace(self, line: Token, at: Span) -> None:
        """Ends the innermost section before this line, because its brace is missing."""
        self.lines.append(make_token("CLOSE", "", line.start_pos or 0))
        self.report_unclosed(self.stack.pop(), at)

    def report_unclosed(self, open_section: _OpenSection, at: Span | None = None) -> None:
        """Reports a section without a closing brace. `at` is the line before which the brace belongs."""
        self.problems.append(
            Problem(SyntaxProblemKind.UNCLOSED, open_section.section.head_span, True, at)
        )


def _indent(line: Token) -> int:
    return len(line) - len(line.lstrip(BLANKS))
