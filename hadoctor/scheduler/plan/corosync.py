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
from hadoctor.facts.node.running import QuorumState, RunningMap, running_configuration
from hadoctor.facts.node.services import Stack
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject
from hadoctor.model.corosync import Corosync, count_votes
from hadoctor.model.links import NodelistNode
from hadoctor.model.pcs.arguments import CorosyncConf, NotUnderstoodError
from hadoctor.model.pcs.catalogue import find_handler
from hadoctor.model.pcs.commands import corosync
from hadoctor.model.pcs.load import load
from hadoctor.model.refusal import RefusalTopic
from hadoctor.model.reload import (
    AUTHKEY_OPTIONS,
    CIPHER_OPTIONS,
    NODE_PATH,
    CorosyncChange,
    Requires,
    find_changes,
    match_nodes,
)
from hadoctor.scheduler.plan import CurrentConfiguration, PlanOutcome
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import DerivedSource, added_piece, copied_piece, original_span
from hadoctor.syntax.pcs import parse_commands
from hadoctor.target import Target


def predict(
    new: Subject, current: CurrentConfiguration, rejection: Callable[[bytes, Target], str]
) -> CorosyncPlan:
    """Returns the plan for changing corosync.conf to `new`, which is a file or a script of pcs commands.

    `rejection` returns why a release of corosync would not accept a file."""
    state = read_corosync_state(current)
    if state is None:
        return CorosyncPlan(
            unknown=(f"{current.name} has no readable corosync.conf to compare with",)
        )
    target = state.before.file.target
    plan = CorosyncPlan(target.words, state.running)
    source = new.source
    if script := pcs_script(new):
        source, unknown = apply_script(script, state.file)
        plan = plan._replace(unknown=unknown)
    if source is None or not (script or new.is_whole_configuration):
        return plan._replace(unknown=("the change is only a part of a corosync.conf",))
    plan = plan._replace(text=source)
    if why := rejection(source.data, target):
        return plan._replace(rejected=why)
    new_file = Corosync(parse(source, target), target)
    edit_by_key: dict[tuple[str, str], CorosyncChange] = {}
    for old in state.configurations:
        for edit in find_changes(old, new_file):
            previous = edit_by_key.setdefault((edit.key, edit.node), edit)
            # The nodes may have different settings now. Keep the edit that is hardest to apply.
            if (edit.required_action, edit.fails_reload) > (
                previous.required_action,
                previous.fails_reload,
            ):
                edit_by_key[edit.key, edit.node] = edit
    key_edit = edit_by_key.get(("totem.key", ""))
    # The input shows the old key as asterisks, which differ from any new key.
    if key_edit and key_edit.old and key_edit.new and not key_edit.old.text.strip("*"):
        del edit_by_key[key_edit.key, ""]
        hidden = "whether totem.key changes, as the old one is hidden"
        plan = plan._replace(unknown=(*plan.unknown, hidden))
    if not edit_by_key:
        return plan
    ordered = sorted(
        edit_by_key.values(), key=lambda edit: (edit.new is None, original_span(edit.at).start)
    )
    plan = plan._replace(
        edits=tuple(ordered),
        required_action=combined_action(ordered),
        steps=tuple(plan_steps(state.before, new_file, ordered)),
    )
    return plan._replace(
        notes=tuple(plan_notes(state.before, new_file, plan, proxmox=state.proxmox))
    )


class CorosyncAction(Enum):
    """What the administrator does in one step of the rollout."""

    COPY_KEY = "copy-key"
    COPY = "copy"
    STOP = "stop"
    RELOAD = "reload"
    RESTART = "restart"
    START = "start"
    STOP_DEVICE = "stop-device"
    START_DEVICE = "start-device"


class StepQuorum(NamedTuple):
    """The votes at the worst moment of a step."""

    votes: int
    needed: int
    """The votes that quorum requires."""
    holds: bool
    """Whether the nodes have quorum. A tie breaker can keep it with one vote less than needed."""


class CorosyncStep(NamedTuple):
    """One step of the rollout, and the nodes on which it is done."""

    action: CorosyncAction
    nodes: tuple[str, ...]
    """Empty if the file lists no nodes."""
    quorum: StepQuorum | None = None
    """None if the votes are not counted for this step."""


class CorosyncNote(NamedTuple):
    """A warning or advice about the change."""

    kind: str
    """A fixed word for programs, such as `config-version`."""
    text: str
    """`{}` is replaced by the nodes."""
    nodes: tuple[str, ...] = ()
    disrupts: bool = False
    """Whether the note alone makes the change disruptive."""


class CorosyncPlan(NamedTuple):
    """The edits of a new corosync.conf, and the steps that put them into effect."""

    release: str = ""
    """The release of corosync."""
    running: bool = False
    """Whether the settings of a running daemon were compared, and not only a file."""
    edits: tuple[CorosyncChange, ...] = ()
    required_action: Requires = Requires.NOTHING
    """What the change as a whole needs to take effect."""
    steps: tuple[CorosyncStep, ...] = ()
    notes: tuple[CorosyncNote, ...] = ()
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
    def outcome(self) -> PlanOutcome:
        if self.rejected:
            return PlanOutcome.REJECTED
        if self.unknown:
            return PlanOutcome.INCOMPLETE
        stops = any(
            step.action in (CorosyncAction.STOP, CorosyncAction.RESTART) for step in self.steps
        )
        if stops or self.loses_quorum or any(note.disrupts for note in self.notes):
            return PlanOutcome.DISRUPTIVE
        return PlanOutcome.HARMLESS


def pcs_script(subject: Subject) -> PacemakerFile | None:
    """Returns the subject's file if it consists of pcs commands."""
    file = subject.facts.get(PacemakerFile) if subject.scope == PACEMAKER else None
    return file if isinstance(file, PacemakerFile) and file.notation == PCS else None


def affected_programs(subject: Subject) -> set[str]:
    """Returns the programs whose configuration the pcs commands change; empty for any other input."""
    script = pcs_script(subject)
    if not script:
        return set()
    affected = set()
    for command in parse_commands(script.source):
        try:
            dispatch = find_handler(command) if command.program.text == "pcs" else None
        except NotUnderstoodError:
            affected.add(PACEMAKER)
            continue
        if dispatch:
            handler = dispatch[0]
            # The module `corosync` has the handlers that edit corosync.conf.
            edits_conf = handler.__module__ == corosync.__name__
            affected.add(COROSYNC if edits_conf else PACEMAKER)
            if handler in (corosync.enable_sbd, corosync.disable_sbd):
                affected.add(PACEMAKER)
    return affected


def apply_script(script: PacemakerFile, file: Corosync) -> tuple[Source, tuple[str, ...]]:
    """Returns the text of corosync.conf after the commands, and why some of them were left out.

    The sections that pcs commands do not edit are copied from `file`, and have no position in the
    script."""
    start = CorosyncConf.of(file, Span(script.source, 0, 0))
    loaded = load(script.source, script.targets, start)
    text = loaded.corosync_confs[-1].text()
    data = file.source.data
    other_sections = (
        added_piece(f"\n{data[section.start : section.close_end].decode('latin-1')}\n", 0)
        for path in sorted(file.schema.sections - {"totem", "nodelist", "quorum"})
        if "." not in path
        for section in file.sections(path)
    )
    complete = DerivedSource(text, (copied_piece(text, 0, len(text.data)), *other_sections))
    left_out = (
        *((skipped.at, skipped.why) for skipped in loaded.not_understood),
        *(
            (error.at, error.text)
            for error in loaded.refusals
            if error.topic is RefusalTopic.SYNTAX
        ),
    )
    return complete, tuple(f"line {original_span(at).line}: {why}" for at, why in left_out)


class CorosyncState(NamedTuple):
    """The files and running settings of corosync before the change."""

    file: Corosync
    """The file on the first node's disk."""
    configurations: tuple[Corosync, ...]
    """The settings in use on each node that runs corosync; the files if no node does."""
    before: ClusterBeforeChange
    """The cluster as seen by the node with the most members."""
    running: bool = False
    """Whether `configurations` come from running daemons, and not from files."""
    proxmox: bool = False
    """Whether any node runs Proxmox VE."""


def read_corosync_state(current: CurrentConfiguration) -> CorosyncState | None:
    """Returns the state of corosync, or None if there is no readable corosync.conf."""
    if current.snapshots is None:
        nodes: list[Facts] = []
        all_facts = [
            subject.facts
            for subject in current.subjects
            if subject.scope == COROSYNC and subject.is_whole_configuration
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
            running_configuration(file, running, facts.get(Sockets), facts.get(QuorumState)),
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
        # A node that was not asked may well be running, so the cluster counts as stopped only if as many
        # nodes were seen without corosync as the file lists.
        stopped = down >= max(1, len(first_file.nodes))
        before = ClusterBeforeChange(first_file, () if stopped else first_file.nodes, stopped)
        return CorosyncState(first_file, tuple(file for file, _ in files), before, proxmox=proxmox)
    # Each daemon is (configuration, cmap, quorum state). Take the one that sees the most members.
    file, running, quorum = max(daemons, key=lambda daemon: len(daemon[1].member_ids))
    joined = running.member_ids
    members = tuple(
        node for node in file.nodes if not joined or node.nodeid is None or node.nodeid in joined
    )
    device_votes = True
    if isinstance(quorum, QuorumState) and quorum.voters:
        # The voter with the id 0 is the quorum device. It votes if the total exceeds the nodes' votes.
        device_votes = quorum.total > sum(voter.votes for voter in quorum.voters if voter.nodeid)
    before = ClusterBeforeChange(file, members, device_votes=device_votes)
    return CorosyncState(
        files[0][0], tuple(daemon[0] for daemon in daemons), before, running=True, proxmox=proxmox
    )


class ClusterBeforeChange(NamedTuple):
    """The cluster before the change."""

    file: Corosync
    members: tuple[NodelistNode, ...]
    """The nodes on which corosync runs."""
    stopped: bool = False
    """Whether corosync is known to be stopped on all nodes."""
    device_votes: bool = True
    """Whether the quorum device gives its votes, if there is one."""


def combined_action(changes: Sequence[CorosyncChange]) -> Requires:
    """Returns the action that puts all edits into effect: nothing, a reload, restarts or a full stop.

    If one edit makes corosync reject the reload, the nodes get new keys, nodes and links only when they
    restart, and so at different times. Such a change needs a full stop."""
    if any(edit.fails_reload for edit in changes) and any(
        edit.required_action is Requires.RELOAD
        and (edit.key in (*CIPHER_OPTIONS, *AUTHKEY_OPTIONS) or edit.key.startswith(NODE_PATH))
        for edit in changes
    ):
        return Requires.FULL_STOP
    return max((edit.required_action for edit in changes), default=Requires.NOTHING)


def plan_steps(
    before: ClusterBeforeChange, new: Corosync, changes: Sequence[CorosyncChange]
) -> Iterator[CorosyncStep]:
    """Yields the steps that put the edits into effect, in order."""
    old, required_action = before.file, combined_action(changes)
    pairs = match_nodes(old, new)
    # The members that stay in the cluster have entries in both files: `staying_new` and `staying_old`.
    staying_new = [pairs[node] for node in before.members if node in pairs]
    added = [node for node in new.nodes if node not in pairs.values()]
    effective = [edit for edit in changes if edit.required_action]
    if new.crypto.is_enabled and (
        not old.crypto.is_enabled or any(edit.key in AUTHKEY_OPTIONS for edit in effective)
    ):
        yield CorosyncStep(CorosyncAction.COPY_KEY, _node_names(new.nodes))
    elif new.crypto.is_enabled and added:
        yield CorosyncStep(CorosyncAction.COPY_KEY, _node_names(added))
    copy = CorosyncStep(CorosyncAction.COPY, _node_names(new.nodes))
    if before.stopped or not required_action:
        yield copy
        return
    if required_action is Requires.FULL_STOP:
        yield CorosyncStep(CorosyncAction.STOP, _node_names(before.members))
        yield copy
        yield CorosyncStep(CorosyncAction.START, _node_names(new.nodes))
        return
    device_votes = before.device_votes and bool(old.votes.device)
    staying_old = [node for node in before.members if node in pairs]
    if leaving := [node for node in before.members if node not in pairs]:
        yield CorosyncStep(
            CorosyncAction.STOP,
            _node_names(leaving),
            _step_quorum(old, old, staying_old, device_votes),
        )
    restarts_device = any(edit.required_action is Requires.DEVICE_RESTART for edit in changes)
    if restarts_device and old.votes.device:
        # corosync-qnetd accepts only nodes that agree on the algorithm and the tie breaker. So
        # corosync-qdevice stops on all nodes before it starts anywhere with the new settings.
        device_votes = False
        yield CorosyncStep(
            CorosyncAction.STOP_DEVICE,
            _node_names(staying_old),
            _step_quorum(old, old, staying_old, device_votes),
        )
    yield copy
    reloads = not any(edit.fails_reload for edit in changes)
    if reloads and any(edit.required_action <= Requires.DEVICE_RESTART for edit in effective):
        yield CorosyncStep(
            CorosyncAction.RELOAD,
            _node_names(staying_new),
            _step_quorum(new, old, staying_new, device_votes),
        )
    if restarts_device and new.votes.device:
        device_votes = True
        yield CorosyncStep(CorosyncAction.START_DEVICE, _node_names(staying_new))
    all_members = [*staying_new, *added]
    if added:
        yield CorosyncStep(
            CorosyncAction.START,
            _node_names(added),
            _step_quorum(new, old, all_members, device_votes),
        )
    if required_action is Requires.ROLLING_RESTART:
        # While one node is down, the others may have been restarted already, or not yet. Count the votes
        # for both cases and for each node, and keep the worst result.
        quorums = (
            _step_quorum(file, started, [node for node in nodes if node is not down], device_votes)
            for file, started, nodes in (
                (new, new, all_members),
                (new, old, all_members) if reloads else (old, old, staying_old),
            )
            for down in nodes
        )
        worst = min(
            filter(None, quorums), key=lambda quorum: (quorum.holds, quorum.votes), default=None
        )
        yield CorosyncStep(CorosyncAction.RESTART, _node_names(staying_new), worst)


def _node_names(nodes: Iterable[NodelistNode]) -> tuple[str, ...]:
    return tuple(node.label for node in sorted(nodes, key=lambda node: node.position))


def _step_quorum(
    file: Corosync, started_with: Corosync, members: Sequence[NodelistNode], device_votes: bool
) -> StepQuorum | None:
    """Returns the quorum of `members`, whose daemons have reloaded `file` since their start.

    Returns None if there are no votes to count."""
    if not file.votes.uses_votequorum or not file.nodes:
        return None
    node_votes, device_votes = sum(node.votes for node in members), device_votes and bool(members)
    count = count_votes(
        file,
        node_votes,
        has_device_vote=device_votes,
        members=len(members),
        started_with=started_with,
    )
    wins_tie = count.tie_breaker in {node.nodeid for node in members if node.nodeid is not None}
    return StepQuorum(count.votes, count.needed, count.votes >= count.needed or wins_tie)


CONFIG_VERSION = "totem.config_version"


def plan_notes(
    before: ClusterBeforeChange, new: Corosync, plan: CorosyncPlan, *, proxmox: bool
) -> Iterator[CorosyncNote]:
    yield from _config_version_notes(before.file, new, plan, proxmox)
    if before.stopped:
        yield CorosyncNote(
            "stopped", "Corosync is not running. It uses the new file when it starts."
        )
        return
    new_by_old = match_nodes(before.file, new)
    if absent := [after.label for node, after in new_by_old.items() if node not in before.members]:
        text = "Not in the cluster now: {}. Copy the file before corosync starts there."
        yield CorosyncNote("absent", text, tuple(absent))
    for node, after in new_by_old.items():
        if node.name and node.label != after.label:
            text = (
                "Pacemaker still knows {} by its old name. It must be restarted there,"
                " and constraints and fencing must use the new name."
            )
            yield CorosyncNote("renamed", text, (after.label,), disrupts=node in before.members)
    if new.transport == "knet" and any(edit.fails_reload for edit in plan.edits):
        text = (
            "To change a link without a restart, remove it and add it again, with a reload after"
            " each step. Another link must work meanwhile."
        )
        yield CorosyncNote("link", text)
    renames_cluster = any(edit.key == "totem.cluster_name" for edit in plan.edits)
    if renames_cluster and plan.required_action is not Requires.FULL_STOP:
        text = "DLM and GFS2 use the name of the cluster. With them, stop all nodes instead."
        yield CorosyncNote("cluster-name", text)
    if plan.loses_quorum and sum(edit.key == NODE_PATH for edit in plan.edits) > 1:
        yield CorosyncNote(
            "one-at-a-time", "Add or remove one node at a time, with a reload for each."
        )
    if new.votes.wait_for_all and plan.required_action >= Requires.ROLLING_RESTART:
        text = "With wait_for_all, a node that starts has no quorum until it has seen all others."
        yield CorosyncNote("wait-for-all", text)


def _config_version_notes(
    old: Corosync, new: Corosync, plan: CorosyncPlan, proxmox: bool
) -> Iterator[CorosyncNote]:
    """Yields a note if the old file has a `config_version` that the new one should have raised."""
    before, after = old.number(CONFIG_VERSION) or 0, new.number(CONFIG_VERSION) or 0
    if after > before or not before:
        return
    if proxmox:
        text = f"Proxmox VE applies the file only if config_version is above {before}."
        yield CorosyncNote("config-version", text)
    elif 0 < after < before:
        text = (
            f"config_version goes down from {before} to {after}: a node that starts with the new"
            " file exits while another one runs with the old number."
        )
        yield CorosyncNote("config-version", text)
    elif plan.required_action:
        text = f"Raise config_version above {before}, so that a node with the old file cannot join."
        yield CorosyncNote("config-version", text)
