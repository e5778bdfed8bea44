"""`diagnose --all --fix` on a real cluster, over real ssh."""

import base64
import json
import random
import re
import subprocess
import time
from pathlib import Path

import pytest

from hadoctor.facts.wire import decode
from tests.tiers import exhaustive

from .fixtures import lab  # noqa: F401
from .node import CHECKOUT
from .polling import until

pytestmark = pytest.mark.lab

CONF, KEY = "/etc/corosync/corosync.conf", "/etc/corosync/authkey"
SLOWER = f"sed -i 's/token: .*/token: 2000/' {CONF}"
NEW_KEY = f"head -c 256 /dev/urandom > {KEY}"
FIX = ("diagnose", "--all", "--fix", "--yes")
ALLOW = ("--allow", "restart")


@pytest.fixture
def cluster(lab):  # noqa: F811
    """ssh uses the first link, so the cluster survives when that is cut."""
    made = lab.shared(nodes=3, links=2, ssh=True)
    for node in made.nodes:
        node.sh("cp -a /etc/corosync /root/saved", check=True)
    yield made
    made.switch.heal()
    for node in made.nodes:
        node.sh("rm -rf /etc/corosync /var/lib/hadoctor; mv /root/saved /etc/corosync", check=True)


def files(node):
    """Everything in /etc/corosync, also hidden drafts."""
    folder = Path(f"/proc/{node.pid}/root/etc/corosync")
    return {p.name: (p.read_bytes(), p.stat().st_mode) for p in folder.iterdir() if p.is_file()}


def said(node, *words):
    result = node.hadoctor(*words, timeout=120)
    print(result.out, result.err)
    assert result.code in (0, 1, 5)
    assert (result.code == 5) == bool(re.search("FAILED|not installed,", result.out))
    return result.out


def follow(node, out):
    (steps, *_) = re.findall(r"(?ms)^ +(?:rm -f \S+ && )?scp -p .*?mv -fv .*?$", out)
    for command in (line for line in steps.splitlines() if line.startswith(" " * 7)):
        node.sh(command, check=True)


def test_a_node_without_files_joins_again_and_the_key_travels_sealed(cluster):
    one, two, three = cluster.nodes
    three.stop("corosync")
    three.run("rm", CONF, KEY, check=True)
    before = one.fingerprint()
    # Records all that hadoctor sends and receives.
    tap = '#!/bin/sh\ntee /root/tap.in.$$ | /usr/bin/ssh "$@" | tee /root/tap.out.$$\n'
    two.write("/root/ssh", tap, 0o755)
    command = (two.python, "-B", "-m", "hadoctor", "diagnose", "--on", "n1", "--fix", "--yes")
    env = {"PYTHONPATH": str(CHECKOUT), "PATH": "/root:/usr/bin:/usr/sbin"}
    result = two.run(*command, env=env, timeout=120)
    print(result.out, result.err)
    assert files(three) == files(one)
    assert (
        "$ systemctl start corosync" in result.out.partition("now that the files are installed")[2]
    )
    assert one.fingerprint() == before
    three.start("corosync")
    cluster.wait_sound()
    traffic = b"".join(map(readable, Path(f"/proc/{two.pid}/root/root").glob("tap.*")))
    assert files(one)["corosync.conf"][0] in traffic
    key = files(one)["authkey"][0][:30]
    assert not any(form in traffic for form in (key, base64.b64encode(key), key.hex().encode()))


def readable(recording):
    """A recording, followed by all bytes that are encoded in it."""

    def within(value):
        if isinstance(value, (list, tuple, dict)):
            return b"".join(map(within, value.values() if isinstance(value, dict) else value))
        return value if isinstance(value, bytes) else b""

    data = recording.read_bytes()
    return data + within([decode(line) for line in data.split(b"\n") if line.endswith(b"]")])


@pytest.mark.exhaustive
def test_a_valid_file_needs_consent_and_can_be_restored(cluster):
    one, two, _ = cluster.nodes
    one.sh(SLOWER, check=True)
    edited = files(one)
    out = said(one, *FIX)
    assert re.search(r"-\s+token: 2000\n +\+\s+token: 1000", out)
    assert files(one) == edited
    found = json.loads(said(one, *FIX, *ALLOW, "--format", "json"))["distribution"]
    assert files(one) == files(two)
    assert [step["command"] for step in found["afterwards"]] == [""]
    assert one.hadoctor("undo", "--yes", found["results"][0]["id"]).code == 0
    assert files(one) == edited


@pytest.mark.exhaustive
def test_a_change_under_way_is_finished_by_hand(cluster):
    one, two, three = cluster.nodes
    one.sh(f"sed -i '/config_version/d; /^totem/a config_version: 9' {CONF}", check=True)
    edited = files(one)
    out = said(one, *FIX, *ALLOW)
    assert files(one) == edited != files(two)
    for node in (two, three):
        follow(node, out)
        assert node.read(CONF) == one.read(CONF)


@pytest.mark.exhaustive
def test_a_file_that_corosync_rejects_there_ends_the_run(cluster):
    one, two, three = cluster.nodes
    one.sh(f"cp -p {KEY} {KEY}2; sed -i '/^totem/a keyfile: {KEY}2' {CONF}", check=True)
    for node in (two, three):
        node.run("rm", CONF, check=True)
    out = said(one, *FIX, *ALLOW)
    assert re.search("(?s)FAILED and rolled back: corosync -t.*n3: skipped", out)
    assert set(files(two)) == set(files(three)) == {"authkey"}


@pytest.mark.exhaustive
def test_the_announced_reload_and_restart_are_enough(cluster):
    one, two, three = cluster.nodes
    two.sh(f"{SLOWER}; corosync-cfgtool -R", check=True)
    three.sh(NEW_KEY, check=True)
    three.restart("corosync")
    left = said(one, *FIX, *ALLOW).partition("now that the files are installed")[2]
    assert re.search(r"(?s)n3: corosync must be restarted.*n2: .*\$ corosync-cfgtool -R", left)
    three.restart("corosync")
    two.run("corosync-cfgtool", "-R", check=True)
    cluster.wait_sound()
    assert two.run("corosync-cmapctl", "-g", "totem.token").out.split()[-1] == "1000"


@pytest.mark.exhaustive
def test_a_dry_run_and_other_repairs_change_nothing(cluster):
    one, two, three = cluster.nodes
    two.run("chmod", "644", KEY, check=True)
    three.run("rm", CONF, check=True)
    before = [node.fingerprint() for node in cluster.nodes]
    out = said(one, *FIX, "--dry-run")
    assert "\n1. Copy corosync.conf from n1 to n3" in out
    assert re.search("(?m)^skipped, .*: restrict .*, on n2$", out)
    assert [node.fingerprint() for node in cluster.nodes] == before


@pytest.mark.parametrize("seed", [0, 1, 2, *map(exhaustive, range(3, 51))])
def test_an_interruption_leaves_whole_files(cluster, seed):
    """The moments are counted from a milestone, so that they hit the installation on any machine."""
    one, _, three = cluster.nodes
    chance, how = random.Random(seed), ("KILL", "INT", "cut")[seed % 3]
    name, fault = chance.choice([("corosync.conf", SLOWER), ("authkey", NEW_KEY)])
    three.sh(fault, check=True)
    wrong, right = files(three), files(one)
    root = Path(f"/proc/{three.pid}/root")
    file = root / "etc/corosync" / name

    def installed():
        data = file.read_bytes()
        assert data in (wrong[name][0], right[name][0])
        return data == right[name][0]

    milestones = [(installed, 2.0), ((root / "var/lib/hadoctor").exists, 0.03), (lambda: True, 1.0)]
    reached, spread = (installed, 0) if seed < 3 else chance.choice(milestones)
    script = f'echo $$; PYTHONPATH={CHECKOUT} exec {one.python} -B -m hadoctor "$@" --select CLU'
    command = [*one.enter(), "env", "--default-signal", "sh", "-c", script, "sh", *FIX, *ALLOW]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        pid = process.stdout.readline().strip()
        assert any(line.startswith("- copy") for line in process.stdout)
        while not reached():
            assert process.poll() is None
            time.sleep(0.001)
        time.sleep(chance.uniform(0, spread))
        if how == "cut":
            cluster.switch.drop('iifname "n3e0" meta l4proto tcp')
            cluster.switch.drop('oifname "n3e0" meta l4proto tcp')
        else:
            one.sh(f"kill -{how} {pid}")
        was_installed = installed()
        assert until(lambda: strays(three), lambda found: not found) == ""
        after = files(three)
        one.sh(f"kill {pid}")
        cluster.switch.heal()
    states = [json.loads(p.read_text())["state"] for p in root.glob("var/lib/hadoctor/*/*/*.json")]
    print("outcome:", seed, how, name, was_installed, states)
    assert states in ([["undone"]] if seed < 3 else [[], ["undone"], ["kept"]])
    assert after == (right if states == ["kept"] else wrong)
    assert until(lambda: "".join(map(strays, cluster.nodes)), lambda found: not found) == ""
    assert (files(three), cluster.sound()) == (after, [])


def strays(node):
    return node.run("pgrep", "-af", "hadoctor-is-read[y]|corosync -[t]").out
