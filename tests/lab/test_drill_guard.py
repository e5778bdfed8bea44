"""A node fails while another is in standby for a drill. The standby ends by itself, unless a service could
then run twice or lose writes."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Iterator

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


def begin_drill(runner: Node, drilled: Node, *options: str, peer: Node | None = None) -> None:
    """Returns when the address has moved to `peer`, or else to the runner. The start of `app` then hangs,
    which keeps the drill going."""
    peer = peer or runner
    peer.sh(f"sed -i 's/^dummy_start() {{/&\\n    sleep 15/' {DUMMY}", check=True)
    command = f"{runner.python} -B -m hadoctor drill --yes {drilled.name} {' '.join(options)}"
    runner.sh(
        f"PYTHONPATH={CHECKOUT} setsid {command} >/run/drill.out 2>&1 & echo $! >/run/drill.pid"
    )
    assert until(lambda: has_address(peer), bool, 90), runner.read("/run/drill.out")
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


@pytest.fixture
def with_redis(lab: Lab) -> Iterator[Cluster]:
    required.require(None if shutil.which("redis-server") else "needs redis-server")
    with lab.cluster(links=2, pacemaker=True, ssh=True) as cluster:
        first = cluster.nodes[0]
        if first.sh("command -v redis-server").code:
            pytest.skip("this stack has no redis-server")
        for node in cluster.nodes:
            node.write("/etc/redis/redis.conf", f"{CONF}appendonly yes\nappendfsync always\n")
        first.run("cibadmin", "--create", "--scope", "resources", "--xml-text", CLONE, check=True)
        assert until(
            lambda: any("link_status:up" in redis(node, "info") for node in cluster.nodes), bool, 60
        )
        stay_off_after_fencing(cluster)
        yield cluster


def lose_the_primary(primary: Node, drilled: Node) -> None:
    """Powers the primary off after a write that the node in standby lacks."""
    assert until(lambda: "role:master" in redis(primary, "info"), bool)
    assert not until(lambda: redis(drilled, "ping"), lambda answer: not answer)
    assert redis(primary, "set order 4711").strip() == "OK"
    assert standby(drilled)
    primary.power("off")
    time.sleep(WATCHED)
    assert f"OFFLINE: [ {primary.name} ]" in drilled.run("crm_mon", "-1").out
    assert (standby(drilled), redis(drilled, "ping")) == (True, "")


def regain_the_primary(primary: Node, drilled: Node) -> None:
    primary.power("on")
    assert not until(lambda: standby(drilled), lambda is_on: not is_on, 120)
    assert until(lambda: "4711" in redis(drilled, "get order"), bool, 60)


def test_the_standby_stays_until_the_primary_is_back(with_redis: Cluster) -> None:
    drilled, runner = holder(with_redis)
    begin_drill(runner, drilled)
    lose_the_primary(runner, drilled)
    regain_the_primary(runner, drilled)


@pytest.mark.parametrize("is_killed", [False, pytest.param(True, marks=pytest.mark.exhaustive)])
def test_it_also_stays_if_the_drill_runs_on_the_node_in_standby(
    with_redis: Cluster, is_killed: bool
) -> None:
    drilled, peer = holder(with_redis)
    begin_drill(drilled, drilled, "--format json", peer=peer)
    if is_killed:
        # While it is frozen, only the rollback timer can end the standby.
        drilled.sh("kill -STOP $(cat /run/drill.pid)", check=True)
    lose_the_primary(peer, drilled)
    if is_killed:
        drilled.sh("pid=$(cat /run/drill.pid); kill -KILL $(pgrep -P $pid) $pid", check=True)
        time.sleep(WATCHED)
    else:
        said = until(lambda: drilled.read("/run/drill.out"), lambda text: "on_standby" in text, 60)
        told, _ = json.JSONDecoder().raw_decode(said[said.index("{") :])
        assert (told["passed"], told["on_standby"], told["bring_back"]) == (False, True, []), said
    assert (standby(drilled), redis(drilled, "ping")) == (True, "")
    regain_the_primary(peer, drilled)
