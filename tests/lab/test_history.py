"""`hadoctor history` tells incidents that the test made, and their outages as a client saw them."""

import json
import re
import subprocess
import time
from contextlib import contextmanager
from itertools import pairwise
from typing import NamedTuple

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from tests.diagnosis.history.test_corpus import seconds

from .fixtures import lab
from .inside import OF_THE_LAB
from .plan import FLOATING
from .polling import until

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]

FILES = {"/etc/systemd/journald.conf": "[Journal]\nStorage=persistent\n"}
ALICE = "useradd alice; echo 'alice ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/alice"
SUDO = "runuser -u alice -- sudo"
CHATTER = "while sleep 0.5; do logger alive; done"
"""Only the lines of other programs tell a paused corosync from a dead node."""
HEALTHY_OUTPUT = (
    "journalctl --no-pager",
    "cat /var/log/pacemaker/pacemaker.log",
    "crm_mon -1 -r; corosync-quorumtool -s; corosync-cfgtool -s",
)
TOLERANCE = 2.0
LIMIT = 90.0


class Truth(NamedTuple):
    trigger: str
    node: str
    says: str
    outage: float
    """The longest time for which the client got no answer."""


@pytest.fixture(scope="module")
def cluster(lab):
    options = {"full": True, "pacemaker": True, "ssh": True, "chrony": True, "files": FILES}
    with lab.cluster(nodes=3, token=3000, **options) as made:
        for node in made.nodes:
            node.sh(ALICE, check=True)
        yield made


@pytest.fixture(scope="module")
def quiet(cluster):
    """The report before anything has happened."""
    return cluster["n1"].hadoctor("history", "--all")


@pytest.fixture(scope="module")
def boot_output(cluster):
    """What each of HEALTHY_OUTPUT prints before anything has happened."""
    return {command: cluster["n1"].sh(command, timeout=LIMIT).out for command in HEALTHY_OUTPUT}


@pytest.fixture(scope="module")
def truths(cluster, quiet, boot_output):
    """Three incidents, all on the same node."""
    old = holder(cluster.nodes[0])
    node = next(one for one in cluster.nodes if one.name != old)
    name = node.name

    move = f"crm_resource --move --resource web --node {name}"
    with client(cluster) as moved:
        node.sh(f"{SUDO} {move}", check=True, timeout=LIMIT)
        wait(lambda: holder(node) == name)
    node.sh("crm_resource --clear --resource web && crm_resource --wait", check=True, timeout=LIMIT)

    with client(cluster) as failed:
        node.sh(f"ip addr del {FLOATING}/24 dev eth0", check=True)
        wait(lambda: FLOATING in node.sh("ip addr").out)
    for option in ("--wait", "--cleanup", "--wait"):
        node.run("crm_resource", option, check=True, timeout=LIMIT)

    with client(cluster) as cut, fenced(cluster, node):
        cluster.switch.cut(name)
    return [
        Truth("command", name, f"from {old} to {name} because alice ran .{move}", max(moved)),
        Truth("failure", name, f"'vip' was found not running on {name}", max(failed)),
        Truth("cut-off", name, f"{name} was fenced because it was alive but cut off", max(cut)),
    ]


def wait(condition):
    assert until(condition, bool, LIMIT)


def holder(node):
    """Of the group's last resource."""
    return node.sh("crm_resource --locate --quiet --resource app").out.strip()


@contextmanager
def client(cluster):
    """Pings the floating address. Afterwards, the list has the times between the answers."""
    gaps, times = [], []

    def answered_after(moment):
        while not times or times[-1] <= moment:
            line = ping.stdout.readline()
            assert line, "the address does not answer"
            times.extend(map(float, re.findall(r"^\[([\d.]+)\] \d+ bytes from", line)))

    command = ["timeout", "300", "ping", "-D", "-n", "-i", "0.2", FLOATING]
    with subprocess.Popen(
        [*cluster.switch.enter(), *command], stdout=subprocess.PIPE, text=True
    ) as ping:
        try:
            answered_after(0)
            yield gaps
            answered_after(time.time())
        finally:
            ping.terminate()
    gaps += [later - earlier for earlier, later in pairwise(times)]


@contextmanager
def fenced(cluster, node):
    """Waits until the node has gone down and the cluster has recovered."""
    before = node.pid
    yield
    wait(lambda: node.pid != before)
    cluster.switch.heal()
    cluster.wait_sound(LIMIT)


def incidents(node, *arguments):
    ran = node.hadoctor("history", "--format", "json", *arguments, timeout=LIMIT)
    assert ran.code == 1, ran
    return json.loads(ran.out)["incidents"]


def assert_told(found, truths):
    assert [(one["trigger"], one["node"]) for one in found] == [one[:2] for one in truths], found
    for incident, truth in zip(found, truths, strict=True):
        assert re.search(truth.says, incident["cause"]), incident["cause"]
        (outage,) = (one for one in incident["outages"] if one["resource"] == "vip")
        shortest, longest = outage["min_seconds"], outage["max_seconds"]
        assert shortest - TOLERANCE <= truth.outage <= longest + TOLERANCE, truth


@pytest.mark.debian13
def test_an_orderly_start_is_no_incident(quiet):
    assert quiet.code == 0, quiet
    assert "n1, n2 and n3" in quiet.out


@pytest.mark.parametrize("command", HEALTHY_OUTPUT)
def test_the_logs_and_status_of_a_boot_are_normal(boot_output, command, tmp_path, capsys):
    (tmp_path / "paste.txt").write_text(boot_output[command])
    with pytest.raises(SystemExit) as ended:
        run_diagnose(Options(paths=(), no_config=True), None, [f"{tmp_path}/paste.txt"])
    assert ended.value.code == 0, capsys.readouterr().out


@pytest.mark.debian13
def test_from_all_nodes(cluster, truths):
    assert_told(incidents(cluster["n1"], "--all"), truths)
    assert_told(incidents(cluster["n3"], "--on", "n2"), truths)


@pytest.mark.debian13
def test_from_the_fenced_node_alone(cluster, truths):
    """It has the lines from before its reset, but not those of the others."""
    found = incidents(cluster[truths[-1].node])
    assert [(one["trigger"], one["node"]) for one in found[-2:]] == [one[:2] for one in truths[-2:]]


@pytest.mark.debian13
@pytest.mark.parametrize(
    "tool",
    [
        # Only the journal, as cutting the log files takes most of its time.
        pytest.param("crm_report -M", id="journal"),
        pytest.param("crm_report", id="files", marks=pytest.mark.exhaustive),
        pytest.param("crm report", id="crmsh", marks=pytest.mark.exhaustive),
    ],
)
def test_from_a_bundle(cluster, truths, tool):
    node, folder = cluster["n1"], f"/root/{tool.replace(' ', '-')}"
    since = "$(date -d '1 hour ago' '+%F %T')"
    collect = f'mkdir {folder}; {tool} -f "{since}" -n "n1 n2 n3" {folder}/bundle'
    node.sh(collect, check=True, timeout=2 * LIMIT)
    (bundle,) = node.sh(f"ls {folder}/bundle.tar*", check=True).out.split()
    assert_told(incidents(node, bundle), truths)


@pytest.mark.debian13
def test_diagnose_points_to_the_fencing(cluster, truths):
    options = "--ignore", ",".join(OF_THE_LAB)
    assert "was fenced" not in cluster["n1"].hadoctor("diagnose", *options).out
    ran = cluster["n1"].hadoctor("diagnose", "-v", *options)
    assert ran.code == 0, ran
    assert len(re.findall(f"{truths[-1].node} was fenced .*:\n  hadoctor history", ran.out)) == 1, (
        ran
    )


@pytest.mark.debian13
def test_why_has_the_incident(cluster, truths):
    ran = cluster["n1"].hadoctor("why", truths[-1].node, "--all", "-v")
    assert truths[-1].says in " ".join(ran.out.partition("last related incident")[2].split()), ran


@pytest.mark.parametrize(
    ("script", "trigger", "says"),
    [
        ("kill -KILL $(pidof corosync)", "daemon-died", "corosync on {node} was killed"),
        (
            f"kill -STOP $(pidof corosync); {CHATTER}",
            "stood-still",
            "corosync on {node} probably stalled",
        ),
        (f"{SUDO} ip link set eth0 down", "cut-off", "alice ran 'ip link set eth0 down'"),
        (f"{SUDO} iptables -I INPUT -p udp -j DROP", "cut-off", "alice ran 'iptables -I INPUT"),
        (f"{SUDO} stonith_admin --reboot $(hostname)", "command", "alice ran 'stonith_admin"),
        ("", "went-silent", "its log ends without a reason"),
    ],
    ids=["killed", "paused", "interface", "firewall", "by-hand", "power"],
)
def test_other_reasons_for_fencing(cluster, truths, script, trigger, says):
    """Needs `truths` only to come after them."""
    node, began = cluster[holder(cluster["n1"])], time.time()
    with client(cluster) as gaps, fenced(cluster, node):
        if script:
            node.sh(f"({script}) > /dev/null 2>&1 &")
        else:
            node.power("off")
    found = incidents(cluster["n1"], "--all")
    new = [one for one in found if seconds(one["start"]) > began - TOLERANCE]
    assert_told(new, [Truth(trigger, node.name, says.format(node=node.name), max(gaps))])
