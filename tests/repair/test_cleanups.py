"""The command of a cleanup reaches every instance of its resource, and no other resource."""

from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, ResourceState
from hadoctor.repair.gate.cib_effects import Cleanup, cleanups_of
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.failures import instances_in
from hadoctor.repair.plan.planners.failures import is_cleanup
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import cleanup_commands, refresh_commands
from hadoctor.repair.work.step import EDITS_CIB, Repair, Run
from tests.repair.fake_cluster import Cluster
from tests.repair.tables import table


def inside(kind, *parents, names=("app", "ip")):
    return tuple(ResourceState(name, "", "", parent_kind=kind, parents=parents) for name in names)


GROUP, CLONED_GROUP = inside("group", "g"), inside("group", "c", "g")
CLONE = (*inside("clone", "c", names=["app"]), *inside("clone", "other", names=["ip"]))
UNIQUE = inside("clone", "c", names=["app:0", "app:1"])
FAILED = (Failure("app", "start", "n1", 1), Failure("app", "start", "n2", 1))
IP_FAILED = Failure("ip", "start", "n1", 1)
WITH_IP = {"failures": (*FAILED, IP_FAILED)}
FORCED, PLAIN = "--cleanup --force --resource=app", "--cleanup --resource=app"
REFRESH = "--refresh --force --resource=app"


def commands(resources, records, nodes, *, at_once=False):
    state = ClusterState("n1", resources=resources, **{"failures": FAILED} | records)
    return cleanup_commands(instances_in("app", state), nodes, state, at_once=at_once)


def job(do):
    return Job("clear", Repair("clear", (), (Run(do, EDITS_CIB, limit=30.0), wait_step())), "n1")


@table("resources, records, expected", {
    "a group": (GROUP, WITH_IP, FORCED),
    "a clone": (CLONE, {}, PLAIN),
    "another clone has failed too": (CLONE, WITH_IP, PLAIN),
    "a unique clone": (UNIQUE, {"failures": (Failure("app:1", "start", "n1", 1),)}, f"{PLAIN}:0"),
    "a cloned group": (CLONED_GROUP, {}, PLAIN),
    "its other member has failed too": (CLONED_GROUP, WITH_IP, REFRESH),
    "on another node": (CLONED_GROUP, {"failures": (*FAILED, IP_FAILED._replace(node="n2"))}, PLAIN),
    "it only has a fail count": (CLONED_GROUP, {"fail_counts": (FailCount("ip", "n1", 1),)}, REFRESH),
    "or a failed probe": (CLONED_GROUP, {"failed_probes": (IP_FAILED,)}, REFRESH),
    "there is no failed action to erase": (CLONED_GROUP, {"failures": (FAILED[1], IP_FAILED)}, FORCED),
    "a bundle whose address has failed": (inside("bundle", "b"), WITH_IP, FORCED),
})  # fmt: skip
def test_the_cleanup_on_one_node(resources, records, expected):
    (command,) = commands(resources, records, ["n1"])
    assert " ".join(command) == f"crm_resource {expected} --node=n1"
    assert cleanups_of(job(command).work) == (Cleanup("app", "n1"),)
    assert is_cleanup(job(command).work)


"""What 0.8 and 0.9 have saved for each of these jobs."""


@table("resources, records, at_once, expected", {
    "a script": (CLONE, {}, False, [f"{PLAIN} --node=n1", f"{PLAIN} --node=n2"]),
    "a clone": (CLONE, {}, True, [PLAIN]),
    "a group": (GROUP, {}, True, [FORCED]),
    "no one command spares the other member":
        (CLONED_GROUP, WITH_IP, True, [f"{REFRESH} --node=n1", f"{PLAIN} --node=n2"]),
})  # fmt: skip
def test_the_cleanup_on_all_nodes(resources, records, at_once, expected):
    chosen = commands(resources, records, ["n1", "n2"], at_once=at_once)
    assert [" ".join(command[1:]) for command in chosen] == expected


@table(
    "resources, names",
    {"a clone": (CLONE * 2, ["app"]), "a unique one": (UNIQUE, ["app:0", "app:1"])},
)
def test_a_refresh_names_each_instance_that_has_a_name_of_its_own(resources, names):
    chosen = refresh_commands([("app", "n2")], ClusterState("n1", resources=resources))
    assert [command[3:] for command in chosen] == [
        (f"--resource={name}", "--node=n2") for name in names
    ]


def test_a_cleanup_of_all_failed_nodes_spares_another_member_on_a_third():
    nodes = Cluster("123").status.nodes["n1"].cluster.nodes
    records = {"nodes": nodes, "failures": (*FAILED, IP_FAILED._replace(node="n3"))}
    chosen = commands(CLONED_GROUP, records, ["n1", "n2"], at_once=True)
    assert [command[-1] for command in chosen] == ["--node=n1", "--node=n2"]
