"""Predicts corosync's members and quorum during a change."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.network.udp import sockets
from hadoctor.facts import Unknown
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.encryption import Crypto
from hadoctor.model.reload import NODE_PATH, Requires, find_changes, intact_links
from hadoctor.model.vote_counting import count_votes
from hadoctor.phrase import listed
from hadoctor.repair.file_versions import why_rejected
from hadoctor.repair.health import node_health
from hadoctor.repair.planners.conf_change import parse_conf
from hadoctor.repair.rollout.actions import CONF, COROSYNC, DEVICE
from hadoctor.repair.rollout.file_source import file_version
from hadoctor.repair.status import SBD, ClusterStatus, NodeAccess

TWO_NODE = "2Node"


class NodeVotes(NamedTuple):
    """The votes as one running corosync counts them: its own, the device's, and those needed for quorum."""

    local: int
    device: int
    needed: int
    waits_for: int = 0
    """With wait_for_all after a start: how many nodes it must see first."""


class QuorumModel:
    """Predicts members and quorum as daemons stop, start or reload, or links fail; yields objections.

    last_man_standing and auto_tie_breaker are ignored: they can only keep quorum, never take it away."""

    def __init__(self, access: NodeAccess, polled: ClusterStatus) -> None:
        self._access, self._status = access, polled
        self.before = node_health(access, polled)
        self.nodes = dict(self.before)
        self.partitions = {name: polled.partition(name) for name in polled.nodes}
        self.files: dict[tuple[str, str], object] = {}
        """By node and path: the files that will have changed."""
        self._started_with: dict[str, Corosync] = {}
        self._crypto: dict[str, Crypto] = {}  # of the nodes that have started or reloaded
        self._votes = {
            name: _vote_count(node.quorum)
            for name, node in polled.nodes.items()
            if isinstance(node.quorum, QuorumState)
        }

    def stop(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        staying = [name for name in self._status.running(COROSYNC) if name not in names]
        if COROSYNC not in units:
            if DEVICE not in units:
                return
            for name, votes in self._votes.items():
                if self.nodes[name].quorate and self._total(self.partitions[name]) < votes.needed:
                    yield f"without the quorum device, {name} would lose quorum"
            return
        for name in staying:
            node = self._status.nodes[name]
            if isinstance(node.quorum, Unknown) and name not in self._votes:
                yield f"cannot check quorum on {name}: {node.quorum.why}"
        for name, partition in self.partitions.items():
            remaining = frozenset() if name in names else partition.difference(names)
            # `members` also counts nodes whose corosync hangs, which `partition` lacks. They may stop too.
            if len(remaining) < self.nodes[name].members:
                had_quorum = self.nodes[name].quorate
                self._assign(name, remaining)
                if remaining and had_quorum:
                    yield from self._quorum_objections(listed(names), name)

    def start(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        for name in names:
            self.nodes[name] = self.nodes[name]._replace(
                daemons=self.nodes[name].daemons | {*units}
            )
        starting = [name for name in names if COROSYNC in units and not self.partitions[name]]
        for name in starting:
            conf = self._conf(name)
            if isinstance(conf, str):
                yield conf
                return
            self._load(name, conf, started=True)
            self._assign(name, frozenset([name]))
        for name in starting:
            for other in [other for other, partition in self.partitions.items() if partition]:
                if other not in self.partitions[name] and self._can_join(name, other):
                    merged = self.partitions[name] | self.partitions[other]
                    if any(self.nodes[member].quorate for member in merged):
                        self._votes |= {
                            member: self._votes[member]._replace(waits_for=0) for member in merged
                        }
                    for member in merged:
                        self._assign(member, merged)
        for name in starting:
            for other in self.partitions[name] - {name}:
                self._connect(name, other)

    def joined(self, name: str) -> bool:
        """Returns whether a node is in a partition with all running nodes, or in one with quorum."""
        partition = self.partitions[name]
        everyone = all(other in partition for other, members in self.partitions.items() if members)
        return bool(partition) and (everyone or (len(partition) > 1 and self.nodes[name].quorate))

    def reload(self, first: str) -> Iterator[str]:
        partition = self.partitions[first]
        for name in partition:
            conf = self._conf(name)
            # Corosync keeps its settings if it rejects the file.
            if isinstance(conf, Corosync) and 0 < len(conf.nodes) < len(partition):
                yield f"{CONF} on {name} does not list all members"
            elif isinstance(conf, Corosync):
                self._load(name, conf, started=False)
        self._recount(partition)

    def set_expected_votes(self, name: str, votes: int) -> None:
        """Simulates `corosync-quorumtool -e`."""
        for member in self.partitions[name]:
            if votes > self._total(self.partitions[name]):
                self._votes[member] = self._votes[member]._replace(needed=votes // 2 + 1)
        self._recount(self.partitions[name])

    def lose_device(self, name: str) -> None:
        if name in self._votes:
            self._votes[name] = self._votes[name]._replace(device=0)
            self._recount(self.partitions[name])

    def cut_links(self, name: str, links: Collection[int]) -> None:
        """Takes these links of a node down; all if `links` is empty. A key below is (node ID, link)."""
        node, partition = self.nodes[name], self.partitions[name]
        states = {key: up and bool(links) and key[1] not in links for key, up in node.links.items()}
        self.nodes[name] = node._replace(links=states)
        if partition and not any(states.values()):
            for member in partition:
                self._assign(member, frozenset([name]) if member == name else partition - {name})

    def _quorum_objections(self, leaving: str, name: str) -> Iterator[str]:
        node, votes = self._status.nodes[name], self._votes[name]
        if not self.nodes[name].quorate:
            remaining = self._total(self.partitions[name]) + votes.device
            yield (
                f"without {leaving}, {name} would lose quorum: {remaining} of {votes.needed} required votes"
            )
        elif SBD in node.running and not node.sbd_disks and has_two_node(node.quorum):
            yield f"without {leaving}, the watchdog would reset {name}: its SBD has no disk"

    def _total(self, partition: Collection[str]) -> int:
        return sum(self._votes[member].local for member in partition)

    def _recount(self, partition: frozenset[str]) -> None:
        # The votes of members that were not asked are unknown.
        for name in partition:
            if len(partition) == self.nodes[name].members:
                self._assign(name, partition)

    def _assign(self, name: str, partition: frozenset[str]) -> None:
        votes = self._votes.get(name, NodeVotes(0, 0, 1))
        if len(partition) >= votes.waits_for:
            votes = self._votes[name] = votes._replace(waits_for=0)
        enough = bool(partition) and self._total(partition) + votes.device >= votes.needed
        self.partitions[name] = partition
        self.nodes[name] = self.nodes[name]._replace(
            members=len(partition), quorate=enough and not votes.waits_for
        )

    def _file(self, name: str, path: str) -> object:
        if (name, path) not in self.files:
            self.files[name, path] = file_version(self._access.world(name), path)
        return self.files[name, path]

    def _conf(self, name: str) -> Corosync | str:
        """Returns the file that corosync will read on a node, or why it cannot use it."""
        text, targets = self._file(name, CONF), self._access.targets[name]
        if not isinstance(text, bytes):
            return f"{CONF} cannot be read on {name}"
        why = why_rejected(text, targets.corosync)
        conf = None if why else parse_conf(text, targets)
        return conf or f"corosync on {name} would reject {CONF}: {why or 'its braces do not match'}"

    def _load(self, name: str, conf: Corosync, *, started: bool) -> None:
        votes = conf.votes
        self._votes[name] = NodeVotes(
            next((node.votes for node in conf.nodes if node.label == name), 1),
            self._votes[name].device if name in self._votes and votes.device else 0,
            count_votes(conf).needed if votes.uses_votequorum else 0,
            len(conf.nodes) if votes.wait_for_all and started else 0,
        )
        self._crypto[name] = conf.crypto
        if started:
            self._started_with[name] = conf

    def _can_join(self, name: str, other: str) -> bool:
        """Returns whether a node that starts and one that runs would form a cluster."""
        new, old = self._started_with[name], self._started_with.get(other)
        were_together = other in self._status.partition(name)
        if old is None:
            # If `name` had quorum apart from `other` and its settings stay, a restart does not unite them.
            if not were_together and self.before[name].quorate and self._runs_with(name, new):
                return False
            old = self._running_conf(other, new)
        # A reload changes the cipher on all members at once, but a restart only on one.
        if old is None or new.crypto != self._crypto.get(other, old.crypto):
            return False
        for edit in find_changes(old, new):
            affects_either = edit.key == NODE_PATH and edit.node in (name, other)
            needs_stop = edit.required_action is Requires.FULL_STOP
            if affects_either or (needs_stop and not edit.involves_host_name):
                return False
        key = new.text("totem.keyfile") or AUTHKEY
        if new.crypto.is_enabled and self._file(name, key) != self._file(other, key):
            return False
        links, peer = self.before[name].links, self._status.nodes[other].nodeid
        known = [links[peer, link] for link in intact_links(old, new) if (peer, link) in links]
        # They join, unless `other` keeps running and all links that they still share are known to be down.
        return any(known) or not (were_together and known) or other in self._started_with

    def _connect(self, name: str, other: str) -> None:
        """Reconnects the links that worked before, unless their ends now use other addresses or ports."""
        new = self._started_with[name]
        old = self._started_with.get(other) or self._running_conf(other, new)
        intact = intact_links(old, new) if old else set()
        for end, peer in ((name, other), (other, name)):
            nodeid, links = self._status.nodes[peer].nodeid, dict(self.nodes[end].links)
            for key, worked in self.before[end].links.items():
                if key[0] == nodeid:
                    links[key] = worked and key[1] in intact
            self.nodes[end] = self.nodes[end]._replace(links=links)

    def _runs_with(self, name: str, conf: Corosync) -> bool:
        old = self._running_conf(name, conf)
        return old is None or all(
            edit.required_action < Requires.ROLLING_RESTART for edit in find_changes(old, conf)
        )

    def _running_conf(self, name: str, template: Corosync) -> Corosync | None:
        """Returns the settings that a daemon runs with. `template` supplies those that it does not show."""
        world = self._access.world(name)
        keys = running_map(world)
        if isinstance(keys, Unknown):
            return None
        return running_configuration(
            template, keys, sockets(world), self._status.nodes[name].quorum
        )


def has_two_node(state: QuorumState | Unknown) -> bool:
    return isinstance(state, QuorumState) and TWO_NODE in state.flags


def _vote_count(state: QuorumState) -> NodeVotes:
    local = [voter for voter in state.voters if voter.nodeid == state.nodeid]
    device = state.device_votes_for(state.nodeid)
    return NodeVotes(sum(voter.votes for voter in local), device, state.quorum)
