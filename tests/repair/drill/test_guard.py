"""When a drill is refused."""

from __future__ import annotations

import pytest

from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.facts.node.cluster import ClusterState, Failure, NodeState, ResourceState
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair.drill.drill_permission import Examination, objections_to
from hadoctor.repair.drill.drill_wait import check_members
from hadoctor.repair.observe.status import PacemakerStatus
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.situation import Situation
from hadoctor.source import Source, Span
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.test_stop_answer import FENCED, RUNNING_TWO_NODE, configuration, facts_of
from tests.repair.drill.examined import given_preview

VIP = ResourceState("vip", "ocf:heartbeat:IPaddr2", "Started", ("n1",))
SOUND = ClusterState(
    "n1", nodes=(NodeState("n1", online=True), NodeState("n2", online=True)), resources=(VIP,)
)


def why(
    state: ClusterState, controller="S_IDLE", known=(RUNNING_TWO_NODE,), findings=()
) -> list[str]:
    """Returns the refusals of a drill of n1 that --allow-down does not override."""
    situation = Situation(configuration(FENCED), b"<cib/>")
    cluster = ExaminedCluster(
        situation, state, facts_of(known), {}, controller=controller, findings=tuple(findings)
    )
    answer = given_preview(cluster, "n1", Handover({}, {})).answer
    return [*objections_to(answer, Examination(cluster, DEFAULT_TARGETS), allow_down=True).refusals]


def two(*, online: bool = True, **of_second: bool) -> ClusterState:
    second = NodeState("n2", online, **of_second)  # type: ignore[arg-type]
    return SOUND._replace(nodes=(SOUND.nodes[0], second))


def test_a_sound_cluster() -> None:
    assert why(SOUND) == []


@pytest.mark.parametrize(
    ("cluster", "said"),
    [
        (SOUND._replace(dc=""), "no designated controller"),
        (SOUND._replace(quorate=False), "not quorate"),
        (SOUND._replace(maintenance=True), "maintenance mode"),
        (SOUND._replace(stop_all_resources=True), "stop-all-resources"),
        (SOUND._replace(nodes=SOUND.nodes[:1]), "no node could take over from 'n1'"),
        (two(standby=True), "node 'n2' is on standby"),
        (two(online=False), "node 'n2' is offline"),
        (two(unclean=True), "node 'n2' is unclean"),
        (two(pending=True), "node 'n2' is pending"),
        (two(maintenance=True), "node 'n2' is in maintenance"),
        (SOUND._replace(resources=(VIP._replace(blocked=True),)), "'vip' is blocked"),
        (SOUND._replace(resources=(VIP._replace(failed=True),)), "'vip' has failed"),
        (SOUND._replace(resources=(VIP._replace(managed=False),)), "not managed"),
        (SOUND._replace(resources=(VIP._replace(orphaned=True),)), "orphan"),
        (SOUND._replace(failures=(Failure("app", "start", "n2", 1),)), "the start of 'app'"),
    ],
)
def test_what_is_not_sound(cluster: ClusterState, said: str) -> None:
    found = why(cluster)
    assert found
    assert said in found[0]


def test_a_cluster_at_work() -> None:
    assert "S_TRANSITION_ENGINE" in why(SOUND, "S_TRANSITION_ENGINE")[0]
    assert "does not answer" in why(SOUND, "")[0]


def test_a_remote_node_takes_nothing_over_for_a_member() -> None:
    remote = NodeState("r1", online=True, type="remote")
    found = why(SOUND._replace(nodes=(SOUND.nodes[0], remote)))
    assert found == ["no node could take over from 'n1': no other node is online"]


def test_votes_and_fencing() -> None:
    assert "1 of 5" in why(SOUND, known=[QuorumState(quorate=False, expected=5, total=1)])[0]
    assert "cannot check quorum" in why(SOUND, known=[])[0]
    event = FenceEvent("n2", "reboot", "pending")
    assert "'n2'" in why(SOUND, known=[RUNNING_TWO_NODE, FenceHistory((event,))])[0]
    done = FenceHistory((event._replace(status="success"),))
    assert why(SOUND, known=[RUNNING_TWO_NODE, done]) == []


def test_a_stopped_resource_need_not_be_managed() -> None:
    assert why(SOUND._replace(resources=(VIP._replace(nodes=(), managed=False),))) == []


def test_errors_of_diagnose() -> None:
    at = Span(Source("n1", b""), 0, 0)

    def found(code: str, severity: Severity) -> Reported:
        return Reported(code, "name", severity, Finding("said", at))

    findings = [
        found("RUN004", Severity.ERROR),
        found("FEN001", Severity.ERROR),
        found("FEN004", Severity.WARNING),
        found("SEC003", Severity.ERROR),
    ]
    refusals = why(SOUND, findings=findings)
    assert [said[:6] for said in refusals] == ["RUN004", "FEN001"]
    assert "(override with --ignore RUN004)" in refusals[0]


def test_a_node_that_is_lost_ends_a_drill() -> None:
    during = SOUND._replace(nodes=(SOUND.nodes[0]._replace(standby=True), SOUND.nodes[1]))
    check_members(SOUND, PacemakerStatus(during, "S_IDLE"), "n1")
    for seen, said in (
        (two(unclean=True), "'n2' is unclean"),
        (two(standby=True), "'n2' is on standby"),
        (SOUND._replace(quorate=False), "lost quorum"),
    ):
        with pytest.raises(RefusedError, match=said):
            check_members(SOUND, PacemakerStatus(seen, "S_IDLE"), "n1")
    offline = two(online=False)
    check_members(offline, PacemakerStatus(offline, "S_IDLE"), "n1")  # it was before
