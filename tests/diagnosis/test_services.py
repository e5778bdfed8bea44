"""The first part of a report: the services, and whether the cluster works. Outages rank first."""

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.harm import outages_first, standby_first
from hadoctor.diagnosis.related_incidents import related_incident
from hadoctor.diagnosis.services import (
    Service,
    ServiceOverview,
    ServiceState,
    overview_of_status,
    service_overview,
)
from hadoctor.engine import Account, Cause
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.finding import Severity
from hadoctor.hint import Hint, HintKind
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.report.services import describe_services, state_sentences, unexamined_remark
from hadoctor.scheduler import simulate
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import node, resources
from tests.cli.test_one_verdict import NODES, STATE, Case, diagnosed, state_of, written
from tests.model.pacemaker.read import pacemaker
from tests.report.html.pages import FIXTURES

from .recorded import alone
from .test_cause import found
from .test_past import FENCED, NIGHT

N1, N2 = STATE.nodes
STOPPED = {ClusterState: Unknown("not running", Missing.NOT_RUNNING), Stack: Stack()}


@pytest.fixture(autouse=True)
def without_the_scheduler(monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())


def web(*nodes, role="Started", **fields):
    return ResourceState("web", "systemd:web", role, nodes, **fields)


def db(name, role):
    return ResourceState("db", "ocf:heartbeat:pgsql", role, (name,), parent_kind="clone")


def status(*instances, **fields):
    return {ClusterState: STATE._replace(resources=instances, **fields)}


def services(on_n1, on_n2=None):
    nodes = {
        name: NODES[name]._replace(facts={**NODES[name].facts, **facts})
        for name, facts in (("n1", on_n1), ("n2", on_n2))
        if facts
    }
    snapshots = local_snapshots(nodes["n1"], DEFAULT_TARGETS)
    if on_n2:
        snapshots = Snapshots(tuple(make_member(*item, DEFAULT_TARGETS) for item in nodes.items()))
    return describe_services(service_overview(snapshots))


WITHOUT_N2 = N1, N2._replace(online=False, unclean=True)
DEAD = RunningServices((RunningService("web", "web.service", "failed"),))


@pytest.mark.parametrize(
    ("facts", "said"),
    [
        (status(web("n2")), "web is running on n2"),
        (status(web(role="Stopped")), "web is down"),
        (status(web(role="Stopped", target_role="Stopped")), "web is stopped by the configuration"),
        (status(web("n1", failed=True)), "web has failed on n1"),
        (status(web("n1")) | {RunningServices: DEAD}, "web has failed on n1"),
        (status(web("n1", "n2")), "web is running on n1 and n2 at once"),
        (status(web("n1"), maintenance=True), "web is unmanaged, last seen on n1"),
        (status(web("n1", role="Starting")), "web is starting or stopping on n1"),
        (status(web("n2"), nodes=WITHOUT_N2), "web was on n2, which is lost"),
        (
            status(web(role="Stopped"), nodes=WITHOUT_N2, quorate=False),
            "web may be running elsewhere, but this partition has no quorum",
        ),
        (
            status(db("n1", "Unpromoted"), db("n2", "Promoted"), web(role="Stopped")),
            "web is down; db is running on n1 and n2 (promoted)",
        ),
        (status(), "none (no resources are configured)"),
        (status(web("n1"), dc=""), "unknown (Pacemaker has no designated controller)"),
        (STOPPED, "unknown (corosync is not running on this node)"),
        (
            {ClusterState: Unknown("denied", Missing.NO_PERMISSION)},
            "unknown (permission denied; run as root)",
        ),
    ],
)
def test_what_one_node_says(facts, said):
    assert services(facts) == said


def test_a_long_list_leaves_out_the_addresses_that_run_with_their_services():
    def address(name, host="n1"):
        agent = "ocf:heartbeat:IPaddr2"
        return ResourceState(f"{name}-ip", agent, "Started", (host,), parents=(f"g-{name}",))

    servers = [web("n1")._replace(id=name, parents=(f"g-{name}",)) for name in "abc"]
    nginx = web("n1")._replace(id="nginx"), address("nginx")._replace(parents=())
    configuration = pacemaker(
        "primitive nginx nginx\nprimitive nginx-ip IPaddr2 params ip=192.0.2.1\n"
        "colocation together inf: nginx nginx-ip\n"
    )
    instances = *servers, *nginx, *map(address, "abx"), address("c", "n2")
    overview = overview_of_status(
        STATE._replace(resources=instances), Facts({Pacemaker: configuration})
    )
    assert (
        describe_services(overview)
        == "a, b, c, nginx and x-ip are running on n1; c-ip is running on n2"
    )
    assert len(overview.services) == len(instances)
    assert services(status(*nginx)) == "nginx and nginx-ip are running on n1"


def test_each_partition_speaks_for_its_own_nodes():
    left = status(web("n1"), nodes=(N1, N2._replace(online=False)), dc="n1")
    right = status(web("n2"), nodes=(N1._replace(online=False), N2), dc="n2")
    assert services(left, right) == "web is running on n1 and n2 at once"
    assert services(left, STOPPED) == "web is running on n1"
    assert (
        services(STOPPED, STOPPED)
        == "Pacemaker is not running on any node, so it provides no service"
    )


@pytest.mark.parametrize(
    ("case", "said"),
    [
        (Case(), "The cluster works."),
        (Case("stopped"), "nginx is still down."),
        (Case(n2="offline"), "The cluster still has a problem."),
        (
            Case(unknown=ClusterState, ignore=("RUN",)),
            "It is not known whether the cluster works (no answer).",
        ),
    ],
)
def test_whether_the_cluster_works(case, said):
    assert state_sentences(diagnosed(case))[-1][1] == said


@pytest.mark.parametrize(
    ("view", "said"),
    [
        ("all", ""),
        ("on n1", "not checked: n2 (use --all)"),
        ("on n2", "not checked: nginx on n1 (use --all)"),
    ],
)
def test_the_end_of_a_repair_names_what_was_not_examined(view, said):
    assert unexamined_remark(diagnosed(Case(view=view))) == said


@pytest.mark.parametrize("view", ["on n1", "all"])
def test_a_working_cluster_with_advice_does_not_look_broken(view):
    made = diagnosed(Case(view=view))
    advice = found("QUO005")._replace(severity=Severity.ERROR, on=("n1",))
    made = made._replace(report=made.report._replace(findings=(advice,), causes=(Cause(advice),)))
    for verbose in (False, True):
        text = written(made, "human", verbose=verbose)
        assert ("✗" in text, "\n1 error; the cluster works\n" in text) == (False, True), text


OUTAGE = Cause(found("RUN048", *resources("web")))
WEB_IS_DOWN = ServiceOverview((Service("web", ServiceState.DOWN),))


@pytest.mark.parametrize(
    ("code", "stays_first"),
    [("PCM005", False), ("RUN073", False), ("FW001", True), ("RUN029", True), ("RUN002", True)],
)
def test_only_what_may_be_behind_an_outage_comes_before_it(code, stays_first):
    causes = [Cause(found(code)), OUTAGE]
    assert outages_first(causes, WEB_IS_DOWN) == (causes if stays_first else causes[::-1])
    assert outages_first(causes, ServiceOverview()) == causes


@pytest.mark.parametrize("view", ["on n1", "n2 unreachable"])
@pytest.mark.parametrize(
    ("n2", "quorate", "is_first"),
    [("offline", True, True), ("offline", False, False), ("unclean", True, False)],
)
def test_the_standby_of_the_last_node_comes_before_the_missing_one(view, n2, quorate, is_first):
    case = Case("stopped", n2, quorate, view=view)
    state = state_of(case)
    state = state._replace(nodes=(N1._replace(standby=True), state.nodes[1]))
    codes = [cause.finding.code for cause in diagnosed(case, state).report.causes]
    assert (codes.index("RUN064") == 0, len(codes) > 1) == (is_first, True)


@pytest.mark.parametrize(("overview", "standby"), [(WEB_IS_DOWN, False), (ServiceOverview(), True)])
def test_a_standby_that_keeps_nothing_down_stays_behind(overview, standby):
    causes = [Cause(found("RUN029")), Cause(found("PCM005"))]
    state = STATE._replace(nodes=(N1._replace(standby=True), N2._replace(standby=standby)))
    assert standby_first(causes, overview, state) == causes


def stopped_on_purpose(finding):
    finding = finding._replace(finding=finding.finding._replace(intents=("stopped",)))
    return Cause(finding, leads=(Hint(HintKind.ORIGIN, "stopped by alice"),))


@pytest.mark.parametrize(
    ("cause", "is_related"),
    [
        (Cause(found("RUN029", node("n2"))), True),
        (Cause(found("RUN029", node("n3"))), False),
        (stopped_on_purpose(found("RUN029", node("n2"))), False),
        (Cause(found("CLU002", node("n2")), (found("RUN029", node("n2")),)), False),
        (Cause(OUTAGE.finding._replace(on=("n2",))), False),
    ],
)
def test_a_fencing_is_shown_only_with_the_absence_of_its_node(cause, is_related):
    snapshot = NODES["n1"]._replace(facts={Log: Log(events=(FENCED,), now=NIGHT)})
    snapshots = local_snapshots(snapshot, DEFAULT_TARGETS)
    line = related_incident(Account(recent="n2 was fenced"), [cause], snapshots)
    assert bool(line) is is_related


def test_the_lead_for_a_firewall_rule_is_its_file_and_not_a_link_to_its_unit():
    made = alone(load_facts((FIXTURES / "cut-off/n2.json").read_bytes()))
    changes = [lead for lead in made.report.causes[0].leads if lead.kind is HintKind.CHANGE]
    related = {lead.text.split()[0]: lead.is_related for lead in changes}
    assert next(iter(related.items())) == ("/etc/nftables.conf", True)
    assert related["/etc/systemd/system/sysinit.target.wants/nftables.service"] is False
