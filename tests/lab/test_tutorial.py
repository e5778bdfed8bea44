"""The well-known tutorial, followed word for word, ends in a working cluster after one repair.

The first test has the one cluster that `make test-real` starts, so its mark is `real`, not `lab`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.docs.pages import shows
from tests.docs.readme import REPAIR_COMMAND, REPAIR_OUTPUT

from . import mishaps
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .judge import Observed, harm_on_a_terminal, observe
from .lab import Lab
from .layout import LIMIT, blank, everywhere
from .plan import FLOATING
from .terminal import always_yes

__all__ = ["lab"]
TUTORIAL = Path(__file__).parents[2] / "fixtures" / "tutorial"


def from_the_tutorial(name: str) -> str:
    """Only the addresses are the lab's: eth0 is the public network, and eth1 the private one."""
    text = (TUTORIAL / name).read_text(encoding="utf-8")
    return text.replace("2.0.0.", "10.10.1.").replace("1.0.0.3", FLOATING)


def follow_the_tutorial(cluster: Cluster) -> None:
    """The packages start their sample cluster, so the tutorial's commands to start it do nothing."""
    primary, secondary = cluster.nodes
    everywhere(cluster, from_the_tutorial("firewall.sh"))
    everywhere(cluster, "systemctl enable --now corosync pacemaker")
    primary.run("corosync-keygen", check=True)
    key = primary.run("base64", "-w0", KEY, check=True).out
    secondary.sh(f"echo {key} | base64 -d > {KEY}; chown root: {KEY}; chmod 400 {KEY}", check=True)
    for node in cluster.nodes:
        node.run("mkdir", "-p", "/etc/corosync/service.d", check=True)
        node.write(CONF, from_the_tutorial("corosync.conf"))
        node.write("/etc/corosync/service.d/pcmk", from_the_tutorial("service.d/pcmk"))
        node.write("/etc/default/corosync", from_the_tutorial("default/corosync"))
    everywhere(
        cluster,
        "service corosync start; update-rc.d pacemaker defaults 20 01; service pacemaker start;"
        " until crm_mon -1 | grep -q Online:; do sleep 1; done",
    )
    primary.sh(f"set -e; {from_the_tutorial('crm.sh')}", timeout=LIMIT, check=True)
    primary.run("crm_resource", "--wait", timeout=LIMIT, check=True)


@contextmanager
def tutorial_cluster(lab: Lab, *, ssh: bool = False) -> Iterator[Cluster]:
    """Yields the cluster as the tutorial leaves it. chrony stands in for the tutorial's ntp."""
    hosts = ["primary", "secondary"]
    files = {CONF: mishaps.SAMPLE} | {
        f"n{number}:/etc/hosts": from_the_tutorial("hosts").replace("primary", host)
        for number, host in enumerate(hosts, 1)
    }
    with blank(lab, hosts, files, links=2, chrony=True, fencing=False, ssh=ssh) as cluster:
        follow_the_tutorial(cluster)
        yield cluster


def assert_works(repaired: Observed) -> None:
    after = repaired.after
    assert (after.fencers, len(after.members), after.answers) == ({"n1", "n2"}, 6, True)
    assert [resource for resource, _ in after.places] == ["virtual_public_ip"]
    assert "FAILED" not in repaired.said


@pytest.mark.real
def test_the_tutorial_works_after_one_plain_fix(lab: Lab) -> None:
    with tutorial_cluster(lab, ssh=True) as cluster:
        repaired = observe(cluster, cluster["n1"], *REPAIR_COMMAND.split()[1:], policy=always_yes)
        assert_works(repaired)
        assert harm_on_a_terminal(repaired) == []
        session = repaired.session
        assert session
        assert 1 <= len(session.questions) <= 4
        assert "sample" in " ".join(session.lines[: session.questions[0].line])
        assert re.search("cluster (now )?works", session.lines[-1])
        assert shows(REPAIR_OUTPUT, session.screen), f"the tour differs from:\n{session}"


@pytest.mark.lab
def test_the_tutorial_works_after_one_run_of_a_script(lab: Lab) -> None:
    with tutorial_cluster(lab) as cluster:
        command = ("diagnose", "--on", "primary", "--fix-cluster", "--yes", "--allow", "failover")
        repaired = observe(cluster, cluster.desk, *command, "--stop-cluster", "lbcluster")
        assert_works(repaired)
        report, plan, _ = f"\n{repaired.ran.out}".partition("\nplan:")
        assert plan
        assert report.count("\n") <= 40
