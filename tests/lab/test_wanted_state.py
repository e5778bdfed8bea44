"""One `diagnose --fix` on a terminal brings back the right files and settings, if no majority shows
them."""

from __future__ import annotations

import pytest

from tests.lab.from_outside import START

from .cluster import Cluster
from .everyday import KNET
from .faults import CONF, KEY
from .fixtures import lab
from .judge import harm_on_a_terminal, observe
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import SAMPLE, STOP, edit, starts_after
from .terminal import always_yes, no_to

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]


def sample_file(cluster: Cluster) -> None:
    cluster["n2"].sh(STOP, timeout=LIMIT, check=True)
    cluster["n2"].write(CONF, SAMPLE)
    cluster["n2"].sh("systemctl start corosync", timeout=LIMIT, check=True)


def files_deleted(cluster: Cluster) -> None:
    everywhere(cluster, f"rm {CONF}")


SHARED_MISTAKES = {
    "no-break spaces": edit(r"s/^ \+/\xc2\xa0/"),
    "address": edit("s/10.10.0.2$/10.10.0.202/"),
    "names on loopback": edit("s/addr: 10.10.0./addr: n/")
    + '; sed -i "s/.* $(hostname)$/127.0.1.1 $(hostname)/" /etc/hosts',
}


@pytest.mark.parametrize("script", SHARED_MISTAKES.values(), ids=SHARED_MISTAKES)
def test_one_run_corrects_a_mistake_of_all_nodes(lab: Lab, script: str) -> None:
    with lab.cluster(**KNET) as cluster:
        for command in (STOP, script, START):
            for node in cluster.nodes:
                node.sh(command, timeout=LIMIT)
        repaired = observe(cluster, cluster["n1"], "diagnose", "--fix", policy=always_yes)
        assert (harm_on_a_terminal(repaired), cluster.sound()) == ([], [])
        assert not repaired.admits_failure
        assert "cluster_name: lab" in cluster["n2"].read(CONF)


@pytest.mark.parametrize("fault", [sample_file, files_deleted])
def test_one_run_restores_the_files(lab: Lab, fault) -> None:
    cluster = lab.shared(**KNET)
    fault(cluster)
    repaired = observe(cluster, cluster["n2"], "diagnose", "--fix", policy=always_yes)
    assert harm_on_a_terminal(repaired) == []
    assert not repaired.admits_failure
    assert cluster.sound() == []
    assert len({node.run("sha256sum", CONF, KEY, check=True).out for node in cluster.nodes}) == 1


def test_a_node_without_ssh_takes_the_multicast_address_of_the_one_that_serves(lab: Lab) -> None:
    cluster = lab.shared(**KNET, transport="udp")
    starts_after(edit("s/239.192.10.1/239.129.10.1/"))(cluster, cluster["n2"])
    sound = cluster["n1"].read(CONF)
    for node in cluster.nodes:
        repaired = observe(cluster, node, "diagnose", "--fix", policy=no_to("SSH"))
        assert not repaired.admits_failure
    cluster.wait_sound(LIMIT)
    assert [node.read(CONF) for node in cluster.nodes] == [sound, sound]
