"""What ran before a change runs after it, or the verification names it with the way back."""

from hadoctor.facts.node.cluster import Ban
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.repair.observe.health import Approval, LiveLoss, LossKind, resource_health
from hadoctor.repair.verify import client_requests, outages
from hadoctor.repair.verify.outages import OutageFinder
from hadoctor.repair.verify.verification import Baseline
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, Cluster, Resource, nvset
from tests.repair.gate.test_join_effects import accepting
from tests.repair.tables import table

FAILOVER = Approval(Disruption.FAILOVER)
STANDBY = [
    "crm_standby --node n2 --update on",
    "crm_attribute --node n2 --name standby --lifetime reboot --delete",
]
SERVER = RunningService("app", is_server=True, listeners=(Listener("tcp", "0.0.0.0", 80),))


def ways_back(baseline):
    return [command for outage in baseline.outages for command in outage.way_back]


@table("open_on, others, expected", {
    "both accept clients": ("n1 n2", [], []),
    "the new node blocks them": ("n1", [], STANDBY),
    "it also serves something else":
        ("n1", [Resource("mail", "2")], ["crm_resource --ban --resource app --node n2"]),
    "the old node blocked them too": ("", [], []),
})  # fmt: skip
def test_a_move_behind_a_firewall(open_on, others, expected, monkeypatch):
    monkeypatch.setattr(outages, "running_services", lambda _: RunningServices((SERVER,)))
    monkeypatch.setattr(
        outages, "firewall", lambda node: accepting(80 if node.uname in open_on else 22)
    )
    cluster = Cluster().running(APP, *others)
    baseline = Baseline(cluster.access, [].append)
    cluster.running(APP._replace(on="2"), *others)
    assert bool(baseline.losses(FAILOVER)) is bool(expected)
    assert ways_back(baseline) == expected


REFUSAL = RequestResult("app", Outcome.REFUSED, node="n2", is_site_request=True)
ANSWER = REFUSAL._replace(outcome=Outcome.ANSWERED)


@table("before, after, is_outage", {
    "it answered, and refuses now": ([ANSWER._replace(node="n1")], [REFUSAL], True),
    "it could not be asked, and refuses now": ([], [REFUSAL], True),
    "it could not be asked, and answers now": ([], [ANSWER], False),
    "it refused before too": ([REFUSAL._replace(node="n1")], [REFUSAL], False),
    "a service that has not moved refuses": ([], [ANSWER, REFUSAL._replace(resource="mail")], False),
})  # fmt: skip
def test_a_service_that_refuses_its_clients_after_a_move(before, after, is_outage, monkeypatch):
    answers = iter([before])
    monkeypatch.setattr(
        client_requests, "send_requests", lambda *_: Requests(tuple(next(answers, after)))
    )
    cluster = Cluster().running(APP)
    baseline = Baseline(cluster.access, [].append)
    cluster.running(APP._replace(on="2"))
    assert bool(baseline.losses(FAILOVER)) is is_outage
    assert ways_back(baseline) == STANDBY * is_outage


def test_a_failed_start_on_the_new_node():
    cluster = Cluster().running(APP)
    baseline = Baseline(cluster.access, [].append)
    cluster.running(APP._replace(on="")).having(failures=(("app", "start", "n2"),))
    assert baseline.losses(FAILOVER)
    assert ways_back(baseline) == [*STANDBY, "crm_resource --cleanup --resource app --node n2"]


def test_an_outage_that_was_accepted_still_has_its_way_back():
    cluster = Cluster().running(APP).on("1", attributes={"standby": "on"})
    baseline = Baseline(cluster.access, [].append)
    cluster.running(APP._replace(on=""))
    accepted = FAILOVER._replace(losses=frozenset({LiveLoss(LossKind.OUTAGE, "app", "")}))
    assert baseline.losses(accepted) == []
    (command,) = ways_back(baseline)
    assert {"n1", "--delete", "reboot"} <= set(command.split())


def test_a_service_that_was_down_before_is_not_an_outage_of_the_change():
    baseline = Baseline(Cluster().running(APP._replace(on="")).access, [].append)
    assert (baseline.losses(FAILOVER), baseline.outages) == ([], ())


def way_back(cluster, bans=(), role=""):
    """Returns the commands for app, which ran on n1 and is down. Its target-role is `role`."""
    cib = resource_health(cluster.access, cluster.status).cib.decode()
    meta = nvset("meta_attributes", "app-meta", {"target-role": role} if role else {})
    cluster.on(
        "123", answers={"cibadmin --query": cib.replace("</primitive>", f"{meta}</primitive>")}
    )
    state = resource_health(cluster.access, cluster.status)
    state = state._replace(cluster=state.cluster._replace(bans=bans))
    (outage,) = OutageFinder([("app", "n1")], state).stopped([])
    return outage.way_back


def down():
    return Cluster().running(APP._replace(on=""))


@table("cluster, settings, expected", {
    "no cause is known": (down, {}, ""),
    "it was told to stop": (down, {"role": "Stopped"}, "--resource app --meta --set-parameter target-role"),
    "it was told to run": (down, {"role": "Started"}, ""),
    "it is banned from its node": (down, {"bans": (Ban("away", "app", "n1"),)}, "away"),
    "it is banned from another node": (down, {"bans": (Ban("away", "app", "n2"),)}, ""),
    "another resource is banned": (down, {"bans": (Ban("away", "db", "n1"),)}, ""),
    "its node is on standby": (lambda: down().on("1", attributes={"standby": "on"}), {}, "--node n1"),
    "another node is on standby": (lambda: down().on("2", attributes={"standby": "on"}), {}, ""),
    "it has failed on its own node":
        (lambda: down().having(failures=(("app", "start", "n1"),)), {}, "--cleanup --resource app --node n1"),
    "another resource has failed": (lambda: down().having(failures=(("db", "start", "n2"),)), {}, ""),
})  # fmt: skip
def test_the_way_back_only_removes_what_keeps_the_service_off_its_node(cluster, settings, expected):
    assert [expected in command for command in way_back(cluster(), **settings)] == [True] * bool(
        expected
    )
