"""A change on several nodes, as data. A procedure prints it, and `walk` carries it out.

Nodes have their names from the nodelist. An action that contains others restores, after them, the
state that it found.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.repair.step import Access, Argv, Disruption

CONF = "/etc/corosync/corosync.conf"
DROP_IN = "/etc/systemd/system/sbd.service.d/zz-hadoctor.conf"
"""It sorts after crmsh's sbd_delay_start.conf."""


class Need(Enum):
    MEMBERS = "they are members of one cluster"
    DOWN = "corosync runs on none of them"
    OUTSIDE = "no other node is in one membership with them"


class Require(NamedTuple):
    """Changes nothing. If it does not hold, the rollout does not apply."""

    need: Need
    nodes: tuple[str, ...]


class Expect(NamedTuple):
    """A requirement: on each node, a command that changes nothing succeeds and prints this text."""

    nodes: tuple[str, ...]
    command: Argv
    text: str = ""


class Edited(NamedTuple):
    """A file that must have the text `before`; None: it must not exist. If both are equal, that is
    only a requirement."""

    before: bytes | None
    after: bytes


class Copied(NamedTuple):
    """The same file on the first of these nodes on which corosync runs and the file differs. That
    there is one is a requirement."""

    sources: tuple[str, ...]


class NewKey(NamedTuple):
    """A random key, which is made on one node and only travels from node to node."""

    maker: str


class Install(NamedTuple):
    """Replaces a file on some nodes, but only after `check` has accepted it on each."""

    nodes: tuple[str, ...]
    path: str
    content: Edited | Copied | NewKey
    check: Argv = ()
    """With `step.FILE` in place of the path."""
    access: Access = Access(0o644)
    """For a new file."""

    @property
    def keeps_text(self) -> bool:
        return isinstance(self.content, Edited) and self.content.before == self.content.after

    @property
    def only_compares(self) -> bool:
        """Whether it only requires that the nodes have this text."""
        return self.keeps_text and not self.check


class Reload(NamedTuple):
    """Makes corosync read its files again on all members."""

    node: str


class Start(NamedTuple):
    nodes: tuple[str, ...]
    units: tuple[str, ...]


class SetProperty(NamedTuple):
    """Of the cluster. An empty value deletes it."""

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
    """The resources leave the node first."""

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


def flattened(actions: Iterable[Action]) -> Iterator[Action]:
    """Each action, followed by those that it contains."""
    for one in actions:
        yield one
        if isinstance(one, (InMaintenance, OnStandby, WhileStopped)):
            yield from flattened(one.actions)
