"""After a reboot the firewall has the rules that the install script set, with the units and paths
of each distribution under the real systemd."""

from __future__ import annotations

import json
from pathlib import PurePath

import pytest

from tests.distributions import differences

from . import persistent
from .fixtures import lab
from .polling import until
from .test_generate import LIMIT, described, files, install, put, rules

__all__ = ["lab"]
pytestmark = pytest.mark.lab
HOSTS = (
    ("rhel", "nftables", ["/etc/sysconfig/nftables.conf"]),
    ("rhel", "iptables", ["/etc/sysconfig/iptables", "/etc/sysconfig/ip6tables"]),
    ("sles", "nftables", ["/etc/nftables/rules/main.nft"]),
    ("ubuntu", "ufw", []),
    ("rhel", "firewalld", []),
    # test_generate.py reboots with the same two services.
    ("ubuntu", "nftables", ["/etc/nftables.conf"]),
    ("ubuntu", "iptables", ["/etc/iptables/rules.v4", "/etc/iptables/rules.v6"]),
)


@pytest.fixture(scope="module")
def rebooted(lab):
    """For each host: its node, and its rules before the reboot."""
    with lab.cluster(
        nodes=len(HOSTS), blank=True, full=True, pacemaker=True, wait=False
    ) as cluster:
        found = {}
        for node, (name, firewall, _) in zip(cluster.nodes, HOSTS, strict=True):
            for path, text in differences(name)["files"].items():
                node.run("mkdir", "-p", str(PurePath(path).parent), check=True)
                node.write(path, text, 0o755 if text.startswith("#!") else 0o644)
            if (name, firewall) == ("ubuntu", "iptables"):
                persistent.unpack(node)
            node.run("systemctl", "daemon-reload", check=True)
            put(node, files(described(cluster, "knet", firewall)))
            done = install(node, "--yes", "--no-start")
            assert done.code == 0, done
            found[name, firewall] = node, chains(node)
            # Gone before the reboot, so that only the boot can bring them back.
            node.run("nft", "flush", "ruleset", check=True)
            node.power("off")
        for node in cluster.nodes:
            node.power("on")
        yield found


def chains(node):
    """The rules of each chain in their order. Services create tables and chains in any order."""
    found, table, chain = {}, "", ""
    for line in map(str.strip, rules(node).splitlines()):
        if line.startswith("table "):
            table, chain = line, ""
        elif line.startswith("chain "):
            chain = line
        elif line not in ("", "}"):
            found.setdefault((table, chain), []).append(line)
    return found


@pytest.mark.parametrize(("name", "firewall", "paths"), HOSTS)
@pytest.mark.exhaustive
def test_the_same_rules_after_a_reboot(rebooted, name, firewall, paths) -> None:
    node, before = rebooted[name, firewall]
    assert "5405" in str(before)
    assert until(lambda: chains(node), lambda after: after == before, LIMIT) == before
    if paths:
        # The doctor reads the same files as the boot.
        facts = json.loads(node.hadoctor("show", "facts").out)["facts"]
        assert facts["BootFirewall"]["files"] == paths
