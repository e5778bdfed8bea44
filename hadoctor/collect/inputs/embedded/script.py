"""Extracts the configurations from a shell script or a pasted session: its crm commands, its pcs commands,
and each corosync.conf that it writes.

A script may also be put together from steps that need not all run: the blocks of a guide, or tasks with
conditions."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import WITH_COMMENTS, EmbeddedPart, is_script
from hadoctor.collect.inputs.embedded.flow import Branch, Call, OtherLine, ShellFlow, ShellInput
from hadoctor.collect.inputs.foreign import without_comments
from hadoctor.collect.inputs.language import CONF, CRM, NOTATIONS, PCS, is_template
from hadoctor.collect.inputs.restore import BOM, Alteration, plain_pieces
from hadoctor.finding import Edit, Finding, Fix, Occurrence, guided
from hadoctor.model.crm.session import COMMANDS, CRM_PROMPT, KEYWORDS, statement_of
from hadoctor.model.invalid_text import decode_utf8, look_alikes
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import (
    SUPPRESSION_PREFIX,
    DerivedSource,
    Piece,
    added_piece,
    copied_piece,
    original_span,
)
from hadoctor.syntax.shell import PROMPT, Parser, ToleratedErrorKind

_MAIN = (0, 0)
"""The key of the main part. An alternative has the `Branch` that it is in as its key."""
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
_ANSWERS = r"(?i)(?:(?:y|yes|n|no)(?:\\n|\s|\Z))+"
"""Input that only answers questions, as in `echo y | crm …`."""
_POSSIBLE_STATEMENT = r"[a-z_-]{4,14} (?:[^<\n\\]|\\[\s\S])*"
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
_PCS_VERB = r"\S+ (?:create|set|setup|order|colocation|location|clone|meta|(?:group|level) add) "
"""Matches a pcs command by its second word, even if the first one is misspelt."""
_PCS_TOPIC = re.compile(
    r"(?:acl|alert|booth|cluster|constraint|host|node|property|quorum|resource|stonith|tag)\b"
    r"|config (?:checkpoint )?restore|cib element|(?:dr|qdevice) (?:set-recovery-site|setup|destroy)"
)
"""The first words of the pcs commands that concern the configuration."""
_PCS_SHOWS = re.compile(
    r"(?!cluster config u)\S+(?: (?:op|defaults|location|order|colocation|ticket|level|group|device|sbd))*"
    r"(?: (?:show|config|status|list|describe|ref|help|agents|providers|standards)\b.*)?"
    r"|resource (?:cleanup|refresh|restart|failcount|debug-\w+)\b.*|stonith (?:fence|history)\b.*"
    r"|cluster (?:start|stop|enable|disable|auth|sync|reload|verify|corosync)\b.*"
    r"|host (?!auth .* addr=).*"
)
"""The pcs commands that only show something or operate the cluster. They are left out."""
_PCS_CHANGES = re.compile(r"(?!cluster (?:cib|destroy)|host )")
"""Matches unless a command only prepares a change: it copies or pushes the CIB, destroys the old cluster or
names hosts. Such commands alone are no configuration."""
_DELETES = re.compile(
    r"(?:delete|erase|rm|remove)\b|cluster destroy"
    r"|(?:resource|stonith|constraint|tag|alert|acl|quorum) (?:\S+ ){0,2}?"
    r"(?:delete|remove|rm|clear|unclone|ungroup)\b"
)
_DEFINES = re.compile(
    r"(?:(?:resource|stonith) create|primitive|group|clone|ms|location|colocation|order) (\S+)"
    r"|(cluster setup)|(?:constraint|stonith level|resource (?:clone|promotable|master|op add)) .*"
)
"""A command that must not be given twice. Group 1 is the id that it defines, if it has one."""


def parts(source: Source, blocks: Sequence[tuple[int, int]] = ()) -> list[EmbeddedPart]:
    """Returns the configurations in a shell text. `blocks` is explained in `follow_script`."""
    flow = follow_script(source, blocks)
    collector = PartCollector(flow.source, is_notes=not blocks and not is_script(source))
    steps = flow.finish()
    for step in steps:
        collector.add(step)
    found = list(collector.parts())
    return found if blocks else with_fault_findings(found, faults(source, flow, steps))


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
    script = whole_file and is_script(source)
    has_hash_comments = script or (whole_file and source.name.endswith(WITH_COMMENTS))
    for start, end in blocks:
        is_session = not script and not text.text.startswith("#!", start)
        foreign_line_start = re.compile(
            _FOREIGN_LINE_IN_SESSION if is_session else _FOREIGN_LINE_IN_SCRIPT, re.MULTILINE
        )
        has_root_prompts = _has_root_prompts(
            text.text[start:end], has_hash_comments=has_hash_comments, is_whole_file=whole_file
        )
        parser = Parser(
            text.text,
            (start, end),
            foreign_line_start,
            is_session=is_session,
            has_root_prompts=has_root_prompts,
        )
        flow.follow(parser.parse_steps())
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


class _Commands:
    """The commands of one program, sorted into the main part and its alternatives."""

    def __init__(self) -> None:
        self.texts: dict[Branch, list[Piece]] = {_MAIN: []}
        """The text of each part."""
        self.changed: set[Branch] = set()
        """The parts with a command that changes the configuration."""
        self.chosen: dict[int, int] = {}
        """For each `if` or `case`, the branch that belongs to the main part."""
        self.defined: dict[tuple[Branch, str], Call] = {}
        """The first call that has defined something, by part and id."""
        self.seen: set[tuple[int, str]] = set()
        """The offset and the words of each defining command so far."""
        self.may_have_deleted = False
        """Whether a command that may delete something was left out. A second definition of an id is then no
        mistake."""

    def line(self, pieces: Sequence[Piece], part: Branch = _MAIN) -> None:
        """Appends a line to a part."""
        if pieces:
            self.texts.setdefault(part, []).extend((*pieces, added_piece("\n", pieces[-1].end)))

    def place(self, call: Call, words: str) -> Branch | None:
        """Returns the part to which a command that changes the configuration belongs; None to leave it out.
        `words` are its arguments."""
        if _DELETES.match(words):
            if not call.always_runs:
                self.may_have_deleted = True
                return None
            self.seen.clear()
            self.defined.clear()
        part = _MAIN
        for choice, number in call.branches:
            part = part if self.chosen.setdefault(choice, number) == number else (choice, number)
        if defines := _DEFINES.match(words):
            if (call.text_with_prompt.start, words) in self.seen:
                return None  # The same command again, as in a loop over the nodes.
            self.seen.add((call.text_with_prompt.start, words))
            earlier = self.defined.setdefault((part, defines[1] or defines[0]), call)
            if earlier is not call and (
                self.may_have_deleted or not (call.always_runs and earlier.always_runs)
            ):
                # A second definition is an alternative if the first may not be in effect. Outside any
                # branch, it gets a key of its own: no `if` has the number -1.
                return call.branches[-1] if call.branches else (-1, call.text_with_prompt.start)
        return part


class PartCollector:
    """Collects the configurations from the calls of a script. In notes, lines between the commands may
    be crm statements."""

    def __init__(self, source: Source, *, is_notes: bool) -> None:
        self.source, self.is_notes = source, is_notes
        self.programs = {CRM: _Commands(), PCS: _Commands()}
        self.pending_suppressions: list[Piece] = []
        """The `hadoctor:` comments that wait for the next command."""
        self.files: dict[str, list[Piece] | None] = {}
        """What is written to each file; None if that is not known."""
        self.confs: list[list[Piece]] = []
        """The earlier contents of files that were overwritten. Each may be a corosync.conf."""
        self.runs_crm = False
        """Whether the text calls the crm shell or has its prompt."""
        self.loaded: list[tuple[int, int]] = []
        """The ranges of the here-documents that write crm text to a file. `crm configure load` replaces
        what an earlier file has defined, so contradictions between them are not reported."""

    def parts(self) -> Iterator[EmbeddedPart]:
        loaded = {original_span(self.source.span(*bounds)): bounds for bounds in self.loaded}
        for kind, commands in self.programs.items():
            for part, pieces in commands.texts.items():
                text = DerivedSource(self.source, pieces)
                # Without any change, crm text still counts if a session has printed it, as `crm configure
                # show` does.
                shown = kind == CRM and self.runs_crm and NOTATIONS[CRM].detect(text.text)
                if part in commands.changed or shown:
                    yield EmbeddedPart(text, kind, alternatives=loaded)
        for pieces in (*self.confs, *filter(None, self.files.values())):
            text = DerivedSource(self.source, pieces)
            if re.search(r"(?m)^[ \t]*totem\s*\{", text.text):
                yield EmbeddedPart(text, CONF)

    def add(self, step: Call | OtherLine) -> None:
        crm = self.programs[CRM]
        if isinstance(step, Call):
            self._call(step)
        elif step.kind == "control":
            for commands in self.programs.values():
                commands.line([step.piece])
        elif step.kind != "comment":
            self.runs_crm |= step.kind == "crm"
            self._write(CRM, _MAIN, [step.piece], changes=False)
        elif SUPPRESSION_PREFIX.decode() in step.piece.text:
            self.pending_suppressions.append(step.piece)
        elif self.is_notes and not step.piece.text.rstrip().endswith("\\"):
            crm.line([step.piece])

    def _write(self, kind: str, part: Branch, pieces: Sequence[Piece], *, changes: bool) -> None:
        """Appends a command to a part, after the `hadoctor:` comments that wait for it."""
        commands = self.programs[kind]
        for comment in self.pending_suppressions:
            commands.line([comment], part)
        self.pending_suppressions.clear()
        commands.line(pieces, part)
        if changes:
            commands.changed.add(part)

    def _call(self, call: Call) -> None:
        name = call.program.name
        if call.comment and SUPPRESSION_PREFIX.decode() in call.comment.text:
            self.pending_suppressions.append(call.comment)
        if name == PCS:
            self._pcs(call)
        elif name.lower() == CRM:
            self._crm(call)
        elif call.outputs or name == "tee":
            self._files(call)
        elif (
            self.is_notes
            and name not in COMMANDS
            and re.fullmatch(_POSSIBLE_STATEMENT, call.text_with_prompt.text)
        ):
            self.programs[CRM].line([call.text_with_prompt])  # It may be a misspelt statement.

    def _pcs(self, call: Call) -> None:
        texts = [argument.text for argument in call.program.arguments]
        # The words of the command, without options and without the file after `-f`.
        words = " ".join(
            text
            for before, text in zip(("", *texts), texts, strict=False)
            if before != "-f" and not text.startswith("-")
        )
        if _PCS_SHOWS.fullmatch(words) or "-h" in texts or "--help" in texts:
            return
        # Other lines are prose, unless they look like `pcs resorce create` or `pcs constrant order`.
        if not _PCS_TOPIC.match(words) and not re.match(_PCS_VERB, words):
            return
        if (part := self.programs[PCS].place(call, words)) is not None:
            changes = bool(_PCS_TOPIC.match(words) and _PCS_CHANGES.match(words))
            assert call.program.word is not None
            start = call.program.word.written[0].start
            self._write(PCS, part, list(self._line(PCS, call, start)), changes=changes)

    def _crm(self, call: Call) -> None:
        self.runs_crm = True
        pieces = list(self._line(CRM, call, call.text_with_prompt.start))
        words = statement_of(
            " ".join((CRM, *(argument.text for argument in call.program.arguments)))
        )
        if words.startswith("- "):
            # A line such as `crm configure - enters the configuration level` only describes a command.
            return
        changes = bool(words) and words.split()[0].lower() not in COMMANDS
        # With a statement among its arguments, crm reads only the answers to its questions.
        asks = call.input and (
            re.match(CRM_STATEMENT_START, words) or re.fullmatch(_ANSWERS, call.input.content.text)
        )
        if call.input and not asks:
            if call.input.line.start < call.text_with_prompt.start:
                # The input comes from a pipe, so the place of the command is the whole pipeline.
                pieces = [Piece(CRM, call.input.line.start, call.text_with_prompt.end)]
            self._statements(call, call.input, pieces)
        elif not changes:
            self.programs[CRM].line(pieces)
            self.programs[CRM].may_have_deleted |= bool(_DELETES.match(words))
        elif (part := self.programs[CRM].place(call, words)) is not None:
            self._write(CRM, part, pieces, changes=True)

    def _statements(self, call: Call, stdin: ShellInput, command: Sequence[Piece]) -> None:
        """Adds the statements of a here-document for the crm shell."""
        # An escaped `$` keeps its backslash, so that the reader of crm text can tell it from an unescaped
        # `$role`, which the shell would remove as a variable.
        pieces = [
            piece._replace(text="\\$") if piece.text == "$" and not stdin.literal else piece
            for piece in stdin.content.value
        ]
        text = "".join(piece.text for piece in pieces)
        changes = bool(re.search(rf"(?im)^[ \t]*(?:configure[ \t]+)?{CRM_STATEMENT_START}", text))
        part = self.programs[CRM].place(call, "") if changes else _MAIN
        if pieces and part is not None:
            marker = added_piece(" <<'EOF'\n" if stdin.literal else " <<EOF\n", command[-1].end)
            end = added_piece("EOF" if text.endswith("\n") else "\nEOF", pieces[-1].end)
            self._write(CRM, part, [*command, marker, *pieces, end], changes=changes)

    def _files(self, call: Call) -> None:
        """Records what a command writes to a file."""
        name, stdin, outputs = call.program.name, call.input, call.outputs
        if name == "tee":
            texts = [argument.text for argument in call.program.arguments]
            appends = "-a" in texts or "--append" in texts
            outputs = [(text, appends) for text in texts if not text.startswith("-")]
        content = stdin.content if stdin and name in ("cat", "tee") else None
        for path, appends in outputs[:1]:
            if stdin and content and _is_crm_file(path, content.text):
                self._statements(call, stdin, [stdin.line._replace(text=CRM)])
                self.loaded.append((content.value[0].start, content.value[-1].end))
            elif not appends:
                self.confs += filter(None, [self.files.get(path)])
                self.files[path] = list(content.value) if content else None
            elif (
                content
                and call.always_runs
                and (earlier := self.files.setdefault(path, [])) is not None
            ):
                earlier += content.value
            else:
                self.files[path] = None

    def _line(self, name: str, call: Call, start: int) -> Iterable[Piece]:
        """Yields the pieces of a command line, with `name` as the program."""
        assert call.program.word is not None
        end = call.program.word.written[-1].end
        yield Piece(name, min(start, end), end)
        for argument in call.program.arguments:
            start = argument.written[0].start
            # Keep the original blanks between two arguments; replace anything else by one blank.
            gap = self.source.text[end:start] if start - end < 80 else ""
            yield Piece(gap if gap and not gap.strip(" \t") else " ", min(end, start), start)
            yield from map(_for_crm, argument.written) if name == CRM else argument.written
            end = argument.written[-1].end
        if call.comment and re.match("#[a-z]", call.comment.text):
            # To the shell, `#uname` in a rule begins a comment. It is passed on, so that the reader of the
            # commands can report the loss.
            yield from (added_piece(" ", call.comment.start), call.comment)


def _is_crm_file(path: str, text: str) -> bool:
    """Returns whether a file that a script writes contains crm text."""
    if text.startswith("#!") or path.endswith((".md", ".sh")):
        return False
    named = re.search(r"\bcrm\b", path) and re.search(rf"(?m)^[ \t]*{CRM_STATEMENT_START}", text)
    return bool(named or NOTATIONS[CRM].detect(text))


def _for_crm(piece: Piece) -> Piece:
    """Adapts a piece of a shell argument to the crm parser, which reads line by line: an unclosed quote is
    left for it to report, and a line end, which would end the statement, becomes a blank."""
    stray = piece.end - piece.start == 1 and piece.text in ("\\'", '\\"')
    return piece._replace(text=piece.text[1:] if stray else piece.text.replace("\n", " "))


_FAILS_WITH_CR = r"(?m)(?:\A#![^\r\n]*|(?:^|[; \t])(?:fi|done|esac)|^[ \t]*\})(\r+)$"
"""A line end with which the whole script fails: with the CR, the interpreter is not found, or a keyword such
as `fi` is not recognised."""
_SEMICOLON = "a semicolon without quotes ends the command"
_LOST_BACKSLASH = "the next words belong to this command, but the line is not continued"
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


def faults(file: Source, flow: ShellFlow, steps: Sequence[Call | OtherLine]) -> list[Fault]:
    """Returns the faults of a script that affect its pcs and crm commands, in order. A text that no shell
    runs directly, such as a saved session, has none."""
    if not runs_as_is(file):
        return []
    lines = list(LOGICAL_LINE.finditer(file.text))
    starts = [line.start() for line in lines]

    def line_of(offset: int) -> int:
        return bisect_right(starts, original_span(flow.source.span(offset, offset + 1)).start) - 1

    # Both have the pcs and crm calls by the index of a logical line: `on_line` those that are on the line,
    # and `after_input` those whose here-document should end at it.
    on_line: dict[int, list[Call]] = {}
    after_input: dict[int, list[Call]] = {}
    for call in steps:
        if isinstance(call, Call) and call.program.name in (PCS, CRM):
            # The arguments are on another line than the command if a function passes them on.
            words = (word.written[0].start for word in call.program.arguments)
            for number in set(map(line_of, (call.text_with_prompt.start, *words))):
                on_line.setdefault(number, []).append(call)
            if call.input and call.input.content.value:
                last_line = line_of(call.input.content.value[-1].end - 1)
                after_input.setdefault(last_line + 1, []).append(call)
    found = [fault for n in on_line for fault in _look_alikes(file, lines[n], on_line[n])]
    found += (fault for n in on_line for fault in _early_ends(file, flow, lines[n], on_line[n]))
    if on_line and (unclosed := _unclosed_block(file)):
        found.append(unclosed)
    for error_kind, start, end in dict.fromkeys(flow.tolerated_errors):
        at = original_span(flow.source.span(start, end))
        calls = (
            after_input if error_kind is ToleratedErrorKind.BLANKS_AT_HEREDOC_END else on_line
        ).get(line_of(start))
        if calls and _breaks(error_kind, at, calls[-1]):
            found.append(Fault(error_kind.value, at, _correction(error_kind, at), calls))
    if fatal := b"\r" in file.data and re.search(_FAILS_WITH_CR, file.text):
        found.append(Fault(ToleratedErrorKind.CR.value, file.span(*fatal.span(1)), ""))
    if file.text.startswith(BOM) and (0 in on_line or file.text.startswith(f"{BOM}#!")):
        mark = file.span(0, len(BOM))
        found.append(Fault(Alteration.BOM.value, mark, "", on_line.get(0, ())))
    if is_template(file.name):
        # Jinja writes LF, whatever the line ends of the template are.
        found = [fault for fault in found if fault.cause != ToleratedErrorKind.CR.value]
    return sorted(found, key=lambda fault: fault.at.start)


def _early_ends(
    file: Source, flow: ShellFlow, line: re.Match[str], calls: Sequence[Call]
) -> Iterator[Fault]:
    """Yields a fault if the shell ends a command of this line before the words that belong to it."""
    # An assignment is valid on its own. It only counts if it is indented further than a command that begins
    # its line: after `then` or a pattern of `case`, the next command is usually indented too.
    start = re.match(r"([ \t]*)(?:sudo )?(?:pcs|crm) ", line[0])
    assignment = rf"{start[1]}[ \t]+[a-z][\w-]*=[^\s$`(]+[ \t\\]*$" if start else "(?!)"
    parameters = r"[ \t]*(?:[\w-]+=\S* +)*(?:(?:op|meta|params) +[a-z]|--[a-z])"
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
    """Returns a fault for an `if` or a loop whose closing keyword occurs nowhere after it."""
    for opening, closing in (("then", "fi"), ("do", "done")):
        last = max((match.end() for match in re.finditer(rf"\b{closing}\b", file.text)), default=0)
        head = re.compile(rf"(?m)^[ \t]*(?:if|for|while|until) [^\n#]{{1,300}}; *({opening})\r?$")
        # In a here-document, the line may be in another language.
        if (match := head.search(file.text, last)) and "<<" not in file.text[: match.start()]:
            cause = f"'{closing}' is missing, so the shell stops here"
            return Fault(cause, file.span(*match.span(1)), None)
    return None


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
        number = next((kinds.index(name) for name in hit if name in kinds), 0)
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
    read_as_written = first.cause in (_SEMICOLON, _LOST_BACKSLASH, _COMMENT)
    lines = {fault.at.line: fault.at for fault in reversed(same_cause)}
    return Finding(
        first.cause,
        first.at,
        tuple(Occurrence(lines[line], "here too") for line in sorted(lines)[1:]),
        why="the command fails or does something else"
        + ("" if read_as_written else "; other findings are about what was meant"),
        fix=fix,
    )


ScriptStep = tuple[Sequence[Piece], bool]
"""Some commands, and whether they may be left out."""


def parts_of_steps(source: Source, steps: Iterable[ScriptStep]) -> list[EmbeddedPart]:
    """Returns the configurations that the commands of these steps build."""
    text, ranges = join_steps(source, steps)
    return parts(text, ranges) if ranges else []


def join_steps(source: Source, steps: Iterable[ScriptStep]) -> tuple[Source, list[tuple[int, int]]]:
    """Returns the steps joined into one script, and the range of each step in it."""
    # The script begins with an empty line. Otherwise a `#!` in the first step would make `is_script` true
    # for all steps.
    pieces, ranges, size = [added_piece("\n", 0)], [], 1
    for commands, optional in steps:
        text = "".join(piece.text for piece in commands)
        if not text.strip():
            continue
        # An optional step is put into an `if`, which makes its commands uncertain. That is not done with a
        # whole script or a step that assigns a variable, as `ShellFlow` would forget the value at the `fi`.
        wrapped = optional and not re.search(r"(?m)\A#!|^[ \t]*(?:export )?\w+=", text)
        before, after = ("if maybe; then\n", "\n\nfi\n") if wrapped else ("", "\n\n")
        pieces += (
            added_piece(before, commands[0].start),
            *commands,
            added_piece(after, commands[-1].end),
        )
        ranges.append((size, size := size + len(before + text + after)))
    return DerivedSource(source, pieces), ranges
