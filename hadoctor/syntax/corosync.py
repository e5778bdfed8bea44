"""Parses corosync.conf into a tree with positions. Any input gives a tree and a list of problems.

The grammar finds the lines and nests the sections (`grammars/corosync.lark`). This module builds the
nodes from these lines, and reports their errors."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax import make_token, parse_tokens, tokenize
from hadoctor.syntax.tree import Comment, Document, Junk, Pair, Problem, Section, SyntaxProblemKind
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


BLANKS = " \t"


class LineReader(NamedTuple):
    """Splits lines in the same way as one release of corosync."""

    nbsp_is_blank: bool
    """Whether the byte 0xA0 counts as a blank. If so, callers replace it with a space first."""
    strict: bool
    """Whether unusable lines are rejected (3.x) or silently ignored (2.x)."""
    refuses_empty_key: bool
    """Whether a line with nothing before its colon is rejected."""

    @staticmethod
    def of(target: Target) -> LineReader:
        """Returns the line reader for a release."""
        return LineReader(
            nbsp_is_blank=target.since("3.1.8"),
            strict=target.since("3.0"),
            refuses_empty_key=target.since("3.1.10"),
        )

    def content(self, line: str) -> str:
        """Returns the part of a line that corosync looks at: without the line end and trailing blanks."""
        if line.endswith("\n"):
            line = line[:-1]
        if line.endswith("\r"):
            line = line[:-1]
        return line.rstrip(BLANKS)

    def trim(self, text: str) -> tuple[int, int]:
        """Returns the bounds of a name or key in `text`, without blanks, trailing colons and braces.

        The first character always stays. 2.x does not trim the end of a name with a single character."""
        start = len(text) - len(text.lstrip(BLANKS))
        end = len(text)
        while end - 1 > start and text[end - 1] in BLANKS + ":{":
            end -= 1
        if not self.strict and end - 1 == start:
            end = len(text)
        return start, max(start, end)

    def start_after(self, text: str, index: int) -> int:
        """Returns the start of the text after the character at `index`, skipping blanks."""
        at = index + 1
        while at < len(text) and text[at] in BLANKS:
            at += 1
        return at

    def open(self, text: str) -> tuple[int, int, int]:
        """Returns the start and end of the section name on a line with `{`, and the start of the text after
        the brace."""
        after_brace = self.start_after(text, text.index("{"))
        if self.strict:
            start, end = self.trim(text[: after_brace - 1])
        else:
            # 2.x first trims the whole line and then cuts it after the brace, so text after the
            # brace leaves the brace in the name.
            start, end = self.trim(text)
            end = max(start, min(end, after_brace - 1))
        return start, end, after_brace

    def pair(self, text: str) -> tuple[int, int, int]:
        """Returns the start and end of the key on a line with `:`, and the start of the value."""
        value_start = self.start_after(text, text.index(":"))
        start, end = self.trim(text[: value_start - 1])
        return start, end, value_start


LINE_BUFFER_SIZE = 511
"""The size of the daemon's line buffer in bytes, including the line end."""


def tokenize_lines(source: Source, reader: LineReader) -> tuple[list[Token], list[Problem]]:
    """Returns a token for each line, and a problem for each line that corosync cannot read completely."""
    text = source.text
    if reader.nbsp_is_blank:
        text = text.replace("\xa0", " ")
    line_tokens = tokenize("corosync", text)
    problems: list[Problem] = []
    if "\0" in text or max(map(len, text.split("\n"))) >= LINE_BUFFER_SIZE:
        line_tokens = [
            part for line in line_tokens for part in _readable_parts(line, source, reader, problems)
        ]
    if reader.strict:
        line_tokens = [
            part
            for line in line_tokens
            for part in (_with_extra_closes(line) if line.type in ("OPEN", "CLOSE") else (line,))
        ]
    return line_tokens, problems


def _readable_parts(
    line: Token, source: Source, reader: LineReader, problems: list[Problem]
) -> Iterator[Token]:
    """Yields the tokens that corosync reads from a line that may be too long or contain a NUL byte.

    Corosync 2 splits long lines every 511 bytes, and ignores the rest of a line after a NUL. Corosync 3
    rejects both, unless the NUL comes first (then the line is empty) or the file ends without a newline."""
    if len(line) < LINE_BUFFER_SIZE and "\0" not in line:
        yield line
        return
    line_start = line.start_pos or 0
    reported = False
    for start in range(line_start, line_start + len(line), LINE_BUFFER_SIZE):
        piece = line[start - line_start : start - line_start + LINE_BUFFER_SIZE]
        visible = piece.partition("\0")[0]
        at_end = start + len(piece) == len(source.data) and len(piece) < LINE_BUFFER_SIZE
        if visible and not visible.endswith("\n") and not at_end and not reported:
            reported = True
            kind = SyntaxProblemKind.NUL if "\0" in piece else SyntaxProblemKind.LINE_TOO_LONG
            end = line_start + len(line.rstrip("\r\n"))
            at = source.span(start, max(start, end))
            problems.append(Problem(kind, at, rejects_file=reader.strict))
            if reader.strict:
                yield make_token("UNREADABLE", line, line_start)
                return
        yield from tokenize("corosync", visible, start)


def _with_extra_closes(line: Token) -> Iterator[Token]:
    """Yields a line, and an extra CLOSE token for each further section that it is meant to end.

    Corosync 3 rejects lines like `}}` and `node { nodeid: 1 }`. The first is meant to end two sections, and
    the second to end the section that it opens."""
    yield line
    closing = line.count("}")
    if line.type == "CLOSE":
        for _ in range(closing - 1):
            yield line
    elif closing >= line.count("{") and line.partition("{")[2].strip():
        yield make_token("CLOSE", line, line.start_pos or 0)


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
