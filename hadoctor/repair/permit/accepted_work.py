"""Says what a yes to a job covers, whether a person has typed it or has approved a saved plan."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from enum import Enum
from hashlib import sha256
from typing import NamedTuple

from hadoctor.repair.gate.gate import NOTHING_MOVES
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.health import Approval, LiveLoss
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.work.actions import Rollout, TextEdit
from hadoctor.repair.work.cib_patch import patch_diff
from hadoctor.repair.work.step import Commit, Disruption, Repair, Run, WriteFile
from hadoctor.util.secrets import mask_named_secrets


class AcceptedEffects(NamedTuple):
    """The effects that were shown with a job. Saved plans store these fields."""

    disruption: Disruption
    losses: tuple[tuple[str, str], ...]
    """The name of each `LossKind`, and its subject."""
    affected: tuple[str, ...]
    prediction: tuple[str, ...]
    intent: str
    risk: str
    not_predicted: tuple[str, ...] = ()
    """Why effects are not known."""
    risks: tuple[tuple[str, str], ...] = ()
    """The kind of harm and the subject of each risk. Its wording, which `risk` has, may change."""

    @classmethod
    def of(cls, job: Job) -> AcceptedEffects:
        losses, affected = _named(job.prediction.losses), job.prediction.affected
        return cls(
            disruption=job.disruption,
            losses=tuple(sorted(losses)),
            affected=tuple(sorted(affected)),
            prediction=job.preview,
            intent=job.intent,
            risk=job.prediction.risk,
            not_predicted=tuple(item.why for item in job.prediction.not_predicted),
            risks=tuple(sorted(_risk_keys(job))),
        )

    def cover(self, job: Job) -> bool:
        if not self.cover_risks(job):
            return False
        if not set(job.prediction.unknown_effects) <= set(self.not_predicted):
            return False
        if job.stops_cluster:
            # Whatever stops meanwhile is part of a stop of all nodes. What stays down is not.
            implied = Approval(self.disruption, affected=frozenset(self.affected))
            lasting = (loss for loss in job.prediction.lasting_losses if not implied.covers(loss))
            return _named(lasting) <= {*self.losses}
        lines = job.work.preview if isinstance(job.work, Repair) else ()
        return (
            job.disruption <= self.disruption
            and _named(job.prediction.losses) <= {*self.losses}
            and job.prediction.affected <= {*self.affected}
            and {*lines} <= {*self.prediction, NOTHING_MOVES, NO_EFFECT}
        )

    def cover_risks(self, job: Job) -> bool:
        """Returns whether the job has no further risk, and ends no planned work that was not shown."""
        # `intent` has the text of the risks, followed by who has set the state that the job ends.
        names_planned_work = self.intent != self.risk
        return _risk_keys(job) <= {*self.risks} and (names_planned_work or not job.who)


def _risk_keys(job: Job) -> set[tuple[str, str]]:
    return {
        (risk.harm.name.lower(), subject)
        for risk in job.prediction.all_risks
        for subject in risk.subjects or ("",)
    }


def _named(losses: Iterable[LiveLoss]) -> set[tuple[str, str]]:
    return {(loss.kind.name.lower(), loss.subject) for loss in losses}


def interrupted_by(job: Job) -> frozenset[str]:
    """Returns the resources and nodes that clients lose through a job, if only for the time of a move. It
    is empty for the start or restart of a node that runs nothing."""
    lost = {loss.subject for loss in job.prediction.outages}
    if isinstance(job.work, Repair) and job.disruption >= Disruption.FAILOVER:
        return frozenset(lost or job.work.affected)
    return frozenset(lost)


def covers(accepted: Job, job: Job) -> bool:
    """Returns whether a job does no more than one that was accepted."""
    return is_same_work(accepted, job) and AcceptedEffects.of(accepted).cover(job)


def exact_effects(jobs: Iterable[Job]) -> list[object]:
    """Returns what jobs do, for a consent that covers neither more nor less. The wording of their risks is
    left out, as it may have the path of a file."""
    return [
        (
            job.title,
            work_digest(job),
            sorted(job.prediction.reactions),
            AcceptedEffects.of(job)._replace(intent="", risk="", prediction=()),
        )
        for job in jobs
    ]


def is_same_work(first: Job, second: Job) -> bool:
    return _outline(first) == _outline(second)


def work_digest(job: Job) -> str:
    """Identifies a job's work. Secrets are masked first, as a weak password can be found from a digest."""
    return sha256(repr(_without_secrets(_outline(job))).encode()).hexdigest()


def _without_secrets(part: object) -> object:
    if isinstance(part, Enum):
        return part.name
    if isinstance(part, str):
        part = part.encode(errors="backslashreplace")
    if isinstance(part, bytes):
        return mask_named_secrets(part)
    return tuple(map(_without_secrets, part)) if isinstance(part, tuple) else part


def _outline(job: Job) -> object:
    work = job.work
    if isinstance(work, Rollout) and not job.stops_cluster:
        # The disruption is one of the effects, and may become less.
        work = work._replace(disruption=Disruption.NONE)
    return job.node, _changes(work.steps if isinstance(work, Repair) else work)


def _changes(part: object) -> object:
    """Returns a part of a job's work with the changed lines of each file in place of its texts, as an
    earlier job may have changed other lines."""
    if isinstance(part, WriteFile):
        return part.path, part.access, part.check, _changed_lines(part.before, part.after)
    if isinstance(part, Run) and (elements := patch_diff(part)):
        # The undo has the positions of deleted elements, which an earlier job may shift.
        part = part._replace(undo=tuple(elements))
    if isinstance(part, Commit):
        # Its planner compares the files and the cluster with those of the plan.
        return part.parts, part.undoes
    if isinstance(part, TextEdit):
        return _changed_lines(part.before, part.after)
    return (type(part).__name__, *map(_changes, part)) if isinstance(part, tuple) else part


def _changed_lines(before: bytes | None, after: bytes | None) -> object:
    if before is None or after is None:
        return before, after
    old, new = Counter(before.splitlines()), Counter(after.splitlines())
    # If lines only change their places, nothing but the whole text identifies the change.
    if old == new and before != after:
        return before, after
    return tuple(sorted((old - new).elements())), tuple(sorted((new - old).elements()))
