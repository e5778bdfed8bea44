"""A repair edits the file that has the fault, and no more of it than the fault needs."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from .cluster import Cluster
from .everyday import KNET
from .faults import CONF
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import START, STOP, edit, starts_after
from .node import Node
from .terminal import always_yes, no_to, on_a_terminal

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
HOSTS = "/etc/hosts"
MULTICAST = """\
totem {
    version: 2
    cluster_name: lab
    token: 4000
    interface {
        ringnumber: 0
        bindnetaddr: 10.10.0.0
        mcastaddr: 239.255.1.1
    }
}
logging {
    to_syslog: yes
    to_logfile: yes
    logfile: /var/log/corosync/own.log
}
quorum {
    provider: corosync_votequorum
    expected_votes: 2
}
"""


@pytest.fixture(scope="module")
def pair(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(**KNET, transport="udpu") as cluster:
        yield cluster


def fix(node: Node, *options: str, policy=always_yes) -> None:
    session = on_a_terminal(node, "diagnose", "--fix", *options, policy=policy)
    print(session)
    assert "FAILED" not in session.text


def texts(cluster: Cluster, path: str) -> list[str]:
    return [node.read(path) for node in cluster.nodes]


def test_a_masked_comment_stays(pair: Cluster) -> None:
    everywhere(pair, f"echo '# hacluster password: KeePass' >> {CONF}")
    sound = texts(pair, CONF)
    pair["n2"].sh(edit("s/token: .*/token: 7000/"), check=True)
    fix(pair["n1"], "--all")
    assert texts(pair, CONF) == sound


def test_a_placeholder_does_not_get_into_the_hosts_file(pair: Cluster) -> None:
    sound = texts(pair, CONF), texts(pair, HOSTS)
    node = pair["n2"]
    starts_after(edit(f"s/{node.address()}$/private_IP_address/"))(pair, node)
    fix(pair["n1"])
    assert (texts(pair, CONF), texts(pair, HOSTS)) == sound
    pair.wait_sound(LIMIT)


def test_a_name_on_loopback_is_corrected_in_the_hosts_file(pair: Cluster) -> None:
    everywhere(pair, STOP)
    everywhere(pair, edit("s/ring0_addr: 10.10.0./ring0_addr: n/"))
    for node in pair.nodes:
        node.write(HOSTS, f"127.0.1.1 {node.name}\n{node.read(HOSTS)}")
    by_name = texts(pair, CONF)
    everywhere(pair, f"({START}) || true")
    for node in pair.nodes:
        fix(node, policy=no_to("SSH"))
    assert texts(pair, CONF) == by_name
    pair.wait_sound(LIMIT)


def test_a_file_without_a_nodelist_keeps_its_settings(pair: Cluster) -> None:
    everywhere(pair, STOP)
    for node in pair.nodes:
        node.write(CONF, MULTICAST)
    fix(pair["n1"])
    for text in texts(pair, CONF):
        assert set(MULTICAST.splitlines()) <= set(text.splitlines())
        assert "crypto" not in text
    everywhere(pair, "corosync-quorumtool -s | grep -q '^Nodes: *2'")
