"""A change on several nodes (a rollout), as data. A procedure prints it, and `run.py` carries it out.

Nodes have their names from the nodelist. An action that contains others, such as `OnStandby`, runs them
and then restores the state that it found."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.model.distributions import settings_files
from hadoctor.repair.work.step import Access, Argv, Disruption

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
    """A random key, which is made on one node and passed to the others."""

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

    @property
    def filters_packets(self) -> bool:
        return self.do[0] in ("iptables", "ip6tables")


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
    peers: tuple[str, ...] = ()
    """For a local rollout, in which `nodes` has only one node: the other nodes of the cluster."""

    @property
    def filters_packets(self) -> bool:
        """Returns whether it must shut out another cluster while it runs. It cannot be undone then."""
        actions = flatten(self.actions)
        return any(isinstance(action, Execute) and action.filters_packets for action in actions)

    @property
    def started_nodes(self) -> set[str]:
        """Returns its nodes, if it only starts daemons. Its first step names all, but only checks."""
        changes = [action for action in self.actions if not isinstance(action, (Require, Expect))]
        if not (changes and isinstance(changes[-1], Start)):
            return set()
        is_local = all(isinstance(action, (Start, Execute)) for action in changes)
        return {node for action in changes for node in nodes_of(action)} if is_local else set()


def flatten(actions: Iterable[Action]) -> Iterator[Action]:
    for action in actions:
        yield action
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            yield from flatten(action.actions)


COROSYNC, DEVICE, PACEMAKER = UNITS = ("corosync", "corosync-qdevice", "pacemaker")
TEXT_FILES = (CONF, *settings_files("sbd"), SBD_DROP_IN)


def nodes_of(action: Action) -> tuple[str, ...]:
    if isinstance(action, (Reload, OnStandby)):
        return (action.node,)
    if isinstance(action, (SetProperty, InMaintenance)):
        return ()
    content = action.content if isinstance(action, Install) else None
    if isinstance(content, NewKey):
        return (*action.nodes, content.maker)
    return action.nodes + (content.sources if isinstance(content, PeerCopy) else ())
