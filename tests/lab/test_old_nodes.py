"""Repairs from a computer outside the cluster, on a node that has only Python 3.6."""

import json
import subprocess
from contextlib import contextmanager

import pytest

from tests import old_python
from tests.stacks.stack import HOST

from .faults import CONF, KEY
from .fixtures import lab
from .from_outside import OTHER_PORT, PLAN, harmless, healthy, repair, undo
from .node import CHECKOUT
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
BEGIN = f"""
import sys
from hadoctor.collect.remote.route import SshRoute
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.work.step import Access, Repair, SetAccess
step = SetAccess({KEY!r}, Access(0o644), Access(0o400))
with NodeSession(SshRoute("n2")) as node:
    repair = Repair("close the key", (), (step,), may_disconnect=True)
    print(node.begin(repair, Prediction()).status.value, flush=True)
    if sys.stdin.readline():
        print(node.decide("").status.value)
"""
ROLL_OUT = f"""
import os, sys
from hadoctor.collect.remote.survey import survey
from hadoctor.repair.work.actions import TextEdit, Install, Reload, Rollout
from hadoctor.repair.work.step import Disruption
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.apply.run import run_rollout
both, old = ("n1", "n2"), sys.stdin.buffer.read()
install = Install(both, {CONF!r}, TextEdit(old, old.replace(b"token: 1000", b"token: 2000")))
rollout = Rollout(both, (install, Reload("n1")), Disruption.RELOAD)
with Sessions(survey(["n1"]).node_results) as sessions:
    print(run_rollout("raise the token", rollout, sessions, Approval(), print, lambda: os._exit(9)))
"""
"""Ends just before the change is confirmed."""
LOST = "hadoctor was interrupted, or its connection was lost"
AGENT = "hadoctor-is-read[y]"


@pytest.fixture
def cluster(lab, request):
    made = lab.shared(desk=True, full=getattr(request, "param", False))
    if lab.stack == HOST:
        made["n2"].run("ln", "-sf", old_python.needed(), "/usr/bin/python3", check=True)
    made["n2"].sh(f"rm -rf /var/lib/hadoctor; chmod 644 {KEY}", check=True)
    yield made
    made.switch.heal()
    assert until(lambda: made["n2"].run("pgrep", "-af", f"{AGENT}|time[r].py").out, _empty) == ""
    assert made["n2"].sh("ls /var/lib/hadoctor/repairs/*/timer.py").out == ""
    made["n2"].run("chmod", "400", KEY, check=True)


def _empty(text):
    return not text


def mode(cluster):
    return cluster["n2"].run("stat", "-c", "%a", KEY).out.strip()


@contextmanager
def waiting(cluster):
    """A repair that is applied, and confirmed by a line on standard input."""
    desk = cluster.desk
    command = [*desk.enter(), "env", f"PYTHONPATH={CHECKOUT}", desk.python, "-Bc", BEGIN]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, text=True, **pipes) as process:
        assert (process.stdout.readline(), mode(cluster)) == ("waiting\n", "400")
        yield process


def rolled_back(cluster):
    """Why."""

    def entry():
        return json.loads(cluster["n2"].sh("cat /var/lib/hadoctor/repairs/*/entry.json").out)

    found = until(entry, lambda one: one["state"] == "undone", 90)
    assert (found["state"], found["failed"], mode(cluster)) == ("undone", False, "644")
    return found["why"]


def test_kept_listed_and_undone(cluster):
    with waiting(cluster) as process:
        assert process.communicate("\n")[0] == "kept\n"
    listed = cluster.desk.hadoctor("undo", "--on", "n1", "--list", timeout=120).out
    identity, state, title = listed.strip().split(maxsplit=2)
    assert (identity[:3], state, title) == ("n2:", "kept", "close the key")
    undone = cluster.desk.hadoctor("undo", "--on", "n1", "--yes", identity, timeout=120)
    assert (undone.code, mode(cluster)) == (0, "644"), undone
    assert undone.out.splitlines() == [
        f"Undo {identity}: close the key on n2",
        "undone: close the key on n2",
        "hadoctor did not see any service stop or move",
        "to check the cluster:",
        "  hadoctor diagnose --on n1",
    ]


@pytest.mark.exhaustive
def test_rolled_back_when_hadoctor_is_killed(cluster):
    with waiting(cluster):
        cluster.desk.run("pkill", "-KILL", "-f", "close the ke[y]", check=True)
        assert rolled_back(cluster) == LOST


def test_the_timer_rolls_back_when_the_agent_is_killed(cluster):
    with waiting(cluster):
        cluster["n2"].run("pkill", "-KILL", "-f", AGENT, check=True)
        assert rolled_back(cluster) == "hadoctor ended unexpectedly"


@pytest.mark.exhaustive
def test_rolled_back_when_the_network_is_cut(cluster):
    with waiting(cluster):
        cluster.switch.cut("n99")
        assert rolled_back(cluster) == LOST


@pytest.mark.exhaustive
@pytest.mark.parametrize("cluster", [True], ids=["full"], indirect=True)
def test_systemd_rolls_back_when_the_whole_session_is_killed(cluster):
    with waiting(cluster):
        node = cluster["n2"]
        for signal in ("-STOP", "-KILL"):
            node.run("pkill", signal, "-f", f"{AGENT}|time[r].py", check=True)
        # Instead of waiting two minutes for its timer.
        node.sh("systemctl start hadoctor-undo-$(ls /var/lib/hadoctor/repairs)", check=True)
        assert rolled_back(cluster) == "nobody confirmed it in time"


@pytest.mark.exhaustive
def test_an_unfinished_rollout_is_mentioned_listed_and_undone(cluster):
    desk, before = cluster.desk, cluster["n2"].read(CONF)
    env = {"PYTHONPATH": str(CHECKOUT)}
    ended = desk.run(desk.python, "-Bc", ROLL_OUT, stdin=before, env=env, timeout=180)
    assert (ended.code, "token: 2000" in cluster["n2"].read(CONF)) == (9, True), ended
    assert "unfinished: raise the token" in cluster["n1"].hadoctor("undo", "--list").err
    listed = desk.hadoctor("undo", "--on", "n1", "--list", timeout=120)
    assert listed.out.split(maxsplit=1)[1] == "unfinished  raise the token\n", listed
    undone = desk.hadoctor("undo", "--on", "n1", "--yes", timeout=180)
    assert (undone.code, "undone: raise the token" in undone.out.splitlines()) == (0, True), undone
    assert [node.read(CONF) for node in cluster.nodes] == [before, before]


@pytest.mark.exhaustive
def test_procedures_and_their_undo(lab):
    if lab.stack != HOST:
        pytest.skip("Python 3.6 is built for the machine's libraries")
    with lab.cluster(**PLAN) as cluster:
        for node in cluster.nodes:
            # The fence agent is not written for 3.6.
            node.sh('sed -i "1s/python3/$(readlink /usr/bin/python3)/" /usr/sbin/fence_lab')
            node.run("ln", "-sf", old_python.needed(), "/usr/bin/python3", check=True)
            node.sh(f"head -c 256 /dev/zero > {KEY}", check=True)
        cluster["n1"].run("corosync-cfgtool", "-R", check=True)
        weak = cluster["n1"].read(KEY)
        for node in cluster.nodes:
            node.sh(OTHER_PORT, check=True)

        done = repair(cluster, "--yes", "--allow", "restart")
        harmless(done)
        healthy(cluster, done)
        assert done.states == ["done", "done"]
        assert "stopping pacemaker and corosync on n2" in done.ran.err
        (key,) = (one for one in done.report["cluster_repair"]["results"] if "key" in one["title"])
        assert undo(cluster, key["id"]).code == 0
        assert [node.read(KEY) for node in cluster.nodes] == [weak, weak]
        cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_the_host_keys_of_proxmox(lab):
    with lab.cluster(ssh=True) as cluster:
        one, folder = cluster["n1"], "/etc/pve/nodes/n2"

        def failure():
            return one.hadoctor("undo", "--all", "--list", timeout=120).err

        one.sh(f"mkdir -p {folder}; mv /root/.ssh/known_hosts /root/keys", check=True)
        assert "n2: its ssh host key is unknown" in failure()
        one.sh(f"sed -n 's/^n2,[^ ]*/n2/p' /root/keys > {folder}/ssh_known_hosts", check=True)
        assert failure() == ""
        one.sh("ssh-keygen -q -t ed25519 -N '' -f /root/other", check=True)
        one.sh(f"echo n2 $(cat /root/other.pub) > {folder}/ssh_known_hosts", check=True)
        assert "n2: its ssh host key has changed" in failure()
