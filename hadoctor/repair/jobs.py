"""The order of the work: files, what makes the nodes use them, the repairs of each node, procedures."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.repair.distribute.plan import Proposal
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.plan import Plan
from hadoctor.repair.procedure import Procedure, Turn, conditional
from hadoctor.repair.rollout.actions import Rollout
from hadoctor.repair.rollout.preview import Preview
from hadoctor.repair.step import Disruption, Repair, Run, Symptom

_FOR_ALL = ("cibadmin", "corosync-cfgtool", "crm_attribute", "crm_resource", "stonith_admin")
"""Programs whose effect reaches the whole cluster."""


class Job(NamedTuple):
    title: str
    work: Transfer | Repair | Rollout
    node: str = ""
    """Where a transfer or a repair runs."""
    cures: tuple[Symptom, ...] = ()
    preview: tuple[str, ...] = ()
    stops_cluster: bool = False

    @property
    def key(self) -> object:
        """A run tries each job only once, even if its steps change."""
        return self.title, self.node, frozenset(one.key for one in self.cures)

    @property
    def disruption(self) -> Disruption:
        return self.work.disruption

    @property
    def name(self) -> str:
        return f"on {self.node}: {self.title}" if isinstance(self.work, Repair) else self.title

    def like(self, other: Job) -> bool:
        """Whether both do the same, with the same effect. Messages may differ, as some contain numbers."""
        return (self.key, _what(self), self.preview) == (other.key, _what(other), other.preview)


class Agenda(NamedTuple):
    proposals: tuple[Proposal, ...]
    jobs: tuple[Job, ...]
    by_hand: dict[str, Plan]
    """The procedures that are left, by node."""
    postponed: tuple[Procedure, ...] = ()


def agenda(
    proposals: Sequence[Proposal],
    joint: Sequence[Procedure],
    plans: Mapping[str, Plan],
    preview: Callable[[Rollout], Preview],
) -> Agenda:
    """`joint`: planned with the facts of all nodes, such as what is left to do after the transfers."""
    files = [Job(one.order.title, one, one.node) for each in proposals for one in each.transfers]
    owned = [(one.rollouts[0].nodes[0], one) for one in joint]
    owned += ((name, one) for name, plan in plans.items() for one in plan.procedures)
    early: list[Job] = []
    late: list[Job] = []
    left: dict[str, list[Procedure]] = {}
    for name, procedure in owned:
        if procedure.turn is Turn.LATER:
            continue
        first = procedure in joint
        found = _job(procedure, name, preview, later=first and bool(files))
        if isinstance(found, Job):
            (early if first or procedure.turn is Turn.FIRST else late).append(found)
        else:
            left.setdefault(name, []).append(found)
    repairs = (_on(name, one) for name, plan in plans.items() for one in plan.repairs)
    jobs = _once((*files, *early, *repairs, *late))
    by_hand = {
        name: Plan(
            (),
            tuple(one for one in left.get(name, ()) if not _covered(one, jobs)),
            plans[name].broken if name in plans else (),
        )
        for name in dict.fromkeys((*plans, *left))
    }
    postponed = tuple(one for _, one in owned if one.turn is Turn.LATER)
    return Agenda(tuple(proposals), jobs, by_hand, postponed)


def _on(node: str, repair: Repair) -> Job:
    return Job(repair.title, repair, node, repair.cures, repair.preview)


def _job(
    procedure: Procedure, node: str, preview: Callable[[Rollout], Preview], *, later: bool
) -> Job | Procedure:
    """The procedure stays one if hadoctor cannot carry it out. `later`: its turn comes after other jobs,
    and only then is it clear whether it is safe."""
    if procedure.repair:
        return _on(node, procedure.repair)
    for rollout in procedure.rollouts:
        seen = preview(rollout)
        if later or (seen.applies and not seen.objections):
            title = procedure.deed or procedure.title
            return Job(title, rollout, "", procedure.cures, seen.lines, seen.stops_cluster)
        if seen.applies or not procedure.lines:
            return _unsafe(procedure, seen.objections)
    return procedure._replace(rollouts=())


def _unsafe(procedure: Procedure, objections: Sequence[str]) -> Procedure:
    """What stops hadoctor is as dangerous for a human who pastes the commands."""
    warning = "Do not follow these steps until the reason above is resolved."
    lines = (warning, *conditional(procedure.lines)) if procedure.lines else ()
    return procedure._replace(why="; ".join(objections), lines=lines, rollouts=())


def _covered(procedure: Procedure, jobs: Sequence[Job]) -> bool:
    cured = {symptom.key for job in jobs for symptom in job.cures}
    return bool(procedure.cures) and all(one.key in cured for one in procedure.cures)


def _once(jobs: Iterable[Job]) -> tuple[Job, ...]:
    """Several nodes may plan the same change of the cluster."""
    found: dict[object, Job] = {}
    for job in jobs:
        found.setdefault((_what(job), "" if _for_all(job) else job.node), job)
    return tuple(found.values())


def _what(job: Job) -> object:
    return job.work.steps if isinstance(job.work, Repair) else job.work


def _for_all(job: Job) -> bool:
    return isinstance(job.work, Repair) and all(
        isinstance(one, Run) and one.do[0] in _FOR_ALL for one in job.work.steps
    )
