"""Before a join with DRBD's port closed, a person gets the command that opens it, and a script stops."""

from pathlib import Path

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.tasks.drbd_config import DRBD_DUMP
from hadoctor.facts.node.cluster import Ban
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.replication_ports import closed_replication_ports
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.verify.outages import OutageFinder
from hadoctor.report.change import question
from hadoctor.report.job_change import change_of
from tests.repair.changes import repair
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import TWO_NODE, Cluster, Resource
from tests.repair.tables import table

DUMP = (
    (Path(__file__).parents[3] / "fixtures/drbd/dump-8.xml")
    .read_text()
    .replace("10.10.1.", "10.0.0.")
)
DRBD = Resource("data", "1", "ocf:linbit:drbd", promoted="1", parameters={"drbd_resource": "r0"})
START = repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker"))
OPEN_FIREWALL = repair(cures="FW001")
CLOSED = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -j ACCEPT\nCOMMIT\n"
OPEN = CLOSED.replace("COMMIT", "-A INPUT -s 10.0.0.1 -p tcp --dport 7790 -j ACCEPT\nCOMMIT")
COMMAND = "-I INPUT -s 10.0.0.1 -i eth0 -p tcp -m tcp --dport 7790"


def join(rules, work=START, resource=DRBD):
    cluster = Cluster("1", down="2", quorum=TWO_NODE).running(resource)
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out.encode()
    answers = {DRBD_DUMP: DUMP, "iptables-save": rules}
    cluster.on("2", files={CIB_PATH: cib, "/etc/drbd.conf": b""}, answers=answers)
    gate = Gate(cluster.access, ["n2"])
    (job,) = repair_plan((), (), {"n2": Plan((work,), ())}, {}, gate, gate.rollout).jobs
    return job


@table(
    "work",
    {
        "the daemons start": START,
        "only corosync starts": repair(("systemctl", "start", "corosync")),
        "corosync's port is opened": OPEN_FIREWALL,
    },
)
def test_a_person_sees_the_closed_port_and_the_safe_way(work):
    job = join(CLOSED, work)
    change = change_of(job, 1, with_node=False)
    assert "lose writes" in question([change])
    assert any("blocks tcp/7790 from 10.0.0.1" in risk and COMMAND in risk for risk in change.risks)
    assert any(COMMAND in risk.way_out for risk in job.prediction.risks)
    (risk,) = (risk for risk in job.prediction.risks if risk.way_out)
    assert risk.needs_person
    assert COMMAND not in risk.text, "a saved plan compares it"
    assert job.work.steps == work.steps


def test_so_does_one_whose_pacemaker_is_waiting_already():
    cluster = Cluster("1|2", quorum=TWO_NODE).running(DRBD)
    cluster.on(
        "2", files={"/etc/drbd.conf": b""}, answers={DRBD_DUMP: DUMP, "iptables-save": CLOSED}
    )
    gate = Gate(cluster.access, ["n1", "n2"])
    plans = {"n2": Plan((OPEN_FIREWALL,), ())}
    (job,) = repair_plan((), (), plans, {}, gate, gate.rollout).jobs
    assert any(COMMAND in risk.way_out for risk in job.prediction.risks)
    assert fakes.ALLOW_ALL.refusal(job)


@table("rules, resource", {
    "the port is open": (OPEN, DRBD),
    "it uses another resource of DRBD": (CLOSED, DRBD._replace(parameters={"drbd_resource": "r9"})),
    "the cluster has no DRBD": (CLOSED, DRBD._replace(agent="ocf:heartbeat:pgsql")),
})  # fmt: skip
def test_any_other_join_keeps_its_risks(rules, resource):
    assert "firewall" not in join(rules, resource=resource).prediction.risk


def test_the_port_is_judged_without_a_cib_but_not_for_a_node_without_drbd():
    cluster = Cluster("1", down="23")
    answers = {DRBD_DUMP: DUMP, "iptables-save": CLOSED}
    cluster.on("2", files={"/etc/drbd.conf": b""}, answers=answers)
    assert list(closed_replication_ports(cluster.access, cluster.nodes, ["n2"], None))
    assert not list(closed_replication_ports(cluster.access, cluster.nodes, ["n3"], None))


def test_a_firewall_that_cannot_be_read_is_named():
    cluster = Cluster("1", down="2").on(
        "2", files={"/etc/drbd.conf": b""}, answers={DRBD_DUMP: DUMP}
    )
    cluster.on("2", hangs="nft iptables-save iptables-legacy-save iptables-nft-save")
    (doubt,) = closed_replication_ports(cluster.access, cluster.nodes, ["n2"], None)
    assert "it is not known whether the firewall of n2" in doubt.text


@table("ban, is_removed", {
    "a user's ban": ("cli-ban-data-clone-on-n1", True),
    "DRBD's fence": ("drbd-fence-by-handler-r0-data-clone", False),
})  # fmt: skip
def test_the_way_back_from_an_outage_keeps_the_constraint_of_drbd(ban, is_removed):
    cluster = Cluster("12").running(DRBD)
    state = resource_health(cluster.access, cluster.status)
    state = state._replace(cluster=state.cluster._replace(bans=(Ban(ban, "data-clone", "n1"),)))
    (outage,) = OutageFinder([("data", "n1")], state).stopped(["data"])
    assert any(ban in command for command in outage.way_back) is is_removed
