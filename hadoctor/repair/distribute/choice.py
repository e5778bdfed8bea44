"""Decides which version of a file is correct, by the majority and by what is running.

A wrong choice spreads a mistake to the whole cluster, so any doubt leaves the choice to a human.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple


class Version(NamedTuple):
    """Copies of a file that mean the same."""

    nodes: tuple[str, ...]
    """The nodes that have it on disk."""
    running: tuple[str, ...] = ()
    """The nodes that have quorum and run with it, whatever is on their disks."""
    number: int = 0
    """Its config_version."""
    defect: str = ""
    """Why it must not be distributed."""

    @property
    def names(self) -> str:
        return ", ".join(self.nodes)


class Chosen(NamedTuple):
    version: Version
    why: str


class Undecided(NamedTuple):
    why: str


def choose(versions: Sequence[Version], unseen: int, *, proven: bool) -> Chosen | Undecided:
    """`unseen`: the number of nodes whose file is unknown. `proven`: whether corosync itself has
    reported what it runs with. Only then can that decide without a majority."""
    usable = [one for one in versions if not one.defect]
    if not usable:
        return Undecided("no node has a usable version")
    best = max(usable, key=lambda one: (len(one.nodes), bool(one.running)))
    rivals = [one for one in usable if one is not best]
    running = [one for one in rivals if one.running]
    if running and not best.running:
        return Undecided(
            f"more nodes have the version of {best.names}, but the cluster runs with that of"
            f" {running[0].names}"
        )
    decisive = proven and best.running and not running
    if not decisive and len(best.nodes) <= sum(len(one.nodes) for one in rivals) + unseen:
        hidden = ", and not all nodes could be compared" if unseen else ""
        return Undecided(f"no version has a majority{hidden}")
    newest = max(versions, key=lambda one: one.number)
    if newest.number > best.number:
        return Undecided(
            f"config_version is {newest.number} on {newest.names}, but {best.number} on"
            f" {best.names}: a change may be under way"
        )
    if not decisive and any(len(one.nodes) > len(best.nodes) for one in versions):
        return Undecided(f"only the version of {best.names} is usable, but it may be outdated")
    reasons = ["more nodes have it than any other"] if rivals else ["it is the only usable version"]
    if any(len(one.nodes) == len(best.nodes) for one in rivals):
        reasons = []
    if proven and best.running:
        reasons.append(f"corosync runs with it and has quorum on {', '.join(best.running)}")
    return Chosen(best, ", and ".join(reasons))
