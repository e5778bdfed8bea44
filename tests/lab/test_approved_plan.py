"""Saved plans are applied to real clusters, by the manual's playbook and by `--approve`."""

import re
import time

import pexpect
import pytest

from .faults import CONF, KEY
from .fixtures import lab
from .inside import ENVIRONMENT
from .node import CHECKOUT
from .released import LAST_RELEASE, on_lab_nodes
from .test_dormant_differences import resources, with_address
from .test_playbook import _ansible, install_hadoctor
from .tutorial import tutorial_cluster

__all__ = ["_ansible", "lab"]
pytestmark = pytest.mark.lab
PLAYBOOK = CHECKOUT / "packaging/ansible/repair.yml"


def play(desk, *options):
    """Types yes at each pause, and returns the number of changed tasks."""
    program, *words = [
        *desk.enter(),
        "ansible-playbook",
        str(PLAYBOOK),
        "-e",
        "node=primary",
        *options,
    ]
    environment = ENVIRONMENT | {"LC_ALL": "C.UTF-8", "TERM": "xterm", "ANSIBLE_NOCOLOR": "1"}
    with pexpect.spawn(
        program, words, cwd="/", env=environment, encoding="utf-8", timeout=600
    ) as terminal:
        while terminal.expect([pexpect.EOF, "Type yes to apply this plan:"]):
            print(terminal.before)
            # After its prompt, Ansible discards what has been typed, and only then reads.
            terminal.waitnoecho(5)
            time.sleep(2)
            terminal.send("yes\r")
        print(terminal.before)
        assert terminal.wait() == 0
        return int(re.search(r"changed=(\d+)", terminal.before)[1])


@pytest.mark.exhaustive
def test_the_playbook_repairs_the_tutorial(lab):
    with tutorial_cluster(lab) as cluster:
        install_hadoctor(cluster.desk)
        assert play(cluster.desk, "--check") == 0
        assert all(node.run("test", "-e", "/var/lib/hadoctor").code for node in cluster.nodes)
        assert play(cluster.desk) > 0
        for node in cluster.nodes:
            assert "Online: [ primary secondary ]" in node.run("crm_mon", "-1").out
            assert resources(node) == {"virtual_public_ip"}
        assert len(with_address(cluster)) == 1
        assert play(cluster.desk) == 0


def test_a_plan_ends_the_bans_that_were_reviewed_and_no_later_ones(lab):
    with lab.cluster(full=True, pacemaker=True, chrony=True) as cluster:
        node, fix = cluster["n1"], ("diagnose", "--fix", "--select", "CON002")

        def ban():
            node.sh(
                "for n in n1 n2; do crm_resource -B -r web -N $n; done; crm_resource --wait; sleep 2",
                timeout=120,
                check=True,
            )

        def approve():
            done = node.hadoctor(*fix, "--approve", "/root/plan", timeout=300)
            print(done.out, done.err)
            return done.code, node.run("cibadmin", "-Q", "-o", "constraints").out.count("cli-ban")

        ban()
        node.hadoctor(*fix, "--dry-run", "--output", "plan=/root/plan", timeout=300)
        assert approve() == (0, 0)
        ban()
        assert approve() == (5, 2)


@pytest.mark.exhaustive
def test_a_plan_of_the_last_release_is_applied(lab):
    with (
        on_lab_nodes(LAST_RELEASE) as old,
        lab.cluster(full=True, pacemaker=True, chrony=True, desk=True) as cluster,
    ):
        desk, node = cluster.desk, cluster["n2"]
        fix = ("diagnose", "--on", "n1,n2", "--fix")
        released = ("env", f"PYTHONPATH={old}", desk.python, "-Bm", "hadoctor")
        save_plan = (*released, *fix, "--dry-run", "--output", "plan=/root/plan")

        def files():
            return node.read(CONF), node.run("stat", "-c", "%a", KEY).out

        correct = files()
        # One fault at a time, as a plan that copies corosync.conf leaves the key to the next plan.
        for fault in (f"sed -i s/two_node:/two_nodes:/ {CONF}", f"chmod 644 {KEY}"):
            node.sh(fault, check=True)
            print(desk.run(*save_plan, timeout=300).out)
            assert files() != correct
            applied = desk.hadoctor(*fix, "--approve", "/root/plan", timeout=300)
            assert (applied.code, files()) == (0, correct), applied
        cluster.wait_sound(60)
