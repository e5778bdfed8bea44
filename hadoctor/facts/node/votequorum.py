"""Defines the facts about quorum: the state of votequorum, from `corosync-quorumtool -s -i`, and that of
the quorum device."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import NOT_COMPARED, STATE, Field, Nature, SymptomTopic, compared
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.model.corosync import Corosync
from hadoctor.model.vote_counting import (
    HIGHEST,
    LOWEST,
    ClusterVotes,
    QuorumDevice,
    VotingMember,
    configured_device,
    configured_tie_breaker,
    configured_votes,
)


class Quorate(NamedTuple):
    """Whether this node has quorum."""

    value: bool
    """Whether it has quorum. This is also true if no quorum provider is configured."""
    origin: str = "cibadmin --query"
    """The command that this information comes from."""
    line: str = 'have-quorum="0"'
    """What shows that there is no quorum, if corosync's votes are unknown."""

    @staticmethod
    def derived(facts: Facts) -> Quorate | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Quorate(state.quorate or not state.provider)


class Voter(NamedTuple):
    """A member. `nodeid` 0 is the quorum device."""

    nodeid: int
    votes: int
    device: str = ""
    """The state of the quorum device as this member sees it: A (alive), V (voting), NMW (not master wins)
    and their opposites NA, NV, MW; NR if none is registered. Empty without a quorum device."""

    @property
    def lacks_device_daemon(self) -> bool:
        """Returns whether the quorum device's daemon on a node is missing or does not answer."""
        return self.nodeid != 0 and bool({"NR", "NA"} & set(self.device.split(",")))


@compared(
    "quorum",
    other_fields=NOT_COMPARED,
    provider="provider",
    quorate=STATE,
    expected=Field("expected votes", Nature.STATE),
    total=Field("votes", Nature.STATE),
)
class QuorumState(NamedTuple):
    """The state of votequorum. `expected`, `highest`, `total` and `quorum` count votes."""

    quorate: bool
    provider: str = "corosync_votequorum"
    nodeid: int = 0
    """The ID of this node."""
    ring: str = ""
    """The ring ID, e.g. 1.2f: its leader and a number that increases."""
    expected: int = 0
    highest: int = 0
    """The highest number of votes that was ever expected."""
    total: int = 0
    quorum: int = 0
    """The number of votes needed."""
    blocked: bool = False
    """Whether activity is blocked."""
    flags: tuple[str, ...] = ()
    """2Node, Quorate, WaitForAll, LastManStanding, AutoTieBreaker, AllowDownscale, Qdevice."""
    voters: tuple[Voter, ...] = ()
    rival_ids: tuple[int, ...] = ()
    """Only for pasted text: the members of other partitions that have quorum too, by their own output."""

    @property
    def quorate_ids(self) -> frozenset[int]:
        """Returns the IDs of the members if votequorum has given them quorum; otherwise none."""
        ids = frozenset(voter.nodeid for voter in self.voters if voter.nodeid)
        return ids if self.provider and self.quorate else frozenset()

    def device_votes_for(self, nodeid: int) -> int:
        """Returns the votes that the quorum device gives to a node."""
        # The device is the voter with node ID 0. It counts if it is alive (A) and votes (V).
        flags = (voter.device.split(",") for voter in self.voters if voter.nodeid == nodeid)
        has_device = any({"A", "V"} <= set(own) for own in flags)
        return sum(voter.votes for voter in self.voters if not voter.nodeid and has_device)

    @property
    def has_device_vote(self) -> bool:
        """Returns whether the quorum device votes for this node. It may do so without its server."""
        return self.device_votes_for(self.nodeid) > 0

    def lacks_only_device_vote(self, running: RunningMap) -> bool:
        """Returns whether this partition has no quorum, but would with the votes of the quorum device."""
        votes = parse_unsigned(running.keys.get("quorum.device.votes"))
        # Unless they are set, they are what the nodes leave of the expected votes.
        votes = votes or (
            self.expected - sum(n.votes for n in running.nodes) if running.nodes else 0
        )
        is_decisive = self.total < self.quorum <= self.total + votes
        return is_decisive and not (self.quorate or self.has_device_vote)

    def lead(self, conf: Corosync) -> int:
        """Returns the votes of this partition, less all other votes in corosync.conf.

        It is positive for a majority. Lower expected votes change the quorum, but not this number."""
        return 2 * self.total - configured_votes(conf).expected

    @property
    def missing_node_votes(self) -> int:
        """Returns the number of missing votes of nodes; 0 if all missing votes may belong to a quorum
        device."""
        missing = max(0, self.expected - self.total)
        device = "Qdevice" in self.flags or any(voter.nodeid == 0 for voter in self.voters)
        if not device or any(voter.nodeid == 0 and voter.votes for voter in self.voters):
            return missing
        # A quorum device exists, but is not shown as voting, so some of the missing votes may be its own.
        # The device has one vote, or one less than the nodes. A node is certainly missing only if more votes
        # are missing than the device can have; one of them is then attributed to the device. If no voters are
        # listed, it is unknown whose votes are missing.
        node_votes = sum(voter.votes for voter in self.voters)
        return missing - 1 if node_votes and missing > max(1, node_votes - 1) else 0


def running_votes(
    state: QuorumState,
    names: Mapping[int, str],
    conf: Corosync | None = None,
    cmap: RunningMap | None = None,
) -> ClusterVotes:
    """Returns the votes as the running corosync counts them. `names` are those of the nodes, by their ids.

    `conf` and `cmap` add what corosync-quorumtool does not show: the node of the tie breaker, and the
    algorithm and server of the quorum device."""
    members = tuple(
        VotingMember(
            names.get(voter.nodeid, f"node {voter.nodeid}"),
            voter.nodeid,
            voter.votes,
            state.device_votes_for(voter.nodeid) > 0,
        )
        for voter in state.voters
        if voter.nodeid
    )
    device = configured_device(conf, names) if conf else None
    if device_votes := sum(voter.votes for voter in state.voters if not voter.nodeid):
        device = (device or QuorumDevice(0))._replace(votes=device_votes)
    return ClusterVotes(
        members,
        state.expected,
        state.quorum,
        node_count=len(conf.nodes) if conf and conf.nodes else None,
        quorate=state.quorate,
        two_node="2Node" in state.flags,
        wait_for_all="WaitForAll" in state.flags,
        auto_tie_breaker="AutoTieBreaker" in state.flags,
        tie_breaker_node=_running_tie_breaker(conf, cmap),
        allow_downscale="AllowDownscale" in state.flags,
        device=device,
    )


def _running_tie_breaker(conf: Corosync | None, cmap: RunningMap | None) -> str | None:
    """Returns the choice that corosync started with; the file may have changed since."""
    configured = configured_tie_breaker(conf) if conf else None
    kind = cmap.keys.get("runtime.votequorum.atb_type", "") if cmap else ""
    listed = None if configured in (LOWEST, HIGHEST) else configured
    return {"1": LOWEST, "2": HIGHEST, "3": listed}.get(kind, configured)


class Voters(NamedTuple):
    """The members, which `pvecm nodes` shows without the state of quorum."""

    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> Voters | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Voters(state.voters)


@compared("quorum device", SymptomTopic.NETWORK, state=STATE)
class QdeviceState(NamedTuple):
    """The state of the quorum device's daemon, from `corosync-qdevice-tool -s`."""

    model: str
    """Net, or empty."""
    state: str
    """Connected, Connecting, Disconnected …"""
    host: str = ""
    """The server with its port."""
    algorithm: str = ""

    @property
    def out_of_reach(self) -> bool:
        """Returns whether its server cannot be reached. A connected server may have good reasons not to
        vote."""
        return bool(self.state) and self.state.lower() != "connected"


class DecisiveVote(NamedTuple):
    """The data of a finding about a quorum device whose missing vote would give quorum."""


class KeptVote(NamedTuple):
    """The data of a finding about a quorum device that still votes, and so explains no lack of quorum."""


class QdeviceHealth(NamedTuple):
    """The facts that show whether the quorum device votes: the state of its daemon, and the list of
    members."""

    device: QdeviceState | None
    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> QdeviceHealth | Unknown:
        device, voters = facts.get(QdeviceState), facts.get(Voters)
        if isinstance(voters, Unknown):
            return voters if isinstance(device, Unknown) else QdeviceHealth(device, ())
        return QdeviceHealth(None if isinstance(device, Unknown) else device, voters.voters)
