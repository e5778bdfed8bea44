"""# QUO014 qdevice-votes

The votes of the quorum device don't match those of the nodes, `expected_votes` or the algorithm.

`corosync -t` accepts all of this: it shows only when the daemons start, or when nodes are lost.
"""

from typing import NamedTuple

from hadoctor.finding import Applicability, Fix, Note
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.model.qdevice import DEFAULT_QDEVICE_ALGORITHM
from hadoctor.model.votes import Votes


class QuorumDeviceVotes(NamedTuple):
    """A quorum device, with the settings that its votes depend on."""

    votes: Votes
    model: Entry
    """The entry `quorum.device.model`."""
    votes_entry: Entry | None
    """The entry `quorum.device.votes`, if it is set."""
    expected: Entry | None
    """The entry `quorum.expected_votes`, if corosync uses it."""
    algorithm: str
    """The algorithm of the device; empty unless the model is net."""

    @property
    def incalculable(self) -> bool:
        """Returns whether corosync would have to calculate the votes of the device but cannot.

        It calculates them if they are not set, but only without expected_votes and with one vote per
        node."""
        return self.votes.device_votes is None and (
            self.expected is not None or self.votes.node_count != self.votes.node_votes
        )

    @property
    def starves_nodes(self) -> bool:
        """Returns whether expected_votes leaves too few votes for the nodes after those of the device."""
        return not self.incalculable and self.votes.too_few_node_votes and self.expected is not None

    @property
    def allows_start(self) -> bool:
        """Returns whether corosync starts with the votes of the device."""
        return not (self.incalculable or self.starves_nodes)

    @property
    def is_lms(self) -> bool:
        return self.algorithm in ("lms", "2nodelms")

    @property
    def place(self) -> Entry:
        """Returns the entry at which a finding about the votes points."""
        return self.votes_entry or self.model


def read_qdevice(corosync: Corosync) -> QuorumDeviceVotes | None:
    """Returns the quorum device, or None if there is none or its votes are unknown."""
    votes, model = corosync.votes, corosync.entry("quorum.device.model")
    votes_entry = corosync.entry("quorum.device.votes")
    if not votes.uses_votequorum or not votes.device or model is None:
        return None
    if votes_entry is None and not corosync.is_certainly_unset("quorum.device.votes"):
        return None
    expected = corosync.entry("quorum.expected_votes") if votes.expected_votes else None
    algorithm = corosync.text("quorum.device.net.algorithm") or DEFAULT_QDEVICE_ALGORITHM
    return QuorumDeviceVotes(
        votes, model, votes_entry, expected, algorithm if votes.device == "net" else ""
    )


def one_vote_fix(corosync: Corosync, applicability: Applicability) -> Fix | None:
    """Returns a fix that gives the device one vote, or None if that leaves too few for the nodes."""
    if corosync.votes._replace(device_votes=1).too_few_node_votes:
        return None
    edits = set_key(corosync, "quorum.device.votes", "1")
    return Fix("set votes: 1", edits, applicability) if edits else None


def uneven_vote_notes(corosync: Corosync) -> tuple[Note, ...]:
    """Returns notes for up to three nodes that do not have exactly one vote."""
    entries = [node.keys["quorum_votes"] for node in corosync.nodes if node.votes != 1]
    return tuple(Note(entry.span, f"votes: {entry.text}") for entry in entries[:3])
