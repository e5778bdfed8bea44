"""A new user's first repair: with the portable archive on an old node, and as the README shows it."""

import io
import json
import re
import shutil
from contextlib import contextmanager

import pexpect
import pytest

from tests import old_python
from tests.docs.pages import shows
from tests.docs.readme import CUT_OFF, CUT_OFF_IN_GUIDE
from tests.packages.built import archive
from tests.stacks.stack import HOST

from .by_hand import install
from .everyday import NFTABLES
from .faults import KEY
from .fixtures import lab
from .inside import ENVIRONMENT
from .layout import everywhere
from .mishaps import starts_after
from .polling import until
from .record_demo import FIREWALL
from .services import NGINX, options
from .state import at_rest
from .terminal import check_dialogue, on_a_terminal
from .test_packages import BLOCK
from .test_remote import wait_for_sshd
from .tutorial import PASSWORD_ACCOUNT

__all__ = ["archive", "lab"]
pytestmark = pytest.mark.lab
LIMIT = 120
REPAIRS = "/var/lib/hadoctor/repairs"
UNPACK = """
tar -xf /run/hadoctor-*-linux-*.tar.xz -C /opt
ln -sf /opt/hadoctor-*-linux-*/hadoctor /usr/bin/hadoctor
rm /run/hadoctor-*-linux-*.tar.xz
"""


def test_the_repair_of_the_readme(lab):
    """If it fails, it prints the text for the README."""
    with lab.cluster(**options(NGINX) | {"links": 1}) as cluster:
        everywhere(cluster, PASSWORD_ACCOUNT)
        node = cluster["n2"]
        install(node)
        node.write(NFTABLES, FIREWALL)
        starts_after("systemctl enable --now nftables")(cluster, node)
        at_rest(cluster)
        assert cluster.sound() != []
        session = on_a_terminal(node, *CUT_OFF.command.split())
        print(session)
        assert (cluster.sound(), NGINX.answers(cluster)) == ([], True)
    assert shows(CUT_OFF.output, session.screen)
    assert CUT_OFF_IN_GUIDE.command == CUT_OFF.command
    # The ID of the repair differs from run to run.
    assert shows(re.sub(r"\d{8}T\d{6}Z", "…", CUT_OFF_IN_GUIDE.output), session.screen)


@pytest.fixture(scope="module")
def unpacked(lab, archive):
    with lab.cluster(full=True, ssh=True, chrony=True) as cluster:
        node = cluster["n1"]
        shutil.copy(archive, f"/proc/{node.pid}/root/run")
        node.run("sh", "-ec", UNPACK, timeout=LIMIT, check=True)
        wait_for_sshd(cluster.nodes)
        yield cluster


@pytest.fixture(params=["Python 3.6", "no Python"])
def node(request, lab, unpacked):
    """A repair and its timer prefer the node's Python, so only the second case runs them on the
    archive's. Other stacks cannot see this machine's Python 3.6, and have none in both cases."""
    node = unpacked["n1"]
    node.sh(f"rm -rf /usr/bin/python* /usr/local/bin/python* {REPAIRS}", check=True)
    if request.param == "Python 3.6" and lab.stack == HOST:
        node.run("ln", "-s", old_python.needed(), "/usr/bin/python3", check=True)
        assert node.run("python3", "--version").out.startswith(request.param)
    unpacked.wait_sound(LIMIT)
    yield node
    node.sh(f"chmod 400 {KEY}; nft flush ruleset", check=True)
    node.sh("systemctl reset-failed; systemctl start corosync", timeout=LIMIT, check=True)


def hadoctor(node, arguments):
    done = node.sh(f"hadoctor {arguments}", timeout=LIMIT)
    assert done.code in (0, 1), done
    return done.out


def test_it_diagnoses_repairs_and_undoes(node):
    node.run("chmod", "644", KEY, check=True)
    assert "error SEC003" in hadoctor(node, "diagnose")
    assert shows("…2 nodes…error SEC003 on n1…", hadoctor(node, "diagnose --all"))
    assert "done and verified" in hadoctor(node, "diagnose --fix --yes --select SEC003")
    assert node.run("stat", "-c", "%a", KEY).out == "400\n"
    assert "\nundone: restrict" in hadoctor(node, "undo --yes")
    assert node.run("stat", "-c", "%a", KEY).out == "644\n"


@contextmanager
def unconfirmed_repair(node):
    """Opens the firewall, and leaves the question whether to keep that unanswered."""
    command = "echo $$ > /run/repair.pid; exec hadoctor diagnose --fix --select FW001"
    program, *words = [*node.enter(), "sh", "-c", command]
    env = ENVIRONMENT | {"SSH_CONNECTION": f"10.10.0.99 50000 {node.address()} 22"}
    with pexpect.spawn(
        program, words, cwd="/", env=env, encoding="utf-8", timeout=LIMIT
    ) as terminal:
        terminal.logfile_read = sent = io.StringIO()
        while asked := terminal.expect([r"Keep\s+it\?", r"SSH\? \[y/N\] ", r"\[y/N\] "]):
            terminal.sendline("n" if asked == 1 else "y")
        check_dialogue(sent.getvalue())
        yield node.read("/run/repair.pid").strip()


def with_descendants(node, pid):
    children = node.run("pgrep", "-P", pid).out.split()
    return [pid, *(one for child in children for one in with_descendants(node, child))]


@pytest.mark.parametrize("timer", ["process", "systemd"])
def test_the_timer_rolls_back(node, timer):
    def rules():
        return node.run("nft", "list", "ruleset", check=True).out

    def entry():
        return json.loads(node.sh(f"cat {REPAIRS}/*/entry.json").out)

    node.sh(BLOCK, check=True)
    blocking = rules()
    with unconfirmed_repair(node) as pid:
        assert rules() != blocking
        # A node that has joined keeps its firewall open.
        node.run("systemctl", "stop", "corosync", timeout=LIMIT, check=True)
        killed = with_descendants(node, pid)
        if timer == "process":
            killed.remove(node.run("pgrep", "-f", "timer[.]py").out.strip())
        # All are stopped first, or one would notice the end of another and roll back.
        for signal in ("-STOP", "-KILL"):
            node.run("kill", signal, *reversed(killed), check=True)
    if timer == "systemd":
        assert rules() != blocking
        # Instead of waiting two minutes for it.
        node.sh(f"systemctl start hadoctor-undo-$(ls {REPAIRS})", check=True)
    until(entry, lambda one: one["state"] == "undone", LIMIT)
    assert rules() == blocking
    why = "nobody confirmed it in time" if timer == "systemd" else "hadoctor ended unexpectedly"
    assert why in hadoctor(node, "undo --list")
