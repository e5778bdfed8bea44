"""The scheduler's prediction for a standby, on clusters that have settled."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.facts import Facts
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.drill.drill_permission import preview_standby
from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.scheduler.verdict.clusters import DATABASE, GROUP, THREE, TWO, UNFENCED

pytestmark = pytest.mark.real

SCHEMA = "pacemaker-3.0"
STAY = "location stay site 100: alice\nrsc_defaults resource-stickiness=50\n"


def cluster(text: str) -> tuple[Pacemaker, bytes]:
    """The model, and the CIB before anything was started."""
    (subject,) = [from_bytes("a.crm", text.encode(), DEFAULT_TARGETS)]
    assert isinstance(subject, Subject)
    pacemaker = subject.facts.get(Pacemaker)
    assert isinstance(pacemaker, Pacemaker)
    quick = without_monitors(pacemaker.configuration, pacemaker.target)
    return pacemaker, build_initial_cib(pacemaker, None, None, quick).cib(SCHEMA)


def answer(pacemaker: Pacemaker, cib: bytes, node: str) -> StopPlan:
    with Scheduler(30.0) as scheduler:
        state = scheduler.current_state(cib)[0]._replace(dc=node, quorate=True)
    facts = Facts({QuorumState: QuorumState(quorate=True)})
    preview = preview_standby(ExaminedCluster(Situation(pacemaker, cib), state, facts, {}), node)
    assert preview.program.startswith("crm_simulate ")
    return preview.answer


def of(text: str, node: str) -> Handover:
    pacemaker, cib = cluster(text)
    with Scheduler(30.0) as scheduler:
        rested = settle(scheduler, cib)
    assert rested.finished
    return answer(pacemaker, rested.cib, node).handover


def test_a_group_moves() -> None:
    found = of(TWO + GROUP + UNFENCED + STAY, "alice")
    assert found.moves == (Move("site", ("alice",), ("bob",)),)
    assert found.down == ()
    assert found.settles


def test_a_node_with_nothing_on_it() -> None:
    found = of(TWO + GROUP + UNFENCED + STAY, "bob")
    assert found.moves == ()
    assert found.down == ()


def test_what_no_other_node_may_run_stays_down() -> None:
    found = of(TWO + GROUP + UNFENCED + STAY + "location no web -inf: bob\n", "alice")
    assert [one.resource for one in found.down] == ["web"]
    assert "'no'" in found.down[0].why


def test_a_promoted_role_moves() -> None:
    found = of(THREE + DATABASE + UNFENCED, "alice")
    lost = of(THREE + DATABASE + UNFENCED, "bob")
    moved = [one for one in found.moves + lost.moves if one.promoted]
    assert moved
    assert found.down + lost.down == ()


def test_a_cluster_that_is_still_at_work() -> None:
    pacemaker, cib = cluster(TWO + GROUP + UNFENCED + STAY)
    found = answer(pacemaker, cib, "alice")
    assert found.handover is None
    assert "still starting or stopping" in found.unknown[0]
