"""The settings that corosync uses now, as far as the input shows them."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.drift import in_use
from hadoctor.facts.node.proxmox import Proxmox
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sockets import Sockets
from hadoctor.facts.node.stack import Stack
from hadoctor.facts.subject import COROSYNC
from hadoctor.model.corosync import Corosync
from hadoctor.plan.corosync.steps import Before
from hadoctor.plan.forecast import Current


class State(NamedTuple):
    file: Corosync
    """As it is on the first node's disk."""
    configurations: tuple[Corosync, ...]
    """Of each node that runs corosync; if none does, the files."""
    before: Before
    """As the node with the most members sees it."""
    running: bool = False
    proxmox: bool = False


def state_of(current: Current) -> State | None:
    if current.snapshots is None:
        nodes: list[Facts] = []
        given = [one.facts for one in current.subjects if one.language == COROSYNC and one.whole]
    else:
        nodes = given = [one.facts for one in current.snapshots.members]
    files = [(file, one) for one in given if isinstance(file := one.get(Corosync), Corosync)]
    if not files:
        return None
    proxmox = any(one.get(Proxmox) == Proxmox(present=True) for one in nodes)
    daemons = [
        (
            in_use(file, running, one.get(Sockets), one.get(QuorumState)),
            running,
            one.get(QuorumState),
        )
        for file, one in files
        if nodes and isinstance(running := one.get(RunningMap), RunningMap)
    ]
    if not daemons:
        first = files[0][0]
        down = sum(isinstance(s := one.get(Stack), Stack) and s.corosync is None for one in nodes)
        # A node that was not asked may well be running.
        stopped = down >= max(1, len(first.nodes))
        before = Before(first, () if stopped else first.nodes, stopped)
        return State(first, tuple(file for file, _ in files), before, proxmox=proxmox)
    file, running, quorum = max(daemons, key=lambda one: len(one[1].joined))
    joined = running.joined
    members = tuple(n for n in file.nodes if not joined or n.nodeid is None or n.nodeid in joined)
    votes = True
    if isinstance(quorum, QuorumState) and quorum.voters:
        votes = quorum.total > sum(one.votes for one in quorum.voters if one.nodeid)
    before = Before(file, members, device_votes=votes)
    return State(
        files[0][0], tuple(one[0] for one in daemons), before, running=True, proxmox=proxmox
    )
