"""Parses corosync.conf into a tree with positions. Any input gives a tree and a list of problems.

The grammar finds the lines and nests the sections (`grammars/corosync.lark`). This module builds the
nodes from these lines, and reports their errors.

Corosync reads nothing but lines, and a token for each word would be much slower. So Lark builds the tree
from lines, and plain Python splits each line as its release does.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.source import Source, Span
from hadoctor.syntax import parse_tokens
from hadoctor.syntax.corosync_lines import BLANKS, LineReader, tokenize_lines
from hadoctor.syntax.corosync_tree import (
    Comment,
    Document,
    Junk,
    Pair,
    Problem,
    Section,
    SyntaxProblemKind,
)
from hadoctor.target import DEFAULT_COROSYNC, Target

if TYPE_CHECKING:
    from lark import Token, Tree


def parse(source: Source, target: Target = DEFAULT_COROSYNC) -> Document:
    reader = LineReader.of(target)
    line_tokens, unreadable = tokenize_lines(source, reader)
    builder = _ConfTreeBuilder(source, reader)
    root = builder.build(parse_tokens("corosync", line_tokens))
    problems = builder.problems
    if unreadable:
        problems = sorted(unreadable + problems, key=lambda problem: problem.at.start)
    brace_problems = builder.brace_problems()
    if not brace_problems:
        return Document(source, root, tuple(problems), has_balanced_braces=True)

    # The braces do not match. Build the tree again, with the nesting that the indentation suggests.
    from hadoctor.syntax.corosync_braces import close_by_indentation

    line_tokens, causes = close_by_indentation(
        source, line_tokens, builder.sections, brace_problems
    )
    root = _ConfTreeBuilder(source, reader).build(parse_tokens("corosync", line_tokens))
    return Document(
        source, root, (*problems, *(causes or brace_problems)), has_balanced_braces=False
    )


class _ConfTreeBuilder:
    """Builds sections and pairs from Lark's tree, and collects the problems."""

    def __init__(self, source: Source, reader: LineReader) -> None:
        self.source = source
        self.reader = reader
        self.problems: list[Problem] = []
        """Problems in single lines."""
        self.surplus: list[Problem] = []
        """Problems for closing braces that close no section."""
        self.unclosed: list[Section] = []
        """The sections that are still open at the end of the file."""
        self.sections: list[Section] = []
        """All sections, in text order."""
        self.root = Section(source, "", 0, 0, 0, 0)
        self.last_junk: Junk | None = None
        """The last unusable line."""
        self.last_brace = -1
        """The start of the last line with a brace: several sections may end on it."""

    def build(self, parsed: Tree[Token]) -> Section:
        # No recursion, because sections can be nested as deeply as the text is long.
        stack: list[tuple[Section, Iterator[Token | Tree[Token]]]] = []
        stack.append((self.root, iter(parsed.children)))
        while stack:
            section, items = stack[-1]
            for item in items:
                # A token is a `str`. Anything else is the tree of a section, which begins with its OPEN
                # token.
                if not isinstance(item, str):
                    children = iter(item.children)
                    subsection = self.open(next(children))  # type: ignore[arg-type]
                    section.children.append(subsection)
                    if item.data == "unclosed":
                        self.unclosed.append(subsection)
                    stack.append((subsection, children))
                    break
                if item.type == "PAIR":
                    section.children.append(self.pair(item))
                elif item.type == "CLOSE":
                    self.close(section, item)
                elif item.type == "COMMENT":
                    start = item.start_pos or 0
                    section.children.append(Comment(self.source, start, start + len(item)))
                else:
                    section.children.append(self.junk(item))
            else:
                stack.pop()
        return self.root

    def report(
        self, kind: SyntaxProblemKind, start: int, end: int, *, rejects_file: bool = True
    ) -> None:
        self.problems.append(Problem(kind, Span(self.source, start, end), rejects_file))

    def pair(self, line: Token) -> Pair:
        start = line.start_pos or 0
        content = self.reader.content(line)
        key_start, key_end, value_start = self.reader.pair(content)
        pair = Pair(
            self.source,
            start,
            start + len(line),
            start + key_start,
            start + key_end,
            start + value_start,
            start + max(value_start, len(content)),
        )
        if key_start == key_end and self.reader.refuses_empty_key:
            self.report(SyntaxProblemKind.EMPTY_KEY, pair.span.start, pair.span.end)
        return pair

    def junk(self, line: Token) -> Junk:
        start = line.start_pos or 0
        node = self.last_junk = Junk(self.source, start, start + len(line))
        if line.type == "JUNK":
            self.report(
                SyntaxProblemKind.NOT_A_DIRECTIVE,
                node.span.start,
                node.span.end,
                rejects_file=self.reader.strict,
            )
        return node

    def open(self, line: Token) -> Section:
        start = line.start_pos or 0
        content = self.reader.content(line)
        name_start, name_end, after_brace = self.reader.open(content)
        self.last_brace = start
        name = self.source.text[start + name_start : start + name_end]
        if self.reader.strict and not name:
            brace = start + content.index("{")
            self.report(SyntaxProblemKind.NO_SECTION_NAME, brace, brace + 1)
            name = self.word_above(start)
        if after_brace < len(content):
            end = start + len(content)
            self.report(
                SyntaxProblemKind.TEXT_AFTER_OPEN,
                start + after_brace,
                end,
                rejects_file=self.reader.strict,
            )
        section = Section(
            self.source, name, start, start + len(line), start + name_start, start + name_end
        )
        self.sections.append(section)
        return section

    def word_above(self, start: int) -> str:
        """Returns the text on the line above a lone brace, where people often write the name of the
        section."""
        above = self.last_junk
        if above is None or self.source.text[above.end : start].strip(" \t\r\n"):
            return ""
        return above.text

    def close(self, section: Section, line: Token) -> None:
        """Records the closing brace of a section, or reports it as surplus at the top level."""
        if not line:
            return  # `close_by_indentation` inserted this token for a missing brace.
        start = line.start_pos or 0
        # `_with_extra_closes` repeats a line for each section that it ends; check its text only once.
        if start != self.last_brace:
            self.check_text_around_brace(start, line)
        self.last_brace = start
        if section is not self.root:
            section.close_start, section.close_end = start, start + len(line)
        elif self.last_junk is None or self.last_junk.start != start:
            self.last_junk = Junk(self.source, start, start + len(line))
            section.children.append(self.last_junk)
            brace = start + line.index("}")
            self.surplus.append(
                Problem(SyntaxProblemKind.STRAY_CLOSE, Span(self.source, brace, brace + 1))
            )

    def check_text_around_brace(self, start: int, line: Token) -> None:
        """Reports text next to a closing brace, or a second brace."""
        content = self.reader.content(line).lstrip(BLANKS)
        if content == "}":
            return
        first, last = line.index("}"), line.rindex("}") + 1
        brace = None
        if content.replace("}", "").strip():
            brace = Span(self.source, start + first, start + first + 1)
            first = line.index(content)
            last = first + len(content)
        at = Span(self.source, start + first, start + last)
        self.problems.append(
            Problem(SyntaxProblemKind.TEXT_AROUND_CLOSE, at, self.reader.strict, brace)
        )

    def brace_problems(self) -> list[Problem]:
        """Returns the problems for missing and surplus braces."""
        unclosed = self.unclosed
        if len(unclosed) == 1 and not unclosed[0].name and not self.reader.strict:
            unclosed = []  # Corosync 2 treats a nameless section at top level as the file itself.
        return self.surplus + [
            Problem(SyntaxProblemKind.UNCLOSED, section.head_span) for section in unclosed
        ]
