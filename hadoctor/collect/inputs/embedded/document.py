"""Extracts the configurations from the code blocks of a document.

All commands together form one script. Every other configuration is a separate example."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import pairwise, starmap, zip_longest

from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.embedded.code_blocks import (
    HTML_ENTITY,
    CodeBlock,
    code_blocks,
    find_suppression_comments,
    without_html,
)
from hadoctor.collect.inputs.embedded.continuations import program_continued_by
from hadoctor.collect.inputs.embedded.script import ScriptStep, parts_of_steps
from hadoctor.collect.inputs.notations import CIB, CONF, CRM, NOTATIONS, PCS
from hadoctor.facts.script_commands import separate_step
from hadoctor.source import Source
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece, copied_piece
from hadoctor.syntax.suppression_comments import SuppressionComment

Line = tuple[int, int]
"""The start and end offsets of a line, including its continuation lines."""

_CLUSTER_PROGRAM = r"(?:sudo(?: +-\S+)* +)?(?:/usr/s?bin/)?(?:pcs|crm)[ \t]"
_PROMPT = re.compile(
    r"[ \t]*(?:(?:\[[^\]\n]{1,80}\] ?[$#]|[\w.-]{1,40}[@:][\w.@~:/()-]{1,80} ?[$#>])[ \t]*"
    r"|(?:[\w.~/-]{1,40} {0,8})?[$#](?:[ \t]+|(?=pcs |crm ))|[%>] (?=pcs |crm |sudo ))"
)
_SHOW_COMMAND = re.compile(r"\b(?:cat|less|more|vim?|nano|show|config|cibadmin|cib|constraint)\b")
"""A command whose output may be a configuration."""
_FILTER_COMMAND = re.compile(r"\||\b(?:head|tail|grep)\b")
"""A command whose output is only a part of a configuration."""
_OMISSION = re.compile(
    r"(?i)[\s#(\[<!-]*(?:\.{3}|\xe2\x80\xa6|snip\b|truncated\b|omitted\b)[^{}=]*\Z"
)
"""A line that stands for omitted lines, such as `...` or `[snip]`."""
_QUOTED = r""""[^"]*"|'[^']*'|\{\{[^{}]*\}\}|\s# .*"""
"""Quoted strings, template tags and comments. They are replaced by `x` before a line is searched for signs
of prose or of a synopsis, as they may contain anything."""
_SYNOPSIS = re.compile(r"\s\[[^\s\]]|\.\.\.|\xe2\x80\xa6|\s[{<(]?[\w-]+\|[\w|-]+[}>)]")
"""The signs of a syntax description: `[optional]`, an ellipsis, or `{this|that}`."""
_PROSE = re.compile(r"(?i)\s(?:is|are|the|to|an?|will|which|that|you|of|and)\s|[.:,?!]\s*\Z|`")
_KNOWN_COMMAND = re.compile(
    rf"{_CLUSTER_PROGRAM}|(?:cat|cibadmin|vim?) [-/]|(?:crm_|corosync-)\w|systemctl |export |\.?/\w\S*"
)
_NOT_OUTPUT = re.compile(r"\s*(?:crm\(|# ?hadoctor:)")
"""A line without a shell prompt that is still input: a prompt of the crm shell, or a `hadoctor:`
comment."""
_STATEMENT = re.compile(
    r"(?:node|primitive|group|clone|ms|(?:co)?location|order|property|\w+_\w+) "
)
_CIB_START = re.compile(
    r"(?:<[?!][^>]*>\s*)*<(?:cib|crm_config|primitive|(?:group|clone|master) id="
    r"|rsc_(?:order|location|colocation|defaults)"
    r"|(?:configuration|resources|constraints)>\s*<(?:crm_config|primitive|group|clone|master|rsc_))"
)
_OTHER_LANGUAGES = "diff patch json yaml yml python py ruby puppet go c perl mermaid".split()
"""Code blocks that are marked with one of these languages are skipped."""


def parts(source: Source) -> list[EmbeddedPart]:
    """Returns the configurations in the code blocks, or else those of the commands in the running text."""
    return _parts_in_blocks(source, code_blocks(source)) or _parts_in_blocks(
        source, list(_unmarked_commands(source))
    )


def commands(source: Source) -> tuple[Source, list[ScriptStep]]:
    """Returns the code of a document, and the commands in each of its blocks. No block is marked as
    optional."""
    code, steps, _ = _join_blocks(source, code_blocks(source) or list(_unmarked_commands(source)))
    return code, [(pieces, False) for pieces, _ in steps]


def configuration_in(code: Source) -> EmbeddedPart | None:
    """Returns the configuration that a text shows, if any."""
    return _example(code, list(_logical_lines(code, 0, len(code.data))), has_omissions=False)


def _join_blocks(
    source: Source, blocks: Sequence[CodeBlock]
) -> tuple[Source, list[ScriptStep], list[EmbeddedPart]]:
    """Returns the blocks joined into one text, the commands of each block, and the example
    configurations."""
    pieces: list[Piece] = []
    ranges, size = [], 0
    for block in blocks:
        if block.language not in _OTHER_LANGUAGES:
            # In XML, an entity is meant as it is. Elsewhere it was escaped for a web page.
            is_xml = block.pieces[0].text.lstrip().startswith("<")
            plain = block.pieces if is_xml else list(without_html(block.pieces, HTML_ENTITY))
            pieces += *plain, added_piece("\n\n", block.pieces[-1].end)
            # The 2 is for the two line ends that were just added.
            length = sum(len(piece.text) for piece in plain) + 2
            ranges.append((size, size := size + length))
    code = DerivedSource(source, pieces)
    steps: list[ScriptStep] = []
    examples = []
    for start, end in ranges:
        lines, shown = _read_block(code, start, end)
        # True marks the step as optional: the reader of a guide may skip any block.
        steps.append(([copied_piece(code, *line) for line in lines], True))
        examples += shown
    return code, steps, examples


def _parts_in_blocks(source: Source, blocks: Sequence[CodeBlock]) -> list[EmbeddedPart]:
    code, steps, examples = _join_blocks(source, blocks)
    places = [(block.pieces[0].start, block.pieces[-1].end) for block in blocks]
    # Statements in different blocks may be alternatives, so contradictions between them are not reported.
    alternatives = {at: (separate_step(at),) for at in starmap(source.span, places)}
    extracted = [
        part._replace(alternatives=alternatives, example_key=source.name)
        for part in parts_of_steps(code, steps)
    ]
    for number, example in enumerate(examples):
        extracted.append(
            example._replace(
                example_key=f"{source.name} {number}",
            )
        )
    # The `hadoctor:` comments are collected for the whole file, so only the first part carries
    # them.
    comments = tuple(comments_above_blocks(source, places))
    return [part._replace(suppression_comments=comments) for part in extracted[:1]] + extracted[1:]


def _read_block(code: Source, start: int, end: int) -> tuple[list[Line], list[EmbeddedPart]]:
    """Returns the commands in a block, without prompts and output, and the example configurations in it."""

    def text(line: Line) -> str:
        return copied_piece(code, *line).text

    lines = list(_logical_lines(code, start, end))
    prompts = _prompt_lengths(list(map(text, lines)))
    if not any(prompts):
        example = _example(code, lines, has_omissions=False)
        return (
            ([], [example])
            if example
            else ([line for line in lines if not _is_synopsis(text(line))], [])
        )
    starts = [number for number, prompt in enumerate(prompts) if prompt]
    command_lines, examples = (
        [line for line in lines[: starts[0]] if _NOT_OUTPUT.match(text(line))],
        [],
    )
    for number, following in pairwise((*starts, len(lines))):
        command = lines[number][0] + prompts[number], lines[number][1]
        typed, output = text(command), lines[number + 1 : following]
        if not _is_synopsis(typed):
            command_lines.append(command)
        # The lines after a command are its output, unless they are its here-document, or lack only the
        # backslash before them.
        if output and not _is_synopsis(typed) and program_continued_by(typed, text(output[0])):
            command_lines.append(output[0])
        command_lines += (line for line in output if "<<" in typed or _NOT_OUTPUT.match(text(line)))
        if "<<" not in typed and _SHOW_COMMAND.search(typed):
            examples.append(
                _example(code, output, has_omissions=bool(_FILTER_COMMAND.search(typed)))
            )
    return command_lines, [example for example in examples if example]


def _logical_lines(source: Source, start: int, end: int) -> Iterator[Line]:
    line = re.compile(rb"(?:\\[ \t\r]*\n(?![ \t\r]*\n)|.)+\n?|\n")
    return (match.span() for match in line.finditer(source.data, start, end))


def _prompt_lengths(lines: Sequence[str]) -> list[int]:
    """Returns the length of the prompt of each line; 0 if it has none."""
    # A `#` alone may be a root prompt. It begins a comment if the block is a script, or has commands
    # without `#`.
    comments = any(re.match(rf"#!|[ \t]*(?:\$ |{_CLUSTER_PROGRAM})", line) for line in lines)

    def length(line: str) -> int:
        prompt = _PROMPT.match(line)
        if prompt is None or (comments and prompt[0].strip() == "#"):
            return 0
        # `#` or `word$` may also begin a comment or prose, so it is a prompt only before a known command.
        ambiguous = re.fullmatch(r"[\w.~/ \t-]*[#$][ \t]*", prompt[0]) and prompt[0].strip() != "$"
        return prompt.end() if not ambiguous or _KNOWN_COMMAND.match(line, prompt.end()) else 0

    return list(map(length, lines))


def _is_synopsis(line: str) -> bool:
    """Returns whether a command shows its syntax, as in `pcs resource create <id> <agent> [options]`."""
    if not re.match(rf"\s*(?:{_CLUSTER_PROGRAM}|crm\()", line):
        return False
    line = re.sub(_QUOTED, "x", line)
    # `<id>` shows the syntax, unless the command also has real values such as `ip=10.0.0.1`.
    has_metavariable = re.search(r"\s<[^<>=]+>(?!\S)", line) and not re.search(r"\w=[^\s<]", line)
    return bool(has_metavariable or _SYNOPSIS.search(line))


def _join_lines(code: Source, lines: Sequence[Line]) -> Source:
    return DerivedSource(code, [copied_piece(code, *line) for line in lines])


def _example(code: Source, lines: Sequence[Line], *, has_omissions: bool) -> EmbeddedPart | None:
    """Returns the configuration that these lines show, if any."""
    kept = [line for line in lines if not _OMISSION.match(copied_piece(code, *line).text)]
    source = _join_lines(code, kept)
    text = source.data.decode("latin-1")
    has_omissions = has_omissions or len(kept) < len(lines)
    bare = re.sub(r"(?m)^[ \t]*#.*", "", text).strip()
    if _SYNOPSIS.search(re.sub(_QUOTED, "x", bare)):
        return None
    if bare.startswith("<"):
        return (
            EmbeddedPart(source, CIB)
            if not has_omissions and _CIB_START.match(bare) and _is_balanced_xml(bare)
            else None
        )
    # The text begins with a section, possibly after one `key: value` line: a corosync.conf, or a part.
    if re.match(r"(?:\w+:.*\n\s*)?\w+\s*\{(?!\{|[\w.-]+\})", bare):
        sections = set(re.findall(r"(?m)^[ \t]*(totem|nodelist|quorum)\s*\{", bare))
        if sections == {"totem", "nodelist", "quorum"} and not has_omissions:
            return EmbeddedPart(source, CONF)
        # An excerpt only gets the findings that are valid whatever the rest of the file has.
        balanced = bare.count("{") == bare.count("}")
        return EmbeddedPart(source, CONF, is_excerpt=True) if sections and balanced else None
    if re.search(rf"(?m)^[ \t]*(?:{_CLUSTER_PROGRAM}|crm\()|<<", bare):
        return None
    if _STATEMENT.match(bare):
        defines = re.search(r"(?m)^primitive .* (?:params|op|meta) ", bare)
        return EmbeddedPart(source, CRM) if defines or NOTATIONS[CRM].detect(text) else None
    # What remains are the notations that a program prints, such as the output of `pcs config`.
    printed = (kind for kind in NOTATIONS if kind not in (CONF, CIB, CRM, PCS))
    return next(
        (EmbeddedPart(source, kind) for kind in printed if NOTATIONS[kind].detect(text)), None
    )


def _is_balanced_xml(xml: str) -> bool:
    """Returns whether each element is closed: a guide often shows only the beginning."""
    tags = re.findall(r"<(/?)[a-z][^<>]*?(/?)>", xml)
    return sum(-1 if closing else 0 if empty else 1 for closing, empty in tags) == 0


def _unmarked_commands(source: Source) -> Iterator[CodeBlock]:
    """Yields the commands at the beginning of paragraphs, for notes that have no code blocks."""
    may_start = True
    lines = list(_logical_lines(source, 0, len(source.data)))
    for (start, end), following in zip_longest(lines, lines[1:], fillvalue=(0, 0)):
        line = copied_piece(source, start, end).text
        prompt = _PROMPT.match(line)
        is_command = re.match(rf"[ \t]*{_CLUSTER_PROGRAM}", line[prompt.end() if prompt else 0 :])
        if may_start and is_command and not _PROSE.search(re.sub(_QUOTED, "x", line)):
            is_continued = program_continued_by(line, copied_piece(source, *following).text)
            yield CodeBlock([copied_piece(source, start, following[1] if is_continued else end)])
        else:
            # A command may follow an empty line (whose empty ending is `in` any string), the end of a
            # sentence, or a heading.
            may_start = line.rstrip()[-1:] in ":." or line.startswith(("#", "===", "---"))


def comments_above_blocks(
    source: Source, blocks: Sequence[tuple[int, int]]
) -> Iterator[SuppressionComment]:
    """Yields the `hadoctor:` comments outside the code blocks. Each applies to the next block."""
    for text, at in find_suppression_comments(source):
        number = bisect_left(blocks, (at.start, 0))
        # The comment is outside the blocks if the block before it has already ended.
        if number == 0 or blocks[number - 1][1] <= at.start:
            scope = source.span(*blocks[number]) if number < len(blocks) else at
            yield SuppressionComment(text, at, scope.line, scope.last.line)
