"""Says which jobs each command line may apply. `consent` then asks, or compares them with --allow.

A row for scripts must never permit more than in an earlier release."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, Flag, auto
from typing import NamedTuple

from hadoctor.repair.choose.copies import Certainty, Proposal
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.work.actions import Rollout

_MIN_PYTHON = (3, 10)


class Scope(Enum):
    """The nodes and the kinds of work that a run is about."""

    NODE = auto()
    """`--fix`."""
    OWN_SHARE = auto()
    """`--fix` on a terminal, without ssh."""
    FILES = auto()
    """`--all --fix` in a script."""
    CLUSTER = auto()
    """`--fix-cluster`, or `--fix` on a terminal with ssh."""

    @property
    def is_local(self) -> bool:
        """Returns whether only this node is diagnosed and changed."""
        return self in (Scope.NODE, Scope.OWN_SHARE)


class WorkKind(Flag):
    NODE_REPAIR = auto()
    SHARE = auto()
    COPY = auto()
    COPY_TO_OLD_NODE = auto()
    """The node has corosync 2 or an old Python."""
    CLUSTER_CHANGE = auto()


class Permission(NamedTuple):
    """All that differs between the scopes while their jobs run."""

    kinds: WorkKind
    lowest: Certainty
    """How sure a choice must be at least."""
    locks_all_nodes: bool = True
    """If not, only the nodes that have a job in the first plan are locked."""
    goes_on_after_failure: bool = False
    """Whether the jobs are independent, so that the next one is tried after a failure that did no harm."""
    needs_every_node: bool = True
    """Whether the run has failed if a node cannot be locked, or cannot roll back an interrupted repair."""

    @property
    def has_rollouts(self) -> bool:
        return WorkKind.SHARE in self.kinds or WorkKind.CLUSTER_CHANGE in self.kinds

    def may_finish(self, interrupted: Rollout) -> bool:
        if WorkKind.CLUSTER_CHANGE in self.kinds:
            return True
        is_share = bool(interrupted.peers)
        return is_share and WorkKind.SHARE in self.kinds

    def copies(self, proposal: Proposal, hosts: Sequence[LiveHost]) -> Proposal:
        """Leaves the copies that are not permitted to a person."""
        if WorkKind.COPY_TO_OLD_NODE in self.kinds:
            return proposal
        by_name = {host.name: host for host in hosts}
        return proposal.by_hand(lambda copy: _why_too_old(copy, by_name[copy.node]))

    def jobs(self, plan: RepairPlan) -> RepairPlan:
        return plan._replace(jobs=tuple(job for job in plan.jobs if _kind(job, plan) in self.kinds))


_PERMISSIONS = {
    Scope.NODE: Permission(WorkKind.NODE_REPAIR, Certainty.PROVEN, goes_on_after_failure=True),
    Scope.OWN_SHARE: Permission(WorkKind.NODE_REPAIR | WorkKind.SHARE, Certainty.PROVEN),
    Scope.FILES: Permission(WorkKind.COPY, Certainty.PROVEN, locks_all_nodes=False),
    Scope.CLUSTER: Permission(~WorkKind.SHARE, Certainty.FITS_HOSTS, needs_every_node=False),
}


def permission_for(scope: Scope, *, is_reviewed: bool) -> Permission:
    """A person who is asked, on a terminal or with a saved plan, may also accept what is only proposed."""
    permission = _PERMISSIONS[scope]
    return permission._replace(lowest=Certainty.PROPOSED) if is_reviewed else permission


def for_scripts(plan: RepairPlan) -> RepairPlan:
    """Returns the plan without the work that only a person's answer allows."""
    return plan._replace(
        proposals=tuple(
            file._replace(transfers=tuple(copy for copy in file.transfers if not copy.is_proposed))
            for file in plan.proposals
        ),
        jobs=tuple(job for job in plan.jobs if not job.is_proposed),
        by_node={
            name: node._replace(
                repairs=tuple(repair for repair in node.repairs if not repair.is_proposed)
            )
            for name, node in plan.by_node.items()
        },
    )


def _kind(job: Job, plan: RepairPlan) -> WorkKind:
    if isinstance(job.work, Transfer):
        return WorkKind.COPY
    if any(job.work in node.repairs for node in plan.by_node.values()):
        return WorkKind.NODE_REPAIR
    return WorkKind.SHARE if job.is_share else WorkKind.CLUSTER_CHANGE


def _why_too_old(copy: Transfer, host: LiveHost) -> str:
    if host.python < _MIN_PYTHON:
        version = ".".join(map(str, host.python))
        return f"{host.name} has Python {version}, so only --fix-cluster installs it"
    if not copy.is_key and host.release.before("3.0"):
        return "corosync 2 has no option to test a new file, so only --fix-cluster installs it"
    return ""
