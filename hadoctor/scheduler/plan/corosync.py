"""Predicts the steps that roll out a new corosync.conf, and whether quorum holds during them.

`model/reload.py` decides for each edit whether it needs a reload or a restart."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.inputs.language import PCS
from hadoctor.facts import Facts
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.files import Proxmox
from hadoctor.facts.node.network import Sockets
from hadoctor.facts.node.running import QuorumState, RunningMap, in_use
from hadoctor.facts.node.services import Stack
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node
from hadoctor.model.pcs.arguments import Conf, NotUnderstoodError
from hadoctor.model.pcs.catalogue import MisspeltError, handler
from hadoctor.model.pcs.commands import corosync
from hadoctor.model.pcs.load import load
from hadoctor.model.reload import CIPHER, KEY, NODE, Edit, Needs, edits, paired
from hadoctor.scheduler.plan import Current, Outcome
from hadoctor.scheduler.quorum import count_votes
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import Derived, added, copy, origin
from hadoctor.syntax.pcs import commands
from hadoctor.target import Target


def predict(new: Subject, current: Current, rejection: Callable[[bytes, Target], str]) -> Rollout:
    """Returns the plan for changing corosync.conf to `new`, which is a file or a script of pcs commands.

    `rejection` returns why a release of corosync would not accept a file."""
    state = state_of(current)
    if state is None:
        return Rollout(unknown=(f"{current.name} has no readable corosync.conf to compare with",))
    target = state.before.file.target
    plan = Rollout(target.words, state.running)
    source = new.source
    if script := script_of(new):
        source, unknown = applied(script, state.file)
        plan = plan._replace(unknown=unknown)
    if source is None or not (script or new.whole):
        return plan._replace(unknown=("the change is only a part of a corosync.conf",))
    plan = plan._replace(text=source)
    if why := rejection(source.data, target):
        return plan._replace(rejected=why)
    file = Corosync(parse(source, target), target)
    edit_by_key: dict[tuple[str, str], Edit] = {}
    for old in state.configurations:
        for edit in edits(old, file):
            previous = edit_by_key.setdefault((edit.key, edit.node), edit)
            if (edit.needs, edit.fails_reload) > (previous.needs, previous.fails_reload):
                edit_by_key[edit.key, edit.node] = edit
    key = edit_by_key.get(("totem.key", ""))
    if key and key.old and key.new and not key.old.text.strip("*"):
        del edit_by_key[key.key, ""]
        hidden = "whether totem.key changes, as the old one is hidden"
        plan = plan._replace(unknown=(*plan.unknown, hidden))
    if not edit_by_key:
        return plan
    ordered = sorted(
        edit_by_key.values(), key=lambda edit: (edit.new is None, origin(edit.at).start)
    )
    plan = plan._replace(
        edits=tuple(ordered),
        needs=needs_of(ordered),
        steps=tuple(steps(state.before, file, ordered)),
    )
    return plan._replace(notes=tuple(notes(state.before, file, plan, proxmox=state.proxmox)))


# The result of a prediction for corosync.conf.


class Action(Enum):
    COPY_KEY = "copy-key"
    COPY = "copy"
    STOP = "stop"
    RELOAD = "reload"
    RESTART = "restart"
    START = "start"
    STOP_DEVICE = "stop-device"
    START_DEVICE = "start-device"


class Quorum(NamedTuple):
    """The votes at the worst moment of a step."""

    votes: int
    needed: int
    holds: bool
    """Whether the nodes have quorum. A tie breaker can keep it with one vote less than needed."""


class Step(NamedTuple):
    action: Action
    nodes: tuple[str, ...]
    """Empty if the file lists no nodes."""
    quorum: Quorum | None = None


class Note(NamedTuple):
    """A warning or advice about the change."""

    kind: str
    text: str
    """`{}` is replaced by the nodes."""
    nodes: tuple[str, ...] = ()
    disrupts: bool = False


class Rollout(NamedTuple):
    """The edits of a new corosync.conf, and the steps that put them into effect."""

    release: str = ""
    """The release of corosync."""
    running: bool = False
    """Whether the settings of a running daemon were compared, and not only a file."""
    edits: tuple[Edit, ...] = ()
    needs: Needs = Needs.NOTHING
    """What the change as a whole needs to take effect."""
    steps: tuple[Step, ...] = ()
    notes: tuple[Note, ...] = ()
    rejected: str = ""
    """Why corosync does not start with the new file."""
    unknown: tuple[str, ...] = ()
    """What could not be predicted."""
    text: Source | None = None
    """The new file, which pcs commands may have made."""

    @property
    def loses_quorum(self) -> bool:
        return any(step.quorum and not step.quorum.holds for step in self.steps)

    @property
    def outcome(self) -> Outcome:
        if self.rejected:
            return Outcome.REJECTED
        if self.unknown:
            return Outcome.INCOMPLETE
        stops = any(step.action in (Action.STOP, Action.RESTART) for step in self.steps)
        if stops or self.loses_quorum or any(note.disrupts for note in self.notes):
            return Outcome.DISRUPTIVE
        return Outcome.HARMLESS


# The corosync.conf that pcs commands would leave behind. Nothing is run.


def script_of(subject: Subject) -> PacemakerFile | None:
    """Returns the subject's file if it consists of pcs commands."""
    file = subject.facts.get(PacemakerFile) if subject.language == PACEMAKER else None
    return file if isinstance(file, PacemakerFile) and file.notation == PCS else None


def programs(subject: Subject) -> set[str]:
    """Returns the programs whose configuration the pcs commands change; empty for any other input."""
    script = script_of(subject)
    affected = set()
    for command in commands(script.source) if script else ():
        try:
            dispatch = handler(command) if command.program.text == "pcs" else None
        except (MisspeltError, NotUnderstoodError):
            affected.add(PACEMAKER)
            continue
        if dispatch:
            edits_conf = dispatch[0].__module__ == corosync.__name__
            affected.add(COROSYNC if edits_conf else PACEMAKER)
            if dispatch[0] in (corosync.enable_sbd, corosync.disable_sbd):
                affected.add(PACEMAKER)
    return affected


def applied(script: PacemakerFile, file: Corosync) -> tuple[Source, tuple[str, ...]]:
    """Returns the text of corosync.conf after the commands, and why some of them were left out.

    The sections that pcs commands do not edit are copied from `file`, and have no position in the
    script."""
    start = Conf.of(file, Span(script.source, 0, 0))
    loaded = load(script.source, script.targets, start)
    text = loaded.confs[-1].text()
    data = file.source.data
    other_sections = (
        added(f"\n{data[section.start : section.close_end].decode('latin-1')}\n", 0)
        for path in sorted(file.schema.sections - {"totem", "nodelist", "quorum"})
        if "." not in path
        for section in file.sections(path)
    )
    complete = Derived(text, (copy(text, 0, len(text.data)), *other_sections))
    return complete, tuple(
        f"line {origin(skipped.at).line}: {skipped.why}" for skipped in loaded.not_understood
    )


# The settings that corosync uses now, as far as the input shows them.


class State(NamedTuple):
    """The files and running settings of corosync before the change."""

    file: Corosync
    """The file on the first node's disk."""
    configurations: tuple[Corosync, ...]
    """The settings in use on each node that runs corosync; the files if no node does."""
    before: Before
    """The cluster as seen by the node with the most members."""
    running: bool = False
    proxmox: bool = False


def state_of(current: Current) -> State | None:
    """Returns the state of corosync, or None if there is no readable corosync.conf."""
    if current.snapshots is None:
        nodes: list[Facts] = []
        all_facts = [
            subject.facts
            for subject in current.subjects
            if subject.language == COROSYNC and subject.whole
        ]
    else:
        nodes = all_facts = [member.facts for member in current.snapshots.members]
    files = [
        (file, facts) for facts in all_facts if isinstance(file := facts.get(Corosync), Corosync)
    ]
    if not files:
        return None
    proxmox = any(node.get(Proxmox) == Proxmox(present=True) for node in nodes)
    daemons = [
        (
            in_use(file, running, facts.get(Sockets), facts.get(QuorumState)),
            running,
            facts.get(QuorumState),
        )
        for file, facts in files
        if nodes and isinstance(running := facts.get(RunningMap), RunningMap)
    ]
    if not daemons:
        first_file = files[0][0]
        down = sum(
            isinstance(stack := node.get(Stack), Stack) and stack.corosync is None for node in nodes
        )
        # A node that was not asked may well be running.
        stopped = down >= max(1, len(first_file.nodes))
        before = Before(first_file, () if stopped else first_file.nodes, stopped)
        return State(first_file, tuple(file for file, _ in files), before, proxmox=proxmox)
    file, running, quorum = max(daemons, key=lambda daemon: len(daemon[1].joined))
    joined = running.joined
    members = tuple(
        node for node in file.nodes if not joined or node.nodeid is None or node.nodeid in joined
    )
    device_votes = True
    if isinstance(quorum, QuorumState) and quorum.voters:
        device_votes = quorum.total > sum(voter.votes for voter in quorum.voters if voter.nodeid)
    before = Before(file, members, device_votes=device_votes)
    return State(
        files[0][0], tuple(daemon[0] for daemon in daemons), before, running=True, proxmox=proxmox
    )


# The order in which to make a change, and the votes during each step.


class Before(NamedTuple):
    """The cluster before the change."""

    file: Corosync
    members: tuple[Node, ...]
    """The nodes on which corosync runs."""
    stopped: bool = False
    """Whether corosync is known to be stopped on all nodes."""
    device_votes: bool = True
    """Whether the quorum device gives its votes, if there is one."""


def needs_of(changes: Sequence[Edit]) -> Needs:
    """Returns what the edits need together to take effect.

    Without a reload, nodes get new keys, nodes and links only when they restart, and so at different times.
    Such a change needs a full stop."""
    if any(edit.fails_reload for edit in changes) and any(
        edit.needs is Needs.RELOAD and (edit.key in (*CIPHER, *KEY) or edit.key.startswith(NODE))
        for edit in changes
    ):
        return Needs.FULL_STOP
    return max((edit.needs for edit in changes), default=Needs.NOTHING)


def steps(before: Before, new: Corosync, changes: Sequence[Edit]) -> Iterator[Step]:
    """Yields the steps that put the edits into effect, in order."""
    old, needs = before.file, needs_of(changes)
    pairs = paired(old, new)
    staying = [pairs[node] for node in before.members if node in pairs]
    added = [node for node in new.nodes if node not in pairs.values()]
    effective = [edit for edit in changes if edit.needs]
    if new.crypto.on and (not old.crypto.on or any(edit.key in KEY for edit in effective)):
        yield Step(Action.COPY_KEY, _names(new.nodes))
    elif new.crypto.on and added:
        yield Step(Action.COPY_KEY, _names(added))
    copy = Step(Action.COPY, _names(new.nodes))
    if before.stopped or not needs:
        yield copy
        return
    if needs is Needs.FULL_STOP:
        yield Step(Action.STOP, _names(before.members))
        yield copy
        yield Step(Action.START, _names(new.nodes))
        return
    device = before.device_votes and bool(old.votes.device)
    remaining = [node for node in before.members if node in pairs]
    if leaving := [node for node in before.members if node not in pairs]:
        yield Step(Action.STOP, _names(leaving), _quorum(old, old, remaining, device))
    new_device = any(edit.needs is Needs.DEVICE_RESTART for edit in changes)
    if new_device and old.votes.device:
        # The server accepts only nodes that agree on the algorithm and the tie breaker.
        device = False
        yield Step(Action.STOP_DEVICE, _names(remaining), _quorum(old, old, remaining, device))
    yield copy
    reloads = not any(edit.fails_reload for edit in changes)
    if reloads and any(edit.needs <= Needs.DEVICE_RESTART for edit in effective):
        yield Step(Action.RELOAD, _names(staying), _quorum(new, old, staying, device))
    if new_device and new.votes.device:
        device = True
        yield Step(Action.START_DEVICE, _names(staying))
    all_members = [*staying, *added]
    if added:
        yield Step(Action.START, _names(added), _quorum(new, old, all_members, device))
    if needs is Needs.ROLLING_RESTART:
        # The other nodes may have been restarted already, or not yet.
        quorums = (
            _quorum(file, started, [node for node in nodes if node is not down], device)
            for file, started, nodes in (
                (new, new, all_members),
                (new, old, all_members) if reloads else (old, old, remaining),
            )
            for down in nodes
        )
        worst = min(
            filter(None, quorums), key=lambda quorum: (quorum.holds, quorum.votes), default=None
        )
        yield Step(Action.RESTART, _names(staying), worst)


def _names(nodes: Iterable[Node]) -> tuple[str, ...]:
    return tuple(node.label for node in sorted(nodes, key=lambda node: node.position))


def _quorum(
    file: Corosync, started: Corosync, members: Sequence[Node], device: bool
) -> Quorum | None:
    """Returns the quorum of `members`, whose daemons were started with `started` and have reloaded `file`.

    Returns None if there are no votes to count."""
    if not file.votes.counted or not file.nodes:
        return None
    node_votes, device = sum(node.votes for node in members), device and bool(members)
    count = count_votes(file, node_votes, device=device, members=len(members), started=started)
    wins_tie = count.tie_breaker in {node.nodeid for node in members if node.nodeid is not None}
    return Quorum(count.votes, count.needed, count.votes >= count.needed or wins_tie)


# Warnings and advice about a change of corosync.conf.

VERSION = "totem.config_version"


def notes(before: Before, new: Corosync, plan: Rollout, *, proxmox: bool) -> Iterator[Note]:
    yield from _of_version(before.file, new, plan, proxmox)
    if before.stopped:
        yield Note("stopped", "Corosync is not running. It uses the new file when it starts.")
        return
    pairs = paired(before.file, new)
    if absent := [after.label for node, after in pairs.items() if node not in before.members]:
        text = "Not in the cluster now: {}. Copy the file before corosync starts there."
        yield Note("absent", text, tuple(absent))
    for node, after in pairs.items():
        if node.name and node.label != after.label:
            text = (
                "Pacemaker still knows {} by its old name. It must be restarted there,"
                " and constraints and fencing must use the new name."
            )
            yield Note("renamed", text, (after.label,), disrupts=node in before.members)
    if any(edit.fails_reload for edit in plan.edits):
        text = (
            "To change a link without a restart, remove it and add it again, with a reload after"
            " each step. Another link must work meanwhile."
        )
        yield from [Note("link", text)] * (new.transport == "knet")
    if any(edit.key == "totem.cluster_name" for edit in plan.edits):
        text = "DLM and GFS2 use the name of the cluster. With them, stop all nodes instead."
        yield from [Note("cluster-name", text)] * (plan.needs is not Needs.FULL_STOP)
    if plan.loses_quorum and sum(edit.key == NODE for edit in plan.edits) > 1:
        yield Note("one-at-a-time", "Add or remove one node at a time, with a reload for each.")
    if new.votes.wait_for_all and plan.needs >= Needs.ROLLING_RESTART:
        text = "With wait_for_all, a node that starts has no quorum until it has seen all others."
        yield Note("wait-for-all", text)


def _of_version(old: Corosync, new: Corosync, plan: Rollout, proxmox: bool) -> Iterator[Note]:
    before, after = old.number(VERSION) or 0, new.number(VERSION) or 0
    if after > before or not before:
        return
    if proxmox:
        text = f"Proxmox VE applies the file only if config_version is above {before}."
        yield Note("config-version", text)
    elif 0 < after < before:
        text = (
            f"config_version goes down from {before} to {after}: a node that starts with the new"
            " file exits while another one runs with the old number."
        )
        yield Note("config-version", text)
    elif plan.needs:
        text = f"Raise config_version above {before}, so that a node with the old file cannot join."
        yield Note("config-version", text)
