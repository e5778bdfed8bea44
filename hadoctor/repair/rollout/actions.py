"""A change on several nodes (a rollout), as data. A procedure prints it, and `run.py` carries it out.

Nodes have their names from the nodelist. An action that contains others, such as `OnStandby`, runs them
and then restores the state that it found."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from enum import Enum
from itertools import count
from typing import NamedTuple

from hadoctor.command import is_host, sh
from hadoctor.facts.serialize import load
from hadoctor.facts.stored_names import stored_as, stored_fields
from hadoctor.facts.wire import decode, encode
from hadoctor.model.distributions import settings_files
from hadoctor.repair.rollout.store import RUN_ID
from hadoctor.repair.step import FILE_ARG, Access, Argv, Disruption
from hadoctor.util.formats import ROLLOUT
from hadoctor.util.secrets import Masks

CONF = "/etc/corosync/corosync.conf"
SBD_DROP_IN = "/etc/systemd/system/sbd.service.d/zz-hadoctor.conf"
"""The drop-in for sbd's start timeout. Its name sorts after crmsh's sbd_delay_start.conf."""


class Need(Enum):
    MEMBERS = "they are members of one cluster"
    DOWN = "corosync runs on none of them"
    OUTSIDE = "no other node is in one membership with them"


class Require(NamedTuple):
    """A requirement on the membership of nodes. If it does not hold, the rollout does not apply."""

    need: Need
    nodes: tuple[str, ...]


class Expect(NamedTuple):
    """A requirement: on each node, a command that changes nothing succeeds and prints this text."""

    nodes: tuple[str, ...]
    command: Argv
    text: str = ""


class TextEdit(NamedTuple):
    """Replaces a file's text `before` (None if the file must be missing) with `after`. If the two are equal,
    the file is only compared with them."""

    before: bytes | None
    after: bytes


class PeerCopy(NamedTuple):
    """The file of the first source node that runs corosync and whose copy differs. There must be one."""

    sources: tuple[str, ...]


class NewKey(NamedTuple):
    """A random key, which is made on one node and only travels from node to node."""

    maker: str


class Install(NamedTuple):
    """Replaces a file on some nodes, but only after `check` has accepted it on each."""

    nodes: tuple[str, ...]
    path: str
    content: TextEdit | PeerCopy | NewKey
    check: Argv = ()
    """The command that checks the new version, with `step.FILE_ARG` in place of the path."""
    access: Access = Access(0o644)

    @property
    def keeps_text(self) -> bool:
        return isinstance(self.content, TextEdit) and self.content.before == self.content.after

    @property
    def only_compares(self) -> bool:
        return self.keeps_text and not self.check


class Reload(NamedTuple):
    """Makes corosync read its files again on all members."""

    node: str


class Start(NamedTuple):
    nodes: tuple[str, ...]
    units: tuple[str, ...]


class SetProperty(NamedTuple):
    """Sets a cluster property. An empty value deletes it."""

    name: str
    value: str


class Execute(NamedTuple):
    """A command on each of some nodes. It can be repeated, and so can its undo."""

    nodes: tuple[str, ...]
    do: Argv
    undo: Argv = ()


class InMaintenance(NamedTuple):
    actions: tuple[Action, ...]


class OnStandby(NamedTuple):
    """Runs actions after the resources have left the node."""

    node: str
    actions: tuple[Action, ...]


class WhileStopped(NamedTuple):
    """Stops units in reverse order, and starts them again. Without actions, it is a restart."""

    nodes: tuple[str, ...]
    units: tuple[str, ...]
    actions: tuple[Action, ...] = ()


Action = (
    Require
    | Expect
    | Install
    | Reload
    | Start
    | SetProperty
    | Execute
    | InMaintenance
    | OnStandby
    | WhileStopped
)


class Rollout(NamedTuple):
    nodes: tuple[str, ...]
    """All nodes of the cluster. Nodes are sorted, so that each node plans the same rollout."""
    actions: tuple[Action, ...]
    disruption: Disruption


def flatten(actions: Iterable[Action]) -> Iterator[Action]:
    for action in actions:
        yield action
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            yield from flatten(action.actions)


class Task(NamedTuple):
    """An action with its number in the record of a run. `inner` has the actions that it contains."""

    number: int
    action: Action
    inner: tuple[Task, ...] = ()


def tasks_of(rollout: Rollout) -> tuple[Task, ...]:
    numbers = count()

    def numbered(action: Action) -> Task:
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            return Task(next(numbers), action, tuple(map(numbered, action.actions)))
        return Task(next(numbers), action)

    return tuple(map(numbered, rollout.actions))


def all_tasks(tasks: Iterable[Task]) -> Iterator[Task]:
    for task in tasks:
        yield task
        yield from all_tasks(task.inner)


def without_tasks(tasks: Iterable[Task], numbers: Collection[int]) -> tuple[Task, ...]:
    kept = (task for task in tasks if task.number not in numbers)
    return tuple(task._replace(inner=without_tasks(task.inner, numbers)) for task in kept)


def reverse_tasks(
    tasks: Iterable[Task], begun: Collection[int], *, changed: bool = False
) -> tuple[Task, ...]:
    """Returns the begun tasks in the order for an undo, in which the caller reverses each change.

    A reload or restart must still come after the files that it activates, and is left out if there are none.
    `changed` says whether such files were installed before these tasks. Starts are not undone."""
    groups: list[_UndoGroup] = []
    files: _UndoGroup | None = None  # the latest group of files
    for task in (task for task in tasks if task.number in begun):
        action = task.action
        awaits_restart = files is not None and not files.activations
        if isinstance(action, Install):
            if action.keeps_text:
                continue
            if files is None or not awaits_restart:
                files = _UndoGroup([], [])
                groups.append(files)
            files.changes.append(task)
        elif isinstance(action, SetProperty) or _has_inverse(action):
            # This change takes effect at once, so it counts as earlier than files that await a restart.
            groups.insert(len(groups) - awaits_restart, _UndoGroup([task], []))
        else:
            needed = changed or files is not None
            inner = reverse_tasks(task.inner, begun, changed=needed)
            if inner or (needed and (_reloads(action) or isinstance(action, WhileStopped))):
                if files is None:
                    groups.append(_UndoGroup([], []))
                (files or groups[-1]).activations.append(task._replace(inner=inner))
    return tuple(task for group in reversed(groups) for task in group.backwards())


def _has_inverse(action: Action) -> bool:
    return isinstance(action, Execute) and action.undo not in ((), action.do)


def _reloads(action: Action) -> bool:
    # A command that is its own undo, such as `systemctl daemon-reload`, only activates files.
    return isinstance(action, Reload) or (isinstance(action, Execute) and action.undo == action.do)


class _UndoGroup(NamedTuple):
    changes: list[Task]
    activations: list[Task]  # the reloads and restarts that make the changes take effect

    def backwards(self) -> list[Task]:
        """Returns the undo order. The node restarted last comes first: it may be the one that is down."""
        last = sorted(self.activations, key=lambda task: (not _reloads(task.action), -task.number))
        return self.changes[::-1] + last


COROSYNC, DEVICE, PACEMAKER = UNITS = ("corosync", "corosync-qdevice", "pacemaker")
TEXT_FILES = (CONF, *settings_files("sbd"), SBD_DROP_IN)
_KEY_PATH = re.compile(r"/etc/corosync/[\w.-]*key[\w.-]*", re.ASCII)
_CHECKS = (
    (),
    ("corosync", "-t", "-c", FILE_ARG),
    ("env", f"COROSYNC_MAIN_CONFIG_FILE={FILE_ARG}", "corosync", "-t"),
)
_PROPERTY = r"(?:stonith|fencing)-(?:watchdog-)?timeout|dc-deadtime"
_VALUE = re.compile(r"[\w.+ -]{0,40}", re.ASCII)
_DISK = r"/dev/[\w/:.+@#=-]{1,200}"
_ADDRESS = r"[\da-f.:]{2,45}"
_INTERFACE = r"dev \w[\w.-]{0,14}"
_QUERIES = (
    rf"sbd -d {_DISK} dump",
    rf"ip (-[46] route show|-oneline address show to) {_ADDRESS}",
    r"systemctl show --property=MainPID pacemaker",
)
_COMMANDS = (
    r"corosync-quorumtool -e \d{1,5}",
    rf"sbd( -d {_DISK}){{1,3}}( -[1-4] \d{{1,5}}){{0,4}} create",
    rf"ip link set {_INTERFACE} (up|down|arp on|arp off)",
    rf"ip address (del|replace) {_ADDRESS}/\d{{1,3}} {_INTERFACE}",
    rf"ip route (del|replace) (blackhole {_ADDRESS}|{_ADDRESS} {_INTERFACE})",
    rf"ip neigh (del|replace) {_ADDRESS} {_INTERFACE}( lladdr {_ADDRESS} nud permanent)?",
    r"systemctl kill --signal=CONT pacemaker",
    r"systemctl (daemon-reload|(mask|unmask|enable) (corosync|corosync-qdevice|pacemaker))",
    r"mkdir -p /etc/systemd/system/sbd\.service\.d",
    rf"env CIB_file=/var/lib/pacemaker/cib/cib\.xml crm_attribute --name ({_PROPERTY}) --update \d{{1,6}}s?",
)


def violations(rollout: Rollout) -> Iterator[str]:
    """Yields each thing in a rollout that hadoctor must not do."""
    for name in rollout.nodes:
        if not is_host(name):
            yield f"{name!a:.80} is not a host name"
    for action in flatten(rollout.actions):
        for name in set(nodes_of(action)) - set(rollout.nodes):
            yield f"{name!a:.80} is not a node of the cluster"
        yield from _check_action(action)


def is_safe_value(text: str) -> bool:
    return _VALUE.fullmatch(text) is not None


def nodes_of(action: Action) -> tuple[str, ...]:
    if isinstance(action, (Reload, OnStandby)):
        return (action.node,)
    if isinstance(action, (SetProperty, InMaintenance)):
        return ()
    content = action.content if isinstance(action, Install) else None
    if isinstance(content, NewKey):
        return (*action.nodes, content.maker)
    return action.nodes + (content.sources if isinstance(content, PeerCopy) else ())


def _check_action(action: Action) -> Iterator[str]:
    if isinstance(action, Install):
        yield from _check_install(action)
    elif isinstance(action, (Start, WhileStopped)):
        if not action.nodes or action.units != tuple(
            unit for unit in UNITS if unit in action.units
        ):
            yield f"hadoctor does not start or stop {' '.join(action.units)!a:.80}"
    elif isinstance(action, SetProperty):
        if not re.fullmatch(_PROPERTY, action.name) or not is_safe_value(action.value):
            yield f"hadoctor does not set {action.name!a:.80} to {action.value!a:.80}"
    elif isinstance(action, Expect) and not _matches_any(_QUERIES, action.command):
        yield f"hadoctor does not run {sh('{}', action.command)!a:.200}"
    elif isinstance(action, Execute):
        for command in (action.do, *filter(None, [action.undo])):
            if not _matches_any(_COMMANDS, command):
                yield f"hadoctor does not run {sh('{}', command)!a:.200}"


def _check_install(action: Install) -> Iterator[str]:
    content, is_text = action.content, action.path in TEXT_FILES
    if isinstance(content, NewKey if is_text else TextEdit) or not (  # wrong kind of content
        is_text or _KEY_PATH.fullmatch(action.path)
    ):
        yield f"hadoctor does not write {action.path!a:.200}"
    if action.check not in _CHECKS:
        yield f"hadoctor does not run {sh('{}', action.check)!a:.200}"
    if isinstance(content, TextEdit) and any(
        Masks(()).text(data) != data for data in content if data
    ):
        yield f"{action.path!a:.200} contains a secret, which must stay on its node"


def _matches_any(patterns: tuple[str, ...], command: Argv) -> bool:
    line = " ".join(command)
    no_blanks = tuple(line.split(" ")) == command
    return no_blanks and any(re.fullmatch(pattern, line, re.ASCII) for pattern in patterns)


class RunState(Enum):
    RUNNING = "running"
    UNDOING = "undoing"
    DONE = "done"
    UNDONE = "undone"
    STUCK = "stuck"
    """It can be neither finished nor undone, but nothing is left stopped, on standby or in maintenance."""
    REFUSED = "refused"
    """Only in a `RunOutcome`: nothing was changed."""


class RunProgress(NamedTuple):
    """The numbers of the begun and finished tasks. A task is stored as begun before any change."""

    begun: tuple[int, ...] = ()
    done: tuple[int, ...] = ()


@stored_as(why_blocked="doubt")
class RolloutRun(NamedTuple):
    """A rollout and its progress. Each of its nodes stores a copy, without any secret."""

    identity: str
    title: str
    rollout: Rollout
    properties: dict[str, str]
    """The earlier values of the properties that it sets; empty if one was not set."""
    maintenance: str = ""
    """The value of maintenance-mode before the run last turned it on."""
    quorate: bool = True
    """Whether the cluster had quorum before."""
    state: RunState = RunState.RUNNING
    forward: RunProgress = RunProgress()
    backward: RunProgress = RunProgress()
    held: tuple[int, ...] = ()
    """The tasks whose stop, standby or maintenance mode may still be in effect."""
    serial: int = 0
    """Counts the versions of the record: a node that was off has an older one."""
    why: str = ""
    why_blocked: str = ""
    """Why it must not be resumed or undone."""

    @property
    def is_unfinished(self) -> bool:
        return self.state in (RunState.RUNNING, RunState.UNDOING)

    @property
    def undo_tasks(self) -> tuple[Task, ...]:
        return reverse_tasks(tasks_of(self.rollout), self.forward.begun)

    @property
    def remaining(self) -> tuple[Task, ...]:
        """Returns the tasks that are still to do, in the run's present direction."""
        if self.state is RunState.UNDOING:
            return without_tasks(self.undo_tasks, self.backward.done)
        return without_tasks(tasks_of(self.rollout), self.forward.done)

    @property
    def encoded_order(self) -> bytes:
        """Returns what the run was ordered to do, encoded: the part of the record that never changes."""
        return encode([self.title, self.rollout, self.properties])


class RunOutcome(NamedTuple):
    identity: str
    state: RunState
    why: str = ""


def encode_record(run: RolloutRun) -> bytes:
    return encode({"format": ROLLOUT.mark, **stored_fields(run)})


def read_record(identity: str, data: bytes) -> RolloutRun:
    fields = decode(data)
    if not isinstance(fields, dict):
        raise ValueError("it is damaged")
    if why := ROLLOUT.refusal(fields.get("format")):
        raise ValueError(why)
    try:
        run: RolloutRun = load(RolloutRun, fields, "the record")
        why = next(violations(run.rollout), "")
    except RecursionError:
        raise ValueError("it is damaged") from None
    values = (run.maintenance, *run.properties.values())
    if why or run.identity != identity or not all(map(is_safe_value, values)):
        raise ValueError(why or "it is damaged")
    return run._replace(why_blocked="")


def merge_records(stored: Mapping[str, Mapping[str, bytes]]) -> Iterator[RolloutRun]:
    """Yields the runs in `stored` (records by node and ID), oldest first.

    Nodes are not trusted, so a run only counts if all its nodes have stored the same rollout. A single node
    can misreport the progress, but cannot make the others do anything that they have not stored."""
    names = {name for records in stored.values() for name in records if re.fullmatch(RUN_ID, name)}
    for identity in sorted(names):
        copies: dict[str, RolloutRun] = {}
        why = ""
        for node, records in stored.items():
            try:
                if identity in records:
                    copies[node] = read_record(identity, records[identity])
            except ValueError as error:
                why = f"the record on {node} cannot be used: {error}"
        if not copies:
            yield RolloutRun(
                identity, "", _EMPTY_ROLLOUT, {}, state=RunState.STUCK, why=why, why_blocked=why
            )
            continue
        run = max(copies.values(), key=lambda copy: (_STATE_RANKS.get(copy.state, 0), copy.serial))
        run = run._replace(serial=max(copy.serial for copy in copies.values()))
        others = [
            node
            for node in run.rollout.nodes
            if node in stored
            and (node not in copies or copies[node].encoded_order != run.encoded_order)
        ]
        if others:
            why = why or f"{others[0]} does not have the same record"
            # A run without a begun task ended while its first record was being stored, and changed nothing.
            state = RunState.STUCK if run.forward.begun else RunState.UNDONE
            run = run._replace(
                state=state if run.is_unfinished else run.state, why=why, why_blocked=why
            )
        yield run


_STATE_RANKS = {RunState.UNDOING: 1, RunState.STUCK: 1, RunState.DONE: 2, RunState.UNDONE: 3}
"""The copy with the highest rank wins. Undoing ranks below DONE, so one node cannot reopen a finished run: an
undo only begins when all nodes have stored UNDOING."""
_EMPTY_ROLLOUT = Rollout((), (), Disruption.NONE)
