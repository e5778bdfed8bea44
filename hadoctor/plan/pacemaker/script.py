"""Goes through the commands of a text in order, without running any."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from itertools import takewhile

from hadoctor.inputs.embedded import container
from hadoctor.inputs.embedded.commands import Commands
from hadoctor.inputs.embedded.flow import Call, Other
from hadoctor.model.crm.kinds import KINDS
from hadoctor.model.crm.session import CRM_PROMPT
from hadoctor.plan.pacemaker import tools
from hadoctor.plan.pacemaker.crm import CONFIGURE, Crm
from hadoctor.plan.pacemaker.crm import only_reads as crm_reads
from hadoctor.plan.pacemaker.draft import Draft, ExistsError, RejectedError, UnknownError
from hadoctor.plan.pacemaker.pcs import Pcs, is_for_corosync
from hadoctor.plan.pacemaker.pcs import only_reads as pcs_reads
from hadoctor.plan.pacemaker.programs import changes_files, is_harmless
from hadoctor.plan.pacemaker.types import Note
from hadoctor.source import Source, Span
from hadoctor.syntax import crm, pcs
from hadoctor.syntax.derived import Derived, Piece, added, origin

_INLINE = re.compile(r"`(?:sudo )?(pcs|crm|crm_resource|crm_attribute) ([^`\n]{1,300})`")
_FLAGS = re.compile(r"-[Fwnd]+|--(?:force|wait|no|debug)")
_BUILDS = re.compile(
    r"crm (?:-\S+ )*conf\w*(?: (?:primitive|group|clone|ms|\w*location|order|property|\w+_\w+) |$)"
    r"|pcs (?:-f \S+ )?(?:constraint|property|tag|alert|acl|node (?:attribute|utilization)"
    r"|(?:resource|stonith) (?:create|update|meta|op|group|clone|promotable|defaults|level)) "
)
_RANKS = {kind.keyword: kind.rank for kind in KINDS.values()}


class Script:
    """`builds`: whether it may be the script that has built the cluster. It then ends with ExistsError
    if it creates what is already there."""

    def __init__(self, draft: Draft, *, corosync: bool = False, builds: bool = False) -> None:
        self.draft, self.trial = draft, draft.trial
        self.pcs, self.session = Pcs(draft, corosync=corosync), Crm(draft)
        self._builds = builds
        self._branches: dict[int, int] = {}

    def follow(self, commands: Commands) -> None:
        source = commands.source
        self.trial.unknown += (
            Note("hadoctor cannot tell what this does", at) for at in commands.unread
        )
        self.trial.unknown += _in_prose(source.file)
        at = source.span(0, 0)
        for one in commands.steps:
            piece = one.lead if isinstance(one, Call) else one.piece
            if isinstance(one, Other) and one.kind == "comment":
                continue
            if isinstance(one, Call) and one.program.name in ("crm", "pcs", *tools.NAMES):
                self.draft.commit(at)
            at = source.span(piece.start, piece.end)
            with self._noted(at, certain=isinstance(one, Other) or one.certain):
                if isinstance(one, Call):
                    self._call(one, source, at)
                else:
                    self._typed(one, source)
        self.draft.commit(at)
        with self._noted(at):
            self.pcs.finish()

    def load(
        self, source: Source, *, update: bool, force: bool = False, at_top: bool = False
    ) -> None:
        """Input for the crm shell; or, for `load update`, statements in any order."""
        statements = list(crm.parse(source).statements)
        ids = {word.text for one in statements for word in one.words[1:2]} if update else ()
        if update:
            statements.sort(key=lambda one: _RANKS.get(one.words[0].text if one.words else "", 9))
        shell = Crm(self.draft, force=force, loads=ids, at_top=at_top)
        for one in statements:
            with self._noted(one.span):
                shell.run(one)
        self.draft.commit(statements[-1].span if statements else source.span(0, 0))

    @staticmethod
    def left_out(commands: Commands, old: Source) -> Iterator[Note]:
        """If a script is read as the configuration that it builds: its new commands that do something
        else."""
        for one in commands.steps:
            if isinstance(one, Call) and not _is_idle(one):
                words = " ".join((one.program.name, *(word.text for word in one.program.arguments)))
                if not _BUILDS.match(words) and one.lead.text not in old.file.text:
                    at = origin(commands.source.span(one.lead.start, one.lead.end))
                    yield Note("a new command that is not part of the configuration", at)

    @contextmanager
    def _noted(self, at: Span, *, certain: bool = True) -> Iterator[None]:
        try:
            yield
        except UnknownError as error:
            self.trial.unknown.append(Note(str(error), origin(at)))
        except RejectedError as error:
            if self._builds and isinstance(error, ExistsError):
                raise
            # A command with a condition or an `||` is written for that case.
            notes = self.trial.rejected if certain else self.trial.warnings
            text = str(error) if certain else f"left out, as it would fail: {error}"
            notes.append(Note(text, origin(at)))

    def _typed(self, line: Other, source: Source) -> None:
        """A line at a prompt of the crm shell, or a statement between commands."""
        if line.kind == "control":
            raise UnknownError("a template decides which commands run")
        text, start, end = line.piece
        if prompt := re.match(rf"\s*{CRM_PROMPT}", text):
            levels = (one for one in ("resource", "node") if re.search(rf"\){one}\s*#", prompt[0]))
            self.session.level = next(levels, CONFIGURE)
            text, start = text[prompt.end() :], start + prompt.end()
        for one in crm.parse(Derived(source, [Piece(text, start, end)])).statements:
            self.session.run(one)

    def _call(self, call: Call, source: Source, at: Span) -> None:
        name, arguments = call.program.name, call.program.arguments
        if changes_files(call, corosync=self.pcs.corosync):
            raise UnknownError("it changes a file that the cluster or the kernel depends on")
        if is_harmless(call):
            return
        if name in ("commit", "verify", "up", "end", "quit") and not arguments:
            self._typed(Other("crm", call.lead), source)
            return
        if name not in ("crm", "pcs", *tools.NAMES):
            known = f"'{name}'" if re.fullmatch(r"[a-z_-]{1,30}", name) else "this command"
            raise UnknownError(f"the effect of {known} on the cluster is unknown")
        texts = [one.text for one in arguments]
        count = len(list(takewhile(bool, _known(call))))
        is_known = count == len(arguments) + bool(call.input)
        # The shells also check commands that only read, and `pcs cluster cib` makes a copy.
        if (name in tools.NAMES or not is_known) and _reads(name, texts[:count], cut=not is_known):
            return
        if not is_known:
            raise UnknownError("the value of a variable in this command is not known")
        if any(self._branches.setdefault(choice, n) != n for choice, n in call.branches):
            raise UnknownError(
                "a condition decides whether this runs instead of an earlier command"
            )
        if not call.certain:
            self.trial.assumed.append("commands run whatever their conditions are")
        if name == "pcs":
            text = Derived(
                source, [added("pcs", at.start), *_joined(one.written for one in arguments)]
            )
            for given in pcs.commands(text):
                self.pcs.run(given, [path for path, _ in call.outputs])
        elif name in tools.NAMES:
            tools.run(self.draft, name, tools.options_of(name, texts), at)
        else:
            self._crm(call, source)

    def _crm(self, call: Call, source: Source) -> None:
        arguments, force = list(call.program.arguments), False
        while arguments and arguments[0].text.startswith("-"):
            if not _FLAGS.fullmatch(flag := arguments.pop(0).text):
                raise UnknownError("the effect of this option of crm is unknown")
            force |= "F" in flag or flag == "--force"
        texts = [one.text for one in arguments]
        update = texts[1:] == ["load", "update", "-"]
        if call.input and (update or not texts[1:]):
            level = [] if update else _joined(one.written for one in arguments)
            lines = [*level, added("\n", call.lead.end), *call.input.content.value]
            self.load(Derived(source, lines), update=update, force=force)
        elif texts[1:] or texts[:1] in (["status"], ["help"], ["verify"]):
            text = Derived(source, _joined(one.written for one in arguments))
            self.load(text, update=False, force=force, at_top=True)
        elif not re.search(CRM_PROMPT, source.text):
            raise UnknownError("the input of the crm shell is not in this text")


def beyond_corosync(commands: Commands | Source | None) -> Iterator[Note]:
    """The commands that a corosync.conf is not enough to predict."""
    if not isinstance(commands, Commands):
        return
    for one in commands.steps:
        if isinstance(one, Call) and not _is_idle(one):
            name, arguments, _ = one.program
            if name != "pcs" or not is_for_corosync([word.text for word in arguments]):
                at = origin(commands.source.span(one.lead.start, one.lead.end))
                yield Note("a corosync.conf does not tell what this command does", at)


def _known(call: Call) -> Iterator[bool]:
    """For each argument, and the input. The name of a copy of the CIB does not matter."""
    before = ""
    words = [*call.program.arguments, *([call.input.content] if call.input else [])]
    for one in words:
        is_copy = before in ("-f", "cib", "cib-push") or one.text.startswith("diff-against=")
        known = one.known and not re.search(r"\{\{|\{%|<%", one.text)
        yield known or (is_copy and call.program.name == "pcs")
        before = one.text


def _reads(name: str, words: Sequence[str], *, cut: bool = False) -> bool:
    """Whether a command of the cluster changes nothing. `cut`: unknown words follow."""
    if name in tools.NAMES:
        with suppress(UnknownError):
            return not cut and not tools.options_of(name, words)
    return pcs_reads(words, cut=cut) if name == "pcs" else name == "crm" and crm_reads(words)


def _is_idle(call: Call) -> bool:
    name, arguments, _ = call.program
    reads = is_harmless(call) or _reads(name, [one.text for one in arguments])
    return reads and not changes_files(call, corosync=False)


def _in_prose(source: Source) -> Iterator[Note]:
    """In a sentence, a command may be a step, an alternative or a warning."""
    for found in _INLINE.finditer(source.text) if container(source) == "document" else ():
        if not _reads(found[1], words := found[2].split()) and (words[1:] or found[1] != "crm"):
            text = "a command in a sentence; if it is a step, put it in a code block"
            yield Note(text, source.span(*found.span()))


def _joined(words: Iterable[Sequence[Piece]]) -> list[Piece]:
    return [piece for word in words for piece in (added(" ", word[0].start), *word)]
