"""kill -9, a cut network or a power-off at a random moment of a rollout. Afterwards no file is half
written, nobody but the victim is fenced, and the next run finishes or undoes the work.

HADOCTOR_MOMENTS=50 tries more moments, each on a cluster of its own.
"""

from __future__ import annotations

import os
from collections.abc import Callable

import pytest

from . import available
from .cluster import CHECKOUT, Cluster
from .cluster_files import corosync_conf
from .faults import CONF, KEY
from .interruptions import KILL, Kind, healed, struck, tried
from .plan import Plan
from .released import BEFORE_ONE_PLANNER, LAST_RELEASE, on_lab_nodes
from .rollouts import command

pytestmark = pytest.mark.lab


def repaired(code: str) -> Callable[[Cluster], list[str]]:
    words = f"--on n1 --fix-cluster --yes --allow failover --stop-cluster lab --select {code}"
    start = ["env", f"PYTHONPATH={CHECKOUT}"]
    return lambda one: [*start, one.desk.python, "-Bm", "hadoctor", "diagnose", *words.split()]


def typo(right: str, wrong: str) -> Callable[[Plan], dict[str, str]]:
    return lambda plan: {CONF: corosync_conf(plan).replace(right, wrong)}


def shape(name: str, steps: int) -> Kind:
    """Only clusters with SBD or DLM get such a plan, so it is given to the engine directly."""
    return Kind(name, steps, lambda one: command(one, name), lambda one: command(one, "resume"))


CONF_FIX, KEY_FIX = repaired("COR005"), repaired("SEC007")
KINDS = (
    Kind("full stop", 5, CONF_FIX, CONF_FIX, typo("transport", "transprt"), "udpu"),
    Kind("rolling", 7, CONF_FIX, CONF_FIX, typo("version: 2", "version: 2\n    netmut: 1400")),
    Kind("reload", 2, CONF_FIX, CONF_FIX, typo("token: 3000", "tokn: 4000")),
    Kind("key", 2, KEY_FIX, KEY_FIX, lambda _: {KEY: "secret" * 40}),
    shape("standby", 9),
    shape("outage", 3),
)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(int(os.environ.get("HADOCTOR_MOMENTS", "4"))))
def test_a_random_moment(seed: int) -> None:
    available.require(True)
    trial = tried(seed, KINDS)
    assert trial.after, trial.log
    assert trial.quorum, trial.log
    assert not trial.violations, trial.log


@pytest.mark.exhaustive
def test_a_dry_run_shows_the_rest() -> None:
    available.require(True)
    rolling = next(one for one in KINDS if one.name == "rolling")
    plan = Plan(pacemaker=True, full=True, desk=True, token=3000)
    with Cluster(plan._replace(files=rolling.files(plan)), limit=300) as cluster:
        one = cluster.nodes[0]
        struck(cluster, rolling, (3, 0.0), KILL, one)
        healed(cluster, one)
        records = "cat /var/lib/hadoctor/rollouts/*/run.json"
        before = one.sh(records).out
        shown = cluster.desk.run(*rolling.again(cluster), "--dry-run", timeout=300).out
        print(shown)
        assert "1. Finish what was interrupted" in shown
        assert "in maintenance mode, services keep running" in shown
        assert one.sh(records).out == before
        done = cluster.desk.run(*rolling.again(cluster), timeout=300)
        print(done.out)
        assert "in maintenance mode, services keep running" in done.out
        cluster.wait_sound(60)


@pytest.mark.exhaustive
@pytest.mark.parametrize("is_finished", [True, False], ids=["finish and undo", "undo"])
@pytest.mark.parametrize("release", [BEFORE_ONE_PLANNER, LAST_RELEASE])
def test_the_work_of_an_earlier_release(release: str, is_finished: bool) -> None:
    available.require(True)
    plan = Plan(pacemaker=True, full=True, desk=True, token=3000)
    kind = next(one for one in KINDS if one.name == "rolling")
    with (
        on_lab_nodes(release) as old,
        Cluster(plan._replace(files=kind.files(plan)), limit=300) as cluster,
    ):
        one, desk, released = cluster.nodes[0], cluster.desk, ["env", f"PYTHONPATH={old}"]
        before, boots = one.read(CONF), [node.pid for node in cluster.nodes]
        one.run("chmod", "644", KEY, check=True)
        one.run(*released, one.python, "-Bm", "hadoctor", "diagnose", "--fix", "--yes", timeout=300)
        assert one.run("stat", "-c", "%a", KEY).out == "400\n"
        assert one.hadoctor("undo", "--yes").code == 0
        assert one.run("stat", "-c", "%a", KEY).out == "644\n"
        first = [*released, *kind.first(cluster)[2:]]
        assert struck(cluster, kind._replace(first=lambda _: first), (3, 0.0), KILL, one)[1]
        healed(cluster, one)
        if is_finished:
            assert desk.run(*kind.again(cluster), timeout=300).code == 0
            assert all("netmtu" in node.read(CONF) for node in cluster.nodes)
        undone = desk.hadoctor("undo", "--yes", "--on", "n1", "--yes", timeout=300)
        assert undone.code == 0, undone
        cluster.wait_sound(60)
        assert [(node.read(CONF), node.pid) for node in cluster.nodes] == [
            (before, pid) for pid in boots
        ]
