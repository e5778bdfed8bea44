"""Which options and answers allow a job. Each case runs the loop, and looks at what the nodes were told."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.permit import consent as consent_module
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.events import JobRefused
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.actions import (
    COROSYNC,
    DEVICE,
    PACEMAKER,
    InMaintenance,
    Rollout,
    WhileStopped,
)
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    MOVE,
    NODES,
    FakeCluster,
    FakeOperator,
    corosync_conf,
    member,
    repair,
    rollout,
    run_loop,
    transfer,
)

NONE, RELOAD, RESTART, FAILOVER, FENCE_RISK = Disruption
APPLIED = ["apply a", "keep a"]
INTENT = "root set it on n2 3 min ago"


def orders(job, consent, *answers):
    cluster = FakeCluster([job])
    run_loop(cluster, Scope.CLUSTER, consent, FakeOperator(*answers))
    return cluster.orders


def refusal(job, consent):
    operator = FakeOperator()
    run_loop(FakeCluster([job]), Scope.CLUSTER, consent, operator)
    (refused,) = operator.told(JobRefused)
    assert refused.job == job
    return refused.why


@pytest.mark.parametrize("scope", Scope)
@table(
    "consent, has_terminal, answers, why",
    {
        "a dry run": (Consent(dry_run=True), True, (), "dry run"),
        "a dry run with --yes": (Consent(dry_run=True, yes=True), True, (), "dry run"),
        "no terminal": (Consent(), False, (), "no terminal"),
        "no terminal, but --allow": (Consent(allowed=FAILOVER), False, (), "no terminal"),
        "no terminal, but --yes": (Consent(yes=True), False, (), ""),
        "a terminal": (Consent(), True, (True,), ""),
    },
)
def test_whether_a_run_may_change_anything(scope, consent, has_terminal, answers, why):
    job = transfer("a") if scope is Scope.FILES else repair()
    cluster = FakeCluster([job])
    outcome = run_loop(cluster, scope, consent, FakeOperator(*answers, present=has_terminal))
    assert cluster.orders == ([] if why else APPLIED)
    assert bool(cluster.locks) == bool(cluster.orders)
    assert why in outcome.why_no_changes
    assert bool(outcome.why_no_changes) == bool(why)
    assert outcome.shown == (job,)
    assert not outcome.failed


@table(
    "scope, job, expected",
    {
        "this node is not repaired": (Scope.NODE, repair(), []),
        "files are copied by the agents": (Scope.FILES, transfer("a"), APPLIED),
        "the cluster is repaired by the agents": (Scope.CLUSTER, repair(), APPLIED),
    },
)
def test_without_root(scope, job, expected):
    cluster = FakeCluster([job])
    outcome = run_loop(cluster, scope, is_root=False)
    assert cluster.orders == expected
    assert ("root" in outcome.why_no_changes) == (not expected)


# For each value of --allow: the disruptions that --yes applies, and those about which a person is asked.
WITH_YES = {
    NONE: {NONE},
    RELOAD: {NONE, RELOAD},
    RESTART: {NONE, RELOAD, RESTART},
    FAILOVER: {NONE, RELOAD, RESTART, FAILOVER},
    FENCE_RISK: {NONE, RELOAD, RESTART, FAILOVER},
}


@pytest.mark.parametrize("make_job", [repair, rollout])
@pytest.mark.parametrize("disruption", Disruption, ids=lambda level: level.name)
@pytest.mark.parametrize("allowed", WITH_YES, ids=lambda level: f"allow {level.name}")
def test_yes_applies_only_what_is_allowed(make_job, allowed, disruption):
    expected = APPLIED if disruption in WITH_YES[allowed] else []
    assert orders(make_job("a", disruption), Consent(yes=True, allowed=allowed)) == expected


@pytest.mark.parametrize("answer", [True, False])
@pytest.mark.parametrize("disruption", Disruption, ids=lambda level: level.name)
def test_a_person_is_asked_about_any_disruption_but_a_fencing(disruption, answer):
    answers = [] if disruption is FENCE_RISK else [answer]
    expected = APPLIED if answers == [True] else []
    assert orders(repair("a", disruption), Consent(), *answers) == expected


@table(
    "job, enough, too_little",
    {
        "a predicted move": (
            repair(prediction=Prediction(losses=frozenset([MOVE]))),
            FAILOVER,
            RESTART,
        ),
        "a copy over a file that may be right": (transfer("a", "on purpose?"), RESTART, RELOAD),
    },
)
def test_a_job_may_need_more_than_its_steps_show(job, enough, too_little):
    assert orders(job, Consent(yes=True, allowed=enough)) == APPLIED
    assert orders(job, Consent(yes=True, allowed=too_little)) == []


def test_allow_does_not_approve_more_than_the_plan_shows():
    cluster = FakeCluster([rollout("a", RELOAD)])
    run_loop(cluster, Scope.CLUSTER, Consent(yes=True, allowed=FAILOVER))
    assert cluster.approvals == [Approval(RELOAD)]


@table(
    "intent, select, allowed, expected",
    {
        "a leftover needs no --select": ("", (), RESTART, APPLIED),
        "no level is enough": (INTENT, (), FAILOVER, []),
        "a prefix is not enough": (INTENT, ("PCM",), FAILOVER, []),
        "another code": (INTENT, ("PCM004",), FAILOVER, []),
        "its code": (INTENT, ("PCM005",), RESTART, APPLIED),
        "its code in a list": (INTENT, ("SEC003,PCM005",), RESTART, APPLIED),
        "its code below its level": (INTENT, ("PCM005",), RELOAD, []),
    },
)
def test_yes_ends_a_deliberate_state_only_with_select(intent, select, allowed, expected):
    job = repair("a", RESTART, code="PCM005", who=intent)
    assert orders(job, Consent(yes=True, allowed=allowed, select=select)) == expected


def test_a_person_ends_a_deliberate_state_without_select():
    assert orders(repair(who=INTENT), Consent(), True) == APPLIED


def test_the_group_of_a_rule_selects_it(monkeypatch):
    monkeypatch.setattr(
        consent_module, "rule_of", lambda code: SimpleNamespace(code=code, group="PCM900")
    )
    job = repair(code="PCM005", who=INTENT)
    assert orders(job, Consent(yes=True, select=("PCM900",))) == APPLIED
    assert orders(job, Consent(yes=True, select=("PCM901",))) == []


@table(
    "job, why",
    {
        "a level": (repair("a", RESTART), "not applied: needs --allow restart"),
        "a code": (
            repair(code="PCM005", who=INTENT),
            f"not applied: needs --select PCM005; this may be intentional: {INTENT}",
        ),
        "both": (repair("a", RELOAD, who=INTENT), "needs --allow reload and --select SEC003;"),
        "both codes of a stopped fence device": (
            repair(code="FEN008", who=INTENT),
            "needs --select FEN008,RES022;",
        ),
        "a person, as no rule is cured": (
            rollout("a", NONE, who=INTENT)._replace(cures=()),
            "needs a confirmation without --yes;",
        ),
        "the name of the cluster": (rollout("a", NONE, stops=NODES), "needs --stop-cluster web"),
    },
)
def test_a_refusal_says_what_is_missing(job, why):
    said = refusal(job, Consent(yes=True))
    assert why in said
    assert ("intentional" in said) == bool(job.intent)


@table(
    "consent, answers, expected",
    {
        "--yes": (Consent(yes=True, allowed=FAILOVER), (), []),
        "--yes with the name": (
            Consent(yes=True, allowed=FAILOVER, stop_cluster="web"),
            (),
            APPLIED,
        ),
        "the name does not replace --allow": (Consent(yes=True, stop_cluster="web"), (), []),
        "the name is typed": (Consent(allowed=FAILOVER), (True, "web"), APPLIED),
        "yes is typed instead": (Consent(allowed=FAILOVER), (True, "y"), []),
        "nothing is typed": (Consent(allowed=FAILOVER), (True, ""), []),
        "a part of the name is typed": (Consent(allowed=FAILOVER), (True, "we"), []),
        "a node is typed": (Consent(allowed=FAILOVER), (True, "n1"), []),
        "the job is declined": (Consent(allowed=FAILOVER), (False,), []),
        "the option saves the typing": (
            Consent(allowed=FAILOVER, stop_cluster="web"),
            (True,),
            APPLIED,
        ),
        "the option is not an answer": (
            Consent(allowed=FAILOVER, stop_cluster="web"),
            (False,),
            [],
        ),
    },
)
def test_a_stop_of_all_nodes_needs_the_name_of_the_cluster(consent, answers, expected):
    assert orders(rollout("a", FAILOVER, stops=NODES), consent, *answers) == expected


@table(
    "nodes, unit, expected",
    {
        "Pacemaker on all nodes": (NODES, PACEMAKER, []),
        "corosync on all nodes": (NODES, COROSYNC, []),
        "the quorum device on all nodes": (NODES, DEVICE, APPLIED),
        "Pacemaker on one node": (("n2",), PACEMAKER, APPLIED),
    },
)
def test_what_counts_as_a_stop_of_the_cluster(nodes, unit, expected):
    work = Rollout(NODES, (InMaintenance((WhileStopped(nodes, (unit,)),)),), NONE)
    assert orders(rollout()._replace(work=work), Consent(yes=True)) == expected


def stop_consent(cluster_names, option):
    confs = zip(NODES, map(corosync_conf, cluster_names), strict=True)
    return StopConsent({name: member(name, conf).facts for name, conf in confs}, option)


@table(
    "cluster_names, right, wrong",
    {
        "another cluster": (("web", "web"), "web", "db"),
        "an empty name": (("web", "web"), "web", ""),
        "a node of a cluster with a name": (("web", ""), "web", "n2"),
        "the nodes disagree": (("web", "db"), "db", "mail"),
        "a cluster without a name goes by its nodes": (("", ""), "n2", "n3"),
    },
)
def test_stop_cluster_must_name_this_cluster(cluster_names, right, wrong):
    assert stop_consent(cluster_names, right).refusal(FakeOperator(), yes=True) == ""
    with pytest.raises(UsageError, match=repr(right)):
        stop_consent(cluster_names, wrong)
