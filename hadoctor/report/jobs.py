"""The plan of `diagnose --fix-cluster`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from hadoctor.phrase import PREDICTS
from hadoctor.repair.distribute import Transfer
from hadoctor.repair.jobs import Job, RepairPlan
from hadoctor.repair.procedure import Turn
from hadoctor.repair.rollout.actions import Rollout
from hadoctor.repair.step import Repair
from hadoctor.report import distribution, plan, rollout
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.plan import Lines
from hadoctor.report.text import plural, printable


def choices(planned: RepairPlan) -> Lines:
    """Says which version of each file is taken, unless a rollout settles that. The transfers are among
    the jobs."""
    settled = {symptom.code for job in planned.jobs for symptom in job.cures}
    for proposal in planned.proposals:
        if proposal.code not in settled:
            yield from distribution.document(proposal._replace(transfers=()))


def name(job: Job) -> str:
    return f"on {job.node}: {job.title}" if isinstance(job.work, Repair) else job.title


def document(jobs: Sequence[Job], first: int = 1) -> Lines:
    """`first`: the number of the first one."""
    if not jobs:
        return
    yield [("plain", f"plan: {plural(len(jobs), 'more change' if first > 1 else 'change')}")]
    yield []
    for number, job in enumerate(jobs, first):
        yield [("code", f"{number}. {printable(name(job))}")]
        if isinstance(job.work, Repair):
            yield from plan.details(job.work)
        elif isinstance(job.work, Rollout):
            yield from _rollout(job, job.work)
        else:
            yield from distribution.details(job.work)
        if job.intent:
            yield _line("warning", f"note: {job.intent}, so --yes needs --select")
        yield []


def postponed(planned: RepairPlan) -> str:
    """Returns the codes for --select, as procedures that can wait are only planned on request."""
    procedures = (procedure for node in planned.by_node.values() for procedure in node.procedures)
    later = (procedure for procedure in procedures if procedure.turn is Turn.LATER)
    return ",".join(dict.fromkeys(s.code for procedure in later for s in procedure.cures))


def nothing_planned(planned: RepairPlan) -> str:
    """For a cluster that has problems."""
    if codes := postponed(planned):
        return f"nothing is planned: follow the 'fix' lines above, or add --select {codes}"
    return "--fix-cluster has no repair for this: follow the 'fix' lines above"


def _rollout(job: Job, work: Rollout) -> Lines:
    codes = ", ".join(dict.fromkeys(one.code for one in job.cures))
    yield _line("dim", f"for {codes}; " * bool(codes) + f"disruption: {job.disruption.word}")
    yield from rollout.document(work)
    if job.preview:
        yield _line("note", PREDICTS)
        yield from (_line("plain", line, 5) for line in job.preview)
    if job.stops_cluster:
        yield _line("warning", "note: this stops the cluster on all nodes at once")
    yield _line("dim", "each step is checked first; at any surprise, hadoctor goes back")


def _line(style: str, text: str, indent: int = 3) -> list[Piece]:
    return [("plain", " " * indent), HANG, (style, printable(text))]


def machine(job: Job) -> dict[str, Any]:
    return {
        "title": job.title,
        "node": job.node or None,
        "cures": [{"code": one.code, "message": one.message} for one in job.cures],
        "disruption": job.disruption.word,
        "stops_cluster": job.stops_cluster,
        "intent": job.intent or None,
        "preview": list(job.preview),
        "shows": _shown(job.work),
    }


def _shown(work: Transfer | Repair | Rollout) -> list[str]:
    if isinstance(work, Repair):
        return [line for step in work.steps for line in plan.step_lines(step)]
    if isinstance(work, Rollout):
        return [line for step in rollout.steps(work) for line in (step.text, *step.difference)]
    return distribution.changes(work)
