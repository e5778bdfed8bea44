"""The manual's playbooks and scripts, with the real ansible-core on a workstation."""

from __future__ import annotations

import json
import re
import shlex
import shutil
from collections.abc import Iterator

import pytest

from tests import required

from . import production
from .administrator import sh
from .cluster import Cluster
from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .inside import Result
from .lab import Lab
from .node import CHECKOUT, Node
from .plan import Plan
from .polling import until
from .services import NGINX
from .workstation import commands_of, type_in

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
SITE_INVENTORY = """\
[db]
node1 ansible_host=n1
node2 ansible_host=n2
[db:vars]
cluster=db
ansible_user=admin
"""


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


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Cluster]:
    """Here sudo needs a password, and ssh does not know which user to log in as."""
    with production.site(lab, boot_ids=True) as cluster:
        production.set_sudo(cluster, needs_password=True)
        desk = cluster.desk
        sh(desk, "cd", "rm .ssh/config", "mkdir -p bin", f"cp {CHECKOUT}/packaging/ansible/* .")
        desk.write("/root/inventory", SITE_INVENTORY)
        desk.write("/root/bin/sudo-password", f"#!/bin/sh\necho {production.PASSWORD}\n", 0o700)
        for node in cluster.nodes:
            # The lab has no repository.
            node.write("/usr/local/bin/apt-get", '#!/bin/sh\necho "$@" > /etc/updated\n', 0o755)
        yield cluster


def with_askpass(site: Cluster, command: str) -> Result:
    (export,) = commands_of("automation.md", "SUDO_ASKPASS")
    ran = type_in(site, f"{export}; ANSIBLE_BECOME_PASSWORD_FILE=$SUDO_ASKPASS {command}")
    assert "Password for sudo" not in ran.out
    return ran


def chrony_runs(node: Node) -> bool:
    return node.run("systemctl", "is-active", "chrony").code == 0


@pytest.mark.exhaustive
def test_the_site_is_diagnosed(site: Cluster) -> None:
    play, show = commands_of("monitoring.md", "diagnose.yml")
    assert with_askpass(site, play).code == 0
    assert type_in(site, show).out.startswith("db: OK - ")


@pytest.mark.exhaustive
@pytest.mark.parametrize("way", ["script", "playbook"])
def test_the_site_is_repaired(site: Cluster, way: str) -> None:
    if way == "script":
        plan, apply = (f"{line} </dev/null" for line in commands_of("automation.md", "--approve"))
    else:
        (apply,) = commands_of("automation.md", "repair.yml")
        plan = f"{apply} --check"
    node = site["n2"]
    node.stop("chrony")
    assert with_askpass(site, plan).code in (0, 1)
    assert not chrony_runs(node)
    assert with_askpass(site, apply).code == 0
    assert chrony_runs(node)


@pytest.mark.exhaustive
def test_a_node_is_not_stopped_if_its_service_answers_worse_elsewhere(site: Cluster) -> None:
    (play,) = commands_of("automation.md", "rolling-update.yml")
    active, standby = NGINX.active(site), NGINX.standby(site)
    sh(active, "rm -f /etc/updated")
    # Nothing that is compared between the nodes shows this.
    sh(standby, "cd /var/www/html", "mv index.html index.php", "rm -f index.nginx*")
    ran = with_askpass(site, f"{play} --limit {production.host(active)}")
    sh(standby, "cd /var/www/html", "mv index.php index.html")
    assert (ran.code, NGINX.active(site), NGINX.answers(site)) == (2, active, True)
    assert "moved back" in ran.out
    assert active.sh("pgrep pacemakerd && ! test -e /etc/updated").code == 0
    assert "standby" not in active.run("crm_mon", "-1", check=True).out


@pytest.mark.exhaustive
def test_all_nodes_are_updated(site: Cluster) -> None:
    (play,) = commands_of("automation.md", "rolling-update.yml")
    # The playbook has to start this node, while the other joins at boot.
    sh(site["n2"], "pcs cluster disable")
    boots = {node.pid for node in site.nodes}
    ran = with_askpass(site, play)
    assert ran.code == 0
    # On each node, the drill, the stop, the update and the reboot are changes. Only node2 is started.
    assert re.findall(r"(node\d) +: ok=\d+ +changed=(\d+)", ran.out) == [
        ("node1", "4"),
        ("node2", "5"),
    ]
    for node in site.nodes:
        assert node.pid not in boots
        assert node.read("/etc/updated") == "-y upgrade\n"
    assert site.sound() == []
