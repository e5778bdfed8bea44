"""Describes a job of a repair plan as a change."""

from __future__ import annotations

import posixpath
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.phrase import INTENTIONAL, listed
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.permit.accepted_work import interrupted_by
from hadoctor.repair.permit.cautions import Caution, DoubledAddress, ManagedFile, StoppedUnits
from hadoctor.repair.plan.cluster import DOWN_CODES, RUNS_SAMPLE
from hadoctor.repair.plan.planners.cib import CHANGES_BEHAVIOUR
from hadoctor.repair.work.actions import CONF, Rollout
from hadoctor.repair.work.step import Harm, Repair
from hadoctor.report.change import FULL_STOP, Change
from hadoctor.report.job_steps import full_steps, short_steps
from hadoctor.report.predicted import with_prediction

SEALED_KEY = "the key will be relayed encrypted, in memory, over hadoctor's own connections"


def job_name(job: Job, *, with_node: bool) -> str:
    """Returns what a job does, in the imperative. `with_node` says that the run has several."""
    if job.cleanups:
        resource, nodes = job.cleanups[0].resource, [item.node for item in job.cleanups]
        if job.retried_nodes and len(nodes) > len(job.retried_nodes):
            # If the start fails there, the cluster goes on to the others.
            return f"try {resource} again"
        if job.retried_nodes:
            return f"try {resource} again on {listed(job.retried_nodes)}"
        return f"clear the failures of {resource} on {listed(nodes)}"
    if isinstance(job.work, Transfer):
        file = "the authkey" if job.work.is_key else "corosync.conf"
        return f"copy {file} from {job.work.order.origin.node} to {job.node}"
    if isinstance(job.work, Repair) and job.work.name:
        return job.work.name
    names_node = job.only_edits_cib or job.title.endswith(f" on {job.node}")
    needs_node = with_node and isinstance(job.work, Repair) and not names_node
    return f"{job.title}, on {job.node}" if needs_node else job.title


def change_of(
    job: Job,
    number: int,
    cautions: Sequence[Caution] = (),
    *,
    with_node: bool,
    verbose: bool = False,
    earlier: Sequence[Job] = (),
) -> Change:
    """`earlier` are the jobs that are shown above it, and of which its prediction knows nothing."""
    name = job_name(job, with_node=with_node)
    cleared = [cleanup.node for cleanup in job.cleanups]
    place = f" on {listed(cleared)}" if len(cleared) > len(job.retried_nodes) else ""
    change = Change(
        title=f"{name}, by clearing its failures{place}" if job.retried_nodes else name,
        number=number,
        steps=tuple(full_steps(job) if verbose else short_steps(job)),
        notes=tuple(_notes(job, earlier)),
        effects=tuple(_own_effects(job, cautions)),
        risks=tuple(_own_risks(job, cautions)),
        action=name.removesuffix(RUNS_SAMPLE).replace(CONF, posixpath.basename(CONF)),
        outages=tuple(sorted(interrupted_by(job))),
        harms=frozenset([Harm.PLANNED_WORK] if job.who else ()),
    )
    preview = job.work.preview if isinstance(job.work, Repair) else ()
    retried = job.cleanups[0].resource if job.cleanups else ""
    change = with_prediction(change, job.prediction, preview, retried=retried)
    if job.is_retry and change.outages and not job.prediction.outages:
        # These services only move if the first start fails again.
        harms = change.harms | {Harm.OUTAGE}
        change = change._replace(outages=(), endangered=change.outages, harms=harms)
    # The name of a start says already that its nodes join.
    is_start = bool(job.cures) and all(cure.code in DOWN_CODES for cure in job.cures)
    return change._replace(lets_nodes_join=False) if is_start else change


def _notes(job: Job, earlier: Sequence[Job]) -> Iterator[str]:
    work = job.work
    yield from job.evidence
    # A risk or a prediction says more than these general notes.
    is_superseded = {
        INTENTIONAL: bool(job.who),
        CHANGES_BEHAVIOUR: bool(job.prediction.risks),
    }
    if job.cleanups:
        yield "this erases the failure history, and only helps if the cause is gone"
    elif job.note and not is_superseded.get(job.note):
        yield job.note
    if isinstance(work, Repair):
        if not (job.cleanups or planned_reversibility(work).is_possible):
            yield "this cannot be undone"
    elif not isinstance(work, Rollout) and work.why_confirm:
        yield work.why_confirm
    if job.copies_key:
        yield SEALED_KEY
    if job.prediction.affected and any(other.preview for other in earlier):
        yield "the prediction does not include the changes above"


def _own_effects(job: Job, cautions: Sequence[Caution]) -> Iterator[str]:
    if job.stops_cluster:
        yield FULL_STOP
    stopped = (item for item in cautions if isinstance(item, StoppedUnits))
    for units, nodes in _nodes_by((item.units, item.node) for item in stopped):
        yield f"{listed(units, len(units))} will stop with the cluster on {nodes}, and start again"
    for caution in cautions:
        if isinstance(caution, DoubledAddress):
            yield f"the node that keeps {caution.address} will announce it to clients (gratuitous ARP)"


def _own_risks(job: Job, cautions: Sequence[Caution]) -> Iterator[str]:
    if job.who:
        yield f"this may undo planned work: {job.who}"
    managed = (item for item in cautions if isinstance(item, ManagedFile))
    for (path, tool), nodes in _nodes_by(((item.path, item.tool), item.node) for item in managed):
        yield (
            f"{path} on {nodes} says that {tool or 'a tool'} manages it. Make the same change in"
            " that tool, or its next run will revert this change"
        )


def _nodes_by(pairs: Iterable[tuple[tuple[str, ...], str]]) -> list[tuple[tuple[str, ...], str]]:
    """Returns each subject once, with the nodes that have it."""
    nodes: dict[tuple[str, ...], list[str]] = {}
    for subject, node in pairs:
        nodes.setdefault(subject, []).append(node)
    return [(subject, listed(names)) for subject, names in nodes.items()]
