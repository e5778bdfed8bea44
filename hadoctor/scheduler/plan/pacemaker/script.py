"""Interprets the commands of a script or document in order, without running any."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from getopt import GetoptError, gnu_getopt
from itertools import takewhile
from posixpath import normpath

from hadoctor.collect.inputs.embedded import container
from hadoctor.collect.inputs.embedded.commands import Commands
from hadoctor.collect.inputs.embedded.flow import Call, Other
from hadoctor.model.crm.objects import KINDS
from hadoctor.model.crm.session import CRM_PROMPT
from hadoctor.model.pcs.arguments import implied
from hadoctor.scheduler.plan.pacemaker import Note
from hadoctor.scheduler.plan.pacemaker.crm import CONFIGURE, Crm
from hadoctor.scheduler.plan.pacemaker.crm import only_reads as crm_reads
from hadoctor.scheduler.plan.pacemaker.draft import (
    EXPIRES,
    SETS,
    Draft,
    ExistsError,
    RejectedError,
    UnknownError,
    ban,
    clean_up,
    clear,
    move,
    set_nodes,
    set_resource,
)
from hadoctor.scheduler.plan.pacemaker.pcs import Pcs, is_for_corosync
from hadoctor.scheduler.plan.pacemaker.pcs import only_reads as pcs_reads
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
    """Applies the commands of a script to a draft.

    `builds` says whether this may be the script that has built the cluster. If it then creates an object
    that already exists, ExistsError is raised."""

    def __init__(self, draft: Draft, *, corosync: bool = False, builds: bool = False) -> None:
        self.draft, self.simulation = draft, draft.simulation
        self.pcs, self.session = Pcs(draft, corosync=corosync), Crm(draft)
        self._builds = builds
        self._branches: dict[int, int] = {}

    def follow(self, commands: Commands) -> None:
        """Applies the commands in order, and commits the result."""
        source = commands.source
        self.simulation.unknown += (
            Note("hadoctor cannot tell what this does", at) for at in commands.unread
        )
        self.simulation.unknown += _in_prose(source.file)
        at = source.span(0, 0)
        for step in commands.steps:
            piece = step.lead if isinstance(step, Call) else step.piece
            if isinstance(step, Other) and step.kind == "comment":
                continue
            if isinstance(step, Call) and step.program.name in ("crm", "pcs", *NAMES):
                self.draft.commit(at)
            at = source.span(piece.start, piece.end)
            with self._noted(at, certain=isinstance(step, Other) or step.certain):
                if isinstance(step, Call):
                    self._run_call(step, source, at)
                else:
                    self._typed(step, source)
        self.draft.commit(at)
        with self._noted(at):
            self.pcs.finish()

    def load(
        self, source: Source, *, update: bool, force: bool = False, at_top: bool = False
    ) -> None:
        """Applies input for the crm shell. With `update`, these are statements in any order, as for `load
        update`."""
        statements = list(crm.parse(source).statements)
        ids = (
            {word.text for statement in statements for word in statement.words[1:2]}
            if update
            else ()
        )
        if update:
            statements.sort(
                key=lambda statement: _RANKS.get(
                    statement.words[0].text if statement.words else "", 9
                )
            )
        shell = Crm(self.draft, force=force, loads=ids, at_top=at_top)
        for statement in statements:
            with self._noted(statement.span):
                shell.run(statement)
        self.draft.commit(statements[-1].span if statements else source.span(0, 0))

    @staticmethod
    def ignored_commands(commands: Commands, old: Source) -> Iterator[Note]:
        """Yields a note for each new command that does not build the configuration.

        This is for a script that is read as the configuration that it builds."""
        for step in commands.steps:
            if isinstance(step, Call) and not _is_idle(step):
                words = " ".join(
                    (step.program.name, *(word.text for word in step.program.arguments))
                )
                if not _BUILDS.match(words) and step.lead.text not in old.file.text:
                    at = origin(commands.source.span(step.lead.start, step.lead.end))
                    yield Note("a new command that is not part of the configuration", at)

    @contextmanager
    def _noted(self, at: Span, *, certain: bool = True) -> Iterator[None]:
        """Turns the errors of the command at `at` into notes."""
        try:
            yield
        except UnknownError as error:
            self.simulation.unknown.append(Note(str(error), origin(at)))
        except RejectedError as error:
            if self._builds and isinstance(error, ExistsError):
                raise
            # A command with a condition or an `||` is written for that case.
            notes = self.simulation.rejected if certain else self.simulation.warnings
            text = str(error) if certain else f"left out, as it would fail: {error}"
            notes.append(Note(text, origin(at)))

    def _typed(self, line: Other, source: Source) -> None:
        """Applies a line at a prompt of the crm shell, or a statement between commands."""
        if line.kind == "control":
            raise UnknownError("a template decides which commands run")
        text, start, end = line.piece
        if prompt := re.match(rf"\s*{CRM_PROMPT}", text):
            levels = (
                level for level in ("resource", "node") if re.search(rf"\){level}\s*#", prompt[0])
            )
            self.session.level = next(levels, CONFIGURE)
            text, start = text[prompt.end() :], start + prompt.end()
        for statement in crm.parse(Derived(source, [Piece(text, start, end)])).statements:
            self.session.run(statement)

    def _run_call(self, call: Call, source: Source, at: Span) -> None:
        name, arguments = call.program.name, call.program.arguments
        if changes_files(call, corosync=self.pcs.corosync):
            raise UnknownError("it changes a file that the cluster or the kernel depends on")
        if is_harmless(call):
            return
        if name in ("commit", "verify", "up", "end", "quit") and not arguments:
            self._typed(Other("crm", call.lead), source)
            return
        if name not in ("crm", "pcs", *NAMES):
            label = f"'{name}'" if re.fullmatch(r"[a-z_-]{1,30}", name) else "this command"
            raise UnknownError(f"the effect of {label} on the cluster is unknown")
        texts = [argument.text for argument in arguments]
        count = len(list(takewhile(bool, _known(call))))
        is_known = count == len(arguments) + bool(call.input)
        # The shells also check commands that only read, and `pcs cluster cib` makes a copy.
        if (name in NAMES or not is_known) and _reads(name, texts[:count], cut=not is_known):
            return
        if not is_known:
            raise UnknownError("the value of a variable in this command is not known")
        if any(
            self._branches.setdefault(choice, branch) != branch for choice, branch in call.branches
        ):
            raise UnknownError(
                "a condition decides whether this runs instead of an earlier command"
            )
        if not call.certain:
            self.simulation.assumed.append("commands run whatever their conditions are")
        if name == "pcs":
            text = Derived(
                source,
                [added("pcs", at.start), *_joined(argument.written for argument in arguments)],
            )
            for invocation in pcs.commands(text):
                self.pcs.run(invocation, [path for path, _ in call.outputs])
        elif name in NAMES:
            run(self.draft, name, options_of(name, texts), at)
        else:
            self._run_crm(call, source)

    def _run_crm(self, call: Call, source: Source) -> None:
        arguments, force = list(call.program.arguments), False
        while arguments and arguments[0].text.startswith("-"):
            if not _FLAGS.fullmatch(flag := arguments.pop(0).text):
                raise UnknownError("the effect of this option of crm is unknown")
            force |= "F" in flag or flag == "--force"
        texts = [argument.text for argument in arguments]
        update = texts[1:] == ["load", "update", "-"]
        if call.input and (update or not texts[1:]):
            level = [] if update else _joined(argument.written for argument in arguments)
            lines = [*level, added("\n", call.lead.end), *call.input.content.value]
            self.load(Derived(source, lines), update=update, force=force)
        elif texts[1:] or texts[:1] in (["status"], ["help"], ["verify"]):
            text = Derived(source, _joined(argument.written for argument in arguments))
            self.load(text, update=False, force=force, at_top=True)
        elif not re.search(CRM_PROMPT, source.text):
            raise UnknownError("the input of the crm shell is not in this text")


def beyond_corosync(commands: Commands | Source | None) -> Iterator[Note]:
    """Yields a note for each command whose effect cannot be predicted from a corosync.conf alone."""
    if not isinstance(commands, Commands):
        return
    for step in commands.steps:
        if isinstance(step, Call) and not _is_idle(step):
            name, arguments, _ = step.program
            if name != "pcs" or not is_for_corosync([word.text for word in arguments]):
                at = origin(commands.source.span(step.lead.start, step.lead.end))
                yield Note("a corosync.conf does not tell what this command does", at)


def _known(call: Call) -> Iterator[bool]:
    """Yields whether the value of each argument, and then of the input, is known.

    The name of a copy of the CIB does not matter, so it counts as known."""
    previous = ""
    words = [*call.program.arguments, *([call.input.content] if call.input else [])]
    for word in words:
        is_copy = previous in ("-f", "cib", "cib-push") or word.text.startswith("diff-against=")
        known = word.known and not re.search(r"\{\{|\{%|<%", word.text)
        yield known or (is_copy and call.program.name == "pcs")
        previous = word.text


def _reads(name: str, words: Sequence[str], *, cut: bool = False) -> bool:
    """Returns whether a cluster command changes nothing. `cut` means that unknown words follow."""
    if name in NAMES:
        with suppress(UnknownError):
            return not cut and not options_of(name, words)
    return pcs_reads(words, cut=cut) if name == "pcs" else name == "crm" and crm_reads(words)


def _is_idle(call: Call) -> bool:
    name, arguments, _ = call.program
    reads = is_harmless(call) or _reads(name, [argument.text for argument in arguments])
    return reads and not changes_files(call, corosync=False)


def _in_prose(source: Source) -> Iterator[Note]:
    """Yields a note for each changing command inside a sentence of a document.

    Such a command may be a step, an alternative or a warning."""
    for match in _INLINE.finditer(source.text) if container(source) == "document" else ():
        if not _reads(match[1], words := match[2].split()) and (words[1:] or match[1] != "crm"):
            text = "a command in a sentence; if it is a step, put it in a code block"
            yield Note(text, source.span(*match.span()))


def _joined(words: Iterable[Sequence[Piece]]) -> list[Piece]:
    return [piece for word in words for piece in (added(" ", word[0].start), *word)]


# The commands of a script that leave the cluster as it is.

_ANY = frozenset(
    ": [ [[ basename cat cd chmod cp crm_diff crm_mon crm_verify cut date df diff dirname echo egrep"
    " exit false getent grep head hostname id journalctl jq logger ls mkdir mktemp ping printf ps"
    " pwd read return rm seq set shift sleep sort stat tail tee test touch tr true umask uname uniq"
    " unset uptime wait wc which whoami".split()
)
_SOME = {
    "awk": r"(?!.*(?:system|getline|\| *\"|-f)).*",
    "sed": r"(?:-[nEr]+ )*(?:[\d,$]+[pd]|/[^/]*/[pd]|s/[^/]*/[^/]*/[gp]*)(?: [^-\s]\S*)*",
    "systemctl": r"(?:-[\w-]+ )*(?:status|is-\w+|show|cat|list-[\w-]+)(?: .*)?",
    "ip": r"(?:-\w+ )*(?:a|addr|address|l|link|r|route)(?: (?:show|list|s)(?: .*)?)?",
    "cibadmin": r"(?:-l |--local )?(?:-Ql?|--query)(?: (?:-[lnoA]|--(?:local|scope|xpath)\S*|[^-\s]\S*))*",
    "corosync-cfgtool": r"-[sbn]+(?: -[sbn]+)*",
    "corosync-quorumtool": r"(?:-[slpiHa]+ ?)*",
    "crm_node": r"-[lnipq]|--(?:list|name|cluster-id|partition|quorum)",
    "crm_simulate": r"(?:(?:-[LRSsUQV]+|--(?:live-check|run|simulate|show-\w+)) ?)*",
}
"""The programs that can also change something, with the arguments that only read."""
_OF_CLUSTER = re.compile(
    r"/etc/(?:corosync|pacemaker|pve)(?:/(?:authkey|\*))?|/etc/(?:sysconfig|default)/(?:pacemaker|corosync|sbd)"
    r"|/(?:var/lib/(?:pacemaker|corosync)|usr/lib/ocf|(?:var/)?run/resource-agents|proc|sys)(?:/.*)?"
    r"|/dev/(?!null|std|tty|fd/).*"
)
_CONF = re.compile(r"(?:/etc/(?:corosync|pve)/)?corosync\.conf")


def is_harmless(call: Call) -> bool:
    """Returns whether the command changes nothing, apart from the files that it writes."""
    name, words = call.program.name, " ".join(argument.text for argument in call.program.arguments)
    return name in _ANY or (name in _SOME and bool(re.fullmatch(_SOME[name], words, re.DOTALL)))


def changes_files(call: Call, *, corosync: bool) -> bool:
    """Returns whether the command writes or removes a file that the cluster, an agent or the kernel acts
    on.

    `corosync` says whether a corosync.conf in the text is predicted separately."""
    predicted = corosync and call.program.name in ("cat", "tee")
    paths = map(normpath, _written(call))
    return any(
        _OF_CLUSTER.fullmatch(path) or (_CONF.fullmatch(path) and not predicted) for path in paths
    )


def _written(call: Call) -> Iterator[str]:
    yield from (path for path, _ in call.outputs)
    name = call.program.name
    operands = [
        argument.text for argument in call.program.arguments if not argument.text.startswith("-")
    ]
    yield from operands[-1:] if name == "cp" else ()
    yield from operands if name in ("chmod", "rm", "tee", "touch") else ()


# The everyday forms of crm_resource and crm_attribute.

Options = dict[str, str]
"""The values of options, by their long names."""
_OPTIONS = {
    "crm_resource": "r:resource= N:node= H:host= f:force Q:quiet V:verbose T:timeout= :output-as="
    " M:move B:ban U:clear u:lifetime= :promoted :master C:cleanup R:refresh m:meta z:utilization"
    " p:set-parameter= d:delete-parameter= v:parameter-value= g:get-parameter= L:list l:list-raw"
    " W:locate Y:why q:query-xml a:constraints A:stack O:list-operations :wait",
    "crm_attribute": "n:name= N:node= t:type= l:lifetime= q:quiet V:verbose z:utilization"
    " v:update= D:delete G:query d:default=",
}
"""The supported options as `short:long`, with `=` if they take a value. Any other option is not
predicted."""
_CHANGES = "move ban clear cleanup refresh set-parameter delete-parameter update delete".split()
NAMES = frozenset(_OPTIONS)
_NOT_KNOWN = "the effect of {} with these options is unknown"


def options_of(program: str, words: Sequence[str]) -> Options:
    """Returns the options of a command; empty if it only reads."""
    table = [option.split(":") for option in _OPTIONS[program].split()]
    shorts = "".join(short + ":" * long.endswith("=") for short, long in table if short)
    names = {f"-{short}": f"--{long.rstrip('=')}" for short, long in table}
    try:
        parsed, operands = gnu_getopt(list(words), shorts, [long for _, long in table])
    except GetoptError:
        raise UnknownError(_NOT_KNOWN.format(program)) from None
    options = {names.get(name, name)[2:]: value for name, value in parsed}
    changes = options.keys() & _CHANGES
    if operands or len(changes) > 1:
        raise UnknownError(_NOT_KNOWN.format(program))
    return options if changes else {}


def run(draft: Draft, program: str, options: Options, at: Span) -> None:
    if not (_resource if program == "crm_resource" else _attribute)(draft, options, at):
        raise UnknownError(_NOT_KNOWN.format(program))


def _resource(draft: Draft, options: Options, at: Span) -> bool:
    """Applies a command of crm_resource. Returns False if its effect is unknown."""
    name, node = options.get("resource", ""), options.get("node") or options.get("host", "")
    promoted = "promoted" in options or "master" in options
    if "lifetime" in options:
        draft.simulation.assumed.append(EXPIRES)
    if "cleanup" in options or "refresh" in options:
        clean_up(draft, name, node, at)
    elif not name or ("set-parameter" in options and not options.get("parameter-value")):
        return False
    elif "move" in options:
        move(draft, name, node, at, promoted=promoted, force="force" in options)
    elif "ban" in options:
        ban(draft, name, node, at, promoted=promoted)
    elif "clear" in options:
        clear(draft, name, node, at)
    else:
        kind = next((option for option in ("meta", "utilization") if option in options), "param")
        key = options.get("set-parameter") or options.get("delete-parameter", "")
        value = options["parameter-value"] if "set-parameter" in options else ""
        set_resource(draft, name, kind, key, value, at)
    return True


def _attribute(draft: Draft, options: Options, at: Span) -> bool:
    """Applies a command of crm_attribute. Returns False if its effect is unknown."""
    name, value = options.get("name", ""), options.get("update", "")
    for_node = not {"node", "utilization"}.isdisjoint(options)
    section = (
        options.get("lifetime") or options.get("type") or ("nodes" if for_node else "crm_config")
    )
    # The CIB calculates a value such as `value++`.
    if not name or not (value or "delete" in options) or "++" in value or "+=" in value:
        return False
    if section in ("nodes", "forever"):
        tag = SETS["utilization" if "utilization" in options else "param"]
        set_nodes(draft, options.get("node", "").split(), name, value, at, tag)
    elif section == "crm_config":
        with draft.command(at) as cib:
            crm_config, attributes = cib.section(section), {"id": "cib-bootstrap-options"}
            matching_sets = (
                child
                for child in crm_config.children
                if any(child.get("name") == name for child in child.children)
            )
            nvset = next(matching_sets, None) or cib.find(attributes["id"])
            nvset = nvset or cib.add(crm_config, "cluster_property_set", at, attributes)
            cib.set_pairs(nvset, [implied(name, value, at)])
        draft.commit(at)
    else:
        return False
    return True
