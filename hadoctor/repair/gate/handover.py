"""Asks what the stop of nodes does, for a state that the gate has simulated."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.examined_nodes import examined_nodes
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.facts import Facts
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.scheduler.objection import Objection, StopKind
from hadoctor.scheduler.plan.stop import handover_between
from hadoctor.scheduler.situation import Situation

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


def handover_objections(
    before: ResourceHealth,
    after: ResourceHealth,
    nodes: Sequence[str],
    kind: StopKind,
    diagnosis: Diagnosis | None,
) -> tuple[Objection, ...]:
    """Returns the objections to a step in which these nodes hand their resources over. Without a diagnosis,
    it is unknown whether the others have what the resources need."""
    view = best_member_view(diagnosis.snapshots) if diagnosis else None
    cluster = ExaminedCluster(
        Situation(before.pacemaker, before.cib),
        before.cluster,
        view.facts if view else Facts({}),
        examined_nodes(diagnosis, view.state) if diagnosis and view else {},
        unfit_replicas=before.unfit_replicas,
    )
    handover = handover_between(before.cluster, after.cluster, before.pacemaker, nodes)
    return judge_stop(cluster, nodes, kind, lambda quorate: handover).objections
