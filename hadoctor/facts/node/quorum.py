"""The state of votequorum: `corosync-quorumtool -s -i`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import STATE, VARYING, Field, Nature, compared


class Voter(NamedTuple):
    """A member. `nodeid` 0 is the quorum device."""

    nodeid: int
    votes: int
    device: str = ""
    """Its state of the quorum device: A (alive), V (voting), NMW (not master wins) and their
    opposites NA, NV, MW; NR if none is registered. Empty without a quorum device."""

    @property
    def cut_off(self) -> bool:
        """Whether the quorum device's daemon on a node is missing or does not answer."""
        return self.nodeid != 0 and bool({"NR", "NA"} & set(self.device.split(",")))


@compared(
    "quorum",
    whole=VARYING,
    provider="provider",
    quorate=STATE,
    expected=Field("expected votes", Nature.STATE),
    total=Field("votes", Nature.STATE),
)
class QuorumState(NamedTuple):
    """All numbers are votes."""

    quorate: bool
    provider: str = "corosync_votequorum"
    nodeid: int = 0
    """Of this node."""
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

    @property
    def lacking(self) -> int:
        """The missing votes, unless they may all be those of a quorum device that is known to exist."""
        missing = max(0, self.expected - self.total)
        device = "Qdevice" in self.flags or any(one.nodeid == 0 for one in self.voters)
        if not device or any(one.nodeid == 0 and one.votes for one in self.voters):
            return missing
        # The device has one vote, or one less than the nodes; without members, it may be voting.
        nodes = sum(one.votes for one in self.voters)
        return missing - 1 if nodes and missing > max(1, nodes - 1) else 0


class Voters(NamedTuple):
    """The members, which `pvecm nodes` shows without the state of quorum."""

    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> Voters | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Voters(state.voters)
