"""The nodes that a pasted text tells about."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple, TypeVar

from hadoctor.collect.bundle.tree import (
    CONF_FILE,
    NOT_COLLECTED,
    Collected,
    File,
    Tree,
    command_name,
)
from hadoctor.collect.inputs import corosync, foreign
from hadoctor.collect.inputs.archive import UnpackError, decompress
from hadoctor.collect.inputs.language import CONF as LANGUAGE_CONF
from hadoctor.collect.inputs.language import (
    CRM,
    PCS,
    PCS_CONFIG,
    SIZE_MAX,
    by_name,
    read_bytes,
    reason,
    too_large,
    too_many_bytes,
)
from hadoctor.collect.inputs.snapshot import (
    CIB,
    CONF,
    HOSTS,
    SBD,
    NodeSnapshot,
    Text,
    installed,
    subjects,
)
from hadoctor.collect.pasted.excerpts import Excerpt, excerpts
from hadoctor.collect.pasted.part import FENCE, Answers, Found, Part, Prompt, prompt
from hadoctor.collect.pasted.part import plain as lines_plain
from hadoctor.collect.pasted.readers import READERS
from hadoctor.collect.pasted.readers.log import logged, pasted_log
from hadoctor.collect.pasted.split import split
from hadoctor.collect.probe.configuration import SBD_PATHS
from hadoctor.collect.probe.log import node_names
from hadoctor.collect.snapshots import Member
from hadoctor.diagnosis import bundles
from hadoctor.diagnosis.bundles import Capture, snapshot, undecided
from hadoctor.diagnosis.history.clocks import stated_names
from hadoctor.engine.corosync_2 import as_corosync_2
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.records import known_host
from hadoctor.facts.node.cluster import ClusterState, NoCluster, plain
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.services import Daemons
from hadoctor.facts.subject import Input, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import Action
from hadoctor.source import Source
from hadoctor.target import DEFAULTS, Targets

Key = TypeVar("Key")
NOT_PASTED = Unknown("not in the pasted text")
UNNAMED = "an unnamed node"
MOST_NODES = 32
"""As many as a cluster can have. Further hosts in a log are left out."""
_OF_CLUSTER: tuple[type, ...] = (ClusterState, FenceHistory)
_PATHS = {CONF: CONF_FILE, HOSTS: "etc/hosts", SBD: SBD_PATHS[0].lstrip("/")}
_CIB = command_name("cibadmin --query"), command_name("cibadmin -Q")


class Told(NamedTuple):
    """What one part says about one node."""

    found: Found
    answers: Answers

    @property
    def node(self) -> str:
        """Its short name, if the text has one."""
        own, prompt = self.answers.node, known_host(self.found.part.node)
        name = prompt if prompt and _is_address(own) else own or prompt
        return name if _is_address(name) else name.partition(".")[0][:64]

    @property
    def offline(self) -> set[str]:
        """If it is a status: the nodes that it cannot be from, and says nothing about."""
        state = self.answers.facts.get(ClusterState)
        nodes = state.nodes if state else ()
        return {node.name.partition(".")[0] for node in nodes if not node.online}

    @property
    def has_cib(self) -> bool:
        return any(command_name(line) in _CIB for line in self.answers.outputs)


def _is_address(name: str) -> bool:
    return bool(re.fullmatch(r"[\d.]{7,15}|[\da-f]{0,4}:[\da-f:]{2,40}", name))


def told(parts: Sequence[Found]) -> list[Told]:
    return [
        Told(part, answers)
        for part in parts
        for answers in ([Answers()] if part.reader.notation else part.reader.read(part.part))
    ]


def by_node(every: Sequence[Told]) -> dict[str, list[Told]]:
    """What has no node belongs to the only one, or else to one without a name."""
    found: dict[str, list[Told]] = {}
    for one in every:
        if one.node in found or len(found) < MOST_NODES:
            found.setdefault(one.node, []).append(one)
    named = [name for name in found if name]
    if named and any(one.offline.issuperset(named) for one in found.get("", ())):
        return found
    if len(named) == 1:
        return {named[0]: list(every)}
    if named and all(map(_is_shared, found.get("", ()))):
        found.pop("", None)
    return found


def _is_shared(one: Told) -> bool:
    """Returns whether it is the same on all nodes."""
    return bool(one.found.reader.notation) or one.has_cib or ClusterState in one.answers.facts


def members(
    every: Sequence[Told], targets: Callable[[Targets], Targets], now: float
) -> Iterator[Member]:
    """`targets`: the releases to judge for, given those that the text shows."""
    nodes = by_node(every)
    shared = [one for one in every if _is_shared(one)]
    latest = max(one.answers.taken for one in every) or now
    for name, own in nodes.items():
        mine = set(map(id, own))
        others = [
            _for_others(one) for one in shared if id(one) not in mine and name not in one.offline
        ]
        configurations = {
            **excerpts([one.found for one in others]),
            **excerpts([one.found for one in own]),
        }
        taken = max(one.answers.taken for one in own) or latest
        collected = _collected(name, [*others, *own], configurations, taken)
        # With several nodes, each finding begins with its own. Otherwise its message names it.
        saved = (name or UNNAMED) if len(nodes) > 1 else ""
        node = _snapshot(collected, [*others, *own], configurations, "" if saved else name)
        found = _member(node, saved, configurations, targets(installed(node)))
        codes = dict.fromkeys((*undecided(collected), "names"), NOT_PASTED.why)
        yield found._replace(undecided=codes)


def logs(every: Sequence[Told], now: float) -> Iterator[NodeLog]:
    for name, own in by_node(every).items():
        if text := "".join(one.answers.log for one in own):
            yield logged(name or UNNAMED, text, max(one.answers.taken for one in every) or now)


def _for_others(one: Told) -> Told:
    facts = {kind: one.answers.facts[kind] for kind in _OF_CLUSTER if kind in one.answers.facts}
    outputs = one.answers.outputs if one.has_cib else {}
    return one._replace(answers=Answers(outputs=outputs, facts=facts))


def _collected(
    name: str, every: Sequence[Told], configurations: Mapping[str, Excerpt], taken: float
) -> Collected:
    answers = [one.answers for one in every]
    files = {
        path.lstrip("/"): File(text.encode())
        for answer in answers
        for path, text in answer.files.items()
    }
    for notation, one in configurations.items():
        if notation in _PATHS and one.whole:
            files[_PATHS[notation]] = File(one.data)
    outputs = {
        command_name(line): text for answer in answers for line, text in answer.outputs.items()
    }
    log = "".join(answer.log for answer in answers)
    return Collected(name, "pasted text", taken, 0, Tree(files), outputs, log)


def _snapshot(
    node: Collected, every: Sequence[Told], configurations: Mapping[str, Excerpt], called: str
) -> NodeSnapshot:
    """Configurations are named after the pasted file, whose line numbers they have."""
    log = pasted_log(node.journal, node.taken, called) if node.journal else None
    found = snapshot(node, log.events if log else ())
    facts: dict[type, Any] = {}
    for kind, fact in (pair for one in every for pair in one.answers.facts.items()):
        # Some tools are asked once for each unit or disk.
        adds = kind in facts and hasattr(kind, "merged")
        facts[kind] = facts[kind].merged(fact) if adds else fact
    if log:
        running = facts.get(RunningMap, found.facts.get(RunningMap))
        facts[Log] = log._replace(names=_names(node, configurations.get(CONF), running))
    if log and any(complaint.kind == "shared-memory-full" for complaint in log.complaints):
        # Then the tools cannot connect to a daemon that runs, either.
        facts.pop(NoCluster, None)
        if Daemons in facts:
            facts[Daemons] = facts[Daemons]._replace(unreachable=())
    texts = dict(found.texts)
    for name, one in configurations.items():
        if name in _PATHS and one.whole:
            texts[name] = Text(one.path, one.data)
    cib = texts[CIB]
    if isinstance(cib, Text):
        if isinstance(state := found.facts.get(ClusterState), ClusterState):
            facts.setdefault(ClusterState, simulated(cib.data, state))
        for path, _, part, _ in (one.found for one in every if one.has_cib):
            above = 0 if cib.data.startswith(b"<?") else part.line - 1
            texts[CIB] = Text(path, b"\n" * above + cib.data)
    elif other := _of_pacemaker(configurations):
        texts[CIB] = Text(other.path, other.data)
    return found._replace(texts=_reworded(texts), facts=_reworded({**found.facts, **facts}))


def _names(node: Collected, conf: Excerpt | None, running: object) -> dict[str, str]:
    """Of the nodes, by ID: from Pacemaker's lines, corosync.conf or the running daemon."""
    nodes = running.nodes if isinstance(running, RunningMap) else ()
    file = conf and corosync.subject(Source(conf.path, conf.data), DEFAULTS.corosync)
    return {
        **stated_names([logged(node.name, node.journal, node.taken)]),
        **(node_names(file.facts.get(Corosync)) if isinstance(file, Subject) else {}),
        **{str(node.nodeid): node.name for node in nodes if node.nodeid},
    }


def _of_pacemaker(configurations: Mapping[str, Excerpt]) -> Excerpt | None:
    return next((configurations[n] for n in (CRM, PCS_CONFIG, PCS) if n in configurations), None)


def _reworded(known: Mapping[Key, Any]) -> dict[Key, Any]:
    return {key: NOT_PASTED if one is NOT_COLLECTED else one for key, one in known.items()}


def _member(
    node: NodeSnapshot, saved: str, configurations: Mapping[str, Excerpt], targets: Targets
) -> Member:
    conf, pacemaker = configurations.get(CONF), _of_pacemaker(configurations)
    apart = []
    if conf:
        source = Source(f"{saved}:{conf.path}" if saved else conf.path, conf.data)
        older = as_corosync_2(corosync.subject(source, targets.corosync), targets)
        targets = (older and older.targets) or targets
        # The rules about the node would take an excerpt for the whole file.
        if not conf.whole:
            one = conf.read(source, targets)
            apart.append(one._replace(saved=saved) if isinstance(one, Subject) else one)
    in_use = pacemaker and node.texts[CIB] == Text(pacemaker.path, pacemaker.data)
    readers = {CIB: pacemaker.read} if pacemaker and in_use else {}
    return Member(saved or node.name, (*apart, *subjects(node, targets, saved, readers)), targets)


# The state in a CIB according to Pacemaker itself, where that is installed.

LIMIT = 10.0


def simulated(cib: bytes, own: ClusterState) -> ClusterState:
    """`own`: our reading of the same CIB. It has the failures and options, and is all that there is if
    crm_simulate is missing or rejects the CIB."""
    if (found := _asked(cib)) is None:
        return own
    state, actions = found
    # The scheduler saves its input before it acts, so these are not stuck.
    next_ = (plain(action.resource) for action in actions if action.task in ("start", "promote"))
    pending = tuple(dict.fromkeys((*own.pending, *next_)))
    return own._replace(nodes=state.nodes, resources=state.resources, pending=pending)


@lru_cache(maxsize=1)
def _asked(cib: bytes) -> tuple[ClusterState, tuple[Action, ...]] | None:
    """All nodes of a text usually share one CIB."""
    try:
        with Scheduler(LIMIT) as scheduler:
            return scheduler.now(cib)
    except SchedulerError:
        return None


# What is given to `diagnose`: bundles and saved facts, or else any text.

STDIN = "<stdin>"
NOTHING = (
    "no status output, log lines or configuration of a cluster, and not a support bundle;"
    " paste the output of 'pcs status --full' or 'crm status',"
    " and of 'journalctl -u corosync -u pacemaker -n 200'"
)
ONLY_COMMANDS = (
    "commands, but no output to diagnose; 'hadoctor plan FILE' shows what they would do to a cluster,"
    " and 'hadoctor check FILE' finds mistakes in them"
)
MOST_FILES = 200
_CHANGE = re.compile(
    r"(?:pcs(?: -f \S+)?|crm) (?:resource|stonith|constraint|property|node|configure)"
    r" (?!status|show|config|list)\w"
)


class Given(NamedTuple):
    captures: Sequence[Capture]
    parts: Sequence[Told]
    unreadable: Sequence[Input]


def read(paths: Sequence[str], stdin: bytes) -> Given:
    """Next to a bundle, other files are not read: they may be from any time."""
    inputs = [
        one
        for path in paths
        for one in (
            [Input(path, "unknown", bundles.NO_BUNDLE)] if path == "-" else bundles.read(path)
        )
    ]
    unreadable = [one for one in inputs if isinstance(one, Input)]
    if captures := [one for one in inputs if isinstance(one, Capture)]:
        return Given(captures, (), unreadable)
    found: list[Told | Input] = []
    for one in unreadable:
        if one.error != bundles.NO_BUNDLE:
            found.append(one)
        elif one.path == "-":
            found += _of_file(STDIN, stdin)
        elif os.path.isdir(one.path):
            found += _of_folder(one.path)
        else:
            found += _of_file(one.path, read_bytes(one.path))
    parts = [one for one in found if isinstance(one, Told)]
    return Given((), parts, [one for one in found if isinstance(one, Input)])


def parts_of(path: str, data: bytes) -> list[Found]:
    return [Found(path, reader, part) for reader, part in split(lines_plain(data))]


def _of_folder(folder: str) -> Sequence[Told | Input]:
    """Its own files, without those that are something else."""
    try:
        paths = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return [Input(folder, "unknown", reason(error))]
    paths = [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]
    if len(paths) > MOST_FILES or sum(map(os.path.getsize, paths)) > SIZE_MAX:
        return [Input(folder, "unknown", "not a support bundle, and too large; name the files")]
    found = (one for path in paths for one in _of_file(path, read_bytes(path)))
    known: list[Told | Input] = [one for one in found if isinstance(one, Told)]
    return known or [Input(folder, "unknown", NOTHING)]


def _of_file(path: str, data: bytes | Input) -> Sequence[Told | Input]:
    if isinstance(data, Input):
        return [data]
    try:
        if len(data) > SIZE_MAX:
            raise UnpackError(too_many_bytes(data))
        data = decompress(data, SIZE_MAX) if foreign.is_packed(data[:8]) else data
    except UnpackError as error:
        return [Input(path, "unknown", str(error))]
    if foreign.binary(data):
        return [Input(path, "unknown", NOTHING)]
    if why := too_large("", data):
        return [Input(path, "unknown", why)]
    named = by_name(os.path.basename(path))
    if named in (LANGUAGE_CONF, CRM):
        reader = next(reader for reader in READERS if reader.notation == named)
        return told([Found(path, reader, Part(data.decode(errors="surrogateescape")), file=True)])
    known: Sequence[Told | Input] = told(parts_of(path, data))
    return known or [Input(path, "unknown", ONLY_COMMANDS if _only_commands(data) else NOTHING)]


def _only_commands(data: bytes) -> bool:
    """Returns whether a text is just crm or pcs commands, of which one changes something."""
    lines = "\n".join(lines_plain(data)).replace("\\\n", " ").split("\n")
    typed = [prompt(line, lambda _: False) or line for line in lines]
    commands = [one.command for one in typed if isinstance(one, Prompt)]
    rest = (one for one in typed if isinstance(one, str) and one not in ("", FENCE))
    return any(map(_CHANGE.match, commands)) and all(one.startswith("#") for one in rest)
