"""Network faults between the nodes: what diagnose reports on both ends while packets are lost."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from functools import partial

import pytest

from hadoctor.facts.node.unstable_links import MIN_FLAPS

from . import pasting
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .test_faults import Said

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
LINK_1 = "corosync-cfgtool -s | sed '1,/LINK ID 1/d'"


def told(nodes: Sequence[Node], enough: Callable[[list[Said]], bool]) -> list[Said]:
    """The output of diagnose on all of them."""
    found = until(lambda: [Said(node) for node in nodes], enough)
    pasting.current.check(nodes[0], found[0].codes)
    return found


def test_the_switch_takes_less_than_the_interfaces(lab: Lab) -> None:
    # Not a shared cluster: after packet loss, a daemon was once seen to hang for half a minute.
    with lab.cluster(nodes=3, links=2) as cluster:
        for node in cluster.nodes:
            node.run("ip", "link", "set", "eth1", "mtu", "9000", check=True)
        found = told(cluster.nodes, lambda all_: all(s.first == "NET022" for s in all_))
        for node in cluster.nodes:
            node.run("ip", "link", "set", "eth1", "mtu", "1500", check=True)
        for said in found:
            assert said.first == "NET022", said.text
            assert "packets of more than 1515 bytes" in said.text
            assert not said.errors, said.text
        for said in told(cluster.nodes, lambda all_: not any(s.codes for s in all_)):
            assert not said.codes, said.text


class TestKnet:
    @pytest.fixture
    def cluster(self, lab: Lab) -> Iterator[Cluster]:
        found = lab.shared(nodes=3, links=2)
        yield found
        found.switch.heal()
        found.wait_sound(30)
        for node in found.nodes:
            # The log still mentions it.
            node.sh(": > /var/log/corosync/corosync.log", check=True)

    def test_packets_are_lost_on_a_link(self, cluster: Cluster) -> None:
        """In bursts, as losses at random may leave the link up for minutes."""
        ends = cluster.nodes[:2]

        def wait_until(state: str) -> None:
            for node in ends:
                links = until(partial(node.sh, LINK_1), lambda said: said.out.count(state) == 2)
                assert links.out.count(state) == 2, links

        for _ in range(MIN_FLAPS):
            for node in ends:
                cluster.switch.cut(node.name, 1)
            wait_until("\tdisconnected")
            cluster.switch.heal()
            wait_until("\tconnected")
        for said in told(ends, lambda all_: all("stayed a member" in s.text for s in all_)):
            assert said.first == "RUN005", said.text
            assert "stayed a member" in said.text
            assert not said.errors, said.text

    def test_packets_come_late(self, cluster: Cluster) -> None:
        # knet reports an average, which only approaches the delay.
        late = re.compile(r"round trip to n[123] on link 1 takes 2[4-9]\d ms")
        with cluster.switch.delay("n1", 120, 1):
            found = told(cluster.nodes[:2], lambda all_: all(late.search(s.text) for s in all_))
        for said in found:
            assert said.first == "RUN005", said.text
            assert late.search(said.text), said.text
            assert not said.errors, said.text


@pytest.fixture(scope="module")
def udpu(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(transport="udpu", pacemaker=True) as found:
        yield found


class TestUdpu:
    """Large changes of the CIB never arrive. Both the sender and the node that drops them can tell."""

    def write(self, udpu: Cluster) -> None:
        value = "".join(f"{n:04}" for n in range(400))
        for number, node in enumerate(udpu.nodes):
            update = ("--name", f"lab{number}", "--update", value)
            node.run("timeout", "5", "crm_attribute", "--type", "crm_config", *update)

    def test_one_interface_takes_less(self, udpu: Cluster) -> None:
        one = udpu["n1"]
        one.run("ip", "link", "set", "eth0", "mtu", "1000", check=True)
        self.write(udpu)
        small, large = told(
            udpu.nodes, lambda all_: [s.first for s in all_] == ["NET022", "RUN013"]
        )
        one.run("ip", "link", "set", "eth0", "mtu", "1500", check=True)
        assert small.first == "NET022", small.text
        assert "the MTU of eth0 is 1000" in small.text
        assert large.first == "RUN013", large.text
        assert large.errors <= {"RUN004", "RUN006", "RUN013"}, large.text

    def test_the_switch_takes_less(self, udpu: Cluster) -> None:
        for node in udpu.nodes:
            node.sh(": > /var/log/corosync/corosync.log", check=True)
            node.run("crm_attribute", "--type", "crm_config", "--name", "lab0", "--delete")
        udpu.switch.black_hole(1000)
        self.write(udpu)
        found = told(udpu.nodes, lambda all_: any(s.first == "RUN013" for s in all_))
        assert any(said.first == "RUN013" for said in found), [said.text for said in found]
        for said in found:
            assert said.errors <= {"RUN004", "RUN006", "RUN013"}, said.text
