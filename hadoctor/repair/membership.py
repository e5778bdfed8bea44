"""Predicts which nodes are members and have quorum after daemons stop, start or reload, or links fail.

last_man_standing and auto_tie_breaker only ever help, and are not relied on.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.drift import in_use
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import NODE, Needs, edits, intact_links
from hadoctor.phrase import listed
from hadoctor.probe.corosync import running
from hadoctor.probe.sockets import sockets
from hadoctor.probe.tasks import KeySummary, key_summary
from hadoctor.probe.world import World
from hadoctor.repair.distribute import rejection
from hadoctor.repair.health import node_health
from hadoctor.repair.planners.conf_change import model_of
from hadoctor.repair.rollout.actions import CONF, COROSYNC, DEVICE, TEXTS, Install
from hadoctor.repair.status import SBD, ClusterStatus, NodeAccess

TWO_NODE = "2Node"


class Votes(NamedTuple):
    """How one running corosync counts."""

    own: int
    device: int
    """What the quorum device gives to its partition."""
    needed: int
    waits_for: int = 0
    """With wait_for_all after a start: how many nodes it must see first."""


def file_version(world: World, path: str, copy: str = "") -> object:
    """Returns a value that is equal for equal files, or None. `copy`: where the file is read instead."""
    if path in TEXTS:
        text = world.read(copy or path)
        return None if isinstance(text, Unknown) else text
    key = world.on_node(key_summary, copy or path)
    return None if isinstance(key, Unknown) or key == KeySummary() else key


def source(
    action: Install, sources: Iterable[str], access: NodeAccess, status: ClusterStatus
) -> str | None:
    """Returns the first source on which corosync runs, and whose file is different."""
    own = {file_version(access.world(name), action.path) for name in action.nodes}
    for name in (name for name in sources if name in status.running(COROSYNC)):
        version = file_version(access.world(name), action.path)
        if version is not None and {version} != own:
            return name
    return None


class Membership:
    """Starts as the cluster is now. Each change yields what speaks against it."""

    def __init__(self, access: NodeAccess, status: ClusterStatus) -> None:
        self._access, self._status = access, status
        self.before = node_health(access, status)
        self.nodes = dict(self.before)
        self.partitions = {name: status.partition(name) for name in status.nodes}
        self.files: dict[tuple[str, str], object] = {}
        """By node and path: the files that will have changed."""
        self._loaded: dict[str, Corosync] = {}
        self._votes = {
            name: _counted(node.quorum)
            for name, node in status.nodes.items()
            if isinstance(node.quorum, QuorumState)
        }

    def stop(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        staying = [name for name in self._status.running(COROSYNC) if name not in names]
        if COROSYNC not in units:
            for name, votes in self._votes.items() if DEVICE in units else ():
                if self.nodes[name].quorate and self._sum(self.partitions[name]) < votes.needed:
                    yield f"without the quorum device, {name} would lose quorum"
            return
        for name in staying:
            node = self._status.nodes[name]
            if isinstance(node.quorum, Unknown) and name not in self._votes:
                yield f"cannot check quorum on {name}: {node.quorum.why}"
        for name, partition in self.partitions.items():
            left = frozenset() if name in names else partition.difference(names)
            # A member that we cannot name may be one whose corosync hangs, and is about to stop.
            if len(left) < self.nodes[name].members:
                had_quorum = self.nodes[name].quorate
                self._form(name, left)
                if left and had_quorum:
                    yield from self._without(listed(names), name)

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
            self._form(name, frozenset([name]))
        for name in starting:
            for other in [other for other, partition in self.partitions.items() if partition]:
                if other not in self.partitions[name] and self._meet(name, other):
                    merged = self.partitions[name] | self.partitions[other]
                    if any(self.nodes[member].quorate for member in merged):
                        self._votes |= {m: self._votes[m]._replace(waits_for=0) for m in merged}
                    for member in merged:
                        self._form(member, merged)
        for name in starting:
            for other in self.partitions[name] - {name}:
                self._connect(name, other)

    def joined(self, name: str) -> bool:
        """Whether a node is with all others that run, or with one that has quorum."""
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

    def expect(self, name: str, votes: int) -> None:
        """Follows `corosync-quorumtool -e`."""
        for member in self.partitions[name]:
            if votes > self._sum(self.partitions[name]):
                self._votes[member] = self._votes[member]._replace(needed=votes // 2 + 1)
        self._recount(self.partitions[name])

    def lose_device(self, name: str) -> None:
        if name in self._votes:
            self._votes[name] = self._votes[name]._replace(device=0)
            self._recount(self.partitions[name])

    def cut(self, name: str, links: Collection[int]) -> None:
        """The node can no longer use these links; without any named, none of its links."""
        node, partition = self.nodes[name], self.partitions[name]
        left = {key: up and bool(links) and key[1] not in links for key, up in node.links.items()}
        self.nodes[name] = node._replace(links=left)
        if partition and not any(left.values()):
            for member in partition:
                self._form(member, frozenset([name]) if member == name else partition - {name})

    def _without(self, leaving: str, name: str) -> Iterator[str]:
        node, votes = self._status.nodes[name], self._votes[name]
        if not self.nodes[name].quorate:
            left = self._sum(self.partitions[name]) + votes.device
            yield (
                f"without {leaving}, {name} would lose quorum: {left} of {votes.needed} required votes"
            )
        elif SBD in node.running and not node.disks and has_two_node(node.quorum):
            yield f"without {leaving}, the watchdog would reset {name}: its SBD has no disk"

    def _sum(self, partition: Collection[str]) -> int:
        return sum(self._votes[member].own for member in partition)

    def _recount(self, partition: frozenset[str]) -> None:
        # The votes of members that were not asked are unknown.
        for name in partition:
            if len(partition) == self.nodes[name].members:
                self._form(name, partition)

    def _form(self, name: str, partition: frozenset[str]) -> None:
        votes = self._votes.get(name, Votes(0, 0, 1))
        if len(partition) >= votes.waits_for:
            votes = self._votes[name] = votes._replace(waits_for=0)
        enough = bool(partition) and self._sum(partition) + votes.device >= votes.needed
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
        why = rejection(text, targets.corosync)
        conf = None if why else model_of(text, targets)
        return conf or f"corosync on {name} would reject {CONF}: {why or 'its braces do not match'}"

    def _load(self, name: str, conf: Corosync, *, started: bool) -> None:
        votes = conf.votes
        added = (votes.device_votes or 0) if votes.device and not votes.expected_votes else 0
        needed = 1 if votes.two_node_in_force else (votes.expected + added) // 2 + 1
        self._votes[name] = Votes(
            next((node.votes for node in conf.nodes if node.label == name), 1),
            self._votes[name].device if name in self._votes and votes.device else 0,
            needed if votes.counted else 0,
            len(conf.nodes) if votes.wait_for_all and started else 0,
        )
        if started:
            self._loaded[name] = conf

    def _meet(self, name: str, other: str) -> bool:
        """Whether a node that starts and one that runs would form a cluster."""
        new, old = self._loaded[name], self._loaded.get(other)
        were_together = other in self._status.partition(name)
        if old is None:
            # A node with quorum has much to lose, and nothing shows that its restart brings others back.
            if not were_together and self.before[name].quorate and self._runs_with(name, new):
                return False
            old = self._running(other, new)
        if old is None:
            return False
        for edit in edits(old, new):
            stranger = edit.key == NODE and edit.node in (name, other)
            if stranger or (edit.needs is Needs.FULL_STOP and not edit.by_name):
                return False
        key = new.text("totem.keyfile") or AUTHKEY
        if new.crypto.on and self._file(name, key) != self._file(other, key):
            return False
        links, peer = self.before[name].links, self._status.nodes[other].nodeid
        known = [links[peer, link] for link in intact_links(old, new) if (peer, link) in links]
        return any(known) or not (were_together and known) or other in self._loaded

    def _connect(self, name: str, other: str) -> None:
        """A link that worked before works again, unless its ends now use other addresses or ports."""
        new = self._loaded[name]
        old = self._loaded.get(other) or self._running(other, new)
        intact = intact_links(old, new) if old else set()
        for end, peer in ((name, other), (other, name)):
            nodeid, links = self._status.nodes[peer].nodeid, dict(self.nodes[end].links)
            for key, worked in self.before[end].links.items():
                if key[0] == nodeid:
                    links[key] = worked and key[1] in intact
            self.nodes[end] = self.nodes[end]._replace(links=links)

    def _runs_with(self, name: str, conf: Corosync) -> bool:
        old = self._running(name, conf)
        return old is None or all(edit.needs < Needs.ROLLING_RESTART for edit in edits(old, conf))

    def _running(self, name: str, like: Corosync) -> Corosync | None:
        """Returns the settings that a daemon runs with. `like` supplies those that it does not show."""
        world = self._access.world(name)
        keys = running(world)
        if isinstance(keys, Unknown):
            return None
        return in_use(like, keys, sockets(world), self._status.nodes[name].quorum)


def has_two_node(state: QuorumState | Unknown) -> bool:
    return isinstance(state, QuorumState) and TWO_NODE in state.flags


def _counted(state: QuorumState) -> Votes:
    own = [voter for voter in state.voters if voter.nodeid == state.nodeid]
    has_device = any({"A", "V"} <= set(voter.device.split(",")) for voter in own)
    device = sum(voter.votes for voter in state.voters if not voter.nodeid and has_device)
    return Votes(sum(voter.votes for voter in own), device, state.quorum)
