"""Goes through the commands of a text in order, without running any."""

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
from hadoctor.scheduler.plan.pacemaker import draft as operate
from hadoctor.scheduler.plan.pacemaker.crm import CONFIGURE, Crm
from hadoctor.scheduler.plan.pacemaker.crm import only_reads as crm_reads
from hadoctor.scheduler.plan.pacemaker.draft import Draft, ExistsError, RejectedError, UnknownError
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
        for step in commands.steps:
            piece = step.lead if isinstance(step, Call) else step.piece
            if isinstance(step, Other) and step.kind == "comment":
                continue
            if isinstance(step, Call) and step.program.name in ("crm", "pcs", *NAMES):
                self.draft.commit(at)
            at = source.span(piece.start, piece.end)
            with self._noted(at, certain=isinstance(step, Other) or step.certain):
                if isinstance(step, Call):
                    self._call(step, source, at)
                else:
                    self._typed(step, source)
        self.draft.commit(at)
        with self._noted(at):
            self.pcs.finish()

    def load(
        self, source: Source, *, update: bool, force: bool = False, at_top: bool = False
    ) -> None:
        """Input for the crm shell; or, for `load update`, statements in any order."""
        statements = list(crm.parse(source).statements)
        ids = (
            {word.text for statement in statements for word in statement.words[1:2]}
            if update
            else ()
        )
        if update:
            statements.sort(key=lambda one: _RANKS.get(one.words[0].text if one.words else "", 9))
        shell = Crm(self.draft, force=force, loads=ids, at_top=at_top)
        for statement in statements:
            with self._noted(statement.span):
                shell.run(statement)
        self.draft.commit(statements[-1].span if statements else source.span(0, 0))

    @staticmethod
    def left_out(commands: Commands, old: Source) -> Iterator[Note]:
        """If a script is read as the configuration that it builds: its new commands that do something
        else."""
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
        for statement in crm.parse(Derived(source, [Piece(text, start, end)])).statements:
            self.session.run(statement)

    def _call(self, call: Call, source: Source, at: Span) -> None:
        name, arguments = call.program.name, call.program.arguments
        if changes_files(call, corosync=self.pcs.corosync):
            raise UnknownError("it changes a file that the cluster or the kernel depends on")
        if is_harmless(call):
            return
        if name in ("commit", "verify", "up", "end", "quit") and not arguments:
            self._typed(Other("crm", call.lead), source)
            return
        if name not in ("crm", "pcs", *NAMES):
            known = f"'{name}'" if re.fullmatch(r"[a-z_-]{1,30}", name) else "this command"
            raise UnknownError(f"the effect of {known} on the cluster is unknown")
        texts = [argument.text for argument in arguments]
        count = len(list(takewhile(bool, _known(call))))
        is_known = count == len(arguments) + bool(call.input)
        # The shells also check commands that only read, and `pcs cluster cib` makes a copy.
        if (name in NAMES or not is_known) and _reads(name, texts[:count], cut=not is_known):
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
                source,
                [added("pcs", at.start), *_joined(argument.written for argument in arguments)],
            )
            for given in pcs.commands(text):
                self.pcs.run(given, [path for path, _ in call.outputs])
        elif name in NAMES:
            run(self.draft, name, options_of(name, texts), at)
        else:
            self._crm(call, source)

    def _crm(self, call: Call, source: Source) -> None:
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
    """The commands that a corosync.conf is not enough to predict."""
    if not isinstance(commands, Commands):
        return
    for step in commands.steps:
        if isinstance(step, Call) and not _is_idle(step):
            name, arguments, _ = step.program
            if name != "pcs" or not is_for_corosync([word.text for word in arguments]):
                at = origin(commands.source.span(step.lead.start, step.lead.end))
                yield Note("a corosync.conf does not tell what this command does", at)


def _known(call: Call) -> Iterator[bool]:
    """For each argument, and the input. The name of a copy of the CIB does not matter."""
    before = ""
    words = [*call.program.arguments, *([call.input.content] if call.input else [])]
    for word in words:
        is_copy = before in ("-f", "cib", "cib-push") or word.text.startswith("diff-against=")
        known = word.known and not re.search(r"\{\{|\{%|<%", word.text)
        yield known or (is_copy and call.program.name == "pcs")
        before = word.text


def _reads(name: str, words: Sequence[str], *, cut: bool = False) -> bool:
    """Returns whether a command of the cluster changes nothing. `cut`: unknown words follow."""
    if name in NAMES:
        with suppress(UnknownError):
            return not cut and not options_of(name, words)
    return pcs_reads(words, cut=cut) if name == "pcs" else name == "crm" and crm_reads(words)


def _is_idle(call: Call) -> bool:
    name, arguments, _ = call.program
    reads = is_harmless(call) or _reads(name, [argument.text for argument in arguments])
    return reads and not changes_files(call, corosync=False)


def _in_prose(source: Source) -> Iterator[Note]:
    """In a sentence, a command may be a step, an alternative or a warning."""
    for found in _INLINE.finditer(source.text) if container(source) == "document" else ():
        if not _reads(found[1], words := found[2].split()) and (words[1:] or found[1] != "crm"):
            text = "a command in a sentence; if it is a step, put it in a code block"
            yield Note(text, source.span(*found.span()))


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
    """Apart from the files that it writes."""
    name, words = call.program.name, " ".join(argument.text for argument in call.program.arguments)
    return name in _ANY or (name in _SOME and bool(re.fullmatch(_SOME[name], words, re.DOTALL)))


def changes_files(call: Call, *, corosync: bool) -> bool:
    """Returns whether it writes or removes a file that the cluster, an agent or the kernel acts on.
    `corosync`: whether a corosync.conf in the text has a prediction of its own."""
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
"""By their long names."""
_OPTIONS = {
    "crm_resource": "r:resource= N:node= H:host= f:force Q:quiet V:verbose T:timeout= :output-as="
    " M:move B:ban U:clear u:lifetime= :promoted :master C:cleanup R:refresh m:meta z:utilization"
    " p:set-parameter= d:delete-parameter= v:parameter-value= g:get-parameter= L:list l:list-raw"
    " W:locate Y:why q:query-xml a:constraints A:stack O:list-operations :wait",
    "crm_attribute": "n:name= N:node= t:type= l:lifetime= q:quiet V:verbose z:utilization"
    " v:update= D:delete G:query d:default=",
}
"""Each as `short:long`, with `=` if it takes a value. Any other option is not predicted."""
_CHANGES = "move ban clear cleanup refresh set-parameter delete-parameter update delete".split()
NAMES = frozenset(_OPTIONS)
_NOT_KNOWN = "the effect of {} with these options is unknown"


def options_of(program: str, words: Sequence[str]) -> Options:
    """Empty if the command only reads."""
    table = [one.split(":") for one in _OPTIONS[program].split()]
    shorts = "".join(short + ":" * long.endswith("=") for short, long in table if short)
    names = {f"-{short}": f"--{long.rstrip('=')}" for short, long in table}
    try:
        given, rest = gnu_getopt(list(words), shorts, [long for _, long in table])
    except GetoptError:
        raise UnknownError(_NOT_KNOWN.format(program)) from None
    found = {names.get(name, name)[2:]: value for name, value in given}
    changes = found.keys() & _CHANGES
    if rest or len(changes) > 1:
        raise UnknownError(_NOT_KNOWN.format(program))
    return found if changes else {}


def run(draft: Draft, program: str, given: Options, at: Span) -> None:
    if not (_resource if program == "crm_resource" else _attribute)(draft, given, at):
        raise UnknownError(_NOT_KNOWN.format(program))


def _resource(draft: Draft, given: Options, at: Span) -> bool:
    name, node = given.get("resource", ""), given.get("node") or given.get("host", "")
    promoted = "promoted" in given or "master" in given
    if "lifetime" in given:
        draft.trial.assumed.append(operate.EXPIRES)
    if "cleanup" in given or "refresh" in given:
        operate.clean_up(draft, name, node, at)
    elif not name or ("set-parameter" in given and not given.get("parameter-value")):
        return False
    elif "move" in given:
        operate.move(draft, name, node, at, promoted=promoted, force="force" in given)
    elif "ban" in given:
        operate.ban(draft, name, node, at, promoted=promoted)
    elif "clear" in given:
        operate.clear(draft, name, node, at)
    else:
        kind = next((one for one in ("meta", "utilization") if one in given), "param")
        key = given.get("set-parameter") or given.get("delete-parameter", "")
        value = given["parameter-value"] if "set-parameter" in given else ""
        operate.set_resource(draft, name, kind, key, value, at)
    return True


def _attribute(draft: Draft, given: Options, at: Span) -> bool:
    name, value = given.get("name", ""), given.get("update", "")
    of_node = not {"node", "utilization"}.isdisjoint(given)
    section = given.get("lifetime") or given.get("type") or ("nodes" if of_node else "crm_config")
    # The CIB calculates a value such as `value++`.
    if not name or not (value or "delete" in given) or "++" in value or "+=" in value:
        return False
    if section in ("nodes", "forever"):
        tag = operate.SETS["utilization" if "utilization" in given else "param"]
        operate.set_nodes(draft, given.get("node", "").split(), name, value, at, tag)
    elif section == "crm_config":
        with draft.command(at) as cib:
            top, made = cib.section(section), {"id": "cib-bootstrap-options"}
            having = (
                child
                for child in top.children
                if any(child.get("name") == name for child in child.children)
            )
            around = next(having, None) or cib.find(made["id"])
            around = around or cib.add(top, "cluster_property_set", at, made)
            cib.set_pairs(around, [implied(name, value, at)])
        draft.commit(at)
    else:
        return False
    return True
