"""The verdict: whether a cluster would survive the loss of each node.

This module has the types that the reports show.

* `survive` simulates a configuration. `diagnosis.verdicts` selects those of a run, and supplies the judge.
* `never_started` decides whether a resource that stays down is a mistake.
* `slow_colocations` recognises those that the scheduler cannot place in time.
* `takeovers` starts from the status of a running cluster, and checks the nodes that would take over."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.simulation import NeverStarted
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.stopped import DownResource


class Placement(NamedTuple):
    """Where a primitive or bundle runs. For a resource inside a bundle, these are the hosts."""

    resource: str
    nodes: tuple[str, ...] = ()
    promoted: tuple[str, ...] = ()


class Loss(NamedTuple):
    """The effect of losing one node, after the cluster has settled."""

    node: str
    moves: tuple[Move, ...] = ()
    down: tuple[DownResource, ...] = ()
    """Resources that ran before and are now down. Fence devices are not counted."""
    running: int = 0
    """How many resources still run."""
    fenced: bool = False
    """Whether the lost node is fenced first."""
    quorum: bool = True
    """Whether the other nodes have quorum."""
    notes: tuple[str, ...] = ()
    unchecked: str = ""
    """Why this loss was not simulated."""
    placement: tuple[Placement, ...] = ()
    """Where every resource runs afterwards."""
    has_cluster_fault: bool = False
    """Whether `notes` has a reason for an outage that is not about one resource."""
    unverified: tuple[str, ...] = ()
    """What the result takes for granted, although the running cluster does not show it."""
    settles: bool = True

    @property
    def has_outage(self) -> bool:
        return bool(self.down) or self.has_cluster_fault

    @property
    def survived(self) -> bool:
        """Returns whether everything that ran before runs again."""
        return not self.has_outage and not self.unchecked


class Verdict(NamedTuple):
    """The verdict on one configuration."""

    path: str
    """The path of the input that has the configuration."""
    program: str = ""
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    unchecked: str = ""
    """Why there is no verdict."""
    nodes: tuple[str, ...] = ()
    """The nodes that are online at the start."""
    always_down: tuple[DownResource, ...] = ()
    """Resources that are down even with all nodes online."""
    losses: tuple[Loss, ...] = ()
    """The result of losing each node; empty if nothing runs that could be lost."""
    assumed: tuple[str, ...] = ()
    """The assumptions that were made where the configuration alone does not tell."""
    placement: tuple[Placement, ...] = ()
    """Where every resource runs with all nodes online."""
    never_started: tuple[NeverStarted, ...] = ()
    """Those in `always_down` that have a reason of their own, and are not switched off on purpose."""
    settles: bool = True
    """Whether the cluster settles with all nodes online."""
    usable_nodes: int = 0
    """How many of `nodes` are neither on standby nor in maintenance."""
