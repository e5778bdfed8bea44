"""Turns the repair with a commit into a job, with the gate's prediction."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.repair.work.step import Disruption, Repair


def commit_job(repair: Repair, live: LiveCib, gate: Gate, risks: Iterable[Risk] = ()) -> Job:
    """Returns the job even if its prediction has objections. `risks` are those that its planner knows."""
    prediction = gate.commit(repair, live).with_doubts_as_risks().with_risks(risks)
    least = Disruption.RESTART if prediction.reactions else Disruption.NONE
    actions = tuple(map(str, prediction.reactions))
    repair = repair._replace(
        disruption=max(least, prediction.disruption),
        preview=(*actions, *prediction.effect_lines),
        affected=tuple(sorted(loss.subject for loss in prediction.outages)),
        risk=prediction.risk,
    )
    return Job(repair.title, repair, live.node, prediction=prediction)
