"""The first finding gives the reason, not only a symptom, and the report claims nothing false."""

from __future__ import annotations

import pytest

from .faults import CONF
from .fixtures import lab
from .polling import until
from .silent_failures import configured

__all__ = ["lab"]
pytestmark = pytest.mark.lab
SHOP = "/usr/lib/ocf/resource.d/heartbeat/Shop"
FAILING = """dummy_start() {
    ocf_log err "the licence expired on Monday"
    ocf_exit_reason "could not start the shop"
    return 1
"""
UNIT = """[Service]
Type=forking
ExecStart=/bin/sh -c 'echo the licence expired on Monday; sleep 1; exit 3'
"""


def first(node, *words, options=()):
    """Waits until the first finding has these words."""

    def ask():
        return node.hadoctor("diagnose", "-v", *options, timeout=120).out.split("\n\n")[1]

    found = until(ask, lambda text: all(one in text for one in words), limit=60)
    assert all(one in found for one in words), found


@pytest.mark.exhaustive
def test_an_agent_names_the_cause_before_its_exit_reason(lab):
    with lab.cluster(pacemaker=True, ssh=True) as cluster:
        one, two = cluster.nodes
        agent = one.read("/usr/lib/ocf/resource.d/heartbeat/Dummy")
        for node in cluster.nodes:
            node.write(SHOP, agent.replace("dummy_start() {\n", FAILING), 0o755)
        shop = configured("primitive shop Shop", "location there shop -inf: n1")
        one.sh(shop, timeout=60, check=True)
        words = "RUN044", "could not start the shop", "the licence expired on Monday"
        first(two, *words)
        first(one, *words, options=["--all"])


@pytest.mark.exhaustive
def test_the_lines_before_findif_failed(lab):
    with lab.cluster(pacemaker=True, nodes=1) as cluster:
        (one,) = cluster.nodes
        address = "primitive a IPaddr2 params ip=10.10.0.101 cidr_netmask=33"
        one.sh(configured(address), timeout=60, check=True)
        # RES005 sees this mistake in the configuration, and would come first.
        first(one, "RUN044", "Invalid netmask specification [33]", options=["--select", "RUN"])


@pytest.mark.exhaustive
def test_a_unit_names_the_cause(lab):
    with lab.cluster(pacemaker=True, full=True, chrony=True) as cluster:
        for node in cluster.nodes:
            node.write("/etc/systemd/system/shop.service", UNIT)
            node.sh("systemctl daemon-reload", timeout=30, check=True)
        cluster["n1"].sh(configured("primitive shop systemd:shop"), timeout=60, check=True)
        first(cluster["n1"], "RUN044", "the licence expired on Monday")


@pytest.mark.exhaustive
def test_a_daemon_that_still_runs_with_the_port_of_an_earlier_file(lab):
    with lab.cluster(nodes=3, ssh=True) as cluster:
        one, _, three = cluster.nodes
        port = r"s/^totem {/&\n interface {\n  linknumber: 0\n  mcastport: 5600\n }/"
        three.run("sed", "-i", port, CONF, check=True)
        three.restart("corosync")
        first(one, "5600", options=["--all"])
        out = one.hadoctor(*"diagnose --all --fix --yes --allow restart".split(), timeout=120).out
        assert three.read(CONF) == one.read(CONF), out
        assert "corosync must be restarted there" in out
        first(three, "RUN061", "5600")
        first(one, "CLU025", "5600 on n3", "restart the cluster services on n3", options=["--all"])


@pytest.mark.exhaustive
def test_firewalld_with_its_own_service_is_healthy_unless_it_does_not_answer(lab):
    with lab.cluster(full=True, chrony=True, firewall="firewalld") as cluster:
        one = cluster["n1"]
        ran = until(lambda: one.hadoctor("diagnose", "-v"), lambda ran: ran.code == 0, limit=60)
        assert (ran.code, "✓ firewall" in ran.out) == (0, True), ran.out
        one.write("/usr/bin/firewall-cmd", "#!/bin/sh\nexec sleep 60\n", 0o755)
        ran = one.hadoctor("diagnose")
        assert "– firewall   not certain: firewall-cmd did not answer" in ran.out
        assert ran.code == 3


@pytest.mark.exhaustive
def test_three_differences_are_one_finding_with_the_decisive_one_first(lab):
    with lab.cluster(nodes=3, ssh=True) as cluster:
        one, _, three = cluster.nodes
        edits = r"s/token: 1000/token: 2000/; s/version: 2/&\njoin: 60/; s/aes256/aes128/"
        three.run("sed", "-i", edits, CONF, check=True)
        three.restart("corosync")
        first(one, "CLU001", "crypto_cipher", "also differ in token and join", options=["--all"])
        assert one.hadoctor("diagnose", "--all", "-v", timeout=120).out.count("error CLU001") == 1
