"""Which nodes a person's cleanup clears, and in which order."""

from types import SimpleNamespace

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts.node.cluster import ClusterState, Observation
from hadoctor.repair import trials
from hadoctor.repair.gate.cib_effects import cleanups_of
from hadoctor.repair.observe.last_primary import DataAges
from hadoctor.repair.plan.cib_prediction import CibPrediction
from hadoctor.repair.plan.failed_before import _retry_procedure
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import cleanup_command
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.step import EDITS_CIB, Disruption, Repair, Run
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_cluster import Cluster, Resource
from tests.repair.tables import table

SERVER = Resource("app", "", "ocf:heartbeat:nginx")
UNKNOWN_AGENT = Resource("app", "")
WITH_UNIT = Resource("app", "", "ocf:heartbeat:asterisk")
REPLICA = Resource("app", "", promoted="")
STEPS = tuple(Run(cleanup_command("app", node), EDITS_CIB) for node in ("n1", "n2"))
CLEANUP = Repair("clear", (), (*STEPS, wait_step()))
SEEN = {
    "?": (),
    "there": (Observation("its unit is masked", is_lasting=True),),
    "gone": (Observation("/srv exists now", is_gone=True),),
}
ONE_BY_ONE, ALL_AT_ONCE = ["n1", "n2"], ["n1 n2"]


def planned(resource, causes, *, copy_on="", plan=None, exit_code=1):
    """`causes` has a word for each node that was examined. The start has failed on both."""
    cluster = Cluster("12").running(resource).on(copy_on, also="nginx")
    cluster.having(failures=(("app", "start", "n1"), ("app", "start", "n2")))
    members = []
    for name, cause in zip(cluster.nodes, causes.split(), strict=False):
        state = cluster.status.nodes[name].cluster
        failures = tuple(
            item._replace(observed=SEEN[cause] if item.node == name else (), code=exit_code)
            for item in state.failures
        )
        snapshot = NodeSnapshot(name, 0.0, {}, {ClusterState: state._replace(failures=failures)})
        members.append(make_member(name, snapshot, DEFAULT_TARGETS))
    plan = trials.with_trials(
        plan or Plan((CLEANUP,), ()), Snapshots(tuple(members)), cluster.access
    )
    for trial in plan.trials:
        assert len(trial.steps) == 1, "the cluster would react between two commands"
    return plan


def cleared(*arguments, **options):
    repairs = planned(*arguments, **options).repairs
    return [" ".join(item.node for item in cleanups_of(repair)) for repair in repairs]


@table("resource, causes, copy_on, expected", {
    "no node has a copy": (SERVER, "? ?", "", ONE_BY_ONE),
    "one may have a copy": (SERVER, "? ?", "2", ALL_AT_ONCE),
    "one was not examined": (SERVER, "?", "", ALL_AT_ONCE),
    "only its agent finds a copy": (UNKNOWN_AGENT, "? ?", "", ALL_AT_ONCE),
    "its agent would not start its unit": (WITH_UNIT, "? ?", "", ALL_AT_ONCE),
    "the cause is in view on n1": (SERVER, "there ?", "", ["n2"]),
    "but a copy may run there": (UNKNOWN_AGENT, "there ?", "", ALL_AT_ONCE),
    "it is in view on both": (UNKNOWN_AGENT, "there there", "", []),
    "no outage": (UNKNOWN_AGENT._replace(on="1"), "? ?", "", ALL_AT_ONCE),
    "no outage, and the cause is in view": (UNKNOWN_AGENT._replace(on="1"), "there ?", "", ["n2"]),
})  # fmt: skip
def test_which_nodes_a_cleanup_tries(resource, causes, copy_on, expected):
    assert cleared(resource, causes, copy_on=copy_on) == expected


@table("exit_code, start_node, expected", {
    "it keeps the resource off a sound node too": (6, "n3", ALL_AT_ONCE),
    "but it would start where the cause is": (6, "n1", []),
    "it only keeps it off its own node": (1, "n3", []),
})  # fmt: skip
def test_a_failure_whose_cause_is_in_view(exit_code, start_node, expected, monkeypatch):
    after = CibPrediction((), Disruption.RESTART, starts=frozenset({("app", start_node)}))
    monkeypatch.setattr(trials, "predict_cib", lambda *_: after)
    assert cleared(SERVER, "there there", exit_code=exit_code) == expected


@table("newest, causes, expected", {
    "n1 was promoted last": ({"n1"}, "? ?", ["n1", "n2"]),
    "n2 was": ({"n2"}, "? ?", ["n2", "n1"]),
    "but cannot start": ({"n2"}, "? there", ["n1"]),
    "it is not known, so the agent chooses": (set(), "? ?", ALL_AT_ONCE),
})  # fmt: skip
def test_the_last_primary_is_tried_first(newest, causes, expected, monkeypatch):
    monkeypatch.setattr(trials, "data_ages", lambda *_: DataAges(frozenset(newest)))
    assert cleared(REPLICA, causes) == expected


@table("resource, causes, expected", {
    "during the outage": (SERVER, "? ?", ONE_BY_ONE),
    "not once it runs": (SERVER._replace(on="1"), "? ?", []),
    "unless the cause is gone": (SERVER._replace(on="1"), "? gone", ["n2"]),
})  # fmt: skip
def test_a_cleanup_that_has_failed_is_offered_again(resource, causes, expected):
    procedure = _retry_procedure(CLEANUP, SimpleNamespace(why="it failed again"))
    assert cleared(resource, causes, plan=Plan((), (procedure,))) == expected


@table("resource, causes, forced", {
    "a plain resource": (SERVER, "? ?", [True, True]),
    "a clone that is down": (SERVER._replace(clone=True), "? ?", [False, False]),
    "a clone that runs on n1": (SERVER._replace(clone=True, on="1"), "? ?", [True, False]),
    "a replica": (REPLICA, "? there", [False]),
    "all replicas at once": (REPLICA, "? ?", [False]),
    "one of them runs": (REPLICA._replace(on="1"), "? ?", [True]),
})  # fmt: skip
def test_the_cleanup_of_a_clone_reaches_each_stopped_instance(resource, causes, forced):
    plan = planned(resource, causes)
    commands = [step.do for repair in plan.repairs for step in repair.steps]
    assert ["--force" in command for command in commands if "--cleanup" in command] == forced
    assert set(plan.trials) <= set(plan.repairs)
