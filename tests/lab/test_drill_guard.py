"""The node that runs a drill fails while another node is in standby. The guard on that node ends the standby,
unless a service could then run twice or lose writes."""

from __future__ import annotations

import shutil
import time

import pytest

from tests import required

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .plan import FLOATING
from .polling import until
from .test_drill import CHECKOUT, DUMMY, holder, standby
from .test_drill_redis import CLONE, CONF, redis

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
WATCHED = 20
"""Seconds in which the guard would have acted: its connection ends after ten."""


def guards(node: Node) -> list[str]:
    return node.run("pgrep", "-f", "hadoctor-standby-guard").out.split()


def has_address(node: Node) -> bool:
    return f"{FLOATING}/" in node.run("ip", "-o", "address", check=True).out


def stay_off_after_fencing(cluster: Cluster) -> None:
    cluster.nodes[0].sh("crm_attribute -n stonith-action -v off; crm_resource --wait", timeout=60)


def begin_drill(runner: Node, drilled: Node, *options: str) -> None:
    """Returns when the runner has the address. The start of `app` then hangs, which keeps the drill going."""
    runner.sh(f"sed -i 's/^dummy_start() {{/&\\n    sleep 15/' {DUMMY}", check=True)
    command = f"{runner.python} -B -m hadoctor drill --yes {drilled.name} {' '.join(options)}"
    runner.sh(
        f"PYTHONPATH={CHECKOUT} setsid {command} >/run/drill.out 2>&1 & echo $! >/run/drill.pid"
    )
    assert until(lambda: has_address(runner), bool, 90), runner.read("/run/drill.out")
    assert standby(drilled)


@pytest.mark.parametrize("full", [True, pytest.param(False, marks=pytest.mark.exhaustive)])
def test_the_services_come_back_after_a_power_cut(lab: Lab, full: bool) -> None:
    with lab.cluster(links=2, pacemaker=True, ssh=True, full=full, chrony=full) as cluster:
        stay_off_after_fencing(cluster)
        drilled, runner = holder(cluster)
        begin_drill(runner, drilled)
        if full:
            (pid,) = guards(drilled)
            assert "hadoctor-standby-guard" in drilled.read(f"/proc/{pid}/cgroup")
        runner.power("off")
        assert until(lambda: has_address(drilled), bool, 60), drilled.run("crm_mon", "-1")
        assert not standby(drilled)
        assert not until(lambda: guards(drilled), lambda pids: not pids)


def test_a_drill_leaves_no_guard_behind(lab: Lab) -> None:
    with lab.cluster(links=2, pacemaker=True, ssh=True) as cluster:
        stay_off_after_fencing(cluster)
        drilled, runner = holder(cluster)
        done = runner.hadoctor("drill", "--yes", drilled.name, timeout=90)
        assert (done.code, guards(drilled), standby(drilled)) == (0, [], False), done
        assert drilled.sh("test -e /var/lib/hadoctor").code == 1
        drilled, runner = runner, drilled
        done = runner.hadoctor("drill", "--yes", "--keep-standby", drilled.name, timeout=90)
        assert (done.code, guards(drilled), standby(drilled)) == (0, [], True), done


def test_the_standby_stays_in_a_split_without_fencing(lab: Lab) -> None:
    with lab.cluster(pacemaker=True, ssh=True, fencing=False) as cluster:
        drilled, runner = holder(cluster)
        runner.run("crm_resource", "--wait", timeout=60)
        begin_drill(runner, drilled, "--allow-down", "--ignore", "FEN,QUO005")
        cluster.switch.cut(runner.name)
        time.sleep(WATCHED)
        assert (has_address(runner), has_address(drilled), standby(drilled)) == (True, False, True)
        assert guards(drilled)
        cluster.switch.heal()
        assert not until(lambda: guards(drilled), lambda pids: not pids, 60)
        assert not standby(drilled)
        assert [has_address(node) for node in cluster.nodes].count(True) == 1


@pytest.mark.exhaustive
def test_the_guard_ends_with_the_standby_of_a_killed_drill(lab: Lab) -> None:
    with lab.cluster(links=2, pacemaker=True, ssh=True) as cluster:
        stay_off_after_fencing(cluster)
        drilled, runner = holder(cluster)
        begin_drill(runner, drilled)
        assert guards(drilled)
        runner.sh("kill -KILL $(cat /run/drill.pid)", check=True)
        assert not until(lambda: guards(drilled), lambda pids: not pids)
        assert not standby(drilled)


def test_the_standby_stays_until_the_primary_is_back(lab: Lab) -> None:
    required.require(None if shutil.which("redis-server") else "needs redis-server")
    with lab.cluster(links=2, pacemaker=True, ssh=True) as cluster:
        if cluster.nodes[0].sh("command -v redis-server").code:
            pytest.skip("this stack has no redis-server")
        for node in cluster.nodes:
            node.write("/etc/redis/redis.conf", f"{CONF}appendonly yes\nappendfsync always\n")
        drilled, runner = holder(cluster)
        runner.run("cibadmin", "--create", "--scope", "resources", "--xml-text", CLONE, check=True)
        assert until(
            lambda: any("link_status:up" in redis(node, "info") for node in cluster.nodes), bool, 60
        )
        stay_off_after_fencing(cluster)
        begin_drill(runner, drilled)
        assert until(lambda: "role:master" in redis(runner, "info"), bool)
        assert not until(lambda: redis(drilled, "ping"), lambda answer: not answer)
        assert redis(runner, "set order 4711").strip() == "OK"
        assert standby(drilled)
        runner.power("off")
        time.sleep(WATCHED)
        assert f"OFFLINE: [ {runner.name} ]" in drilled.run("crm_mon", "-1").out
        assert (standby(drilled), redis(drilled, "ping")) == (True, "")
        runner.power("on")
        assert not until(lambda: standby(drilled), lambda is_on: not is_on, 120)
        assert until(lambda: "4711" in redis(drilled, "get order"), bool, 60)
