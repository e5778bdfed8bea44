"""Prepares a script or a pasted session for the shell parser, and follows its commands."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.collect.inputs.embedded import WITH_COMMENTS, is_script
from hadoctor.collect.inputs.embedded.shell_flow import ShellFlow
from hadoctor.collect.inputs.generated_script import is_generated_script
from hadoctor.collect.inputs.look_alikes import plain_pieces
from hadoctor.collect.inputs.notations import CONF, CRM, NOTATIONS, PCS
from hadoctor.collect.inputs.restore import BOM
from hadoctor.collect.inputs.unsupported import without_comments
from hadoctor.model.crm.session import CRM_PROMPT, KEYWORDS
from hadoctor.source import Source
from hadoctor.syntax.derived import DerivedSource, Piece, copied_piece
from hadoctor.syntax.shell import PROMPT, Parser, ToleratedErrorKind

CRM_STATEMENT_START = rf"(?:{'|'.join(sorted(KEYWORDS))})[ \t]"
_FOREIGN_LINE_IN_SCRIPT = (
    rf"(?P<crm>(?i:{CRM_PROMPT}))|(?P<control>(?:\{{%.{{0,300}}%\}}|<%[^=].{{0,300}}%>)\s*?$)"
)
"""The lines that are not for the shell: `crm` has a prompt of the crm shell, and `control` a control tag of
a template. The name of the group becomes `OtherLine.kind`."""
_FOREIGN_LINE_IN_SESSION = (
    rf"{_FOREIGN_LINE_IN_SCRIPT}|"
    rf"(?P<loose>(?i:{CRM_STATEMENT_START}(?![$#%>] |[ \t]*=|\S+[ \t]*\{{\s)|configure\b))"
)
"""In a session, there are also `loose` lines: crm statements without a prompt."""
_TAG_LINE = r"[ \t]*\{%.{0,300}%\}[ \t]*\n"
_NEEDLESS_BACKSLASH = rf"[&|;] \\(?=\n{_TAG_LINE})"
"""A backslash after an operator and before a line with only a tag. It does not continue a command."""
CLUSTER_COMMAND = r"(?:sudo (?:-\S+ )?)?(?:/usr/s?bin/)?(?:pcs|crm)[ \t(]"
LOGICAL_LINE = re.compile(r"(?:.*\\[ \t\r]*\n)*.*\n?")
_NAMES_PROGRAM = r"""(?i:pcs|\bcrm[}"']?[ \t\xc2])"""
_INTENDED_TYPOGRAPHY = (
    r"(?<![^ \t\n])#.*"
    r"""|(?<![^ \t\n=])(\\?["'])(?!(?<!=["'])(?<!=\\["'])[^"']{0,80}?\b(?:pcs|crm)[ \xc2])"""
    r"(?:(?!\1)(?:\\[\s\S]|[^\\])){0,2000}\1(?![^\s;&|)\"'])"
    r"|(?i:description|comment|pass|secret|key)\w{0,20}=(?!\xe2\x80[\x98-\x9e]|\xc2\xab)[^ \t\n\"'\xc2]+"
)
"""The parts of a line of a script in which typographic characters may be intended, and so are not replaced: a
comment, a quoted text that is not a command for another shell, and free text or a secret without quotes."""


def follow_script(source: Source, blocks: Sequence[tuple[int, int]] = ()) -> ShellFlow:
    """Returns the result of following the commands of a shell text.

    `blocks` are the ranges of the text that have commands, if not all of it does. Variables keep their
    values from one block to the next, but a quote or here-document ends with its block."""
    whole_file = not blocks
    text_start = len(BOM) if source.text.startswith(BOM) else 0
    blocks = blocks or [(text_start, len(source.data))]
    is_run_by_shell = whole_file and runs_as_is(source)
    text, blocks = _with_ascii_commands(
        _with_tags_joined(source), blocks, is_run_by_shell=is_run_by_shell
    )
    flow = ShellFlow(text, re.compile(_FOREIGN_LINE_IN_SCRIPT, re.MULTILINE))
    if is_generated_script(source):
        # Its `"$@"` is at most `-f FILE`. In any other script, it may have `--force`.
        flow.scope = flow.scope._replace(parameters=())
    script = whole_file and is_script(source)
    has_hash_comments = script or (whole_file and source.name.endswith(WITH_COMMENTS))
    for number, (start, end) in enumerate(blocks):
        flow.block_number = number
        is_session = not script and not text.text.startswith("#!", start)
        foreign_line_start = re.compile(
            _FOREIGN_LINE_IN_SESSION if is_session else _FOREIGN_LINE_IN_SCRIPT, re.MULTILINE
        )
        has_root_prompts = _has_root_prompts(
            text.text[start:end], has_hash_comments=has_hash_comments, is_whole_file=whole_file
        )
        new_parser = partial(
            Parser,
            text.text,
            (start, end),
            foreign_line_start,
            is_session=is_session,
            has_root_prompts=has_root_prompts,
        )
        steps = (parser := new_parser()).parse_steps()
        errors = (error.kind for error in parser.tolerated_errors)
        if is_run_by_shell and ToleratedErrorKind.QUOTE_TO_THE_END in errors:
            steps = (parser := new_parser(has_open_quote=True)).parse_steps()
        flow.follow(steps)
        flow.tolerated_errors += parser.tolerated_errors
    return flow


def _with_tags_joined(source: Source) -> Source:
    """Returns the text with continued commands joined across Jinja control tags, at the same length.

    Ansible drops the line end after such a tag, so the command goes on in the next line. That line end
    becomes a blank here, if the command closes all the tags that it opens."""
    if b"{%" not in source.data:
        return source
    blanks = [match.end() - 1 for match in re.finditer(_NEEDLESS_BACKSLASH, source.text)]
    for command in re.finditer(rf"(?m)^.*(?<![&|;] )\\\n(?:.*\\\n|{_TAG_LINE})*", source.text):
        ends = [match.end() - 1 for match in re.finditer(f"(?m)^{_TAG_LINE}", command[0])]
        opened, closed = (
            re.findall(rf"\{{%-? *{word}", command[0]) for word in ("(?:if|for)", "end")
        )
        blanks += (command.start() + end for end in ends if len(opened) == len(closed))
    pieces: list[Piece] = []
    position = 0
    for at in sorted(blanks):
        pieces += copied_piece(source, position, at), Piece(" ", at, position := at + 1)
    return (
        DerivedSource(source, [*pieces, copied_piece(source, position, len(source.data))])
        if pieces
        else source
    )


def _with_ascii_commands(
    source: Source, blocks: Sequence[tuple[int, int]], *, is_run_by_shell: bool
) -> tuple[Source, Sequence[tuple[int, int]]]:
    """Returns the text with ASCII quotes and dashes in its commands, and the new ranges of the blocks.
    Typographic characters in crm text stay, because `alteration_finding.py` reports them."""
    if source.data.isascii() or not (is_run_by_shell or b"pcs" in source.data):
        return source, blocks
    pieces: list[Piece] = []
    moved, size = [], 0
    for block in blocks:
        start = size
        for line in LOGICAL_LINE.finditer(source.text, *block):
            for piece in ascii_pieces(line, is_run_by_shell=is_run_by_shell):
                pieces.append(piece)
                size += len(piece.text)
        moved.append((start, size))
    return DerivedSource(source, pieces), moved


def ascii_pieces(line: re.Match[str], *, is_run_by_shell: bool) -> Iterator[Piece]:
    """Yields the pieces of a logical line, with ASCII characters if it may have a cluster command."""
    text, (at, end) = line.string, line.span()
    if line[0].isascii() or not re.search(_NAMES_PROGRAM if is_run_by_shell else PCS, line[0]):
        yield Piece(line[0], at, end)
        return
    if is_run_by_shell:
        for meant in re.compile(_INTENDED_TYPOGRAPHY).finditer(text, at, end):
            yield from plain_pieces(Piece(text[at : meant.start()], at, meant.start()))
            yield Piece(meant[0], *meant.span())
            at = meant.end()
    yield from plain_pieces(Piece(text[at:end], at, end))


def runs_as_is(source: Source) -> bool:
    """Returns whether a shell runs the file. With prompts and without `#!`, it is a saved session."""
    return source.text.startswith(("#!", f"{BOM}#!")) or (
        is_script(source)
        and not re.search(rf"(?m)^[ \t]*{PROMPT.pattern}{CLUSTER_COMMAND}", source.text)
        and not _has_root_prompts(source.text, has_hash_comments=True, is_whole_file=True)
    )


def shows_root_prompts(source: Source) -> bool:
    """Returns whether `#` before a command is a root prompt in a file that no shell runs."""
    has_comments = is_script(source) or source.name.endswith(WITH_COMMENTS)
    return _has_root_prompts(source.text, has_hash_comments=has_comments, is_whole_file=True)


def _has_root_prompts(text: str, *, has_hash_comments: bool, is_whole_file: bool) -> bool:
    """Returns whether `#` before a command is a root prompt rather than a comment.

    It is a comment if other commands have no `#`, and in a configuration. `has_hash_comments` says that
    the file's own language has such comments."""
    after_hash = re.findall(rf"(?m)^[ \t]*#[ \t]+({CLUSTER_COMMAND})", text)
    if not after_hash or text.startswith("#!"):
        return False
    code = without_comments(re.sub(r"\\[ \t]*\r?\n", " ", text))
    if re.search(rf"(?m)^[ \t]*(?:{PROMPT.pattern})?{CLUSTER_COMMAND}", code):
        return False
    if not is_whole_file:
        return True
    if (
        (has_hash_comments and code.strip())
        or NOTATIONS[CONF].detect(code)
        or NOTATIONS[CRM].detect(code)
    ):
        return False
    if any("pcs" in command for command in after_hash):
        return True
    return len(after_hash) > 1 and not re.search(rf"(?im)^[ \t]*{CRM_STATEMENT_START}", code)
