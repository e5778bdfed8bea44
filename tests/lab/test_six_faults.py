"""`check` and `diagnose` on a node each name the six classic faults."""

from __future__ import annotations

import json
import re

import pytest

from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

CONF = "/etc/corosync/corosync.conf"
ONLY_TCP = """
iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -p tcp --dport 5405 -j ACCEPT
iptables -P INPUT DROP
"""


def answer(node: Node, *arguments: str) -> tuple[int, set[str]]:
    result = node.hadoctor(*arguments, "--format", "json")
    report = json.loads(result.out)
    findings = report["findings"] + (report.get("uncounted") or {}).get("findings", [])
    return result.code, {finding["code"] for finding in findings}


def diagnoses(node: Node, codes: set[str]) -> None:
    assert codes <= until(lambda: answer(node, "diagnose")[1], codes.issubset, 40)


def test_check_and_diagnose_name_each_fault(lab: Lab) -> None:
    with lab.cluster(full=True, chrony=True, transport="udp") as cluster:
        one, two = cluster.nodes
        sound = one.read(CONF)
        # Multicast has no encryption.
        check = ("check", "--ignore", "SEC001,SEC002,TOT")
        assert answer(one, *check)[0] == 0

        one.sh("sed -i /^server/d /etc/chrony/chrony.conf", check=True)
        one.restart("chrony")
        code, found = until(lambda: answer(one, *check), lambda said: "TIM007" in said[1], 20)
        assert (code, "TIM007" in found) == (0, True)

        one.write("/etc/corosync/authkey", bytes(range(128)).hex(), mode=0o644)
        one.sh(ONLY_TCP, check=True)
        assert answer(one, *check)[0] == 1
        one.write("/root/corosync.conf", sound)
        assert answer(one, *check, "/root/corosync.conf")[0] == 0

        without_two_node = re.sub(r" *(two_node|bindnetaddr):.*\n", "", sound)
        one.write(CONF, without_two_node.replace("mcastaddr", "bindnetaddr: 10.10.5.0\nmcastaddr"))
        five = {"NET006", "QUO001", "SEC003", "FW003", "TIM007"}
        assert five <= answer(one, *check)[1]
        diagnoses(one, five)

        one.sh("iptables -P INPUT ACCEPT", check=True)
        for node, other in ((one, two), (two, one)):
            alone = re.sub(rf"(?s)    node {{\n +name: {other.name}\n.*?}}\n", "", without_two_node)
            node.stop("corosync")
            node.write(CONF, alone.replace("cluster_name: lab", f"cluster_name: {node.name}"))
        for node in cluster.nodes:
            node.start("corosync")
        one.write("/root/corosync.conf", two.read(CONF))
        assert "CLU015" in answer(one, "check", CONF, "/root/corosync.conf")[1]
        diagnoses(one, {"NET353"})
