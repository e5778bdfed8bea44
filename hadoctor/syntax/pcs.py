"""Parses pcs commands into words and options, with positions."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple, cast

from hadoctor.source import Source, Span, decode_for_display
from hadoctor.syntax import parser_for
from hadoctor.syntax.element import NOWHERE, Value

_QUOTING = re.compile(r"""\\\r?\n|\\([\s\S])|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)\"""")
"""Matches a continued line, an escaped character (group 1), or the text in single quotes (2) or double
quotes (3)."""
_IN_DOUBLE_QUOTES = re.compile(r"""\\\r?\n|\\([$`"\\])""")


class Word(NamedTuple):
    """A word of a pcs command. `text` is the argument that pcs gets; `at` is the word as written, with its
    quotes."""

    text: str
    at: Span
    name_start: int = NOWHERE
    """The offset of the name, if this word is the value in `name=value`."""

    def pair(self) -> PcsPair | None:
        """Returns the word split at its first `=`; None if it has none."""
        name, equals, value = self.text.partition("=")
        if not equals:
            return None
        source, start, end = self.at
        equals_at = source.data.index(b"=", start, end)
        return PcsPair(
            Word(name, Span(source, start, equals_at)),
            Word(value, Span(source, equals_at + 1, end), start),
            self.at,
        )

    def split_type(self) -> tuple[str, Word]:
        """Returns the type and the value of a word such as `regexp%PATTERN`. A plain word has the empty
        type."""
        kind, percent, text = self.text.partition("%")
        if not percent:
            return "", self
        source, start, end = self.at
        return kind, Word(text, Span(source, source.data.index(b"%", start, end) + 1, end))

    def with_text(self, text: str) -> Word:
        """Returns the word with another text, for a value that pcs stores in another spelling."""
        return self._replace(text=text)

    @property
    def value(self) -> Value:
        """Returns the word as the value of an attribute, whose place is within the quotes."""
        source, start, end = self.at
        # Each condition counts as 1 if there is a quote to skip.
        start += start < end and source.data[start] in b"'\""
        end -= start < end and source.data[end - 1] in b"'\""
        return Value(self.text, start, end, self.name_start)


class PcsPair(NamedTuple):
    """An argument of the form `name=value`."""

    name: Word
    value: Word
    at: Span


class PcsOption(NamedTuple):
    """A command-line option: `--name`, `--name=VALUE` or `--name VALUE`."""

    name: Word
    value: Word | None
    at: Span


class Invocation(NamedTuple):
    """One pcs command."""

    program: Word
    words: tuple[Word, ...]
    """The arguments that are not options."""
    options: Mapping[str, PcsOption]
    """The options by name, including its hyphens."""
    at: Span
    comments: tuple[Span, ...] = ()
    """The comments on the lines above the command."""
    last_comment: Span | None = None
    """The comment at the end of the command."""
    name: tuple[Word, ...] = ()
    """The words that name the command, such as `resource op add`, once they are split off from `words`."""


def parse_commands(source: Source) -> Iterator[Invocation]:
    comments_above: list[Span] = []
    # Two line ends are appended, because a backslash at the end of the text would escape the first one.
    for line in parser_for("pcs").parse(f"{source.text}\n\n").children:
        # A line has a command, a comment, or both. The comment is a token, which is a `str`; the command is
        # a tree.
        parts: list[Any] = cast(Any, line).children
        comment = _command_word(source, parts[-1]).at if isinstance(parts[-1], str) else None
        if not isinstance(parts[0], str):
            command = _parse_command(source, parts[0].children)
            yield command._replace(comments=tuple(comments_above), last_comment=comment)
            comments_above.clear()
        elif comment is not None:
            comments_above.append(comment)


def _parse_command(source: Source, parts: list[Any]) -> Invocation:
    items = [
        _command_word(source, part)
        if isinstance(part, str)
        else _parse_option(source, part.children)
        for part in parts
    ]
    first, *arguments = items
    return Invocation(
        first if isinstance(first, Word) else first.name,
        # `--` comes before a negative score, which would look like an option.
        tuple(item for item in arguments if isinstance(item, Word) and item.text != "--"),
        {item.name.text: item for item in arguments if isinstance(item, PcsOption)},
        Span(source, first.at.start, items[-1].at.end),
    )


def _parse_option(source: Source, tokens: list[Any]) -> PcsOption:
    name, *value = (_command_word(source, token) for token in tokens)
    if value:
        return PcsOption(name, value[0], Span(source, name.at.start, value[0].at.end))
    pair = name.pair()
    return PcsOption(pair.name, pair.value, name.at) if pair else PcsOption(name, None, name.at)


def _command_word(source: Source, token: Any) -> Word:
    text = decode_for_display(unquote_word(token).encode("latin-1"))
    return Word(text, Span(source, token.start_pos, token.start_pos + len(token)))


def unquote_word(word: str) -> str:
    """Returns a word of a POSIX shell without its quotes and escapes."""

    def unquote_match(match: re.Match[str]) -> str:
        if match[3] is not None:
            return _IN_DOUBLE_QUOTES.sub(lambda escape: escape[1] or "", match[3])
        return match[1] or match[2] or ""

    return _QUOTING.sub(unquote_match, word)


MAX_RULE_DEPTH = 30
"""The maximum nesting depth of `and` and `or`. Each level makes the generated ids longer."""
_RULE_PART = re.compile(r"[()]|[^\s()]+")
_PARENTHESIS_OR_TEXT = re.compile(r"[()]|[^()]+")


class RuleError(Exception):
    """An invalid rule expression: `why` is the message, and `at` the place. With `is_limit`, pcs may
    accept the rule, but it is too complex to read."""

    def __init__(self, why: str, at: Span, *, is_limit: bool = False) -> None:
        super().__init__(why)
        self.is_limit = is_limit
        self.why = why
        self.at = at


class Expression(NamedTuple):
    """An element of a rule, without its id. The children of a `rule` element are its operands."""

    tag: str
    attributes: Mapping[str, Word | str]
    at: Span
    children: tuple[Expression, ...] = ()
    depth: int = 0
    """The number of levels of `rule` elements in this expression, including itself."""


def parse_expression(words: Sequence[Word]) -> Expression:
    """Parses a rule expression, or raises RuleError. `words` is either one word with the whole expression,
    or a word for each of its parts."""
    from lark import UnexpectedInput

    pattern = _RULE_PART if len(words) == 1 else _PARENTHESIS_OR_TEXT
    words_by_offset: dict[int, Word] = {}
    end = 0
    for word in words:
        for part in _split_word(word, pattern):
            words_by_offset[end] = part
            end += len(part.text) + 1
    if not words_by_offset:
        raise RuleError("the rule is empty", words[0].at)
    # The grammar splits at blanks, so those inside a part are replaced.
    text = " ".join(part.text.replace(" ", "_") for part in words_by_offset.values())
    try:
        tree = parser_for("pcs_rule").parse(text)
    except UnexpectedInput as error:
        token: Any = getattr(error, "token", None)
        if token is None or token.type == "$END":
            raise RuleError(
                "the rule is incomplete", words_by_offset[max(words_by_offset)].at
            ) from None
        unexpected = words_by_offset[token.start_pos]
        raise RuleError(f"unexpected '{unexpected.text}' in the rule", unexpected.at) from None
    return _compound_expression(tree, words_by_offset, 0)


def _split_word(word: Word, pattern: re.Pattern[str]) -> Iterator[Word]:
    """Yields the parts of a word. If escapes prevent finding a part in the source, it gets the place of the
    whole word."""
    texts = pattern.findall(word.text)
    if texts == [word.text]:
        yield word
        return
    source, start, end = word.at
    for text in texts:
        data = text.encode(errors="replace")
        # The search is limited to 200 bytes beyond the previous part, which keeps the time linear.
        offset = source.data.find(data, start, min(end, start + len(data) + 200))
        if offset >= 0:
            start = offset + len(data)
        yield Word(text, word.at if offset < 0 else Span(source, offset, start))


def _compound_expression(tree: Any, parts: Mapping[int, Word], level: int) -> Expression:
    """Returns the expression for a tree with `and` and `or`. They have equal precedence and group from the
    left. `parts` has the words by their offset in the parsed text."""
    # `start` is the grammar's rule for operands with operators between them. With one child, it only wraps
    # that operand.
    while tree.data == "start" and len(tree.children) == 1:
        tree = tree.children[0]
    if tree.data != "start":
        return _simple_expression(tree, parts)
    operators = [parts[token.start_pos] for token in tree.children[1::2]]
    if level > MAX_RULE_DEPTH:
        raise RuleError("the rule is nested too deeply", operators[0].at, is_limit=True)
    first, *others = (_compound_expression(child, parts, level + 1) for child in tree.children[::2])
    operands, last_operator = [first], operators[0]
    for operator, operand in zip(operators, others, strict=True):
        if operator.text.lower() != last_operator.text.lower():
            operands, last_operator = [_rule_expression(last_operator, operands)], operator
        operands.append(operand)
    return _rule_expression(last_operator, operands)


def _rule_expression(operator: Word, operands: Sequence[Expression]) -> Expression:
    depth = 1 + max(operand.depth for operand in operands)
    if depth > MAX_RULE_DEPTH:
        raise RuleError("the rule is nested too deeply", operator.at, is_limit=True)
    at = operands[0].at._replace(end=operands[-1].at.end)
    return Expression("rule", {"boolean-op": _lower(operator)}, at, tuple(operands), depth)


def _simple_expression(tree: Any, parts: Mapping[int, Word]) -> Expression:
    """Returns the expression for a tree without `and` and `or`."""
    words = [parts[token.start_pos] for token in tree.scan_values(lambda _: True)]
    first, *arguments = words
    at = first.at._replace(end=words[-1].at.end)
    attributes: dict[str, Word | str]
    if tree.data == "presence":
        return Expression("expression", {"attribute": arguments[0], "operation": _lower(first)}, at)
    if tree.data == "date_spec":
        spec = Expression("date_spec", _pair_attributes(arguments), at)
        return Expression("date_expression", {"operation": "date_spec"}, at, (spec,))
    if tree.data == "operation":
        return Expression(
            "op_expression", {"name": arguments[0], **_pair_attributes(arguments[1:])}, at
        )
    if tree.data == "resource":
        return Expression("rsc_expression", _agent_attributes(arguments[0]), at)
    if tree.data == "range":
        return _date_range(words, at)
    # A comparison remains: ATTRIBUTE OPERATION [TYPE] VALUE.
    operation = _lower(arguments[0])
    bound = {"gt": "start", "lt": "end"}.get(operation.text)
    if first.text.lower() == "date" and bound and len(arguments) == 2:
        return Expression("date_expression", {"operation": operation, bound: arguments[1]}, at)
    attributes = {"attribute": first, "operation": operation, "value": arguments[-1]}
    if len(arguments) == 3:
        attributes["type"] = _lower(arguments[1])
    return Expression("expression", attributes, at)


def _date_range(words: Sequence[Word], at: Span) -> Expression:
    """Returns the expression for `date in_range [START] to END` or `date in_range [START] to duration
    NAME=VALUE…`."""
    subject, operation, *arguments = words
    if subject.text.lower() != "date":
        raise RuleError("only 'date' can be in a range", subject.at)
    attributes = {"operation": _lower(operation)}
    if arguments[0].text.lower() != "to":
        attributes["start"] = arguments.pop(0)
    if len(arguments) == 2:
        return Expression("date_expression", {**attributes, "end": arguments[1]}, at)
    duration = Expression(
        "duration", _pair_attributes(arguments[2:]), at._replace(start=arguments[1].at.start)
    )
    return Expression("date_expression", attributes, at, (duration,))


def _agent_attributes(word: Word) -> dict[str, Word | str]:
    """Returns the attributes for `STANDARD:PROVIDER:TYPE`, without the empty ones."""
    texts = word.text.split(":")
    if len(texts) != 3:
        raise RuleError("expected [STANDARD]:[PROVIDER]:[TYPE]", word.at)
    names = ("class", "provider", "type")
    return {name: word.with_text(text) for name, text in zip(names, texts, strict=True) if text}


def _pair_attributes(words: Sequence[Word]) -> dict[str, Word | str]:
    return {pair.name.text: pair.value for word in words if (pair := word.pair())}


def _lower(word: Word) -> Word:
    return word.with_text(word.text.lower())


_FILLER = "\x01"
"""A filler that replaces the characters added by line wrapping, so that all offsets stay valid."""
_HANGING_INDENT = 4
"""The extra indentation that pcs gives to the rest of a long line on a terminal."""
_MIN_WRAP_WIDTH = 40
"""pcs is assumed not to wrap lines that fit into this width."""
_MAIL_WIDTH = 64
"""A line that a mail program or a terminal has wrapped is assumed to have been longer than this."""
_TERMINAL_WIDTH = 80
"""The smallest width that is assumed for a terminal."""
_LINE_START = (
    r"[A-Z][A-Za-z ()]{0,40}:(?!\S)|Level \d|[#$]|\[?[\w.-]{1,80}(?:@|:[~/])|(?:sudo )?pcs "
)
"""Matches the start of a line that cannot be the rest of a wrapped line."""
_TRAILING_COMMENT = r"""(?m)([=)]\S{0,200}) {1,80}# [^"'\r\n]{0,200}(?=\r?$)"""
"""Matches a comment that the author of a guide has added at the end of a line."""
_PARENTHESIZED_ITEM = r"""([^\s=:]{1,200})(?:=|: ?(?!\S{1,200}=))("[^"]*"|\S*)|\S+"""
"""Matches an item in parentheses: a name (group 1) with `=` or `:` and its value (group 2), or a plain
word."""


class Parenthesized(NamedTuple):
    """A group in parentheses: `(score:50)`, `(class=ocf type=Dummy)`, `(non-symmetrical)`."""

    items: tuple[Word | PcsPair, ...]
    at: Span


Item = Word | PcsPair | Parenthesized


class PcsOutputLine(NamedTuple):
    """A line that pcs has printed."""

    indent: int
    label: str
    """The label at the start of the line, without its colon."""
    items: tuple[Item, ...]
    at: Span


class UserInputLine(NamedTuple):
    """A line that the user has typed, rather than output of pcs."""

    is_command: bool
    """True for a prompt with its command, False for a comment."""
    at: Span


def parse_config_output(source: Source) -> Iterator[PcsOutputLine | UserInputLine]:
    """Yields the lines of the output of `pcs config`, with wrapped lines joined."""
    # A no-break space has two bytes, so it becomes a blank and a filler. Comments become blanks.
    text = source.text.replace("\xc2\xa0", f" {_FILLER}")
    text = _unwrap_lines(
        re.sub(_TRAILING_COMMENT, lambda match: match[1].ljust(len(match[0])), text)
    )
    parsed_lines: list[Any] = parser_for("pcs_config").parse(f"{text}\n").children
    for line in parsed_lines:
        tokens = line.children
        indent = _indent_width(tokens.pop(0)) if tokens[0].type == "INDENT" else 0
        if not tokens:
            continue
        first, last = tokens[0], tokens[-1]
        start = first.start_pos + len(first) - len(first.lstrip(f" \t{_FILLER}"))
        at = Span(source, start, last.start_pos + len(last.rstrip("\r")))
        if first.type in ("PROMPT", "COMMENT"):
            yield UserInputLine(first.type == "PROMPT", at)
        else:
            label = tokens.pop(0).rstrip(": -") if first.type == "LABEL" else ""
            yield PcsOutputLine(
                indent, str(label), tuple(_output_item(source, token) for token in tokens), at
            )


def _indent_width(indentation: str) -> int:
    return len(indentation.replace(_FILLER, "").expandtabs())


def _output_item(source: Source, token: Any) -> Item:
    start = token.start_pos
    if token.type == "PAIR":
        # If the name is quoted, it may contain `=` itself.
        equals_at = token.index("=", token.find('"=') if token[0] == '"' and '"=' in token else 0)
        return _output_pair(
            source, start, token[:equals_at], start + equals_at + 1, token[equals_at + 1 :]
        )
    # ASIDE is the grammar's token for a group in parentheses.
    if token.type != "ASIDE":
        return _output_word(source, start, token)
    matches = re.finditer(_PARENTHESIZED_ITEM, token[1:-1], re.ASCII)
    items = (
        _output_pair(
            source, start + 1 + match.start(), match[1], start + 1 + match.start(2), match[2]
        )
        if match[1]
        else _output_word(source, start + 1 + match.start(), match[0])
        for match in matches
    )
    return Parenthesized(tuple(items), Span(source, start, start + len(token)))


def _output_pair(source: Source, start: int, name: str, value_start: int, value: str) -> PcsPair:
    value_word = _output_word(source, value_start, value)._replace(name_start=start)
    return PcsPair(
        _output_word(source, start, name), value_word, Span(source, start, value_word.at.end)
    )


def _output_word(source: Source, start: int, written: str) -> Word:
    """Returns a word of the output, without fillers and without the quotes that pcs has added."""
    text = written.replace(_FILLER, "")
    # pcs quotes only what needs it, so any other quotes belong to the value.
    if len(text) > 2 and text[0] == text[-1] in "\"'" and (" " in text or "=" in text):
        text = text[1:-1].replace('\\"', '"') if "'" in text[1:-1] else text[1:-1]
    at = Span(source, start, start + len(written))
    return Word(text if text.isascii() else decode_for_display(text.encode("latin-1")), at)


def _unwrap_lines(text: str) -> str:
    """Joins the lines that pcs, a terminal or a mail program has wrapped."""
    rows = text.split("\n")
    stripped = [row.rstrip("\r").lstrip(f" \t{_FILLER}") for row in rows]
    lengths = [len(row.rstrip("\r")) for row in rows]
    indents = [length - len(row) for length, row in zip(lengths, stripped, strict=True)]
    margin = min((indent for indent, row in zip(indents, stripped, strict=True) if row), default=0)
    widest, first_row = max(lengths), 0
    result = [rows[0]]
    for n in range(1, len(rows)):
        previous, row = stripped[n - 1], stripped[n]
        # The width that the previous row would have needed for the first word of this row.
        needed_width = lengths[n - 1] + 1 + len(row.partition(" ")[0])
        wrapped_by_pcs = (
            indents[n] == indents[first_row] + _HANGING_INDENT and needed_width > _MIN_WRAP_WIDTH
        )
        # A terminal or mail program continues an indented line at the left margin, or one blank from it.
        wrapped_by_others = (
            indents[n] <= margin + 1 < indents[first_row] + 1 and needed_width > _MAIL_WIDTH
        )
        wrapped_by_others &= indents[n] < indents[first_row]
        # The row begins a new line if nothing suggests wrapping, if it looks like the start of a line, if
        # it follows a comment, or if it is indented from the margin while the previous row is shorter than
        # the widest.
        if (
            not (previous and row and (wrapped_by_pcs or wrapped_by_others))
            or re.match(_LINE_START, row)
            or (
                stripped[first_row][0] == "#"
                or (wrapped_by_others and indents[n] > margin and lengths[n - 1] < widest)
            )
        ):
            first_row = n
            result += ["\n", rows[n]]
            continue
        # Whether the previous row reaches the right edge, where a word may have been cut.
        is_full = lengths[n - 1] == widest and (
            wrapped_by_pcs or (widest >= _TERMINAL_WIDTH and not indents[n])
        )
        splits_word = _is_one_word(
            previous.rpartition(" ")[2], row.partition(" ")[0], is_full, wrapped_by_pcs
        )
        if result[-1].endswith("\r"):
            result[-1] = result[-1][:-1] + _FILLER
        blank = "" if splits_word or previous.endswith(" ") else " "
        result += [blank.ljust(indents[n] + 1, _FILLER), rows[n][indents[n] :]]
    return "".join(result)


def _is_one_word(last_word: str, next_word: str, is_full: bool, by_pcs: bool) -> bool:
    """Returns whether a line break has split one word into `last_word` and `next_word`.

    pcs breaks after a hyphen, and within a word that is longer than a line. A terminal breaks wherever the
    line is full."""
    if by_pcs and re.search(r"\w-\Z", last_word[-2:]):
        return True
    # A pair or a closing parenthesis, followed by another pair or an opening parenthesis, is two words.
    complete = "=" in last_word or last_word.endswith(")")
    if not is_full or (complete and re.match(r"\(|[\w-]+=.", next_word)):
        return False
    return not by_pcs or len(last_word) + len(next_word) > _MIN_WRAP_WIDTH
