"""Where hadoctor departs from what an administrator would type, it is no worse than that.

Each test makes its fault twice. The typed command meets the first, and hadoctor the second."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from . import executed, soundness
from .administrator import in_a_script, in_person, sh, with_a_saved_plan
from .cluster import Cluster
from .everyday import KNET
from .failed_resources import LOST_WRITES, await_failure, set_meta, write
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .mishaps import START, STOP, edit
from .node import Node
from .plan import FLOATING
from .polling import until
from .released import on_lab_nodes
from .service_faults import failed
from .services import PAF, REDIS, options, settle
from .shop import SHOPS, WAIT, WithShops, configured, copies, stops_during
from .terminal import no_to

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
FIX = ("diagnose", "--fix")
SCRIPT = ("--yes", "--allow", "failover")


def cleanup(resource: str) -> str:
    return f"crm_resource --cleanup --resource {resource}"


class TestOwnAgent(WithShops):
    """These tests share a cluster."""

    def test_a_retry_starts_no_second_copy(self, cluster: Cluster) -> None:
        one, two = cluster.nodes

        sh(one, set_meta("shop", "resource-stickiness", "INFINITY"), WAIT)

        def after(act: Callable[[], object]) -> tuple[list[str], list[str]]:
            everywhere(cluster, "touch /run/no-start; rm -f /run/shop.runs")
            for node in cluster.nodes:
                await_failure(cluster, node, "shop")
            everywhere(cluster, "rm /run/no-start")
            sh(two, "crm_resource --force-start --resource shop")
            return stops_during(cluster, act), copies(cluster, "shop")

        # Pacemaker would stop a second copy that it finds later.
        assert after(lambda: sh(one, cleanup("shop"))) == ([], ["n2"])
        assert after(lambda: in_person(one, *FIX)) == ([], ["n2"])

    def test_a_run_tries_once(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        everywhere(cluster, "touch /run/no-start; rm -f /run/shop.runs")
        for node in cluster.nodes:
            await_failure(cluster, node, "shop")
        assert len(in_person(one, *FIX).about_changes) == 1

        everywhere(cluster, "rm /run/no-start")
        session = in_person(one, *FIX)
        assert (len(session.about_changes), copies(cluster, "shop")) == (1, ["n1"])
        assert not any(failed(cluster, node) for node in cluster.nodes)
        assert "shop has not been started on n2" in session.text

    def test_the_question_names_the_restart_after_a_failed_probe(self, cluster: Cluster) -> None:
        one, two = cluster.nodes

        sh(one, "touch /run/no-start", "rm /run/shop.runs")
        await_failure(cluster, one, "shop")
        assert copies(cluster, "shop") == ["n2"]
        sh(one, "touch /run/no-probe", "crm configure delete here", WAIT)
        sessions = []

        def decline_the_restart() -> None:
            sessions.append(in_person(two, *FIX, policy=no_to("restart shop")))

        assert stops_during(cluster, decline_the_restart) == []
        assert "may restart shop" in sessions[0].text
        assert "site" in stops_during(cluster, lambda: sh(two, cleanup("shop")))


UNIT = "/etc/systemd/system/invoices.service"
WITH_UNIT = """
primitive invoices systemd:invoices op monitor interval=60s timeout=100s
primitive site Shop
group billing site invoices
location billing-here billing inf: n1
"""


def test_no_cleanup_is_printed_without_the_move_that_it_causes(lab: Lab) -> None:
    cluster = lab.shared(**KNET)
    one, two = cluster.nodes

    def install_unit(node: Node) -> None:
        node.write(UNIT, "[Service]\nExecStart=/bin/sleep infinity\n")
        sh(node, "systemctl daemon-reload")

    install_unit(two)
    with configured(cluster, WITH_UNIT, "billing", "site invoices"):
        await_failure(cluster, one, "invoices")
        install_unit(one)
        screens = []

        def ask_and_decline() -> None:
            screens.append(in_person(one, *FIX, policy=no_to("outage")).text)
            screens.append(" ".join(in_a_script(one, *FIX, "--yes").out.split()))

        assert stops_during(cluster, ask_and_decline) == []
        for text in screens:
            assert re.search("outage|will interrupt", text)
        assert "site" in stops_during(cluster, lambda: sh(one, cleanup("invoices")))
    everywhere(cluster, f"rm {UNIT}; systemctl daemon-reload")


SHOP = "primitive shop Shop op monitor interval=2s\n"
SITE = "primitive site Shop op monitor interval=2s\n"
CLONES = {
    "plain": (f"{SHOP}clone shops shop", "shop"),
    "unique": (f"{SHOP}clone shops shop meta globally-unique=true clone-node-max=1", "shop"),
    "group": (f"{SHOP}{SITE}group both shop site\nclone shops both", "both shop site"),
}


def failure_records(cluster: Cluster) -> set[tuple[str, str]]:
    """Returns each resource and node with a failed action or a fail count."""
    status = soundness.status_of(cluster["n1"])
    records = {
        (item.get("op_key"), item.get("node")) for item in status.iterfind("failures/failure")
    }
    for node in cluster.nodes:
        counts = node.sh("cibadmin --query --xpath \"//node_state[@uname='$(hostname)']\"").out
        records |= {(name, node.name) for name in re.findall(r'name="fail-count-(\w+)', counts)}
    return {(re.match("[a-z]+", name)[0], node) for name, node in records}


def fail_start(cluster: Cluster, node: Node) -> None:
    """Leaves the instance on a node stopped after a failed start, whose cause is gone."""
    sh(node, "touch /run/no-start; rm /run/shop*.runs")
    await_failure(cluster, node, "shop")
    sh(node, "rm /run/no-start")


@pytest.mark.parametrize("kind", CLONES)
def test_a_cleanup_reaches_each_instance_of_a_clone(lab: Lab, kind: str) -> None:
    """Each node has its turn, because only one of them has the first instance."""
    cluster = lab.shared(**KNET)
    one, two = cluster.nodes
    text, inner = CLONES[kind]

    def after(node: Node, act: Callable[[], object]) -> tuple[list[str], set[tuple[str, str]]]:
        fail_start(cluster, node)
        act()
        settle(cluster)
        return copies(cluster, "shop"), failure_records(cluster)

    with configured(cluster, text, "shops", inner):
        typed = after(two, lambda: sh(one, cleanup("shops")))
        assert typed == (["n1", "n2"], set())
        for node in cluster.nodes:
            assert after(node, lambda: in_a_script(one, *FIX, *SCRIPT)) == typed
        assert after(two, lambda: in_person(one, *FIX)) == typed


def test_the_cleanup_of_a_cloned_group_spares_its_other_member(lab: Lab) -> None:
    cluster = lab.shared(**KNET)
    text, inner = CLONES["group"]
    with configured(cluster, text, "shops", inner):
        for node in cluster.nodes:
            sh(node, "rm /run/site.runs")
            await_failure(cluster, node, "site")
            fail_start(cluster, node)
            assert in_a_script(cluster["n1"], *FIX, *SCRIPT).code == 0
        assert copies(cluster, "shop") == copies(cluster, "site") == ["n1", "n2"]
        assert failure_records(cluster) == {("site", "n1"), ("site", "n2")}


@pytest.mark.exhaustive
@pytest.mark.parametrize("release", ["a99013fd", "9875fc9e"], ids=["0.8", "0.9"])
def test_an_old_saved_cleanup_must_be_saved_again(lab: Lab, release: str) -> None:
    with on_lab_nodes(release) as old:
        cluster = lab.shared(**KNET)
        one, plan = cluster["n1"], "/root/plan.json"
        with configured(cluster, CLONES["plain"][0], "shops", "shop"):
            fail_start(cluster, one)
            released = ("env", f"PYTHONPATH={old}", one.python, "-Bm", "hadoctor", *FIX)
            print(one.run(*released, "--dry-run", "--output", f"plan={plan}", timeout=LIMIT).out)
            assert "--force" in one.read(plan)
            refused = in_a_script(one, *FIX, "--approve", plan)
            assert "save the plan again" in " ".join((refused.out + refused.err).split())
            assert copies(cluster, "shop") == ["n2"]
            assert with_a_saved_plan(one, *FIX).code == 0
            assert (copies(cluster, "shop"), failure_records(cluster)) == (["n1", "n2"], set())


@pytest.mark.exhaustive
def test_the_move_back_of_a_unique_clone_needs_the_permission_for_a_move(lab: Lab) -> None:
    cluster = lab.shared(**KNET)
    one = cluster["n1"]
    text = f"{SHOP}clone shops shop meta globally-unique=true clone-node-max=2\nlocation here shops 1000: n1"
    with configured(cluster, text, "shops", "shop"):
        fail_start(cluster, one)
        assert copies(cluster, "shop") == ["n2"]
        in_a_script(one, *FIX, "--select", "RUN045", "--yes", "--allow", "restart")
        assert copies(cluster, "shop") == ["n2"]


@pytest.mark.exhaustive
@pytest.mark.parametrize("mask", ["mask", "mask --runtime"])
def test_the_start_of_a_pair_is_kept_if_a_resource_then_fails(lab: Lab, mask: str) -> None:
    lab.close()
    with lab.cluster(**KNET) as cluster, configured(cluster, SHOPS, "site shop"):
        one, two = cluster.nodes
        everywhere(cluster, "systemctl stop pacemaker")
        sh(one, "echo 6 > /run/no-start")
        sh(two, f"systemctl {mask} pacemaker")
        assert "FAILED" not in in_person(one, *FIX, policy=no_to("again|[Cc]lear")).text
        settle_after_start(cluster)
        assert copies(cluster, "shop") == ["n2"]
        assert "masked" not in two.sh("systemctl is-enabled pacemaker").out


def test_the_start_of_a_stopped_pair_starts_no_second_copy(lab: Lab) -> None:
    lab.close()
    with lab.cluster(fencing=False, **KNET) as cluster:
        one, two = cluster.nodes
        address = f"{FLOATING}/24 dev eth0"
        # This is the default. With the 4 s of the lab, a node may start the address before the other joins.
        sh(one, "crm_attribute --name dc-deadtime --update 20s", WAIT)

        def starts_of_the_address(act: Callable[[], object]) -> list[str]:
            stop_pacemaker_on_the_dc_last(cluster)
            sh(two, f"ip address add {address}")
            earlier = executed.logs(cluster)
            act()
            settle_after_start(cluster)
            actions = executed.actions_between(earlier, executed.logs(cluster))
            return [item.machine for item in actions if item[:2] == ("start", "vip")]

        def in_one_job() -> None:
            session = in_person(one, *FIX)
            assert len(session.about_changes) == 1
            assert "FAILED" not in session.text

        def as_a_script() -> None:
            ran = in_a_script(one, "diagnose", "--fix-cluster", *SCRIPT, "--select", "RUN018")
            assert ran.code == 0

        # Pacemaker takes over the address that it finds.
        assert starts_of_the_address(lambda: everywhere(cluster, "systemctl start pacemaker")) == []
        assert starts_of_the_address(in_one_job) == []
        assert starts_of_the_address(as_a_script) == []


def test_the_end_of_a_standby_names_the_writes_that_it_loses(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary, replica = REDIS.active(cluster), REDIS.standby(cluster)
        standby = f"crm_attribute --node {replica.name} --name standby"
        sh(
            replica,
            "crm_attribute --name stonith-action --update off",
            f"{standby} --update on",
            WAIT,
        )
        write(cluster, "during-the-standby")
        REDIS.ask(cluster, "SAVE", primary)
        primary.power("off")
        sh(
            replica,
            f"until crm_mon -1 | grep -q 'OFFLINE: . {primary.name} '; do sleep 0.5; done",
            WAIT,
        )

        session = in_person(replica, *FIX, policy=no_to(f"Connect|{LOST_WRITES}"))
        assert any(LOST_WRITES in question.text for question in session.questions)
        assert replica.sh("pidof redis-server").code != 0

        sh(replica, f"{standby} --delete", WAIT)
        assert until(lambda: REDIS.answers(cluster), bool, LIMIT)
        assert "during-the-standby" not in REDIS.read(cluster), "the typed command loses the write"


def test_a_retry_promotes_the_replica_with_the_last_write(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        one = cluster["n1"]
        often = "crm_resource --resource redis --meta --set-parameter migration-threshold -v 1"
        sh(one, f"{often} --force", WAIT)

        def kill_primary() -> Node:
            node = until(lambda: REDIS.nodes(cluster, REDIS.role), bool, LIMIT)[0]
            REDIS.ask(cluster, "SAVE", node)
            sh(node, "kill -KILL $(cat /run/redis/redis-server.pid)")
            await_failure(cluster, node, REDIS.resource)
            return node

        def crash_both(word: str) -> None:
            kill_primary()
            write(cluster, word)
            kill_primary()

        def has_kept(word: str) -> bool:
            cluster.wait_sound(LIMIT)
            return word in REDIS.read(cluster)

        crash_both("before-hadoctor")
        in_a_script(one, *FIX, *SCRIPT)
        assert not REDIS.nodes(cluster, REDIS.role)
        session = in_person(one, *FIX)
        assert not session.agreed_to(LOST_WRITES)
        assert has_kept("before-hadoctor")

        # Whether the typed command keeps the write is chance, so hadoctor's result is at least as good.
        crash_both("before-the-command")
        sh(one, cleanup(REDIS.resource))
        print("the typed command has kept the write:", has_kept("before-the-command"))


def test_a_replica_that_followed_is_not_taken_for_the_last_primary(lab: Lab) -> None:
    """PAF's scores outlast a stop. They say that the replica followed, but not that it has every write."""
    lab.close()
    with lab.cluster(**options(PAF) | {"links": 1}) as cluster:
        PAF.fail_over(cluster)
        primary, replica = PAF.active(cluster), PAF.standby(cluster)
        assert [replica, primary] == list(cluster.nodes), "the order of the nodes must not decide"
        data = "/var/lib/postgresql/*/main"
        everywhere(cluster, f"chmod 770 {data}")
        for role in ("Stopped", "Started"):
            sh(replica, set_meta(f"{PAF.resource}-clone", "target-role", role), WAIT)
        assert all(failed(cluster, node) for node in cluster.nodes)

        sh(replica, f"chmod 700 {data}")
        session = in_person(replica, *FIX, "--all", policy=no_to(LOST_WRITES))
        assert [LOST_WRITES in question.text for question in session.about_changes] == [False, True]
        assert not PAF.nodes(cluster, PAF.role)

        # At first the demotion had failed. Now the start fails for the second time, with the same error.
        session = in_person(replica, *FIX, "--all")
        assert [LOST_WRITES in question.text for question in session.about_changes] == [False]
        assert "--select" in session.text
        assert not PAF.nodes(cluster, PAF.role)

        sh(primary, f"chmod 700 {data}")
        session = in_person(replica, *FIX, "--all", policy=no_to(LOST_WRITES))
        assert "cannot be promoted" not in session.text, "the stopped replica is no new loss"
        assert "RUN440" not in session.text, "the replica has only just started"
        assert PAF.nodes(cluster, PAF.role) == [primary]
        assert until(lambda: PAF.replicas(cluster), bool, LIMIT)


def is_quorate(node: Node) -> bool:
    return bool(re.search(r"Quorate: +Yes", node.sh("corosync-quorumtool -s").out))


def test_a_quorum_device_that_votes_without_its_server_is_not_restarted(lab: Lab) -> None:
    lab.close()
    with built(lab, Layout(quorum_device=True), ssh=True) as cluster:
        one, two = cluster.nodes
        last_man = r"s/tls: off/&\nalgorithm: lms/; /^\s*votes: 1/d; /^quorum {/a wait_for_all: 1"
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; {edit(last_man)}")
        everywhere(cluster, START)
        settle_after_start(cluster)
        sh(two, STOP)
        # The device keeps its vote only if the server has already given it to this node alone.
        alone = re.compile(r"^Nodes: +1$.*^Quorate: +Yes$", re.MULTILINE | re.DOTALL)
        assert alone.search(until(lambda: one.sh("corosync-quorumtool -s").out, alone.search))
        sh(cluster.desk, "corosync-qnetd-tool -H")
        state = until(lambda: one.sh("corosync-qdevice-tool -s").out, lambda out: "failed" in out)
        assert "Connect failed" in state, one.sh("journalctl -u corosync-qdevice -n 20").out
        assert is_quorate(one)

        in_person(one, *FIX, policy=no_to("SSH"))
        assert is_quorate(one)
        sh(one, "systemctl restart corosync-qdevice")
        assert until(lambda: not is_quorate(one), bool)


def stop_pacemaker_on_the_dc_last(cluster: Cluster) -> None:
    """Stops Pacemaker on all nodes without an election. If a node is told to stop just as it becomes the DC,
    Pacemaker can exit and leave its resources running."""
    dc = cluster["n1"].sh("crmadmin --dc_lookup --quiet", check=True).out.strip()
    assert dc in cluster.plan.names
    for node in sorted(cluster.nodes, key=lambda node: node.name == dc):
        sh(node, "systemctl stop pacemaker")


def settle_after_start(cluster: Cluster) -> None:
    everywhere(cluster, "until crm_mon -1 | grep -q 'Online:.*n1 n2'; do sleep 1; done")
    settle(cluster)


def test_a_repair_without_a_coordinator_leaves_no_maintenance_mode(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**KNET) as cluster:
        one = cluster["n1"]
        everywhere(cluster, "cp /etc/corosync/corosync.conf /root")

        def restart_with(change: str) -> None:
            everywhere(cluster, "systemctl stop pacemaker")
            everywhere(cluster, f"{STOP}; {change}")
            everywhere(cluster, START)

        def remove_quorum_section() -> None:
            restart_with(edit("/^quorum {/,/^}/d"))
            everywhere(cluster, "until crm_mon -1 | grep -q 'Current DC: NONE'; do sleep 1; done")

        remove_quorum_section()
        restart_with("cp /root/corosync.conf /etc/corosync")
        cluster.wait_sound(LIMIT)
        # An edit stores the CIB with have-quorum=1. Only then would the scheduler fence unseen nodes.
        sh(one, "crm_attribute --name cluster-recheck-interval --update 10min", WAIT)
        remove_quorum_section()
        in_person(one, *FIX)
        assert "true" not in one.sh("crm_attribute --query --name maintenance-mode").out
        cluster.wait_sound(LIMIT)
