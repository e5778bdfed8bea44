"""`--all` and `--on` with the real ssh and sshd: nodes that fail, and runs that are interrupted."""

import json
import random
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.tiers import exhaustive

from . import places
from .fixtures import lab
from .node import CHECKOUT
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

SAVE = ("show", "facts", "--all", "-o", "/run/facts")
NEW_KEY = "rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key"
EXPECTED = ("/run/facts/", "/run/motd.dynamic", "/var/log/corosync/", "/var/lib/corosync/")
"""The result, and what PAM and corosync write by themselves."""
FAULTS = {
    "n2": ("rm -f /usr/bin/python3 /usr/local/bin/python3", "it has no Python"),
    "n3": (NEW_KEY, "its ssh host key has changed"),
    "n4": ("kill $(pidof sshd)", "it refuses"),
    "n5": ("kill -STOP $(pidof sshd)", "its sshd did not answer"),
    "n6": ("rm /root/.ssh/authorized_keys", "ssh login was denied"),
    "n7": ("ip link set eth0 down", "it does not answer on the network"),
}


@pytest.mark.exhaustive
def test_each_failure_is_named_and_a_full_disk_is_none(lab):
    with lab.cluster(nodes=8, ssh=True, disk=16, token=5000) as cluster:
        first, *broken, full = cluster.nodes
        wait_for_sshd(cluster.nodes)
        for node in broken:
            node.sh(FAULTS[node.name][0], check=True)
        assert "No space" in full.sh("cat /dev/zero > /full").err
        saved = first.hadoctor(*SAVE)
    assert (saved.code, saved.out.split()) == (3, ["/run/facts/n1.json", "/run/facts/n8.json"])
    for name, (_, said) in FAULTS.items():
        assert f"{name}: {said}" in saved.err


@pytest.mark.exhaustive
def test_sixteen_nodes(lab):
    with lab.cluster(nodes=16, ssh=True) as cluster:
        wait_for_sshd(cluster.nodes)
        saved = cluster.nodes[0].hadoctor(*SAVE, timeout=120)
    assert (saved.code, saved.err, len(saved.out.split())) == (0, "", 16)


def processes(node):
    """Not sshd, which keeps a session until TCP gives up if the network is cut."""
    rows = (line.split() for line in node.run("ps", "-eo", "stat=,comm=").out.splitlines())
    return sorted(name for state, name, *_ in rows if state[0] != "Z" and "sshd" not in name)


def written(node):
    """Files newer than /run/mark, in the node's own layer: the machine's files show through."""
    upper = re.search(r" / overlay .*upperdir=([^,]+)", node.read("/proc/mounts"))[1]
    layer = f"/proc/{places.state(node.cluster)['pid']}/root{upper}"
    run = f"/proc/{node.pid}/root/run"
    found = subprocess.check_output(
        ["find", layer, run, "-type", "f", "-newer", f"{run}/mark"], text=True
    )
    paths = found.replace(layer, "").replace(run, "/run").splitlines()
    return {path for path in paths if not path.startswith(EXPECTED)}


def wait_for_sshd(nodes):
    assert until(lambda: all(node.sh("ss -Hltn sport 22").out for node in nodes), bool)


INTERRUPTED = """
import os
from hadoctor.cli import main
os.setpgid(0, 0)
os.system("(sleep {:.3f}; kill -s {} 0) &")
main()
"""
"""The time counts from the start of hadoctor: before that, Python itself handles the signal."""


def interrupt(cluster, how, moment):
    """`how`: a signal for hadoctor's process group, as from a terminal; or "cut"."""
    start = ["-m", "hadoctor"] if how == "cut" else ["-c", INTERRUPTED.format(moment, how)]
    command = [cluster.nodes[0].python, "-B", *start, *SAVE]
    with ThreadPoolExecutor() as pool:
        run = pool.submit(
            cluster.nodes[0].run, *command, timeout=60, env={"PYTHONPATH": str(CHECKOUT)}
        )
        if how == "cut":
            time.sleep(moment)
            cluster.switch.drop("meta l4proto tcp")
    assert "Traceback" not in run.result().err
    assert run.result().code != 4, run.result().err


@pytest.mark.parametrize(
    "ways",
    [["KILL", "INT"], exhaustive([*["KILL", "INT"] * 4, "KILL", "cut"] * 5)],
    ids=["once", "often"],
)
def test_interruptions_leave_nothing_behind(lab, ways):
    dice = random.Random(1)
    with lab.cluster(nodes=3, ssh=True, token=5000) as cluster:
        nodes = cluster.nodes
        wait_for_sshd(nodes)
        before = until(
            lambda: list(map(processes, nodes)), lambda found: "lab-service" not in str(found)
        )
        start = time.monotonic()
        assert nodes[0].hadoctor(*SAVE).code == 0
        whole = time.monotonic() - start
        for node in nodes:
            # A command that would stay if nobody ended it.
            node.write("/usr/sbin/corosync-cfgtool", "#!/bin/sh\nsleep 999\n", 0o755)
            node.write("/run/mark", "")
        for how in ways:
            interrupt(cluster, how, dice.uniform(0.05, whole))
            assert until(lambda: list(map(processes, nodes)), before.__eq__) == before, how
            if how == "cut":
                cluster.switch.heal()
        for node in nodes:
            node.write("/control", "shows that a file would be seen")
            assert written(node) == {"/control"}, node
        for name in nodes[0].run("ls", "-A", "/run/facts").out.split():
            assert json.loads(nodes[0].read(f"/run/facts/{name}"))["facts"]
