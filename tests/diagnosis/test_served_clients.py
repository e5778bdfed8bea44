"""A cluster only works with evidence that its clients are served. n1 has nginx and the primary, with their
addresses, and n2 has the replica."""

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.health import HealthStatus, Operation, judge_health, judge_operation
from hadoctor.diagnosis.served_clients import unproven_services
from hadoctor.diagnosis.services import service_overview
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.report.json_summary import summary_object
from hadoctor.target import DEFAULT_TARGETS
from tests.distributions import FIXTURES
from tests.repair.tables import table

from .recorded import alone

N1, N2 = (load_facts((FIXTURES / "planned-stop" / f"n{n}.json").read_bytes()) for n in (1, 2))
STATE = N1.facts[ClusterState]
NGINX, DATABASE = N1.facts[RunningServices].services
ON_N1 = {"nginx", "nginx-ip", "pgsqld", "paf-ip"}


@pytest.fixture(autouse=True)
def without_the_scheduler(monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.simulate.PROGRAM_FOLDERS", ())


def unproven(node, changes=None):
    node = node._replace(facts={**node.facts, **(changes or {})})
    return {item.resource for item in unproven_services(local_snapshots(node, DEFAULT_TARGETS))}


def running(*services):
    return {RunningServices: RunningServices(services)}


def also(agent, node="n1"):
    app = ResourceState("app", agent, "Started", (node,))
    return {ClusterState: STATE._replace(resources=(*STATE.resources, app))}


def filtering(*rules):
    lines = ("*filter", ":INPUT ACCEPT [0:0]", *(f"-A INPUT {rule}" for rule in rules), "COMMIT\n")
    return {Firewall: Firewall(iptables="\n".join(lines))}


def test_the_passive_node_is_healthy_but_does_not_know_whether_the_cluster_works():
    diagnosis = alone(N2)
    verdict = judge_health(diagnosis.report)
    assert {(item.resource, item.node) for item in verdict.unproven} == {(r, "n1") for r in ON_N1}
    assert (verdict.status, verdict.is_about_this_node) == (HealthStatus.HEALTHY, True)
    overview = service_overview(diagnosis.snapshots)
    assert judge_operation(diagnosis.report, overview) is Operation.RUNNING
    assert summary_object(diagnosis)["works"] is None


def test_both_nodes_together_show_it():
    members = (make_member(*item, DEFAULT_TARGETS) for item in (("n1", N1), ("n2", N2)))
    assert [*unproven_services(Snapshots(tuple(members)))] == []


@table(
    "outcome, is_standby, expected",
    {
        "an answer": (Outcome.ANSWERED, False, {"pgsqld", "paf-ip"}),
        "an answer of a standby": (Outcome.ANSWERED, True, ON_N1),
        "no attempt": (Outcome.NOT_TRIED, False, ON_N1),
    },
)
def test_a_request_from_the_passive_node(outcome, is_standby, expected):
    result = RequestResult("nginx", outcome, "", "n1", "10.10.0.101", is_standby=is_standby)
    assert unproven(N2, {Requests: Requests((result,))}) == expected


APP = RunningService("app", processes=1, listeners=(Listener("udp", "0.0.0.0", 53),))
LOCAL = APP._replace(listeners=(Listener("tcp", "127.0.0.1", 9000),))
WORKER = RunningService("app", "app.service", "active", processes=1)


@table(
    "changes, expected",
    {
        "all listen": ({}, set()),
        "the sockets cannot be read": ({RunningServices: Unknown("not root")}, ON_N1),
        "the firewall cannot be read": ({Firewall: Unknown("no answer")}, ON_N1),
        "a server is still starting": (
            running(NGINX._replace(listeners=()), DATABASE),
            {"nginx", "nginx-ip"},
        ),
        "it only listens on loopback": (
            running(NGINX._replace(listeners=(Listener("tcp", "127.0.0.1", 80),))),
            ON_N1 - {"nginx"},
        ),
        "all ports of an address are closed": (
            filtering("-d 10.10.0.101 -j DROP"),
            {"nginx-ip"},
        ),
        "the database has just turned a client away": (
            running(NGINX, DATABASE._replace(rejection="no pg_hba.conf entry for host")),
            {"pgsqld"},
        ),
        "a program decides": (filtering("-d 10.10.0.106 -j NFQUEUE"), {"paf-ip"}),
        "only some clients get in": (filtering("-s 192.0.2.0/24 -j ACCEPT", "-j DROP"), set()),
        "only the node itself gets in": (
            filtering("-s 127.0.0.0/8 -j ACCEPT", "-j DROP"),
            {"nginx-ip", "paf-ip"},
        ),
        "an unknown agent without a socket": (also("ocf:site:app"), {"app"}),
        "an unknown agent with a socket": (
            also("ocf:site:app") | running(NGINX, DATABASE, APP),
            set(),
        ),
        "an unknown agent whose port is closed": (
            also("ocf:site:app")
            | running(NGINX, DATABASE, APP)
            | filtering("-p udp -m udp --dport 53 -j DROP"),
            {"app"},
        ),
        "a back end on loopback": (also("ocf:site:app") | running(NGINX, DATABASE, LOCAL), set()),
        "nothing is in front of it": (
            also("ocf:site:app") | running(DATABASE, LOCAL),
            {"app", "nginx", "nginx-ip"},
        ),
        "an address that is on no interface": (also("ocf:heartbeat:IPaddr"), {"app"}),
        "a unit without clients": (also("systemd:app") | running(NGINX, DATABASE, WORKER), set()),
        "a unit on the other node": (also("systemd:app", "n2"), {"app"}),
        "a file system on the other node": (also("ocf:heartbeat:Filesystem", "n2"), set()),
    },
)
def test_the_active_node(changes, expected):
    assert unproven(N1, changes) == expected


def test_the_open_port_of_a_helper_does_not_hide_the_closed_port_of_a_database():
    listeners = (Listener("tcp", "0.0.0.0", 62000),)
    helper = RunningService("probe", processes=1, listeners=listeners, addresses=DATABASE.addresses)
    changes = filtering("-p tcp -m tcp --dport 5432 -j DROP") | running(NGINX, DATABASE, helper)
    report = alone(N1._replace(facts={**N1.facts, **changes})).report
    assert "RUN432" in {reported.code for reported in report.findings}
