"""After a split brain, a client still sends to the node whose copy of the address a repair has stopped."""

from __future__ import annotations

import pytest

from .administrator import commands_in, in_a_script, in_person, sh
from .client import keep_arp_cache, reaches, sends_to
from .cluster import Cluster
from .everyday import KNET
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .mishaps import AWAIT_ELECTION, START, STOP, edit
from .plan import FLOATING
from .polling import until

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
PAIR = KNET | {"fencing": False, "ssh": True}
SETTLE = "crm_resource --wait"
AWAIT_LAST_ARP = "while pgrep -x send_arp; do sleep 0.2; done"


def split_the_brain(cluster: Cluster) -> None:
    one, two = cluster.nodes
    keep_arp_cache(cluster)
    sh(one, "crm_attribute --name no-quorum-policy --update ignore")
    sh(one, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100", SETTLE)
    sh(two, STOP, edit("s/crypto_hash: .*/crypto_hash: sha1/"))
    sh(one, SETTLE, AWAIT_LAST_ARP)
    assert reaches(cluster, FLOATING)
    sh(two, START, AWAIT_ELECTION)
    assert until(lambda: sends_to(cluster, FLOATING, two), bool, LIMIT)
    sh(two, SETTLE)


def holders(cluster: Cluster) -> list[str]:
    return [node.name for node in cluster.nodes if FLOATING in node.run("ip", "address").out]


def test_a_client_reaches_the_copy_that_stays(lab: Lab) -> None:
    with lab.cluster(**PAIR) as cluster:
        split_the_brain(cluster)
        session = in_person(cluster["n1"], "diagnose", "--fix", "--all")
        assert holders(cluster) == ["n1"]
        assert reaches(cluster, FLOATING)
        assert "ARP" in session.accepted
        assert not session.agreed_to("ARP")


@pytest.mark.exhaustive
@pytest.mark.parametrize("has_ssh", [True, False], ids=["script", "no-ssh"])
def test_the_printed_command_brings_the_client_back(lab: Lab, has_ssh: bool) -> None:
    with lab.cluster(**PAIR | {"ssh": has_ssh}) as cluster:
        one, two = cluster.nodes
        split_the_brain(cluster)
        sh(two, edit("s/crypto_hash: .*/crypto_hash: sha256/"))
        if has_ssh:
            said = in_a_script(one, "diagnose", "--fix-cluster", "--yes", "--allow", "failover").out
        else:
            said = in_person(two, "diagnose", "--fix").screen
        assert holders(cluster) == ["n1"]
        assert not reaches(cluster, FLOATING)

        command = commands_in(said)[-1]
        sh(one, command)
        assert reaches(cluster, FLOATING)
        assert two.sh(command).code != 0
        assert sends_to(cluster, FLOATING, one)
