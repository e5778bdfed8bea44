"""Interprets the commands of a script or document in order, without running any."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from itertools import takewhile

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.embedded.shell_flow import Call, OtherLine
from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.crm.session import CRM_PROMPT
from hadoctor.scheduler.plan.pacemaker import PredictionNote
from hadoctor.scheduler.plan.pacemaker.commands import Commands
from hadoctor.scheduler.plan.pacemaker.crm import CONFIGURE, CrmInterpreter, is_read_only_crm
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    ExistsError,
    RejectedError,
    UnpredictableError,
)
from hadoctor.scheduler.plan.pacemaker.harmless_commands import changes_files, is_harmless
from hadoctor.scheduler.plan.pacemaker.pacemaker_tools import (
    PACEMAKER_TOOLS,
    apply_tool,
    parse_options,
)
from hadoctor.scheduler.plan.pacemaker.pcs import PcsInterpreter, is_for_corosync, is_read_only_pcs
from hadoctor.source import Source, Span
from hadoctor.syntax import crm, pcs
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece, original_span

_INLINE_COMMAND = re.compile(r"`(?:sudo )?(pcs|crm|crm_resource|crm_attribute) ([^`\n]{1,300})`")
"""A cluster command in backticks. The groups are the program and its arguments."""
_CRM_FLAGS = re.compile(r"-[Fwnd]+|--(?:force|wait|no|debug)")
"""The options of `crm` with which a command can still be predicted."""
_CONFIGURING_COMMAND = re.compile(
    r"crm (?:-\S+ )*conf\w*(?: (?:primitive|group|clone|ms|\w*location|order|property|\w+_\w+) |$)"
    r"|pcs (?:-f \S+ )?(?:constraint|property|tag|alert|acl|node (?:attribute|utilization)"
    r"|(?:resource|stonith) (?:create|update|meta|op|group|clone|promotable|defaults|level)) "
)
"""Matches the start of a command that builds the configuration."""
_RANKS = {kind.keyword: kind.rank for kind in KINDS.values()}
"""The order in which the crm shell creates objects, by the keyword of their statement."""


class ScriptInterpreter:
    """Applies the commands of a script to a draft.

    If the script `may_be_new_version` of the one that built the cluster, and creates an object that already
    exists, ExistsError is raised instead of being turned into a note."""

    def __init__(
        self,
        draft: ConfigurationDraft,
        *,
        corosync_predicted_separately: bool = False,
        may_be_new_version: bool = False,
    ) -> None:
        self.draft, self.simulation = draft, draft.simulation
        self.pcs = PcsInterpreter(
            draft, corosync_predicted_separately=corosync_predicted_separately
        )
        self.session = CrmInterpreter(draft)
        self._may_be_new_version = may_be_new_version
        self._branches: dict[int, int] = {}
        """Maps the number of each `if` or `case` to the number of the branch that is followed, which is its
        first branch with a cluster command.
        """

    def follow(self, commands: Commands) -> None:
        """Applies the commands in order, and commits the result."""
        source = commands.source
        self.simulation.unknown += (
            PredictionNote("hadoctor cannot tell what this does", at)
            for at in commands.unread_spans
        )
        self.simulation.unknown += _inline_command_notes(source.file)
        at = source.span(0, 0)
        for step in commands.steps:
            piece = step.text_with_prompt if isinstance(step, Call) else step.piece
            if isinstance(step, OtherLine) and step.kind == "comment":
                continue
            if isinstance(step, Call) and step.program.name in ("crm", "pcs", *PACEMAKER_TOOLS):
                # A new call of a program ends the session of the crm shell, so commit what that has
                # changed.
                self.draft.commit(at)
            at = source.span(piece.start, piece.end)
            with self._errors_as_notes(at, certain=isinstance(step, OtherLine) or step.always_runs):
                if isinstance(step, Call):
                    self._run_call(step, source, at)
                else:
                    self._run_crm_line(step, source)
        self.draft.commit(at)
        with self._errors_as_notes(at):
            self.pcs.finish()

    def load(
        self, source: Source, *, update: bool, force: bool = False, from_arguments: bool = False
    ) -> None:
        """Applies input for the crm shell. With `update`, these are statements in any order, as for `load
        update`."""
        statements = list(crm.parse(source).statements)
        ids = (
            {word.text for statement in statements for word in statement.words[1:2]}
            if update
            else ()
        )
        # Create objects before those that refer to them. An unknown keyword gets 9, the rank of
        # constraints.
        if update:
            statements.sort(
                key=lambda statement: _RANKS.get(
                    statement.words[0].text if statement.words else "", 9
                )
            )
        shell = CrmInterpreter(
            self.draft, force=force, loaded_ids=ids, from_arguments=from_arguments
        )
        for statement in statements:
            with self._errors_as_notes(statement.span):
                shell.run(statement)
        self.draft.commit(statements[-1].span if statements else source.span(0, 0))

    @staticmethod
    def ignored_commands(commands: Commands, old: Source) -> Iterator[PredictionNote]:
        """Yields a note for each new command that does not build the configuration.

        This is for a script that is read as the configuration that it builds."""
        for step in commands.steps:
            if isinstance(step, Call) and not _changes_nothing(step):
                words = " ".join(
                    (step.program.name, *(word.text for word in step.program.arguments))
                )
                if (
                    not _CONFIGURING_COMMAND.match(words)
                    and step.text_with_prompt.text not in old.file.text
                ):
                    at = original_span(
                        commands.source.span(step.text_with_prompt.start, step.text_with_prompt.end)
                    )
                    yield PredictionNote("a new command that is not part of the configuration", at)

    @contextmanager
    def _errors_as_notes(self, at: Span, *, certain: bool = True) -> Iterator[None]:
        """Turns the errors of the command at `at` into notes."""
        try:
            yield
        except UnpredictableError as error:
            self.simulation.unknown.append(PredictionNote(str(error), original_span(at)))
        except RejectedError as error:
            if self._may_be_new_version and isinstance(error, ExistsError):
                raise
            # A command with a condition or an `||` does not always run: the script expects that it may not
            # apply. Its refusal is therefore only a warning.
            notes = self.simulation.rejected if certain else self.simulation.warnings
            text = str(error) if certain else f"skipped, because it would fail: {error}"
            notes.append(PredictionNote(text, original_span(at)))

    def _run_crm_line(self, line: OtherLine, source: Source) -> None:
        """Applies a line at a prompt of the crm shell, or a statement between commands."""
        if line.kind == "control":
            raise UnpredictableError("a template decides which commands run")
        text, start, end = line.piece
        if prompt := re.match(rf"\s*{CRM_PROMPT}", text):
            levels = (
                level for level in ("resource", "node") if re.search(rf"\){level}\s*#", prompt[0])
            )
            self.session.level = next(levels, CONFIGURE)
            text, start = text[prompt.end() :], start + prompt.end()
        for statement in crm.parse(DerivedSource(source, [Piece(text, start, end)])).statements:
            self.session.run(statement)

    def _run_call(self, call: Call, source: Source, at: Span) -> None:
        name, arguments = call.program.name, call.program.arguments
        if changes_files(
            call, corosync_predicted_separately=self.pcs.corosync_predicted_separately
        ):
            raise UnpredictableError("it changes a file that the cluster or the kernel depends on")
        if is_harmless(call):
            return
        if name in ("commit", "verify", "up", "end", "quit") and not arguments:
            self._run_crm_line(OtherLine("crm", call.text_with_prompt), source)
            return
        if name not in ("crm", "pcs", *PACEMAKER_TOOLS):
            # Name the program only if the word looks like the name of one.
            label = f"'{name}'" if re.fullmatch(r"[a-z_-]{1,30}", name) else "this command"
            raise UnpredictableError(f"the effect of {label} on the cluster is unknown")
        texts = [argument.text for argument in arguments]
        known_count = len(list(takewhile(bool, _known_arguments(call))))
        is_known = known_count == len(arguments) + bool(call.input)
        # Skip a command that only reads. A fully known command of crm or pcs goes on to its interpreter
        # even then, which checks it, and makes a copy for `pcs cluster cib`.
        if (name in PACEMAKER_TOOLS or not is_known) and _is_read_only(
            name, texts[:known_count], is_truncated=not is_known
        ):
            return
        if not is_known:
            raise UnpredictableError("the value of a variable in this command is not known")
        # Only one branch of each `if` or `case` is followed; see `_branches`.
        if any(
            self._branches.setdefault(choice, branch) != branch for choice, branch in call.branches
        ):
            raise UnpredictableError(
                "a condition decides whether this runs instead of an earlier command"
            )
        if not call.always_runs:
            self.simulation.assumed.append(
                "conditional commands will run, regardless of their conditions"
            )
        if name == "pcs":
            text = DerivedSource(
                source,
                [
                    added_piece("pcs", at.start),
                    *_join_words(argument.written for argument in arguments),
                ],
            )
            for invocation in pcs.parse_commands(text):
                self.pcs.run(invocation, [path for path, _ in call.outputs])
        elif name in PACEMAKER_TOOLS:
            apply_tool(self.draft, name, parse_options(name, texts), at)
        else:
            self._run_crm(call, source)

    def _run_crm(self, call: Call, source: Source) -> None:
        """Applies a call of `crm`, whose commands are in its arguments or in its input."""
        arguments, force = list(call.program.arguments), False
        while arguments and arguments[0].text.startswith("-"):
            if not _CRM_FLAGS.fullmatch(flag := arguments.pop(0).text):
                raise UnpredictableError("the effect of this option of crm is unknown")
            force |= "F" in flag or flag == "--force"
        texts = [argument.text for argument in arguments]
        update = texts[1:] == ["load", "update", "-"]
        if call.input and (update or not texts[1:]):
            level = [] if update else _join_words(argument.written for argument in arguments)
            lines = [
                *level,
                added_piece("\n", call.text_with_prompt.end),
                *call.input.content.value,
            ]
            self.load(DerivedSource(source, lines), update=update, force=force)
        elif texts[1:] or texts[:1] in (["status"], ["help"], ["verify"]):
            text = DerivedSource(source, _join_words(argument.written for argument in arguments))
            self.load(text, update=False, force=force, from_arguments=True)
        elif not re.search(CRM_PROMPT, source.text):
            raise UnpredictableError("the input of the crm shell is not in this text")


def non_corosync_notes(commands: Commands | Source | None) -> Iterator[PredictionNote]:
    """Yields a note for each command whose effect cannot be predicted from a corosync.conf alone."""
    if not isinstance(commands, Commands):
        return
    for step in commands.steps:
        if isinstance(step, Call) and not _changes_nothing(step):
            name, arguments, _ = step.program
            if name != "pcs" or not is_for_corosync([word.text for word in arguments]):
                at = original_span(
                    commands.source.span(step.text_with_prompt.start, step.text_with_prompt.end)
                )
                yield PredictionNote(
                    "the effect of this command cannot be predicted from a corosync.conf", at
                )


def _known_arguments(call: Call) -> Iterator[bool]:
    """Yields whether the value of each argument, and then of the input, is known.

    The name of a copy of the CIB does not matter, so it counts as known."""
    previous = ""
    words = [*call.program.arguments, *([call.input.content] if call.input else [])]
    for word in words:
        is_copy = previous in ("-f", "cib", "cib-push") or word.text.startswith("diff-against=")
        # `{{`, `{%` and `<%` begin a placeholder of a Jinja or ERB template.
        known = word.is_fully_expanded and not re.search(r"\{\{|\{%|<%", word.text)
        yield known or (is_copy and call.program.name == "pcs")
        previous = word.text


def _is_read_only(name: str, words: Sequence[str], *, is_truncated: bool = False) -> bool:
    """Returns whether a cluster command changes nothing. In a truncated one, unknown words follow."""
    if name in PACEMAKER_TOOLS:
        with suppress(UnpredictableError):
            return not is_truncated and not parse_options(name, words)
    return (
        is_read_only_pcs(words, is_truncated=is_truncated)
        if name == "pcs"
        else name == "crm" and is_read_only_crm(words)
    )


def _changes_nothing(call: Call) -> bool:
    name, arguments, _ = call.program
    reads = is_harmless(call) or _is_read_only(name, [argument.text for argument in arguments])
    return reads and not changes_files(call, corosync_predicted_separately=False)


def _inline_command_notes(source: Source) -> Iterator[PredictionNote]:
    """Yields a note for each changing command inside a sentence of a document.

    Such a command may be a step, an alternative or a warning."""
    if container_kind(source) != "document":
        return
    for match in _INLINE_COMMAND.finditer(source.text):
        if not _is_read_only(match[1], words := match[2].split()) and (
            words[1:] or match[1] != "crm"
        ):
            text = "this command is inside a sentence. If it is a step, put it in a code block"
            yield PredictionNote(text, source.span(*match.span()))


def _join_words(words: Iterable[Sequence[Piece]]) -> list[Piece]:
    return [piece for word in words for piece in (added_piece(" ", word[0].start), *word)]
