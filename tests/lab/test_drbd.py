"""`diagnose` and `plan --stop` agree with DRBD itself. Each test goes on from the state of the one before.

A run of hadoctor takes minutes under emulation, so the nodes only collect the facts, once for each state."""

import json
import subprocess
import sys

import pytest

from . import drbd
from .polling import until
from .virtual import on_each

pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]

DIVERGE = f"""drbdadm primary {drbd.RESOURCE}
dd if=/dev/urandom of=/dev/drbd0 bs=4k seek=3000 count=1 oflag=direct
drbdadm secondary {drbd.RESOURCE}
drbdadm connect {drbd.RESOURCE}
"""


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    with drbd.pair(tmp_path_factory.mktemp("drbd")) as pair:
        yield pair


def report(*arguments):
    command = [sys.executable, "-m", "hadoctor", *arguments, "--format", "json"]
    return json.loads(subprocess.run(command, capture_output=True, text=True).stdout)


def examine(nodes, folder):
    """The warnings and errors about resources by their codes, and the answer about a stop of the primary."""

    def save(node):
        saved = node.hadoctor("show", "facts", "--probe")
        assert saved.code == 0, saved
        (folder / f"{node.name}.json").write_text(saved.out)

    on_each(nodes, save)
    findings = report("diagnose", folder, "--select", "RUN04,RUN05,RUN44")["findings"]
    problems = {finding["code"]: finding for finding in findings if finding["severity"] != "info"}
    return problems, report("plan", "--stop", "n1", "--against", folder)["stop"]


def disconnect(primary, secondary):
    if "StandAlone" not in drbd.state(secondary):
        secondary.run("drbdadm", "disconnect", drbd.RESOURCE, check=True)
    primary.sh(f"date > {drbd.MOUNT_POINT}/new; sync", check=True)
    assert drbd.unsent_kilobytes(primary)


def has_split_brain(node):
    return "Split-Brain detected" in node.run("dmesg").out


def test_a_sound_pair(nodes, tmp_path):
    primary, _ = nodes
    problems, stop = examine(nodes, tmp_path)
    assert drbd.state(primary) == drbd.SOUND
    assert not problems
    assert stop["answer"] == "moves", stop


def test_a_disconnected_secondary(nodes, tmp_path):
    primary, secondary = nodes
    disconnect(primary, secondary)
    problems, stop = examine(nodes, tmp_path)
    assert drbd.state(secondary) == ("StandAlone", "Secondary/Unknown", "UpToDate/DUnknown")
    assert "'r0'" in problems["RUN051"]["message"]
    assert stop["answer"] == "unsafe"
    assert "not connected to the primary" in json.dumps(stop)


def test_a_split_brain(nodes, tmp_path):
    primary, secondary = nodes
    disconnect(primary, secondary)
    secondary.run("sh", "-ec", DIVERGE, check=True)
    assert until(lambda: any(map(has_split_brain, nodes)), bool, drbd.LIMIT)
    problems, stop = examine(nodes, tmp_path)
    # The node that notices it first may drop the connection before the other one does.
    assert "StandAlone" in (*drbd.state(primary), *drbd.state(secondary))
    assert "'r0'" in problems["RUN051"]["message"]
    assert stop["answer"] == "unsafe"
    assert "not connected to the primary" in json.dumps(stop)
