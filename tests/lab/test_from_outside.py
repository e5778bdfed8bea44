"""`diagnose --fix-cluster` on a computer outside the cluster: see `from_outside`."""

from __future__ import annotations

import re

import pytest

from tests.disks import disks, sbd, show

from .cluster import Cluster
from .faults import KEY
from .fingerprint import changes
from .fixtures import lab
from .from_outside import (
    CASES,
    EVERYTHING_ALLOWED,
    PLAN,
    START,
    STOP,
    Case,
    harmless,
    healthy,
    inject,
    on_all,
    repair,
)
from .lab import Lab
from .polling import until
from .repairs import SBD_DISK
from .terminal import on_a_terminal
from .test_sbd import SETTINGS

__all__ = ["lab"]
pytestmark = pytest.mark.lab
LEFT = {
    "key-is-a-folder": "SEC005",
    "limit-of-packets": "FW001",
    "starts-behind-a-firewall": "FW100",
}
"""Faults that it does not repair completely, and the finding that stays."""
INTENDED = {
    "stop-all": "PCM004",
    "both-in-standby": "PCM005",
    "moved": "CON002",
    "banned-everywhere": "CON002",
    "stopped": "RES022",
    "fence-device-stopped": "FEN008,RES022",
    "stack-is-down": "RUN001",
    "pacemaker-is-down": "RUN001",
    "all-stopped": "RUN001",
    "masked": "RUN001",
}
"""A person may have wanted these, so they end only with these codes after --select."""
RISKY = {"maintenance": "PCM004", "unmanaged": "RES022"}
"""A Dummy cannot be searched for, so it might run twice afterwards. Only a saved plan accepts that."""
ADVICE = {"unknown-property": "PCM002", "threshold-misspelt": "RES004", "stop-timeout": "OPS002"}
"""These edits of the CIB act later, so they need --select too."""
DIAGNOSE = ("diagnose", "--on", "n1")


@pytest.mark.exhaustive
@pytest.mark.parametrize("case", CASES, ids=lambda one: one.name)
def test_one_command_repairs_it(lab: Lab, case: Case) -> None:
    with lab.cluster(**{**PLAN, **case.plan}) as cluster:
        inject(cluster, case)
        # Without its nodelist, n1 does not lead a diagnosis to the other nodes.
        expected = 3 if case.name == "file-gone" else 1
        assert until(lambda: cluster.desk.hadoctor(*DIAGNOSE).code, bool) == expected
        if case.name in INTENDED:
            harmless(unasked := repair(cluster, *EVERYTHING_ALLOWED))
            assert "this may be intentional" in unasked.ran.err
            harmless(repair(cluster, *EVERYTHING_ALLOWED, "--select", INTENDED[case.name]))
        if case.name in RISKY:
            selected, plan = ("--select", RISKY[case.name]), "/root/plan.json"
            harmless(refused := repair(cluster, *EVERYTHING_ALLOWED, *selected))
            assert "or an approved plan" in refused.ran.err
            harmless(repair(cluster, *selected, "--dry-run", "--output", f"plan={plan}"))
            harmless(repair(cluster, *selected, "--approve", plan))
        if case.name in ADVICE:
            harmless(unasked := repair(cluster, *EVERYTHING_ALLOWED))
            assert "this needs your judgement" in unasked.ran.err
            harmless(repair(cluster, *EVERYTHING_ALLOWED, "--select", ADVICE[case.name]))
        done = repair(cluster, *EVERYTHING_ALLOWED)
        harmless(done)
        if case.name in LEFT:
            assert LEFT[case.name] in done.problems
        else:
            healthy(cluster, done)


def _mode(cluster: Cluster) -> str:
    return cluster["n1"].run("stat", "-c", "%a", KEY).out.strip()


def test_only_the_new_option_does_more_than_copy_files(lab: Lab) -> None:
    with lab.cluster(full=True, chrony=True, desk=True) as cluster:
        desk, two = cluster.desk, cluster["n2"]
        cluster["n1"].run("chmod", "644", KEY, check=True)
        two.sh(f"systemctl stop corosync; rm {KEY}", check=True, timeout=60)

        shown = desk.hadoctor(*DIAGNOSE, "--fix-cluster", "--dry-run", timeout=180)
        print(shown.out)
        titles = ("Copy the authkey", "Start the cluster on n2", "Restrict .*, on n1")
        for number, title in enumerate(titles, 1):
            assert re.search(rf"(?m)^{number}\. {title}", shown.out), shown
        assert two.run("test", "-e", KEY).code == 1

        desk.hadoctor(*DIAGNOSE, "--fix", "--yes", "--allow", "failover", timeout=180)
        assert two.run("test", "-e", KEY).code == 0
        assert (two.run("pidof", "corosync").out, _mode(cluster)) == ("", "644")

        done = repair(cluster, "--yes", "--allow", "failover")
        assert (done.fenced, _mode(cluster)) == ([], "400"), done.ran.err
        assert two.run("pidof", "corosync").out == "", "somebody has stopped it in an orderly way"
        repair(cluster, "--yes", "--allow", "failover", "--select", "RUN001")
        cluster.wait_sound(60)
        (mended,) = (one for one in done.report["cluster_repair"]["results"] if one["node"] == "n1")
        undone = desk.hadoctor("undo", "--on", "n1", "--yes", mended["id"], timeout=180)
        assert (undone.code, _mode(cluster)) == (0, "644"), undone


@pytest.mark.exhaustive
def test_a_stop_of_all_nodes_has_its_own_confirmation(lab: Lab) -> None:
    with lab.cluster(**{**PLAN, "transport": "udpu", "links": 1}) as cluster:
        desk, to_knet = cluster.desk, ("--select", "TOT001")
        before = [node.fingerprint() for node in cluster.nodes]
        assert desk.hadoctor(*DIAGNOSE, "--fix-cluster", "--stop-cluster", "other").code == 2
        shown = desk.hadoctor(*DIAGNOSE, "--fix-cluster", "--dry-run", timeout=180)
        assert "--fix --select SEC001,TOT001" in shown.out
        refused = repair(cluster, "--yes", "--allow", "failover", *to_knet)
        assert "needs --stop-cluster lab" in refused.ran.err
        assert refused.report["cluster_repair"]["results"] == []
        for node, was in zip(cluster.nodes, before, strict=True):
            # Each login changes the list of units.
            assert set(changes(was, node.fingerprint())) <= {"list-units"}

        def agree(question: str) -> bool:
            if question.endswith("[y/N]"):
                second = desk.hadoctor(*DIAGNOSE, "--fix-cluster", "--yes", timeout=180)
                assert (second.code, "another repair" in second.err) == (3, True), second
            return True

        session = on_a_terminal(desk, *DIAGNOSE, "--fix-cluster", *to_knet, policy=agree)
        print(session)
        plan, stop = (question.text for question in session.questions)
        assert plan.endswith("[y/N]")
        assert stop.endswith("type its name (lab):")
        assert "Done and verified." in session.lines
        cluster.wait_sound(60)
        assert "transport knet" in cluster["n2"].sh("corosync-cfgtool -s").out
        undo = ("undo", "--on", "n1", "--yes")
        assert desk.hadoctor(*undo, timeout=180).code == 5
        assert desk.hadoctor(*undo, "--stop-cluster", "lab", timeout=300).code == 0
        cluster.wait_sound(60)
        assert "transport udpu" in cluster["n2"].sh("corosync-cfgtool -s").out


@pytest.mark.exhaustive
def test_the_timeouts_of_a_running_sbd(lab: Lab) -> None:
    with disks(1) as (disk,), lab.cluster(**PLAN) as cluster:
        sbd(disk, "-115", "-420", "create")
        for node in cluster.nodes:
            show((node.pid,), disk, SBD_DISK)
            node.write("/etc/default/sbd", f"{node.read('/etc/default/sbd')}\n{SETTINGS}")
        on_all(cluster, "systemctl enable sbd", STOP, START)
        cluster.wait_sound(120)
        done = repair(cluster, *EVERYTHING_ALLOWED, "--select", "FEN018")
        print(done.ran.err, done.outages)
        harmless(done)
        healthy(cluster, done)
        for node in cluster.nodes:
            assert node.sh(f"pidof sbd && sbd -d {SBD_DISK} dump | grep 'msgwait.*30'").code == 0
