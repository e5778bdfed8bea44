"""Faults that no rule foresees break an invariant, and odd but sound clusters break none."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest

from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

CONF = "/etc/corosync/corosync.conf"
Report = dict[str, Any]


def diagnosed(node: Node, enough: Callable[[Report], object], *options: str) -> Report:
    def ask() -> Report:
        report: Report = json.loads(node.hadoctor("diagnose", "--format", "json", *options).out)
        return report

    report = until(ask, enough, 40)
    assert enough(report), (report["invariants"], causes(report))
    return report


def not_holding(report: Report) -> dict[str, str]:
    states = {one["name"]: one["status"] for one in report["invariants"]}
    return {name: status for name, status in states.items() if status not in ("holds", "off")}


def causes(report: Report) -> list[str]:
    problems = (one for one in report["findings"] if one["severity"] != "info")
    return [one["code"] for one in problems if not one["follows_from"]]


def configure(node: Node, text: str) -> None:
    node.run("crm", "-F", "configure", "load", "update", "-", stdin=text, timeout=60, check=True)
    node.run("crm_resource", "--wait", timeout=60, check=True)


def test_two_quorate_partitions(lab: Lab) -> None:
    with lab.cluster(nodes=3, ssh=True) as cluster:
        one, _, three = cluster.nodes
        cluster.switch.drop("ip saddr 10.10.0.3 udp dport 5405")
        cluster.switch.drop("ip daddr 10.10.0.3 udp dport 5405")
        until(lambda: three.run("corosync-quorumtool", "-s").out, lambda out: "blocked" in out)
        three.run("corosync-quorumtool", "-e", "1")
        for node in (one, three):
            assert "Flags: Quorate" in " ".join(node.run("corosync-quorumtool", "-s").out.split())
        assert not_holding(diagnosed(three, lambda r: "RUN411" in causes(r)))["quorum"] == "broken"
        diagnosed(one, lambda report: not_holding(report).get("quorum") == "not-seen")
        report = diagnosed(
            one, lambda report: not_holding(report).get("quorum") == "broken", "--all"
        )
        assert "RUN412" in [finding["code"] for finding in report["findings"]]
        assert causes(report)[0] == "CLU022"


@pytest.mark.exhaustive
def test_an_address_that_the_running_nodes_did_not_reload(lab: Lab) -> None:
    with lab.cluster(nodes=3, ssh=True) as cluster:
        one, two, _ = cluster.nodes
        two.stop("corosync")
        two.run("ip", "address", "add", "10.10.0.12/24", "dev", "eth0", check=True)
        for node in cluster.nodes:
            node.run("sed", "-i", r"s/10\.10\.0\.2$/10.10.0.12/", CONF, check=True)
        one.run("corosync-cfgtool", "-R")
        two.start("corosync")
        for options in ((), ("--all",)):
            diagnosed(one, lambda report: causes(report)[:1] == ["RUN061"], *options)


ODD = """
primitive some ocf:pacemaker:Dummy
clone some-clone some
location not-on-n3 some-clone -10: n3
primitive beside ocf:pacemaker:Dummy
clone beside-clone beside
colocation together inf: beside-clone some-clone
primitive pair ocf:pacemaker:Dummy
clone pair-clone pair meta clone-max=2
primitive db ocf:pacemaker:Stateful
clone db-clone db meta promotable=true
primitive off ocf:pacemaker:Dummy meta target-role=Stopped
primitive abroad ocf:pacemaker:Dummy
rsc_ticket site site: abroad
primitive loop ocf:pacemaker:Dummy params state=/run/loop op monitor interval=1s meta failure-timeout=2s
location here loop inf: n2
"""


@pytest.mark.exhaustive
def test_resources(lab: Lab) -> None:
    with lab.cluster(nodes=3, pacemaker=True) as cluster:
        one, two, three = cluster.nodes
        configure(one, ODD)
        diagnosed(one, lambda report: not not_holding(report))
        for _ in range(3):
            two.run("rm", "/run/loop", check=True)
            assert (
                until(lambda: two.run("test", "-e", "/run/loop").code, lambda code: not code) == 0
            )
            time.sleep(5)
        status = until(
            lambda: one.run("crm_mon", "-1", "-f").out, lambda out: "fail-count" not in out
        )
        assert "Failed" not in status, "Pacemaker has forgotten the failures"
        for node in (one, three):
            diagnosed(node, lambda report: "RUN416" in causes(report))
        # The agent sets its score when it is demoted, so the primary has to be on n1 first.
        one.run("crm_attribute", "-l", "reboot", "-n", "master-db", "-v", "1000", check=True)
        locate = partial(one.run, "crm_resource", "--locate", "-r", "db-clone")
        assert "n1 Promoted" in until(lambda: locate().out, lambda out: "n1 Promoted" in out)
        for node in (two, three):
            node.run("crm_attribute", "-l", "reboot", "-n", "master-db", "-v", "-1", check=True)
        # The scores reach the CIB later. With an old one, the scheduler would promote a second instance.
        refusals = "//nvpair[@name='master-db'][@value='-1']"
        query = partial(one.run, "cibadmin", "--query", "--xpath", refusals)
        assert until(lambda: query().out.count("<nvpair"), lambda count: count == 2) == 2
        configure(one, "clone db-clone db meta promotable=true promoted-max=2")
        assert locate().out.count("Promoted") == 1
        diagnosed(one, lambda report: "RUN415" in causes(report))


@pytest.mark.exhaustive
def test_fencing_that_cannot_work_is_why_resources_wait(lab: Lab) -> None:
    with lab.cluster(nodes=3, pacemaker=True) as cluster:
        one, _, three = cluster.nodes
        configure(one, "primitive job ocf:pacemaker:Dummy\nlocation here job 100: n3")
        configure(one, "primitive fence-n3 stonith:fence_lab params pcmk_host_list=n1")
        three.power("off")
        # For a second, Pacemaker may call the node unclean, but still online.
        lost = "UNCLEAN (offline)"
        assert lost in until(lambda: one.run("crm_mon", "-1").out, lambda out: lost in out)
        report = diagnosed(one, lambda report: not_holding(report).get("fencing") == "broken")
        by_code = {finding["code"]: finding for finding in report["findings"]}
        assert causes(report)[0] == "FEN009"
        assert by_code["RUN077"]["follows_from"] == causes(report)[0]
