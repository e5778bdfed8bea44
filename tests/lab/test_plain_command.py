"""Where hadoctor departs from what an administrator would type, it is no worse than that.

Each test makes its fault twice. The typed command meets the first, and hadoctor the second."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import pytest

from . import executed
from .administrator import in_a_script, in_person, sh
from .cluster import Cluster
from .everyday import KNET
from .failed_resources import LOST_WRITES, await_failure, set_meta, write
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .mishaps import START, STOP, edit
from .node import Node
from .polling import until
from .service_faults import clean_up
from .services import REDIS, options, settle
from .terminal import no_to

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
FIX = ("diagnose", "--fix")
SCRIPT = ("--yes", "--allow", "failover")
WAIT = "crm_resource --wait"
AGENT = "/usr/lib/ocf/resource.d/heartbeat/Shop"
SHOP = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.runs
case $1 in
start) [ ! -e /run/no-start ] && touch $state;;
stop) rm -f $state;;
monitor) [ -e $state ] && exit 0; [ -e /run/no-probe ] && exit 1; exit 7;;
meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data;;
esac
"""
"""hadoctor can neither look for a copy of this agent's service, nor see why it fails."""
SHOPS = """
primitive shop Shop op monitor interval=2s
primitive site Shop op monitor interval=2s
location here shop 1000: n1
order first Mandatory: shop site
"""


def cleanup(resource: str) -> str:
    return f"crm_resource --cleanup --resource {resource}"


def copies(cluster: Cluster, resource: str) -> list[str]:
    runs = f"test -e /run/{resource}.runs"
    return [node.name for node in cluster.nodes if node.sh(runs).code == 0]


def stops_during(cluster: Cluster, act: Callable[[], object]) -> list[str]:
    earlier = executed.logs(cluster)
    act()
    settle(cluster)
    actions = executed.actions_between(earlier, executed.logs(cluster))
    return sorted(action.subject for action in actions if action.task in ("stop", "fence"))


class TestOwnAgent:
    """These tests share a cluster."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Iterator[Cluster]:
        cluster = lab.shared(**KNET)
        for node in cluster.nodes:
            node.write(AGENT, SHOP, 0o755)
        cluster["n1"].run("crm", "-F", "configure", "load", "update", "-", stdin=SHOPS, check=True)
        settle(cluster)
        yield cluster
        everywhere(cluster, "rm -f /run/no-start /run/no-probe")
        stop = (set_meta(name, "target-role", "Stopped") for name in ("site", "shop"))
        sh(cluster["n1"], *stop, WAIT, "crm -F configure delete site shop", WAIT)
        everywhere(cluster, "rm -f /run/shop.runs /run/site.runs")
        clean_up(cluster)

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

    def test_the_end_of_maintenance_leaves_nothing_down(self, cluster: Cluster) -> None:
        one = cluster["n1"]

        def stops_by(act: Callable[[], object]) -> list[str]:
            sh(one, set_meta("shop", "maintenance", "true"), WAIT, "rm /run/shop.runs")
            stops = stops_during(cluster, lambda: (act(), await_failure(cluster, one, "shop")))
            assert (len(copies(cluster, "shop")), len(copies(cluster, "site"))) == (1, 1)
            clean_up(cluster)
            return stops

        def is_site_up(_: str) -> bool:
            return bool(copies(cluster, "site")) or pytest.fail("it is down during a question")

        def with_a_plan() -> None:
            select = (*FIX, "--select", "RES022")
            in_a_script(one, *select, "--dry-run", "--output", "plan=/root/plan.json")
            assert in_a_script(one, *select, "--approve", "/root/plan.json").code == 0

        typed = stops_by(lambda: sh(one, "crm_resource -r shop --meta -d maintenance"))
        asked = stops_by(lambda: in_person(one, *FIX, "--select", "RES022", policy=is_site_up))
        assert asked == typed
        assert stops_by(with_a_plan) == typed
        assert "interrupted" not in in_a_script(one, "undo", "--list").out

    @pytest.mark.exhaustive
    def test_a_probe_that_fails_does_not_prolong_the_maintenance(self, cluster: Cluster) -> None:
        one, two = cluster.nodes
        sh(one, set_meta("shop", "maintenance", "true"), WAIT)
        sh(two, "touch /run/no-probe")
        session = in_person(one, *FIX, "--select", "RES022")
        assert session.agreed_to("restart shop")
        assert "true" not in one.sh("crm_attribute --query --name maintenance-mode").out
        if not copies(cluster, "site"):
            sh(one, session.text[session.text.rindex("crm_resource") :].replace("\\\n", ""))
        settle(cluster)
        assert (len(copies(cluster, "shop")), len(copies(cluster, "site"))) == (1, 1)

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


def test_the_retry_of_a_clone_clears_each_instance(lab: Lab) -> None:
    cluster = lab.shared(**KNET)
    one, two = cluster.nodes
    for node in cluster.nodes:
        node.write(AGENT, SHOP, 0o755)
    clone = "primitive shop Shop op monitor interval=2s\nclone shops shop"
    one.run("crm", "-F", "configure", "load", "update", "-", stdin=clone, check=True)
    settle(cluster)

    def after(act: Callable[[], object]) -> tuple[list[str], bool]:
        """Pacemaker gives the first instance to the node that runs the clone, which is not n1 here."""
        sh(one, "touch /run/no-start; rm /run/shop.runs")
        await_failure(cluster, one, "shop")
        sh(one, "rm /run/no-start")
        act()
        settle(cluster)
        return copies(cluster, "shop"), "Failed Resource Actions" in two.sh("crm_mon -1").out

    try:
        assert after(lambda: sh(one, cleanup("shop"))) == (["n1", "n2"], False)
        assert after(lambda: in_person(one, *FIX)) == (["n1", "n2"], False)
    finally:
        everywhere(cluster, "rm -f /run/no-start")
        stop = set_meta("shops", "target-role", "Stopped")
        sh(one, stop, WAIT, "crm -F configure delete shops shop", WAIT)
        clean_up(cluster)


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
        until(
            lambda: one.sh("corosync-quorumtool -s").out, lambda out: "Total votes:      2" in out
        )
        sh(cluster.desk, "corosync-qnetd-tool -H")
        state = until(lambda: one.sh("corosync-qdevice-tool -s").out, lambda out: "failed" in out)
        assert "Connect failed" in state, one.sh("journalctl -u corosync-qdevice -n 20").out
        assert is_quorate(one)

        in_person(one, *FIX, policy=no_to("ssh"))
        assert is_quorate(one)
        sh(one, "systemctl restart corosync-qdevice")
        assert until(lambda: not is_quorate(one), bool)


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
