"""Finds the settings that corosync uses now, as far as the input shows them.

With only the old file, it assumes that all nodes run with that file, and that the quorum device votes.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import FolderState, HaStatus, Proxmox
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.subject import COROSYNC
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.scheduler.plan import CurrentConfiguration
from hadoctor.scheduler.plan.corosync import ProxmoxState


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
    proxmox: ProxmoxState | None = None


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
    proxmox = _proxmox_state(all_facts)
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


def _proxmox_state(nodes: Sequence[Facts]) -> ProxmoxState | None:
    """With only a file, the cluster is assumed to have quorum, and may use HA."""
    if not any(facts.get(Proxmox) == Proxmox(present=True) for facts in nodes):
        return None
    folders = {FolderState.of(facts.get(ClusterFiles)) for facts in nodes} - {None}
    known = [status for facts in nodes if isinstance(status := facts.get(HaStatus), HaStatus)]
    return ProxmoxState(
        is_writable=not folders or FolderState.WRITABLE in folders,
        has_watchdog=not known or any(status.is_in_use for status in known),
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
