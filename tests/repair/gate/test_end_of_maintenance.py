"""What the gate refuses, and what it names, when a person ends maintenance without probes."""

import pytest

from hadoctor.command import commands_in, plain_lines
from hadoctor.repair.gate import end_of_maintenance
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.observe.unwatched import strict_monitors
from hadoctor.repair.permit.needs import Need, need_to_look
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.step import EDITS_CIB, ClusterEvent, Harm, Repair, Run
from hadoctor.report.change import question
from hadoctor.report.job_change import change_of
from tests.repair.changes import create, patch
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, POWER, Cluster, Resource
from tests.repair.tables import table

from .scripted_scheduler import containing, react, script

EDIT = "the-edit"
PATCH = patch(create("crm_config", f'<cluster_property_set id="{EDIT}"/>'))
END = Repair("end it", (), (Run(PATCH, (*EDITS_CIB, ClusterEvent.END_OF_MAINTENANCE)),))
UNMANAGED = {"managed": "false"}
WEB = Resource("web", "1", "ocf:heartbeat:nginx", flags=UNMANAGED)
OWN_AGENT = APP._replace(flags=UNMANAGED)
REPLICAS = Resource("db", "12", promoted="1", flags=UNMANAGED)


def pair(*resources, nginx_on=""):
    return Cluster("12").running(*resources).on(nginx_on, also="nginx")


@pytest.fixture
def judge(monkeypatch):
    """The end gives all resources back to Pacemaker, or those in `after`, which then run as they say."""

    def predict(cluster, *after, asked="n1 n2"):
        managed = [item._replace(flags={}) for item in after or cluster.resources]
        script(monkeypatch, cluster, react(containing(EDIT), *managed))
        return Gate(cluster.access, asked.split()).repair("n1", END)

    return predict


def commands(prediction):
    """Returns the steps of the refusal, with a probe as its resource and node."""
    lines = [
        command
        for unmet in prediction.unmet
        for step in unmet.way_forward
        for command in commands_in(step)
    ]
    refresh = "crm_resource --refresh --force --resource="
    return [line.removeprefix(refresh).replace(" --node=n", "") for line in lines]


def harms(prediction):
    return prediction.harms - {Harm.RESTART}


@table("cluster, asked, steps, named", {
    "it runs where it should": (pair(WEB, nginx_on="1"), "n1 n2", [], set()),
    "it was moved": (pair(WEB, nginx_on="2"), "n1 n2", ["web2", "web1"], set()),
    "it runs twice": (pair(WEB, nginx_on="12"), "n1 n2", ["kill 1    # on n2", "web2"], set()),
    "its own node was not searched":
        (pair(WEB._replace(on="2"), nginx_on="1"), "n1", ["web1", "web2"], set()),
    "the other node was not": (pair(WEB, nginx_on="1"), "n1", [], {Harm.SECOND_INSTANCE}),
    "only its agent finds a copy": (pair(OWN_AGENT), "n1 n2", [], {Harm.SECOND_INSTANCE}),
    "an offline node may have the only copy":
        (pair(WEB).on("2", daemons="corosync"), "n1", [], {Harm.SECOND_INSTANCE}),
    "the offline node was searched": (pair(WEB).on("2", daemons="corosync"), "n1 n2", [], set()),
    "it still runs beside the offline node":
        (pair(WEB, nginx_on="1").on("2", daemons="corosync"), "n1", [], set()),
    "a clone may run twice": (pair(OWN_AGENT._replace(clone=True)), "n1 n2", [], set()),
    "it stays stopped": (pair(WEB._replace(on=""), nginx_on="2"), "n1 n2", [], set()),
    "it was managed all along": (pair(WEB._replace(flags={}), nginx_on="2"), "n1 n2", [], set()),
    "the process is older than the last probe":
        (pair(WEB, nginx_on="12").having(uptime=1000.0), "n1 n2", [], {Harm.SECOND_INSTANCE}),
})  # fmt: skip
def test_a_second_copy(cluster, asked, steps, named, judge):
    prediction = judge(cluster, asked=asked)
    assert (commands(prediction), harms(prediction)) == (steps, named)
    assert bool(prediction.objections) is bool(steps)


@table(
    "starts_on, steps", {"beside its copy": ("1", ["web2"]), "on the node of its copy": ("2", [])}
)
def test_a_stopped_service_that_was_started_by_hand(starts_on, steps, judge):
    cluster = pair(WEB._replace(on=""), nginx_on="2")
    assert commands(judge(cluster, WEB._replace(on=starts_on))) == steps


def test_the_implicit_resources_of_a_bundle_are_not_in_the_cib(judge):
    implicit = OWN_AGENT._replace(id="site-bundle-podman-0")
    cluster = pair(WEB, nginx_on="1")
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out
    cluster.running(WEB, implicit).on("12", answers={"cibadmin --query": cib})
    assert not judge(cluster).objections


def test_a_resource_that_stays_unmanaged_is_no_obstacle(judge):
    assert not judge(pair(WEB, OWN_AGENT, nginx_on="2"), OWN_AGENT).objections


@table("on_fail, nginx_on, steps", {
    **{f"on-fail={word}": (word, "", ["web1"]) for word in ("fence", "standby", "stop", "block")},
    "it is only restarted": ("restart", "", []),
    "it runs": ("fence", "1", []),
    "it was moved": ("fence", "2", ["web2", "web1"]),
})  # fmt: skip
def test_a_stop_by_hand(on_fail, nginx_on, steps, judge):
    prediction = judge(pair(WEB._replace(on_fail=on_fail), nginx_on=nginx_on))
    assert (commands(prediction), harms(prediction)) == (steps, set())


@table("resources, named", {
    "its node would be fenced": ((OWN_AGENT._replace(on_fail="fence"), POWER), Harm.FENCING),
    "fencing is off": ((OWN_AGENT._replace(on_fail="fence"),), Harm.OUTAGE),
    "it would stay down": ((OWN_AGENT._replace(on_fail="stop"), POWER), Harm.OUTAGE),
})  # fmt: skip
def test_a_stop_that_cannot_be_looked_for(resources, named, judge):
    prediction = judge(pair(*resources))
    assert (prediction.objections, harms(prediction)) == ((), {named, Harm.SECOND_INSTANCE})


def test_a_stop_that_the_monitor_of_an_unmanaged_resource_has_seen(judge):
    """The history still has its start."""
    cluster = pair(OWN_AGENT._replace(on_fail="stop"))
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out
    cluster.on("12", answers={"cibadmin --query": cib}).running(
        cluster.resources[0]._replace(on="")
    )
    assert commands(judge(cluster)) == ["app1"]


def test_the_default_and_the_worst_monitor_count():
    cluster = pair(APP._replace(on_fail="stop"))
    state = resource_health(cluster.access, cluster.status)
    further = b'<op id="deep" name="monitor" interval="60s"/></operations>'
    default = b'<op_defaults><meta_attributes id="d"><nvpair id="f" name="on-fail" value="fence"/>'
    cib = state.cib.replace(b"</operations>", further)
    cib = cib.replace(
        b"</configuration>", default + b"</meta_attributes></op_defaults></configuration>"
    )
    cluster.on("12", answers={"cibadmin --query": cib.decode()})
    assert strict_monitors(resource_health(cluster.access, cluster.status).pacemaker) == {
        "app": "fence"
    }


@table("primaries, asked, steps, named", {
    "the roles are as recorded": ({1: True, 2: False}, "n1 n2", [], set()),
    "they were swapped": ({1: False, 2: True}, "n1 n2", ["db2", "db1"], set()),
    "the replica was promoted": ({1: True, 2: True}, "n1 n2", [], {Harm.WRITES}),
    "and the old primary does not answer": ({2: True}, "n1 n2", [], {Harm.WRITES}),
    "only the old primary was asked": ({1: False}, "n1", ["db2", "db1"], set()),
    "it is still the primary": ({1: True}, "n1", [], set()),
    "the service cannot be asked": ({}, "n1 n2", [], {Harm.SWITCHOVER}),
})  # fmt: skip
def test_swapped_roles(primaries, asked, steps, named, judge, monkeypatch):
    monkeypatch.setattr(
        end_of_maintenance, "runs_as_primary", lambda _, node: primaries.get(node.nodeid)
    )
    prediction = judge(pair(REPLICAS), asked=asked)
    assert (commands(prediction), harms(prediction)) == (steps, named)


@table("agent, running_on, promoted, is_at_risk", {
    "the primary has stopped": ("redis", "2", "1", True),
    "it is running": ("redis", "12", "1", False),
    "the replica has stopped too": ("redis", "", "1", False),
    "a ban lets the replica take over": ("redis", "2", "2", False),
    "the database recovers from its log": ("pgsql", "2", "1", False),
})  # fmt: skip
def test_a_primary_that_restarts_without_its_last_writes(
    agent, running_on, promoted, is_at_risk, judge, monkeypatch
):
    def runs_as_primary(_, node):
        return node.nodeid == 1 if str(node.nodeid) in running_on else None

    monkeypatch.setattr(end_of_maintenance, "runs_as_primary", runs_as_primary)
    database = REPLICAS._replace(agent=f"ocf:heartbeat:{agent}")
    program = "redis-server" if agent == "redis" else "postgres"
    cluster = pair(database).on(running_on, also=program)
    prediction = judge(cluster, database._replace(promoted=promoted))
    bans = [command for risk in prediction.all_risks for command in commands_in(risk.way_out)]
    assert bans == (["crm_resource --ban --resource db-clone --node n1"] if is_at_risk else [])


@table("resources, ending, name", {
    "a copy": ((OWN_AGENT,), "run a service twice. A?", "app"),
    "roles": ((REPLICAS,), "reverse a manual switchover. A?", "db"),
    "all three": (
        (OWN_AGENT._replace(on_fail="fence"), REPLICAS, POWER),
        "reverse a manual switchover, get n1 fenced or run a service twice. A?",
        "NAME",
    ),
})  # fmt: skip
def test_the_screen_names_each_harm_and_what_to_type_first(resources, ending, name, judge):
    change = change_of(fakes.repair(prediction=judge(pair(*resources))), 1, with_node=False)
    assert question([change]).endswith(ending)
    assert change.notes[-1].endswith(f"crm_resource --refresh --resource={name}")


@table("cluster, need", {
    "ssh would show a copy": (pair(WEB, nginx_on="1"), Need.MAINTENANCE),
    "it would not": (pair(OWN_AGENT), None),
})  # fmt: skip
def test_a_person_is_offered_ssh_for_the_search(cluster, need, judge):
    plan = RepairPlan(jobs=(Job(END.title, END, "n1", prediction=judge(cluster, asked="n1")),))
    assert need_to_look(plan, fakes.FakeCluster().diagnosis(Scope.NODE)) is need


def test_the_restart_of_what_was_not_seen_in_maintenance_mode(judge):
    cluster = pair(OWN_AGENT).having(properties={"maintenance-mode": "true"})
    assert Harm.RESTART in judge(cluster).harms


BLOCKED = {"managed": "false", "blocked": "true"}


@table("before, steps", {"by this end": (UNMANAGED, ["web1"]), "all along": (BLOCKED, [])})
def test_a_resource_that_is_blocked_only_seems_unmanaged(before, steps, monkeypatch):
    web = WEB._replace(on_fail="block", flags=before)
    cluster = pair(web)
    script(monkeypatch, cluster, react(containing(EDIT), web._replace(flags=BLOCKED)))
    gate = Gate(cluster.access, cluster.nodes)
    assert commands(gate.repair("n1", END)) == steps


def test_no_probe_is_advised_for_a_second_primary(judge, monkeypatch):
    monkeypatch.setattr(end_of_maintenance, "runs_as_primary", lambda *_: True)
    assert not any("--refresh" in item.text for item in judge(pair(REPLICAS)).unchecked)


def test_a_new_primary_whose_old_one_was_not_read_asks_for_ssh(judge, monkeypatch):
    monkeypatch.setattr(end_of_maintenance, "runs_as_primary", lambda *_: True)
    prediction = judge(pair(REPLICAS._replace(promoted="2")), asked="n1")
    (unmet,) = prediction.unmet
    assert (unmet.needs_ssh, unmet.harm) == (True, Harm.WRITES)
    assert "Or run this on n2:" in plain_lines(unmet.way_forward)
    assert not prediction.with_doubts_as_risks().objections


def test_a_replica_may_be_started_by_hand_where_pacemaker_would_start_it(judge):
    redis = REPLICAS._replace(agent="ocf:heartbeat:redis")
    cluster = pair(redis._replace(on="1")).on("12", also="redis-server")
    assert not judge(cluster, redis).objections


def test_a_program_with_another_name_is_not_taken_for_stopped(judge):
    web = WEB._replace(on_fail="stop", parameters={"httpd": "/usr/bin/openresty"})
    prediction = judge(pair(web))
    assert (prediction.objections, Harm.OUTAGE in prediction.harms) == ((), True)
