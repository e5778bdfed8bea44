"""Finds the passages of a script, a playbook or a guide that findings can be about, with the readers'
own bounds. Import this module on first use, as it imports those readers."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cached_property

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.counting import CONFIGURATIONS, DOCUMENTS, PLAYBOOKS
from hadoctor.collect.inputs.embedded.code_blocks import code_blocks
from hadoctor.collect.inputs.embedded.script import join_steps
from hadoctor.collect.inputs.embedded.script_text import follow_script
from hadoctor.collect.inputs.embedded.shell_flow import Call, ShellFlow
from hadoctor.collect.inputs.host_setup import steps
from hadoctor.collect.inputs.host_setup.ports import in_saved_rules
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.derived import copied_spans

Range = tuple[int, int]
Passage = tuple[Range, ...]
"""The parts of a line that are quoted together, in order."""

_BETWEEN_WORDS = rb"[ \t\"'\\]*"
_ONE_WORD = rb"(?:\{\{[\w. ]*\}\}|[^\s;&|<])*"
_MORE_THAN_A_RULE = r"[|&<]|\w=|: "
"""Saved rules are read by the line, which may also have a command or other parameters."""
_OWN_COMMENT = rb"\A#!\S*(?: \w+\b(?!=))?|hadoctor:.*"
"""The comments that findings can be about: the name of the interpreter, and a suppression."""
_OUTLINE = (
    rb"^<{7}|^[ \t-]*(?:\w*when|until):[ \t]+[\"']?(?P<condition>[^#\r\n]*)"
    rb"|^[ \t-]*[\w.]+:(?=\s)"
    rb"|(?<![\w-])(?:pcs|crm)(?: (?:resource|stonith|constraint|property|cluster|configure))?\b"
    rb"|(?<![^\s\"'=])(?P<tag>\{[{%](?:[^{}\r\n]*\}\}?| *[\w.]*))"
)
"""Matches what shows the structure of a line: the marker of a merge conflict, a condition of Ansible, a key
of YAML, the beginning of a cluster command, and a tag of Jinja."""
_JINJA_LITERAL = rb"""\"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\b\d{4,}"""
_KEY = rb"[\w.]+:(?=\s)"
_NAME_OF_VALUE = rb"\b[\w.]{1,40}(?:: +|=)[\"']?\Z"


class FilePassages:
    """The passages that the readers find in a file."""

    def __init__(self, source: Source) -> None:
        self._source = source
        is_playbook = embedded.container_kind(source) == "playbook"
        self._kind = PLAYBOOKS if is_playbook else steps.declared_kind(source)

    def is_plain_text(self, number: int) -> bool:
        """Returns whether a line belongs to a plain configuration or a log, which may mention commands."""
        if self._kind != CONFIGURATIONS:
            return False
        return number not in self.commands and number not in self._other

    def quoted_for(self, number: int, mark: Range) -> Iterator[Range]:
        """Yields the ranges to quote for a mark in a line."""
        commands = self.commands.get(number, ())
        if marked := _touched(commands, mark):
            yield from (word for command in marked for word in command)
        elif others := _touched(self._other.get(number, ()), mark):
            yield from (self._with_name(run) for (run,) in others)
        elif commands:
            # Damage such as a CR or a prompt is beside the command that it breaks.
            yield from min(commands, key=lambda command: _distance(command, mark))

    def words_at(self, mark: Range) -> Iterator[Range]:
        """Yields a mark that is one word, such as a task's parameter, and the key with which one begins."""
        data = self._source.data
        if re.compile(_ONE_WORD).fullmatch(data, *mark):
            yield self._with_name(mark)
        if key := re.compile(_KEY).match(data, mark[0]):
            yield key.span()

    def outline(self, line: Range) -> Iterator[Range]:
        """Yields the syntax of a line that no reader has understood, without its values."""
        data = self._source.data
        for match in re.compile(_OUTLINE, re.M).finditer(data, *line):
            start, end = match.span()
            code = match.span(match.lastgroup) if match.lastgroup else (end, end)
            for literal in re.compile(_JINJA_LITERAL).finditer(data, *code):
                yield start, literal.start()
                start = literal.end()
            yield start, end

    def _with_name(self, value: Range) -> Range:
        start, end = value
        line_start = self._source.line_starts[self._source.line_number(start) - 1]
        name = re.compile(_NAME_OF_VALUE).search(
            self._source.data, max(line_start, start - 50), start
        )
        return name.start() if name else start, end

    @cached_property
    def commands(self) -> dict[int, set[Passage]]:
        """The words of each command that hadoctor interprets, by line."""
        by_line: dict[int, set[Passage]] = {}
        with suppress(TooLargeError):
            for spans in _command_words(self.flow()):
                for number, words in self._by_line(spans).items():
                    by_line.setdefault(number, set()).add(tuple(words))
        return by_line

    def flow(self) -> ShellFlow:
        """Returns the shell commands of the file. Raises TooLargeError."""
        source = self._source
        if self._kind == DOCUMENTS:
            blocks = [
                steps.without_root_prompts(list(block.pieces)) for block in code_blocks(source)
            ]
        elif self._kind == PLAYBOOKS:
            from hadoctor.collect.inputs.embedded.playbook import commands

            blocks = [list(pieces) for pieces, _ in commands(source)[0]]
        else:
            return follow_script(source)
        return follow_script(*join_steps(source, ((block, False) for block in blocks)))

    @cached_property
    def _other(self) -> dict[int, list[Passage]]:
        """The pieces of configurations, the saved firewall rules and our own comments, by line."""
        source = self._source
        rules = (rule.at for rule in in_saved_rules(source))
        spans = [_without_comment(at) for at in rules if not re.search(_MORE_THAN_A_RULE, at.text)]
        spans += (source.span(*match.span()) for match in re.finditer(_OWN_COMMENT, source.data))
        with suppress(TooLargeError):
            spans += (
                at for part in embedded.parts(source) for at in copied_spans(part.source.whole)
            )
        return {number: [(run,) for run in runs] for number, runs in self._by_line(spans).items()}

    def _by_line(self, spans: Iterable[Span]) -> dict[int, list[Range]]:
        """Returns the ranges in each line, joined where only blanks and quotes are between them."""
        source = self._source
        by_line: dict[int, list[Range]] = {}
        # The reader of a role also reads its other files.
        for start, end in sorted(at[1:] for at in spans if at.source.name == source.name):
            for text in re.compile(rb"[^\r\n]+").finditer(source.data, start, end):
                first, last = text.span()
                runs = by_line.setdefault(source.line_number(first), [])
                if runs and re.fullmatch(_BETWEEN_WORDS, source.data[runs[-1][1] : first]):
                    first, earlier_end = runs.pop()
                    last = max(last, earlier_end)
                runs.append((first, last))
        return by_line


def _command_words(flow: ShellFlow) -> Iterator[list[Span]]:
    """Yields the places of the words of each interpreted command, without the commands within them."""
    for call in flow.finish():
        if not isinstance(call, Call):
            continue
        name, arguments, word = call.program
        if word and re.fullmatch(f"pcs|crm|{steps.PROGRAMS}", name):
            pieces = (piece for argument in (word, *arguments) for piece in argument.written)
            yield [
                at
                for text, start, end in pieces
                if not _runs_command(text)
                for at in copied_spans(flow.source.span(start, end))
            ]


def _without_comment(rule: Span) -> Span:
    """The comment of a firewall rule is free text, which no finding is about."""
    comment = re.compile(rb" +(?:-m )?comment\b").search(rule.source.data, rule.start, rule.end)
    return rule.source.span(rule.start, comment.start()) if comment else rule


def _runs_command(word_part: str) -> bool:
    return len(word_part) > 2 and word_part.startswith(("$(", "`", "<("))


def _touched(passages: Iterable[Passage], mark: Range) -> list[Passage]:
    return [passage for passage in passages if _distance(passage, mark) <= 0]


def _distance(passage: Passage, mark: Range) -> int:
    """Returns the number of bytes between a passage and a mark, which is negative if they overlap."""
    return max(passage[0][0] - mark[1], mark[0] - passage[-1][1])
