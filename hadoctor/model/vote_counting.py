"""Says whether the members of a partition have quorum, as votequorum counts (corosync's exec/votequorum.c).

`ClusterVotes` comes from corosync.conf, from the number of nodes, or from the running corosync
(`facts.node.votequorum.running_votes`). `quorum_without` is the count for all of them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.qnetd_host import qnetd_node
from hadoctor.model.votes import tie_breaker_ids

LOWEST, HIGHEST = "lowest", "highest"
_ADD_CONF = "add corosync.conf"
_ADD_STATE = "add the output of 'corosync-quorumtool -s'"


class VotingMember(NamedTuple):
    """A node on which corosync runs. None means unknown."""

    name: str
    nodeid: int | None = None
    votes: int | None = 1
    has_device_vote: bool | None = None


class QuorumDevice(NamedTuple):
    votes: int
    algorithm: str | None = None
    server: str | None = None
    """The name of the node that runs its server, if a node does."""

    def is_served_by(self, nodes: Iterable[str]) -> bool:
        return self.server is not None and self.server.lower() in map(str.lower, nodes)


class ClusterVotes(NamedTuple):
    """The votes of a partition, and the options with which they are counted. None means unknown."""

    members: tuple[VotingMember, ...]
    expected: int
    needed: int | None = None
    """The votes for quorum as the running corosync reports them; otherwise a majority is needed."""
    other_expected: tuple[int, ...] = ()
    """Other numbers of votes that the running corosync may expect, depending on its past members."""
    node_count: int | None = None
    """The size of the nodelist."""
    quorate: bool | None = True
    """Whether the members have quorum now; None if they have only just met."""
    two_node: bool | None = False
    wait_for_all: bool = False
    auto_tie_breaker: bool | None = False
    tie_breaker_node: str | None = None
    """`lowest`, `highest`, or a list of node ids."""
    allow_downscale: bool = False
    device: QuorumDevice | None = None

    def with_members(self, members: Iterable[VotingMember]) -> ClusterVotes:
        """Returns the votes after these nodes have met. Corosync never expects fewer votes than it sees."""
        members = tuple(members)
        seen = _sum_of_votes(members) + (self.device.votes if self.device else 0)
        needed = None if self.needed is None else max(self.needed, _majority(seen))
        return self._replace(members=members, expected=max(self.expected, seen), needed=needed)

    def staying(self, leaving: Collection[str]) -> tuple[VotingMember, ...]:
        names = {name.lower() for name in leaving}
        return tuple(member for member in self.members if member.name.lower() not in names)


class Quorum(NamedTuple):
    """Whether some members have quorum, and their count."""

    quorate: bool | None
    """None if it is unknown."""
    votes: int
    """Their votes, including those of the quorum device."""
    expected: int
    needed: int
    """The votes for quorum without the help of a tie breaker."""
    is_tie: bool = False
    """Whether the tie breaker decides."""
    why_unknown: str = ""

    @property
    def share(self) -> str:
        return f"{self.votes} of {self.expected} votes"

    def unknown(self, why: str) -> Quorum:
        return self._replace(quorate=None, why_unknown=why)


def quorum_without(cluster: ClusterVotes, leaving: Collection[str] = ()) -> Quorum:
    """Returns whether the other members have quorum after these nodes stop or are lost, all at once.

    If the answer is yes, it is also yes when they leave one after another, in any order."""
    staying = cluster.staying(leaving)
    device_votes, is_certain = _device_votes(cluster, leaving)
    quorum = _count(cluster, staying, device_votes if is_certain else 0)
    if not staying or cluster.quorate is False:
        return quorum._replace(quorate=False, is_tie=False, why_unknown="")
    if unnamed := [member.name for member in staying if member.votes is None]:
        return quorum.unknown(
            f"the nodes have different votes, and corosync.conf does not name {unnamed[0]}"
        )
    if quorum.quorate is False and not is_certain:
        with_device = _count(cluster, staying, device_votes)
        if with_device.quorate:
            return quorum.unknown(
                f"{quorum.share} are enough only if the quorum device votes; {_ADD_STATE}"
            )
        quorum = with_device
    if quorum.quorate and cluster.two_node and _fails_at_three_members(cluster, staying):
        return quorum.unknown(
            "two_node applies only once two members are left, and three are too few"
        )
    for expected in cluster.other_expected:
        other = quorum_without(cluster._replace(expected=expected, other_expected=()), leaving)
        if quorum.quorate is not None and other.quorate != quorum.quorate:
            return quorum.unknown(
                f"corosync may expect {expected} votes by now, not {quorum.expected}; {_ADD_STATE}"
            )
    return quorum


def _fails_at_three_members(cluster: ClusterVotes, staying: Sequence[VotingMember]) -> bool:
    """Returns whether a larger cluster may lose quorum while it shrinks to these one or two members."""
    if not len(staying) < 3 < len(cluster.members):
        return False
    leaving = sorted(set(cluster.members) - set(staying), key=lambda member: member.votes or 0)
    return not _count(cluster, [*staying, *leaving][:3], 0).quorate


def _device_votes(cluster: ClusterVotes, leaving: Collection[str]) -> tuple[int, bool]:
    """Returns the votes that the quorum device may give to the other members, and whether it certainly
    does."""
    staying, device = cluster.staying(leaving), cluster.device
    views = {member.has_device_vote for member in staying}
    if not device or not staying or False in views or device.is_served_by(leaving):
        return 0, True
    # ffsplit never gives quorum to fewer than half of the nodelist, even if fewer votes are expected.
    is_refused = device.algorithm == "ffsplit" and 2 * len(staying) < (cluster.node_count or 0)
    if is_refused and _count(cluster, staying, device.votes).quorate:
        return 0, True
    return device.votes, None not in views


def _count(cluster: ClusterVotes, staying: Sequence[VotingMember], device_votes: int) -> Quorum:
    votes = _sum_of_votes(staying) + device_votes
    needed = _needed_votes(cluster, votes, len(staying))
    quorum = Quorum(votes >= needed, votes, cluster.expected, needed)
    if not cluster.quorate:
        # Without quorum, wait_for_all asks for every vote, and the tie breaker is not relied on: corosync
        # chooses its node while there is a majority.
        is_waiting = cluster.wait_for_all and votes < cluster.expected
        return quorum._replace(quorate=False) if is_waiting else quorum
    if quorum.quorate:
        return quorum
    if cluster.auto_tie_breaker is None:
        return _with_unknown_options(cluster, quorum)
    # Half is rounded down. The nodes that leave must be too few for a quorum of their own.
    is_tie = votes == cluster.expected // 2 and len(cluster.members) - len(staying) < needed
    return _break_tie(cluster, staying, quorum) if cluster.auto_tie_breaker and is_tie else quorum


def _sum_of_votes(members: Iterable[VotingMember]) -> int:
    return sum(member.votes or 0 for member in members)


def _needed_votes(cluster: ClusterVotes, votes: int, member_count: int) -> int:
    if cluster.two_node and member_count <= 2:
        return 1
    needed = _majority(cluster.expected) if cluster.needed is None else cluster.needed
    return max(needed, _majority(votes))


def _majority(votes: int) -> int:
    return votes // 2 + 1


def _with_unknown_options(cluster: ClusterVotes, quorum: Quorum) -> Quorum:
    """Decides for members without a majority, if only the number of nodes is known."""
    if _sum_of_votes(cluster.members) < quorum.needed:
        return quorum.unknown(
            f"the cluster has quorum without a majority of its nodes; {_ADD_CONF}"
        )
    # Most clusters of two nodes have two_node, whereas few larger ones have a tie breaker.
    if 2 * quorum.votes != cluster.expected or cluster.two_node is not None:
        return quorum
    return quorum.unknown(
        f"{quorum.share} are enough only with two_node or a quorum device; {_ADD_CONF}"
    )


def _break_tie(cluster: ClusterVotes, staying: Sequence[VotingMember], quorum: Quorum) -> Quorum:
    """Decides for half of the votes. The tie breaker is chosen among the members, not from the nodelist."""
    ids = [member.nodeid for member in cluster.members if member.nodeid is not None]
    if cluster.tie_breaker_node is None or len(ids) < len(cluster.members):
        return quorum.unknown(f"{quorum.share} are a tie, and it is unknown which node breaks it")
    chosen = _tie_breaker_id(cluster.tie_breaker_node, ids)
    stays = any(member.nodeid == chosen for member in staying)
    if stays and cluster.allow_downscale:
        return quorum.unknown(
            f"{quorum.share} are a tie, but with allow_downscale a stop changes the expected votes"
        )
    return quorum._replace(quorate=stays, is_tie=True)


def _tie_breaker_id(choice: str, ids: Collection[int]) -> int:
    """Returns the node id that auto_tie_breaker_node selects. From a list, that is the first one that is
    among `ids`."""
    if listed := tie_breaker_ids(choice):
        return next((id_ for id_ in listed if id_ in ids), listed[0])
    return max(ids) if choice == HIGHEST else min(ids)


def votes_by_node_count(members: Iterable[str], node_count: int) -> ClusterVotes:
    """Returns the votes of a cluster without corosync.conf, assuming one vote for each node and no quorum
    device."""
    return ClusterVotes(
        tuple(map(VotingMember, members)),
        node_count,
        node_count=node_count,
        two_node=None if node_count == 2 else False,
        auto_tie_breaker=None,
    )


def configured_votes(conf: Corosync, started_with: Corosync | None = None) -> ClusterVotes:
    """Returns what a daemon counts with after it has read this file, still without members.

    `started_with` is the file that it had before it reloaded `conf`. A reload does not change the tie
    breaker, except that an odd number of votes may disable it. With expected_votes_tracking, a reload does
    not lower the expected votes."""
    votes, started = conf.votes, started_with or conf
    expected = votes.expected_at_startup
    if votes.device and votes.device_votes and not votes.expected_votes:
        # A configured `expected_votes` includes the votes of the device already.
        expected += votes.device_votes
    if started_with:
        tracked = started.votes.expected_at_startup if started.votes.tracks_expected_votes else 0
        expected = max(votes.expected_votes or expected, tracked)
    return ClusterVotes(
        (),
        expected,
        node_count=len(conf.nodes) or None,
        two_node=votes.two_node and not started.votes.auto_tie_breaker,
        wait_for_all=votes.wait_for_all,
        auto_tie_breaker=started.votes._replace(node_votes=votes.node_votes).tie_breaking,
        tie_breaker_node=configured_tie_breaker(started),
        allow_downscale=started.votes.allow_downscale,
        device=configured_device(conf),
    )


def votes_of_named_members(
    conf: Corosync, names: Collection[str], by_name: Mapping[str, NodelistNode]
) -> ClusterVotes:
    """Returns the votes of members that have run with this file for an unknown time. `by_name` has the
    nodes that the file names, by their names in lower case."""
    weights = {node.votes for node in conf.nodes} or {conf.number("quorum.votes") or 1}
    common_weight = min(weights) if len(weights) == 1 else None
    members = [
        listed_member(by_name[name.lower()])._replace(name=name)
        if name.lower() in by_name
        else VotingMember(name, votes=common_weight)
        for name in names
    ]
    at_start = configured_votes(conf)
    cluster = at_start.with_members(members)
    absent = by_name.keys() - map(str.lower, names)
    device = cluster.device
    # With ffsplit, corosync-qdevice only runs if each node has one vote.
    if device and (
        device.is_served_by(absent) or (device.algorithm == "ffsplit" and weights != {1})
    ):
        members = [member._replace(has_device_vote=False) for member in members]
    possible = (
        {at_start.with_members(map(listed_member, conf.nodes)).expected} if conf.nodes else set()
    )
    if conf.votes.last_man_standing and max(weights) == 1:
        # Some time after a node has left, corosync expects only the votes of the others.
        possible.add(len(members))
    others = tuple(sorted(possible - {cluster.expected}))
    return cluster._replace(members=tuple(members), other_expected=others)


def listed_member(node: NodelistNode, has_device_vote: bool | None = None) -> VotingMember:
    return VotingMember(node.label, node.nodeid, node.votes, has_device_vote)


def configured_tie_breaker(conf: Corosync) -> str | None:
    if not conf.votes.auto_tie_breaker:
        return None
    return conf.text("quorum.auto_tie_breaker_node") or LOWEST


def configured_device(
    conf: Corosync, names: Mapping[int, str] | None = None
) -> QuorumDevice | None:
    """Returns the quorum device of a file. `names` are the names of the nodes by their ids, where known."""
    votes = conf.votes
    if not votes.device:
        return None
    server = None
    if found := qnetd_node(conf):
        server = (names or {}).get(found[0].nodeid or 0, found[0].label)
    # Without configured votes, the device gets one vote less than all nodes together. corosync-qdevice does
    # not start with its default algorithm unless that is a single vote.
    device_votes = votes.node_votes - 1 if votes.device_votes is None else votes.device_votes
    default = "ffsplit" if votes.device == "net" and device_votes == 1 else None
    return QuorumDevice(device_votes, conf.text("quorum.device.net.algorithm") or default, server)
