"""What ran before a change runs after it, or the verification names it with the way back."""

from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.repair.observe.health import Approval, LiveLoss, LossKind
from hadoctor.repair.verify import outages
from hadoctor.repair.verify.verification import Baseline
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, Cluster, Resource
from tests.repair.gate.test_join_effects import accepting
from tests.repair.tables import table

FAILOVER = Approval(Disruption.FAILOVER)
STANDBY = "crm_standby --node n2 --update on"
SERVER = RunningService("app", is_server=True, listeners=(Listener("tcp", "0.0.0.0", 80),))


def ways_back(baseline):
    return [command for outage in baseline.outages for command in outage.way_back]


@table("open_on, others, expected", {
    "both accept clients": ("n1 n2", [], []),
    "the new node blocks them": ("n1", [], [STANDBY]),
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


def test_a_failed_start_on_the_new_node():
    cluster = Cluster().running(APP)
    baseline = Baseline(cluster.access, [].append)
    cluster.running(APP._replace(on="")).having(failures=(("app", "start", "n2"),))
    assert baseline.losses(FAILOVER)
    assert ways_back(baseline) == [STANDBY, "crm_resource --cleanup --resource app --node n2"]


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
