"""The votes and options of votequorum, from the quorum section."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.cmap import Cmap, Entry
from hadoctor.model.nodelist import NodelistNode
from hadoctor.target import DEFAULT_COROSYNC, Target

PROVIDERS = ("corosync_votequorum", "corosync_ykd")
_UINT32_MAX = 0xFFFFFFFF
"""The mask for the 32-bit arithmetic with which corosync calculates votes. If the votes of the device are
this number, corosync treats them as not set."""


class Votes(NamedTuple):
    """The settings of votequorum, and the votes that follow from them."""

    provider: str | None
    """The quorum provider; None means no quorum service."""
    node_count: int
    """The number of nodes in the nodelist."""
    node_votes: int
    """The sum of quorum_votes over the nodelist."""
    expected_votes: int
    """The configured value; 0 if it is not set."""
    device: str | None
    """The model of the quorum device; None without a device."""
    device_votes: int | None
    """The configured votes of the device; None if corosync has to calculate them."""
    two_node: bool
    wait_for_all: bool
    last_man_standing: bool
    auto_tie_breaker: bool
    allow_downscale: bool
    tracks_expected_votes: bool
    """Whether corosync stores the highest number of expected votes on disk and uses it instead of the
    configured one. allow_downscale turns this on."""

    @property
    def uses_votequorum(self) -> bool:
        """Returns whether votequorum runs, so that the other values matter."""
        return self.provider == "corosync_votequorum"

    @property
    def tie_breaker_dropped(self) -> bool:
        """Returns whether the tie breaker is configured but useless: with an odd number of votes, it needs
        wait_for_all. Corosync then disables it, or does not start if last_man_standing is on too."""
        return self.auto_tie_breaker and self.node_votes % 2 == 1 and not self.wait_for_all

    @property
    def tie_breaking(self) -> bool:
        """Returns whether the tie breaker is effective."""
        return self.auto_tie_breaker and not self.tie_breaker_dropped

    @property
    def too_few_node_votes(self) -> bool:
        """Returns whether the device leaves fewer than two of the expected votes to the nodes, in
        corosync's signed arithmetic. Corosync then does not start."""
        if not self.device or not self.device_votes or not self.expected_votes:
            return False
        remaining = (self.expected_votes - self.device_votes) & _UINT32_MAX
        # A number in the upper half of the range is negative as a signed number.
        return remaining < 2 or remaining > _UINT32_MAX // 2

    @property
    def two_node_in_force(self) -> bool:
        """Returns whether two_node is effective. auto_tie_breaker disables it, even if corosync later
        disables the tie breaker too."""
        return self.two_node and not self.auto_tie_breaker

    @property
    def expected_at_startup(self) -> int:
        """Returns the expected votes at startup. They include the votes of a quorum device only if corosync
        calculates those. Votes from `quorum.device.votes` are added later, when the device connects."""
        if self.expected_votes and not self.tracks_expected_votes:
            return self.expected_votes
        if self.device and self.device_votes is None:
            # The device then gets one vote less than all nodes together.
            return (2 * self.node_votes - 1) & _UINT32_MAX
        return self.node_votes

    @property
    def quorum(self) -> int:
        """Returns the number of votes needed for quorum at startup."""
        # A majority is half of the votes plus one, in 32 bits.
        return (
            1
            if self.two_node_in_force
            else max(1, ((self.expected_at_startup + 2) & _UINT32_MAX) // 2)
        )


def read_votes(
    cmap: Cmap, nodes: tuple[NodelistNode, ...], target: Target = DEFAULT_COROSYNC
) -> Votes:
    def is_on(key: str) -> bool:
        return bool(cmap.number(f"quorum.{key}"))

    if target.before("3.0"):
        nodes = tuple(node for node in nodes if "ring0_addr" in node.keys)
    model = cmap.text("quorum.device.model")
    device_votes = cmap.number("quorum.device.votes")
    two_node = is_on("two_node")
    wait_for_all = cmap.number("quorum.wait_for_all")
    return Votes(
        provider=cmap.text("quorum.provider"),
        node_count=len(nodes),
        node_votes=sum(node.votes for node in nodes) & _UINT32_MAX,
        expected_votes=cmap.number("quorum.expected_votes") or 0,
        device=model or None,
        device_votes=None if device_votes == _UINT32_MAX else device_votes,
        two_node=two_node,
        wait_for_all=two_node if wait_for_all is None else bool(wait_for_all),
        last_man_standing=is_on("last_man_standing"),
        auto_tie_breaker=is_on("auto_tie_breaker")
        and is_tie_breaker_node_valid(cmap.entries.get("quorum.auto_tie_breaker_node")),
        allow_downscale=is_on("allow_downscale"),
        tracks_expected_votes=is_on("allow_downscale") or is_on("expected_votes_tracking"),
    )


def is_tie_breaker_node_valid(entry: Entry | None) -> bool:
    """Returns whether auto_tie_breaker_node is missing or valid: lowest, highest, or a list of ids."""
    if entry is None or not isinstance(entry.value, str):
        return True
    if entry.value in ("lowest", "highest"):
        return True
    return bool(tie_breaker_ids(entry.value))


def tie_breaker_ids(text: str) -> list[int]:
    """Returns the node ids that corosync reads from auto_tie_breaker_node. It stops at 0 or at the first
    text that is not a number, and reads nothing if the first number is 0 in 32 bits."""
    import re

    ids: list[int] = []
    unread = text
    while match := re.match(r"[ \t\n\v\f\r]*([+-]?[0-9]+)", unread):
        # As in C, a number beyond 64 bits becomes the nearest limit. 40 characters are enough to see that.
        number = max(-(2**63), min(int(match[1][:40]), 2**63 - 1))
        if number == 0 or (not ids and number & _UINT32_MAX == 0):
            break
        ids.append(number & _UINT32_MAX)
        unread = unread[match.end() :]
    return ids
