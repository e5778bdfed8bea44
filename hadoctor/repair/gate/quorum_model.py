"""Predicts corosync's members and quorum during a change."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.files.permissions import times_since_start
from hadoctor.collect.probe.network.udp import sockets
from hadoctor.facts import Unknown
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.votequorum import QuorumState, running_votes
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.encryption import Crypto
from hadoctor.model.reload import NODE_PATH, Requires, find_changes, intact_links
from hadoctor.model.vote_counting import (
    ClusterVotes,
    Quorum,
    VotingMember,
    configured_votes,
    listed_member,
    quorum_without,
)
from hadoctor.phrase import listed
from hadoctor.repair.observe.conf_checks import parse_conf, why_rejected
from hadoctor.repair.observe.file_source import file_version
from hadoctor.repair.observe.health import node_health
from hadoctor.repair.observe.status import DLM, SBD, ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import CONF, COROSYNC, DEVICE
from hadoctor.scheduler.daemons import (
    Daemons,
    harm_on_leaving_node,
    harm_on_staying_node,
    manages_dlm,
)

NO_VOTEQUORUM = ClusterVotes((), expected=0)
"""Without votequorum, any member has quorum."""


class QuorumModel:
    """Predicts members and quorum as daemons stop, start or reload, or links fail; yields objections.

    `model.vote_counting` counts the votes. No step is assumed to wait for last_man_standing to lower them."""

    def __init__(self, access: NodeAccess, polled: ClusterStatus) -> None:
        self._access = access
        self._status = polled
        self.before = node_health(access, polled)
        self.nodes = dict(self.before)
        self.partitions = {name: polled.partition(name) for name in polled.nodes}
        self.files: dict[tuple[str, str], object] = {}
        """By node and path: the files that will have changed."""
        self._started_with: dict[str, Corosync] = {}
        self._crypto: dict[str, Crypto] = {}  # of the nodes that have started or reloaded
        self._votes: dict[str, ClusterVotes] = {}
        """By node: the options that its corosync counts with. `_quorum` fills in the members."""
        self._own_votes: dict[str, VotingMember] = {}
        for name, node in polled.nodes.items():
            if isinstance(node.quorum, QuorumState):
                self._read_votes(name, node.quorum)

    def stop(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        staying = [name for name in self._status.running(COROSYNC) if name not in names]
        if COROSYNC not in units:
            if DEVICE not in units:
                return
            for name in self._votes:
                votes = self._votes_of(name, self.partitions[name])._replace(device=None)
                if self.nodes[name].quorate and not quorum_without(votes).quorate:
                    yield f"without the quorum device, {name} would lose quorum"
            return
        for name in names:
            yield from (harm.text for harm in harm_on_leaving_node(self._dlm(name)))
        for name in staying:
            node = self._status.nodes[name]
            if isinstance(node.quorum, Unknown) and name not in self._votes:
                yield f"cannot check quorum on {name}: {node.quorum.why}"
        for name, partition in self.partitions.items():
            remaining = frozenset() if name in names else partition.difference(names)
            # `members` also counts nodes whose corosync hangs, which `partition` lacks. They may stop too.
            if len(remaining) < self.nodes[name].members:
                had_quorum = self.nodes[name].quorate
                quorum = self._shrink(name, remaining)
                if remaining and had_quorum:
                    yield from self._quorum_objections(listed(names), name, quorum)

    def start(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        for name in names:
            self.nodes[name] = self.nodes[name]._replace(
                daemons=self.nodes[name].daemons | set(units)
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
                    joins_quorum = any(self.nodes[member].quorate for member in merged)
                    for member in merged:
                        self._assign(member, merged, joins_quorum=joins_quorum)
        for name in starting:
            for other in self.partitions[name] - {name}:
                self._connect(name, other)

    def joined(self, name: str) -> bool:
        """Returns whether a node is in a partition with all running nodes, or in one with quorum."""
        partition = self.partitions[name]
        everyone = all(other in partition for other, members in self.partitions.items() if members)
        return bool(partition) and (everyone or (len(partition) > 1 and self.nodes[name].quorate))

    def may_have_quorum(self, name: str, members: Collection[str]) -> bool:
        """Returns False only if `name` certainly counts too few votes with these members."""
        conf = self._conf(name)
        entries = map(listed_member, conf.nodes if isinstance(conf, Corosync) else ())
        known = {member.name: member for member in entries} | self._own_votes
        if name not in self._votes or not known.keys() >= set(members):
            return True
        voters = (known[member]._replace(has_device_vote=None) for member in members)
        # wait_for_all does not help if corosync has once seen all nodes. It has not if it has enough
        # votes, but no quorum.
        has_enough = quorum_without(self._votes[name]._replace(quorate=True)).quorate
        waits = has_enough and not self.nodes[name].quorate
        votes = self._votes[name].with_members(voters)._replace(quorate=not waits)
        return quorum_without(votes).quorate is not False

    def reload(self, first: str) -> Iterator[str]:
        partition = self.partitions[first]
        had_quorum = self.nodes[first].quorate
        for name in partition:
            conf = self._conf(name)
            # Corosync keeps its settings if it rejects the file.
            if isinstance(conf, Corosync) and 0 < len(conf.nodes) < len(partition):
                yield f"{CONF} on {name} does not list all members"
            elif isinstance(conf, Corosync):
                self._load(name, conf, started=False)
        self._recount(partition)
        rivals = [name for name in self.nodes if name not in partition and self.nodes[name].quorate]
        if rivals and self.nodes[first].quorate and not had_quorum:
            yield f"{first} would get quorum apart from {listed(rivals)}: a split brain"

    def set_expected_votes(self, name: str, votes: int) -> None:
        """Simulates `corosync-quorumtool -e`."""
        if votes > sum(self._own_votes[member].votes or 0 for member in self.partitions[name]):
            for member in self.partitions[name]:
                self._votes[member] = self._votes[member]._replace(expected=votes, needed=None)
        self._recount(self.partitions[name])

    def has_device(self, name: str) -> bool:
        """Returns whether a quorum device votes for a node, or will once its daemon runs."""
        if name in self._votes and self._votes[name].device:
            return True
        conf = self._conf(name)
        return isinstance(conf, Corosync) and bool(conf.votes.device)

    def lose_device(self, name: str) -> None:
        if name in self._votes:
            self._own_votes[name] = self._own_votes[name]._replace(has_device_vote=False)
            self._recount(self.partitions[name])

    def cut_links(self, name: str, links: Collection[int]) -> None:
        """Takes these links of a node down; all if `links` is empty. A key below is (node ID, link)."""
        node = self.nodes[name]
        partition = self.partitions[name]
        states = {key: up and bool(links) and key[1] not in links for key, up in node.links.items()}
        self.nodes[name] = node._replace(links=states)
        if partition and not any(states.values()):
            for member in partition:
                self._shrink(member, frozenset([name]) if member == name else partition - {name})

    def _quorum_objections(self, leaving: str, name: str, quorum: Quorum) -> Iterator[str]:
        if quorum.quorate is None:
            yield f"cannot check quorum on {name} without {leaving}: {quorum.why_unknown}"
        elif not quorum.quorate:
            counted = f"{quorum.votes} of {quorum.needed} required votes"
            yield f"without {leaving}, {name} would lose quorum: {counted}"
        elif self._votes[name].two_node:
            daemons = Daemons(name, self._has_sbd_without_disk(name))
            yield from (harm.text for harm in harm_on_staying_node(daemons, two_node=True))

    def _has_sbd_without_disk(self, name: str) -> bool:
        node = self._status.nodes[name]
        world = self._access.world(name)
        dumps = (run_checked(world, "sbd", "-d", disk, "dump") for disk in node.sbd_disks)
        readable = sum(not isinstance(dump, Unknown) for dump in dumps)
        return SBD in node.running and 2 * readable <= len(node.sbd_disks)

    def _dlm(self, name: str) -> Daemons:
        answer = self._status.pacemaker([name])
        is_managed = answer is not None and manages_dlm(answer[1].cluster, self._status.uname(name))
        return Daemons(
            name, has_dlm=DLM in self._status.nodes[name].running, is_dlm_managed=is_managed
        )

    def _read_votes(self, name: str, state: QuorumState) -> None:
        names = {self._status.nodes[member].nodeid: member for member in self.partitions[name]}
        votes = running_votes(state, names)
        if votes.auto_tie_breaker or votes.device:
            world = self._access.world(name)
            text = file_version(world, CONF)
            cmap = running_map(world)
            conf = parse_conf(text, self._access.targets[name]) if isinstance(text, bytes) else None
            votes = running_votes(state, names, conf, None if isinstance(cmap, Unknown) else cmap)
        own = [member for member in votes.members if member.nodeid == state.nodeid]
        self._own_votes[name] = own[0]._replace(name=name) if own else VotingMember(name, votes=0)
        self._votes[name] = votes

    def _votes_of(self, name: str, partition: Collection[str]) -> ClusterVotes:
        """Returns the votes of a partition as one node counts them: only its own device votes for it."""
        if name not in self._votes:
            return NO_VOTEQUORUM
        has_device_vote = self._own_votes[name].has_device_vote
        members = tuple(
            self._own_votes[member]._replace(has_device_vote=has_device_vote)
            for member in partition
        )
        return self._votes[name]._replace(members=members, quorate=self.nodes[name].quorate or None)

    def _shrink(self, name: str, remaining: frozenset[str]) -> Quorum:
        """Leaves a node with these members, and returns their count."""
        votes = self._votes_of(name, self.partitions[name])
        if 0 < len(votes.members) < self.nodes[name].members:
            # Members that were not asked may stop too, and one of them may be the tie breaker.
            asked = {member.nodeid for member in votes.members}
            others = (member for member in self._votes[name].members if member.nodeid not in asked)
            votes = votes._replace(members=(*votes.members, *others))
        quorum = quorum_without(votes, {member.name for member in votes.members} - remaining)
        self._record(name, remaining, quorum)
        return quorum

    def _recount(self, partition: frozenset[str]) -> None:
        # The votes of members that were not asked are unknown.
        for name in partition:
            if len(partition) == self.nodes[name].members:
                self._assign(name, partition)

    def _assign(self, name: str, partition: frozenset[str], *, joins_quorum: bool = False) -> None:
        votes = self._votes_of(name, partition)
        votes = self._votes[name] = votes.with_members(votes.members)
        if joins_quorum:
            votes = votes._replace(quorate=True)
        self._record(name, partition, quorum_without(votes))

    def _record(self, name: str, partition: frozenset[str], quorum: Quorum) -> None:
        self.partitions[name] = partition
        self.nodes[name] = self.nodes[name]._replace(
            members=len(partition), quorate=quorum.quorate is True
        )

    def file(self, name: str, path: str) -> object:
        """Returns the version that a file will have; None if it cannot be read."""
        if (name, path) not in self.files:
            self.files[name, path] = file_version(self._access.world(name), path)
        return self.files[name, path]

    def _conf(self, name: str) -> Corosync | str:
        """Returns the file that corosync will read on a node, or why it cannot use it."""
        text = self.file(name, CONF)
        targets = self._access.targets[name]
        if not isinstance(text, bytes):
            return f"{CONF} cannot be read on {name}"
        why = why_rejected(text, targets.corosync)
        conf = None if why else parse_conf(text, targets)
        return conf or f"corosync on {name} would reject {CONF}: {why or 'its braces do not match'}"

    def _load(self, name: str, conf: Corosync, *, started: bool) -> None:
        entries = [listed_member(node) for node in conf.nodes if node.label == name]
        has_device_vote = name in self._own_votes and self._own_votes[name].has_device_vote
        self._own_votes[name] = (entries[0] if entries else VotingMember(name))._replace(
            has_device_vote=bool(conf.votes.device and has_device_vote)
        )
        votes = configured_votes(conf)
        if not conf.votes.uses_votequorum:
            votes = NO_VOTEQUORUM
        elif not started and (running := self._votes.get(name)):
            # Of the options, a reload changes only two_node, and the wait_for_all that it implies.
            in_force = conf.votes._replace(
                wait_for_all=running.wait_for_all or (conf.votes.two_node and votes.wait_for_all),
                auto_tie_breaker=bool(running.auto_tie_breaker),
            )
            # Corosync begins to wait when it starts or counts too few votes, but not when it reloads.
            waits = in_force.wait_for_all if self.nodes[name].quorate else running.wait_for_all
            votes = votes._replace(
                two_node=in_force.two_node_in_force,
                wait_for_all=waits,
                auto_tie_breaker=in_force.tie_breaking,
                tie_breaker_node=running.tie_breaker_node,
            )
        self._votes[name] = votes
        self._crypto[name] = conf.crypto
        if started:
            self._started_with[name] = conf

    def _can_join(self, name: str, other: str) -> bool:
        """Returns whether a node that starts and one that runs would form a cluster."""
        new = self._started_with[name]
        old = self._started_with.get(other)
        were_together = other in self._status.partition(name)
        if old is None:
            # If `name` had quorum apart from `other` and its settings stay, a restart does not unite them.
            if not were_together and self.before[name].quorate and self._runs_with(name, new):
                return False
            if not were_together and self._is_on_loopback(other):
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
        if new.crypto.is_enabled and self.file(name, key) != self.file(other, key):
            return False
        links = self.before[name].links
        peer = self._status.nodes[other].nodeid
        known = [links[peer, link] for link in intact_links(old, new) if (peer, link) in links]
        # They join, unless `other` keeps running and all links that they still share are known to be down.
        return any(known) or not (were_together and known) or other in self._started_with

    def _is_on_loopback(self, name: str) -> bool:
        running = running_map(self._access.world(name))
        member = None if isinstance(running, Unknown) else running.member(running.local_nodeid)
        addresses = list(map(parse, member.addresses.values())) if member else []
        return bool(addresses) and all(
            isinstance(item, IpLiteral) and item.loopback for item in addresses
        )

    def _connect(self, name: str, other: str) -> None:
        """Reconnects the links that worked before, unless their ends now use other addresses or ports."""
        new = self._started_with[name]
        old = self._started_with.get(other) or self._running_conf(other, new)
        intact = intact_links(old, new) if old else set()
        for end, peer in ((name, other), (other, name)):
            nodeid = self._status.nodes[peer].nodeid
            links = dict(self.nodes[end].links)
            for key, worked in self.before[end].links.items():
                if key[0] == nodeid:
                    links[key] = worked and key[1] in intact
            self.nodes[end] = self.nodes[end]._replace(links=links)

    def _runs_with(self, name: str, conf: Corosync) -> bool:
        """Returns whether a restart would leave a daemon with the same key and the same links."""
        key = conf.text("totem.keyfile") or AUTHKEY
        if conf.crypto.is_enabled and any(times_since_start(self._access.world(name), key)):
            return False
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
