"""The answers "healthy", "works" and "tried" change if any piece of their evidence is unknown or bad."""

from itertools import product

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.diagnosis.health import HealthStatus, Operation, judge_health, judge_operation
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.diagnosis.stop import StopAnswer
from hadoctor.dropped import Dropped
from hadoctor.engine import Account, Cause, Coverage
from hadoctor.engine.results import Broken, Skipped
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.invariants import Health, Invariant, Observation, Status
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.gaps import ClusterPart, Unseen
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests, combined_requests
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.subject import Input
from hadoctor.finding import Severity
from hadoctor.scheduler.moves import ActiveNodes
from tests.diagnosis.recorded import alone
from tests.diagnosis.test_stop_answer import DATABASE, PROMOTION, ask, finding
from tests.distributions import FIXTURES
from tests.scheduler.plan.votes import cluster

__all__ = ["ask"]
ANSWERED, REFUSED, NOT_TRIED = Outcome
NODE = load_facts((FIXTURES / "planned-stop" / "n1.json").read_bytes())
FAILED, TIMED_OUT = Unknown("the probe failed"), Unknown("no answer", Missing.NO_ANSWER)
FACTS = ClusterState, FenceHistory, QuorumState, RunningMap, RunningServices, Requests


@pytest.fixture(autouse=True)
def without_the_scheduler(monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.simulate.PROGRAM_FOLDERS", ())


def answers(node, **fields):
    diagnosis = alone(node)
    report, services = diagnosis.report._replace(**fields), service_overview(diagnosis.snapshots)
    return judge_health(report).status, judge_operation(report, services)


def test_with_all_evidence_it_is_healthy_and_works():
    assert answers(NODE) == (HealthStatus.HEALTHY, Operation.WORKS)


@pytest.mark.parametrize("why", [FAILED, TIMED_OUT], ids=["failed", "timed out"])
@pytest.mark.parametrize("piece", [*FACTS, "corosync.conf", "cib.xml"])
def test_each_fact_is_needed(piece, why):
    field = "texts" if isinstance(piece, str) else "facts"
    health, operation = answers(NODE._replace(**{field: {**getattr(NODE, field), piece: why}}))
    assert health is not HealthStatus.HEALTHY
    assert operation is not Operation.WORKS


@pytest.mark.parametrize(
    ("field", "value", "operation"),
    [
        ("broken", (Broken("RUN430", "service-down", "KeyError", "n1"),), Operation.UNKNOWN),
        ("dropped", (Dropped("n1", "cut off"),), Operation.UNKNOWN),
        ("only_some_rules", True, Operation.UNKNOWN),
        ("health", None, Operation.UNKNOWN),
        ("coverage", Coverage(is_excerpt=True), Operation.UNKNOWN),
        ("coverage", Coverage(caveats=("only one bundle",)), Operation.UNKNOWN),
        # These gaps do not hide the state of the services.
        ("inputs", (Input("n2", "node", "no ssh"),), Operation.WORKS),
        ("skipped", (Skipped("COR005", "", "too many", "n1", cut_off=1),), Operation.WORKS),
        ("unseen", (Unseen(ClusterPart.OTHER, TIMED_OUT),), Operation.WORKS),
    ],
)
def test_each_gap_of_a_run_counts(field, value, operation):
    assert answers(NODE, **{field: value}) == (HealthStatus.UNKNOWN, operation)


@pytest.mark.parametrize("severity", [Severity.WARNING, Severity.ERROR])
def test_one_finding_is_not_healthy(severity):
    causes = (Cause(finding(severity), ()),)
    assert answers(NODE, causes=causes)[0] is HealthStatus.NOT_HEALTHY


def test_a_fault_counts_without_a_finding():
    expected = HealthStatus.NOT_HEALTHY, Operation.IMPAIRED
    assert answers(NODE, account=Account(lost=("n2",))) == expected
    broken = Observation(Invariant.LINKS, Status.BROKEN, "a link is down", "corosync")
    assert answers(NODE, health=Health((broken,))) == expected


def test_the_state_of_each_service_is_needed():
    diagnosis = alone(NODE)
    overview = service_overview(diagnosis.snapshots)
    changes = [{"why_unknown": "no status"}, {"is_stack_down": True}]
    for state in ServiceState:
        if state.is_undecided or state is ServiceState.DOWN:
            changes.append({"services": (overview.services[0]._replace(state=state),)})
    for change in changes:
        assert judge_operation(diagnosis.report, overview._replace(**change)) is not Operation.WORKS


WEB = "primitive web nginx\nclone webs web\n"
HANDOVER = PROMOTION._replace(
    before=PROMOTION.before
    | {"db": ActiveNodes(("n1", "n2"), ("n2",)), "web": ActiveNodes(("n1", "n2", "n3"))},
    after=PROMOTION.after | {"web": ActiveNodes(("n2", "n3"))},
)
RESULTS = (
    RequestResult("db", ANSWERED, node="n2", is_site_request=True, is_standby=True),
    RequestResult("web", ANSWERED, node="n2", port=80, status=200),
    RequestResult("web", ANSWERED, node="n3", port=80, status=200),
)


def plan_with(ask, results, handover=HANDOVER, **options):
    requests = Requests(tuple(results))
    return ask(cluster(3), "n1", requests, crm=DATABASE + WEB, handover=handover, **options)


def test_with_all_answers_it_is_tried(ask):
    assert plan_with(ask, RESULTS).is_tried


@pytest.mark.parametrize("piece", RESULTS, ids=lambda result: f"{result.resource}-{result.node}")
@pytest.mark.parametrize(
    "change",
    [None, {"outcome": NOT_TRIED}, {"outcome": REFUSED}, {"status": 400}, {"node": "n1"}],
    ids=str,
)
def test_each_answer_is_needed(ask, piece, change):
    others = [result for result in RESULTS if result is not piece]
    plan = plan_with(ask, [*others, piece._replace(**change)] if change else others)
    assert (plan.is_tried, plan.untried) == (False, (piece.resource,))
    assert (plan.answer is StopAnswer.UNSAFE) is (change == {"outcome": REFUSED})


def test_an_answer_outlasts_neither_a_promotion_nor_a_restart(ask):
    restart = HANDOVER._replace(restarted=frozenset({"web"}))
    promotion = HANDOVER._replace(before=HANDOVER.before | PROMOTION.before)
    assert plan_with(ask, RESULTS, restart).untried == ("web",)
    assert plan_with(ask, RESULTS, promotion).untried == ("db",)


@pytest.mark.parametrize(("answer", "is_tried"), [(RESULTS[1], True), (RESULTS[2], False)])
def test_only_the_instance_with_the_floating_address_counts(ask, answer, is_tried):
    crm = f"{WEB}primitive ip IPaddr2 params ip=192.0.2.7\ncolocation c inf: ip webs\n"
    before, after = (
        {"web": one["web"], "ip": one["ip"]} for one in (HANDOVER.before, HANDOVER.after)
    )
    handover = HANDOVER._replace(before=before, after=after)
    plan = ask(cluster(3), "n1", Requests((answer,)), crm=crm, handover=handover)
    assert plan.is_tried is is_tried


def test_each_server_of_a_group_needs_an_answer_even_if_it_stays(ask):
    agents = {
        "helper": "Dummy",
        "web": "nginx",
        "app": "Dummy",
        "ip": "IPaddr2 params ip=192.0.2.7",
    }
    crm = "".join(f"primitive {name} {agent}\n" for name, agent in agents.items())
    places = dict.fromkeys(agents, ActiveNodes(("n2",)))
    handover = HANDOVER._replace(before=places, after=places)
    plan = ask(cluster(3), "n1", crm=f"{crm}group site {' '.join(agents)}\n", handover=handover)
    assert plan.untried == ("web", "app")


@pytest.mark.parametrize("change", [{}, {"outcome": NOT_TRIED}, {"status": 404}], ids=str)
def test_a_request_that_shows_nothing_is_named(ask, change):
    plan = plan_with(ask, [RESULTS[1]._replace(text="its text", **change)])
    assert ("its text" in str(plan.unchecked)) is bool(change)


def test_answers_are_not_enough_without_the_facts_of_the_nodes(ask):
    assert not plan_with(ask, RESULTS, live=True).is_tried


@pytest.mark.parametrize("outcomes", [*product(Outcome, repeat=2)], ids=str)
def test_a_refusal_outweighs_an_answer_which_outweighs_no_try(outcomes):
    expected = next(outcome for outcome in (REFUSED, ANSWERED, NOT_TRIED) if outcome in outcomes)
    first, second = (RESULTS[1]._replace(outcome=outcome) for outcome in outcomes)
    (of_two_senders,) = combined_requests([Requests((first,)), FAILED, Requests((second,))]).results
    at_two_ports = Requests((first, second._replace(port=443))).on_node("web", "n2")
    assert (of_two_senders.outcome, at_two_ports.outcome) == (expected, expected)
