"""Sorts the calls of a script into configurations: its crm commands, its pcs commands, and each
corosync.conf that it writes.

The branches of an `if` or `case` exclude each other, so they cannot form one configuration. The first
branch that changes the configuration belongs to the main part, and each other branch is a part of its
own."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import EmbeddedPart, is_script
from hadoctor.collect.inputs.embedded.samples import is_glossary_entry
from hadoctor.collect.inputs.embedded.script_text import CRM_STATEMENT_START, LOGICAL_LINE
from hadoctor.collect.inputs.embedded.shell_flow import (
    Branch,
    Call,
    OtherLine,
    ShellFlow,
    ShellInput,
)
from hadoctor.collect.inputs.notations import CONF, CRM, NOTATIONS, PCS
from hadoctor.facts.script_commands import DEFINES, DELETES, Guards, ScriptCommand, separate_step
from hadoctor.model.crm.levels import misspelt_commands
from hadoctor.model.crm.session import COMMANDS, CRM_PROMPT, statement_of
from hadoctor.model.pcs.arguments import is_foreign_to_login
from hadoctor.source import Source
from hadoctor.spelling import suggest
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece, original_span
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX

_MAIN = (0, 0)
"""The key of the main part. An alternative has the `Branch` that it is in as its key."""
_ANSWERS = r"(?i)(?:(?:y|yes|n|no)(?:\\n|\s|\Z))+"
"""Input that only answers questions, as in `echo y | crm …`."""
_POSSIBLE_STATEMENT = r"[a-z_-]{4,14} (?:[^<\n\\]|\\[\s\S])*"
_PCS_VERB = (
    r"(?:\S+ )?(?:create|set|setup|auth|order|colocation|location|clone|meta|defaults"
    r"|(?:group|level) add) "
)
"""Matches a pcs command by its second word, even if the first one is misspelt or missing."""
_PCS_TOPICS = (
    "acl alert booth cluster constraint host node property quorum resource stonith tag".split()
)
_PCS_TOPIC = re.compile(
    rf"(?:{'|'.join(_PCS_TOPICS)})\b"
    r"|config (?:checkpoint )?restore|cib element|(?:dr|qdevice) (?:set-recovery-site|setup|destroy)"
)
"""The first words of the pcs commands that concern the configuration."""
_PCS_SHOWS = re.compile(
    r"(?!cluster config u)\S+(?: (?:op|defaults|location|order|colocation|ticket|level|group|device|sbd))*"
    r"(?: (?:show|config|status|list|describe|ref|help|agents|providers|standards)\b.*)?"
    r"|resource (?:cleanup|refresh|restart|failcount|debug-\w+)\b.*|stonith (?:fence|history)\b.*"
    r"|cluster (?:start|stop|enable|disable|auth|sync|reload|verify|corosync)\b.*"
    r"|host (?:deauth|auth(?! .* addr=))\b.*"
)
"""The pcs commands that only show something or operate the cluster. They are left out."""
_PCS_CHANGES = re.compile(r"(?!(?:cluster (?:cib|destroy)|host auth)\b)")
"""Matches unless a command only prepares a change: it copies or pushes the CIB, destroys the old cluster or
names hosts. Such commands alone are no configuration."""
_DELETES = re.compile(DELETES)
_DEFINES = re.compile(DEFINES)


ALWAYS = "always"


class TaskContext(NamedTuple):
    """What a playbook says about the commands of one task."""

    guards: Guards = ()
    run: Hashable = ALWAYS
    """Equal for tasks of which all run or none. None if that cannot be said of this task."""


def _context_of(call: Call, tasks: Sequence[TaskContext]) -> TaskContext:
    return tasks[call.block_number] if tasks else TaskContext()


class _Commands:
    """The commands of one program, sorted into the main part and its alternatives."""

    def __init__(self, tasks: Sequence[TaskContext]) -> None:
        self.tasks = tasks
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
            # A task that deletes is usually a clean-up, which runs before the others or instead of them.
            if self.tasks or not call.always_runs:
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
            run, earlier_run = (_context_of(item, self.tasks).run for item in (call, earlier))
            both_run = call.always_runs and earlier.always_runs and run and run == earlier_run
            if earlier is not call and (self.may_have_deleted or not both_run):
                # A second definition is an alternative if the first may not be in effect. Outside any
                # branch, it or its optional task gets a key of its own: no `if` has a negative number.
                own = (
                    (-1, call.text_with_prompt.start) if run == ALWAYS else (-2, call.block_number)
                )
                return call.branches[-1] if call.branches else own
        return part


class PartCollector:
    """Collects the configurations from the calls of a script. In notes, lines between the commands may
    be crm statements."""

    def __init__(self, flow: ShellFlow, tasks: Sequence[TaskContext], *, is_notes: bool) -> None:
        self.source, self.is_notes = flow.source, is_notes
        self.guards, self.tasks = flow.guards, tasks
        self.commands: list[ScriptCommand] = []
        self.programs = {CRM: _Commands(tasks), PCS: _Commands(tasks)}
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
        files = (original_span(self.source.span(*bounds)) for bounds in self.loaded)
        loaded, listed = {at: (separate_step(at),) for at in files}, tuple(self.commands)
        for kind, commands in self.programs.items():
            for part, pieces in commands.texts.items():
                text = DerivedSource(self.source, pieces)
                # Without any change, crm text still counts if a session has printed it, as `crm configure
                # show` does.
                shown = kind == CRM and self.runs_crm and NOTATIONS[CRM].detect(text.text)
                if part in commands.changed or shown:
                    yield EmbeddedPart(text, kind, alternatives=loaded, commands=listed)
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
            for statement in statements_in(DerivedSource(self.source, [step.piece])):
                call = statement.at if step.kind == "crm" else None
                self.commands.append(statement._replace(call=call))
            self._write(CRM, _MAIN, [step.piece], changes=False)
        elif SUPPRESSION_PREFIX.decode() in step.piece.text:
            self.pending_suppressions.append(step.piece)
        elif self.is_notes and not step.piece.text.rstrip().endswith("\\"):
            crm.line([step.piece])

    def _command(self, call: Call, words: str) -> ScriptCommand:
        assert call.program.word is not None
        last = (call.program.word, *call.program.arguments)[-1].written[-1]
        start = min(call.program.word.written[0].start, last.start)
        at = original_span(self.source.span(start, last.end))
        branches = (self.guards[branch] for branch in call.branches)
        return ScriptCommand(at, words, (*_context_of(call, self.tasks).guards, *branches), at)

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
        if name in self.programs and self._is_only_explained(call):
            return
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

    def _is_only_explained(self, call: Call) -> bool:
        arguments = " ".join(argument.text for argument in call.program.arguments)
        return is_glossary_entry(arguments) and not is_script(self.source.file)

    def _pcs(self, call: Call) -> None:
        texts = [argument.text for argument in call.program.arguments]
        # The words of the command, without options and without the file after `-f`.
        words = " ".join(
            text
            for before, text in zip(("", *texts), texts, strict=False)
            if before != "-f" and not text.startswith("-")
        )
        assert call.program.word is not None
        start = call.program.word.written[0].start
        if words.startswith("cluster auth "):
            # It changes no configuration, but its form shows the release of pcs.
            self._write(PCS, _MAIN, list(self._line(PCS, call, start)), changes=False)
        is_wrong_login = _is_login_with_foreign_option(words, texts)
        if (_PCS_SHOWS.fullmatch(words) and not is_wrong_login) or {"-h", "--help"} & {*texts}:
            return
        has_topic = _PCS_TOPIC.match(words) is not None
        is_misspelt = not has_topic and self._runs_misspelt_topic(words)
        # Other lines are prose, unless they look like `pcs resorce create` or `pcs constrant order`.
        if not (has_topic or is_misspelt or re.match(_PCS_VERB, words)):
            return
        self.commands.append(
            self._command(call, words)._replace(words_with_options=" ".join(texts))
        )
        if (part := self.programs[PCS].place(call, words)) is not None:
            changes = is_misspelt or is_wrong_login or bool(has_topic and _PCS_CHANGES.match(words))
            self._write(PCS, part, list(self._line(PCS, call, start)), changes=changes)

    @property
    def _is_run(self) -> bool:
        """In a guide or in notes, a misspelt command may be prose: "pcs resources are …"."""
        return bool(self.tasks) or is_script(self.source.file)

    def _runs_misspelt_topic(self, words: str) -> bool:
        return self._is_run and suggest(words.partition(" ")[0], _PCS_TOPICS) is not None

    def _crm(self, call: Call) -> None:
        self.runs_crm = True
        pieces = list(self._line(CRM, call, call.text_with_prompt.start))
        line = " ".join((CRM, *(argument.text for argument in call.program.arguments)))
        words = statement_of(line)
        if words.startswith("- "):
            # A line such as `crm configure - enters the configuration level` only describes a command.
            return
        self.commands.append(self._command(call, words))
        changes = bool(words) and words.split()[0].lower() not in COMMANDS
        # With a statement among its arguments, crm reads only the answers to its questions.
        asks = call.input and (
            re.match(CRM_STATEMENT_START, words) or re.fullmatch(_ANSWERS, call.input.content.text)
        )
        if self._is_run and any(misspelt_commands(Source("", line.encode("latin-1")))):
            self._write(CRM, _MAIN, pieces, changes=True)
        elif call.input and not asks:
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
        caller = self._command(call, "")
        self.commands += (
            statement._replace(guards=caller.guards, call=caller.at)
            for statement in statements_in(DerivedSource(self.source, pieces))
        )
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
                and _context_of(call, self.tasks).run == ALWAYS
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


def _is_login_with_foreign_option(words: str, arguments: Sequence[str]) -> bool:
    if not words.startswith("host auth "):
        return False
    # A password may look like an option.
    options = (text for before, text in pairwise(("", *arguments)) if before not in ("-p", "-u"))
    return any(map(is_foreign_to_login, options))


def statements_in(text: Source) -> Iterator[ScriptCommand]:
    """Yields each logical line of a configuration as a command."""
    for line in LOGICAL_LINE.finditer(text.text):
        words = " ".join(re.sub(rf"\A\s*{CRM_PROMPT}|\\(?=\s)", "", line[0]).split())
        if words and not words.startswith("#"):
            at = text.span(line.start(), line.start() + len(line[0].rstrip()))
            yield ScriptCommand(original_span(at), words.removeprefix("configure "))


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
