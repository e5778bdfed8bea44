"""The playbook for many clusters, with the real ansible-core on a computer outside two clusters."""

from __future__ import annotations

import json
import shlex
import shutil

import pytest

from tests import required

from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .lab import Lab
from .node import CHECKOUT, Node
from .plan import Plan
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
INVENTORY = """\
[alpha]
n1
n2
[beta]
first ansible_host=n3 ansible_user=root
second ansible_host=n4
[alpha:vars]
cluster=alpha
[beta:vars]
cluster=beta
[others]
gone ansible_host=10.10.0.77 cluster=absent
web ansible_host=10.10.0.78
"""
BETA = corosync_conf(Plan()).replace("cluster_name: lab", "cluster_name: beta")
for old, new in ("13", "24"):
    BETA = BETA.replace(f"name: n{old}", f"name: n{new}").replace(f"0.0.{old}", f"0.0.{new}")
FILES = {CONF: corosync_conf(Plan()), f"n3:{CONF}": BETA, f"n4:{CONF}": BETA}
PLAYBOOK = str(CHECKOUT / "packaging/ansible/diagnose.yml")


def install_hadoctor(desk: Node) -> None:
    start = shlex.join(["env", f"PYTHONPATH={CHECKOUT}", desk.python, "-Bm", "hadoctor"])
    desk.write("/usr/local/bin/hadoctor", f'#!/bin/sh\nexec {start} "$@"\n', 0o755)


@pytest.fixture(autouse=True)
def _ansible() -> None:
    required.require(None if shutil.which("ansible-playbook") else "ansible-core is not installed")


@pytest.mark.exhaustive
def test_the_worst_cluster_comes_first(lab: Lab) -> None:
    with lab.cluster(nodes=4, ssh=True, desk=True, files=FILES, wait=False) as both:
        desk = both.desk
        joined = "corosync-quorumtool -s | grep '^Nodes: *2$' && ss -Hltn sport 22 | grep ."
        assert until(lambda: all(node.sh(joined).code == 0 for node in both.nodes), bool)
        both["n4"].stop("corosync")
        install_hadoctor(desk)
        desk.write("/run/inventory", INVENTORY)
        # Only these rules: light nodes have warnings of their own.
        options = {"hadoctor_reports": "/run/reports", "hadoctor_options": ["--select", "RUN017"]}
        ran = desk.run(
            *("ansible-playbook", "-i", "/run/inventory", "-e", json.dumps(options)),
            PLAYBOOK,
            env={"LC_ALL": "C.UTF-8"},
            timeout=300,
        )
        assert ran.code == 2, ran
        beta, absent, alpha = desk.read("/run/reports/summary.txt").splitlines()
        assert beta.startswith("beta: CRITICAL - 1 error: RUN017"), ran
        assert absent.startswith("absent: UNKNOWN - ")
        assert "10.10.0.77" in absent
        assert alpha.startswith("alpha: OK - ")
        assert beta in ran.out
        (finding,) = json.loads(desk.read("/run/reports/beta.json"))["findings"]
        assert finding["on"] == ["n4"]
