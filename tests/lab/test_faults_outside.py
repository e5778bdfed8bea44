"""Faults of daemons, of the network between the nodes, and of systemd services."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial

import pytest

from . import pasting
from .cluster import Cluster
from .fingerprint import changes
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .test_faults import Said, until_first

__all__ = ["lab"]
pytestmark = pytest.mark.lab


def shown(node: Node, code: str, also: tuple[str, ...], heal: Callable[[], object]) -> None:
    try:
        said = until_first(node, code)
    finally:
        heal()
    assert said.first == code, said.text
    assert said.errors <= {code, *also}, said.text


def worst_latency_ms(node: Node) -> float:
    """Returns the highest average latency that knet reports for a link of the node."""
    stats = node.run("corosync-cmapctl", "-m", "stats", check=True).out
    return max(map(int, re.findall(r"\.latency_ave \(u32\) = (\d+)", stats))) / 1000


class TestPlain:
    """Three nodes with two links, without Pacemaker."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Cluster:
        return lab.shared(nodes=3, links=2)

    def test_sound(self, cluster: Cluster) -> None:
        for node in cluster.nodes:
            # Just after the start, one late reply dominates the average, and the link looks slow.
            until(partial(worst_latency_ms, node), lambda latency: latency < 50)
            said = Said(node)
            assert not said.codes, said.text

    def test_corosync_is_dead(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.kill("corosync")
        shown(one, "RUN001", ("RUN002", "RUN004"), lambda: one.start("corosync"))

    @pytest.mark.exhaustive
    def test_a_peer_is_dead(self, cluster: Cluster) -> None:
        three = cluster["n3"]
        three.kill("corosync")
        shown(cluster["n1"], "RUN004", (), lambda: three.start("corosync"))

    def test_one_of_two_links_is_cut(self, cluster: Cluster) -> None:
        cluster.switch.cut("n3", 1)
        shown(cluster["n1"], "RUN005", (), cluster.switch.heal)

    def test_alone(self, cluster: Cluster) -> None:
        cluster.switch.cut("n3", 0)
        cluster.switch.cut("n3", 1)
        shown(cluster["n3"], "RUN004", ("RUN002", "RUN005"), cluster.switch.heal)

    @pytest.mark.exhaustive
    def test_a_part_of_the_others(self, cluster: Cluster) -> None:
        cluster.switch.cut("n3", 0)
        cluster.switch.cut("n3", 1)
        shown(cluster["n1"], "RUN004", ("RUN005",), cluster.switch.heal)

    def test_a_node_has_another_key(self, cluster: Cluster) -> None:
        three, key = cluster["n3"], "/etc/corosync/authkey"
        three.stop("corosync")
        three.sh(f"cp -a {key} /tmp/kept; head -c 256 /dev/urandom > {key}", check=True)
        three.start("corosync")

        def heal() -> None:
            three.stop("corosync")
            three.sh(f"cp -a /tmp/kept {key}", check=True)
            three.start("corosync")

        shown(cluster["n1"], "RUN010", ("RUN004", "RUN005"), heal)
        cluster.wait_sound(30)


@pytest.mark.exhaustive
def test_a_ring_without_a_token(lab: Lab) -> None:
    """With udpu, a node that others hear but do not answer considers all others members."""
    with lab.cluster(nodes=3, transport="udpu", token=500) as cluster:
        one = cluster["n1"]
        fixed = "10.10.0.2 lladdr 02:00:00:00:00:99 dev eth0 nud permanent"
        one.sh(f"ip neigh replace {fixed}", check=True)
        said = until(lambda: Said(one), lambda said: "RUN004" in said.errors)
        assert said.first == "NET024", said.text
        assert said.errors <= {"NET024", "RUN002", "RUN004"}, said.text
        assert "RUN004" in said.errors, said.text


class TestFull:
    """Two nodes with systemd, time service and Pacemaker."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Cluster:
        return lab.shared(full=True, pacemaker=True, chrony=True)

    def test_sound(self, cluster: Cluster) -> None:
        for node in cluster.nodes:
            # The time service needs a few seconds.
            said = until(partial(Said, node), lambda said: not said.codes)
            assert not said.codes, said.text

    def test_its_pasted_output_gives_nothing(self, cluster: Cluster) -> None:
        assert (
            pasting.causes(pasting.Paste("", since=0, is_checked=False).text(cluster["n1"])) == []
        )

    def test_no_time_service(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.run("systemctl", "stop", "chrony", check=True)
        shown(one, "TIM001", (), lambda: one.run("systemctl", "start", "chrony"))

    @pytest.mark.exhaustive
    def test_the_clock_is_off(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.set_time_offset(30)
        one.run("systemctl", "restart", "chrony")

        def heal() -> None:
            one.set_time_offset(0)
            one.run("systemctl", "restart", "chrony")

        shown(one, "TIM003", (), heal)

    def test_nothing_is_changed(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        before = one.fingerprint()
        one.hadoctor("diagnose", "-v")
        one.hadoctor("show", "facts")
        assert changes(before, one.fingerprint()) == []

    def test_a_masked_unit(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.run("systemctl", "mask", "corosync", check=True)
        shown(one, "SYS003", (), lambda: one.run("systemctl", "unmask", "corosync"))

    def test_a_full_disk(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.sh("cp /dev/zero /var/fill", timeout=30)
        try:
            said = one.hadoctor("diagnose", "-v", "--color", "never").out
        finally:
            one.run("rm", "/var/fill")
        assert "error SYS010 / is full" in said
        assert "✓ resources" in said  # The tools were still queried.

    @pytest.mark.exhaustive
    def test_a_service_of_the_cluster_is_started_at_boot(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        unit = (
            "[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n"
        )
        make = f"printf '{unit}' > /etc/systemd/system/lab-web.service; systemctl daemon-reload"
        for node in cluster.nodes:
            node.sh(make, check=True)
        one.run("systemctl", "enable", "lab-web", check=True)
        one.sh(
            "crm -F configure primitive lw systemd:lab-web op monitor interval=60s timeout=100s"
            " op stop timeout=100s interval=0 op start timeout=100s interval=0",
            timeout=30,
        )

        def heal() -> None:
            one.run("systemctl", "disable", "lab-web")
            one.sh("crm resource stop lw; sleep 2; crm -F configure delete lw", timeout=30)

        shown(one, "RES008", (), heal)

    @pytest.mark.exhaustive
    def test_pacemaker_is_stopped(self, cluster: Cluster) -> None:
        one = cluster["n1"]
        one.run("systemctl", "stop", "pacemaker", timeout=60)
        shown(
            one,
            "RUN001",
            ("RUN004", "RUN006", "RUN008"),
            lambda: one.run("systemctl", "start", "pacemaker", timeout=60),
        )
        cluster.wait_sound(60)
