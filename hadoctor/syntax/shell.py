"""Parses POSIX shell syntax, in scripts and in pasted sessions. Every text parses, in linear time.

There is no Lark grammar, because the tokens depend on the context: a here-document depends on its command,
the end of `$(…)` on the commands in it, and a prompt on the beginning of a line. In the nodes of the tree,
`start` and `end` are offsets in the shell text."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from enum import Enum, auto
from typing import NamedTuple


class WordPartKind(Enum):
    """The kind of a part of a word."""

    TEXT = auto()
    QUOTING = auto()
    """A quote, or a backslash with its line end. The shell removes it from the argument."""
    UNCLOSED_QUOTE = auto()
    """A quote that is not closed."""
    ESCAPE = auto()
    VARIABLE = auto()
    UNKNOWN = auto()
    """A placeholder, or something that only a running shell can expand."""


class WordPart(NamedTuple):
    """A part of a word. `steps` has the commands in `$(…)`."""

    kind: WordPartKind
    start: int
    end: int
    quoted: bool = False
    """Whether the part is inside quotes or a here-document."""
    steps: Sequence[ShellStep] = ()


Word = list[WordPart]


class RawLine(NamedTuple):
    """A comment, or a line in another language."""

    kind: str
    """`comment`, or the name of the group that matched in the parser's `foreign_line_start`."""
    start: int
    end: int


class HereDocument(NamedTuple):
    """A here-document. `literal` is True if its marker is quoted, and `indented` if it begins with
    `<<-`."""

    marker: str
    literal: bool
    indented: bool
    parts: list[WordPart]
    """The text of the document, as parts of a word."""


class SimpleCommand:
    """A simple command. `start_with_prompt` is its start including the prompt and keywords such as `if`."""

    def __init__(self, start_with_prompt: int, start: int, end: int) -> None:
        self.start_with_prompt, self.start, self.end = start_with_prompt, start, end
        self.words: list[Word] = []
        self.redirections: list[tuple[str, Word]] = []
        self.here_document: HereDocument | None = None
        self.comment: RawLine | None = None


class Compound(NamedTuple):
    """A compound command or a function definition. The bodies of `if`, `case` and loops come in pairs: a
    condition, and the commands that depend on it."""

    keyword: str
    start: int
    end: int
    bodies: list[list[ShellStep]]
    name: str = ""
    """The name of a function, or of the variable of `for`."""
    words: Sequence[Word] = ()


Node = SimpleCommand | Compound | RawLine


class ShellStep(NamedTuple):
    """An item in a list of commands."""

    node: Node
    operator_before: str
    """The operator, such as `&&` or `|`."""


class ToleratedErrorKind(Enum):
    """Something that the parser forgives, but a shell does not. The value describes it to the user."""

    BLANK_AFTER_BACKSLASH = "a blank after a backslash, so the line is not continued"
    CR = "the line ends are CRLF, not LF"
    PROMPT = "a shell prompt was copied with the command"
    QUOTE = "a quote is not closed"
    QUOTE_TO_THE_END = "a quote is not closed, so the shell stops here"
    BRACE = "'}' is missing, so the shell stops here"
    PARENTHESIS = "a parenthesis is not quoted"
    BLANKS_AT_HEREDOC_END = "blanks next to the end marker, so the here-document does not end"


class ToleratedError(NamedTuple):
    """A place at which the parser has read what was meant, and not what a shell reads."""

    kind: ToleratedErrorKind
    start: int
    end: int


MAX_NESTING = 24
"""The maximum depth of compound commands and substitutions. It limits the recursion of the parser."""
_CLUSTER_SHELL = r"(?:sudo |/usr/s?bin/)?(?:pcs|crm)\s"
_PROMPT = (
    r"(?:\([\w.-]{1,40}\) )?(?:\[[^\]\s][^\]\n]{0,80}\] ?[$#%>]"  # [root@n1 ~]#
    r"|[\w.-]{1,80}[@:][\w.@~:/()-]{0,120}(?: [\w.~/-]{1,80})? ?[$#%>]"  # root@n1:~#, n1:~ #
    r"|(?:[\w.~/()-]{0,80}[$%>]|[\w.~/()-]{1,80}#|\xe2\x9d\xaf)(?=[ \t])"  # $, n1#
    rf"|(?!pcs|crm|echo)[\w.~/-]{{1,80}}(?: [~/][\w./-]{{0,80}})? [$#%>](?= {_CLUSTER_SHELL}))[ \t]*"
)
PROMPT = re.compile(_PROMPT)
ROOT_PROMPT = re.compile(
    rf"#[ \t]+(?={_CLUSTER_SHELL}|(?:sudo|ssh|cat|tee|export|docker|podman|for \w+ in) |\w+=\S)"
)
"""Matches a lone `#` as a prompt. It looks like a comment, so a typical command must follow."""
_BLANKS = re.compile(r"(?:[ \t]|\r{1,9}(?=\n)|\\[ \t\r]*\n(?:[ \t]*> (?!/))?)*")
"""Matches blanks and continued lines, with the prompt `> ` that a shell prints on the next line."""
_DAMAGE_IN_BLANKS = re.compile(
    r"(?<=\\)(?P<BLANK_AFTER_BACKSLASH>[ \t][ \t\r]*)|(?P<CR>\r+)"
    r"|(?P<PROMPT>> )(?=[\w-]+=|[\w:-]+ +[a-z-])"
)
"""Matches the mistakes that `_BLANKS` tolerates. Each group is named after its `ToleratedErrorKind`. A `>`
before a single word is a redirection, so it is not taken for a prompt."""
_REST_OF_LINE = re.compile(r"[^\r\n]*")
_LOGICAL_LINE = re.compile(r"(?:[^\r\n]*\\[ \t\r]*\n)*[^\r\n]*")
_OPERATOR = re.compile(r";;&?|;&|&&|\|\||\|&?|;|&(?!>)|[\r\n]")
_TAG = r"\{\{[\s\S]{0,300}?\}\}|\{%[\s\S]{0,300}?%\}|<%.{0,300}?%>"
"""A tag of Jinja, which may span lines, or of ERB."""
_PLACEHOLDER = (
    rf"{_TAG}|(?<!cat)(?<!cat )<<\w[\w .:/-]{{0,60}}>>|<\d[\w.:/-]{{1,60}}(?<!\s)>"
    r"|<[A-Za-z](?:[^<>\n;&'\"$]{0,80}[^<>\s;&'\"$])?(?<! \d)>"
)
"""Matches text that a user or a template engine has to fill in, such as `<node>` and `{{ ip }}`."""
_REDIRECTION = re.compile(rf"(?!{_PLACEHOLDER})(?:\d?(?:<<<|<<-?|>>|[<>]&|>\||<>|[<>])|&>>?)(?!\()")
_EXPANSION = (
    r"(?P<variable>\$(?:[A-Za-z_]\w*|[\d@*]|\{(?:\w+|[@*])\}|\{\w+:?[-=?][^{}\n]{0,200}\}))"
    r"|(?P<commands>\$\((?!\())|(?P<join>\\\r*\n)"
    r"|(?P<unknown>\$\{(?:[^{}\n]|\{[^{}\n]{0,200}\}){0,300}\}|\$[?$!#]|\$\(\(.{0,300}?\)\)"
    r"|`(?:[^`\n\\]|\\[\s\S]){0,2000}`|\{\{[\s\S]{0,300}?\}\}|<%.{0,300}?%>)"
)
_UNQUOTED_PART = re.compile(
    rf"(?P<text>[^ \t\r\n'\"\\$`<>|&;(){{]+)|(?!\\\r*\n[ \t>]|\\\r*[ \t][ \t\r]*\n)(?:{_EXPANSION}"
    rf"|(?P<placeholder>{_PLACEHOLDER}|\$'(?:[^'\\\n]|\\.){{0,300}}'|(?<==)\([^()]{{0,4000}}\))"
    r"|(?P<process>[<>]\()|(?P<escape>\\[^\r\n])|(?P<quote>['\"])|(?P<other>[$`{\\]))",
    re.ASCII,
)
"""Matches the next part of a word outside quotes. The name of the group says what it is: see
`_KIND_BY_GROUP`."""
_QUOTED_PART = re.compile(
    rf"(?P<text>[^\"\\$`{{<\n]+)|{_EXPANSION}|(?P<escape>\\[$`\"\\])|(?P<other>[\s\S])", re.ASCII
)
_QUOTED_STRINGS = {"'": re.compile(r"'[^']*'"), '"': re.compile(r'"(?:[^"\\]|\\[\s\S])*"')}
_KIND_BY_GROUP = {
    **dict.fromkeys(("text", "other"), WordPartKind.TEXT),
    **dict.fromkeys(("unknown", "placeholder"), WordPartKind.UNKNOWN),
    "variable": WordPartKind.VARIABLE,
    "join": WordPartKind.QUOTING,
    "escape": WordPartKind.ESCAPE,
}
"""The kind of a part, by the name of the group that matched. The groups that are missing here begin a
quoted text or a substitution, which need more parsing."""
_KEYWORD = re.compile(
    r"(?:if|then|elif|else|fi|case|esac|for|while|until|do|done|[{}!])(?![^\s;&|()<>])|[()]|;[;&]"
)
_FUNCTION_HEAD = re.compile(
    r"(?:function[ \t]+([\w:.-]+)(?:[ \t]*\(\))?|([\w:.-]+)[ \t]*\([ \t]*\))\s*(?=[{(])"
)
_FOR_HEAD = re.compile(r"[ \t]+(\w+)(?:[ \t]+in\b|(?=[ \t]*[;\n]))|[ \t]*\(\(.{0,300}?\)\)")
_TEST_COMMAND = re.compile(r"\[\[ [\s\S]{0,500}? \]\]|\(\(.{0,300}?\)\)")
"""Matches `[[ … ]]` and `(( … ))`, whose content is not parsed."""
_CASE_PATTERN = re.compile(
    r"(?:\s|#[^\n]*\n)*(?!esac\b)\(?"
    r"""(?:"[^"\n]*"|'[^'\n]*'|\\[\s\S]|[@!?*+$]\([^()\n]*\)|[^()\n#"'\\]|(?<=\S)#){1,300}\)"""
)


class Parser:
    """Parses the part of `text` between the offsets in `block`.

    A pasted session may contain prose and output. With `has_root_prompts`, a `#` at the start of a line may
    be a prompt instead of a comment. `foreign_line_start` matches the beginning of the lines that are in
    another language; these are kept unparsed. `has_open_quote` says that an earlier pass has found a quote
    that is never closed. A quote that would swallow a cluster command is then assumed to be that one."""

    def __init__(
        self,
        text: str,
        block: tuple[int, int],
        foreign_line_start: re.Pattern[str],
        *,
        is_session: bool = False,
        has_root_prompts: bool = False,
        has_open_quote: bool = False,
    ) -> None:
        self.text, (self.position, self.end) = text, block
        self.foreign_line_start, self.is_session, self.has_root_prompts = (
            foreign_line_start,
            is_session,
            has_root_prompts,
        )
        self.has_open_quote = has_open_quote
        self.depth = 0
        self.at_line_start = True
        """Whether nothing of the current line has been read."""
        self.line_start: int | None = None
        """The start of the current line; None after its first command was read."""
        self.pending_documents: list[HereDocument] = []
        """The here-documents whose text begins after the current line."""
        self.closers: list[Collection[str]] = []
        """For each open construct, the keywords that close it."""
        self.comment_end = -1
        """The end of the last comment. To a shell, a CR there is part of the comment."""
        self.tolerated_errors: list[ToleratedError] = []
        """The places that a shell would read differently."""

    def _peek(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        return pattern.match(self.text, self.position, self.end)

    def _take(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        """Consumes and returns a match at the current position, if there is one."""
        if match := self._peek(pattern):
            self.position = match.end()
        return match

    def _skip_blanks(self) -> bool:
        """Consumes blanks and continued lines, and returns whether any text is left."""
        start = self.position
        self._take(_BLANKS)
        if start != self.comment_end and self.text[start : self.position].strip(" \t"):
            # The search goes a little further, to see the words after a prompt.
            limit = min(self.end, self.position + 80)
            for match in _DAMAGE_IN_BLANKS.finditer(self.text, start, limit):
                if match.start() < self.position:
                    self.tolerated_errors.append(
                        ToleratedError(ToleratedErrorKind[match.lastgroup or ""], *match.span())
                    )
        return self.position < self.end

    def parse_steps(self, *closers: str) -> list[ShellStep]:
        """Parses commands up to a keyword that closes this construct or an enclosing one."""
        steps: list[ShellStep] = []
        last_operator = ""
        self.closers.append(closers)
        self.depth += 1
        while self._skip_blanks():
            if self.at_line_start and (line := self._begin_line()):
                steps.append(ShellStep(line, ""))
            elif (keyword := self._peek(_KEYWORD)) and any(
                keyword[0] in construct_closers for construct_closers in self.closers
            ):
                break
            elif self.is_session and closers == (")",) and self._ends_line():
                break  # A parenthesis in prose may never be closed.
            elif operator := self._take(_OPERATOR):
                if operator[0] in "\r\n":
                    self._read_here_documents()
                else:
                    last_operator = operator[0]
            elif self.text.startswith("#", self.position):
                steps.append(ShellStep(self._comment(), ""))
            elif node := self._node():
                steps.append(ShellStep(node, last_operator))
                last_operator = ""
        self.depth -= 1
        self.closers.pop()
        return steps

    def _ends_line(self) -> bool:
        return self.text.startswith("\n", self.position)

    def _begin_line(self) -> RawLine | None:
        """Skips the prompt at the start of a line. Returns the whole line if it is in another language."""
        self.at_line_start, self.line_start = False, self.position
        if match := self._peek(self.foreign_line_start):
            self._take(_LOGICAL_LINE)
            return RawLine(match.lastgroup or "", match.start(), self.position)
        prompt = self._take(PROMPT) or (self.has_root_prompts and self._take(ROOT_PROMPT))
        # Only a prompt without `>` before pcs or crm is reported: any other may be valid shell syntax.
        if prompt and ">" not in prompt[0] and self._peek(re.compile(_CLUSTER_SHELL)):
            self.tolerated_errors.append(ToleratedError(ToleratedErrorKind.PROMPT, *prompt.span()))
        return None

    def _comment(self) -> RawLine:
        start = self.position
        self._take(_REST_OF_LINE)
        self.comment_end = self.position
        return RawLine("comment", start, self.position)

    def _read_here_documents(self) -> None:
        """Reads the here-documents of the line that has just ended."""
        self.at_line_start = True
        for document in self.pending_documents:
            # In a pasted session, the shell has printed the prompt `> ` before each line.
            prompted = self.is_session and self.text.startswith("> ", self.position)
            while self.position < self.end:
                start = self.position
                if prompted and self.text.startswith("> ", start):
                    start += 2
                self.position = self.text.find("\n", self.position, self.end) + 1 or self.end
                line = self.text[start : self.position]
                if line.strip() == document.marker:
                    unindented = line.lstrip("\t") if document.indented else line
                    if unindented.rstrip("\r\n") != document.marker:
                        end = start + len(line.rstrip("\r\n"))
                        self.tolerated_errors.append(
                            ToleratedError(ToleratedErrorKind.BLANKS_AT_HEREDOC_END, start, end)
                        )
                    break
                start += len(line) - len(line.lstrip("\t")) if document.indented else 0
                document.parts.extend(self._document_line(start, literal=document.literal))
        self.pending_documents = []

    def _document_line(self, start: int, *, literal: bool) -> list[WordPart]:
        if literal or self.depth > MAX_NESTING:
            return [WordPart(WordPartKind.TEXT, start, self.position, quoted=True)]
        line_parser = Parser(self.text, (start, self.position), self.foreign_line_start)
        line_parser.depth, line_parser.at_line_start = self.depth + 1, False
        return line_parser._in_double_quotes("")

    def _node(self) -> Node | None:
        start = self.position
        if self.depth <= MAX_NESTING and (function := self._take(_FUNCTION_HEAD)):
            self.depth += 1
            body = self._node()
            self.depth -= 1
            bodies = [[ShellStep(body, "")] if body else []]
            return Compound("function", start, self.position, bodies, function[1] or function[2])
        if self._take(_TEST_COMMAND):
            return SimpleCommand(start, start, self.position)
        if keyword := self._take(_KEYWORD):
            return self._compound(keyword[0], start) if self.depth <= MAX_NESTING else None
        return self._command()

    def _take_keyword(self, *words: str) -> str:
        """Consumes and returns the next keyword if it is one of `words`; otherwise returns an empty
        text."""
        match = self._peek(_KEYWORD)
        if match is None or match[0] not in words:
            return ""
        self.position = match.end()
        return match[0]

    def _body(self, *closers: str) -> list[ShellStep]:
        """Parses commands up to one of `closers`, and consumes that keyword."""
        steps = self.parse_steps(*closers)
        self._take_keyword(*closers)
        return steps

    def _compound(self, keyword: str, start: int) -> Compound | None:
        name, words, bodies = "", [], []
        if keyword == "{":
            bodies = [self.parse_steps("}")]
            if not self._take_keyword("}") and self.position >= self.end:
                self.tolerated_errors.append(
                    ToleratedError(ToleratedErrorKind.BRACE, start, start + 1)
                )
        elif keyword == "(":
            bodies = [self._body(")")]
        elif self.is_session and keyword != "case" and not self._has_then_or_do():
            return None
        elif keyword == "if":
            clause = keyword
            while clause not in ("fi", ""):
                bodies.append([] if clause == "else" else self._body("then"))
                bodies.append(self.parse_steps("elif", "else", "fi"))
                clause = self._take_keyword("elif", "else", "fi")
        elif keyword in ("while", "until"):
            bodies = [self._body("do"), self._body("done")]
        elif keyword == "for" and (head := self._take(_FOR_HEAD)):
            name, words = head[1] or "", self._command().words
            bodies = [self._body("do"), self._body("done")]
        elif keyword == "case":
            self._take(_BLANKS)
            self._word()
            self._take(re.compile(r"\s+in\b"))
            while self._take(_CASE_PATTERN):
                bodies += [], self.parse_steps(";;", ";&", "esac")
                self._take(re.compile(";;&?|;&"))
            self._take(re.compile(r"(?:\s|#[^\n]*\n)*esac\b"))
        else:
            return None
        return Compound(keyword, start, self.position, bodies, name, words)

    def _has_then_or_do(self) -> bool:
        """Returns whether `then` or `do` follows within 400 characters, so that a line that begins with
        `if` or `for` is not prose."""
        ahead = self.text[self.position : min(self.position + 400, self.end)]
        return bool(re.match(r".*(?:;|\n>?)\s*(?:then|do)\s", ahead))

    def _command(self) -> SimpleCommand:
        start = end = self.position
        command = SimpleCommand(start if self.line_start is None else self.line_start, start, start)
        self.line_start = None
        while self._skip_blanks():
            if self.text.startswith("#", self.position):
                command.comment = self._comment()
            elif redirection := self._take(_REDIRECTION):
                self._skip_blanks()
                self._redirect(command, redirection[0], self._word())
            elif word := self._word():
                command.words.append(word)
            elif self.text.startswith("(", self.position) and self.position > start:
                # pcs's rules have parentheses, and guides do not always quote them.
                match = self._take(re.compile(r"\((?:[^()\n]|\([^()\n]{0,300}\)){0,300}\)|\("))
                assert match is not None
                # After one of these characters, as in `@(a|b)`, the parenthesis may begin an extended glob of
                # bash.
                if self.text[match.start() - 1] not in "@!?*+$":
                    self.tolerated_errors.append(
                        ToleratedError(ToleratedErrorKind.PARENTHESIS, *match.span())
                    )
                command.words.append([WordPart(WordPartKind.TEXT, *match.span())])
            else:
                break
            end = self.position
        command.end = end
        return command

    def _redirect(self, command: SimpleCommand, operator: str, target: Word) -> None:
        # `0<<` is the same as `<<`, and `1>` as `>`.
        if operator.lstrip("0") in ("<<", "<<-") and target:
            written = self.text[target[0].start : target[-1].end]
            marker = re.sub(r"""['"\\]""", "", written)
            command.here_document = HereDocument(
                marker, marker != written, operator.endswith("-"), []
            )
            self.pending_documents.append(command.here_document)
        elif target:
            command.redirections.append((operator.lstrip("1"), target))

    def _word(self) -> Word:
        parts: Word = []
        while match := self._take(_UNQUOTED_PART):
            if match.lastgroup == "quote":
                parts += self._quoted_string(match.start())
            else:
                parts.append(self._word_part(match, quoted=False))
        return parts

    def _word_part(self, match: re.Match[str], *, quoted: bool) -> WordPart:
        """Returns the part of a word for a match, and parses the commands of a substitution."""
        if match.lastgroup == "join" and "\r" in match[0]:
            self.tolerated_errors.append(
                ToleratedError(ToleratedErrorKind.CR, match.start() + 1, match.end() - 1)
            )
        if kind := _KIND_BY_GROUP.get(match.lastgroup or ""):
            return WordPart(kind, *match.span(), quoted)
        steps = self._body(")") if self.depth <= MAX_NESTING else []
        return WordPart(WordPartKind.UNKNOWN, match.start(), self.position, quoted, steps)

    def _quoted_string(self, start: int) -> list[WordPart]:
        """Parses the quoted text that begins at `start`, including its quotes."""
        quote = self.text[start]
        closed = _QUOTED_STRINGS[quote].match(self.text, start, self.end)
        is_never_closed = closed is None or (
            self.has_open_quote and re.search(rf"(?<!\\)\n[ \t]*{_CLUSTER_SHELL}", closed[0])
        )
        if closed is None or is_never_closed or self._is_runaway_quote(closed):
            self.tolerated_errors.append(
                ToleratedError(ToleratedErrorKind.QUOTE, start, self.position)
            )
            if is_never_closed:
                self.has_open_quote = False
                self.tolerated_errors.append(
                    ToleratedError(ToleratedErrorKind.QUOTE_TO_THE_END, start, self.position)
                )
            return [WordPart(WordPartKind.UNCLOSED_QUOTE, start, self.position)]
        if quote == "'":
            inside = [WordPart(WordPartKind.TEXT, self.position, closed.end() - 1, quoted=True)]
            self.position = closed.end() - 1
        else:
            inside = self._in_double_quotes(quote)
        end = self.position
        self.position = min(end + 1, self.end)
        return [
            WordPart(WordPartKind.QUOTING, start, start + 1),
            *inside,
            WordPart(WordPartKind.QUOTING, end, self.position),
        ]

    def _is_runaway_quote(self, closed: re.Match[str]) -> bool:
        """Returns whether a quoted text spans lines only by accident: its opening quote is an apostrophe or
        was not closed, and an unrelated quote on a later line matches it."""
        # The text is on one line, or its lines are continued with a backslash.
        if not re.search(r"[^\\\s][ \t]*\r?\n", closed[0]):
            return False
        start, end = closed.span()
        before, after = self.text[start - 1 : start], self.text[end : end + 1]
        # A quote next to a letter or digit is an apostrophe, as in "don't", or opens another text.
        if self.is_session and (before.isalnum() or after.isalnum()):
            return True
        # In `a="x` … `b="y"`, the quote that seems to close the first value opens the second.
        return before == "=" and after.isalnum() and closed[0][-2] == "="

    def _in_double_quotes(self, closer: str) -> list[WordPart]:
        """Parses the inside of double quotes; without `closer`, a line of a here-document."""
        parts = []
        while not (closer and self.text.startswith(closer, self.position)):
            if (match := self._take(_QUOTED_PART)) is None:
                break
            # In a here-document, a backslash does not escape a quote.
            if not closer and match[0] == '\\"':
                parts.append(WordPart(WordPartKind.TEXT, *match.span(), quoted=True))
            else:
                parts.append(self._word_part(match, quoted=True))
        return parts
